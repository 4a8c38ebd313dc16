"""A node's part in running the cluster: status, membership, clocks, peer requests, state export."""
