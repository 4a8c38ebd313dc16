"""Disaster recovery: a new cluster from a backup, or from the surviving disks.

Both create new data folders with an initial state (`provision.InitialState`) and a new cluster id,
so that no node of the old cluster is a member of the new one.
"""
