"""Tells a desk which node an operator's command has stopped on purpose.

The command writes the node's name into FILE on each desk's machine, and removes it afterwards.
"""

import time
from pathlib import Path

FILE = Path("/run/quorate-planned")
VALID_S = 15 * 60
"""An older file is ignored: its command may have been interrupted."""


def planned_node() -> str:
    """Return the name of the node that is being restarted or upgraded, or ""."""
    try:
        is_recent = time.time() - FILE.stat().st_mtime < VALID_S
        return FILE.read_text(errors="replace").strip() if is_recent else ""
    except OSError:
        return ""
