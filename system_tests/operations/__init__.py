"""Controllers, alerts, access control, and the remedies that messages and the runbook give."""
