"""The Kubernetes stage: installations, an upgrade and failures on real Kubernetes, judged by the checker.

python -m system_tests.labs.kubernetes_stage [--results FOLDER] [--attach] [PHASE...]
"""

import argparse
import shutil
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.common.subprocesses import run
from harness.distribution.helm import install_helm
from harness.distribution.locate import find
from system_tests.labs import kubernetes_guards as guards
from system_tests.labs import kubernetes_phases as phases
from system_tests.labs.kubernetes import KubernetesLab
from system_tests.labs.kubernetes_cluster import Cluster
from system_tests.labs.kubernetes_external import serve_outside
from system_tests.labs.kubernetes_lab import FOLDER
from system_tests.labs.kubernetes_security import secure
from system_tests.labs.sandbox import Sandbox
from system_tests.labs.stage import LabUnavailable, run_child, run_stage
from system_tests.lib.releases import PREVIOUS, PREVIOUS_VERSION, has_release, release

_CHART_TESTS = [f"harness/tests/distribution/test_chart{part}.py" for part in ("", "_options", "_guards", "_nodes")]
# The namespace and the function of each phase. A phase needs the first one of its namespace.
PHASES: dict[str, tuple[str, Callable[[Cluster, Path, Progress], None]]] = {
    "release": ("manifests", phases.install_release),
    "upgrade": ("manifests", phases.upgrade),
    "adopt": ("manifests", phases.adopt),
    "grow": ("guards", guards.grow),
    "broken": ("guards", guards.break_upgrade),
    "removal": ("guards", guards.remove_broker),
    "external": ("external", serve_outside),
    "install": ("chart", phases.install),
    "drain": ("chart", phases.drain),
    "zone": ("chart", phases.lose_zone),
    "volumes": ("chart", phases.lose_volumes),
    "rollback": ("chart", phases.roll_back),
    "secure": ("chart", secure),
}


def main() -> int:
    """Returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m system_tests.labs.kubernetes_stage")
    parser.add_argument("phases", metavar="PHASE", nargs="*", help=f"default: {' '.join(PHASES)}")
    parser.add_argument("--results", type=Path, default=project_root() / "results" / "kubernetes")
    parser.add_argument("--attach", action="store_true", help="use the lab of `kubernetes_lab up`, and leave it up")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := [name for name in options.phases if name not in PHASES]:
        parser.error(f"no phase {', '.join(unknown)}; choose from {', '.join(PHASES)}")
    names, results = options.phases or list(PHASES), options.results.resolve()
    if options.inside:
        return run_stage(lambda progress: _run_phases(names, results, progress))

    def work(progress: Progress) -> None:
        if not (options.phases or options.attach):
            if not shutil.which("micromamba"):
                raise LabUnavailable("Kubernetes and Helm come from conda-forge, and micromamba is not on PATH")
            _test_chart(progress)
        _run_in_lab(names, results, options.attach, progress)

    return run_stage(work, results)


def _test_chart(progress: Progress) -> None:
    """Runs the chart's tests, which other stages skip on a machine without Helm."""
    install_helm(progress)
    with progress.step("tests of the chart") as update:
        done = run([sys.executable, "-m", "pytest", "-q", *_CHART_TESTS], update)
        if done.code:
            raise RackspanError("the tests of the chart failed", observed=done.printed, do="run them with pytest")


def _run_in_lab(names: Sequence[str], results: Path, attach: bool, progress: Progress) -> None:
    if not has_release(PREVIOUS):
        progress.note(f"skipped: the upgrade, because commit {PREVIOUS} is not in the git history")
        names = [name for name in names if PHASES[name][0] != "manifests"]
    if "release" in names:
        with progress.step(f"release {PREVIOUS_VERSION}"):
            release(PREVIOUS)  # The lab has no route to a registry.
    if names and attach:
        _enter(Sandbox(FOLDER), names, results)
    elif names:
        with KubernetesLab.running(FOLDER, progress) as lab:
            with progress.step("image imported"):
                lab.import_distribution(find("rackspan"))
            _enter(lab.box, names, results)


def _enter(box: Sandbox, names: Sequence[str], results: Path) -> None:
    """Runs the phases in a process that has the lab's network, because their clients must reach the pods."""
    command = [sys.executable, "-m", __spec__.name, "--inside", f"--results={results}", *names]
    advice = f"read the error above, and the logs in {results} and {FOLDER}"
    run_child(box.in_network(command), "the Kubernetes stage", advice)


def _run_phases(names: Sequence[str], results: Path, progress: Progress) -> None:
    for name in names:
        namespace, phase = PHASES[name]
        cluster = Cluster(KubernetesLab(Sandbox(FOLDER), namespace), find("rackspan"))
        try:
            with progress.step(f"phase {name}"):
                phase(cluster, results, progress)
        except Exception:
            cluster.save_logs(results / f"{name}-logs")
            raise


if __name__ == "__main__":
    sys.exit(main())
