"""`build` and `run` in a fresh clone, in an environment that differs from a developer's in every supported way.

    python -m harness.tests.ordinary_user [--results FOLDER] [--gradle PROGRAM] [--keep FOLDER]

The commands run without root, with a current Gradle, in a path with spaces and an ASCII locale, and with SPARK_HOME and
PYTHONPATH set for another Spark. The last commit is cloned. Without --gradle, this needs micromamba, mamba or conda
(exit code 4).
"""

import argparse
import json
import os
import pwd
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from pathlib import Path

from harness.backends.host import last_lines
from harness.common.errors import Exit, RackspanError, environment_error
from harness.common.paths import project_root
from harness.common.process_tree import end_on_signals
from harness.distribution import jdk
from harness.test_runner.stage_list import SHORT
from harness.tests.empty_machine import Steps
from harness.tests.support.machine_root import HOME_FILES, registry_variables

_SECONDS = 3600  # for each command


class User:
    """A user with a home of their own: `nobody` if this process is root, and otherwise the caller."""

    def __init__(self, home: Path, gradle: Path) -> None:
        self.home, self.clone, self._spark = home, home / "my work" / "rackspan", home / "spark"
        self._account = pwd.getpwnam("nobody") if os.geteuid() == 0 else None
        self._environment = registry_variables() | {
            "HOME": str(home),
            "GRADLE_USER_HOME": str(home / ".gradle"),  # A JVM ignores HOME.
            "PATH": f"{gradle.parent}:{os.environ['PATH']}",
            "JAVA_HOME": str(jdk.find_jdk() or ""),
            "LC_ALL": "C",
            "PYTHONUTF8": "0",
            "SPARK_HOME": str(self._spark),
            "PYTHONPATH": str(self._spark / "python"),
            "DOCKER_HOST": f"unix://{home}/no-engine",
        }

    def set_up(self, log: Path) -> None:
        """Fills the home with the last commit, the caller's registry settings and a Spark that fails if it is used."""
        self.clone.mkdir(parents=True, exist_ok=True)
        git = ["git", "--git-dir=.git"]  # Root may use the repository of another user only by its name.
        for step in (["init"], ["fetch", "--depth=1", str(project_root()), "HEAD"], ["reset", "--hard", "FETCH_HEAD"]):
            _execute([*git, *step], log, self.clone)
        needed = [name for name in HOME_FILES if "pip" in name or "gradle" in name]
        if settings := [name for name in needed if (Path.home() / name).exists()]:
            _execute(["cp", "-RL", "--parents", *settings, str(self.home)], log, Path.home())
        for name in ("bin/spark-submit", "python/pyspark/__init__.py"):
            (self._spark / name).parent.mkdir(parents=True, exist_ok=True)
            (self._spark / name).write_text("#!/usr/bin/env python3\nraise SystemExit('the wrong Spark')\n")
            (self._spark / name).chmod(0o755)
        self.home.chmod(0o700)
        if self._account:
            _execute(["chown", "-hR", f"{self._account.pw_uid}:{self._account.pw_gid}", "."], log, self.home)

    def rackspan(self, arguments: Sequence[str], log: Path) -> None:
        """Runs the command in the clone. Raises RackspanError if it fails."""
        who = self._account
        become = ["setpriv", f"--reuid={who.pw_uid}", f"--regid={who.pw_gid}", "--clear-groups"] if who else []
        _execute([*become, "./rackspan", *arguments], log, self.clone, self._environment)


def _current_gradle(folder: Path, log: Path) -> Path:
    program = folder / "bin" / "gradle"
    if not program.exists():
        conda = next(filter(None, map(shutil.which, ("micromamba", "mamba", "conda"))), None)
        if conda is None:
            observed = "micromamba, mamba and conda are not on PATH"
            raise environment_error("no current Gradle", observed=observed, do="install one of them, or pass --gradle")
        # Without its dependencies, which are another JDK.
        options = ["--yes", "--no-deps", "--override-channels", "--channel", "conda-forge", "--prefix", str(folder)]
        _execute([conda, "create", *options, "gradle>=9.1"], log, folder.parent)
    return program


def _execute(command: Sequence[str], log: Path, place: Path, environment: Mapping[str, str] | None = None) -> None:
    limited = ["timeout", "--kill-after=60", str(_SECONDS), *command]
    with (
        log.open("wb") as out,
        subprocess.Popen(limited, cwd=place, env=environment, stdin=subprocess.DEVNULL, stdout=out, stderr=out) as job,
    ):
        try:
            code = job.wait()
        finally:
            job.terminate()  # After an interruption, the command removes its clusters.
            job.wait()
    if code:
        observed = f"exit code {code}\n{last_lines(log.read_text(errors='replace'), 30)}"
        raise RackspanError(f"{' '.join(command)} failed", observed=observed, do=f"read {log}")


def _try_commands(user: User, steps: Steps) -> None:
    for verb in ("doctor", "build"):
        with steps.step(verb) as log:
            user.rackspan([verb], log)
    with steps.step("run") as log:
        before = set(user.clone.glob("runs/*/manifest.json"))
        user.rackspan(["run", *SHORT], log)
        made = set(user.clone.glob("runs/*/manifest.json")) - before
        names = sorted(json.loads(manifest.read_bytes())["name"] for manifest in made)
        reported = json.loads((user.clone / "build" / "report" / "report.json").read_bytes())["runs"]
        if len(names) != len(set(names)) or len(reported) < 2:
            observed = f"it ran {', '.join(names)}, and the report has {len(reported)} runs"
            raise RackspanError("a part ran twice or is missing", observed=observed, do=f"read {log}")


def main(arguments: Sequence[str] | None = None) -> int:
    """Runs the steps until one fails, and returns the exit code."""
    end_on_signals()
    parser = argparse.ArgumentParser(prog="ordinary_user", description="Builds and runs as an ordinary user.")
    parser.add_argument("--results", type=Path, default=project_root() / "results" / "ordinary-user", metavar="FOLDER")
    parser.add_argument("--gradle", type=Path, metavar="PROGRAM", help="default: the newest of conda-forge")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="work in this folder, and reuse its build")
    options = parser.parse_args(arguments)
    options.results.mkdir(parents=True, exist_ok=True)
    steps = Steps(options.results.resolve(), "ordinary user")
    # The checkout may be unreadable for another user, and /tmp may be in memory.
    place = nullcontext(options.keep) if options.keep else tempfile.TemporaryDirectory(dir="/var/tmp")
    try:
        with place as name:
            folder = Path(name).resolve()
            folder.mkdir(parents=True, exist_ok=True)
            folder.chmod(folder.stat().st_mode | 0o111)
            with steps.step("Gradle") as log:
                gradle = options.gradle or _current_gradle(folder / "current-gradle", log)
            with steps.step("clone") as log:
                user = User(folder / "ordinary user", gradle.absolute())
                user.set_up(log)
            _try_commands(user, steps)
    except RackspanError as e:
        return int(e.code)
    except KeyboardInterrupt:
        return 130
    return Exit.OK


if __name__ == "__main__":
    sys.exit(main())
