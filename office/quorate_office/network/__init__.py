"""Connections to servers outside the cluster, and the address of a hall's local network."""
