"""Runs javac and scalac on the sources of Kafka's modules, with the options that upstream uses."""

import hashlib
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from kpatch import own_files, paths, upstream
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.resident import Compile

Progress = Callable[[str], None]
_INSTALL = "Install a JDK 25, and set JAVA_HOME or PATH"
_STRICT = ("-Xlint:all", "-Werror", "-implicit:none")
# The warnings that Kafka's own build makes fatal. Those about its class path are not about sources.
_JAVAC_LINTS = ("-Xlint:all,-serial,-try,-classfile,-path,-options",)
SCALAC_LINTS = (
    "-deprecation:false", "-unchecked", "-feature", "-language:postfixOps,implicitConversions,existentials",
    "-Xlint:constant,delayedinit-select,doc-detached,missing-interpolator,nullary-unit,option-implicit",
    "-Xlint:package-object-classes,poly-implicit-overload,private-shadow,stars-align,type-parameter-shadow",
    "-Xlint:unused,strict-unsealed-patmat", "-Wconf:msg=@nowarn annotation does not suppress any warnings:s",
)  # fmt: skip
_WARNING = re.compile(r"^(.+?\.(?:java|scala):\d+): warning: (.*)", re.MULTILINE)
# A compiler runs for seconds, most of which optimising its own code would take.
BRIEF = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
_MANY_SOURCES = 50  # From here on, scalac runs long enough to gain from the optimising compiler.
_STEPS = (
    "affected", "classfile", "compile", "git", "incremental", "patched", "program", "scala_signature", "series",
    "worktree",
)  # fmt: skip


@dataclass(frozen=True)
class Tools:
    """The compilers: a JDK's javac and java, and the jars of scalac. `resident` replaces their processes."""

    javac: str
    java: str
    scalac: tuple[Path, ...]
    resident: Compile | None = None


def tools() -> Tools:
    """javac and java of JAVA_HOME, else of PATH; scalac from the verified artifacts."""
    found = []
    for name in ("javac", "java"):
        home = os.environ.get("JAVA_HOME")
        path = f"{home}/bin/{name}" if home and Path(home, "bin", name).exists() else shutil.which(name)
        if not path:
            raise KpatchError("no JDK", f"{name} is not on PATH", _INSTALL)
        found.append(path)
    return Tools(found[0], found[1], tuple(a.file for a in upstream.artifacts("scalac")))


def inputs() -> str:
    """The digest of everything that the classes of a full build depend on: sources, patches, libraries, compilers."""
    found = hashlib.sha256((paths.KAFKA_PATCH / "upstream.toml").read_bytes())
    for role in ("sources", "runtime", "scalac"):
        found.update("".join(f"{role} {a.file.name} {a.sha256}\n" for a in upstream.artifacts(role)).encode())
    steps = [Path(__file__).with_name(f"{name}.py") for name in _STEPS]
    own = [p for folder in (paths.PATCHES, paths.OWN) for p in sorted(folder.rglob("*")) if p.is_file()]
    for file in [*steps, *own]:
        found.update(f"{file.name}\0".encode() + file.read_bytes() + b"\0")
    found.update(f"javac {javac_version()}\n".encode())
    return found.hexdigest()


def javac_version() -> str:
    """The version of the javac in use, as "25.0.3", without the warnings that a JVM may write beside it."""
    javac = tools().javac
    done = subprocess.run([javac, "-version"], capture_output=True, text=True)
    version = re.search(r"^javac (\S+)$", done.stdout + done.stderr, re.MULTILINE)
    if done.returncode != 0 or version is None:
        observed = f"exit code {done.returncode}: {(done.stderr or done.stdout).strip()[:200]}"
        raise KpatchError(f"{javac} -version failed", observed, _INSTALL)
    return version[1]


def touched(tree: Path) -> set[str]:
    """Paths (artifact/package/File) that differ from the base, uncommitted edits included."""
    names = git(tree, "diff", "--name-only", "--no-renames", "base").split()
    names += git(tree, "ls-files", "--others", "--exclude-standard").split()
    return {n for n in names if n.endswith((".java", ".scala"))}


def compile_tree(
    tree: Path,
    out: Path,
    up: upstream.Upstream,
    *,
    complete: Collection[str],
    progress: Progress,
    own: Collection[Path] | None = None,
    resident: Compile | None = None,
) -> None:
    """Compiles a source tree into `out/<artifact>/`.

    `complete`: the modules of which every source is compiled. Of the others, only files that differ from the base (and
    our own classes) are, against the official classes. `own`: files of our own classes, all of them if None. Fails on
    the first compiler error with the compiler's own text.
    """
    tool = replace(tools(), resident=resident)
    official = upstream.runtime()
    changed = touched(tree)
    own_files.remove_classes(out)
    ready: list[Path] = []
    for module in up.modules:
        sources = sorted(p for p in (tree / module.artifact).rglob("*") if p.suffix in (".java", ".scala"))
        sources = [p for p in sources if p.relative_to(tree / module.artifact).as_posix() not in module.skip]
        if module.artifact not in complete:
            sources = [p for p in sources if p.relative_to(tree).as_posix() in changed]
        ours = [file for file in sorted(module.own.rglob("*.java")) if own is None or file in own]
        target = out / module.artifact
        target.mkdir(parents=True)
        begin = time.monotonic()
        if sources or ours:
            compile_module(tool, module, sources, ours, target, [*ready, *official], tree / module.artifact)
            progress(f"{module.artifact}: {len(sources) + len(ours)} sources in {time.monotonic() - begin:.1f} s")
        ready.append(target)


def compile_strict(what: str, sources: list[Path], target: Path, path: Iterable[Path], *but: str) -> None:
    """Compiles sources of our own that belong to no upstream module, under the strict rules `but` some lints."""
    own_files.remove_classes(target)
    target.mkdir(parents=True)
    _javac(tools(), what, 17, target, path, [*_STRICT, *(f"-Xlint:-{b}" for b in but)], sources)


def compile_module(
    tool: Tools,
    module: upstream.Module,
    sources: list[Path],
    ours: list[Path],
    target: Path,
    path: Iterable[Path],
    others: Path | None = None,
    *,
    lint: bool = False,
) -> str:
    """Compiles sources of one module into `target`, and `ours` also under the strict rules. Raises KpatchError.

    Returns what the compilers have printed, which with `lint` has the warnings that Kafka's own build makes fatal.
    `others` has the module's other sources. An anonymous class takes its parameter names from its parent's source.
    """
    path = [target, *path]
    java = [p for p in [*sources, *ours] if p.suffix == ".java"]
    scala = [p for p in sources if p.suffix == ".scala"]
    lookup = ["-sourcepath", str(others), "-Xprefer:source", "-implicit:none"] if others and not module.scalac else []
    # scalac reads the Java sources of a mixed module for their signatures; javac then compiles them.
    options = ["-nobootcp", "-cp", _join(path), "-d", target, *(SCALAC_LINTS if lint else ["-nowarn"])]
    said = _run(tool, module.artifact, "scalac", [*options, *_scalac_options(module)], scala and [*scala, *java])
    lints = _JAVAC_LINTS if lint and not module.scalac else ["-nowarn"]  # not fatal in a mixed module
    said += _javac(tool, module.artifact, module.release, target, path, [*lints, *lookup], java)
    # Ours once more under the strict rules; upstream's own sources do not pass them.
    _javac(tool, module.artifact, module.release, target, path, _STRICT, ours)
    return said


def warnings(said: str) -> list[str]:
    """The first line of each warning about a source, as `FILE:LINE: TEXT`."""
    return [f"{place}: {text}" for place, text in _WARNING.findall(said)]


def _javac(
    tool: Tools,
    what: str,
    release: int,
    target: Path,
    path: Iterable[Path],
    more: Sequence[str],
    sources: list[Path],
) -> str:
    options = ["-proc:none", "-g", "--release", release, "-encoding", "UTF-8", "-d", target, "-cp", _join(path), *more]
    return _run(tool, what, "javac", options, sources)


def _scalac_options(module: upstream.Module) -> list[object]:
    threads = os.cpu_count() or 1
    return ["-release", module.release, "-encoding", "utf8", *module.scalac, "-Ybackend-parallelism", threads]


def _join(path: Iterable[Path]) -> str:
    return os.pathsep.join(str(p) for p in path)


def _run(tool: Tools, what: str, compiler: str, options: list[object], sources: list[Path]) -> str:
    if not sources:
        return ""
    arguments = [*map(str, options), *map(str, sources)]
    if tool.resident and not _is_long(arguments):
        code, text = tool.resident(compiler, arguments)
    else:
        code, text = _in_new_process(tool, compiler, arguments)
    if code:
        first = re.search(r"^.+: error: ", text, re.MULTILINE) if "-Werror" not in arguments else None
        text = text[first.start() :] if first else text  # Warnings must not crowd the errors out.
        raise KpatchError(f"{what} does not compile", text.strip()[:6000], "Correct the sources in the work tree")
    return text


def _is_long(arguments: Sequence[str]) -> bool:
    return sum(word.endswith(".scala") for word in arguments) >= _MANY_SOURCES


def _in_new_process(tool: Tools, compiler: str, arguments: Sequence[str]) -> tuple[int, str]:
    if compiler == "javac":
        command = [tool.javac, *(f"-J{flag}" for flag in BRIEF)]
    else:
        brief = () if _is_long(arguments) else BRIEF
        command = [tool.java, "-Xss8m", "-Xmx3g", *brief, "-cp", _join(tool.scalac), "scala.tools.nsc.Main"]
    done = subprocess.run([*command, *arguments], capture_output=True, text=True, errors="replace", check=False)
    return done.returncode, done.stderr + done.stdout
