"""A load client under control, whatever it runs in: steered by lines, its status lines kept."""

import json
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any, Self

from harness.common.errors import Exit, RackspanError
from harness.common.wait import Pending, wait_for

Status = Callable[[dict[str, Any]], None]
_ANSWERED_S = 120  # delivery.timeout.ms
_STALLED_S = 5  # lost or deleted records never arrive


class LoadClientError(RackspanError):
    """A load client did not do what was requested."""


def acked_per_second(first: dict[str, Any], last: dict[str, Any]) -> float:
    """The rate of acknowledgements between two status lines of a producer."""
    return float((last["acked"] - first["acked"]) * 1e9 / (last["mono_ns"] - first["mono_ns"]))


class LoadClient(ABC):
    """One running client. `log` has what it wrote to stderr; `status` is called with every status line as it comes."""

    def __init__(self, log: Path, output: Iterable[str], status: Status | None = None) -> None:
        self.log = log
        self.lines: list[dict[str, Any]] = []
        self._status = status
        self._news = threading.Condition()
        self._ended = False
        self._reader = threading.Thread(target=self._read, args=(output,), daemon=True)
        self._reader.start()

    def wait_line(self, event: str, timeout: float, after: int = 0) -> dict[str, Any]:
        """The first status line of that kind at or behind position ``after``; raises after ``timeout`` seconds."""
        until = time.monotonic() + timeout
        with self._news:
            while True:
                found = next((line for line in self.lines[after:] if line.get("event") == event), None)
                if found is not None:
                    return found
                if self._ended or time.monotonic() >= until:
                    raise self._missing(event, timeout, self._ended)
                self._news.wait(max(0.0, until - time.monotonic()))

    def pause(self, timeout: float = 10) -> dict[str, Any]:
        """Stops the schedule; returns the status line that confirms it."""
        return self._steer("pause", "paused", timeout)

    def resume(self, timeout: float = 10) -> dict[str, Any]:
        """Starts the schedule again; returns the status line that confirms it."""
        return self._steer("resume", "resumed", timeout)

    def set_rate(self, records_per_second: float, timeout: float = 10) -> dict[str, Any]:
        """Sets another rate from the next record on; returns the status line that confirms it."""
        return self._steer(f"rate {records_per_second:.3f}", "rated", timeout)

    def begin(self, window: str, timeout: float = 10) -> dict[str, Any]:
        """Begins the window of that name for records due from now on; returns the totals until now."""
        return self._steer(f"begin {window}", "begun", timeout)

    def end(self, timeout: float = 10) -> dict[str, Any]:
        """Ends the window; returns the totals until now and lag_p99_us, how late its records were sent, and of a client
        that counts also its seconds, p50_us, p99_us and consumed_p50_us so far.
        """
        return self._steer("end", "ended", timeout)

    def totals(self, timeout: float = 10) -> dict[str, Any]:
        """The numbers of records until now: sent, acked, unanswered, errors by name, and any that were consumed."""
        return self._steer("totals", "totals", timeout)

    def time_cycles(self, seconds: float, timeout: float = 180) -> float:
        """Lets the jobs of `Cycles` commit for so long; returns the mean seconds of a cycle."""
        return float(self._steer(f"measure {seconds:.3f}", "measured", seconds + timeout)["cycle_s"])

    def compression_rate(self, timeout: float = 10) -> float:
        """Compressed size / uncompressed size of the batches of the last 30 to 60 s; 0 without any."""
        return float(self._steer("compression", "compression", timeout)["rate"])

    @abstractmethod
    def kill(self) -> None:
        """Ends the client at once, without a summary; the record file keeps everything recorded so far."""

    @abstractmethod
    def stop(self, timeout: float = 30) -> dict[str, Any]:
        """Lets the client stop now and returns its summary line; raises when it does not end in time."""

    def drain(self, timeout: float) -> dict[str, Any]:
        """Lets the client finish its work and stop; returns its summary line."""
        self._steer("stop", "summary", timeout)
        return self.finish(timeout)

    def finish(self, timeout: float) -> dict[str, Any]:
        """Waits for the client's own end and returns its summary line."""
        try:
            code = self._wait(timeout)
        except TimeoutError as e:
            raise self._missing("summary", timeout, False) from e
        self._reader.join()
        summaries = [line for line in self.lines if line.get("event") == "summary"]
        if code != 0 or not summaries:
            raise LoadClientError(
                "load client failed", observed=f"exit code {code}, {self._last()}", do=f"read {self.log}"
            )
        return summaries[-1]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *error: object) -> None:
        self.kill()
        self._reader.join()
        self._close()

    @abstractmethod
    def _send(self, line: str) -> None:
        """Sends a control line. Raises ConnectionError if the client is gone."""

    @abstractmethod
    def _wait(self, timeout: float) -> int:
        """Waits for the client's end; returns its exit code. Raises TimeoutError."""

    @abstractmethod
    def _close(self) -> None:
        """Closes what leads to a client that has ended."""

    def _steer(self, word: str, answer: str, timeout: float) -> dict[str, Any]:
        after = len(self.lines)
        try:
            self._send(word + "\n")
        except ConnectionError as e:
            raise LoadClientError(
                f"cannot {word} the load client", observed=f"it has exited, {self._last()}", do=f"read {self.log}"
            ) from e
        return self.wait_line(answer, timeout, after)

    def _read(self, output: Iterable[str]) -> None:
        with suppress(ConnectionError):
            for text in output:
                with suppress(json.JSONDecodeError):
                    self._received(json.loads(text))
        with self._news:
            self._ended = True
            self._news.notify_all()

    def _received(self, line: dict[str, Any]) -> None:
        with self._news:
            self.lines.append(line)
            self._news.notify_all()
        if self._status is not None:
            self._status(line)

    def _last(self) -> str:
        tail = self.log.read_text(errors="replace").splitlines()[-1:]
        return f"last status {self.lines[-1] if self.lines else 'none'}, last log line {tail[0] if tail else 'none'!r}"

    def _missing(self, event: str, timeout: float, ended: bool) -> LoadClientError:
        when = "before the client ended" if ended else f"within {timeout} s"
        return LoadClientError(
            f"load client printed no {event!r} line {when}",
            observed=self._last(),
            do=f"read {self.log}",
            code=Exit.FAILED if ended else Exit.TIMEOUT,
        )


def wait_consumed(client: LoadClient) -> None:
    """Waits until the consumers of a paused client have its acknowledged records, or have stopped making progress."""
    progress = (client.totals()["consumed_by_group"], time.monotonic())

    def probe() -> bool | Pending:
        nonlocal progress
        totals, now = client.totals(_ANSWERED_S), time.monotonic()
        if totals["consumed_by_group"] != progress[0]:
            progress = (totals["consumed_by_group"], now)
        left = totals["acked"] - totals["consumed"]
        return left <= 0 or now - progress[1] > _STALLED_S or Pending(f"{left} records not consumed")

    wait_for("the client's consumers", probe, _ANSWERED_S, every=0.005, at_once=LoadClientError)


def wait_answered(client: LoadClient) -> None:
    """Waits until a paused client has a response for every record."""

    def probe() -> bool | Pending:
        left = client.totals(_ANSWERED_S)["unanswered"]
        return left == 0 or Pending(f"{left} records without a response")

    wait_for("the client's last responses", probe, _ANSWERED_S, every=0.005, at_once=LoadClientError)
