"""Shared fixtures and stand-ins, in one package for each kind of thing that they stand in for."""
