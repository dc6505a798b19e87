"""The runner behind `rackspan test`: the list of stages, their execution, retries and counts."""
