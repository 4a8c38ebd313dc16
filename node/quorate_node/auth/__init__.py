"""Authentication of voters and officers, and reload of secrets and TLS certificates."""
