"""Stand-ins for the peers of a Raft member, and the messages between them."""
