"""The files of config/strimzi, on a mock of Strimzi's image. Neither the operator nor a container engine runs here."""

import os
import re
import shutil
import subprocess
import tomllib
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.common.paths import project_root
from harness.distribution.locate import find
from harness.tests.support.limits import STUCK

DIST = project_root() / "kafka-patch" / "dist"
FOLDER = DIST / "config" / "strimzi"
PAGE = project_root() / "docs" / "operations" / "strimzi.md"
STOCK_JARS = tomllib.loads((project_root() / "kafka-patch" / "official-archive.toml").read_text())["libs"]
# Their names resemble those of Kafka's own jars.
STRIMZI_JARS = {
    "jackson-datatype-jsr310-2.21.2.jar",
    "kafka-agent-1.2.0.jar",
    "kafka-kubernetes-config-provider-1.2.2.jar",
    "log4j-layout-template-json-2.25.4.jar",
    "opentelemetry-kafka-clients-2.6-1.32.0-alpha.jar",
    "snakeyaml-engine-2.10.jar",
}
CLUSTER_ID = "u1f0mCSBTk6UBl3gqAEYdg"
VOTERS = "3@localhost:9090,4@localhost:9190"
# The three steps of Strimzi's start script that the installation looks for. Like Strimzi, it traces the last one.
START_SCRIPT = f"""#!/usr/bin/env bash
set -e
STRIMZI_CLUSTER_ID={CLUSTER_ID} METADATA_VERSION=4.2-IV1
cp server.config "$RACKSPAN_SETTINGS/strimzi.properties"
bin/kafka-storage.sh format -gt "$STRIMZI_CLUSTER_ID" -r "$METADATA_VERSION" -c "$RACKSPAN_SETTINGS/strimzi.properties"
if [ -f "$DATA/__cluster_metadata-0/quorum-state" ]; then rm "$DATA/__cluster_metadata-0/quorum-state"; fi
set -x
exec bin/kafka-server-start.sh "$RACKSPAN_SETTINGS/strimzi.properties"
"""


def write_script(file: Path, body: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(body if body.startswith("#!") else f"#!/bin/sh\n{body}\n")
    file.chmod(0o755)


class Image:
    """Strimzi's /opt/kafka, and a distribution with empty jars, whose scripts print their arguments."""

    def __init__(self, folder: Path) -> None:
        self.home, self.own, self.data, self.tmp = (folder / name for name in ("kafka", "own", "data", "tmp"))
        self.jars = {jar.name for jar in (find("rackspan").home / "libs").iterdir()}
        for made in (self.home / "libs", self.own / "libs", self.own / "licenses", self.data, self.tmp):
            made.mkdir(parents=True)
        for jar in {*STOCK_JARS, *STRIMZI_JARS}:
            (self.home / "libs" / jar).write_text("base")
        write_script(self.home / "kafka_run.sh", START_SCRIPT)
        write_script(self.home / "kafka_readiness.sh", 'exit "${STRIMZI_PROBE:-0}"')
        write_script(self.home / "bin" / "old.sh", "")
        for name in (*(f"libs/{jar}" for jar in self.jars), "LICENSE", "NOTICE", "rackspan.json"):
            (self.own / name).touch(0o600)
        shutil.copytree(FOLDER, self.own / "config" / "strimzi")
        shutil.copytree(DIST / "docker", self.own / "docker")
        write_script(self.own / "docker" / "readiness.sh", 'grep -qx ready "$RACKSPAN_READINESS_FILE"')
        for name in ("kafka-racks.sh", "kafka-run-class.sh", "kafka-storage.sh"):
            write_script(self.own / "bin" / name, 'echo "$*"')
        write_script(self.own / "bin" / "kafka-server-start.sh", 'echo starting > "$RACKSPAN_READINESS_FILE"')

    def install(self) -> subprocess.CompletedProcess[str]:
        script = self.own / "config" / "strimzi" / "install.bash"
        return subprocess.run(["bash", script, self.home], capture_output=True, text=True, timeout=STUCK)

    def files(self) -> dict[Path, bytes]:
        return {file: file.read_bytes() for file in self.home.rglob("*") if file.is_file()}

    def run(self, script: str, **variables: str) -> subprocess.CompletedProcess[str]:
        places = {"KAFKA_HOME": str(self.home), "RACKSPAN_SETTINGS": str(self.tmp), "DATA": str(self.data)}
        env = {name: os.environ[name] for name in ("PATH", "JAVA_HOME") if name in os.environ} | places | variables
        command = [self.home / script]
        return subprocess.run(command, cwd=self.home, env=env, capture_output=True, text=True, timeout=STUCK)

    def start(self, roles: str, dynamic: str, voters: str = VOTERS) -> tuple[str, dict[str, str | None]]:
        """The output of a start, and the settings that differ from the operator's."""
        given = {
            "node.id": "3",
            "process.roles": roles,
            "listeners": "CONTROL://localhost:9090",
            "controller.listener.names": "CONTROL",
            "controller.quorum.voters": voters,
            "ssl.key.password": "hunter2",
            "log.dirs": str(self.data),
            "metadata.log.dir": str(self.data),
        }
        (self.home / "server.config").write_text("\n".join(f"{key}={value}" for key, value in given.items()))
        done = self.run("kafka_run.sh", RACKSPAN_DYNAMIC_QUORUM=dynamic)
        assert done.returncode == 0, done
        assert "hunter2" not in done.stdout + done.stderr, "the pod's log shows a password"
        used = dict(line.split("=", 1) for line in (self.tmp / "strimzi.properties").read_text().split())
        return done.stdout, {key: used.get(key) for key in {*given, *used} if used.get(key) != given.get(key)}

    def store_metadata(self) -> Path:
        log = self.data / "__cluster_metadata-0"
        log.mkdir()
        for file in (self.data / "meta.properties", log / "00000000000000000000.log", log / "quorum-state"):
            file.write_text("stored")
        return log

    def is_ready(self, state: str, strimzi_probe: int = 0) -> bool:
        assert (self.tmp / "rackspan-readiness").exists(), "the node was not told where to report"
        (self.tmp / "rackspan-readiness").write_text(state)
        return self.run("kafka_readiness.sh", STRIMZI_PROBE=str(strimzi_probe)).returncode == 0


@pytest.fixture
def image(tmp_path: Path) -> Image:
    made = Image(tmp_path)
    done = made.install()
    assert done.returncode == 0, done
    return made


def test_installation_replaces_kafka_and_keeps_strimzis_libraries(image: Image) -> None:
    libs = list((image.home / "libs").iterdir())
    assert {jar.name for jar in libs} == image.jars | STRIMZI_JARS
    assert {jar.name for jar in libs if jar.read_text() == "base"} == STRIMZI_JARS
    assert all(jar.stat().st_mode & 0o004 for jar in libs)
    assert (image.home / "bin" / "kafka-racks.sh").exists() and not (image.home / "bin" / "old.sh").exists()


@pytest.mark.parametrize(
    ("old", "new", "error"),
    [
        ("libs/kafka_2.13-4.3.1.jar", "libs/kafka_2.13-4.3.0.jar", "has Kafka 4.3.0, but this build of Rackspan is"),
        ("libs/kafka_2.13-4.3.1.jar", "other", "has Kafka of no known version"),
        ("kafka_run.sh", "other", "kafka_run.sh does not exist. Set BASE to Strimzi's"),
        ("kafka_readiness.sh", "other", "kafka_readiness.sh does not exist"),
        ("bin/old.sh", "rackspan.json", "already contains Rackspan"),
    ],
)
def test_wrong_base_image_is_rejected_unchanged(tmp_path: Path, old: str, new: str, error: str) -> None:
    image = Image(tmp_path)
    (image.home / old).rename(image.home / new)
    before = image.files()
    done = image.install()
    assert done.returncode == 1 and error in done.stderr, done
    assert image.files() == before


@pytest.mark.parametrize("word", ["kafka-storage", "quorum-state", "kafka-server-start"])
def test_unknown_start_script_is_rejected_unchanged(tmp_path: Path, word: str) -> None:
    image = Image(tmp_path)
    write_script(image.home / "kafka_run.sh", START_SCRIPT.replace(word, "other"))
    before = image.files()
    done = image.install()
    assert done.returncode == 1 and "does not support that release of Strimzi" in done.stderr, done
    assert image.files() == before


def test_readiness_needs_both_probes(image: Image) -> None:
    image.start("broker", "")
    assert image.is_ready("ready")
    assert not image.is_ready("not ready: catching up")
    assert not image.is_ready("ready", strimzi_probe=1)


@pytest.mark.parametrize(("roles", "dynamic"), [("controller", ""), ("controller", "false"), ("broker", "true")])
def test_other_nodes_start_as_the_operator_has_configured_them(image: Image, roles: str, dynamic: str) -> None:
    output, changed = image.start(roles, dynamic)
    assert "FormatController" not in output and changed == {}


@pytest.mark.parametrize("roles", ["broker", "controller", "broker,controller"])
def test_node_with_data_keeps_its_settings_and_a_controller_its_vote(image: Image, roles: str) -> None:
    log = image.store_metadata()
    output, changed = image.start(roles, "true")
    assert "FormatController" not in output and changed == {}
    assert (log / "quorum-state").exists() == ("controller" in roles)


def test_new_controller_asks_for_a_vote_until_it_is_ready(image: Image) -> None:
    join = {"controller.quorum.auto.join.enable": "true"}
    observe = {"controller.quorum.voters": None, "controller.quorum.bootstrap.servers": "localhost:9090,localhost:9190"}
    output, changed = image.start("broker,controller", "true")
    assert re.search(rf"FormatController \S+ {CLUSTER_ID} {VOTERS} --release-version=4.2-IV1", output)
    assert changed == join | observe
    image.store_metadata()
    assert not image.is_ready("not ready: no voter")
    assert image.start("broker,controller", "true")[1] == join
    assert image.is_ready("ready")
    # The operator restarts a node with both roles for as long as its settings differ.
    assert image.start("broker,controller", "true")[1] == {}


def test_bad_value_of_the_variable_stops_the_start(image: Image) -> None:
    image.start("broker", "")
    done = image.run("kafka_run.sh", RACKSPAN_DYNAMIC_QUORUM="yes")
    assert (done.returncode, done.stdout) == (2, "") and "is 'yes'. Set it to true or false" in done.stderr


@pytest.mark.variant
def test_first_controller_creates_a_dynamic_quorum_with_the_operators_metadata_version(image: Image) -> None:
    for name in ("kafka-run-class.sh", "kafka-storage.sh"):
        write_script(image.home / "bin" / name, f'exec "{find("rackspan").home}/bin/{name}" "$@"')
    output, changed = image.start("controller", "true", voters="3@localhost:9090")
    assert f"Formatting dynamic metadata voter directory {image.data} with metadata.version 4.2-IV1" in output
    assert changed == {}


def example() -> list[dict[str, Any]]:
    return list(yaml.safe_load_all((FOLDER / "kafka.yaml").read_text()))


def test_example_names_this_build() -> None:
    upstream = tomllib.loads((project_root() / "kafka-patch" / "upstream.toml").read_text())
    kafka = example()[0]["spec"]["kafka"]
    assert kafka["version"] == upstream["version"]
    assert kafka["image"] == f"rackspan-strimzi:{upstream['version']}-{upstream['build']}"
    for text in (PAGE.read_text(), (FOLDER / "Dockerfile").read_text()):
        assert set(re.findall(r"rackspan-strimzi:[\d.-]+", text)) == {kafka["image"]}


def test_example_keeps_other_namespaces_from_a_listener_without_authentication() -> None:
    [listener] = example()[0]["spec"]["kafka"]["listeners"]
    assert listener["networkPolicyPeers"] == [{"podSelector": {}}]


def test_example_uses_the_shipped_metrics_rules() -> None:
    metrics = example()[0]["spec"]["kafka"]["metricsConfig"]["valueFrom"]["configMapKeyRef"]
    assert (DIST / "config" / metrics["key"]).is_file()
    for text in (PAGE.read_text(), (FOLDER / "kafka.yaml").read_text()):
        assert f"create configmap {metrics['name']} --from-file=config/{metrics['key']}" in text
    assert [file.name for file in FOLDER.iterdir() if "pattern:" in file.read_text()] == []


def test_scrape_job_sets_the_labels_of_the_alerts() -> None:
    (job,) = yaml.safe_load((FOLDER / "prometheus.yml").read_text())["scrape_configs"]
    alerts = (DIST / "config" / "monitoring" / "rackspan-alerts.yml").read_text()
    used = {label for labels in re.findall(r"\bon \((job, .*?)\)", alerts) for label in labels.split(", ")}
    assert "rack" in used and used <= {"job", *(rule.get("target_label") for rule in job["relabel_configs"])}


def test_pools_spread_over_zones_and_have_time_to_stop() -> None:
    kafka, *pools = example()
    assert [pool["spec"]["roles"] for pool in pools] == [["controller"], ["broker"]]
    for pool in pools:
        pod = pool["spec"]["template"]["pod"]
        (spread,) = pod["topologySpreadConstraints"]
        labels = {"strimzi.io/cluster": kafka["metadata"]["name"], "strimzi.io/pool-name": pool["metadata"]["name"]}
        assert pool["metadata"]["labels"].items() <= labels.items()
        assert spread["labelSelector"]["matchLabels"] == labels
        assert spread["topologyKey"] == kafka["spec"]["kafka"]["rack"]["topologyKey"]
        assert pod["terminationGracePeriodSeconds"] >= 420
