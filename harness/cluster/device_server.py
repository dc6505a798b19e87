"""Serves an `EmulatedDevice` as a file through FUSE, for a loop device with direct I/O. It needs root.

    python -m harness.cluster.device_server IMAGE MOUNT_POINT SPEED_FILE FAULT_FILE

The command returns once the file is mounted, and its server ends when that is unmounted. The server follows changes of
both files: while the fault is "stalled" no write or flush completes, and "failed" is a power cut.
"""

import ctypes
import errno
import json
import os
import select
import stat
import struct
import sys
import time
from contextlib import suppress
from pathlib import Path

from harness.cluster.emulated_device import EmulatedDevice

# Version 7.31 of the protocol in linux/fuse.h.
_FORGET, _GETATTR, _SETATTR, _OPEN, _READ, _WRITE, _STATFS, _RELEASE, _FSYNC = 2, 3, 4, 14, 15, 16, 17, 18, 20
_FLUSH, _INIT, _INTERRUPT, _DESTROY, _BATCH_FORGET = 25, 26, 36, 38, 42
_REQUEST, _RESPONSE, _RANGE = struct.Struct("=IIQ24x"), struct.Struct("=IiQ"), struct.Struct("=8xQI20x")
_BIG_WRITES, _ASYNC_DIRECT_IO, _MAX_PAGES = 1 << 5, 1 << 15, 1 << 22
_OPEN_DIRECT_IO = 1
_LARGEST_WRITE, _IN_FLIGHT = 1 << 20, 1024
_POLL_SECONDS = 0.05
_NICENESS = -15  # The brokers share its CPUs.


class _Server:
    def __init__(self, fuse: int, image: int, speed_file: Path, fault_file: Path) -> None:
        self._fuse, self._image, self._speed_file, self._fault_file = fuse, image, speed_file, fault_file
        self._device = EmulatedDevice(image, {})
        self._speed_version = (0, 0)
        self._fault = ""

    def run(self) -> None:
        """Raises OSError with ENODEV once the file is unmounted."""
        buffer = memoryview(bytearray(_LARGEST_WRITE + 4096))
        while True:
            left = _POLL_SECONDS if self._fault else self._device.next_due - time.monotonic()
            is_ready = select.select([self._fuse], [], [], max(0.0, min(left, _POLL_SECONDS)))[0]
            self._follow_files()
            if is_ready:
                with suppress(BlockingIOError, FileNotFoundError):  # The request was withdrawn.
                    self._handle(buffer[: os.readv(self._fuse, [buffer])])
            if self._fault == "failed":
                for request in self._device.lose_power():
                    self._respond(request, error=errno.EIO)
            elif self._fault != "stalled":
                for request, size in self._device.complete(time.monotonic()):
                    self._respond(request, b"" if size is None else struct.pack("=I4x", size))

    def _follow_files(self) -> None:
        with suppress(FileNotFoundError):
            found = self._speed_file.stat()
            if (found.st_ino, found.st_mtime_ns) != self._speed_version:
                self._speed_version = (found.st_ino, found.st_mtime_ns)
                self._device.speed = json.loads(self._speed_file.read_text())
        if self._fault != "failed":
            try:
                self._fault = self._fault_file.read_text() if os.access(self._fault_file, os.F_OK) else ""
            except FileNotFoundError:
                self._fault = ""

    def _handle(self, message: memoryview) -> None:
        _, operation, request = _REQUEST.unpack_from(message)
        body = message[_REQUEST.size :]
        if operation == _WRITE:
            offset, size = _RANGE.unpack_from(body)
            self._device.write(time.monotonic(), request, offset, bytes(body[_RANGE.size : _RANGE.size + size]))
        elif operation == _FSYNC:
            self._device.flush(time.monotonic(), request)
        elif operation == _READ:
            offset, size = _RANGE.unpack_from(body)
            self._respond(request, os.pread(self._image, size, offset))
        elif operation not in (_FORGET, _BATCH_FORGET, _INTERRUPT):
            fixed = self._fixed_response(operation)
            self._respond(request, fixed or b"", errno.ENOSYS if fixed is None else 0)

    def _fixed_response(self, operation: int) -> bytes | None:
        flags, pages = _BIG_WRITES | _ASYNC_DIRECT_IO | _MAX_PAGES, _LARGEST_WRITE // 4096
        size = os.fstat(self._image).st_size
        attributes = struct.pack("=Q8xQQ44xII20x", 86_400, 1, size, stat.S_IFREG | 0o600, 1)
        return {
            _INIT: struct.pack("=4I2H2IH34x", 7, 31, 0, flags, _IN_FLIGHT, _IN_FLIGHT, _LARGEST_WRITE, 1, pages),
            _GETATTR: attributes,
            _SETATTR: attributes,
            _OPEN: struct.pack("=8xI4x", _OPEN_DIRECT_IO),
            _STATFS: struct.pack("=40xII32x", 4096, 255),
            **dict.fromkeys((_FLUSH, _RELEASE, _DESTROY), b""),
        }.get(operation)

    def _respond(self, request: int, body: bytes = b"", error: int = 0) -> None:
        with suppress(FileNotFoundError):
            os.writev(self._fuse, [_RESPONSE.pack(_RESPONSE.size + len(body), -error, request), body])


def main(image: str, mount_point: str, speed_file: str, fault_file: str) -> None:
    """Exits with a message if the file cannot be mounted."""
    fuse, backing = os.open("/dev/fuse", os.O_RDWR | os.O_NONBLOCK), os.open(image, os.O_RDWR)
    libc, options = ctypes.CDLL(None, use_errno=True), f"fd={fuse},rootmode={stat.S_IFREG:o},user_id=0,group_id=0"
    if libc.mount(b"rackspan-disk", os.fsencode(mount_point), b"fuse", ctypes.c_ulong(0), options.encode()):
        sys.exit(f"cannot mount {mount_point}: {os.strerror(ctypes.get_errno())}")
    libc.daemon(0, 0)
    with suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, _NICENESS)
    with suppress(OSError):  # Without a server, the device fails every request.
        _Server(fuse, backing, Path(speed_file), Path(fault_file)).run()


if __name__ == "__main__":
    main(*sys.argv[1:])
