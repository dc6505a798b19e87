"""Kafka distributions: built, found, put into an image, and rendered as Kubernetes manifests."""
