"""The distributions hold what the official archive holds, and no more than is said here."""

import re
import tomllib

import pytest

from harness.common.paths import project_root
from harness.distribution.locate import find

OFFICIAL = tomllib.loads((project_root() / "kafka-patch" / "official-archive.toml").read_text())
OWN = {
    "bin": {
        "rackspan": {"kafka-metadata-rescue.sh", "kafka-racks.sh", "rackspan-kafka.sh"},
        "stock": set(),
    },
    "config": {
        kind: {"autopilot", "jmx-exporter.yml", "kubernetes", "monitoring", "strimzi"} for kind in ("rackspan", "stock")
    },
    "libs": {"rackspan": {"jmx_prometheus_javaagent-1.0.1.jar"}, "stock": {"jmx_prometheus_javaagent-1.0.1.jar"}},
}
# Library family -> its version in Kafka 4.3.1 and in Kafka 4.3.2.
UPDATED = {
    "jackson": ("2.21.2", "2.21.7"),
    "jetty": ("12.0.34", "12.0.37"),
    "log4j": ("2.25.4", "2.25.5"),
    "lz4": ("1.10.2", "1.11.4"),
    "snappy": ("1.1.10.7", "1.1.10.11"),
}


def _updated(jar: str) -> str:
    versions = UPDATED.get(jar.partition("-")[0])
    return jar.replace(*versions) if versions else jar


@pytest.mark.parametrize("distribution", ["rackspan", "stock"])
@pytest.mark.parametrize("folder", ["bin", "config", "libs"])
def test_files_are_those_of_the_official_archive_and_our_own(folder: str, distribution: str) -> None:
    found = {file.name for file in (find(distribution).home / folder).iterdir()}
    official = map(_updated, OFFICIAL[folder]) if distribution == "rackspan" else OFFICIAL[folder]
    assert found == set(official) | OWN[folder][distribution]


def test_configuration_and_manual_name_the_exporter_that_is_shipped() -> None:
    distribution = find("rackspan")
    files = [*(distribution.home / "config").rglob("*"), *(project_root() / "docs").rglob("*.md")]
    text = "".join(file.read_text() for file in files if file.is_file())
    assert distribution.metrics_agent
    assert set(re.findall(r"jmx_prometheus_javaagent-[\d.]+jar", text)) == {distribution.metrics_agent.name}


def test_security_policy_names_the_updated_libraries() -> None:
    policy = (project_root() / "SECURITY.md").read_text()
    assert [new for _, new in UPDATED.values() if new not in policy] == []


@pytest.mark.parametrize("distribution", ["rackspan", "stock"])
def test_every_jar_has_its_licence(distribution: str) -> None:
    home = find(distribution).home
    rows = [line.split("  ") for line in (home / "licenses" / "jars.txt").read_text().splitlines()]
    jars = {file.name for file in (home / "libs").iterdir()}
    kafka = {name for name in jars if re.search(r"^(kafka|connect|trogdor).*-4\.3\.1\.jar", name)}
    assert {row[0] for row in rows} == jars - kafka
    for jar, licence, *notice in rows:
        text = (home / "licenses" / f"{licence}.txt").read_text()
        assert len(text) > 500 and (licence == "Apache-2.0" or notice), jar
    named = tomllib.loads((project_root() / "kafka-patch" / "dist" / "licenses.toml").read_text())
    artifacts = {re.sub(r"-[0-9].*\.jar", "", row[0]) for row in rows if row[1] != "Apache-2.0"}
    assert artifacts == {name for names in named.values() for name in names}


@pytest.mark.parametrize("distribution", ["rackspan", "stock"])
def test_scripts_are_executable_and_settings_are_not(distribution: str) -> None:
    home = find(distribution).home
    scripts = list((home / "docker").glob("*.sh"))
    assert {file.name for file in scripts} == {"entrypoint.sh", "healthcheck.sh", "readiness.sh"}
    for file in [*(home / "bin").iterdir(), *scripts]:
        assert file.stat().st_mode & 0o777 == 0o755, file
        assert file.read_text().startswith("#!/usr/bin/env bash\n"), file
    for file in (home / "config").rglob("*"):
        assert file.stat().st_mode & 0o777 == (0o755 if file.is_dir() else 0o644), file
