"""Hosts behind one interface, the backends that supply them, and the networks between them."""
