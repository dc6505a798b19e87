"""A campaign: draw after draw on two clusters that are started once."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

from harness.admin.topics import MIN_RACKS, MIN_REPLICAS
from harness.common.errors import RackspanError
from harness.common.own_files import require_own
from harness.common.progress import Progress
from harness.differential.draws import Draw
from harness.differential.measures import measure
from harness.differential.results import OK, SIGNATURES, Attempt, Campaign, Outcome, Played
from harness.differential.sides import Side, play_on_all, running_side
from harness.differential.workload import USER
from harness.distribution.locate import find
from harness.soak.checker_process import CheckerProcess
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.rackspan_level import at_level

_BROKER = {
    MIN_REPLICAS: 2,
    "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "ssl.cipher.suites": "TLS_CHACHA20_POLY1305_SHA256",  # AES is five times slower in a JVM that starts quickly
    "log.cleaner.backoff.ms": 2000,
    "log.segment.delete.delay.ms": 5000,
}
# Leader balancing would come at a different time on each side.
_SETTINGS = {"auto.leader.rebalance.enable": False}


def spec_of(name: str, distribution: str, level: int | None = None) -> ClusterSpec:
    """Three racks with Kafka's timeouts. Topics require two replicas, and two racks if the distribution can."""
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
            "broker": _BROKER | ({MIN_RACKS: 2} if find(distribution).patches else {}),
            **(at_level(level) if level else {}),
        }
    )


def run_campaign(
    runs: Path, out: Path, candidate: ClusterSpec, baseline: ClusterSpec, draws: Sequence[Draw], progress: Progress
) -> Campaign:
    """Plays the draws, and rewrites the files in `out` after each. Raises RackspanError."""
    require_own(out, SIGNATURES)
    campaign = Campaign(draws[0].seed, _build(candidate), _build(baseline), len(draws))
    sides: list[Side] = []
    with CheckerProcess(out) as checker, ExitStack() as clusters:
        campaign.write(out)
        # Each draw reads the whole metadata log, which many partitions make long.
        for draw in sorted(draws, key=lambda draw: max(draw.partitions, 12)):
            sides = sides or [clusters.enter_context(running_side(s, runs, progress)) for s in (candidate, baseline)]
            outcome = Outcome(draw, [])
            campaign.outcomes.append(outcome)
            while not outcome.attempts or outcome.needs_repeat:
                with progress.step(f"draw {draw.number} ({len(campaign.outcomes)} of {len(draws)}): {draw}"):
                    results = play_on_all([side.pipe for side in sides], draw)
                    outcome.attempts.append(Attempt(*(_evaluate(checker, draw, result) for result in results)))
                campaign.write(out)
            for line in (*outcome.details(), outcome.verdict):
                progress.note(f"draw {draw.number}: {line}")
            for side in sides if outcome.verdict != OK else ():
                _keep_logs(side, runs, draw)
            if not outcome.attempts[-1].is_complete:  # a broker may be down, or a fault still in force
                clusters.close()
                sides = []
    return campaign


def _evaluate(checker: CheckerProcess, draw: Draw, result: Path | str) -> Played:
    if isinstance(result, str):
        return Played(failure=result)
    verdict = checker.verdict(result)
    unchecked = verdict["unread"][:5] if verdict["totals"]["acknowledged"] else ["no record was acknowledged"]
    return Played(result.name, measure(result, draw, verdict), unchecked=tuple(unchecked))


def _keep_logs(side: Side, runs: Path, draw: Draw) -> None:
    """Copies the nodes' logs into the draw's last run folder, because they are removed with the cluster."""
    for run in sorted(runs.glob(f"*-draw-{draw.number}-{side.cluster.name}"))[-1:]:
        for node in side.cluster.select("all"):
            with suppress(RackspanError):  # the verdict matters more
                node.host.fetch(node.logs_dir, str(run / "logs" / node.name))


def _build(spec: ClusterSpec) -> str:
    distribution = find(spec.distribution)
    details = [distribution.digest, *(f"{name}={level}" for name, level in spec.features.items())]
    return f"{distribution.version} ({', '.join(details)})"
