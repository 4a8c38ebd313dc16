"""Quorate's programs as processes, and the terminals and users that run them."""
