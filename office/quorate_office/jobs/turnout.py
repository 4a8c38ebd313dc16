"""The history of each election's turnout.

The cluster reports the present turnout and keeps no history. So a job samples it while a desk runs.
"""

import json
from collections.abc import Iterable
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, ElectionDetails, ElectionState, LocalError
from quorate_office.store.database import Store
from quorate_office.store.released import Documents
from quorate_office.store.schema.documents import TURNOUT
from quorate_proto.v1.election_pb2 import Election

SAMPLE_EVERY_S = 60
MAX_SAMPLES = 400
MAX_ELECTIONS = 100
_PAGE_SIZE = 1000


class Sample(NamedTuple):
    """How many had voted at a time, in seconds since 1970."""

    at_s: int
    voted: int


def followed(elections: Iterable[Election]) -> list[str]:
    """Return the names of the open elections, the first to end first."""
    running = (each for each in elections if each.state == ElectionState.OPEN)
    by_end = sorted((each.end_time.ToMicroseconds(), each.name) for each in running)
    return [name for _, name in by_end[:MAX_ELECTIONS]]


def sample(client: Client, folder: Path) -> None:
    """Add the present turnout of the open elections to their histories."""
    for name in followed(client.list_elections(page_size=_PAGE_SIZE)):
        record(folder, client.get_election_details(name, as_officer=True))


def record(folder: Path, details: ElectionDetails) -> None:
    """Add an election's present turnout to its history. Raises LocalError."""
    if (now := _present(details)) is None:
        return
    with Store(folder) as store, store.transaction(sync=False):
        samples = _earlier(store, details, now)
        if len(samples) > 1 and samples[-2].voted == now.voted:  # lengthen a level stretch
            samples.pop()
        if len(samples) >= MAX_SAMPLES:
            samples = samples[::2]
        Documents(store, TURNOUT).put(_name(details), json.dumps([*samples, now]).encode())


def history(folder: Path, details: ElectionDetails) -> list[Sample]:
    """Return an election's turnout from its opening to the present; nothing if it is hidden."""
    if (now := _present(details)) is None:
        return []
    try:
        with Store(folder, create=False) as store:
            samples = [*_earlier(store, details, now), now]
    except LocalError:  # the page works without a history
        samples = [now]
    opened_s = max(details.election.open_time.seconds, details.election.announce_time.seconds)
    return [Sample(opened_s, 0), *samples] if 0 < opened_s < samples[0].at_s else samples


def _present(details: ElectionDetails) -> Sample | None:
    election = details.election
    clock = details.cluster_time
    if clock is None or not election.HasField("turnout"):
        return None
    return Sample(min(int(clock.timestamp()), election.end_time.seconds), election.turnout.voted)


def _name(details: ElectionDetails) -> str:
    election = details.election
    key = election.name.encode() + election.definition_hash + election.sealed
    return f"turnout/{sha256(key).hexdigest()[:32]}.json"


def _earlier(store: Store, details: ElectionDetails, now: Sample) -> list[Sample]:
    """Return the stored samples that can precede `now`. A damaged history has none."""
    content = Documents(store, TURNOUT).get(_name(details)) or b"[]"
    try:
        samples = sorted(Sample(int(at), int(voted)) for at, voted in json.loads(content))
    except (ValueError, TypeError, OverflowError):
        return []
    return [it for it in samples if 0 <= it.at_s <= now.at_s and 0 <= it.voted <= now.voted]
