"""Finds what a name stands for, and says which step comes next."""
