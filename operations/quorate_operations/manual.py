"""Finds the pages of this version's manual, for the desk and `quorate help`."""

from pathlib import Path

from quorate_operations.deploy.bootstrap import shipped

MOVED_PAGES = {
    "operations/certificates.md": "operations/experts/certificates.md",
    "operations/cluster-secret.md": "operations/experts/cluster-secret.md",
    "operations/desk-by-hand.md": "operations/experts/desk-by-hand.md",
    "operations/emergencies/lost-server.md": "operations/compose-emergencies.md",
    "operations/emergencies/lost-volume.md": "operations/compose-emergencies.md",
    "operations/install-by-hand.md": "operations/experts/install-by-hand.md",
    "operations/install.md": "operations/experts/ansible.md",
    "operations/membership.md": "operations/experts/membership.md",
    "operations/one-server.md": "operations/compose-server.md",
    "operations/playbooks.md": "operations/experts/playbooks.md",
    "operations/receipt-keys.md": "operations/experts/receipt-keys.md",
    "operations/reverse-proxy.md": "operations/experts/reverse-proxy.md",
    "operations/web-server.md": "operations/experts/web-server.md",
}
"""The present name of each page that a release had under another name.

Bookmarks, and the comments in files that a release installed, still use the former names.
"""
_SUFFIXES = {".md", ".png", ".svg", ".json"}


def list_manual() -> dict[str, Path]:
    """Return the manual's files by their names below `docs/`, including former names."""
    root = shipped() / "docs"
    files = [file for file in root.rglob("*") if file.suffix in _SUFFIXES]
    by_name = {file.relative_to(root).as_posix(): file for file in files}
    for former_name, name in MOVED_PAGES.items():
        by_name[former_name] = root / name
    return by_name
