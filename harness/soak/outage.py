"""Outages of several racks in a row, with a lost disk or a changed minimum, and the recovery from them.

`harness.soak.schedule` draws them so that every acknowledged record must survive, and so that no operator is needed.
"""

from harness.common.wait import pause
from harness.faults.base import fault as recorded
from harness.faults.new_disk import replace_disk
from harness.faults.power import lose_unflushed
from harness.faults.process import heal
from harness.soak.disks import known_start_failure_repaired
from harness.soak.leaders import wait_for_leaders
from harness.soak.minimums import Minimums
from harness.soak.place import FaultPlace
from harness.soak.schedule import ScheduledFault
from harness.spec.links import milliseconds


def outage(place: FaultPlace, fault: ScheduledFault) -> None:
    """Kills the brokers of the racks in order, starts one rack, then the others, and waits for the leaders.

    A minimum changes just before the last rack is killed (`outage`) or while only the first rack is back (`recovery`).
    Raises RackspanError, or NeedsOperator if a partition stays without a leader.
    """
    cluster = place.cluster
    racks = fault.order.split(",")
    controllers = [n.name for n in cluster.plan.controllers] if fault.what == "kill_cluster" else []
    nodes = [name for rack in racks for name in _brokers(place, rack)] + controllers
    minimums = Minimums(place, fault)
    with (
        known_start_failure_repaired(place),
        recorded(fault.kind, lambda: None, lambda: heal(cluster, nodes), place.run, {"nodes": nodes, "how": "kill"}),
    ):
        gap = milliseconds(fault.much) / 1000
        for rack in racks[:-1]:
            _kill(place, _brokers(place, rack))
            pause(gap)
        if minimums.change_in_outage():
            pause(gap)
        _kill(place, _brokers(place, racks[-1]) + controllers)
        _lose_data(place, fault)
        pause(fault.seconds)
        minimums.wait_for_expiry()
        first = controllers + _brokers(place, fault.other)
        place.run.event("fault", "started", "point", {"nodes": first})
        cluster.start(first)
        if minimums.change_in_recovery():
            minimums.wait_for_expiry()
        pause(gap)
    wait_for_leaders(place)
    place.wait_in_sync()
    minimums.put_back()


def _brokers(place: FaultPlace, rack: str) -> list[str]:
    return [n.name for n in place.cluster.plan.brokers if n.rack == rack]


def _kill(place: FaultPlace, names: list[str]) -> None:
    place.run.event("fault", "killed", "point", {"nodes": names})
    place.cluster.kill(names)


def _lose_data(place: FaultPlace, fault: ScheduledFault) -> None:
    if not fault.loses:
        return
    names = _brokers(place, fault.target)
    for node in place.cluster.select(names):
        if fault.loses == "disk":
            replace_disk(node)
        else:
            lose_unflushed(node, fault.tail, flushed_too=True)
    place.run.event("fault", "data lost", "point", {"nodes": names, "loses": fault.loses})
