"""Handlers of the commands in a batch. Each changes the state and returns an outcome."""
