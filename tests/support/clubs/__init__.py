"""Organisations with officers and members, on real nodes."""
