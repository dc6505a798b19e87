"""The base of Rackspan's services, which work with any ducktape cluster."""

import os
from collections import Counter
from collections.abc import Iterable
from typing import Any

from ducktape.services.service import Service

from harness.common.installation import is_installed
from harness.common.paths import project_root
from harness.ducktape_support.rack_cluster import RackCluster, has_slots, nodes_by_type


class SlotService(Service):  # type: ignore[misc]  # ducktape has no types
    """A service whose nodes are slots, which it binds to the hosts that it uses.

    The slots come from the test's cluster if that has the requested types. Otherwise, as with a cluster file of
    machines, the service has slots of its own.
    """

    def __init__(self, context: Any, types: Iterable[str]) -> None:
        wanted = Counter(types)
        self._slots = context.cluster if has_slots(context.cluster, wanted) else RackCluster(slots=wanted)
        _export_checkout()
        super().__init__(context, cluster_spec=nodes_by_type(wanted.elements()))

    @property
    def cluster(self) -> Any:
        """The cluster from which ducktape allocates the nodes of this service."""
        return self._slots

    def allocate_nodes(self) -> None:
        """Takes the slots, with their accounts on this machine."""
        super().allocate_nodes()
        for slot in self.nodes:
            slot.isolated.logger, slot.on_host.logger = None, self.logger
            slot.account = slot.on_host

    def free(self) -> None:
        """Returns the slots, which are isolated nodes for the next service."""
        slots = list(self.nodes)
        super().free()
        for slot in slots:
            slot.account = slot.isolated


def _export_checkout() -> None:
    """Lets Python clients import the harness. Plain ducktape adds a checkout only to its own `sys.path`."""
    paths = [path for path in os.environ.get("PYTHONPATH", "").split(os.pathsep) if path]
    if not is_installed() and str(project_root()) not in paths:
        os.environ["PYTHONPATH"] = os.pathsep.join([str(project_root()), *paths])
