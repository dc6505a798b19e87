"""Gives a long command the right to create networks before its work begins."""

from harness.backends.netns import NetnsBackend
from harness.backends.network import namespaces
from harness.backends.network.netns_support import attempt
from harness.common.paths import clusters_folder


def acquire_network_rights() -> None:
    """Enters a user namespace if this process is not root and the machine allows it.

    That restarts the command, so call this before any work that must not be repeated. Call it after the build, because
    Gradle would take the user for root and look for its cache in root's home.
    """
    if not namespaces.capable() and not attempt().skip_reason:
        NetnsBackend.at(clusters_folder() / "any").prepare()
    namespaces.may_restart = False
    namespaces.clusters_are_private = True
