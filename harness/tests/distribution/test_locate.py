"""Finding a distribution by its name."""

from pathlib import Path

import pytest

from harness.common.errors import Exit, RackspanError
from harness.distribution import locate


@pytest.fixture
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(locate, "project_root", lambda: tmp_path)
    for folder in ("dist/rackspan-kafka_1", "dist/stock-kafka_1", "custom/acme/current", "custom/tls/current"):
        for part in ("libs", "bin/kafka-server-start.sh", "bin/kafka-storage.sh"):
            (tmp_path / "build" / folder / part).mkdir(parents=True)
    (tmp_path / "build/custom/failed").mkdir()
    return tmp_path / "build"


@pytest.mark.parametrize("name", ["acne", "failed", "no/such/folder", ""])
def test_an_unknown_name_is_rejected_with_the_custom_builds(name: str, root: Path) -> None:
    with pytest.raises(RackspanError) as caught:
        locate.find(name)
    assert (caught.value.what, caught.value.code) == (f"distribution {name!r} not found", Exit.ENVIRONMENT)
    assert caught.value.observed.endswith("custom builds: acme, tls")


def test_rackspan_means_the_build_under_test(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(locate.UNDER_TEST, "acme")
    assert locate.find("rackspan").home == root / "custom/acme/current"
    assert locate.find("stock").home == root / "dist/stock-kafka_1"
    assert locate.find("rackspan", root / "dist").home == root / "dist/rackspan-kafka_1"
