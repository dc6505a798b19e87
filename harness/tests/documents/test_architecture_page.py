"""The page of the architecture lists the layers that import-linter checks."""

import tomllib

from harness.common.paths import project_root


def test_the_table_has_the_floors_of_the_contract() -> None:
    linter = tomllib.loads((project_root() / "pyproject.toml").read_text())["tool"]["importlinter"]
    floors = next(c["layers"] for c in linter["contracts"] if c["id"] == "floors")
    page = (project_root() / "docs" / "architecture.md").read_text()
    rows = page.split("## Packages of the harness")[1].split("\n## ")[0].splitlines()
    listed = [row.split("|")[1].strip().replace("`", "") for row in rows if row.startswith("| `")]
    assert listed == [floor.replace(" |", ",") for floor in floors]
