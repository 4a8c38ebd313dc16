"""A node's part in sealed elections: receipts, attestations and the record."""
