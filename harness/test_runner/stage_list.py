"""The stages of the project's tests: what each runs, by default and with --full."""

from __future__ import annotations

import difflib
import importlib.util
import shlex
import sys
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, replace
from functools import cache, partial
from pathlib import Path

from harness.cluster.disk_image import obstacle
from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.common.seeds import first_seed
from harness.distribution.build import gradle_command
from harness.ducktape_support.suites import chosen_tests
from harness.network.netns_support import attempt
from harness.test_runner.second_attempts import OPTIONS
from harness.test_runner.test_stages import Stage
from harness.upstream_tests.patched_files import classes_for_patches

# The six tests of the proposal's plan, which `rackspan run` runs.
PLAN = "system_tests/suites/plan.yml"
# It starts three clusters, and takes about as long as the other five tests together.
_BESIDE_STOCK = "default_test.py"
SYSTEM_TESTS = "system tests"  # those that a user names
ACKS_TESTS = "acks system tests"
RACK_TESTS = "rack system tests"
SELECTED_TESTS = "selected system tests"
# The stages of --safety and their folders of system tests.
SAFETY: dict[str, tuple[str, ...]] = {
    "recovery tests": ("recovery",),
    SELECTED_TESTS: (),
    "replication tests": ("replication",),
    "failover and upgrade tests": ("failover", "upgrade"),
}
# The stage SELECTED_TESTS: the most telling test of subjects that are otherwise left to the shards.
SELECTED = (
    "system_tests/disks/full_disk_test.py::FullDisk.test_all_disks_fill_up_at_full_load",
    "system_tests/recovery/preferred_leader_test.py::PreferredLeader.test_elected_on_request",
    "system_tests/sites/cut_link_test.py::CutLink.test_with_the_controller_in_a_third_location",
    "system_tests/upgrade/release_test.py::ReleaseUpgrade.test_release_3_is_upgraded_and_starts_again_after_a_crash",
)
# Files in the folders of SAFETY that run in the shards.
SHARDED = (
    # A test of --safety covers most of what these check.
    "system_tests/recovery/preferred_leader_test.py",  # its test in SELECTED
    "system_tests/upgrade/formatted_test.py",  # rolling_test
    # These need an earlier release, which takes minutes.
    "system_tests/upgrade/full_load_test.py",
    "system_tests/upgrade/older_stock_test.py",
    "system_tests/upgrade/release_test.py",
    "system_tests/upgrade/unversioned_test.py",
)
# The remaining system tests form two stages of about the same length. Other folders than these belong to ACKS_TESTS.
RACK_FOLDERS = ("proposals", "rack_outage", "upgrade")
# If one of those two stages is named without --full, it runs only the listed tests of these files.
LONG_TESTS: dict[str, tuple[str, ...]] = {
    "system_tests/acks/compatibility_test.py": ("Compatibility.test_refused_by_brokers_that_do_not_know_it",),
    "system_tests/acks/electable_set_lost_test.py": (),  # ElectableUncleanElectionsTest, of JUnit
    "system_tests/acks/lagging_follower_elected_test.py": (),  # planned_move_test
    "system_tests/acks/leader_cut_off_test.py": (),  # planned_move_test
    "system_tests/frameworks/exactly_once_test.py": (),  # acks/exactly_once_test
    "system_tests/frameworks/slow_follower_test.py": (),  # acks/read_your_writes_test
    "system_tests/frameworks/spark_test.py": (),  # rack_down_test, with other clients
    "system_tests/monitoring/alerts_test.py": (),  # harness/tests/distribution/test_alerts.py
    "system_tests/proposals/kip_427/worked_examples_test.py": (),  # rack_down_test, predictions_test
    "system_tests/proposals/kip_637/avoided_partitions_test.py": (),  # ReadyPartitionsClusterTest, of JUnit
    "system_tests/rack_outage/controller_lost_test.py": (),  # acks/silent_controller_test
    "system_tests/rack_outage/dark_rack_test.py": (),  # UnreachableLeadersTest, of JUnit
    "system_tests/rack_outage/drain_test.py": (),  # DrainVerbTest, of JUnit
    "system_tests/rack_outage/drawn_predictions_test.py": (),  # predictions_test
    "system_tests/rack_outage/moved_racks_test.py": (
        "MovedRacks.test_a_wrong_label_is_corrected_without_a_lost_write",
    ),
    "system_tests/rack_outage/three_commands_test.py": (),  # degrade_test
    "system_tests/rack_outage/two_racks_lost_test.py": (),  # acks/rack_lost_test
    "system_tests/rack_outage/uneven_racks_test.py": (),  # acks/min_racks_test
    "system_tests/rack_outage/waiting_test.py": (),  # markers_test
    "system_tests/sanity/harness_test.py": ("Harness.test_a_node_that_fails_is_named",),
    "system_tests/sanity/networks_test.py": (),  # harness/tests/network/test_netns_cluster.py
    "system_tests/security/secured_test.py": (),  # harness/tests/tools/test_every_script.py
    "system_tests/third_party_clients/duplicates_test.py": (),  # acks/exactly_once_test
    "system_tests/third_party_clients/fenced_leader_test.py": (),  # LeaderHintsTest, of JUnit
    "system_tests/third_party_clients/lowered_minimum_test.py": (),  # RejectedBatchesTest, of JUnit
    "system_tests/third_party_clients/mapping_test.py": (),  # planned_move_test
    "system_tests/third_party_clients/matrix_test.py": (),  # planned_move_test, with all clients
    "system_tests/third_party_clients/planned_move_test.py": ("ClientsMoved.test_nothing_is_lost_at_level_2",),
    "system_tests/upgrade/release_test.py": (),  # level_test
    "system_tests/upgrade/unversioned_test.py": (),  # LevelChangesTest and NodeRulesTest, of JUnit
}
# All of the main job's comparison runs, and claims nothing.
SHORT = ("--rounds", "2", "--block", "2", "--warmup", "2", "--jvm", "quick")
CAMPAIGN = 6 * 3600.0  # seconds that a long stage may take on a busy machine
# These compare timings, or require an ISR that brokers do not keep when they are starved of CPU.
ALONE = ("differential campaign", "scorecard", "two-site drill", "Kubernetes", "systemd")
CLEAN_ROOT = "package in a clean root"
COMPILED = "tool chain and reproducible build"
EMPTY_MACHINE = "harness.tests.empty_machine"
ORDINARY_USER = "harness.tests.ordinary_user"
KAFKA = ("kafka-patch", "gradle", "build.gradle", "settings.gradle")
HARNESS = ("harness", "yaml_input", "campaigns", *KAFKA, "Dockerfile", "compose.yaml")
ANALYSIS = ("spark_analysis", "yaml_input", "rackspan_compat", "harness/run_folder", "docs/results")
CODE = ("harness", "system_tests", "spark_analysis", "yaml_input", "rackspan_compat", "kafka-patch/kpatch")
HARNESS_TESTS = ("harness/tests", "system_tests/tests")
PATCH_TESTS = "kafka-patch/kpatch/tests"
_DRILL = "system_tests/sites/drill_test.py"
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
        # These tests also check the documents, the length of files and the public names of all packages.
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
        *(system_stage(name, _safety_tests(name), folder / name.split()[0]) for name in SAFETY),
        _system_tests(ACKS_TESTS, folder / "acks", full),
        _system_tests(RACK_TESTS, folder / "racks", full),
        _with_variants("harness clusters", HARNESS, reports, full, "cluster and not documents", "harness/tests"),
        _rackspan("main job", pipeline, folder / "main", "run", *SHORT, "--results"),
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
        pytest_stage(COMPILED, KAFKA, reports, PATCH_TESTS, "-m", "slow"),
        _rackspan("other bases", (*KAFKA, "harness"), folder / "bases" / "system", "verify-base", "--results"),
        pytest_stage(CLEAN_ROOT, (*KAFKA, "harness"), reports, "harness/tests", f"--ignore={_INSTALLATION}", *slow),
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


def _rackspan(name: str, covers: tuple[str, ...], results: Path, *arguments: str) -> ListedStage:
    """A verb whose last option names its results folder."""
    return ListedStage(name, covers, lambda: (_COMMAND, *arguments, str(results)), results)


def upstream_stage(reports: Path, classes: Callable[[], Sequence[str]]) -> ListedStage:
    """A stage that runs test classes of Kafka, which are known only after the build. No stored result is reused."""
    place = reports / "upstream"
    command = (_COMMAND, "verify-stock", "--fresh", "--out", str(place))
    return ListedStage("upstream tests", (*KAFKA, "harness/upstream_tests"), lambda: (*command, *classes()), place)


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


def system_stage(name: str, arguments: list[str], folder: Path) -> ListedStage:
    """A stage that runs a session of system tests with these arguments."""
    made = system_tests(name, arguments, folder)
    return ListedStage(name, ("system_tests", *HARNESS), lambda: made.command, made.results, made.limit)


def _system_tests(name: str, folder: Path, full: bool) -> ListedStage:
    files = files_of(name)
    made = system_stage(name, files if full else [test for file in files for test in _by_default(file)], folder)
    return replace(made, only_full=f"all of {sum(file in LONG_TESTS for file in files)} files of {len(files)}")


def files_of(name: str) -> list[str]:
    """The files of system tests in a stage of SAFETY, in ACKS_TESTS or in RACK_TESTS."""
    halves = (ACKS_TESTS, RACK_TESTS)
    return [file for half in halves for file in beside_the_plan(half) if (_safety_stage(Path(file)) or half) == name]


def _safety_tests(name: str) -> list[str]:
    return list(SELECTED) if name == SELECTED_TESTS else files_of(name)


def _safety_stage(file: Path) -> str | None:
    if str(file) in SHARDED:
        return None
    return next((name for name, folders in SAFETY.items() if file.parts[1] in folders), None)


def _by_default(file: str) -> list[str]:
    """The file, or the tests of it that run without --full."""
    return [f"{file}::{test}" for test in LONG_TESTS[file]] if file in LONG_TESTS else [file]


def beside_the_plan(name: str) -> list[str]:
    """The files of system tests outside the plan: in RACK_FOLDERS for RACK_TESTS, otherwise in all other folders."""
    files = _unplanned_files(project_root())
    return [str(file) for file in files if (file.parts[1] in RACK_FOLDERS) == (name == RACK_TESTS)]


@cache
def _unplanned_files(root: Path) -> Sequence[Path]:
    planned = chosen_tests([PLAN])
    return sorted(p.relative_to(root) for p in (root / "system_tests").rglob("*_test.py") if p not in planned)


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
