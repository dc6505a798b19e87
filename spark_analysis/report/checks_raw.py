"""The raw data of the checks of a custom build. All of it is in the run's manifest."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import pyarrow as pa

CHECKS = "checks"


@dataclass(frozen=True)
class ChecksRaw:
    """The manifest's spec names the `build`, its `base` and the planned `benchmarks`, and lists the `checks`."""

    manifest: dict[str, Any]
    events: list[dict[str, Any]] = field(default_factory=list)
    tables: Mapping[str, pa.Table] = field(default_factory=dict)

    @property
    def id(self) -> str:
        return str(self.manifest["run_id"])

    @property
    def facts(self) -> dict[str, Any]:
        return {"page": CHECKS, "manifest": self.manifest}
