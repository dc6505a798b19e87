"""The first process of a node. It builds the node's file system, and ends the node when its standard input closes.

It runs as a script in new namespaces, with only the standard library. It reads its settings as one line of JSON, and
prints its process id, as the driver sees it, when the node is ready.
"""

import ctypes
import itertools
import json
import os
import select
import signal
import socket
import struct
import sys
from contextlib import suppress
from pathlib import Path
from typing import Any

# These are empty on a new node, except for what leads to a path that the test uses.
_EMPTY = tuple(map(Path, ("/tmp", "/mnt", "/run", "/var/tmp", "/var/log")))
_KERNEL = tuple(map(Path, ("/proc", "/sys", "/dev")))
_DEVICES = ("null", "zero", "full", "random", "urandom", "tty")
_SSH_PORT = 22  # Kafka's tests connect to it to see whether a node can be reached.
_READ_ONLY, _NO_PROGRAMS, _BIND, _RECURSIVE, _UNBINDABLE, _PRIVATE = 0x1, 0xE, 0x1000, 0x4000, 0x20000, 0x40000
_MOUNT_SETATTR, _AT_FDCWD, _AT_RECURSIVE, _DETACH = 442, -100, 0x8000, 2
_ROOT = Path("root")  # in the node's folder

_libc = ctypes.CDLL(None, use_errno=True)
_layers = itertools.count()


def main() -> None:
    """Sets the node up, and waits for the end of the test's process."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # The kernel then delivers no signal from the node to this process.
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # It also reaps the orphans.
    settings = json.loads(sys.stdin.readline())
    pid = Path("/proc/self").readlink()
    socket.sethostname(settings["name"])
    os.chdir(settings["folder"])
    _build(settings)
    os.chdir(_ROOT)
    _check(_libc.pivot_root(b".", b"."), "pivot_root")
    _check(_libc.umount2(b".", _DETACH), "umount")
    os.chdir("/")
    with socket.socket() as door:
        door.bind(("0.0.0.0", _SSH_PORT))
        door.listen()
        print(pid, flush=True)
        while sys.stdin not in select.select([sys.stdin, door], [], [])[0]:
            with suppress(OSError):
                door.accept()[0].close()


def _build(settings: dict[str, Any]) -> None:
    used = [Path(path) for path in settings["used"]]
    own = {Path(target): Path(source) for target, source in settings["own"].items()}
    _ROOT.mkdir()
    _mount(_ROOT, _ROOT, flags=_BIND)
    _mount("none", _ROOT, flags=_UNBINDABLE)  # It lies in one of the folders that are mounted into it.
    for entry in Path("/").iterdir():
        if entry not in (*_EMPTY, *_KERNEL, *own):
            _show(entry, [*used, *_EMPTY], own)
    for empty in _EMPTY:
        _replace(empty)
        for entry in {empty / path.relative_to(empty).parts[0] for path in used if empty in path.parents}:
            _show(entry, used, own)
    # An overlay cannot change a file below a folder of another user, so the test's folder then gets one of its own.
    here = Path(settings["current"])
    if any(folder.stat().st_uid or folder.stat().st_gid for folder in here.parents[:-2]) and _inside(here).is_dir():
        _overlay(here, _inside(here))
    for target, source in own.items():
        _inside(target).mkdir(parents=True, exist_ok=True)
        if not _overlay(source, _inside(target)):
            _bind_read_only(source, _inside(target))
    others = Path(settings["hidden"])
    if _inside(others).is_dir():
        _replace(others)
    _inside(Path(settings["home"])).mkdir()
    for name, text in settings["files"].items():
        if _inside(Path(name)).is_file() and not _inside(Path(name)).is_symlink():
            copy = Path(f"file-{next(_layers)}")
            copy.write_text(text, encoding="utf-8")
            _mount(copy, _inside(Path(name)), flags=_BIND)
    _kernel_folders()
    _mount("none", _ROOT, flags=_PRIVATE)


def _show(path: Path, used: list[Path], own: dict[Path, Path]) -> None:
    """Makes a path of the machine visible: copied on write where the kernel allows it, and otherwise read-only.

    The kernel refuses an overlay of a folder with a mount below it.
    """
    target = _inside(path)
    if path.is_symlink():
        target.symlink_to(path.readlink())
    elif os.path.isfile(path):  # noqa: PTH113  # Path raises if it may not look
        target.touch()
        _bind_read_only(path, target)
    elif os.path.isdir(path):  # noqa: PTH112  # likewise
        target.mkdir(exist_ok=True)
        gets_more = any(path in place.parents for place in own)
        if not gets_more and _overlay(path, target):
            return
        leads_on = any(path in place.parents for place in used)
        if (gets_more or leads_on) and os.access(path, os.R_OK | os.X_OK):
            for entry in set(path.iterdir()) - own.keys():
                _show(entry, used, own)
        elif not gets_more:
            _bind_read_only(path, target)


def _overlay(source: Path, target: Path) -> bool:
    """Mounts a folder so that changes stay in the node's folder. Returns False if the kernel refuses."""
    number = next(_layers)
    for name in ("upper", "work"):
        Path(f"{name}-{number}").mkdir()
    lower = os.open(source, os.O_PATH)  # Its name could have the separators of the options.
    # Without `volatile`, the end of the node would flush the whole file system of its folder.
    options = f"lowerdir=/proc/self/fd/{lower},upperdir=upper-{number},workdir=work-{number},userxattr,volatile"
    try:
        _mount("overlay", target, "overlay", options=options)
    except OSError:
        return False
    finally:
        os.close(lower)
    return True


def _replace(path: Path) -> None:
    """Gives the node an empty folder of its own at this path."""
    target = _inside(path)
    if not target.is_symlink():
        target.mkdir(parents=True, exist_ok=True)
        folder = Path(f"empty-{next(_layers)}")
        folder.mkdir()
        _mount(folder, target, flags=_BIND)


def _kernel_folders() -> None:
    proc, system, dev = map(_inside, _KERNEL)
    for folder in (proc, system, dev):
        folder.mkdir()
    _mount("proc", proc, "proc", _NO_PROGRAMS)
    # The root of the machine could change its kernel through these, even without capabilities.
    for entry in proc.iterdir():
        if not entry.name.isdigit() and not entry.is_symlink() and (entry.is_dir() or entry.stat().st_mode & 0o222):
            _bind_read_only(entry, entry)
    with suppress(OSError):  # A container may hide parts of its own, and then the kernel refuses.
        _mount("sysfs", system, "sysfs", _NO_PROGRAMS | _READ_ONLY)
    for name in _DEVICES:
        if Path("/dev", name).exists():
            (dev / name).touch()
            _bind_read_only(Path("/dev", name), dev / name)
    for name, target in {"fd": "", "stdin": "/0", "stdout": "/1", "stderr": "/2"}.items():
        (dev / name).symlink_to(f"/proc/self/fd{target}")
    (dev / "ptmx").symlink_to("pts/ptmx")
    for name, kind, options in (("shm", "tmpfs", ""), ("pts", "devpts", "newinstance,ptmxmode=0666")):
        (dev / name).mkdir()
        _mount(kind, dev / name, kind, options=options)


def _inside(path: Path) -> Path:
    return _ROOT / path.relative_to("/")


def _bind_read_only(source: Path, target: Path) -> None:
    _mount(source, target, flags=_BIND | _RECURSIVE)
    change = struct.pack("4Q", _READ_ONLY, 0, 0, 0)
    number, folder, flags, size = map(ctypes.c_long, (_MOUNT_SETATTR, _AT_FDCWD, _AT_RECURSIVE, len(change)))
    _check(_libc.syscall(number, folder, bytes(target), flags, change, size), f"making {source} read-only")


def _mount(source: str | Path, target: Path, kind: str = "", flags: int = 0, options: str = "") -> None:
    result = _libc.mount(os.fsencode(source), bytes(target), kind.encode(), ctypes.c_ulong(flags), options.encode())
    _check(result, f"mounting {source} at {target}")


def _check(result: int, action: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), f"{action}: {os.strerror(ctypes.get_errno())}")


if __name__ == "__main__":
    main()
