"""The workload that docs/own-work.md shows for an existing cluster."""

from pathlib import Path

from harness.common.paths import project_root

BRIEF = ("--rounds", "1", "--block", "2", "--warmup", "1")
# No block is invalid because the machine is busy.
_LIMITS = "limits: {send_lag_p99_ms: 60000, cpu_busy: 1, steal: 1}\n"


def write_documented_workload(folder: Path, more: str = "") -> Path:
    """Writes linger.yaml, with `more` appended."""
    section = (project_root() / "docs" / "own-work.md").read_text().split("## Compare settings on your own cluster")[1]
    file = folder / "linger.yaml"
    file.write_text(section.split("```yaml\n")[1].split("```")[0] + _LIMITS + more)
    return file
