"""The emulated device: its timing, its write cache, and a file system on top of it."""

import os
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pytest

from harness.cluster.disk_image import DiskImage, obstacle
from harness.cluster.emulated_device import EmulatedDevice
from harness.common.errors import RackspanError
from harness.spec.cluster_spec import parse
from harness.spec.disks import Speed
from harness.tests.support.limits import STUCK


@pytest.fixture
def file(tmp_path: Path) -> Iterator[int]:
    with (tmp_path / "blocks").open("w+b", buffering=0) as blocks:
        blocks.write(b"....")
        yield blocks.fileno()


@pytest.mark.parametrize(
    ("speed", "size", "last_due"),
    [
        (Speed(write_latency=2), 1, 0.002),
        (Speed(iops=10), 1, 0.99),
        (Speed(iops=10), 256 * 1024 + 1, 1.99),
        (Speed(bandwidth=1000, iops=1000, write_latency=2), 100, 0.992),
    ],
)
def test_writes_overlap_up_to_the_limits(file: int, speed: Speed, size: int, last_due: float) -> None:
    device = EmulatedDevice(file, speed.model_dump())
    for request in range(10):
        device.write(0, request, 0, bytes(size))
    early = list(device.complete(last_due - 1e-6))
    assert len(early) < 10
    assert [*early, *device.complete(last_due + 1e-6)] == [(request, size) for request in range(10)]


def test_flushes_take_turns(file: int) -> None:
    device = EmulatedDevice(file, Speed(flush_latency=1000).model_dump())
    device.flush(0, 1)
    device.flush(0, 2)
    assert (list(device.complete(1.5)), device.next_due) == ([(1, None)], 2)


@pytest.mark.parametrize(("flush_latency", "kept"), [(0, b"acc."), (1000, b"a...")])
def test_a_power_cut_keeps_the_writes_that_a_flush_has_covered(file: int, flush_latency: int, kept: bytes) -> None:
    device = EmulatedDevice(file, Speed(write_latency=100, flush_latency=flush_latency).model_dump())
    device.write(0, 1, 0, b"a")
    list(device.complete(1))
    device.write(1, 2, 1, b"b")
    device.flush(1, 3)
    device.write(1, 4, 1, b"cc")
    list(device.complete(3))
    device.write(3, 5, 3, b"d")
    assert (device.lose_power(), os.pread(file, 4, 0)) == ([5], kept)


@pytest.mark.parametrize(
    ("spec", "named"),
    [({"disks": {"iops": 1}}, "file_system"), ({"disks": {"file_system": "xfs"}, "backend": "docker"}, "cannot mount")],
)
def test_disks_that_cannot_work_are_rejected(spec: dict[str, object], named: str) -> None:
    with pytest.raises(RackspanError, match=named):
        parse(spec)


@pytest.fixture(params=["ext4", "xfs"])
def image(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[DiskImage]:
    if reason := obstacle(request.param, emulated=True):
        pytest.skip(reason)
    made = DiskImage(tmp_path / "the data")
    made.directory.mkdir()
    made.create(request.param, 1 << 30, Speed(flush_latency=1))
    yield made
    made.unmount()
    assert str(tmp_path) not in Path("/proc/self/mounts").read_text()
    made.file.unlink()


@pytest.mark.variant
def test_a_stalled_device_takes_writes_and_loses_them_with_its_power(image: DiskImage) -> None:
    with ThreadPoolExecutor() as pool, (image.directory / "log").open("ab", buffering=0) as log:
        log.write(b"flushed")
        image.set_speed(Speed(write_latency=100))
        began = time.monotonic()
        os.fsync(log.fileno())
        assert time.monotonic() - began >= 0.1
        image.set_speed(Speed(flush_latency=1))
        image.stall()
        try:
            pool.submit(log.write, b" lost").result(STUCK)
            flushing = pool.submit(os.fsync, log.fileno())
            assert not wait([flushing], timeout=0.3).done
        finally:
            image.fail()
        assert isinstance(flushing.exception(STUCK), OSError)
    image.unmount()
    image.mount()
    assert (image.directory / "log").read_text() == "flushed"
