"""The stages of the project's tests: what each runs, by default and with --full."""

import difflib
import importlib.util
import shlex
import sys
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from harness.backends.network.netns_support import attempt
from harness.cluster.disk_image import obstacle
from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.common.seeds import first_seed
from harness.distribution.build import gradle_command
from harness.ducktape_support.suites import chosen_tests, symbols_in
from harness.judge.kafka_tests.patched_files import classes_for_patches
from harness.test_runner.second_attempts import OPTIONS
from harness.test_runner.test_stages import Stage

# The six tests of the proposal's plan, which `rackspan run` runs.
PLAN = "system_tests/suites/plan.yml"
# It starts three clusters, and takes about as long as the other five tests together.
_BESIDE_STOCK = "default_test.py"
SYSTEM_TESTS = "system tests"  # those that a user names
ACKS_TESTS = "acks system tests"
RACK_TESTS = "rack system tests"
# The stages of --safety and those that the shards divide, with their suites in system_tests/suites/stages.
SAFETY_STAGES = {
    "recovery tests": "recovery",
    "selected system tests": "selected",
    "replication tests": "replication",
    "failover and upgrade tests": "failover",
}
SHARDED_STAGES = {ACKS_TESTS: "acks", RACK_TESTS: "racks"}
# All of the main job's comparison runs, and claims nothing.
SHORT = ("--rounds", "2", "--block", "2", "--warmup", "2", "--jvm", "quick")
CAMPAIGN = 6 * 3600.0  # seconds that a long stage may take on a busy machine
# These compare timings, or require an ISR that brokers do not keep when they are starved of CPU.
ALONE = ("differential campaign", "scorecard", "two-site drill", "relay soak 2+2+2", "Kubernetes", "systemd")
CLEAN_ROOT = "package in a clean root"
COMPILED = "tool chain and reproducible build"
EMPTY_MACHINE = "harness.tests.empty_machine"
ORDINARY_USER = "harness.tests.ordinary_user"
KAFKA = ("kafka-patch", "gradle", "build.gradle", "settings.gradle")
HARNESS = ("harness", "campaigns", *KAFKA, "Dockerfile", "compose.yaml")
ANALYSIS = ("spark_analysis", "harness/input_files", "harness/run_folder", "docs/results")
CODE = ("harness", "system_tests", "spark_analysis", "kafka-patch/kpatch")
HARNESS_TESTS = ("harness/tests", "system_tests/lib/tests", "system_tests/labs/tests")
PATCH_TESTS = "kafka-patch/kpatch/tests"
_DRILL = "system_tests/rack_outage/sites/drill_test.py"
_INSTALLATION = "harness/tests/installation"
_COMMAND = str(project_root() / "rackspan")


@dataclass(frozen=True)
class ListedStage:
    """A stage before it is made: the folders and files that it depends on, its command once everything is installed,
    and what of it only `--full` runs: "" for nothing.
    """

    name: str
    covers: tuple[str, ...]
    command: Callable[[], Sequence[str]]
    results: Path | None = None
    limit: float = Stage.limit
    only_full: str = ""
    default: bool = True

    def stage(self) -> Stage:
        """The stage, to be run."""
        return Stage(self.name, self.command(), self.results, self.limit, alone=self.name in ALONE)


def all_stages(folder: Path, full: bool) -> list[ListedStage]:
    """All stages, with results below `folder`. Those of the default come first."""
    others = [*_cluster_stages(folder, full), *(replace(item, only_full="all") for item in _long_stages(folder))]
    return [
        replace(item, limit=max(item.limit, CAMPAIGN)) if item.only_full == "all" or (full and item.only_full) else item
        for item in (*_default_stages(folder, full), *(replace(item, default=False) for item in others))
    ]


def _default_stages(folder: Path, full: bool) -> list[ListedStage]:
    """The checks of the source text, then the longest stage first.

    The first two use one processor each. The later ones can use several, so none idles while the last stage runs.
    """
    reports = folder / "reports"
    junit_reports = project_root() / "build/junit/reports"
    return [
        *_checks_of_text(),
        # These tests also check the documents, the length of files and the Python API.
        _with_variants("harness", (".",), reports, full, "not cluster and not documents and not slow", *HARNESS_TESTS),
        ListedStage("JUnit tests of the patches", KAFKA, lambda: gradle_command(["testPatch"]), junit_reports),
        system_stage("outage plan", [PLAN], folder / "plan"),
        _with_variants("analysis", ANALYSIS, reports, full, "", "spark_analysis/tests"),
        _with_variants("patch tool", KAFKA, reports, full, "not slow", PATCH_TESTS),
    ]


def _cluster_stages(folder: Path, full: bool) -> list[ListedStage]:
    """The stages of --safety, and those that are spread over the shards."""
    reports = folder / "reports"
    marks = "documents" if full else "documents and not slow"
    documents = pytest_stage("documents", ("README.md", "docs", *HARNESS), reports, "harness/tests", "-m", marks)
    pipeline = (*HARNESS, "spark_analysis")
    return [
        *(system_stage(name, [suite_of(name)], folder / place) for name, place in SAFETY_STAGES.items()),
        *(
            replace(system_stage(name, [suite_of(name, short=not full)], folder / place), only_full="long tests")
            for name, place in SHARDED_STAGES.items()
        ),
        _with_variants("harness clusters", HARNESS, reports, full, "cluster and not documents", "harness/tests"),
        _main_job(pipeline, folder / "main", full),
        ListedStage(
            "soak", pipeline, lambda: _soak(reports / "soak", full), only_full="24 cycles over all kinds of fault"
        ),
        replace(documents, only_full="heavy commands, long documents"),
        upstream_stage(reports, classes_for_patches),
    ]


def _long_stages(folder: Path) -> list[ListedStage]:
    """Campaigns, and builds and installations from scratch, which only --full runs."""
    reports = folder / "reports"
    slow = ("-m", "slow and not documents")
    beside_stock = (_COMMAND, "soak", "--against", "stock", "--seed", str(first_seed() + 1))
    scorecard = (_COMMAND, "bench", "scorecard", "--rounds", "1", "--block", "1", "--warmup", "2")
    stages = [
        ListedStage("differential campaign", HARNESS, lambda: (*beside_stock, "--out", str(reports / "differential"))),
        ListedStage("scorecard", (*HARNESS, *ANALYSIS), lambda: (*scorecard, "--out", str(reports / "scorecard"))),
        system_stage("two-site drill", ["--global", "cycles=20", _DRILL], folder / "drill"),
        *(
            ListedStage(f"relay soak {layout}", (*HARNESS, *ANALYSIS), partial(_relay_soak, reports, layout, racks))
            for layout, racks in (("2+2", "q:0,a:2,b:2"), ("2+2+2", "q:0,a:2,b:2,c:2"))
        ),
        pytest_stage(COMPILED, KAFKA, reports, PATCH_TESTS, "-m", "slow"),
        pytest_stage(
            CLEAN_ROOT,
            (*KAFKA, *CODE),
            reports,
            *HARNESS_TESTS,
            f"--ignore={_INSTALLATION}",
            *slow,
        ),
        pytest_stage("installed wheel", (*KAFKA, *CODE), reports, _INSTALLATION, *slow),
    ]
    for name, program, covers in (
        ("Kubernetes", "system_tests.labs.kubernetes_stage", (*KAFKA, *CODE)),
        ("systemd", "system_tests.labs.systemd_stage", (*KAFKA, *CODE, "docs/operations/rolling-restart.md")),
        ("ordinary user", ORDINARY_USER, (*KAFKA, *CODE)),
        ("empty machine", EMPTY_MACHINE, ("rackspan", "requirements.lock")),
    ):
        if importlib.util.find_spec(program):
            place = reports / name.replace(" ", "-")
            command = partial(_module, program, "--results", str(place))
            stages.append(ListedStage(name, covers, command, place, CAMPAIGN))
    return stages


def select(listed: Sequence[ListedStage], names: Collection[str], full: bool) -> list[ListedStage]:
    """The named stages; without names those of the default, or with `full` all. Raises RackspanError (exit code 2)."""
    known = [item.name for item in listed]
    for name in names:
        if name not in known:
            near = difflib.get_close_matches(name, known, 1, cutoff=0.3)
            raise usage_error(
                f"stage {name!r} not found",
                observed=f"did you mean {near[0]!r}?" if near else f"stages: {', '.join(known)}",
                do="name one of them; `rackspan test --list` lists them",
            )
    return [item for item in listed if (item.name in names if names else item.default or full)]


def skipped_without_full(listed: Sequence[ListedStage]) -> str:
    """The stages and the parts of stages that the default leaves out, as one line."""
    left_out = (item for item in listed if item.only_full or not item.default)
    parts = (f"{item.name} ({item.only_full})" if item.default else item.name for item in left_out)
    return f"`rackspan test --full` also runs: {', '.join(parts)}"


def _checks_of_text() -> list[ListedStage]:
    commands = {
        "format": ("ruff", "format", "--check", "."),
        "lint": ("ruff", "check", "."),
        "types": ("mypy",),
    }
    lint = shlex.quote(str(Path(sys.executable).with_name("lint-imports")))  # each reads the contracts of its folder
    both = f"{lint} && cd kafka-patch && {lint}"
    imports = ListedStage("imports", CODE, lambda: ("sh", "-c", both), limit=600)
    python = [ListedStage(name, CODE, partial(_module, *c), limit=600) for name, c in commands.items()]
    sources = ("gradle/lint", "harness", "kafka-patch", "system_tests")
    linters = [
        ListedStage(name, sources, partial(_module, "harness.cli.linters", name), limit=600)
        for name in ("checkstyle", "shellcheck")
    ]
    return [*python, imports, *linters]


def _module(*arguments: str) -> Sequence[str]:
    return (sys.executable, "-m", *arguments)


def pytest_stage(name: str, covers: tuple[str, ...], reports: Path, *arguments: str) -> ListedStage:
    """A stage that runs pytest with these arguments."""
    place = reports / name.replace(" ", "-")
    options = ("-q", "--durations=10", f"--hypothesis-seed={first_seed()}", *OPTIONS)
    command = _module("pytest", *options, *arguments, f"--junitxml={place / 'junit.xml'}")
    return ListedStage(name, covers, lambda: command, place)


def _with_variants(
    name: str, covers: tuple[str, ...], reports: Path, full: bool, expression: str, *arguments: str
) -> ListedStage:
    """Tests whose marks fulfil an expression; those with the mark `variant` run with --full or in a shard."""
    marks = " and ".join(filter(None, (expression, "" if full else "not variant")))
    return replace(pytest_stage(name, covers, reports, *arguments, "-m", marks), only_full="variants")


def _main_job(covers: tuple[str, ...], results: Path, full: bool) -> ListedStage:
    """A short `rackspan run`. Only --full repeats its outage plan, which is a stage of the default."""
    command = (_COMMAND, "run", *SHORT, *(("--results", str(results)) if full else ("--skip-tests",)))
    return ListedStage("main job", covers, lambda: command, results if full else None, only_full="its outage plan")


def upstream_stage(reports: Path, classes: Callable[[], Sequence[str]]) -> ListedStage:
    """A stage that runs test classes of Kafka, which are known only after the build. No stored result is reused."""
    place = reports / "upstream"
    command = (_COMMAND, "verify-stock", "--fresh", "--out", str(place))
    return ListedStage("upstream tests", (*KAFKA, "harness/judge/kafka_tests"), lambda: (*command, *classes()), place)


def _soak(out: Path, full: bool) -> Sequence[str]:
    """Many cycles over all kinds of fault, or a few with a selection that has each outage and setting change."""
    backend = "local" if attempt().skip_reason else "netns"
    faults = (
        "kill:controller,stop:node,pause:leader,power_cut:rack,cut_behind_pause,disk_full:leader,move_leaders,reassign,"
        "degrade,replace_disk:leader,kill_racks,kill_racks_lose_data,minimum_lowered:recovery,minimum_raised:outage,"
        "minimum_degraded:outage,minimum_restored:recovery,minimum_expired:outage,"
    ) + ("cut:rack,cut_one_way,stagger" if backend == "netns" else "pause:rack,pause:controller,change_config")
    short = ("--cycles", "4", "--faults-per-cycle", "5", "--rate", "20", "--saturate", "0", "--faults", faults)
    disks = () if obstacle("ext4") or obstacle("xfs") else ("--disks", "ext4,xfs")
    cycles = ("--cycles", "24", "--faults-per-cycle", "3", *disks) if full else short
    return (_COMMAND, "soak", "--seed", str(first_seed() + 1), *cycles, "--backend", backend, "--out", str(out))


def _relay_soak(reports: Path, layout: str, racks: str) -> Sequence[str]:
    """The faults of the relay, and those that change leaders or truncate logs beside it. A delay starts streams."""
    network = ("--backend", "local") if attempt().skip_reason else ("--backend", "netns", "--rtt", "10ms")
    faults = "relay,kill:leader,pause:leader,power_cut:rack,move_leaders"
    cycles = ("--seed", str(first_seed() + 1), "--cycles", "8", "--faults-per-cycle", "3", "--faults", faults)
    out = reports / f"relay-soak-{layout}"
    return (_COMMAND, "soak", "--relay", "--racks", racks, *cycles, *network, "--out", str(out))


def system_stage(name: str, arguments: list[str], folder: Path) -> ListedStage:
    """A stage that runs a session of system tests with these arguments."""
    made = system_tests(name, arguments, folder)
    return ListedStage(name, ("system_tests", *HARNESS), lambda: made.command, made.results, made.limit)


def suite_of(name: str, *, short: bool = False) -> str:
    """The suite file of a stage. Those of SHARDED_STAGES also have a `short` one, which runs without --full."""
    return f"system_tests/suites/stages/{(SAFETY_STAGES | SHARDED_STAGES)[name]}{'_short' if short else ''}.yml"


def files_of(name: str) -> list[str]:
    """The files of system tests that a stage of SAFETY_STAGES or SHARDED_STAGES runs whole with --full."""
    return [test for test in symbols_in(suite_of(name)) if "::" not in test]


def plan_stages(folder: Path) -> list[Stage]:
    """The tests of the plan as two sessions: on fast processors one alone leaves half of their time idle."""
    files = chosen_tests([PLAN])
    outages = [str(file) for file in files if file.name != _BESIDE_STOCK]
    default = [str(file) for file in files if file.name == _BESIDE_STOCK]
    return [
        system_tests("outage plan with racks", outages, folder / "racks"),
        system_tests("outage plan beside stock", default, folder / "default"),
    ]


def system_tests(name: str, suites: list[str], folder: Path) -> Stage:
    """Suites or paths of ducktape tests as a stage. A test is retried once after a set-up failure."""
    place = folder / "system"
    session = [sys.executable, "-m", "harness.ducktape_support.session", "--results", str(place), "--attempts", "2"]
    return Stage(name, [*session, *suites], place, limit=4800)
