"""Reads what only the officers' store knows about how a vote was run."""

from pathlib import Path

from quorate_client import Client
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_office.results.code_count import count_in_folder
from quorate_office.store.database import STORE_FILE
from quorate_office.votes.vote import Vote


def read_desk_facts(client: Client, folder: Path, vote: Vote) -> DeskFacts:
    """Return the facts on a vote, or NO_FACTS if the folder has no store. It changes nothing."""
    if not (folder / STORE_FILE).exists():
        return NO_FACTS
    name = vote.leading.name if vote.parts else vote.name
    return DeskFacts(code_count=count_in_folder(client, folder, name))
