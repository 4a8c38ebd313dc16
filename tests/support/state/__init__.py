"""State machines in memory, and commands to apply to them."""
