"""Isolated machines for ducktape services that are not Rackspan's own."""
