"""Read-ahead and fetch streams in the clusters of Kafka's own tests."""

import json
from pathlib import Path

import pytest

from harness.common.errors import Exit
from harness.judge.kafka_tests.pipelining import pipelining_edits
from harness.tests.support.commands import rackspan


def test_the_sources_have_every_text_that_is_replaced() -> None:
    for source, replacements in pipelining_edits().items():
        text = source.read_text(encoding="utf-8")
        assert [old for old in replacements if old not in text] == [], source


@pytest.mark.timeout(900)
@pytest.mark.variant
def test_each_class_reports_what_it_used(home: Path, tmp_path: Path) -> None:
    """The producer of the first class is not idempotent, and the topic of the second has one replica."""
    verify = ("verify-stock", "--store", str(tmp_path), "--pipelining", "-o", "json")
    ran = rackspan(*verify, "LeaderEpochIntegrationTest", "LogAppendTimeTest", home=home, seconds=800)
    assert ran.returncode == 0, ran.stderr
    assert [row["used"] for row in json.loads(ran.stdout)["classes"]] == [["read-ahead", "streams"], ["read-ahead"]]


@pytest.mark.timeout(900)
@pytest.mark.variant
def test_a_run_that_used_neither_fails(home: Path, tmp_path: Path) -> None:
    ran = rackspan("verify-stock", "--store", str(tmp_path), "--pipelining", "UuidTest", home=home, seconds=800)
    assert ran.returncode == Exit.FAILED and "no effect" in ran.stderr, ran.stderr


@pytest.mark.variant
def test_a_level_without_them_is_refused(home: Path, tmp_path: Path) -> None:
    ran = rackspan("verify-stock", "--store", str(tmp_path), "--pipelining", "--level", "2", home=home)
    assert ran.returncode == Exit.USAGE and "level 3" in ran.stderr, ran.stderr
    assert not list(tmp_path.iterdir())
