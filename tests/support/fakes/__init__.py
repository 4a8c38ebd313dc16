"""Stand-ins for a cluster or a node, for tests of the code that talks to one."""
