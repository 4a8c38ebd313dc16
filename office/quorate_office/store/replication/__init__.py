"""Replicates a store through the cluster, which sees only encrypted records.

`office_key` has the cryptography, `connection` reaches the cluster, `rows` and `documents` turn
rows into records and back, `replica` reads and commits them, and `leases` has locks among desks.
"""
