"""Limits of waits for what must come."""

# Seconds; far more than a busy machine needs. What has not come by then will not come.
STUCK = 180
