"""Reports on the summaries that other benchmark tools write. They need neither Spark nor a JDK."""
