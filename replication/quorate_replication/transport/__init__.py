"""The peer transport: Raft messages over TCP with mutual TLS."""
