"""The nodes of a service that is not Rackspan's are machines of their own, in the layout of Kafka's tests."""

import os
import signal
import socket
import subprocess
import sys
import uuid

import psutil
import pytest

from harness.backends.network.netns_support import attempt
from harness.common.paths import project_root
from harness.common.wait import wait_for
from harness.ducktape_support.session import run_suite
from harness.tests.support import like_kafkatest
from harness.tests.support.limits import STUCK

pytestmark = pytest.mark.skipif(bool(attempt().skip_reason), reason="this machine allows no namespaces")

# Each test looks before it acts, and acts only on what this file has set up.
ISOLATION = """
class Nodes(Test):
    @cluster(num_nodes=2)
    def test_processes_and_files(self):
        one, two = accounts(self, 2)
        marker, here = self.test_context.globals["marker"], os.getcwd()
        assert marker not in out(one, "ps axww")
        one.ssh(f"(exec -a {marker} sleep 600) > /dev/null 2>&1 &")
        wait_until(lambda: marker in out(one, "ps axww"), 30)
        assert marker not in out(two, "ps axww")
        one.kill_process(marker, clean_shutdown=False)
        wait_until(lambda: marker not in out(one, "ps axww"), 30)

        assert Path("mine.txt").read_text() == out(one, f"cat {here}/mine.txt") == "mine"
        one.ssh(f"ln -s {here}/mine.txt link; sudo rm -f {here}/gone.txt", allow_fail=True)
        one.create_file("link", "changed")
        assert out(two, f"cat {here}/mine.txt") == "mine"
        one.create_file("/mnt/plain/server.log", "logged")
        one.create_file("relative/file", "text")
        assert out(one, "cat relative/file") == "text" and not two.exists("relative") and not two.exists("/mnt/plain")
        two.copy_to("mine.txt", "/tmp")
        one.copy_between("relative", "/mnt", type("Node", (), {"account": two}))
        assert out(two, "cat /tmp/mine.txt /mnt/relative/file") == "minetext" and not one.exists("/tmp/mine.txt")

        one.ssh("mkdir -p /mnt/disk/log && chmod -R a-w /mnt/disk")
        assert fails(one, "touch /mnt/disk/new")
        one.ssh("sudo -E rm -rf -- /mnt/disk")
        assert fails(one, "sudo test -w /proc/sys/kernel/panic") and fails(one, "sudo mount -t tmpfs none /mnt")
        lines = one.ssh_capture("echo one; until [ -e go ]; do sleep 0.05; done; printf two")
        assert next(lines) == "one\\n" and not lines.has_next(timeout_sec=0.1)
        one.ssh("touch go")
        assert list(lines) == ["two"]

    @cluster(num_nodes=2)
    def test_network(self):
        one, two = accounts(self, 2)
        port = self.test_context.globals["port"]
        assert out(one, "hostname") == one.hostname != two.hostname
        assert one.externally_routable_ip != two.externally_routable_ip
        one.ssh(f"nc -w 3 -z {two.hostname} 22 && /opt/rackspan-node/last/nc -w 3 -z {two.hostname} 22")
        socket.create_connection((two.hostname, 22), 30).close()
        with socket.create_server(("", 0)) as server:
            one.ssh(f"nc -w 3 -z driver {server.getsockname()[1]}")
        assert fails(one, f"nc -w 3 -z 127.0.0.1 {port}") and fails(one, f"nc -w 3 -z driver {port}")
        transport = one.ssh_client.get_transport()
        transport.request_port_forward("", 6789)
        one.ssh("echo metric > /dev/tcp/127.0.0.1/6789")
        assert transport.accept(30).recv(100) == b"metric\\n"
        two.ssh(f"sudo iptables -A INPUT -p tcp -s {one.externally_routable_ip} -j DROP")
        assert fails(one, f"nc -w 1 -z {two.hostname} 22")

    @cluster(num_nodes=1)
    def test_layout(self):
        (node,) = accounts(self, 1)
        for jars in ("core/build/libs/kafka_*-test", "core/build/dependant-testlibs/apacheds-protocol-kerberos-*",
                     "tools/build/libs/kafka-tools*", "connect/file/build/libs/connect-file*",
                     "connect/test-plugins/build/libs/*", "libs/kafka-streams-[0-9]*-test"):
            node.ssh(f"test -s /opt/kafka-dev/{jars}.jar")
        assert len(out(node, "/opt/kafka-dev/bin/kafka-storage.sh random-uuid")) == 22
"""


def test_nodes_are_machines_of_their_own(tmp_path, monkeypatch, home):
    marker = f"bystander-{uuid.uuid4().hex}"
    file = like_kafkatest.write(tmp_path, ISOLATION)
    monkeypatch.chdir(tmp_path)
    for name in ("mine", "gone"):
        (tmp_path / f"{name}.txt").write_text(name)
    with (
        subprocess.Popen([sys.executable, "-c", "input()", marker], stdin=subprocess.PIPE) as bystander,
        socket.create_server(("", 0)) as server,
    ):
        result = run_suite([file], tmp_path / "results", {"marker": marker, "port": server.getsockname()[1]})
        assert bystander.poll() is None
        bystander.kill()
    assert [o.status for o in result.outcomes] == ["PASS"] * 3, "\n".join(o.summary for o in result.failed)
    assert [(tmp_path / f"{name}.txt").read_text() for name in ("mine", "gone")] == ["mine", "gone"]
    assert [log.read_text() for log in result.folder.rglob("server.log")] == ["logged"]
    assert not list(home.glob("ducktape-nodes/test-*"))


WAITING = """
class Waits(Test):
    @cluster(num_nodes=2)
    def test_waits(self):
        for node in accounts(self, 2):
            node.ssh("(exec -a left-%s setsid sleep 600) > /dev/null 2>&1 &" % os.getpid())
        Path("began").touch()
        time.sleep(600)
"""


@pytest.mark.variant
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_no_process_outlives_the_session(number, tmp_path, home):
    file = like_kafkatest.write(tmp_path, WAITING)
    command = [sys.executable, "-m", "harness.ducktape_support.session", f"--folder={tmp_path}", "--results=results"]
    with subprocess.Popen([*command, str(file)], cwd=project_root()) as session:
        try:
            wait_for("the test to begin", (tmp_path / "began").exists, STUCK)
            processes = psutil.Process(session.pid).children(recursive=True)
            assert sum(process.name() == "sleep" for process in processes) == 2
            session.send_signal(number)
            wait_for("all processes to end", lambda: not any(map(_runs, processes)), STUCK)
        finally:
            session.kill()


def _runs(process):
    try:
        return process.is_running() and process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


REFUSED = """
class Refused(Test):
    @cluster(num_nodes=1)
    def test_runs_nothing(self):
        accounts(self, 1)[0].ssh(f"touch {os.getcwd()}/ran")
"""


@pytest.mark.variant
def test_without_namespaces_no_command_runs(tmp_path, home):
    file = like_kafkatest.write(tmp_path, REFUSED, "own")
    limit = 'echo 0 > /proc/sys/user/max_user_namespaces && exec "$@"'  # of this new namespace only
    command = ["unshare", "--user", "--map-root-user", "sh", "-c", limit, "sh", sys.executable, "-m"]
    command += ["harness.ducktape_support.session", f"--folder={tmp_path}", "--results=results", str(file)]
    done = subprocess.run(command, cwd=project_root(), capture_output=True, text=True, env=os.environ)
    assert done.returncode == 1 and "cannot be isolated" in done.stdout, done.stdout + done.stderr
    assert not (tmp_path / "ran").exists()


BESIDE_A_CLUSTER = """
from system_tests.lib.base import PATIENT, RackTest


class Mixed(RackTest):
    def test_a_node_reaches_the_brokers(self):
        (node,) = accounts(self, 1)
        node.ssh("true")
        with self.racks(self.spec("a:1", settings=PATIENT)) as kafka:
            self.topics(kafka).create("orders", [[1]])
            tool = f"/opt/kafka-dev/bin/kafka-topics.sh --bootstrap-server {kafka.bootstrap} --list"
            assert "orders" in out(node, tool)
            socket.create_connection((node.hostname, 22), 30).close()
"""


@pytest.mark.cluster
def test_a_service_of_the_user_works_beside_a_cluster_of_rackspan(tmp_path, home):
    result = run_suite([like_kafkatest.write(tmp_path, BESIDE_A_CLUSTER, "own")], tmp_path / "results")
    assert [o.status for o in result.outcomes] == ["PASS"], "\n".join(o.summary for o in result.failed)
