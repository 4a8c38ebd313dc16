"""Troubles of an installation: finding them, wording them, and remembering who was told."""
