"""The pace of a bulk load. It has to rest, because a returning replica can never catch up over a saturated link."""

import threading
from time import monotonic

from harness.common.wait import wait_for
from harness.load.client import LoadClient

FULL_RATE, _RESTING_RATE = 2000, 2
_LONGEST_BURST_SECONDS = 30  # some faults wait for a full ISR themselves
_CATCH_UP_SECONDS = 1


class Pace:
    """Runs a client at full speed from the start of a fault until just after its repair. Raises RackspanError."""

    def __init__(self, client: LoadClient) -> None:
        self._client = client
        self._rest_at = monotonic() + _LONGEST_BURST_SECONDS
        self._ended = threading.Event()

    def burst(self) -> None:
        """Starts a burst and waits until it is under way."""
        wanted = self._client.totals(60)["acked"] + 40

        def under_way() -> bool:
            self._rest_at = monotonic() + _LONGEST_BURST_SECONDS
            return bool(self._client.totals()["acked"] >= wanted)

        wait_for("the bulk load to be under way", under_way, 120)

    def rest(self) -> None:
        """Ends the burst once replicas have begun to catch up."""
        self._rest_at = min(self._rest_at, monotonic() + _CATCH_UP_SECONDS)

    def steer(self) -> None:
        """Sets the client's rate until `end`. It needs a thread of its own."""
        rate = FULL_RATE
        while not self._ended.wait(0.2):
            if (wanted := FULL_RATE if monotonic() < self._rest_at else _RESTING_RATE) != rate:
                rate = wanted
                self._client.set_rate(rate, 60)
        self._client.set_rate(_RESTING_RATE, 60)

    def end(self) -> None:
        """Leaves the client resting."""
        self._ended.set()
