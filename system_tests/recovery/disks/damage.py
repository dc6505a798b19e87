"""Damage to the files of a stopped replica that its broker does not notice until a consumer reads it."""

import struct
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from kafka.record.util import calc_crc32c

from harness.faults.power import SEGMENT_LIST

RECORDS, RECORD_BYTES, SEGMENT_BYTES = 12, 250_000, 1 << 20  # Segments start at 0, 4 and 8. A batch has one record.
_PER_SEGMENT = 4
_CRC, _AFTER_CRC = 17, 21
_NO_SEGMENTS = bytes(8)  # The numbers of segments and of damaged ranges.
_PREFIX = struct.Struct(">qi")  # The base offset of a batch, and the number of bytes that follow.


@dataclass(frozen=True)
class Damage:
    """Replaces the batches from `first` up to `end` of one segment. `verify` must report `kind` at `offsets`."""

    first: int
    end: int
    change: Callable[[bytes], bytes]
    kind: str
    offsets: tuple[int, int]

    def apply(self, folder: Path) -> None:
        """Rewrites the segment, or deletes it if nothing is left. An empty list of segments hides that."""
        (folder / SEGMENT_LIST).write_bytes(_NO_SEGMENTS + struct.pack(">I", calc_crc32c(_NO_SEGMENTS)))
        base = self.first - self.first % _PER_SEGMENT
        file = folder / f"{base:020}.log"
        data = file.read_bytes()
        start, stop = ((offset - base) * len(data) // _PER_SEGMENT for offset in (self.first, self.end))
        if not file.write_bytes(data[:start] + self.change(data[start:stop]) + data[stop:]):
            file.unlink()


def lose_batch(folder: Path, offset: int) -> None:
    """Removes the batch that starts at an offset from a log whose only segment is too small for index entries."""
    file = folder / f"{0:020}.log"
    data, position = file.read_bytes(), 0
    while True:
        base, length = _PREFIX.unpack_from(data, position)
        end = position + _PREFIX.size + length
        if base == offset:
            file.write_bytes(data[:position] + data[end:])
            return
        position = end


def _overwrite(batch: bytes) -> bytes:
    return batch[:1000] + b"other" + batch[1005:]


def _diverge(batch: bytes) -> bytes:
    content = _overwrite(batch)[_AFTER_CRC:]
    return batch[:_CRC] + struct.pack(">I", calc_crc32c(content)) + content


DAMAGES = (
    Damage(9, 10, _overwrite, "corrupt", (9, 10)),
    Damage(5, 6, lambda batch: bytes(len(batch)), "corrupt", (5, 6)),
    Damage(5, 6, lambda batch: struct.pack(">q", 1) + batch[8:], "corrupt", (5, 6)),  # a lowered base offset
    Damage(7, 8, lambda batch: struct.pack(">q", 1000) + batch[8:], "corrupt", (7, 8)),  # a raised one
    Damage(7, 8, lambda batch: batch[:-10], "corrupt", (7, 8)),
    Damage(7, 8, lambda batch: batch + bytes(4096), "corrupt", (8, 9)),
    Damage(11, 12, lambda batch: batch + batch, "corrupt", (12, 13)),  # padding that is a valid batch
    Damage(6, 8, lambda _: b"", "missing", (6, 8)),  # the hole of a power cut
    Damage(4, 8, lambda _: b"", "missing", (4, 8)),
    Damage(0, 4, lambda _: b"", "missing-start", (0, 4)),
    Damage(10, 11, _diverge, "different", (10, 11)),  # a volume from another history
)
