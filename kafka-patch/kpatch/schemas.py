"""Runs Kafka's message generator for the modules whose schemas a custom build changes."""

import os
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path

from kpatch import compile as compiler
from kpatch import upstream
from kpatch.errors import KpatchError
from kpatch.program import artifact_of, write_files


def is_generated(source: bytes) -> bool:
    """Whether the generator wrote a source."""
    return b"THIS CODE IS AUTOMATICALLY GENERATED" in source[:2000]


def regenerate(
    up: upstream.Upstream, before: Mapping[str, bytes], after: Mapping[str, bytes], progress: compiler.Progress
) -> dict[str, bytes]:
    """The files `after` the patches, with the generated sources of changed schemas. Raises KpatchError."""
    result = dict(after)
    for module in up.modules:
        if module.schemas is None:
            continue
        prefix = f"{module.artifact}/{module.schemas.folder}/"
        old, new = (
            {p: d for p, d in side.items() if p.startswith(prefix) and p.endswith(".json")} for side in (before, after)
        )
        if old == new:
            continue
        former = {p for p, text in before.items() if artifact_of(p) == module.artifact and is_generated(text)}
        if edited := sorted(path for path in former if before[path] != after.get(path)):
            raise KpatchError(
                f"the patches change both schemas and generated sources of {module.artifact}",
                ", ".join(edited),
                "Change only the schemas",
            )
        progress(f"{module.artifact}: generating the sources of {len(new)} message schema(s)")
        result = {path: data for path, data in result.items() if path not in former} | generate(module, new)
    return result


def generate(module: upstream.Module, files: Mapping[str, bytes]) -> dict[str, bytes]:
    """The sources that the generator writes for all schemas of a module. Raises KpatchError."""
    options = module.schemas
    assert options
    generator = [artifact.file for artifact in upstream.artifacts("generator")]
    path = os.pathsep.join(map(str, [*generator, *upstream.runtime()]))
    with tempfile.TemporaryDirectory(prefix="kpatch-") as scratch:
        tree = Path(scratch)
        write_files(files, tree)
        command = [compiler.tools().java, *compiler.BRIEF, "-Dfile.encoding=UTF-8", "-cp", path]
        command += ["org.apache.kafka.message.MessageGenerator", "-p", options.package, "-o", "generated"]
        command += ["-i", f"{module.artifact}/{options.folder}", "-m", *options.messages]
        command += ["-t", *options.types] if options.types else []
        done = subprocess.run(command, cwd=tree, capture_output=True, text=True, errors="replace", check=False)
        if done.returncode:
            said = [line for line in done.stderr.splitlines() if not line.startswith(("\tat ", "\t... "))]
            raise KpatchError(
                f"the message schemas of {module.artifact} are invalid", "\n".join(said)[-3000:], "\nCorrect the patch"
            )
        folder = f"{module.artifact}/{options.package.replace('.', '/')}"
        return {f"{folder}/{file.name}": file.read_bytes() for file in (tree / "generated").iterdir()}
