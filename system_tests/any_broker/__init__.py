"""Tests that hold for any correct Kafka broker, with or without Rackspan's patches."""
