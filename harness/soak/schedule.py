"""Schedule of the faults of a cycle: drawn from a seed, which replays them. Pure."""

import difflib
import random
from collections.abc import Collection, Sequence
from dataclasses import asdict, dataclass
from typing import Any, Literal

from harness.common.errors import environment_error, usage_error
from harness.recording.log_files import Tail

What = Literal[
    "kill",
    "stop",
    "pause",
    "power_cut",
    "cut_behind_pause",
    "disk_full",
    "roll_stop",
    "roll_kill",
    "move_leaders",
    "reassign",
    "change_config",
    "degrade",
    "cut",
    "cut_one_way",
    "delay",
    "loss",
    "disconnect",
    "stagger",
    "slow",
    "replace_disk",
    "kill_racks",
    "kill_racks_lose_data",
    "kill_cluster",
    "minimum_lowered",
    "minimum_raised",
    "minimum_degraded",
    "minimum_restored",
    "minimum_expired",
    "disk_hang",
    "disk_error",
    "power_cut_twice",
    "lose_controller",
    "lose_rack",
    "disk_slow",
    "disk_low",
    "restore",
    "delete_records",
    "outlast_tombstones",
    "roll_back_tombstones",
    "roll_back",
    "delete_segment",
    "cut_segment",
    "pause_with_acks_1",
    "switch_relay",
    "isolate",
    "blackout",
    "flush_hang",
    "kill_ahead",  # never drawn; only a script has it
]
Whom = Literal["node", "rack", "pair", "leader", "controller", "all", "outage", "recovery", "relay"]
Loses = Literal["", "disk", "unflushed"]
Kind = tuple[What, Whom]

# How often each is drawn as the second fault of a cycle, by weight. A power cut is what racks are for.
_WEIGHTS: dict[Kind, int] = {
    ("kill", "node"): 2,
    ("kill", "rack"): 2,
    ("kill", "leader"): 2,
    ("kill", "controller"): 1,
    ("stop", "node"): 1,
    ("stop", "rack"): 1,
    ("pause", "node"): 1,
    ("pause", "rack"): 2,
    ("pause", "leader"): 2,
    ("pause", "controller"): 1,
    ("power_cut", "node"): 2,
    ("power_cut", "rack"): 4,
    ("power_cut", "leader"): 3,
    ("power_cut", "controller"): 1,
    ("cut_behind_pause", "rack"): 3,
    ("disk_full", "node"): 1,
    ("disk_full", "leader"): 1,
    ("roll_stop", "all"): 1,
    ("roll_kill", "all"): 1,
    ("move_leaders", "all"): 1,
    ("reassign", "rack"): 1,
    ("change_config", "all"): 1,
    ("degrade", "rack"): 2,
}
_NETWORK: dict[Kind, int] = {
    ("cut", "rack"): 3,
    ("cut", "pair"): 2,
    ("cut_one_way", "rack"): 2,
    ("delay", "pair"): 1,
    ("loss", "pair"): 1,
    ("disconnect", "leader"): 1,
    ("stagger", "rack"): 2,
    ("slow", "leader"): 1,
}
MINIMUMS: tuple[What, ...] = (
    "minimum_lowered",
    "minimum_raised",
    "minimum_degraded",
    "minimum_restored",
    "minimum_expired",
)
OUTAGES: tuple[What, ...] = ("kill_racks", "kill_racks_lose_data", "kill_cluster", *MINIMUMS)
TOMBSTONES: tuple[What, ...] = ("outlast_tombstones", "roll_back_tombstones")
_SEGMENTS: tuple[What, ...] = ("delete_segment", "cut_segment")
_RECOVERY: dict[Kind, int] = {
    ("replace_disk", "rack"): 2,
    ("replace_disk", "leader"): 3,
    ("kill_racks", "all"): 3,
    ("kill_racks_lose_data", "all"): 6,
    ("kill_cluster", "all"): 2,
    ("delete_records", "rack"): 2,
    **{(what, "rack"): 2 for what in TOMBSTONES},
    ("roll_back", "rack"): 3,
    **{(what, "node"): 3 for what in _SEGMENTS},
    ("pause_with_acks_1", "rack"): 2,
    **{(what, "outage"): 2 for what in MINIMUMS},
    **{(what, "recovery"): 2 for what in MINIMUMS},
}
RECOVERY: tuple[Kind, ...] = tuple(_RECOVERY)  # every backend has these too
EVERYWHERE: tuple[Kind, ...] = tuple(_WEIGHTS)
NETWORK: tuple[Kind, ...] = tuple(_NETWORK)
_NEEDS: dict[What, str] = {"delay": "delay", "loss": "delay", "slow": "slow"}  # of a backend; the others need cut

_DISKS: dict[Kind, int] = {
    ("disk_hang", "leader"): 4,
    ("disk_hang", "node"): 4,
    ("disk_hang", "controller"): 2,
    ("disk_hang", "all"): 4,
    ("disk_slow", "leader"): 2,
    ("disk_low", "leader"): 3,
    ("disk_low", "node"): 3,
    ("disk_low", "all"): 4,
    ("restore", "leader"): 3,
    ("disk_error", "node"): 4,
    ("disk_error", "controller"): 2,
    ("power_cut_twice", "rack"): 4,
    ("lose_controller", "controller"): 3,
    ("lose_rack", "rack"): 3,
    ("lose_rack", "all"): 2,
    ("blackout", "all"): 5,
    ("blackout", "rack"): 5,
    ("flush_hang", "leader"): 3,
    ("flush_hang", "node"): 2,
    ("flush_hang", "all"): 2,
}
DISKS: tuple[Kind, ...] = tuple(_DISKS)
# The requirements of these faults, in the words that tell a user how to meet them.
MOUNTED = "--disks ext4,xfs as root"
FLUSHING = "--disks ext4,xfs at level 4, on a machine with /dev/fuse"
QUORUM = "--controllers 3"
RACK_WITH_CONTROLLER = "--controllers 3 with one of them in a rack of brokers"
_DISK_NEEDS: dict[What, str] = {
    "disk_hang": MOUNTED,
    "disk_slow": MOUNTED,
    "disk_low": MOUNTED,
    "restore": MOUNTED,
    "disk_error": MOUNTED,
    "power_cut_twice": MOUNTED,
    "blackout": FLUSHING,
    "flush_hang": FLUSHING,
    "lose_controller": QUORUM,
    "lose_rack": RACK_WITH_CONTROLLER,
}
EMULATED: tuple[What, ...] = tuple(what for what, need in _DISK_NEEDS.items() if need == FLUSHING)
_SNAPSHOTS: tuple[What, ...] = ("restore", "roll_back", *TOMBSTONES)  # They know only one log directory.

_RELAY: dict[Kind, int] = {
    ("switch_relay", "all"): 4,
    ("kill", "relay"): 3,
    ("pause", "relay"): 3,
    ("power_cut", "relay"): 3,
    ("replace_disk", "relay"): 2,
    ("reassign", "relay"): 2,
    ("isolate", "relay"): 3,
}
RELAY: tuple[Kind, ...] = tuple(_RELAY)
RELAY_ON = "--relay"
_KINDS = EVERYWHERE + NETWORK + RECOVERY + DISKS + RELAY

_TAILS: tuple[Tail, ...] = ("none", "torn", "zeros")
_LOSSES: tuple[Loses, ...] = ("disk", "disk", "unflushed")
_RESERVES_LEFT = ("110%", "80%", "30%")  # The load fills the disk, clients are rejected, or copying stops too.
_GAPS = ("0ms", "500ms", "3000ms")  # at once, before the controller fences a killed broker, and after that


@dataclass(frozen=True)
class ScheduledFault:
    """One fault: what is done to whom, for how many seconds.

    `target` is a rack or a node; "" is found when the time comes (the leader, the active controller). `other` is the
    second rack of a pair, the one that is paused while the target's power is cut, or the one whose power is cut before
    a degrade to the target. `much` is a delay, a gap, a loss or the free share of a disk's reserve, with its unit,
    or the place of a segment. The target of a relay's fault is its rack.

    An outage kills the racks of `order` ("b,a,c"), `much` apart, and starts rack `other` first. Rack `target` loses
    what `loses` says. With `replicas_too`, min.insync.replicas changes together with min.insync.racks.
    """

    what: What
    whom: Whom
    target: str
    seconds: float
    tail: Tail = "none"
    other: str = ""
    much: str = ""
    order: str = ""
    loses: Loses = ""
    replicas_too: bool = False

    @property
    def kind(self) -> str:
        """For counting."""
        return f"{self.what} {self.whom}"

    def plain(self) -> dict[str, Any]:
        """Plain data for JSON."""
        return asdict(self)


def kinds_of(text: str, can: Collection[str]) -> tuple[Kind, ...]:
    """The kinds that `kill,power_cut:rack` names; "" is all that a backend with these capabilities has, and `relay`
    all of those that need the relay.

    Raises RackspanError: exit code 2 for a kind that there is not, 4 for one that the backend cannot do.
    """
    possible = EVERYWHERE + tuple(k for k in NETWORK if _NEEDS.get(k[0], "cut") in can) + RECOVERY
    possible += tuple(k for k in DISKS if _DISK_NEEDS[k[0]] in can)
    possible += tuple(k for k in RELAY if RELAY_ON in can and (k[0] != "isolate" or "cut" in can))
    found: list[Kind] = []
    for part in filter(None, (p.strip().replace("-", "_") for p in text.split(","))):
        known = RELAY if part == "relay" else [k for k in _KINDS if part in (k[0], f"{k[0]}:{k[1]}")]
        if not known:
            raise _no_kind(part)
        if not any(k in possible for k in known):
            if known[0] in RELAY and RELAY_ON not in can:
                raise usage_error(f"cannot inject the fault {part}", observed="the relay is off", do=f"add {RELAY_ON}")
            if need := _DISK_NEEDS.get(known[0][0]):
                raise usage_error(
                    f"cannot inject the fault {part}", observed="this cluster lacks its disks", do=f"use {need}"
                )
            raise environment_error(
                f"this backend cannot inject the fault {part}",
                observed=f"the backend lacks: {', '.join(sorted({_NEEDS.get(k[0], 'cut') for k in known}))}",
                do="add --backend netns",
            )
        found += [k for k in known if k in possible]
    return tuple(dict.fromkeys(found)) or possible


def left_out(can: Collection[str]) -> list[str]:
    """Sentences on the disk faults that a cluster with these capabilities does not get."""
    missing = dict.fromkeys(need for need in _DISK_NEEDS.values() if need not in can)
    lines = [f"left out: {', '.join(w for w, n in _DISK_NEEDS.items() if n == need)} (use {need})" for need in missing]
    return lines if MOUNTED in can else [*lines, f"power cuts and full disks are simulated (use {MOUNTED})"]


def for_several_directories(kinds: Sequence[Kind], *, named: bool) -> tuple[tuple[Kind, ...], list[str]]:
    """The kinds that brokers with several log directories can have, and a sentence on the others.

    Raises RackspanError (exit code 2) if the user has `named` one of those.
    """
    others = ", ".join(dict.fromkeys(what for what, _ in kinds if what in _SNAPSHOTS))
    if others and named:
        raise usage_error(
            f"cannot inject {others}", observed="brokers have several directories", do="omit --directories"
        )
    return tuple(k for k in kinds if k[0] not in _SNAPSHOTS), [f"left out: {others} (omit --directories)"] * bool(
        others
    )


def without_degrades(kinds: Sequence[Kind]) -> tuple[Kind, ...]:
    """The kinds that a cluster can have whose topics require no racks, or that knows no degrades."""
    # Without a minimum of racks, elections are those of Apache Kafka, which may elect a broker that has lost its data.
    protected = ("degrade", "delete_records", "roll_back", "pause_with_acks_1", *TOMBSTONES, *_SEGMENTS, *OUTAGES)
    return tuple(kind for kind in kinds if kind[0] not in (*protected, *EMULATED) and kind != ("lose_rack", "all"))


def schedule(
    seed: int,
    cycle: int,
    racks: Sequence[str],
    brokers: Sequence[str],
    kinds: Sequence[Kind] = EVERYWHERE,
    per_cycle: int = 1,
) -> list[ScheduledFault]:
    """The faults of one cycle, counted from 1, one after another: a function of its arguments alone.

    The first `per_cycle` of each cycle go through all kinds in turn before one comes again; now and then there is one
    more, by weight.
    """
    begin = (cycle - 1) * per_cycle
    rng = random.Random(f"{seed}/{cycle}")
    drawn = [_in_turn(seed, number, kinds) for number in range(begin, begin + per_cycle)]
    if rng.random() < 0.5:
        weights = _WEIGHTS | _NETWORK | _RECOVERY | _DISKS | _RELAY
        drawn += rng.choices(list(kinds), weights=[weights[k] for k in kinds])
    return [_fault(rng, kind, racks, brokers) for kind in drawn]


def _in_turn(seed: int, number: int, kinds: Sequence[Kind]) -> Kind:
    """The kind at a place, counted from 0, of the seed's order, in which all kinds come before one comes again."""
    turn, place = divmod(number, len(kinds))
    deck = list(kinds)
    random.Random(f"{seed}/deck {turn}").shuffle(deck)  # seeded by a text: the same on every Python
    return deck[place]


def _fault(rng: random.Random, kind: Kind, racks: Sequence[str], brokers: Sequence[str]) -> ScheduledFault:
    what, whom = kind
    if what in OUTAGES:
        return _outage(rng, kind, racks, one_broker_each=len(brokers) == len(racks))
    seconds = round(rng.uniform(2.0, 5.0), 1)
    tail = rng.choice(_TAILS)
    rack, other = rng.sample(list(racks), 2)
    node, much = rng.choice(list(brokers)), round(rng.uniform(1.0, 10.0))
    default = rng.random() < 0.5
    target = {"rack": rack, "pair": rack, "relay": rack, "node": node}.get(whom, "")
    if what == "change_config" and default:
        target = "cluster"
    if what == "blackout":
        order = ",".join(rng.sample(list(racks), len(racks)))
        return ScheduledFault(what, whom, "", seconds, order=order, loses="disk" if whom == "rack" else "")
    if what in ("disk_hang", "disk_slow", "flush_hang"):  # on both sides of the 5 s after which a broker is fenced
        return ScheduledFault(what, whom, target, 2 * seconds)
    if what == "disk_low":
        return ScheduledFault(what, whom, target, 2 * seconds, much=rng.choice(_RESERVES_LEFT))
    if what == "power_cut_twice":
        return ScheduledFault(what, whom, target, seconds, much=f"{rng.randrange(2000, 9000)}ms")
    if what in _SEGMENTS:
        return ScheduledFault(what, whom, target, seconds, much=rng.choice(("oldest", "middle", "newest")))
    if what == "lose_rack":
        return ScheduledFault(what, whom, rack, seconds)
    return ScheduledFault(
        what,
        whom,
        target,
        seconds,
        tail=tail if what in ("power_cut", "cut_behind_pause", "degrade") else "none",
        other=other if whom == "pair" or what in ("cut_behind_pause", "degrade") else "",
        much=f"{3 * much}%" if what == "loss" else f"{20 * much}ms" if what in ("delay", "stagger", "slow") else "",
    )


def _outage(rng: random.Random, kind: Kind, racks: Sequence[str], *, one_broker_each: bool) -> ScheduledFault:
    """An outage in which at most one rack loses data, and never a rack that may have acknowledged records alone."""
    what, whom = kind
    count = rng.randint(2, len(racks)) if what in ("kill_racks", "kill_racks_lose_data") else len(racks)
    order = rng.sample(list(racks), count)
    replicas_too = what in MINIMUMS and rng.random() < 0.5
    lossless = what == "kill_racks" or (what != "kill_racks_lose_data" and rng.random() < 0.25)
    loses = "" if lossless else rng.choice(_LOSSES)
    lowered_before_last_kill = what == "minimum_restored" or (whom == "outage" and what != "minimum_raised")
    last_may_write_alone = lowered_before_last_kill and (replicas_too or not one_broker_each)
    # The last rack has the last leaders, so the loss of its data is drawn most often.
    candidates = order[:-1] if last_may_write_alone else [*order, order[-1], order[-1]]
    target = rng.choice(candidates) if loses else ""
    return ScheduledFault(
        what,
        whom,
        target,
        round(rng.uniform(0.5, 3.0), 1),
        tail=rng.choice(_TAILS) if loses == "unflushed" else "none",
        other=rng.choice(order),
        much=rng.choice(_GAPS),
        order=",".join(order),
        loses=loses,
        replicas_too=replicas_too,
    )


def _no_kind(part: str) -> Exception:
    names = list(dict.fromkeys(k[0] for k in _KINDS))
    near = difflib.get_close_matches(part, names, 1)
    return usage_error(
        f"fault {part!r} not found",
        observed=f"did you mean {near[0]}?" if near else f"faults: {', '.join(names)}",
        do="choose from the known faults, as in --faults kill,power_cut:rack",
    )
