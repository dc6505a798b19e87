"""Early fencing and the handover from an isolated rack."""
