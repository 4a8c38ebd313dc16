"""Reads a vote's declarations alone, for callers that need none of the desk's other facts."""

from contextlib import suppress
from pathlib import Path

from quorate_client import Client, LocalError
from quorate_counting.publishing.desk_facts import Declaration
from quorate_office.results.desk_facts import read_declarations
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.votes.vote import Vote


def find_declarations(client: Client, folder: Path, vote: Vote) -> list[Declaration]:
    """Return the offices that were declared without a vote. Without a usable store, none."""
    if (folder / STORE_FILE).exists():
        with suppress(LocalError), Store(folder, create=False) as store:
            return read_declarations(client, store, vote)
    return []
