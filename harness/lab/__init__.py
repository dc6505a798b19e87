"""Real Kubernetes and systemd in namespaces of their own, made from package registries alone. Needs root."""
