"""The settings that the scorecard tries. None that a search tries weakens a guarantee. Pure."""

import math
from collections.abc import Callable

from harness.benchmark.scorecard.loads import Load
from harness.benchmark.search import MARGIN, Found, Settings, Step
from harness.spec.profiles import FAST_FAILOVER, short_sessions

FETCHERS = "num.replica.fetchers"
RELAY = "replica.fetch.relay.enable"
# The settings of a topic with which a variant turns its flush off or on.
NO_FLUSH, EACH_FLUSH = {"flush.before.ack": "false"}, {"flush.messages": "1"}
OF_TOPICS = (*NO_FLUSH, *EACH_FLUSH)
# Brokers read these only at their start, so a variant with them runs on a cluster of its own.
RETRIES = {"add.partitions.to.txn.retry.backoff.ms": "5", "add.partitions.to.txn.retry.backoff.max.ms": "2000"}
_QUORUM_TIMEOUTS = {name: value for name, value in FAST_FAILOVER.items() if name.startswith("controller.quorum.")}
# The last is used if no trial succeeds with the others.
SESSIONS = tuple(short_sessions(ms) | _QUORUM_TIMEOUTS for ms in (1000, 500, 2000))
_IN_FLIGHT, _LINGER, _BATCH = "max.in.flight.requests.per.connection", "linger.ms", "batch.size"
_BACKOFF = "retry.backoff.ms"
_DEFAULT_BUFFER = {"buffer.memory": str(32 << 20)}  # the closed loop has less

ONE_IN_FLIGHT = {_IN_FLIGHT: "1"}
NARROW_BATCHES = {_BATCH: "131072"}
_LARGE_BATCHES = {_BATCH: "262144"} | _DEFAULT_BUFFER
# By load, the settings that both distributions run without a search: the defaults, the winners of either side's
# earlier searches, and a linger.ms that trades latency for fewer requests. The first is used for the warm-up.
KNOWN: dict[str, list[Settings]] = {
    "no-delay": [{}],
    "peak-no-delay": [_LARGE_BATCHES],
    "near": [{}, {_LINGER: "0"}, ONE_IN_FLIGHT | {_LINGER: "0"}],
    "ordinary": [{}, ONE_IN_FLIGHT, {_LINGER: "25"}],
    "peak": [_LARGE_BATCHES, {_BATCH: "65536"} | _DEFAULT_BUFFER, {}],
    "events": [{}, ONE_IN_FLIGHT, {_LINGER: "20"}, {_LINGER: "50"}],
}
BEST_TRANSACTION = RETRIES | {_BACKOFF: "20", FETCHERS: "8"}
# The best first. A trial fails if its session is so short that a healthy broker is fenced.
BEST_SESSIONS = (SESSIONS[1], SESSIONS[0], SESSIONS[2])


def steps(load: Load, distribution: str) -> list[Step]:
    """Both distributions try the same client settings, and stock Kafka also broker settings."""
    if load.tuned_for is None:
        return []
    if distribution != "stock":
        return _of_clients(load)
    retries: list[Step] = [[RETRIES]] if load.jobs or load.copied_to else []
    return [*retries, *_of_clients(load), [{FETCHERS: "8"}, {FETCHERS: "2"}]]


def _of_clients(load: Load) -> list[Step]:
    # A little more than a round trip, so that requests do not queue on a connection.
    round_trip = {_LINGER: str(math.ceil(1.25 * load.rtt_ms))}
    match load.tuned_for:
        case "latency":
            alone = {_IN_FLIGHT: "1"}
            pacing = [alone, {_IN_FLIGHT: "2"}, round_trip, {_LINGER: "0"}, alone | {_LINGER: "0"}]
            # The load may not linger in the first place.
            return [pacing if load.produce and load.produce.linger_ms else pacing[:3], [{_BATCH: "131072"}]]
        case "throughput":
            batches = [{_BATCH: str(size)} | _DEFAULT_BUFFER for size in (262_144, 65_536, 1_000_000)]
            return [batches, [{_LINGER: "25"}, {_IN_FLIGHT: "1"}]]
        case "commits":
            return [[{_BACKOFF: "5"}, {_BACKOFF: "20"}], [{_LINGER: "0"}]]
        case _:
            return [[{"commit.interval.ms": "10"}], [{_BACKOFF: "5"}], [{f"producer.{_LINGER}": "0"}]]


def challenged(found: Found, rival: Settings, cost: Callable[[dict[str, str]], float]) -> Found:
    """The search after it has also tried the rival's client settings, beside its own best broker settings."""
    own = of_clients(found.settings)
    settings = {name: value for name, value in found.settings.items() if name not in own} | of_clients(rival)
    if any(tried == settings for tried, _ in found.tries):
        return found
    best, new = next(each for tried, each in found.tries if tried == found.settings), cost(settings)
    return Found(settings if new < (1 - MARGIN) * best else found.settings, [*found.tries, (settings, new)])


def as_one(all_steps: list[Step]) -> list[Step]:
    """A single alternative, made of the first of each step."""
    return [[{name: value for step in all_steps for name, value in step[0].items()}]] if all_steps else []


def of_clients(settings: Settings) -> dict[str, str]:
    """The settings without those of brokers and topics."""
    return {name: value for name, value in settings.items() if name not in (FETCHERS, RELAY, *RETRIES, *OF_TOPICS)}
