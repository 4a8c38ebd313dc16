"""Counts finished elections in a thread, or in a child process if they are large."""
