"""The wait until this machine does little."""

import pytest

from harness.benchmark import calm
from harness.common.wait import pause


@pytest.mark.parametrize(("below", "samples"), [(1.1, 1), (0.0, 3)])
def test_the_wait_ends_with_the_first_calm_sample_or_the_last(
    below: float, samples: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    pauses = []

    def counted(seconds: float) -> None:
        pauses.append(seconds)
        pause(seconds)

    monkeypatch.setattr(calm, "pause", counted)
    assert 0 <= calm.wait_until_calm(below, 3, seconds=0.1) <= 1
    assert pauses == [0.1] * samples
