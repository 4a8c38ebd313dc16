"""Ballot encryption, and the keys and key shares of trustees."""
