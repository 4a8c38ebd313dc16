"""The ways in which a file or folder leaves its path while a process uses it."""

import shutil
import subprocess
from pathlib import Path


def aside(path: Path) -> Path:
    """Return where `move` and `replace_with_copy` put the original."""
    return path.with_name(f"aside-{path.name}")


def move(path: Path) -> None:
    path.rename(aside(path))


def delete(path: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()


def replace_with_copy(path: Path) -> None:
    copy = path.with_name(f"copy-{path.name}")
    subprocess.run(["cp", "-a", path, copy], check=True)  # a read here drops SQLite's locks
    move(path)
    copy.rename(path)


def empty(path: Path) -> None:
    if path.is_dir():
        for entry in path.iterdir():
            delete(entry)
    else:
        path.write_bytes(b"")


DISPLACEMENTS = (move, delete, replace_with_copy)
