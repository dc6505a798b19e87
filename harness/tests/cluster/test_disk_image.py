"""Disk images lose unflushed data, block writers, and never pass a request on to another file system."""

import fcntl
import os
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import pytest

from harness.cluster.disk_image import DiskImage, obstacle
from harness.common.errors import RackspanError
from harness.tests.support.limits import STUCK


@pytest.fixture(params=["ext4", "xfs"])
def image(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[DiskImage]:
    if reason := obstacle(request.param):
        pytest.skip(reason)
    made = DiskImage(tmp_path / "the data")
    made.directory.mkdir()
    (made.directory / "log").write_text("copied")
    made.create(request.param)
    yield made
    made.unmount()
    assert not made.directory.is_mount()
    made.file.unlink()


@pytest.mark.variant
def test_a_failed_disk_rejects_writes_and_keeps_flushed_data(image: DiskImage) -> None:
    with (image.directory / "log").open("ab", buffering=0) as log:
        log.write(b" flushed")
        os.fsync(log.fileno())
        log.write(b" lost")
        image.fail()
        with pytest.raises(OSError, match=r"Input/output|Read-only"):
            log.write(b" rejected")
    image.unmount()
    image.mount()
    kept = (image.directory / "log").read_text()
    assert kept.startswith("copied flushed") and "rejected" not in kept and not image.fault


@pytest.mark.variant
def test_a_hung_disk_blocks_writes_until_it_is_thawed(image: DiskImage) -> None:
    with ThreadPoolExecutor() as pool:
        image.freeze()
        try:
            writing = pool.submit((image.directory / "log").write_text, "late")
            assert not wait([writing], timeout=0.3).done
        finally:
            image.thaw()
        assert writing.result(STUCK) == len("late")


@pytest.mark.variant
def test_a_full_disk_rejects_writes_until_it_gets_room(image: DiskImage) -> None:
    image.fill()
    with pytest.raises(OSError, match="No space left"):
        (image.directory / "more").write_bytes(bytes(1 << 20))
    image.make_room()
    image.fail()
    image.unmount()
    image.mount()
    assert (image.directory / "more").write_bytes(bytes(1 << 20)) == 1 << 20


def test_a_directory_without_its_image_gets_no_request(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fcntl, "ioctl", lambda *_: pytest.fail("the request was sent"))
    (tmp_path / "data").mkdir()
    for inject in (DiskImage.fail, DiskImage.freeze, DiskImage.fill):
        with pytest.raises(RackspanError, match="is not mounted"):
            inject(DiskImage(tmp_path / "data"))


@pytest.mark.variant
def test_unmounting_waits_for_a_file_that_is_still_open(image: DiskImage) -> None:
    with ThreadPoolExecutor() as pool, (image.directory / "log").open() as log:
        unmounting = pool.submit(image.unmount)
        assert wait([unmounting], timeout=1).not_done
        log.close()
        unmounting.result(STUCK)
    assert not image.directory.is_mount()


@pytest.mark.variant
def test_a_failed_disk_recovers_although_a_container_has_copied_its_mount(image: DiskImage) -> None:
    command = ["unshare", "--mount", "--propagation=private", "sh", "-c", "echo ready && cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as container:
        assert container.stdout and container.stdout.readline() == b"ready\n"
        image.fail()
        image.unmount()
        image.mount()
        assert (image.directory / "log").read_text() == "copied"
        assert (image.directory / "more").write_text("new") == len("new")


@pytest.mark.variant
def test_unmounting_keeps_files_that_the_mount_hid(image: DiskImage) -> None:
    image.unmount()
    (image.directory / "hidden").write_text("kept")
    image.mount()
    image.unmount()
    assert (image.directory / "hidden").read_text() == "kept"
