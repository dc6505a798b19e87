"""Two sites through cut links and lost sites, by hand and with the autopilot."""
