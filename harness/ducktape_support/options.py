"""The options of ducktape that a user passes to a session, or keeps in ducktape's configuration files."""

import json
import os
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from harness.common import seeds
from harness.common.errors import usage_error
from harness.common.progress import Progress
from harness.input_files import limits

GLOBALS_FILE = "RACKSPAN_GLOBALS_FILE"  # environment variable of ducktape
LEFT_OUT = "left out: "  # starts a line of ducktape's output that names tests which do not run
SKIPPED_FILE = "skipped.txt"  # in the results of a test: why it cannot run here
_CONFIG_BYTES = 16 * limits.KIB  # The time to parse it grows with the square of its options.


@dataclass(frozen=True)
class Options:
    """ducktape's options of these names. `parameters` is a JSON object, and `globals` is one or its file."""

    repeat: int | None = None
    parameters: str | None = None
    globals: str | None = None

    def arguments(self) -> list[str]:
        """The options that are set, as arguments of a command."""
        return [f"--{name}={value}" for name, value in vars(self).items() if value is not None]

    def read_parameters(self) -> dict[str, Any] | None:
        """The parameters, or None if the tests keep their own. Raises RackspanError (exit code 2)."""
        return None if self.parameters is None else _json_object("--parameters", self.parameters)

    def read_globals(self) -> dict[str, Any]:
        """The globals. Raises RackspanError (exit code 2)."""
        if self.globals is None:
            return {}
        if self.globals.lstrip().startswith(("{", "[")):
            return _json_object("--globals", self.globals)
        try:
            return _json_object(
                f"--globals {self.globals}", limits.read_bytes(Path(self.globals), limits.SETTINGS_BYTES)
            )
        except (OSError, limits.LimitError) as e:
            raise usage_error("cannot read --globals", observed=str(e), do="pass a JSON object or its file") from e

    def with_configured(self, progress: Progress) -> Options:
        """Fills in the options of .ducktape/config and ~/.ducktape/config. Raises RackspanError (exit code 2)."""
        from ducktape.command_line.defaults import ConsoleDefaults
        from ducktape.command_line.parse_args import create_ducktape_parser, parse_args

        try:
            for file in map(
                Path.expanduser, map(Path, (ConsoleDefaults.PROJECT_CONFIG_FILE, ConsoleDefaults.USER_CONFIG_FILE))
            ):
                if file.exists():
                    limits.read_bytes(file, _CONFIG_BYTES)
            configured: Mapping[str, Any] = parse_args(["."])
        except (OSError, ValueError) as e:
            do = "keep only ducktape's options in it, as text in UTF-8"
            raise usage_error("cannot read .ducktape/config or ~/.ducktape/config", observed=str(e), do=do) from e
        except SystemExit as e:
            raise usage_error(
                "ducktape cannot run tests with its configuration",
                observed="it ended while reading .ducktape/config and ~/.ducktape/config",
                do="correct the options in these files",
            ) from e
        for name in ("cluster", "results_root"):
            if configured[name] != create_ducktape_parser().get_default(name):
                progress.note(f"--{name.replace('_', '-')} in .ducktape/config is not used: Rackspan sets its own")
        return replace(self, **{name: configured[name] for name, value in vars(self).items() if value is None})

    def to_repeat(self, globals_: Mapping[str, Any]) -> list[str]:
        """The options of `rackspan test` that give a test these globals and the same seed."""
        given, words = self.read_globals(), []
        others = dict(globals_)
        if others.get("distribution") != given.get("distribution"):
            words += ["--distribution", others.pop("distribution")]
        if others:  # A file is named and not shown, because it may hold secrets.
            words += ["--globals", self.globals if self.globals and others == given else json.dumps(others)]
        if seed := os.environ.get(seeds.VARIABLE):
            words += ["--seed", seed]
        return words


def _json_object(option: str, text: str | bytes) -> dict[str, Any]:
    do = f"write a JSON object, such as {shlex.quote(json.dumps({'name': 'value'}))}"
    try:
        value = limits.parse_json(text)
    except limits.LimitError as e:
        raise usage_error(f"invalid {option}", observed=str(e), do=do) from e
    except ValueError as e:
        raise usage_error(f"invalid {option}", observed=f"it is not JSON: {e}", do=do) from e
    if not isinstance(value, dict):
        raise usage_error(f"invalid {option}", observed="it is not a JSON object", do=do)
    return value
