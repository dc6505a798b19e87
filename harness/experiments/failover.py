"""Stalls of clients after the loss of a rack, compared with stock Kafka.

    python -m harness.experiments.failover [--faults NAME,NAME] [--trials 6] [--partitions 2000] [--out FOLDER]

Each trial starts a new cluster with Kafka's default timeouts, applies one fault under load, and waits until the clients
make progress again. Rackspan and stock Kafka take turns, each with its own Java client. Needs network namespaces.
Prints a table, and writes it with the trials to the folder.
"""

from __future__ import annotations

import argparse
import os
import platform
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from harness.common.errors import Exit, RackspanError
from harness.common.own_files import require_own
from harness.common.paths import output_root
from harness.common.process_tree import end_on_signals
from harness.distribution.locate import find
from harness.experiments import failover_table
from harness.experiments.failover_faults import FAULTS, OURS, STOCK, Fault
from harness.experiments.failover_table import TRIALS_FOR_VERDICT, Results
from harness.experiments.failover_trial import measure


def run(faults: Sequence[Fault], trials: int, partitions: int, out: Path) -> tuple[Results, list[str]]:
    """Runs all trials and rewrites the folder after each. Returns the results, and the errors of failed trials.

    Raises RackspanError if the first trial fails.
    """
    require_own(out, failover_table.SIGNATURES)
    results, errors = Results(conditions=_conditions(partitions), trials=[]), []
    for number in range(trials):
        for fault in faults:
            for distribution in (OURS, STOCK) if number % 2 == 0 else (STOCK, OURS):
                name, started = f"trial {number + 1} of {trials}, {fault.name}, {distribution}", time.monotonic()
                try:
                    trial = measure(fault, distribution, number, partitions)
                except RackspanError as e:
                    if not results.trials:
                        raise
                    errors.append(f"{name}: {e.brief}")
                    continue
                results.trials.append(trial)
                results.write(out)
                print(f"{name} ({time.monotonic() - started:.0f} s): {trial.stalls}", file=sys.stderr)
    return results, errors


def _conditions(partitions: int) -> dict[str, str]:
    return {
        "Builds": ", ".join(find(name).home.name for name in (OURS, STOCK)),
        "Machine": f"{os.cpu_count()} CPUs, {platform.machine()}, Linux {platform.release()}",
        "Many partitions": f"{partitions:,}",
    }


def _faults(text: str) -> list[Fault]:
    names = list(dict.fromkeys(name.strip() for name in text.split(",")))
    if unknown := [name for name in names if name not in FAULTS]:
        raise argparse.ArgumentTypeError(f"unknown fault {unknown[0]!r}; choose from {', '.join(FAULTS)}")
    return [FAULTS[name] for name in names]


def main(arguments: Sequence[str] | None = None) -> int:
    """Measures and prints the table. Exit codes are those of the rackspan command."""
    end_on_signals()
    parser = argparse.ArgumentParser(prog="python -m harness.experiments.failover", description=__doc__)
    parser.add_argument("--faults", type=_faults, metavar="NAMES", help=f"default: {','.join(FAULTS)}")
    parser.add_argument("--trials", type=int, metavar="COUNT", help=f"default: {TRIALS_FOR_VERDICT}")
    parser.add_argument("--partitions", type=int, metavar="COUNT", help="of many-partitions; default: 2000")
    parser.add_argument("--out", type=Path, metavar="FOLDER", help="default: build/failover")
    parser.add_argument("--from-counts", type=Path, metavar="FOLDER", help="rewrite this folder's report; run nothing")
    options = parser.parse_args(arguments)
    given = [value for value in (options.faults, options.trials, options.partitions, options.out) if value is not None]
    if options.from_counts and given:
        parser.error("--from-counts runs nothing, so it takes no other option")
    if any(isinstance(value, int) and value < 1 for value in given):
        parser.error("--trials and --partitions must be at least 1")

    errors: list[str] = []
    out = options.from_counts or options.out or output_root() / "build" / "failover"
    try:
        if options.from_counts:
            results = failover_table.read(out)
            results.write(out)
        else:
            faults = options.faults or list(FAULTS.values())
            results, errors = run(faults, options.trials or TRIALS_FOR_VERDICT, options.partitions or 2000, out)
    except RackspanError as e:
        print(e, file=sys.stderr)
        return int(e.code)
    for line in [*(f"not measured: {error}" for error in errors), f"written to {out}"]:
        print(line, file=sys.stderr)
    print(failover_table.table(results.trials))
    return int(Exit.FAILED) if errors else 0


if __name__ == "__main__":
    sys.exit(main())
