"""Conversions for calls whose arguments have changed by more than a name."""

from __future__ import annotations

import inspect
import pkgutil
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

from rackspan_compat.deprecation import warn

Function = Callable[..., Any]

FETCH_LOGGER = "kafka.cluster.Partition"
COMPARED = "two-racks"  # the campaign that the main job ran
TRIAL = {"name": "outage", "racks": "a:2,b:2,c:1", "controllers": 1}  # the cluster of its short outage


def settings(endpoints: Iterable[str], topics: Iterable[str], name: str, seconds: float = 3.0) -> dict[str, str]:
    """The former `harness.admin.settings`: the value of one setting by topic."""
    found = pkgutil.resolve_name("harness.cluster.cluster_view:settings")(endpoints, topics, [name], seconds)
    return {topic: values[name] for topic, values in found.items() if name in values}


def selection(file: Path | None = None) -> Any:
    """The former `harness.upstream.classes.selection`, from before feature levels existed."""
    return pkgutil.resolve_name("harness.upstream_tests.classes:selection")(1, file)


def cluster_spec(workload: Any, distribution: str, number: int) -> Any:
    """The former `harness.scenarios.bench.cluster_spec`, from before feature levels existed."""
    return pkgutil.resolve_name("harness.benchmark.run:cluster_spec")(workload, distribution, None, number)


def _cluster_from_state(current: Function) -> Function:
    def init(self: object, *args: Any, **kwargs: Any) -> None:
        if len(args) > 1 or "state" in kwargs:
            warn("KafkaCluster(folder, state)", "KafkaCluster.open")
            current(self, pkgutil.resolve_name("harness.cluster.members:Members")(*args, **kwargs))
        else:
            current(self, *args, **kwargs)

    return init


def _end_within_seconds(current: Function) -> Function:
    def end(self: Any, seconds: float | None = None) -> None:
        problems = []
        if seconds is not None:
            warn("KafkaRacks.end(seconds)", "KafkaRacks.end()")
            problems = pkgutil.resolve_name("harness.ducktape_support.end_checks:shut_down")(self.kafka, seconds)
        current(self)
        assert not problems, f"cluster {self.kafka.name} did not shut down cleanly: {'; '.join(problems)}"

    return end


def accepts(function: Function, args: Iterable[Any], kwargs: dict[str, Any]) -> bool:
    """Whether the signature of a function fits these arguments."""
    try:
        inspect.signature(function).bind(*args, **kwargs)
    except TypeError:
        return False
    return True


def _with_former(parameters: str, missing: Callable[[], dict[str, Any]]) -> Callable[[Function], Function]:
    """Also accepts the former parameters, in their order; `missing` gives values for those that were added."""
    names = parameters.split()

    def adapt(current: Function) -> Function:
        def call(*args: Any, **kwargs: Any) -> Any:
            if accepts(current, args, kwargs) or sorted([*names[: len(args)], *kwargs]) != sorted(names):
                return current(*args, **kwargs)
            warn(f"{current.__qualname__}({', '.join(names)})", "its current arguments")
            return current(**dict(zip(names, args, strict=False)), **kwargs, **missing())

        return call

    return adapt


def _in_former_order(parameters: str, is_former: Callable[[tuple[Any, ...]], bool]) -> Callable[[Function], Function]:
    """Also accepts positional arguments from before parameters were inserted between them."""
    names = parameters.split()

    def adapt(current: Function) -> Function:
        def call(*args: Any, **kwargs: Any) -> Any:
            if not is_former(args):
                return current(*args, **kwargs)
            warn(f"this order of the arguments of {current.__qualname__}", "keyword arguments")
            return current(**dict(zip(names[: len(args)], args, strict=True)), **kwargs)

        return call

    return adapt


# Current function or method -> a wrapper that also accepts its former arguments.
ADAPTERS: dict[str, Callable[[Function], Function]] = {
    "harness.cluster.kafka_cluster:KafkaCluster.__init__": _cluster_from_state,
    "harness.ducktape_support.kafka_service:KafkaRacks.end": _end_within_seconds,
    "harness.load.command:Produce.__init__": _in_former_order(
        "self producer bootstrap topic out rate duration size acks connections unanswered_kib spread linger_ms retries "
        "idempotence delivery_timeout_ms request_timeout_ms ready_seconds close_seconds stop_file control start_paused "
        "histogram consume properties",
        lambda args: len(args) > 7 and isinstance(args[7], int),  # a size, where `arrivals` is now
    ),
    "harness.third_party_clients.registry:Client.__init__": _in_former_order(
        "self key title language ours remedy remedy_options",
        lambda args: len(args) > 5 and isinstance(args[5], str),  # a remedy, where `short` is now
    ),
    "spark_analysis.benchmarks.checker:one": _with_former("scratch records memory seed", lambda: {"master": None}),
    "spark_analysis.checker.check:CheckResult.__init__": _with_former(
        "self run seed counts allowed totals unread anomalies", lambda: {"exposure": {}, "untried": []}
    ),
    "spark_analysis.input.cache:Entry.__init__": _with_former("self part tables", lambda: {"counts": None}),
}
