"""Published figures follow from their data: docs/results/counts/NAME holds counts and the report.md made from them."""

import re
import shutil
from pathlib import Path

import pytest

from spark_analysis.input import kept_counts
from spark_analysis.recompute import built
from spark_analysis.report.markdown import summary
from spark_analysis.tests.test_kept_counts import KEPT

ROOT = Path(__file__).parents[2]
RESULTS = ROOT / "docs" / "results"
PUBLISHED = sorted(index.parent for index in RESULTS.glob("counts/*/counts.json"))
_INTERVAL = re.compile(r"(-?\d+\.\d+) \((-?\d+\.\d+) to (-?\d+\.\d+)\)")


def tables(counts: Path) -> str:
    """The tables of the page that the counts make, as a page with a title of its own has them."""
    return re.sub("^## ", "### ", summary(built(kept_counts.read(counts), print)), flags=re.MULTILINE)


def differing(counts: Path) -> list[str]:
    """Lines that the page of the counts and the published one do not share."""
    text = (counts / "report.md").read_text(encoding="utf-8")
    found = re.search("^<!-- report -->\n(.*?)^<!-- end -->$", text, re.MULTILINE | re.DOTALL)
    assert found, f"{counts}/report.md has no place for a report"
    return sorted(set(found[1].splitlines()) ^ set(tables(counts).splitlines()))


@pytest.mark.skipif(not PUBLISHED, reason="no published page has its counts in docs/results/counts yet")
@pytest.mark.timeout(2400)  # a large campaign takes minutes
@pytest.mark.parametrize("counts", PUBLISHED, ids=lambda counts: counts.name)
@pytest.mark.variant
def test_each_published_page_is_the_page_of_its_counts(counts: Path) -> None:
    folder = counts.relative_to(ROOT)
    again = f"./rackspan report --from-counts {folder} --into {folder}/report.md"
    assert differing(counts) == [], f"write the page again: {again}"


def test_another_figure_in_a_published_page_is_noticed(tmp_path: Path) -> None:
    counts = tmp_path / "counts" / "page"
    shutil.copytree(KEPT / "counts", counts)
    shown = tables(counts)
    page = counts / "report.md"
    page.write_text(f"# Title\n<!-- report -->\n{shown}<!-- end -->\n")
    assert differing(counts) == []
    assert "| P1 | " in shown and " 0.353 | 0.353 to 0.353 |" in shown
    page.write_text(page.read_text().replace(" 0.353 | 0.353 to 0.353 |", " 0.351 | 0.353 to 0.353 |", 1))
    changed = differing(counts)
    assert len(changed) == 2 and all(line.startswith("| P1 | p50") for line in changed)


def test_each_interval_in_the_summary_is_in_a_generated_report() -> None:
    reports = "".join(page.read_text(encoding="utf-8") for page in RESULTS.glob("counts/*/report.md"))
    reports = re.sub(r" of (tuned )?stock \|", " |", reports)
    quoted = _INTERVAL.findall(" ".join((RESULTS / "performance.md").read_text(encoding="utf-8").split()))
    assert quoted
    reports = _INTERVAL.sub(r"\1 | \2 to \3", reports)
    assert [(value, low, high) for value, low, high in quoted if f"| {value} | {low} to {high} |" not in reports] == []


def test_a_patch_that_two_clusters_share_is_counted_once() -> None:
    document = built(kept_counts.read(KEPT / "counts"), print)
    for run in document["runs"]:
        run["patches"] = ["a.patch", "b.patch", "a.patch", "b.patch"]
    assert ", 2 patches," in summary(document)
