"""A member's persistent state: the write-ahead log, the snapshot and its identity."""
