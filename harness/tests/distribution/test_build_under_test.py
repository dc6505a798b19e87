"""`--distribution` with custom builds on Rackspan and on stock Kafka."""

# mypy: allow-untyped-defs, allow-untyped-calls

import json
import re
from pathlib import Path

import pytest

from harness.common.errors import Exit
from harness.common.paths import project_root
from harness.distribution.container_image import tag_of
from harness.distribution.locate import Distribution, find
from harness.ducktape_support.options import Options
from harness.ducktape_support.session import run_suite
from harness.soak.differential.campaign import spec_of
from harness.test_runner.named_tests import Request
from harness.tests.support.commands import rackspan
from harness.tests.support.custom_builds import copied_build

SPELLINGS = """
from harness.spec.cluster_spec import parse
from harness.load.third_party_clients.registry import named
from system_tests.lib.base import RackTest


class Spellings(RackTest):
    def test_it(self):
        for spec in (self.spec("a:1", distribution="rackspan"), parse({"racks": "a:1", "controllers": 1})):
            with self.racks(spec) as kafka, open("used.txt", "a") as used:
                for node in kafka.kafka.select("all"):
                    print(node.host.read(f"/proc/{node.look()[0].pid}/cmdline").replace("\\n", " "), file=used)
                print(named("rackspan").distribution.home, file=used)
"""


@pytest.fixture(scope="module")
def builds():
    with copied_build("rackspan") as ours, copied_build("stock") as stock:
        yield {"rackspan": ours, "stock": stock}


def write_documented_test():
    page = (project_root() / "docs" / "own-work.md").read_text()
    Path("own_test.py").write_text(page.split("```python")[1].split("```")[0])


@pytest.mark.cluster
def test_every_node_and_the_client_are_the_build_under_test(builds, tmp_path, monkeypatch, home):
    monkeypatch.chdir(tmp_path)
    Path("spellings_test.py").write_text(SPELLINGS)
    Path("linked").symlink_to(find(builds["rackspan"]).home)
    result = run_suite(["spellings_test.py"], tmp_path / "results", {"distribution": "linked"})
    assert result.code is Exit.OK, result.lines()
    used = Path("used.txt").read_text().splitlines()
    assert len(used) == 6 and all(str(find(builds["rackspan"]).home) in line for line in used)


@pytest.mark.cluster
def test_the_documented_test_says_that_it_needs_rackspan(builds, tmp_path, monkeypatch, home):
    monkeypatch.chdir(tmp_path)
    write_documented_test()
    (failed,) = run_suite(["own_test.py"], tmp_path / "results", {"distribution": builds["stock"]}).failed
    assert "this test needs Rackspan for min.insync.racks" in failed.why and builds["stock"] in failed.why
    assert failed.options[:2] == ("--distribution", builds["stock"])


@pytest.mark.parametrize(("kind", "suites"), [("rackspan", ["any_broker", "plan"]), ("stock", ["any_broker"])])
def test_without_suites_the_tests_that_apply_run(kind, suites, builds):
    request = Request([], builds[kind], Options())
    assert [Path(suite).stem for suite in request.checked_suites(with_stages=False)] == suites
    assert find(builds[kind]).version in request.describe_build()


@pytest.mark.parametrize("verb", ["test", "image", "up", "soak"])
def test_a_misspelt_name_lists_the_custom_builds(verb, builds, home):
    ran = rackspan(verb, "--distribution", "acne", home=home)
    assert ran.returncode == Exit.ENVIRONMENT and "'acne' not found" in ran.stderr and builds["stock"] in ran.stderr


@pytest.mark.parametrize(
    "arguments",
    [
        ("soak", "--level", "2"),
        pytest.param(("soak", "--min-racks", "2"), marks=pytest.mark.variant),
        pytest.param(("up", "-f", "spec.yaml"), marks=pytest.mark.variant),
    ],
)
def test_a_build_on_stock_kafka_rejects_the_features_of_rackspan(arguments, builds, tmp_path, monkeypatch, home):
    monkeypatch.setenv("PYTHONPATH", str(project_root()))
    monkeypatch.chdir(tmp_path)
    Path("spec.yaml").write_text("settings: {min.insync.racks: 2}\n")
    ran = rackspan(*arguments, "--distribution", builds["stock"], home=home)
    assert ran.returncode == Exit.USAGE and "Rackspan is needed for" in ran.stderr, ran.stderr


def test_a_campaign_requires_racks_only_of_builds_on_rackspan(builds):
    assert [kind for kind, name in builds.items() if "min.insync.racks" in spec_of("s", name).broker] == ["rackspan"]


@pytest.mark.parametrize("folder", ["rackspan-kafka_2.13-4.3.1-5-acme-0123abcd", ".my kafka+1", "x" * 200])
def test_the_tag_of_an_image_is_valid_and_names_the_custom_build(folder, tmp_path):
    (tmp_path / folder).mkdir()
    (tmp_path / folder / "rackspan.json").write_text(json.dumps({"custom": "acme-0123abcd"}))
    tag = tag_of(Distribution(tmp_path / folder))
    assert re.fullmatch(r"rackspan:\w[\w.-]{0,127}", tag) and tag.count("acme") == 1


def test_an_image_has_one_distribution(home):
    ran = rackspan("image", "stock", "--distribution", "rackspan", home=home)
    assert ran.returncode == Exit.USAGE and "one distribution" in ran.stderr
