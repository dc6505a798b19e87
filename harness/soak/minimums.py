"""Changes of min.insync.racks and min.insync.replicas of a cycle's topic during an outage or a recovery."""

from collections.abc import Callable
from time import monotonic

from harness.admin.topics import MIN_RACKS, MIN_REPLICAS, Topics
from harness.cluster.cluster_view import settings
from harness.cluster.described_degrade import DEGRADE
from harness.common.wait import Pending, pause, wait_for
from harness.soak.place import FaultPlace
from harness.soak.schedule import MINIMUMS, ScheduledFault

_REQUEST_SECONDS = 5.0  # short, because the client may choose a broker that was just killed
_EXPIRY_CHECK_SECONDS = 2.0  # the interval at which the controller ends expired degrades
_SHORT_DEGRADE_SECONDS = {"outage": 5, "recovery": 1}


class Minimums:
    """The setting changes of one fault; there are none unless it is of a `minimum_` kind. Methods raise WaitTimeout."""

    def __init__(self, place: FaultPlace, fault: ScheduledFault) -> None:
        self._place = place
        self._fault = fault
        self._changes = fault.what in MINIMUMS
        self._racks_before = self._request(lambda t: t.own(place.topic, MIN_RACKS)) if self._changes else None
        self._expired_at = 0.0

    def change_in_outage(self) -> bool:
        """Makes the changes that are due while the last rack still runs; true if there were any."""
        if self._fault.what == "minimum_restored":
            self._degrade("1h")
            pause(1)
        elif self._fault.whom != "outage":
            return False
        if self._fault.whom == "outage":
            self._change()
        return True

    def change_in_recovery(self) -> bool:
        """Makes the changes that are due while only the first rack is back; true if there were any."""
        if self._fault.whom != "recovery":
            return False
        self._change()
        return True

    def wait_for_expiry(self) -> None:
        """Waits until a short degrade has expired. It goes by the clock, because there may be no broker to ask."""
        pause(max(0.0, self._expired_at - monotonic()))

    def put_back(self) -> None:
        """Restores both minimums and waits until every broker has them."""
        if not self._changes:
            return
        place = self._place
        if self._fault.what == "minimum_degraded":
            self._set(DEGRADE, None)
        self._set(MIN_RACKS, self._racks_before)
        self._set(MIN_REPLICAS, place.min_replicas)
        wanted = {MIN_REPLICAS: str(place.min_replicas)}
        wanted |= {MIN_RACKS: self._racks_before} if self._racks_before else {}

        def everywhere() -> bool | Pending:
            found = [settings([b], [place.topic], list(wanted)).get(place.topic) for b in place.cluster.alive_brokers()]
            return all(one == wanted for one in found) or Pending(f"the brokers have {found}")

        wait_for(f"the minimums of {place.topic} to be restored", everywhere, 60)
        pause(1)  # followers copy what was acknowledged under a lower minimum, before the next fault takes a disk

    def _change(self) -> None:
        brokers = self._place.cluster.plan.brokers
        match self._fault.what:
            case "minimum_lowered":
                self._set_replicas(1)
                self._set(MIN_RACKS, 1)
            case "minimum_raised":
                self._set_replicas(len(brokers))
                self._set(MIN_RACKS, len({n.rack for n in brokers}))
            case "minimum_degraded":
                self._degrade("1h")
            case "minimum_restored":
                self._set(DEGRADE, None)
                self._set_replicas(self._place.min_replicas)
            case "minimum_expired":
                seconds = _SHORT_DEGRADE_SECONDS[self._fault.whom]
                self._degrade(f"{seconds}s")
                self._expired_at = monotonic() + seconds + _EXPIRY_CHECK_SECONDS

    def _degrade(self, duration: str) -> None:
        self._set_replicas(1)
        self._set(DEGRADE, f"to=1,for={duration},reason=soak")

    def _set_replicas(self, value: int) -> None:
        if self._fault.replicas_too:
            self._set(MIN_REPLICAS, value)

    def _set(self, name: str, value: object) -> None:
        topic = self._place.topic
        self._request(lambda topics: topics.unset(topic, name) if value is None else topics.set(topic, name, value))

    def _request(self, send: Callable[[Topics], str | None]) -> str | None:
        cluster = self._place.cluster
        cluster.backend.enter()

        def answered() -> list[str | None]:
            return [send(Topics(",".join(cluster.alive_brokers()), self._place.run, _REQUEST_SECONDS))]

        return wait_for(f"a response with the settings of {self._place.topic}", answered, 60)[0]
