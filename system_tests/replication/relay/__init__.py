"""A follower copies records from a replica in its own rack, the relay. That follower is called the mate."""
