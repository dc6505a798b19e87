"""The page section of the scenario `scorecard`: one table and one chart."""
