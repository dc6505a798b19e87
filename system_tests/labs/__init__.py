"""Stages that run Rackspan on real Kubernetes and systemd. Each is a program, and needs root."""
