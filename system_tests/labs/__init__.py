"""Real Kubernetes and systemd in namespaces of their own, and the stages that run Rackspan on them. Needs root."""
