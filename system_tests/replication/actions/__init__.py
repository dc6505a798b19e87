"""Harmless events that look like the cause of an automatic action."""
