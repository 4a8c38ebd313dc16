"""Filling a seat again while its meeting goes on. See `elections.refilling`."""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import Client
from quorate_office.elections import manage
from quorate_office.elections.refilling import Refill, is_provisional, require_ready
from quorate_office.meetings.guards import require_no_other_vote
from quorate_office.meetings.refusals import require
from quorate_office.meetings.votes import add_after, find_vote
from quorate_office.nominations.declarations import without_declarations
from quorate_office.votes.agenda_numbers import holdings_of


def add_refill(client: Client, folder: Path, refill: Refill, names: Sequence[str]) -> str:
    """Put the new vote on the agenda, and return its name. Raises LocalError and MeetingRefused.

    A secret first vote is confirmed now, and not at the meeting's end, so that it takes the remark.
    """
    seat = refill.seat
    require_ready(client, seat)
    meeting = client.get_meeting(seat.first.meeting)
    require_no_other_vote(meeting, refill.name)
    original = find_vote(meeting, seat.first.name)
    # The counted question also has the meeting's own rules, which a draft must not repeat.
    asked = next(asked for asked in original.draft.questions if asked.id == seat.question.id)
    question = refill._replace(seat=replace(seat, question=asked)).question(names)
    description = without_declarations(original.draft.description)
    draft = replace(
        original.draft, title=refill.title, questions=(question,), description=description
    )
    for vote in seat.noted:
        if is_provisional(client, vote):
            require(manage.confirm(client, folder, vote).act)
    prepared = meeting.vote(refill.name)
    if prepared and prepared.draft != draft:  # an earlier attempt had other candidates
        replaces = prepared.draft.digest
        require(client.put_vote(meeting.name, draft, name=refill.name, replaces=replaces))
    held = [vote for vote in holdings_of(meeting, original.name) if vote.name != refill.name]
    return add_after(client, meeting, held[-1], refill.name, draft)
