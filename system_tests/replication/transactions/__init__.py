"""Transactions: pipelining, rollbacks with open ones, and commits during a degrade."""
