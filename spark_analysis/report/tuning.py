"""The results of a benchmark's search for the best settings, as text."""

from collections.abc import Mapping
from typing import Any

from spark_analysis.report import words

_CONTROLS = ("control", "stock-control")


def named(settings: Mapping[str, object]) -> str:
    """Settings as a list in a sentence."""
    return ", ".join(f"{name}={value}" for name, value in settings.items())


def described(data: Mapping[str, Any], mode: Mapping[str, Any]) -> str:
    """The label of a mode, with the settings that its search chose."""
    found = next((search for search in data.get("search", []) if search["role"] == mode["role"]), None)
    if found is None:
        return str(mode["label"])
    return f"{mode['label']} ({named(found['best']) or 'no setting helped'})"


def tuned_stock(data: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The tuned modes on stock Kafka that have no role of their own."""
    stock = [mode for mode in data["modes"] if mode.get("distribution") == "stock" and mode.get("tuned")]
    return [mode for mode in stock if mode["role"] not in ("candidate", "baseline", "stock", *_CONTROLS)]


def searches(data: Mapping[str, Any]) -> list[dict[str, Any]]:
    """The searches without those of controls, which repeat another mode."""
    return [search for search in data.get("search", []) if search["role"] not in _CONTROLS]


def findings(data: Mapping[str, Any]) -> list[str]:
    """One finding for each search, with all its tries."""
    labels = {mode["role"]: mode["label"] for mode in data["modes"]}
    return [
        f"Best {search['objective']} of {labels[search['role']]}: {named(search['best']) or 'no setting helped'}. "
        "The rounds measured this choice again. One short try each: "
        f"{'; '.join(_try(each, search['objective']) for each in search['tries'])}."
        for search in searches(data)
    ]


def _try(tried: Mapping[str, Any], objective: str) -> str:
    settings, value = named(tried["settings"]) or "no change", tried["value"]
    if value is None:
        return f"failure with {settings} ({tried['failure']})"
    return f"{f'{value:,.0f} records/s' if objective == 'throughput' else words.milliseconds(value)} with {settings}"
