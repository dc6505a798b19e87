"""The image's readiness.sh and the documented check, on files that name real processes."""

import os
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.tests.support.entry_point import SOURCE
from harness.tests.support.markdown_pages import code_blocks, read

_BOOT = Path("/proc/sys/kernel/random/boot_id")


@pytest.fixture
def node() -> Iterator[subprocess.Popen[bytes]]:
    """A process that runs until its input is closed."""
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        yield process


def _identity(pid: int) -> list[str]:
    return [str(pid), Path(f"/proc/{pid}/stat").read_text().split()[21], _BOOT.read_text().strip()]


def _write(folder: Path, identity: list[str], state: str = "ready") -> None:
    (folder / "readiness").write_text(f"{' '.join(identity)}\n{state}\n")


def _reason(folder: Path) -> str:
    """The reason why the node is not ready; "" if it is."""
    env = {"PATH": os.environ["PATH"], "RACKSPAN_SETTINGS": str(folder)}
    done = subprocess.run([SOURCE / "readiness.sh"], env=env, capture_output=True, text=True)
    assert done.returncode == (1 if done.stderr else 0) and done.stderr.count("\n") <= 1, done
    return done.stderr.strip()


def _passes_documented_check(folder: Path) -> bool:
    (check,) = code_blocks(read("docs/operations/image.md"), "sh")
    env = {"PATH": os.environ["PATH"], "RACKSPAN_READINESS_FILE": str(folder / "readiness")}
    return subprocess.run(["sh", "-c", check], env=env, capture_output=True).returncode == 0


def test_the_state_of_a_running_node_counts(tmp_path: Path, node: subprocess.Popen[bytes]) -> None:
    assert "has not written" in _reason(tmp_path) and not _passes_documented_check(tmp_path)
    _write(tmp_path, _identity(node.pid), "not ready: the broker is fenced")
    assert _reason(tmp_path) == "not ready: the broker is fenced" and not _passes_documented_check(tmp_path)
    _write(tmp_path, _identity(node.pid))
    assert _reason(tmp_path) == "" and _passes_documented_check(tmp_path)


@pytest.mark.parametrize("field", [1, 2], ids=["restarted container", "restarted machine"])
def test_an_earlier_process_with_the_same_id_does_not_count(
    tmp_path: Path, node: subprocess.Popen[bytes], field: int
) -> None:
    identity = _identity(node.pid)
    identity[field] += "0"
    _write(tmp_path, identity)
    assert "has ended" in _reason(tmp_path) and not _passes_documented_check(tmp_path)


def test_a_killed_process_does_not_count(tmp_path: Path, node: subprocess.Popen[bytes]) -> None:
    _write(tmp_path, _identity(node.pid))
    node.kill()
    os.waitid(os.P_PID, node.pid, os.WEXITED | os.WNOWAIT)
    assert "has ended" in _reason(tmp_path), "a zombie is still in /proc"
    node.wait()
    assert "has ended" in _reason(tmp_path) and not _passes_documented_check(tmp_path)


@pytest.mark.parametrize("text", ["", "ready\n", "\nready\n", "self 1 1\nready\n"])
def test_a_damaged_file_does_not_count(tmp_path: Path, text: str) -> None:
    (tmp_path / "readiness").write_text(text)
    assert _reason(tmp_path).startswith("not ready: ") and not _passes_documented_check(tmp_path)


def test_a_node_of_the_image_must_also_be_healthy(tmp_path: Path, node: subprocess.Popen[bytes]) -> None:
    _write(tmp_path, _identity(node.pid))
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        (tmp_path / "server.properties").write_text(f"listeners=SASL_SSL://127.0.0.1:{listener.getsockname()[1]}\n")
        assert _reason(tmp_path).startswith("nothing listens on")
        listener.listen()
        assert _reason(tmp_path) == ""
