"""`gradle benchmark`: JMH on the official jars and on the patched ones, in JVMs that take turns."""

import json
import os
import random
import re
import subprocess
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from kpatch import compile as compiler
from kpatch import junit, own_files, paths, upstream
from kpatch.benchmark_table import ENOUGH, Cell, Round, parse, table
from kpatch.errors import KpatchError
from kpatch.files import replacing
from kpatch.turns import take_turns

SOURCES = paths.KAFKA_PATCH / "src" / "jmh" / "java"
# Logs lie in memory where that can be: a disk that writes back would be measured instead.
_TMPFS = Path("/dev/shm")
# A small young generation: all of it has been used before anything is measured, and the first use of a page is slow.
_JVM = ("-Xms256m", "-Xmx1g", "-Xmn64m", "-XX:+UseSerialGC")
_JMH = ("-bm", "avgt", "-tu", "ns", "-foe", "true", "-rf", "json")
_PROFILERS = ("-prof", "io.rackspan.benchmark.Turns", "-prof", "gc")


@dataclass(frozen=True)
class Group:
    """The cells that are compared with one of stock: a benchmark by its full name, replicas, values of `feature`."""

    benchmark: str
    replicas: str
    features: tuple[str, ...]


def run(stock: Path, patched: Path, out: Path, options: list[str], rounds: int) -> str:
    """Compiles the benchmarks and runs them on both folders of jars. After each round it writes `out/rounds.json` and
    the table that follows from it, `out/benchmark.md`; returns the last table.

    `options` go to JMH, as a pattern of names. Raises KpatchError.
    """
    if rounds < 1:
        raise KpatchError(
            "nothing to measure", f"{rounds} rounds were requested", f"Use at least 1, or {ENOUGH} for a verdict"
        )
    tests = [a.file for a in (*upstream.artifacts("test"), *upstream.artifacts("junit"), *upstream.artifacts("jmh"))]
    classes = _compiled(out.resolve() / "classes", [*_jars(patched), *tests])
    variants = {"stock": stock, "control": stock, "patched": patched}
    class_paths = {name: _join([classes, *_jars(libs), *tests]) for name, libs in variants.items()}
    chosen, others = parameters(options)
    wanted = groups(_listing(class_paths["patched"], others), chosen)
    found = []
    for number in range(rounds):
        measured: dict[str, list[Cell]] = {name: [] for name in variants}
        for group in wanted:
            print(f"round {number + 1} of {rounds}: {group.benchmark}, {group.replicas} replicas", flush=True)
            for variant, cell in _measure(group, class_paths, others, number):
                measured[variant].append(cell)
        found.append(Round(**measured))
        _write(out / "rounds.json", json.dumps([asdict(one) for one in found]))
        _write(out / "benchmark.md", table(found))
    return table(found)


def parameters(options: Sequence[str]) -> tuple[dict[str, list[str]], list[str]]:
    """Of JMH's options the values that `-p` chooses, by parameter, and all other options."""
    chosen: dict[str, list[str]] = {}
    others, left = [], iter(options)
    for option in left:
        if option == "-p":
            name, _, values = next(left, "").partition("=")
            chosen.setdefault(name, []).extend(values.split(","))
        else:
            others.append(option)
    return chosen, others


def groups(listing: str, chosen: Mapping[str, Sequence[str]]) -> list[Group]:
    """The chosen cells of those that JMH lists (`-lp`). A benchmark gets no value that it does not declare: it would
    measure another cell under that name. Raises KpatchError for a value that none has, and if no cell is left.
    """
    found: list[Group] = []
    known: set[str] = set()
    for name, lines in re.findall(r"^(\S+)\n((?: +param .*\n)+)", listing, re.MULTILINE):
        declared = {key: values.split(", ") for key, values in re.findall(r'"(\w+)" = \{(.*)\}', lines)}
        known |= {f"{key}={value}" for key, values in declared.items() for value in values}
        kept = {key: [v for v in values if v in chosen.get(key, values)] for key, values in declared.items()}
        found += [Group(name, replicas, tuple(kept["feature"])) for replicas in kept["replicas"] if kept["feature"]]
    unknown = sorted({f"{key}={value}" for key, values in chosen.items() for value in values} - known)
    if unknown or not found:
        observed = f"no selected benchmark has {', '.join(unknown)}" if unknown else "the options select no benchmark"
        raise KpatchError("nothing to measure", observed, "Use names and values from kafka-patch/src/jmh")
    return found


def _compiled(classes: Path, jars: Sequence[Path]) -> Path:
    own_files.remove_classes(classes)
    classes.mkdir(parents=True)
    sources = sorted(SOURCES.rglob("*.java"))
    fixtures = ["-sourcepath", str(junit.TESTS / "java"), "-implicit:class"]
    command = [compiler.tools().javac, "-proc:full", *fixtures, "--release", "17", "-nowarn"]
    command += ["-d", str(classes), "-cp", _join(jars), *map(str, sources)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise KpatchError("the benchmarks do not compile", done.stderr[-4000:], "Correct them in kafka-patch/src/jmh")
    return classes


def _listing(class_path: str, options: Sequence[str]) -> str:
    done = subprocess.run([*_jmh(class_path), "-lp", *options], capture_output=True, text=True, check=False)
    if done.returncode:
        raise KpatchError("JMH rejected its options", done.stderr[-4000:].strip(), "Correct -Pjmh")
    return done.stdout


def _measure(group: Group, class_paths: Mapping[str, str], options: Sequence[str], seed: int) -> list[tuple[str, Cell]]:
    """One round of a group: each cell with its variant. The seed shuffles the order of their JVMs."""
    cells = [("stock", "off"), ("control", "off"), *(("patched", feature) for feature in group.features)]
    random.Random(seed).shuffle(cells)
    only = ["-e", f"^(?!{re.escape(group.benchmark)}$)", "-p", f"replicas={group.replicas}"]
    with tempfile.TemporaryDirectory(prefix="rackspan-jmh-", dir=_TMPFS if _TMPFS.is_dir() else None) as tmp:
        commands, results = {}, []
        for variant, feature in cells:
            folder = Path(tempfile.mkdtemp(dir=tmp))
            results.append((variant, folder / "result.json"))
            command = [*_jmh(class_paths[variant], f"-Djava.io.tmpdir={folder}"), *options, *_JMH, *_PROFILERS, *only]
            commands[f"JMH ({variant}, {feature})"] = [
                *command,
                "-p",
                f"feature={feature}",
                "-rff",
                str(results[-1][1]),
            ]
        take_turns(commands, at_once=len(os.sched_getaffinity(0)))
        return [(variant, cell) for variant, file in results for cell in parse(file.read_text())]


def _jmh(class_path: str, *jvm: str) -> list[str]:
    return [compiler.tools().java, *_JVM, *jvm, "-cp", class_path, "org.openjdk.jmh.Main"]


def _write(file: Path, text: str) -> None:
    with replacing(file) as aside:
        aside.write_text(text)


def _jars(libs: Path) -> list[Path]:
    return [p for p in sorted(libs.glob("*.jar")) if "javaagent" not in p.name]


def _join(path: Iterable[Path]) -> str:
    return os.pathsep.join(map(str, path))
