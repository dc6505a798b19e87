"""Temporary topics on a cluster that the harness did not start.

The load client's `topics` command administers them, because only Kafka's Java client reads every `--command-config`
file. It deletes its topics when its input ends, and therefore also after this process was killed.
"""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from harness.common.errors import RackspanError
from harness.common.jvm_flags import QUICK
from harness.load.client import LoadClientError
from harness.load.command import java_command, load_jar
from harness.load.process import LoadProcess

_SECONDS = 150  # a request in progress and the next one, each with the admin client's timeout of 60 s


class OwnTopics(LoadProcess):
    """Creates topics, and deletes them at the end of a `with` block.

    Afterwards, `left` has the topics that may still exist, each with the reason.
    """

    def __init__(
        self, bootstrap: str, command_config: Path | None, libs: Path, log: Path, jars: Sequence[Path] = ()
    ) -> None:
        args = ["topics", "--bootstrap", bootstrap]
        args += ["--command-config", str(command_config)] if command_config else []
        super().__init__(java_command(load_jar(), libs, args, jvm=(*QUICK, "-Xmx128m"), jars=jars), log)
        self.left: dict[str, str] = {}
        self._bootstrap = bootstrap
        self._requested: list[str] = []

    def cluster(self) -> dict[str, Any]:
        """Returns the cluster's `id`, its `racks` by broker, its `features`, and the names of the producer `settings`
        in the command config. Raises RackspanError.
        """
        try:
            line = self.wait_line("cluster", _SECONDS)
        except LoadClientError as e:
            do = "check that --command-config is a Java properties file, and that `rackspan build` is up to date"
            raise RackspanError("cannot start the admin client", observed=e.observed, do=do, code=e.code) from e
        if "error" in line:
            raise RackspanError(
                f"cannot connect to the cluster at {self._bootstrap}",
                observed=line["error"],
                do="check the address, and the security settings in the file of --command-config; "
                "add the jar of a missing class with --client-jar",
            )
        return line

    def create(
        self, name: str, partitions: int, replication: int, settings: Mapping[str, str], number: int = 0
    ) -> dict[str, Any]:
        """Creates a topic on the same brokers as the first one with that `number`, if allowed. Returns its `replicas`
        by partition, and the `settings` that define an acknowledgement. Raises RackspanError, also if the topic exists.
        """
        words = [
            name,
            str(partitions),
            str(replication),
            str(number),
            *(f"{key}={value}" for key, value in settings.items()),
        ]
        self._requested.append(name)
        line = self._steer(f"create {json.dumps(words)}", "created", _SECONDS)
        if "error" in line:
            raise RackspanError(
                f"cannot create the topic {name}",
                observed=line["error"],
                do="check the topic settings of the workload, and that this user may create, write and delete topics",
            )
        return line

    def leaders(self) -> dict[str, list[int]]:
        """Returns the leader of each partition by topic, or nothing if the cluster did not respond."""
        return dict(self._steer("leaders", "leaders", _SECONDS).get("leaders", {}))

    def __exit__(self, *error: object) -> None:
        # The process is not killed while it may have topics: after a second interrupt it deletes them by itself.
        if self._requested:
            try:
                self.left = self.drain(_SECONDS)["left"]
            except LoadClientError as e:
                self.left = dict.fromkeys(self._requested, e.brief)
        super().__exit__(*error)
