"""The comparison of replicas finds every difference that retention or compaction does not explain."""

import struct
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from kafka.record.default_records import DefaultRecordBatchBuilder

from harness.common.errors import Exit
from harness.run_folder.run_folder import RunFolder
from harness.soak import compared_replicas
from harness.soak.equal_logs import Cleanup, first_difference
from harness.soak.internal_logs import are_equal
from harness.soak.parts import read
from harness.tests.soak.test_soak import _GOOD, soak_of


def batch(base: int, keys: str, *, epoch: int = 0, producer: int = 7, transactional: bool = False, **own: Any) -> bytes:
    """A batch with one record for each key. A dash is a record that compaction has removed."""
    builder = DefaultRecordBatchBuilder(2, 0, transactional, producer, 0, base, 1 << 20)
    for delta, key in enumerate(keys):
        if key != "-":
            builder.append(delta, **{"timestamp": 5, "key": key.encode(), "value": b"value", "headers": []} | own)
    data = builder.build()
    struct.pack_into(">q", data, 0, base)
    struct.pack_into(">i", data, 12, epoch)
    return bytes(data)


_FIRST, _SECOND, _LAST = batch(0, "ab"), batch(2, "ac"), batch(4, "d")
_WHOLE = [_FIRST + _SECOND + _LAST]


@pytest.mark.parametrize("cleanup", ["", "delete", "compact"])
def test_any_changed_byte_is_found_but_other_segment_boundaries_are_equal(cleanup: Cleanup) -> None:
    assert first_difference([_WHOLE, [_FIRST, _SECOND + _LAST], [_FIRST + _SECOND, _LAST, b""]], cleanup) is None
    for position in range(len(_SECOND)):
        changed = bytearray(_SECOND)
        changed[position] ^= 1
        assert first_difference([_WHOLE, [_FIRST, bytes(changed) + _LAST]], cleanup) is not None, position


@pytest.mark.parametrize("cleanup", ["", "delete", "compact"])
def test_a_missing_or_repeated_batch_is_found(cleanup: Cleanup) -> None:
    assert first_difference([_WHOLE, [_FIRST + _SECOND + _SECOND + _LAST]], cleanup) == 2
    assert first_difference([_WHOLE, [_FIRST, _LAST]], cleanup) == 2
    assert first_difference([_WHOLE, [_FIRST, _SECOND]], cleanup) == 4
    assert first_difference([_WHOLE, []], cleanup) == 0


def test_only_retention_explains_a_later_start() -> None:
    assert first_difference([_WHOLE, [_SECOND + _LAST]], "delete") is None
    assert first_difference([_WHOLE, [_SECOND + _LAST]]) == 0
    assert first_difference([_WHOLE, [_LAST], [batch(0, "ax") + _SECOND + _LAST]], "delete") == 0


def test_compaction_explains_only_replaced_records_tombstones_and_transactions_in_rolled_segments() -> None:
    assert are_equal([_WHOLE, [batch(0, "-b") + _SECOND, _LAST]])
    assert not are_equal([_WHOLE, [batch(0, "-b") + _SECOND + _LAST]])
    assert first_difference([_WHOLE, [_SECOND, _LAST]], "compact") == 1
    for removable in (batch(0, "xy", value=None), batch(0, "xy", transactional=True)):
        assert are_equal([[removable + _SECOND + _LAST], [_SECOND, _LAST]])


def test_compaction_may_remove_a_marker_or_leave_its_batch_empty() -> None:
    marker = bytearray(batch(0, "m", transactional=True, key=struct.pack(">hh", 0, 1), value=bytes(6)))
    marker[22] |= 0x20  # the attribute of a control batch
    empty = batch(0, "-", transactional=True)
    assert are_equal([[bytes(marker) + _SECOND + _LAST], [empty + _SECOND, _LAST], [_SECOND, _LAST]])


@pytest.mark.parametrize(
    "other", [{"value": b"other"}, {"timestamp": 6}, {"headers": [("h", b"")]}, {"epoch": 1}, {"producer": 8}]
)
def test_a_record_that_compaction_has_kept_must_be_equal(other: dict[str, Any]) -> None:
    assert first_difference([_WHOLE, [batch(0, "-b", **other) + _SECOND, _LAST]], "compact") == 1


@pytest.mark.parametrize("second", [_SECOND, batch(2, "ax")])
def test_a_different_key_fails_the_soak(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, second: bytes) -> None:
    logs = {1: _WHOLE, 2: [_FIRST + second + _LAST]}
    nodes = [SimpleNamespace(name=f"a{broker}", node=SimpleNamespace(id=broker)) for broker in logs]
    monkeypatch.setattr(compared_replicas, "settled_segments", lambda node, _: logs[node.node.id])
    with RunFolder.create(tmp_path, "cycle", kind="other", seed=1, spec={}) as run:
        compared_replicas.file_and_compare(cast(Any, SimpleNamespace(select=lambda _: nodes)), run, "t", [[1, 2]], "")
    soak = soak_of(_GOOD)
    soak.cycles[0].add_compared_bytes(compared_replicas.comparisons_in(run.path))
    soak.write(tmp_path / "soak")
    stored = read(tmp_path / "soak")
    code, different = (Exit.OK, "none") if second == _SECOND else (Exit.FAILED, "t-0 at offset 2")
    assert stored.exit_code == code
    assert f"1, with {2 * len(_WHOLE[0])} bytes in all replicas; with different replicas: {different}" in stored.text()
