"""Counts finished elections in a child process."""
