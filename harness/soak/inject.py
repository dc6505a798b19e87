"""Faults of a schedule, made on a cluster and healed."""

import contextlib
from collections.abc import Iterator
from contextlib import AbstractContextManager
from dataclasses import replace
from typing import Any

from harness.admin.topics import MIN_RACKS, MIN_REPLICAS, Topics
from harness.cluster.described_degrade import DEGRADE
from harness.common.wait import Pending, pause, wait_for
from harness.faults.disk import disk_full
from harness.faults.file_system import disk_failed, disk_filled, disk_hung, disk_slowed, flushes_hung
from harness.faults.network import cut, delay, disconnected, isolated, slowed, staggered_cut
from harness.faults.new_disk import disk_replaced
from harness.faults.partitions import leaders_moved, replica_removed, replicas_moved
from harness.faults.power import power_cut
from harness.faults.process import nodes_down
from harness.faults.rolling import rolling_restart
from harness.faults.settings import changed
from harness.soak.blackout import blackout
from harness.soak.deletions import delete_behind_rack
from harness.soak.disks import cut_power_twice, is_mounted, known_start_failure_repaired, lose_rack, restore, run_low
from harness.soak.leaders import wait_for_leaders
from harness.soak.lost_records import damage_segment, roll_back_last_leader
from harness.soak.outage import outage
from harness.soak.place import FaultPlace
from harness.soak.relay import ENABLE, busiest_relay
from harness.soak.schedule import OUTAGES, ScheduledFault
from harness.soak.tombstones import outlast_tombstones
from harness.soak.unreplicated import pause_with_acks_1

_HARMLESS = ("message.max.bytes", 2_000_000)  # a default of the cluster that no record comes near
_AHEAD_SECONDS = 0.7  # shorter than a broker session, so that the paused followers can be elected
_SWITCH_SECONDS = 1.0  # fetchers read their settings twice a second


def act(place: FaultPlace, fault: ScheduledFault) -> None:
    """Makes one fault, lets it last, heals it, and waits until every replica is in sync.

    Raises RackspanError, or NeedsOperator if a partition stays without a leader: a soak never forces an election.
    """
    if place.bulk:
        place.bulk.burst()
    if fault.what in OUTAGES:
        outage(place, fault)
        return
    with known_start_failure_repaired(place):
        _inject(place, fault)
    wait_for_leaders(place)
    place.wait_in_sync()


def _inject(place: FaultPlace, fault: ScheduledFault) -> None:
    match fault.what:
        case "blackout":
            blackout(place, fault)
        case "power_cut_twice":
            cut_power_twice(place, fault, _target(place, fault))
        case "disk_low":
            run_low(place, fault, _target(place, fault))
        case "restore":
            restore(place, fault, _target(place, fault))
        case "delete_records":
            delete_behind_rack(place, fault)
        case "outlast_tombstones" | "roll_back_tombstones":
            outlast_tombstones(place, fault)
        case "roll_back":
            roll_back_last_leader(place, fault)
        case "delete_segment" | "cut_segment":
            damage_segment(place, fault)
        case "pause_with_acks_1":
            pause_with_acks_1(place, fault)
        case "lose_rack":
            lose_rack(place, fault)
        case "cut_behind_pause":
            _cut_behind_pause(place, fault)
        case "kill_ahead":
            _kill_ahead(place, fault)
        case "degrade":
            _degrade(place, fault)
        case "switch_relay":
            for _ in range(round(fault.seconds / _SWITCH_SECONDS)):
                with changed(place.cluster, "", ENABLE, "false", events=place.run):
                    pause(_SWITCH_SECONDS)
                pause(_SWITCH_SECONDS)
        case "roll_stop" | "roll_kill":
            how = fault.what.removeprefix("roll_")
            rolling_restart(place.cluster, how="stop" if how == "stop" else "kill", events=place.run)
        case _:
            with _made(place, fault):
                pause(fault.seconds)


def _made(place: FaultPlace, fault: ScheduledFault) -> AbstractContextManager[Any]:
    """A fault that holds for a while."""
    cluster, run = place.cluster, place.run
    name = f"{fault.what} {fault.whom}"
    match fault.what:
        case "kill" | "stop" | "pause":
            return nodes_down(cluster, _target(place, fault), how=fault.what, events=run, name=name)
        case "power_cut":
            return _cut(place, fault)
        case "replace_disk":
            return disk_replaced(cluster, _target(place, fault), events=run, name=name)
        case "lose_controller":
            return disk_replaced(cluster, _target(place, fault), events=run, name=name, controllers=True)
        case "disk_hang":
            return disk_hung(cluster, _target(place, fault), events=run, name=name)
        case "flush_hang":
            return flushes_hung(cluster, _target(place, fault), events=run, name=name)
        case "disk_slow":
            return disk_slowed(cluster, _target(place, fault), events=run, name=name)
        case "disk_error":
            return disk_failed(cluster, _target(place, fault), events=run, name=name)
        case "disk_full" if is_mounted(cluster):
            return disk_filled(cluster, _target(place, fault), events=run, name=name)
        case "disk_full":
            return disk_full(cluster, _target(place, fault), events=run, name=name)
        case "move_leaders":
            return leaders_moved(cluster, place.topic, events=run)
        case "reassign" if fault.whom == "relay":
            return replica_removed(cluster, place.topic, _target(place, fault), events=run)
        case "reassign":
            return replicas_moved(cluster, place.topic, fault.target, events=run)
        case "change_config":
            if fault.target:
                return changed(cluster, "", *_HARMLESS, events=run)
            return changed(cluster, place.topic, MIN_REPLICAS, place.min_replicas + 1, events=run)
        case "cut" | "cut_one_way":
            return cut(cluster, fault.target, fault.other or None, one_way=fault.what == "cut_one_way", events=run)
        case "delay":
            return delay(cluster, fault.target, fault.other, fault.much, events=run)
        case "loss":
            now = cluster.links.state.link(fault.target, fault.other)
            return delay(cluster, fault.target, fault.other, now.rtt, jitter=now.jitter, loss=fault.much, events=run)
        case "stagger":
            return staggered_cut(cluster, fault.target, gap=fault.much, events=run)
        case "slow":
            return slowed(cluster, _target(place, fault), fault.much, events=run)
        case "isolate":
            return isolated(cluster, _target(place, fault), events=run)
        case "disconnect":
            return disconnected(cluster, _target(place, fault), events=run)
    raise ValueError(fault.what)


def _target(place: FaultPlace, fault: ScheduledFault) -> str:
    """The target of a fault, as targets are written; a role is used once a node has it."""
    if fault.whom == "relay":
        return busiest_relay(place.cluster, fault.target)
    if fault.target:
        return f"rack:{fault.target}" if fault.whom == "rack" else fault.target
    if fault.whom == "all":
        return "brokers"
    role = "controller" if fault.whom == "controller" else f"leader:{place.topic}-0"
    wait_for(f"a node to be {role}", lambda: bool(place.cluster.select(role)), 60)
    return role


def _cut(place: FaultPlace, fault: ScheduledFault) -> AbstractContextManager[list[str]]:
    name = f"rack_power_cut {fault.target}" if fault.whom == "rack" else f"power_cut {fault.whom}"
    # One rack may lose data, so a simulated cut takes as much as it can.
    return power_cut(
        place.cluster, _target(place, fault), tail=fault.tail, events=place.run, name=name, flushed_too=True
    )


def _cut_behind_pause(place: FaultPlace, fault: ScheduledFault) -> None:
    """One rack falls out of the in-sync replicas, another loses its power, the first comes back, then the second."""
    with contextlib.ExitStack() as cut_off:
        with paused_out(place, fault.other):
            pause(fault.seconds)
            cut_off.enter_context(_cut(place, fault))
        pause(fault.seconds)


def _kill_ahead(place: FaultPlace, fault: ScheduledFault) -> None:
    """A rack is killed with records that its paused followers lack. A leader that acknowledged them has lost them."""
    cluster, run = place.cluster, place.run
    others = [n.name for n in cluster.select("brokers") if n.node.rack != fault.target]
    with contextlib.ExitStack() as killed:
        with nodes_down(cluster, others, how="pause", events=run, name="pause followers"):
            pause(_AHEAD_SECONDS)
            killed.enter_context(nodes_down(cluster, f"rack:{fault.target}", events=run, name="kill rack"))
        pause(fault.seconds)


@contextlib.contextmanager
def paused_out(place: FaultPlace, rack: str) -> Iterator[None]:
    """Pauses a rack until none of its brokers is in sync any more; they continue at the end of the block."""
    nodes = [n.name for n in place.cluster.select(f"rack:{rack}")]
    with nodes_down(place.cluster, nodes, how="pause", events=place.run, name=f"pause rack {rack}"):
        _wait_out_of_sync(place, rack)
        yield


def _wait_out_of_sync(place: FaultPlace, rack: str) -> None:
    ids = {n.node.id for n in place.cluster.select(f"rack:{rack}")}

    def probe() -> bool | Pending:
        mine = [p for p in place.cluster.view().partitions if p.topic == place.topic]
        late = [f"{p.partition}: {p.isr}" for p in mine if ids & set(p.isr)]
        return Pending("; ".join(late)) if late else True

    wait_for(f"rack {rack} to be out of sync", probe, 60)


def _degrade(place: FaultPlace, fault: ScheduledFault) -> None:
    """Leaves one rack in sync, the power of another cut, and lets writes continue there by a degrade, before and after
    its brokers are killed. With a torn tail it ends before the racks return.
    """
    cluster, run = place.cluster, place.run
    racks = {n.rack for n in cluster.plan.brokers} - {fault.target, fault.other}
    cut_off = replace(fault, target=fault.other)
    with contextlib.ExitStack() as lowered, contextlib.ExitStack() as down:
        down.enter_context(_cut(place, cut_off))
        for rack in sorted(racks):
            down.enter_context(paused_out(place, rack))
        _wait_out_of_sync(place, fault.other)
        lowered.enter_context(_degraded(place, fault.target))
        pause(fault.seconds)
        led = [
            f"{p.topic}-{p.partition}" for p in cluster.view().partitions if p.topic == place.topic and p.leader >= 0
        ]
        with nodes_down(cluster, f"rack:{fault.target}", how="kill", events=run, name=f"kill rack {fault.target}"):
            pause(1)
        wait_for_leaders(place, led)  # a degraded rack recovers from a crash without the other racks
        pause(fault.seconds)
        if fault.tail == "torn":
            lowered.close()


@contextlib.contextmanager
def _degraded(place: FaultPlace, rack: str) -> Iterator[None]:
    """One in-sync replica in one rack suffices for the time of a block, by the brokers of that rack."""
    place.cluster.backend.enter()
    brokers = place.cluster.select(f"rack:{rack}")
    topics = Topics(",".join(n.node.endpoint for n in brokers), place.run)
    before = topics.own(place.topic, MIN_RACKS)
    topics.set(place.topic, MIN_REPLICAS, 1)
    topics.set(place.topic, DEGRADE, f"to=1,for=1h,reason=rack {rack} only")
    _wait_for_racks(topics, place.topic, "1")
    try:
        yield
    finally:
        topics.unset(place.topic, DEGRADE)
        _wait_for_racks(topics, place.topic, before)
        topics.set(place.topic, MIN_REPLICAS, place.min_replicas)


def _wait_for_racks(topics: Topics, topic: str, racks: str | None) -> None:
    def there() -> bool | Pending:
        now = topics.own(topic, MIN_RACKS)
        return now == racks or Pending(f"it is {now}")

    wait_for(f"{MIN_RACKS} of {topic} to be {racks}", there, 60)
