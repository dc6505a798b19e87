"""The wait until this machine does little, after brokers have started or have much to take in."""

from harness.common.cpu_usage import CpuTicks
from harness.common.wait import pause


def wait_until_calm(below: float, samples: int, *, seconds: float = 5.0) -> float:
    """Waits until the processors are less busy than that, 0 to 1, in a sample of so many seconds; for so many samples.

    Returns how busy they were in the last one.
    """
    busy = 1.0
    for _ in range(samples):
        before = CpuTicks.now()
        pause(seconds)
        busy = before.until(CpuTicks.now())["cpu_busy"]
        if busy < below:
            break
    return busy
