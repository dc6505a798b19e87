"""Custom builds that take a second to make: a built distribution with a few classes replaced, and patches beside it."""

import difflib
import json
import subprocess
import zipfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness.distribution.locate import Distribution, find
from harness.judge.kafka_tests.classes import artifacts


def custom_build(
    folder: Path, patches: Sequence[str], main: Mapping[str, str] | None = None, kind: str = "rackspan"
) -> Distribution:
    """`main` maps paths of the work tree to Java sources, whose classes replace those of the distribution."""
    base, home, classes = find(kind).home, folder / "acme", folder / "main-classes"
    (home / "libs").mkdir(parents=True)
    for name in ("bin", "config"):
        (home / name).symlink_to(base / name)
    facts = json.loads((base / "rackspan.json").read_text())
    kept = folder / "acme.patches"
    kept.mkdir()
    for number, text in enumerate(patches, 1):
        (kept / f"{number}.patch").write_text(text)
    (kept / "series").write_text("".join(f"{number + 1}.patch\n" for number in range(len(patches))))
    facts["patches"] |= {f"acme/{file.name}": "" for file in sorted(kept.glob("*.patch"))}
    facts["changed_sources"] = sorted(main or ())
    (home / "rackspan.json").write_text(json.dumps(facts | {"custom": "acme-12345678"}))
    for name, text in (main or {}).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    if main:
        subprocess.run(["javac", "-proc:none", "-cp", f"{base}/libs/*", "-d", classes, *main], cwd=folder, check=True)
    compiled = {str(file.relative_to(classes)): file.read_bytes() for file in classes.rglob("*.class")}
    for jar in (base / "libs").iterdir():
        _link_or_replace(jar, home / "libs" / jar.name, compiled)
    return Distribution(home)


def _link_or_replace(jar: Path, target: Path, classes: Mapping[str, bytes]) -> None:
    if classes:
        with zipfile.ZipFile(jar) as old:
            if classes.keys() & old.namelist():
                with zipfile.ZipFile(target, "w") as new:
                    for entry in old.namelist():
                        new.writestr(entry, classes.get(entry) or old.read(entry))
                return
    target.symlink_to(jar)


def published_source(artifact: str, path: str) -> str:
    """The file of Kafka's repository at `path`, from the sources or test sources of an artifact."""
    jar = next(a.file for a in artifacts("sources" if "/src/main/" in path else "testsources") if a.name == artifact)
    with zipfile.ZipFile(jar) as content:
        return content.read(path.partition("/src/")[2].split("/", 2)[2]).decode()


def diff(path: str, old: str | None, new: str | None) -> str:
    """A patch that changes, adds or deletes a file."""
    assert old != new
    names = ("/dev/null" if old is None else f"a/{path}", "/dev/null" if new is None else f"b/{path}")
    return "".join(difflib.unified_diff((old or "").splitlines(True), (new or "").splitlines(True), *names))
