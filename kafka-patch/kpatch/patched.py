"""Rackspan's own build: its patched sources, and the classes that replace official ones."""

from pathlib import Path

from kpatch import compile as compiler
from kpatch import incremental, jars, own_files, paths, series, upstream, worktree
from kpatch.errors import KpatchError
from kpatch.program import SOURCE_SUFFIXES, Program, artifact_of, parsed, read_jars, write_files

# The folder, among those of the modules, of classes that changed although their sources did not.
_FOLLOWERS = "followers"


def compile_all(up: upstream.Upstream, tree: Path, out: Path, progress: compiler.Progress) -> None:
    """Patches the sources and compiles what that affects, unless the classes are there and made of the same."""
    mark, inputs = out / "made-of", compiler.inputs()
    if tree.is_dir() and mark.is_file() and mark.read_text() == inputs:
        return
    mark.unlink(missing_ok=True)
    own_files.remove_sources(tree)
    worktree.build(tree, up, upstream.source_jars(up))
    progress(f"sources: {len(up.modules)} modules, {len(series.read_series(paths.PATCHES))} patch(es) applied")
    touched = {artifact_of(path) for path in compiler.touched(tree)}
    scala = [module.artifact for module in up.modules if module.scalac and module.artifact in touched]
    with incremental.workshop(up, upstream.libraries("stock")) as shop:
        compiler.compile_tree(tree, out, up, complete=scala, progress=progress, resident=shop.tools.resident)
        progress("untouched sources: searching for those that the patches affect")
        write_files(_followers(up, tree, out, shop), out / _FOLLOWERS)
    mark.write_text(inputs)


def official_sources(up: upstream.Upstream) -> dict[str, bytes]:
    """The sources of all modules. As in the work tree, each ends with a line feed."""
    found = read_jars(upstream.source_jars(up), SOURCE_SUFFIXES)
    return {path: text if text.endswith(b"\n") else text + b"\n" for path, text in found.items()}


def sources(up: upstream.Upstream, tree: Path) -> dict[str, bytes]:
    """The official sources with those that differ in a tree, and with Rackspan's own."""
    touched = compiler.touched(tree)
    found = {path: text for path, text in official_sources(up).items() if path not in touched}
    found |= {path: (tree / path).read_bytes() for path in touched if (tree / path).is_file()}
    for module in up.modules:
        found |= {f"{module.artifact}/{p.relative_to(module.own)}": p.read_bytes() for p in module.own.rglob("*.java")}
    return found


def classes(up: upstream.Upstream, tree: Path, out: Path) -> dict[str, bytes]:
    """The classes in `out` that replace official ones, by their paths.

    These are all of scalac's, those of patched Java sources and our own, and those that the patches have made stale.
    """
    changed = compiler.touched(tree)
    result: dict[str, Path] = {}
    for module in up.modules:
        mine = [p.removeprefix(module.artifact + "/") for p in changed if p.startswith(module.artifact + "/")]
        mine += [p.relative_to(module.own).as_posix() for p in module.own.rglob("*.java")]
        root = tree / module.artifact
        found = jars.class_files(out / module.artifact)
        if module.scalac:
            untouched = {p.relative_to(root).as_posix() for p in root.rglob("*.java")} - set(mine)
            keep = {e: f for e, f in found.items() if jars.top_level(e) + ".java" not in untouched}
        else:
            keep = {e: f for e, f in found.items() if any(jars.belongs(e, s) for s in mine)}
        result |= {f"{module.artifact}/{entry}": file for entry, file in keep.items()}
    return {path: file.read_bytes() for path, file in (result | jars.class_files(out / _FOLLOWERS)).items()}


def _followers(up: upstream.Upstream, tree: Path, out: Path, shop: incremental.Workshop) -> dict[str, bytes]:
    touched, ours = compiler.touched(tree), classes(up, tree, out)
    official = Program(sources(up, tree), incremental.official_entries(up), touched)
    if gone := [p for p, data in official.classes_of(touched).items() if p not in ours and not parsed(data).is_local]:
        raise KpatchError("the patches remove classes", ", ".join(gone), "Keep them: Kafka's compiled tests must link")
    return incremental.stale_classes(official, ours, shop)
