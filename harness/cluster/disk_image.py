"""A real file system in a file, mounted on a directory of a local node, which can hang, fail and lose power."""

import errno
import fcntl
import os
import shutil
import struct
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import BinaryIO, Literal

from harness.common.atomic_files import write_aside
from harness.common.errors import RackspanError, environment_error, usage_error
from harness.common.paths import project_root
from harness.common.wait import WaitTimeout, wait_for
from harness.spec.disks import BYTES, Speed

FileSystem = Literal["ext4", "xfs"]

_SUFFIX = ".disk-image"
_BALLAST = "rackspan-ballast"
_FREEZE, _THAW, _SHUTDOWN = 0xC0045877, 0xC0045878, 0x8004587D  # ext4 and XFS share these ioctls
_WITHOUT_FLUSH = 2
_BUSY_SECONDS = 10
_SYS_ADMIN = 1 << 21


def obstacle(file_system: FileSystem, *, emulated: bool = False) -> str:
    """Returns the reason why this process cannot mount such an image, or "" if it can."""
    status = dict(line.split(":", 1) for line in Path("/proc/self/status").read_text().splitlines())
    is_root = os.geteuid() == 0 and Path("/proc/self/uid_map").read_text().split()[2] == str(2**32 - 1)
    if not is_root or not int(status["CapEff"], 16) & _SYS_ADMIN or not os.access("/dev/loop-control", os.W_OK):
        return "mounting needs root and loop devices"
    if emulated and not _has_fuse():
        return "an emulated disk needs /dev/fuse"
    return "" if shutil.which(f"mkfs.{file_system}") else f"mkfs.{file_system} is not on PATH"


def _has_fuse() -> bool:
    try:
        os.close(os.open("/dev/fuse", os.O_RDWR))
    except OSError:
        return False
    return True


@dataclass(frozen=True)
class DiskImage:
    """The image of a directory, stored next to it. Methods raise RackspanError."""

    directory: Path

    @property
    def file(self) -> Path:
        return self.directory.with_name(self.directory.name + _SUFFIX)

    @property
    def fault(self) -> str:
        """The fault in force: "hung", "stalled", "failed" or ""."""
        return self._note.read_text() if self._note.exists() else ""

    @property
    def _note(self) -> Path:
        return self.file.with_suffix(".disk-fault")

    @property
    def is_emulated(self) -> bool:
        """True if the file system is on an emulated device."""
        return self._speed_file.exists()

    @property
    def speed(self) -> Speed:
        """The present speed of the emulated device."""
        self._require_emulated()
        return Speed.model_validate_json(self._speed_file.read_text())

    @property
    def _speed_file(self) -> Path:
        return self.file.with_suffix(".disk-speed")

    @property
    def _source(self) -> Path:
        """The file behind the loop device."""
        return self.file.with_suffix(".disk-device") if self.is_emulated else self.file

    def create(self, file_system: FileSystem, size: int = BYTES, speed: Speed | None = None) -> None:
        """Moves the contents of a stopped node's directory to a new file system, with `speed` on an emulated device."""
        new, filling = self.file.with_suffix(".disk-new"), self.file.with_suffix(".disk-filling")
        filling.mkdir(exist_ok=True)
        try:
            with new.open("wb") as image:
                image.truncate(size)
            _run(f"mkfs.{file_system}", "-q", new)
            _run("mount", "-o", "loop", new, filling)
            try:
                shutil.rmtree(filling / "lost+found", ignore_errors=True)  # Stock Kafka rejects it.
                _run("cp", "-a", f"{self.directory}/.", filling)
            finally:
                _run("umount", filling)
            new.rename(self.file)
        finally:
            new.unlink(missing_ok=True)
            filling.rmdir()
        shutil.rmtree(self.directory)
        self._speed_file.unlink(missing_ok=True)
        if speed:
            write_aside(self._speed_file, speed.model_dump_json())
        self.mount()

    def mount(self) -> None:
        """Mounts the image unless it is mounted."""
        if not self._device():
            self.directory.mkdir(exist_ok=True)
            self._note.unlink(missing_ok=True)
            if self.is_emulated:
                self._mount_emulated()
            else:
                _run("mount", "-o", "loop", self.file, self.directory)

    def _mount_emulated(self) -> None:
        """Direct I/O lets the loop device have many requests in flight."""
        self._end_server()
        self._source.touch()
        files = (path.absolute() for path in (self.file, self._source, self._speed_file, self._note))
        _run(sys.executable, "-m", "harness.cluster.device_server", *files, cwd=project_root())
        loop = _run("losetup", "--find", "--show", "--direct-io=on", self._source)
        try:
            _run("mount", loop, self.directory)
        finally:
            _run("losetup", "--detach", loop)  # takes effect at the unmount

    def _end_server(self) -> None:
        """The server ends once the loop device has closed its file."""
        if self.is_emulated:
            subprocess.run(["umount", "--lazy", self._source], capture_output=True, check=False)
            self._source.unlink(missing_ok=True)

    def unmount(self) -> None:
        """Unmounts the image if it is mounted, which also frees its loop device. The node must have ended."""
        if self._device():
            self.thaw()
            # The threads of a killed JVM keep its files open for a moment after its process has gone.
            try:
                wait_for(f"{self.directory} to be unused", self._try_unmount, _BUSY_SECONDS)
            except WaitTimeout:
                _run("umount", self.directory)  # for its error
            self._detach_copies()
        self._end_server()

    def _detach_copies(self) -> None:
        """Replaces the empty mount point, which makes Linux detach the copies of the mount in other namespaces.

        A container that started meanwhile would otherwise keep a failed file system alive for the next mount.
        """
        if not any(self.directory.iterdir()):
            self.directory.rmdir()
            self.directory.mkdir()

    def _try_unmount(self) -> bool:
        return subprocess.run(["umount", self.directory], capture_output=True, check=False).returncode == 0

    def freeze(self) -> None:
        """Blocks every write. A blocked process cannot even be killed before `thaw`."""
        if not self.fault:
            self._note.write_text("hung")
            self._control(_FREEZE)

    def stall(self) -> None:
        """Stops the emulated device until `thaw`. The page cache still takes writes, but no flush completes."""
        self._require_emulated()
        if not self.fault:
            self._set_fault("stalled")

    def set_speed(self, speed: Speed) -> None:
        """Applies to the emulated device's next requests."""
        self._require_emulated()
        write_aside(self._speed_file, speed.model_dump_json())

    def _require_emulated(self) -> None:
        if not self.is_emulated:
            do = "give the spec's `disks` a delay or a limit"
            raise usage_error(f"cannot control the device of {self.directory}", observed="it is not emulated", do=do)

    def thaw(self) -> None:
        """Lets writes continue if they are blocked."""
        if self.fault == "stalled":
            self._note.unlink()
        if self.fault == "hung":
            if self._device():
                self._control(_THAW)
            self._note.unlink()

    def fail(self) -> None:
        """Drops everything that is not on the disk yet, and fails all I/O until the image is mounted again."""
        if self.fault == "hung":
            self.thaw()
        if self.fault != "failed":
            if self.is_emulated:  # first, so that no request in flight completes
                self._set_fault("failed")
            self._control(_SHUTDOWN, _WITHOUT_FLUSH)
            self._set_fault("failed")

    def _set_fault(self, fault: str) -> None:
        """Replaces the note atomically, and without a flush that would delay the fault."""
        new = self._note.with_suffix(".disk-next-fault")
        new.write_text(fault)
        new.replace(self._note)

    def fill(self) -> None:
        """Allocates all free blocks, so that writes fail with "No space left on device" until `make_room`."""
        with self._ballast() as ballast:
            size = self.file.stat().st_size
            while size >= 1024:
                try:
                    os.posix_fallocate(ballast.fileno(), os.fstat(ballast.fileno()).st_size, size)
                except OSError as e:
                    if e.errno != errno.ENOSPC:
                        raise
                    size //= 2

    def leave_free(self, size: int) -> None:
        """Allocates all but that many of the bytes that a user without root may write, until `make_room`."""
        with self._ballast() as ballast:
            if (surplus := shutil.disk_usage(self.directory).free - size) > 0:
                os.posix_fallocate(ballast.fileno(), os.fstat(ballast.fileno()).st_size, surplus)

    def _ballast(self) -> BinaryIO:
        if not self._device():  # It would fill a file system of the machine.
            raise RackspanError(f"cannot fill {self.directory}", observed="it is not mounted", do="start its node")
        return (self.directory / _BALLAST).open("ab")

    def make_room(self) -> None:
        """Frees the blocks that were taken, so that a power cut does not bring them back."""
        if (self.directory / _BALLAST).exists():
            (self.directory / _BALLAST).unlink()
            _run("sync", self.directory)

    def written_bytes(self) -> int:
        """Writes back the page cache, and returns the bytes that the loop device has written."""
        _run("sync", "--file-system", self.directory)
        return 512 * int(Path(f"/sys/dev/block/{self._device()}/stat").read_text().split()[6])

    def _device(self) -> str:
        """The MAJOR:MINOR of the loop device with which this image is mounted, or ""."""
        source = self.file.resolve().with_name(self._source.name)
        for device in {line.split()[2] for line in Path("/proc/self/mountinfo").read_text().splitlines()}:
            try:
                if Path(f"/sys/dev/block/{device}/loop/backing_file").read_text() == f"{source}\n":
                    return device
            except OSError:
                continue
        return ""

    def _control(self, request: int, argument: int = 0) -> None:
        what, do = f"cannot control the disk of {self.directory}", "run `rackspan fault heal` as root"
        descriptor = os.open(self.directory, os.O_RDONLY)
        try:
            # On any other device, the request would stop a file system of the machine.
            device = os.fstat(descriptor).st_dev
            if f"{os.major(device)}:{os.minor(device)}" != self._device():
                raise RackspanError(what, observed=f"{self.file} is not mounted there", do=do)
            fcntl.ioctl(descriptor, request, struct.pack("I", argument))
        except OSError as e:
            if (request, e.errno) != (_THAW, errno.EINVAL):  # It was not frozen.
                raise RackspanError(what, observed=str(e), do=do) from e
        finally:
            os.close(descriptor)


def images(cluster_folder: Path, node: str = "*") -> list[DiskImage]:
    """Returns the images of one node of a cluster, or of all."""
    return [DiskImage(file.with_suffix("")) for file in sorted(cluster_folder.glob(f"{node}/*{_SUFFIX}"))]


def _run(*command: str | Path, cwd: Path | None = None) -> str:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode:
        raise environment_error(
            f"`{' '.join(map(str, command))}` failed",
            observed=done.stderr.strip()[-300:],
            do="run as root, and check that the kernel has this file system and that no process uses the directory",
        )
    return done.stdout.strip()
