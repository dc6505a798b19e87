"""Proof of the tool chain: the unpatched sources, compiled here, give the official classes."""

import zipfile
from dataclasses import dataclass
from pathlib import Path

from kpatch import compile as compiler
from kpatch import jars, own_files, upstream, worktree
from kpatch.errors import KpatchError


@dataclass(frozen=True)
class Comparison:
    """One module: how many classes, and which differ from the official ones or are missing or extra here."""

    artifact: str
    total: int
    scala_differ: tuple[str, ...]
    java_differ: tuple[str, ...]
    missing: tuple[str, ...]
    extra: tuple[str, ...]


def compare(
    up: upstream.Upstream, sources: dict[str, Path], out: Path, only: list[str], say: compiler.Progress
) -> list[Comparison]:
    """Compiles all sources of the unpatched modules and compares every class with the official one, byte for byte."""
    if unknown := sorted(set(only) - {m.artifact for m in up.modules}):
        raise KpatchError("no such module", ", ".join(unknown), "Choose an artifact of kafka-patch/upstream.toml")
    wanted = upstream.Upstream(
        up.name, up.version, up.scala, up.build, tuple(m for m in up.modules if not only or m.artifact in only)
    )
    own_files.remove_sources(out / "src")
    worktree.import_base(out / "src", wanted, sources)
    artifacts = [module.artifact for module in wanted.modules]
    compiler.compile_tree(out / "src", out / "classes", wanted, complete=artifacts, progress=say, own=())
    return [_compare(m, out) for m in wanted.modules]


def _compare(module: upstream.Module, out: Path) -> Comparison:
    root = out / "src" / module.artifact
    java = {p.relative_to(root).as_posix().removesuffix(".java") for p in root.rglob("*.java")}
    skipped = {s.removesuffix(".java") for s in module.skip}
    made = jars.class_files(out / "classes" / module.artifact)
    with zipfile.ZipFile(upstream.official(module.artifact)) as jar:
        names = {
            n for n in jar.namelist() if n.endswith(".class") and n.split("$")[0].removesuffix(".class") not in skipped
        }
        names = {n for n in names if not n.startswith("org/apache/kafka/shaded/")}
        differ = sorted(n for n in names & made.keys() if jar.read(n) != made[n].read_bytes())
    of_java = tuple(n for n in differ if n.removesuffix(".class").split("$")[0] in java)
    return Comparison(
        module.artifact,
        len(names & made.keys()),
        tuple(n for n in differ if n not in of_java),
        of_java,
        tuple(sorted(names - made.keys())),
        tuple(sorted(made.keys() - names)),
    )


def report(up: upstream.Upstream, sources: dict[str, Path], out: Path, only: list[str], say: compiler.Progress) -> str:
    """The comparison as text, one line a module, differing classes listed."""
    lines = [f"javac {compiler.javac_version()}, scalac {up.scala}"]
    for c in compare(up, sources, out, only, say):
        same = c.total - len(c.scala_differ) - len(c.java_differ)
        lines.append(
            f"{c.artifact}: {same} of {c.total} classes byte for byte; "
            f"differ: {len(c.scala_differ)} of Scala sources, {len(c.java_differ)} of Java sources"
        )
        lines += [f"  {n}" for n in (*c.scala_differ, *c.java_differ, *c.missing, *c.extra)]
    return "\n".join(lines)
