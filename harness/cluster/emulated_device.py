"""The model of an emulated block device: when its requests complete, and what a power cut takes from it."""

import heapq
import math
import os
from collections import deque
from collections.abc import Iterator, Mapping
from itertools import count

_OPERATION_BYTES = 256 * 1024
_BURST_SECONDS = 0.01  # An idle device saves its allowance for so long.
_CACHE_BYTES = 64 * 1024**2


class EmulatedDevice:
    """Stores its blocks in a file. Requests have ids, and times are seconds of any one clock.

    `speed` has the fields of `harness.spec.disks.Speed`, and may be replaced at any time.
    """

    def __init__(self, descriptor: int, speed: Mapping[str, float]) -> None:
        self.speed = speed
        self._file = descriptor
        self._busy_until = self._flushed_at = -math.inf
        self._order = count()
        self._pending: list[tuple[float, int, int, int, bytes | None]] = []  # due, order, request, offset, data
        self._overwritten: deque[tuple[int, int, bytes]] = deque()  # by cached writes: order, offset, old data
        self._cached_bytes = 0

    @property
    def next_due(self) -> float:
        """The time at which the next request completes."""
        return self._pending[0][0] if self._pending else math.inf

    def write(self, now: float, request: int, offset: int, data: bytes) -> None:
        """The data reaches the file when the request completes."""
        bandwidth, iops = self.speed["bandwidth"] or math.inf, self.speed["iops"] or math.inf
        cost = max(len(data) / bandwidth, math.ceil(len(data) / _OPERATION_BYTES) / iops)
        self._busy_until = max(self._busy_until, now - _BURST_SECONDS) + cost
        due = max(now, self._busy_until) + self.speed["write_latency"] / 1000
        heapq.heappush(self._pending, (due, next(self._order), request, offset, data))

    def flush(self, now: float, request: int) -> None:
        """Covers the writes that have completed by now."""
        self._flushed_at = max(now, self._flushed_at) + self.speed["flush_latency"] / 1000
        heapq.heappush(self._pending, (self._flushed_at, next(self._order), request, 0, None))

    def complete(self, now: float) -> Iterator[tuple[int, int | None]]:
        """Yields each request that is due, with the size of a write or None for a flush. Raises OSError."""
        while self.next_due <= now:
            _, order, request, offset, data = heapq.heappop(self._pending)
            if data is None:
                while self._overwritten and self._overwritten[0][0] < order:
                    self._persist_oldest()
            else:
                self._store(offset, data)
            yield request, None if data is None else len(data)

    def lose_power(self) -> list[int]:
        """Undoes the cached writes, and returns the requests that never complete."""
        while self._overwritten:
            _, offset, old = self._overwritten.pop()
            os.pwrite(self._file, old, offset)
        self._cached_bytes = 0
        dropped, self._pending = self._pending, []
        return [request for _, _, request, _, _ in dropped]

    def _store(self, offset: int, data: bytes) -> None:
        if self.speed["flush_latency"] or self._overwritten:
            self._overwritten.append((next(self._order), offset, os.pread(self._file, len(data), offset)))
            self._cached_bytes += len(self._overwritten[-1][2])
            while self._cached_bytes > _CACHE_BYTES:
                self._persist_oldest()
        if os.pwrite(self._file, data, offset) != len(data):
            raise OSError("the file system of the image is full")

    def _persist_oldest(self) -> None:
        self._cached_bytes -= len(self._overwritten.popleft()[2])
