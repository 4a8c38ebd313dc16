"""Real clusters on this machine, and the load that tests put on them."""
