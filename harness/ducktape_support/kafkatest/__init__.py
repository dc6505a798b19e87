"""Apache Kafka's own ducktape tests, and tests that are built on their services or their layout."""
