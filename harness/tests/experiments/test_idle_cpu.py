"""The comparison of idle clusters: its table, its measurement and its options."""

from __future__ import annotations

import os
import subprocess

import pytest

from harness.common.errors import RackspanError
from harness.experiments.idle_cpu import ROLES, Usage, main, measure_round, spec, summary


def test_ratios_compare_the_same_round() -> None:
    used = {"stock": (4.0, 8.0, 6.0), "rackspan": (4.4, 8.0, 5.4)}
    usages = [Usage(v, role, n, ms) for v, values in used.items() for role in ROLES for n, ms in enumerate(values)]
    assert "| brokers | 6.0 | 5.4 | 1.00 | 0.90 to 1.10 |" in summary(usages)


def test_only_rackspan_gets_the_settings() -> None:
    settings = {"replica.fetch.stream.enable": "false"}
    assert spec("rackspan", settings).broker == settings
    assert spec("stock", settings).broker == {}


def test_a_round_measures_a_running_process_and_rejects_an_ended_one() -> None:
    (usage,) = measure_round({("stock", "brokers"): [os.getpid()]}, 3, 0.01)
    assert usage.round == 3 and usage.ms_per_s > 0
    with subprocess.Popen(["true"]) as ended:
        ended.wait()
    with pytest.raises(RackspanError, match="one of the brokers of stock is not running"):
        measure_round({("stock", "brokers"): [os.getpid(), ended.pid]}, 0, 0.01)


@pytest.mark.parametrize("arguments", [["--rounds", "0"], ["--set", "no-value"]])
def test_bad_options_are_rejected(arguments: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as raised:
        main(arguments)
    assert raised.value.code == 2 and f"but got '{arguments[1]}'" in capsys.readouterr().err
