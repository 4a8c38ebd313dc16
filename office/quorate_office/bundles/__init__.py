"""Ballot bundles: files of ballots that were filled in elsewhere, and casting them."""
