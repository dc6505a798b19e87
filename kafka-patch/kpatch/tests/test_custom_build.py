"""Custom builds of the real Kafka, from the patch folder to the jars and the packages."""

# mypy: allow-untyped-defs, allow-untyped-calls

import difflib
import json
import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest
from cyclonedx.validation.json import JsonStrictValidator

from kpatch import cli, incremental, patched, paths, sbom, schemas, upstream
from kpatch.program import artifact_of

pytestmark = [
    pytest.mark.variant,
    pytest.mark.timeout(1800),
    pytest.mark.skipif(not paths.ARTIFACTS.is_file(), reason="artifacts are not resolved: gradle verifyArtifacts"),
]

UP = upstream.load()
COMMON = "org/apache/kafka/common"
PROVIDERS = f"META-INF/services/{COMMON.replace('/', '.')}.config.provider.ConfigProvider"


def edit(artifact, name, old, new):
    """A patch with the paths of Apache Kafka's repository."""
    with zipfile.ZipFile(upstream.official(artifact, "sources")) as jar:
        text = jar.read(name).decode()
    assert old in text
    path = f"{UP.module(artifact).folder}/src/main/{'java' if name.endswith('.java') else 'resources'}/{name}"
    before, after = (side.splitlines(keepends=True) for side in (text, text.replace(old, new)))
    lines = difflib.unified_diff(before, after, f"a/{path}", f"b/{path}")
    return "".join(line if line.endswith("\n") else f"{line}\n\\ No newline at end of file\n" for line in lines)


def build(folder, on="stock"):
    options = ["--patches", str(folder), "--name", "my-fix", "--on", on, "--out", str(folder.parent / "custom")]
    return cli.main(["custom", *options])


def entry(home, artifact, name):
    with zipfile.ZipFile(home / "libs" / f"{artifact}-{UP.version}.jar") as jar:
        return jar.read(name)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    found = tmp_path_factory.mktemp("build") / "patches"
    found.mkdir()
    (found / "tls.patch").write_text(
        edit("kafka-clients", f"{COMMON}/config/SslConfigs.java", '= "TLSv1.2,TLSv1.3"', '= "TLSv1.3,Patched"')
        + edit("kafka-clients", f"{COMMON}/telemetry/internals/ClientTelemetryUtils.java", "Unwrapped ", "Patched ")
        + edit("kafka-clients", PROVIDERS, "FileConfigProvider", "PatchedProvider")
    )
    field = '{"name": "Patched", "type": "int32", "versions": "1+", "taggedVersions": "1+", "tag": 0},'
    old = '{ "name": "LeaderId",'
    (found / "raft.patch").write_text(edit("kafka-raft", "common/message/QuorumStateData.json", old, field + old))
    return found


@pytest.fixture(scope="module")
def home(folder):
    """Built on stock, with a newer lz4-java and with a library that the archive lacks."""
    own = [a for role in ("updates", "junit") for a in upstream.artifacts(role) if a.name in ("lz4-java", "hamcrest")]
    rows = (f'[[library]]\ncoordinates = "{a.coordinates}"\nsha256 = "{a.sha256}"\n' for a in own)
    (folder / "libraries.toml").write_text("".join(rows) + 'license = "Acme"\nlicense_file = "terms.txt"\n')
    (folder / "terms.txt").write_text("All rights reserved.\n")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("KPATCH_LIBRARIES", json.dumps({a.coordinates: {"file": str(a.file)} for a in own}))
        assert build(folder) == 0
        yield (folder.parent / "custom/my-fix/current").resolve()


def test_a_changed_constant_reaches_every_jar(home):
    assert b"TLSv1.3,Patched" in entry(home, "kafka-clients", f"{COMMON}/config/internals/BrokerSecurityConfigs.class")
    for module in UP.modules:
        with zipfile.ZipFile(home / "libs" / upstream.official(module.artifact).name) as jar:
            assert [name for name in jar.namelist() if b"\0\x0fTLSv1.2,TLSv1.3" in jar.read(name)] == []


def test_shaded_sources_resources_and_schemas_are_built(home):
    assert b"Patched " in entry(home, "kafka-clients", f"{COMMON}/telemetry/internals/ClientTelemetryUtils.class")
    assert b"PatchedProvider" in entry(home, "kafka-clients", PROVIDERS)
    assert b"setPatched" in entry(home, "kafka-raft", "org/apache/kafka/raft/generated/QuorumStateData.class")
    assert b"Patched" in entry(home, "kafka-raft", "common/message/QuorumStateData.json")


def test_a_build_on_stock_has_nothing_of_rackspan(home):
    facts = json.loads((home / "rackspan.json").read_text())
    assert (facts["distribution"], list(facts["patches"])) == ("stock", ["my-fix/raft.patch", "my-fix/tls.patch"])
    assert f"kafka-clients/{COMMON}/config/SslConfigs.java" in facts["changed_sources"]
    assert f"-stock-{facts['custom']}".encode() in entry(home, "kafka-clients", "kafka/kafka-version.properties")
    assert (home / "libs" / upstream.official("kafka-metadata").name).read_bytes() == upstream.official(
        "kafka-metadata"
    ).read_bytes()
    assert not (home / "bin" / "kafka-racks.sh").exists()


def test_the_packages_name_the_build_and_its_libraries(home, capsys):
    assert cli.main(["package", "--distribution", str(home)]) == 0
    bill, package = map(Path, capsys.readouterr().out.splitlines())
    assert JsonStrictValidator(sbom.VERSION).validate_str(bill.read_text()) is None
    components = {component["name"]: component for component in json.loads(bill.read_text())["components"]}
    assert len(components) == len(upstream.runtime()) + 1
    assert components["lz4-java"]["version"] == next(a.version for a in upstream.shipped() if a.name == "lz4-java")
    assert components["hamcrest"]["licenses"] == [{"license": {"name": "Acme"}}]
    assert components["kafka-raft"]["pedigree"]["notes"].endswith(": my-fix/raft")
    assert (home / "licenses" / "Acme.txt").read_text() == "All rights reserved.\n"
    version = subprocess.check_output(["dpkg-deb", "--field", package, "Version"], text=True).strip()
    assert version == f"{UP.version}-0+stock.my.fix.{home.name.rpartition('-')[2]}"


def test_a_failed_build_names_the_class_in_another_jar_and_keeps_the_last_one(home, folder, capsys):
    other = folder.with_name("broken")
    other.mkdir()
    name = "org/apache/kafka/connect/sink/SinkTask.java"
    (other / "a.patch").write_text(edit("connect-api", name, "abstract void put(", "abstract void putAll("))
    before = sorted(home.parent.iterdir())
    assert build(other) == 1
    assert "does not compile" in (error := capsys.readouterr().err) and "connect-runtime/org/apache/kafka/" in error
    assert (home.parents[1] / "current").resolve() == home and sorted(home.parent.iterdir()) == before


def test_the_warnings_that_kafkas_build_makes_fatal_are_shown(tmp_path, capsys):
    (tmp_path / "patches").mkdir()
    sources = {
        "clients/src/main/java/acme/Raw.java": "package acme; class Raw { java.util.List list; }",
        "core/src/main/scala/acme/Idle.scala": "package acme; import java.util.Map; class Idle",
    }
    text = "".join(f"--- /dev/null\n+++ b/{path}\n@@ -0,0 +1 @@\n+{line}\n" for path, line in sources.items())
    (tmp_path / "patches/a.patch").write_text(text)
    assert build(tmp_path / "patches") == 0
    notes = [line for line in capsys.readouterr().err.splitlines() if line.startswith("note: Kafka's own build")]
    assert len(notes) == 2 and "Raw.java:1: [rawtypes]" in notes[0] and "Idle.scala:1: Unused import" in notes[1]


def test_a_build_on_rackspan_changes_only_what_the_patch_affects(tmp_path):
    (tmp_path / "patches").mkdir()
    name = "org/apache/kafka/raft/KafkaRaftClient"
    (tmp_path / "patches/a.patch").write_text(edit("kafka-raft", f"{name}.java", "Beginning graceful", "Patched"))
    assert build(tmp_path / "patches", "rackspan") == 0
    home = tmp_path / "custom/my-fix/current"
    assert b"Patched" in entry(home, "kafka-raft", f"{name}.class")
    own = paths.BUILD / "dist" / f"rackspan-kafka_2.13-{UP.version}-{UP.build}"
    ours, theirs = (json.loads((side / "rackspan.json").read_text())["jars"] for side in (own, home))
    assert ours[f"kafka_2.13-{UP.version}.jar"] == theirs[f"kafka_2.13-{UP.version}.jar"]


def test_a_patch_folder_of_an_earlier_release_still_builds(tmp_path):
    """Git made the patch in that release's work tree, and the lines of its file have moved since."""
    folder = shutil.copytree(Path(__file__).with_name("data") / "patches-of-4.3.1-4", tmp_path / "patches")
    assert build(folder, "rackspan") == 0
    home, package = tmp_path / "custom/my-fix/current", "org/apache/kafka/storage/internals/log"
    assert b"Discarding the records" in entry(home, "kafka-storage", f"{package}/Notices.class")
    log = entry(home, "kafka-storage", f"{package}/UnifiedLog.class")
    assert b"log/Notices" in log and b"sizeWithoutLock" in log


def test_the_generator_writes_the_official_sources():
    entries, sources = incremental.official_entries(UP), patched.official_sources(UP)
    for module in UP.modules:
        expected = {
            p: text for p, text in sources.items() if artifact_of(p) == module.artifact and schemas.is_generated(text)
        }
        files = {p: data for p, data in entries.items() if artifact_of(p) == module.artifact and p.endswith(".json")}
        found = schemas.generate(module, files) if module.schemas else {}
        assert [path for path in found.keys() | expected.keys() if found.get(path) != expected.get(path)] == []


def test_every_module_of_the_archive_can_be_patched():
    assert {m.artifact for m in UP.modules} == {a.name for a in upstream.shipped() if a.group == "org.apache.kafka"}
