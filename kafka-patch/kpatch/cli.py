"""Command line of the Gradle tasks: `python -m kpatch`."""

import argparse
import shlex
import shutil
import sys
from pathlib import Path

from kpatch import (
    benchmark,
    changes,
    checks,
    debian,
    dist,
    jars,
    junit,
    maven,
    models,
    patched,
    paths,
    prefixes,
    review,
    series,
    simulation,
    toolchain,
    upstream,
    worktree,
)
from kpatch import compile as compiler
from kpatch.benchmark_table import ENOUGH
from kpatch.errors import KpatchError
lazy from kpatch import custom, custom_build, dashboard, sbom


def _say(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def sources(up: upstream.Upstream) -> dict[str, Path]:
    """artifact -> its verified official sources jar."""
    return upstream.source_jars(up)


def _apply(up: upstream.Upstream, _: argparse.Namespace) -> None:
    print(worktree.apply(up, sources(up)))


def _rebuild(_: upstream.Upstream, __: argparse.Namespace) -> None:
    changed = worktree.rebuild()
    print("\n".join(changed) if changed else "patches are up to date")


def _check(up: upstream.Upstream, args: argparse.Namespace) -> None:
    if findings := checks.check(up, sources(up), args.patches) + checks.licences(paths.KAFKA_PATCH / "src"):
        raise KpatchError(
            f"{len(findings)} finding(s) in patches", "\n  " + "\n  ".join(findings), "\nFix each of them"
        )
    count = len(series.read_series(args.patches))
    print(f"{count} patch(es): strict apply, headers, no context, round trip: ok; licences of Rackspan's classes: ok")


def _prefixes(up: upstream.Upstream, args: argparse.Namespace) -> None:
    print(f"{prefixes.check(up, sources(up), args.out, _say)} prefixes of the series compile")


def _list(up: upstream.Upstream, _: argparse.Namespace) -> None:
    for patch in series.parsed(paths.PATCHES):
        added, removed = sum(f.added for f in patch.files), sum(f.removed for f in patch.files)
        print(f"{patch.name}\t{patch.trailers.get('Proposal', '')}\t{len(patch.files)} files\t+{added} -{removed}")


def _show(up: upstream.Upstream, args: argparse.Namespace) -> None:
    print(review.show(args.name, up, sources(up), paths.PATCHES), end="")


def _build(up: upstream.Upstream, args: argparse.Namespace) -> None:
    if args.work:
        tree, out = paths.WORK, paths.BUILD / "dev-classes"
        compiler.compile_tree(tree, out, up, complete=(), progress=_say)
    else:
        tree, out = args.out / "kafka-src", args.out / "kafka-classes"
        patched.compile_all(up, tree, out, _say)
    contents = dist.Contents(upstream.shipped(), patched.classes(up, tree, out))
    folder = dist.assemble(up, "rackspan", args.out / ("dev" if args.work else "dist"), contents)
    if not args.work:
        maven.publish(up, folder, tree, args.out / "maven")
        # They are of the archive before; `package` writes them anew.
        for old in (dist.bill(folder), folder.with_name(debian.name(up))):
            for end in ("", ".sha256", ".sha512"):
                old.with_name(old.name + end).unlink(missing_ok=True)
        folder = dist.archive(folder)
    print(folder)


def _custom(up: upstream.Upstream, args: argparse.Namespace) -> None:

    if args.check:
        custom_build.check(custom.customized(up, args.name, args.patches, "", args.on))
        return
    up = custom.customized(up, args.name, args.patches, custom_build.inputs(), args.on)
    if unused := custom.unused_files(args.patches, up):
        _say(f"note: not read, because only *.patch and *.diff files are patches: {', '.join(unused)}")
    print(custom_build.build(up, args.out / args.name, _say))


def _package(up: upstream.Upstream, args: argparse.Namespace) -> None:

    if paths.BASE:
        raise KpatchError("only the main base can be packaged", f"the base is {paths.BASE}", "Omit -Pbase")
    folder = args.distribution or args.out / "dist" / dist.name(up, "rackspan")
    if not folder.with_name(folder.name + ".tgz").is_file():
        todo = "Put its archive there, or build it again" if args.distribution else "Run: gradle dist"
        raise KpatchError("nothing to package", f"{folder.name}.tgz is not in {folder.parent}", todo)
    if args.distribution:
        up = custom_build.of_distribution(up, folder)
    bill = sbom.write(up, folder, debian.release(up).time)
    print(bill)
    print(debian.build(up, folder, bill, folder.parent))


def _dashboard(_: upstream.Upstream, __: argparse.Namespace) -> None:

    print(dashboard.write())


def _document(up: upstream.Upstream, args: argparse.Namespace) -> None:
    folder = args.out / "dist" / dist.name(up, "rackspan")
    print(maven.document(up, folder, args.out / "kafka-src", args.out / "maven"))


def _stock(up: upstream.Upstream, args: argparse.Namespace) -> None:
    print(dist.archive(dist.assemble(up, "stock", args.out / "dist", dist.Contents(upstream.libraries("stock")))))


def _changes(up: upstream.Upstream, args: argparse.Namespace) -> None:
    libs = args.libs or paths.BUILD / "dist" / dist.name(up, "rackspan") / "libs"
    if not libs.is_dir():
        raise KpatchError("nothing to compare", f"{libs} is missing", "Run: gradle dist")
    found = changes.text(up, libs)
    if args.write:
        changes.LIST.write_text(found)
    else:
        changes.check(found)
    print(f"{found.count(chr(10)) - 1} classes differ from the official ones, as listed in {changes.LIST.name}")


def _toolchain(up: upstream.Upstream, args: argparse.Namespace) -> None:
    print(toolchain.report(up, sources(up), args.out, args.only, _say))


def _test(up: upstream.Upstream, args: argparse.Namespace) -> None:
    libs = args.libs or paths.BUILD / "dist" / dist.name(up, "rackspan") / "libs"
    if not libs.is_dir():
        raise KpatchError("nothing to test", f"{libs} is missing", "Run: gradle dist")
    if code := junit.run(libs, args.out, args.classes):
        raise KpatchError(
            "JUnit tests failed", f"exit code {code}", f"See the test results above and {args.out / 'reports'}"
        )


def _simulate(up: upstream.Upstream, args: argparse.Namespace) -> None:
    libs = paths.BUILD / "dist" / dist.name(up, "rackspan") / "libs"
    if not libs.is_dir():
        raise KpatchError("nothing to simulate", f"{libs} is missing", "Run: gradle dist")
    if code := simulation.run(libs, args.out, simulation.seeds(args.seeds), args.perils, args.rules):
        raise KpatchError(
            "the simulation failed", f"exit code {code}", "See the failure and the minimized history above"
        )


def _models(_: upstream.Upstream, args: argparse.Namespace) -> None:
    print(models.run_all(models.select(args.names, args.full), args.out, _say))


def _benchmark(up: upstream.Upstream, args: argparse.Namespace) -> None:
    stock, patched = (paths.BUILD / "dist" / dist.name(up, kind) / "libs" for kind in ("stock", "rackspan"))
    for libs in (stock, patched):
        if not libs.is_dir():
            raise KpatchError("nothing to measure", f"{libs} is missing", "Run: gradle dist stockDist")
    print(benchmark.run(stock, patched, args.out, shlex.split(args.options), args.rounds))


def _load(_: upstream.Upstream, args: argparse.Namespace) -> None:
    sources = sorted((paths.PROJECT / "harness" / "load" / "src" / "main" / "java").rglob("*.java"))
    classes = paths.BUILD / "load" / "classes"
    compiler.compile_strict("the load client", sources, classes, upstream.runtime())
    jars.pack(classes, args.jar)
    print(args.jar)


def _old_client(_: upstream.Upstream, __: argparse.Namespace) -> None:
    _lay_out("oldclient", paths.BUILD / "clients" / "java-3" / "libs")


def _new_client(_: upstream.Upstream, __: argparse.Namespace) -> None:
    _lay_out("newclient", paths.BUILD / "clients" / "java-newest" / "libs")


def _spark_connector(_: upstream.Upstream, __: argparse.Namespace) -> None:
    _lay_out("sparkkafka", paths.BUILD / "clients" / "spark-kafka")


def _object_store(_: upstream.Upstream, __: argparse.Namespace) -> None:
    _lay_out("objectstore", paths.BUILD / "object-store")


def _lay_out(role: str, target: Path) -> None:
    new = target.with_name(f"{target.name}.new")
    shutil.rmtree(new, ignore_errors=True)
    new.mkdir(parents=True)
    for artifact in upstream.artifacts(role):
        shutil.copyfile(artifact.file, new / artifact.file.name)
    shutil.rmtree(target, ignore_errors=True)
    new.rename(target)
    print(target)


def main(argv: list[str] | None = None) -> int:
    """Parses arguments, runs one command; 0 ok, 1 failed, 2 usage."""
    parser = argparse.ArgumentParser(prog="kpatch", description=__doc__)
    commands = parser.add_subparsers(required=True)

    def command(verb: str, run: object, text: str) -> argparse.ArgumentParser:
        sub = commands.add_parser(verb, help=text)
        sub.set_defaults(run=run)
        return sub

    command("apply", _apply, "create the work tree: the base and one commit per patch")
    command("rebuild", _rebuild, "write the work tree's commits to the patch folder")
    command("check", _check, "check the patch folder: strict apply, headers, no context, round trip").add_argument(
        "--patches", type=Path, default=paths.PATCHES
    )
    command("prefixes", _prefixes, "compile each prefix of the series").add_argument(
        "--out", type=Path, default=paths.BUILD / "prefixes"
    )
    command("list", _list, "list the patches with their proposal, files and size")
    command("show", _show, "show a patch, or all changes to a Kafka file, with context").add_argument("name")
    build = command("build", _build, "compile and assemble the rackspan distribution")
    build.add_argument(
        "--work", action="store_true", help="compile only the changed files of the work tree, and write no archive"
    )
    build.add_argument("--out", type=Path, default=paths.BUILD)
    own = command("custom", _custom, "build a distribution with more patches, under another name")
    own.add_argument("--patches", type=Path, required=True, help="folder of patches and libraries")
    own.add_argument("--on", choices=upstream.KINDS, default="rackspan", help="the distribution that they change")
    own.add_argument("--name", required=True, help="name of the build")
    own.add_argument("--check", action="store_true", help="only check that the patches apply")
    own.add_argument("--out", type=Path, default=paths.BUILD / "custom")
    package = command("package", _package, "write the Debian package and the bill of materials next to the archive")
    package.add_argument("--out", type=Path, default=paths.BUILD)
    package.add_argument("--distribution", type=Path, help="an unpacked build (default: the rackspan distribution)")
    command("dashboard", _dashboard, "generate the Grafana dashboard")
    command("document", _document, "add the client's Javadoc to the Maven repository").add_argument(
        "--out", type=Path, default=paths.BUILD
    )
    command("stock", _stock, "assemble the unpatched distribution").add_argument(
        "--out", type=Path, default=paths.BUILD
    )
    change = command("changes", _changes, "compare the built jars with the official ones and with the list of changes")
    change.add_argument("--libs", type=Path, help="folder of jars (default: the rackspan distribution's)")
    change.add_argument("--write", action="store_true", help="update the list instead of checking it")
    chain = command("toolchain", _toolchain, "compare unpatched sources, compiled here, with the official classes")
    chain.add_argument("--out", type=Path, default=paths.BUILD / "toolchain")
    chain.add_argument("--only", action="append", default=[], metavar="ARTIFACT")
    test = command("test", _test, "run Rackspan's JUnit tests, or the named upstream classes, on a distribution's jars")
    test.add_argument("--libs", type=Path, help="folder of jars (default: the rackspan distribution's)")
    test.add_argument("--out", type=Path, default=paths.BUILD / "junit")
    test.add_argument("classes", nargs="*")
    simulate = command("simulate", _simulate, "run seeded histories on a simulated cluster")
    simulate.add_argument("--out", type=Path, default=paths.BUILD / "simulation")
    simulate.add_argument("--seeds", default="1000", help="FROM..TO, or a number of seeds")
    simulate.add_argument("--perils", default="", help="comma-separated faults to use instead of the default ones")
    simulate.add_argument(
        "--rules", default="", help="comma-separated rules to disable, or 'each' to disable one at a time"
    )
    model = command("models", _models, "check the TLA+ models")
    model.add_argument("--out", type=Path, default=paths.BUILD / "models")
    model.add_argument("--full", action="store_true", help="also run the long checks")
    model.add_argument("names", nargs="*", help="checks from models.toml (default: all)")
    bench = command("benchmark", _benchmark, "run JMH on the official jars and on the patched ones")
    bench.add_argument("--out", type=Path, default=paths.BUILD / "benchmark")
    bench.add_argument("--rounds", type=int, default=ENOUGH, help="number of rounds, each with both variants")
    bench.add_argument("--options", default="", help="options for JMH, such as '-p replicas=3 LeaderBenchmark'")
    command("load", _load, "compile the load client").add_argument(
        "--jar", type=Path, default=paths.BUILD / "load" / "rackspan-load.jar"
    )
    command("old-client", _old_client, "copy the jars of the previous Java client")
    command("new-client", _new_client, "copy the jars of the newest Java client")
    command("spark-connector", _spark_connector, "copy the jars of Spark's Kafka source and sink")
    command("object-store", _object_store, "copy the jars that Spark needs to read object stores")
    args = parser.parse_args(argv)
    try:
        args.run(upstream.load(), args)
    except (KpatchError, OSError) as e:
        print(f"kpatch: {e}", file=sys.stderr)
        return 1
    return 0
