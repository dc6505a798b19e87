"""A new version of a library reaches the archive, or the build stops."""

import pytest

from kpatch import custom, upstream
from kpatch.errors import KpatchError

UP = upstream.load()
DEPENDENCIES = "/".join(("gradle", "dependencies.gradle"))  # in Apache Kafka's repository, not in ours
MARKER = "--- /dev/null\n+++ b/clients/src/main/java/p/New.java\n@@ -0,0 +1 @@\n+new\n"


def stock(name):
    return next(a.version for a in upstream.libraries("stock") if a.name == name)


def bump(old, new, file=DEPENDENCIES):
    return f"--- a/{file}\n+++ b/{file}\n@@ -1 +1 @@\n-{old}\n+{new}\n"


def lz4(old, new):
    return bump(f'  lz4: "{old}",', f'  lz4: "{new}",')


@pytest.fixture
def apply(tmp_path):
    def run(patches, *coordinates, on="stock"):
        rows = (
            f'[[library]]\ncoordinates = "{each}"\nsha256 = "{"0" * 64}"\nlicense = "MIT"\n' for each in coordinates
        )
        (tmp_path / "libraries.toml").write_text("".join(rows))
        for number, text in enumerate([MARKER, *patches]):
            (tmp_path / f"{number}.patch").write_text(text)
        (tmp_path / "tree").mkdir()
        return custom.apply(tmp_path / "tree", custom.customized(UP, "acme", tmp_path, "", on), lambda line: None)

    return run


@pytest.mark.parametrize("on", upstream.KINDS)
@pytest.mark.parametrize(
    ("patches", "listed", "named"),
    [
        ([lz4(stock("lz4-java"), "9.1")], [], r"1\.patch.*lz4 to 9\.1"),
        ([lz4(stock("lz4-java"), "9.1"), lz4("9.1", "9.2")], ["at.yawk.lz4:lz4-java:9.1"], r"2\.patch.*lz4 to 9\.2"),
        ([bump("", '  brotli: "9.1",')], [], "brotli to 9.1"),
        ([bump("x {", 'force("org.yaml:snakeyaml:9.1")', "build.gradle")], [], "snakeyaml to 9.1"),
        ([bump(f"scalaVersion={UP.scala}", "scalaVersion=2.13.99", "gradle.properties")], [], "scalaVersion"),
        ([bump('  protobuf: "3.25.5",', '  protobuf: "3.25.8",')], [], "protobuf to 3.25.8"),
        (
            [bump(f'  jetty: "{stock("jetty-io")}",', '  jetty: "99",')],
            ["org.eclipse.jetty:jetty-io:99"],
            "jetty-server",
        ),
        ([], ["com.google.protobuf:protobuf-java:3.25.8"], "relocated into kafka-clients"),
    ],
)
def test_an_update_that_would_be_dropped_stops_the_build(apply, on, patches, listed, named):
    with pytest.raises(KpatchError, match=named):
        apply(patches, *listed, on=on)


def test_listed_updates_and_those_of_tools_pass(apply):
    tools = [
        bump('  mockito: "5.1.77",', '  mockito: "5.2.0",'),
        bump("version=4.3.1", "version=4.3.2", "gradle.properties"),
    ]
    assert len(apply([lz4(stock("lz4-java"), "9.1"), *tools], "at.yawk.lz4:lz4-java:9.1")) == 4


def test_an_update_that_rackspan_ships_needs_no_entry(apply):
    shipped = next(a.version for a in upstream.shipped() if a.name == "lz4-java")
    assert len(apply([lz4(stock("lz4-java"), shipped)], on="rackspan")) == 2
