"""The encrypted archive that every backup is, and writing one under a name of its own."""
