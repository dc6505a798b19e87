"""The install page names the files of this build, and its first cluster enforces two racks."""

import re
from pathlib import Path

import pytest

from harness.tests.support.documented_cluster import INSTALL_PAGE as PAGE
from harness.tests.support.documented_cluster import started
from harness.tests.support.markdown_pages import code_blocks, read


def test_page_names_the_current_version() -> None:
    released = re.findall(r"^rackspan-kafka \((\S+)\)", read("kafka-patch/debian/changelog"))
    assert released and set(re.findall(r"\d+\.\d+\.\d+-\d+", read(PAGE))) == set(released)


@pytest.mark.documents
@pytest.mark.cluster
@pytest.mark.slow
@pytest.mark.timeout(600)
def test_first_cluster_requires_two_racks(tmp_path: Path) -> None:
    check = code_blocks(read(PAGE), "sh")[-1]
    with started(PAGE, [f"broker-{rack}:9092" for rack in "abc"], tmp_path) as cluster:
        status = cluster.shell(check.replace("kafka-racks.sh status", "kafka-racks.sh status --verbose"))
    assert re.search(r"^orders +1 +2 +2 +3 ", status, re.MULTILINE), status
