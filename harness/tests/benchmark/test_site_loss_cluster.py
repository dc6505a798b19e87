"""The loss of a site on real clusters, from the command to the page and the checker."""

import json
from pathlib import Path

import pytest

from harness.cli.report import runs_folder
from harness.tests.support.commands import rackspan


@pytest.mark.cluster
@pytest.mark.variant
@pytest.mark.timeout(900)
def test_only_stock_kafka_with_a_minimum_of_two_loses_records(home: Path, tmp_path: Path) -> None:
    done = rackspan("bench", "site-loss", "--block", "2", "--out", str(tmp_path / "out"), home=home, seconds=700)
    assert done.returncode == 0, done.stderr
    (run,) = json.loads((tmp_path / "out/report.json").read_text())["runs"]
    stock, careful, ours = run["outage"]["setups"]
    assert 0 < stock["lost"] < stock["acknowledged"] and stock["unclean_election"]
    for row in (careful, ours):
        assert row["lost"] == 0 and row["acknowledged"] > 0 and row["rejected_s"] > 0
    checked = rackspan(
        "check", str(runs_folder() / run["run_id"]), "--out", str(tmp_path / "check"), home=home, seconds=150
    )
    counts = json.loads(checked.stdout.splitlines()[0])["counts"]
    assert counts["lost-write"] == stock["lost"] and "corrupt-value" not in counts, checked.stdout
