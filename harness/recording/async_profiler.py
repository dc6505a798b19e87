"""async-profiler, which samples CPU time also in native code and in the kernel. Flight Recorder sees neither."""

import platform
import zipfile
from pathlib import Path

from harness.common.errors import environment_error
from harness.distribution.artifacts import artifacts

_FOLDERS = {"x86_64": "linux-x64", "aarch64": "linux-arm64"}
_LIBRARY = "libasyncProfiler.so"


def unpack(folder: Path) -> Path:
    """Writes the library for this machine into a folder, and returns it. Raises RackspanError (exit code 4)."""
    jars, own = artifacts("profiler"), _FOLDERS.get(platform.machine())
    if not jars or own is None:
        raise environment_error(
            "async-profiler is not available",
            observed=f"it has no library for {platform.machine()}" if jars else "the last build did not download it",
            do="use a machine with x86_64 or aarch64" if jars else "build with `./rackspan build`",
        )
    with zipfile.ZipFile(jars[0].file) as jar:
        (folder / _LIBRARY).write_bytes(jar.read(f"{own}/{_LIBRARY}"))
    return folder / _LIBRARY


def command(folder: Path, options: str) -> str:
    """The line for jcmd that passes options to the library in a folder."""
    return f'JVMTI.agent_load "{folder / _LIBRARY}" "{options}"'
