"""Reads results, and the facts that the officers' store adds to them."""
