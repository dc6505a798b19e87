"""The locked files that the build has downloaded and verified."""

import json
from dataclasses import dataclass
from pathlib import Path

from harness.common.errors import environment_error
from harness.common.paths import project_root


@dataclass(frozen=True)
class Artifact:
    """A locked file of the build: what it is, the SHA-256 of its content, where it lies."""

    name: str
    sha256: str
    file: Path


def artifacts(*roles: str) -> list[Artifact]:
    """Locked files of some roles, in the order of the roles. Raises RackspanError (exit code 4) before a build."""
    listing = project_root() / "build" / "artifacts.json"
    if not listing.is_file():
        raise environment_error(
            "artifacts are not resolved", observed=f"{listing} is missing", do="build with `./rackspan build`"
        )
    rows = json.loads(listing.read_text(encoding="utf-8"))
    found = [Artifact(a["name"], a["sha256"], Path(a["file"])) for role in roles for a in rows if role in a["roles"]]
    return list(dict.fromkeys(found))
