"""The controller quorum: its members, its conversion and its rescue."""
