"""Trustees' links: the two ends of the relay, and the mail that says whose turn it is."""
