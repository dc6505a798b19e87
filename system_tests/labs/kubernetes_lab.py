"""Runs an empty Kubernetes lab until it is interrupted, or a command in that lab.

python -m system_tests.labs.kubernetes_lab up [--image ARCHIVE]...
python -m system_tests.labs.kubernetes_lab exec kubectl get nodes
"""

import argparse
import signal
import subprocess
import sys
from pathlib import Path

from harness.common.errors import RackspanError, usage_error
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.distribution.locate import find
from system_tests.labs.kubernetes import KubernetesLab
from system_tests.labs.sandbox import Sandbox
from system_tests.labs.stage import run_stage

FOLDER = project_root() / "build" / "kubernetes-lab"


def main() -> int:
    """Returns the exit code."""
    parser = argparse.ArgumentParser(prog="python -m system_tests.labs.kubernetes_lab")
    parser.add_argument("--lab", type=Path, default=FOLDER, help="the lab's folder (default: %(default)s)")
    verbs = parser.add_subparsers(dest="verb", required=True)
    up = verbs.add_parser("up", help="run a lab that has the image of this build")
    up.add_argument("--image", type=Path, action="append", default=[], help="another image, from `docker save`")
    verbs.add_parser("exec", help="run a command in the lab").add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    if options.verb == "up":
        return run_stage(lambda progress: _up(options.lab, options.image, progress))
    if not options.command:
        parser.error("exec needs a command")
    try:
        return subprocess.call(Sandbox(options.lab).command(options.command))
    except RackspanError as e:
        print(e, file=sys.stderr)
        return e.code


def _up(folder: Path, images: list[Path], progress: Progress) -> None:
    if missing := [str(image) for image in images if not image.is_file()]:
        raise usage_error("cannot import an image", observed=f"no file {', '.join(missing)}", do="correct --image")
    distribution = find("rackspan")
    with KubernetesLab.running(folder, progress) as lab:
        with progress.step("images imported"):
            lab.import_distribution(distribution)
            for image in images:
                lab.import_image(image)
        progress.note("the lab is up; Ctrl-C removes it")
        signal.pause()


if __name__ == "__main__":
    sys.exit(main())
