"""Helpers that every program shares. This package imports no other package of Quorate."""
