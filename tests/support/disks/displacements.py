"""The ways in which people take a file or folder from its path while a program uses it."""

import subprocess
from pathlib import Path
from tempfile import mkdtemp


def move_away(path: Path) -> Path:
    """Rename it, and return its new path."""
    return path.rename(Path(mkdtemp(dir=path.parent), path.name))


def delete(path: Path) -> None:
    subprocess.run(["rm", "-r", path], check=True)


def swap_for_copy(path: Path) -> None:
    """Put an equal copy in its place. Copying in this process would drop its SQLite locks."""
    subprocess.run(["cp", "-a", move_away(path), path], check=True)


DISPLACEMENTS = (move_away, delete, swap_for_copy)
