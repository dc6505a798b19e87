"""Disks that hang, fail or are replaced, including those of controllers."""
