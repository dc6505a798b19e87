"""Decides whether a test's process moves into the network of its nodes."""

import inspect
import sys
from typing import Any

from harness.ducktape_support.nodes.account import NodeAccount
from harness.ducktape_support.nodes.fleet import FLEET

_RACKSPAN = ("harness.", "system_tests.")


def uses_rackspan(test_class: type) -> bool:
    """True if the file of a test class, or of a base class, has or imports something of Rackspan."""
    modules = {sys.modules[cls.__module__] for cls in test_class.__mro__ if cls.__module__ in sys.modules}
    values = (value for module in modules for value in (module, *vars(module).values()))
    names = (value.__name__ if inspect.ismodule(value) else getattr(value, "__module__", "") for value in values)
    return any(str(name).startswith(_RACKSPAN) for name in names)


def join_on_allocation(cluster: Any) -> None:
    """Starts nodes as a test takes them from its cluster, and moves the test's thread into their network.

    Rackspan's clusters listen in the network that the thread leaves, so this is only for tests that use none.
    """
    allocate = cluster.do_alloc

    def do_alloc(spec: Any) -> Any:
        nodes = allocate(spec)
        # Only Rackspan's services ask for slots in this form. They may be imported in ways that the caller missed.
        if not getattr(spec, "is_for_hosts", False):
            for account in (node.account for node in nodes if isinstance(node.account, NodeAccount)):
                account.boot()
                FLEET.network(account.addresses).join()
        return nodes

    cluster.do_alloc = do_alloc
