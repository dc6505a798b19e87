"""The settings that `kafka-racks.sh preflight --level 0` looks for."""

import re

from harness.common.paths import project_root


def test_the_preflight_for_stock_knows_every_setting_of_the_patches() -> None:
    patches = (project_root() / "kafka-patch" / "patches").glob("*.patch")
    added = {
        n for p in patches for n in re.findall(r'^\+.* ([A-Z_]+_CONFIG) = "[a-z.]+";', p.read_text(), re.MULTILINE)
    }
    tool = project_root() / "kafka-patch/src/main/kafka-tools/java/io/rackspan/tools/racks/connect/StockSettings.java"
    listed = set(re.findall(r"TopicConfig\.([A-Z_]+_CONFIG)", tool.read_text()))
    assert added == listed and len(added) >= 3
