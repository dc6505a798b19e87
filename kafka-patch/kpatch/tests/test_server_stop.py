"""kafka-server-stop.sh selects and signals the right processes. The servers are shells with a broker's arguments."""

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from kpatch import dist

SCRIPT = "bin/kafka-server-stop.sh"
NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


class Host:
    """A directory with the installations `versions/1` and `versions/2`, and the servers started from them."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.servers: list[subprocess.Popen[bytes]] = []
        self.old, self.new = root / "versions" / "1", root / "versions" / "2"
        for home in (self.old, self.new):
            (home / "bin").mkdir(parents=True)
            shutil.copyfile(dist.TEMPLATES / SCRIPT, home / SCRIPT)
        self.config = root / "a server.properties"
        self.config.write_text("node.id=1\nprocess.roles=broker\n")
        for path in (root, *root.rglob("*")):
            path.chmod(0o755)

    def start(self, home: Path, *arguments: str, prefix: Sequence[str] = ()) -> subprocess.Popen[bytes]:
        java = ["-cp", f"{home}/libs/a.jar:{home}/libs/b.jar", "kafka.Kafka", *(arguments or [str(self.config)])]
        command = [*prefix, "sh", "-c", "echo; read line; exit 0", *java]
        server = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=self.root)
        self.servers.append(server)
        assert server.stdout is not None and server.stdout.readline() == b"\n"
        return server

    def link(self, name: str, target: Path) -> Path:
        (self.root / name).symlink_to(target)
        return self.root / name


def stop(home: Path, *arguments: str, prefix: Sequence[str] = (), **env: str) -> subprocess.CompletedProcess[str]:
    command = [*prefix, str(home / SCRIPT), *arguments]
    return subprocess.run(command, capture_output=True, text=True, cwd="/", env={"PATH": os.environ["PATH"], **env})


def received(server: subprocess.Popen[bytes]) -> int:
    """Ends the server, and returns the signal that it had received or 0."""
    server.communicate()
    return -server.returncode


@pytest.fixture
def host() -> Iterator[Host]:
    with tempfile.TemporaryDirectory() as folder:  # other users cannot enter tmp_path
        made = Host(Path(folder).resolve())
        yield made
        for server in made.servers:
            if server.returncode is None:
                server.communicate()


@pytest.mark.parametrize(
    ("name", "number"), [("", signal.SIGTERM), ("KILL", signal.SIGKILL), ("SIGUSR1", signal.SIGUSR1), ("9", 9)]
)
def test_sends_the_requested_signal(host: Host, name: str, number: int) -> None:
    server = host.start(host.new)
    assert stop(host.new, SIGNAL=name).stdout == "asked 1 server(s) to stop\n"
    assert received(server) == number


def test_rejects_an_unknown_signal(host: Host) -> None:
    server = host.start(host.new)
    done = stop(host.new, SIGNAL="GENTLY")
    assert (done.returncode, received(server)) == (1, 0) and "SIGNAL is 'GENTLY'" in done.stderr


def test_stops_another_installation_only_by_its_properties_file(host: Host) -> None:
    spared = host.start(host.old)
    done = stop(host.new)
    assert (done.returncode, received(spared)) == (1, 0)
    assert f"process {spared.pid}: {host.config}\n" in done.stderr
    named = host.start(host.old, host.config.name)
    assert (stop(host.new, str(host.config)).returncode, received(named)) == (0, signal.SIGTERM)


def test_stops_the_version_that_a_link_pointed_to(host: Host) -> None:
    link = host.link("kafka", host.new)
    stock = link / "bin" / ".."  # the class path of Apache Kafka's scripts keeps the link
    servers = [host.start(home) for home in (host.old, host.new, stock, host.root / "unrelated")]
    assert stop(link).stdout == "asked 3 server(s) to stop\n"
    assert [received(server) for server in servers] == [signal.SIGTERM] * 3 + [0]


def test_follows_a_link_to_the_script(host: Host) -> None:
    (host.root / "bin").mkdir()
    host.link(SCRIPT, Path("..", host.link("kafka", host.new).name, SCRIPT))
    server = host.start(host.old)
    assert (stop(host.root).returncode, received(server)) == (0, signal.SIGTERM)


def test_spares_a_version_with_its_own_link(host: Host) -> None:
    host.link("staging", host.old)
    server = host.start(host.old)
    assert (stop(host.link("kafka", host.new)).returncode, received(server)) == (1, 0)


@pytest.mark.parametrize("selection", ["--node-id=2", "--process-role=controller"])
def test_reads_overrides_and_properties_as_kafka_does(host: Host, selection: str) -> None:
    windows = host.root / "windows.properties"
    windows.write_bytes(b"#node.id=3\r\n node.id : 2 \r\nprocess.roles broker,\\\r\n  controller")
    overrides = ("--override", "node.id=2", "--override=process.roles=controller")
    servers = [host.start(host.new, *given) for given in ([], [windows.name], [str(host.config), *overrides])]
    assert stop(host.new, selection).returncode == 0
    assert [received(server) for server in servers] == [0, signal.SIGTERM, signal.SIGTERM]


def test_reports_a_configuration_that_it_cannot_read(host: Host) -> None:
    server = host.start(host.new, "deleted.properties")
    done = stop(host.new, "--node-id=1")
    assert (done.returncode, received(server)) == (1, 0)
    assert f"Skipped process {server.pid}: cannot read node.id" in done.stderr


@needs_root
def test_root_stops_the_server_of_another_user(host: Host) -> None:
    server = host.start(host.new, prefix=NOBODY)
    assert (stop(host.new).returncode, received(server)) == (0, signal.SIGTERM)


@needs_root
def test_reports_a_server_that_it_may_not_signal(host: Host) -> None:
    server = host.start(host.new)
    done = stop(host.new, prefix=NOBODY)
    assert (done.returncode, received(server)) == (1, 0)
    assert done.stderr.startswith(f"Cannot signal process {server.pid}: Operation not permitted. ")


@needs_root
def test_uses_ps_without_proc(host: Host) -> None:
    """On Linux ps needs /proc too, so its output is recorded first."""
    server = host.start(host.new)
    listing = host.root / "processes"
    listing.write_bytes(subprocess.check_output(["ps", "-ww", "-o", "pid=", "-o", "args=", "-p", str(server.pid)]))
    (host.root / "ps").write_text(f"#!/bin/sh\ncat {listing}\n")
    (host.root / "ps").chmod(0o755)
    hidden = ("unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "sh")
    done = stop(host.new, "--node-id=1", prefix=hidden, PATH=f"{host.root}:{os.environ['PATH']}")
    assert (done.returncode, done.stderr, received(server)) == (0, "", signal.SIGTERM)
