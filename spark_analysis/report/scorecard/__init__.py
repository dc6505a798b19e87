"""The page section of the scenario `scorecard`: its tables and its chart."""
