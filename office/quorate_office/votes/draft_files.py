"""Finds the drafts that are files in an officer's folder: those of secret ballots and of sets."""

from collections.abc import Collection
from pathlib import Path

from quorate_client import LocalError, WrittenElection
from quorate_office.election_toml import read_election_file

MAX_FILES = 100
FILE_SUFFIX = ".toml"


def is_kept_in_file(written: WrittenElection) -> bool:
    """Return whether a draft's home is its file. That of any other draft is the cluster."""
    return written.sealed is not None or written.is_set


def unannounced_files(folder: Path, announced: Collection[str]) -> dict[str, WrittenElection]:
    """Return the drafts by their files' names, except those whose name is in `announced`."""
    elections = dict[str, WrittenElection]()
    for path in sorted(folder.glob(f"*{FILE_SUFFIX}"))[:MAX_FILES]:
        try:
            written = read_election_file(path)
        except LocalError:
            continue  # not an election file, or being edited
        if is_kept_in_file(written) and written.name not in announced:
            elections[path.name] = written
    return elections
