"""Members' shares: reading them, the list's scale, and their way into elections and meetings."""
