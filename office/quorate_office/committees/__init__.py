"""A committee's decisions by e-mail, and their register."""
