"""Nodes that were laid out and never started from their folders here, as their markers say."""

import json
from collections.abc import Container
from pathlib import Path

from quorate_operations.provision.layout import NEWBORN


def is_joining(directory: Path, name: str) -> bool:
    """Tell whether it is to join the cluster: unless it runs elsewhere, it does not vote yet."""
    return "joining" in _marker(directory, name)


def begins_with_state(directory: Path, name: str) -> bool:
    """Tell whether it holds what a recovery or a backup has given it."""
    return "begins_with" in _marker(directory, name)


def _marker(directory: Path, name: str) -> Container[str]:
    try:
        return set(json.loads((directory / "nodes" / name / "data" / NEWBORN).read_bytes()))
    except (OSError, ValueError, TypeError):  # a node says what is wrong with it
        return ()
