"""The command's entry point: runs a verb, and turns errors into text and exit codes."""

import errno
import os
import sys
import tempfile
import traceback
from pathlib import Path
from typing import Annotated, NoReturn

import typer

from harness.backends.network import namespaces
from harness.cli.interrupt_notice import announce_end
from harness.cli.verbs import Root
from harness.cli.version import print_version
from harness.common import process_tree
from harness.common.errors import Exit, RackspanError, environment_error
from harness.common.installation import fitted
from harness.common.paths import state_home
from harness.distribution.jdk import use_jdk

EXIT_CODES = """Exit codes: 0 success; 1 failed; 2 usage error; 3 timed out, or the result is unknown;
4 a prerequisite is missing on this machine; 5 internal error in rackspan; 130 interrupted."""

app = typer.Typer(
    name="rackspan",
    cls=Root,
    rich_markup_mode=None,
    help="Run multi-rack Kafka test clusters, inject faults, and measure durability and latency.",
    epilog=EXIT_CODES,
    no_args_is_help=True,
    pretty_exceptions_enable=False,
    context_settings={"help_option_names": ["-h", "--help"]},
)


@app.callback()
def rackspan(
    version: Annotated[
        bool,
        typer.Option(
            "--version",
            callback=print_version,
            is_eager=True,
            help="Print the Rackspan version and its Kafka base version, and exit.",
        ),
    ] = False,
) -> None:
    pass


def main() -> NoReturn:
    """Runs the command; ends with the exit code."""
    namespaces.may_restart = True
    process_tree.end_on_signals(announce_end)
    if os.environ.get("RACKSPAN_HOME"):  # child processes may run in another folder
        os.environ["RACKSPAN_HOME"] = str(state_home())
    use_jdk()
    try:
        app(prog_name="rackspan")
    except RackspanError as e:
        e.do = fitted(e.do)
        print(f"error: {e}", file=sys.stderr)
        sys.exit(e.code)
    except BrokenPipeError:
        _no_more_output()
        sys.exit(Exit.FAILED)
    except Exception as e:  # the last resort: whatever it is, it is ours
        sys.exit(_of_the_machine(e) or _own_defect(e))
    sys.exit(Exit.OK)


def _no_more_output() -> None:
    """Drops what is still to be written, which would fail as well: Python would complain once more at its exit."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())


def _of_the_machine(error: Exception) -> int:
    """The exit code of an error whose cause is this machine, once it is printed; 0 for any other."""
    if not isinstance(error, OSError):
        return 0
    own = environment_error("a disk is full", observed=str(error), do="free some space (see `df`) and try again")
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        _no_more_output()
    elif error.filename is not None and Path(os.fsdecode(error.filename)).is_relative_to(state_home()):
        own = environment_error(
            f"cannot use the cluster folder {state_home()}",
            observed=str(error),
            do="set RACKSPAN_HOME to a writable folder",
        )
    else:
        return 0
    print(f"error: {own}", file=sys.stderr)
    return own.code


def _own_defect(error: Exception) -> int:
    with tempfile.NamedTemporaryFile("w", prefix="rackspan-defect-", suffix=".txt", delete=False) as f:
        f.write(f"{sys.argv}\n\n")
        traceback.print_exception(error, file=f)
    own = RackspanError(
        "internal error in rackspan",
        observed=f"{type(error).__name__}: {error}",
        do=f"report this bug and attach {f.name}",
        code=Exit.DEFECT,
    )
    print(f"error: {own}", file=sys.stderr)
    return own.code
