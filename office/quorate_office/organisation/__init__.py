"""The organisation: its name, look and addresses, and its mail account."""

from importlib import import_module


def __getattr__(name: str) -> object:
    """Return a name of `settings`, which had this package's path in earlier releases."""
    return getattr(import_module(f"{__name__}.settings"), name)
