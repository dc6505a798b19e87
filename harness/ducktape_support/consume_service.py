"""The group consumer of the Java load client as a ducktape service."""

from typing import Any

from harness.backends.host import Host
from harness.distribution.locate import Distribution
from harness.ducktape_support.session_load_client import start_client
from harness.ducktape_support.steered_service import Row, SteeredService
from harness.load.client import LoadClient
from harness.load.command import Consume
from harness.run_folder.run_folder import RunFolder


class ConsumeService(SteeredService):
    """Reads a topic and commits offsets while it runs."""

    logs = {"log": {"path": "consume.log", "collect_default": True}}  # noqa: RUF012  # ducktape reads a class attribute

    def __init__(self, context: Any, distribution: Distribution, consume: Consume, run: RunFolder) -> None:
        super().__init__(context, consume.group, run)
        self.distribution = distribution
        self.consume = consume

    def launch(self, host: Host) -> LoadClient:
        """Starts the consumer."""
        return start_client(self.context, self.distribution, self.consume.args(), self.log, host)

    @property
    def last(self) -> Row:
        """The newest totals: consumed, commits and failed_commits."""
        return self.process.lines[-1] if self.process.lines else {}
