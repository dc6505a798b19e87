"""Load clients: our open-loop Java producer and reader, and programs that use third-party libraries."""
