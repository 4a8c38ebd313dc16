"""The command that updates the translations."""
