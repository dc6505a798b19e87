"""The remedies that messages, tools and the runbook give, carried out as printed."""
