"""A campaign: a control of the baseline against itself, and then draw after draw on the candidate and the baseline."""

from collections.abc import Sequence
from contextlib import ExitStack, closing, suppress
from pathlib import Path

from harness.admin.topics import MIN_RACKS, MIN_REPLICAS
from harness.common.errors import RackspanError
from harness.common.own_files import require_own
from harness.common.progress import Progress
from harness.distribution.locate import find
from harness.soak.checker_process import CheckerProcess
from harness.soak.differential.draws import WARM_UP, Draw
from harness.soak.differential.limits import PUBLISHED, Limit
from harness.soak.differential.margins import compare, controlled
from harness.soak.differential.measures import measure
from harness.soak.differential.results import SIGNATURES, Attempt, Campaign, Control, Outcome, Played
from harness.soak.differential.sides import Side, play_on_all, running_side
from harness.soak.differential.workload import USER
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.rackspan_level import FEATURE, at_level, formatted_level

_BROKER = {
    MIN_REPLICAS: 2,
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "ssl.cipher.suites": "TLS_CHACHA20_POLY1305_SHA256",  # AES is five times slower in a JVM that starts quickly
    # With more, chance would decide on each side which small client waits for the encryption of bulk records.
    "listener.name.secure.num.network.threads": 1,
    "log.cleaner.backoff.ms": 2000,
    "log.segment.delete.delay.ms": 5000,
    # Level 3 leaves these two to the kernel. Both sides set them, because the first also applies to consumers.
    "socket.send.buffer.bytes": -1,
    "replica.socket.receive.buffer.bytes": -1,
}
_FLUSH = "flush.before.ack"
# Leader balancing would come at a different time on each side.
_SETTINGS = {"auto.leader.rebalance.enable": False}


def spec_of(name: str, distribution: str, level: int | None = None) -> ClusterSpec:
    """Three racks with Kafka's timeouts. Topics require two replicas, and two racks if the distribution can.

    Stock Kafka does not flush, so Rackspan opts out unless `level` asks for the flush.
    """
    build = find(distribution)
    racks = {MIN_RACKS: 2} if build.kind == "rackspan" else {}
    unflushed = {_FLUSH: "false"} if level is None and formatted_level({}, build.patches) >= 4 else {}
    return parse(
        {
            "name": name,
            "distribution": distribution,
            "racks": "q:0,a:1,b:1,c:1",
            "controllers": 1,
            "backend": "netns",
            "profile": "kafka-defaults",
            "metrics": False,
            "users": [USER],
            "settings": _SETTINGS,
            "broker": _BROKER | racks | unflushed,
            **(at_level(level) if level else {}),
        }
    )


def settings_of(spec: ClusterSpec) -> dict[str, str]:
    """The settings of a side's brokers. A control is valid only for those with which it was played."""
    return spec.settings | spec.broker


def limits_of(candidate: ClusterSpec, baseline: ClusterSpec) -> Sequence[Limit]:
    """The published limits are costs of level 3 compared with stock Kafka, and allow nothing in another comparison."""
    has_level_3 = MIN_RACKS in candidate.broker and candidate.features.get(FEATURE, 3) >= 3
    return PUBLISHED if has_level_3 and MIN_RACKS not in baseline.broker else ()


def run_campaign(
    runs: Path,
    out: Path,
    candidate: ClusterSpec,
    baseline: ClusterSpec,
    draws: Sequence[Draw],
    progress: Progress,
    control: Control | None = None,
) -> Campaign:
    """Plays a control unless one is given, and then the draws. Rewrites the files in `out` after each draw.

    Raises RackspanError.
    """
    require_own(out, SIGNATURES)
    builds = build_of(candidate), build_of(baseline)
    campaign = Campaign(draws[0].seed, *builds, len(draws), [], control or Control(), settings_of(baseline))
    # Each draw reads the whole metadata log, which many partitions make long.
    # Weak writes hold early failover back, acks=0 for minutes, which would hide its false alarms in later draws.
    ordered = sorted(draws, key=lambda d: ("0" in d.weak_acks, "1" in d.weak_acks, max(d.partitions, 12)))
    limits = limits_of(candidate, baseline)
    with CheckerProcess(out) as checker:
        campaign.write(out)
        twin = baseline.model_copy(update={"name": f"{baseline.name}-2"})
        with closing(_Pair((twin, baseline), runs, checker, progress)) as pair:
            wanted = [] if control else controlled(ordered)
            for place, draw in enumerate(wanted, 1):
                attempt = pair.play(draw, f"control of draw {draw.number} ({place} of {len(wanted)})")
                campaign.control.attempts[draw] = attempt
                campaign.write(out)
                for problem in attempt.problems():
                    progress.note(f"control of draw {draw.number}: {problem}")
                if not attempt.is_complete:  # a broker may be down, or a fault still in force
                    pair.close()
        with closing(_Pair((candidate, baseline), runs, checker, progress)) as pair:
            for draw in ordered:
                _decide(campaign, pair, Outcome(draw, [], campaign.control.noise, limits), out)
                for line in (*campaign.outcomes[-1].details(), campaign.outcomes[-1].verdict):
                    progress.note(f"draw {draw.number}: {line}")
    return campaign


class _Pair:
    """The two clusters, which start with the first draw after they were closed."""

    def __init__(self, specs: Sequence[ClusterSpec], runs: Path, checker: CheckerProcess, progress: Progress) -> None:
        self._specs, self._runs, self._checker, self._progress = specs, runs, checker, progress
        self._clusters = ExitStack()
        self._sides: list[Side] = []
        self._last_draw = WARM_UP

    def play(self, draw: Draw, label: str) -> Attempt:
        """If new clusters have a problem in their warm-up, that is the result."""
        if not self._sides and (warm_up := self._start()).problems():
            return warm_up
        with self._progress.step(f"{label}: {draw}"):
            return Attempt(*self._play(draw))

    def _start(self) -> Attempt:
        for spec in self._specs:
            self._sides.append(self._clusters.enter_context(running_side(spec, self._runs, self._progress)))
        with self._progress.step("both clusters warmed up"):
            return Attempt(*map(_judge_warm_up, self._play(WARM_UP)))

    def _play(self, draw: Draw) -> list[Played]:
        self._last_draw = draw
        results = play_on_all([side.pipe for side in self._sides], draw)
        return [_evaluate(self._checker, draw, result) for result in results]

    def keep_logs(self) -> None:
        """Copies the nodes' logs into the latest run folders, because they are removed with the clusters."""
        for side in self._sides:
            for run in sorted(self._runs.glob(f"*-draw-{self._last_draw.number}-{side.cluster.name}"))[-1:]:
                for node in side.cluster.select("all"):
                    with suppress(RackspanError):  # the verdict matters more
                        node.host.fetch(node.logs_dir, str(run / "logs" / node.name))

    def close(self) -> None:
        self._sides = []
        self._clusters.close()


def _decide(campaign: Campaign, pair: _Pair, outcome: Outcome, out: Path) -> None:
    draw = outcome.draw
    campaign.outcomes.append(outcome)
    while not outcome.attempts or outcome.needs_repeat:
        label = f"{'repeat of ' * len(outcome.attempts)}draw {draw.number}"
        attempt = pair.play(draw, f"{label} ({len(campaign.outcomes)} of {campaign.planned})")
        outcome.attempts.append(attempt)
        campaign.write(out)
        if not outcome.passes:
            pair.keep_logs()
        # Brokers adapt to what they have seen, so a repeat on the same ones would hide what they did the first time.
        if outcome.needs_repeat or not attempt.is_complete:
            pair.close()


def _evaluate(checker: CheckerProcess, draw: Draw, result: Path | str) -> Played:
    if isinstance(result, str):
        return Played(failure=result)
    verdict = checker.verdict(result)
    unchecked = verdict["unread"][:5] if verdict["totals"]["acknowledged"] else ["no record was acknowledged"]
    return Played(result.name, measure(result, draw, verdict), unchecked=tuple(unchecked))


def _judge_warm_up(played: Played) -> Played:
    """Keeps only what needs no comparison with the other side: failures, loss, anomalies and unchecked data."""
    problem = played.failure or "; ".join(map(str, compare(WARM_UP, played.figures, {})))
    unchecked = tuple(f"in the warm-up, {text}" for text in played.unchecked)
    return Played(played.run, failure=problem and f"the warm-up failed: {problem}", unchecked=unchecked)


def build_of(spec: ClusterSpec) -> str:
    """The version, digest and feature levels, which name a side in the results."""
    distribution = find(spec.distribution)
    details = [distribution.digest, *(f"{name}={level}" for name, level in spec.features.items())]
    return f"{distribution.version} ({', '.join(details)})"
