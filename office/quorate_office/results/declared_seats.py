"""The offices of an election or a set that were filled without a vote, as seats to fill again.

A new vote is named after one part, and its remark goes on that part's result. So each declaration
is assigned to a part: its district's, or else the first.
"""

import json
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError
from quorate_counting.questions import Question
from quorate_office.nominations.records import DeclaredOutcome, Records
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election


class DeclaredSeats(NamedTuple):
    """An office's question, the groups that would have voted on it, and its winners."""

    question: Question
    groups: tuple[str, ...]
    winners: Sequence[str]


def read_declared_seats(
    client: Client, folder: Path, vote: Vote, part: Election
) -> list[DeclaredSeats]:
    """Return the declared offices that are assigned to one of a vote's parts."""
    if vote.meeting or not (folder / STORE_FILE).exists():
        return []
    whole = look_up(client, vote.whole) if vote.is_part else vote
    outcomes = list[DeclaredOutcome]()
    with suppress(LocalError), Store(folder, create=False) as store:  # the counted seats remain
        outcomes = Records(store).outcomes(whole.name, whole.identity)

    offices = list[DeclaredSeats]()
    for outcome in outcomes:
        everybody = {*whole.groups, *outcome.untold_groups}
        groups = tuple(sorted(outcome.declaration.groups or everybody))
        own_parts = [other for other in whole.parts if tuple(sorted(other.groups)) == groups]
        if (own_parts or whole.parts)[0].name == part.name:
            question = Question.from_json(json.loads(outcome.question))
            offices.append(DeclaredSeats(question, groups, outcome.declaration.elected))
    return offices
