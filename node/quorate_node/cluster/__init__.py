"""A node's part in running the cluster: status, membership, timers and state export."""
