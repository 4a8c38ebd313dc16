"""Filling a seat again, when its winner declines or must choose.

The new vote is an election of its own, made like a run-off: for the same voters, and as secret as
the first. `seat_ballot` has its question, and `results.seats` the remark on the first result.
Everything here raises LocalError.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, MeetingState, NotFound, SealedStage, WrittenElection
from quorate_common.messages import Message
from quorate_counting.questions import Question
from quorate_counting.same_person import spelling_key
from quorate_office.elections import decision_rules, runoff
from quorate_office.elections.seat_ballot import Field, check_names, field_for, seat_question
from quorate_office.refusal import Refused
from quorate_office.results.seat_wording import word_description
from quorate_office.results.seats import Seat, read_seats
from quorate_office.votes.agenda_numbers import main_items
from quorate_office.votes.lookup import look_up, look_up_or_none, read_details, read_sealed
from quorate_office.votes.seat_names import NewVote
from quorate_office.votes.vote import Vote
from quorate_proto.signing.electorate import MAX_NOTICES


class Refill(NamedTuple):
    """A seat, and its next new vote before the officer has chosen the candidates."""

    seat: Seat
    field: Field
    name: str
    title: str
    language: str

    @property
    def leaver(self) -> str:
        """The winner who does not take the seat."""
        return self.seat.winners[-1]

    def question(self, names: Sequence[str]) -> Question:
        """Return the question with these candidates."""
        return seat_question(self.seat.question, check_names(self.field, names), self.language)


def find_seats(seats: Sequence[Seat], winner: str, question: str | None = None) -> list[Seat]:
    """Return the seats that somebody has won, or those of one question. Raises Refused if none."""
    asked = [seat for seat in seats if question in {None, seat.question.id}]
    won = [seat for seat in asked if winner in seat.winners] or [
        seat for seat in asked if spelling_key(winner) in map(spelling_key, seat.winners)
    ]
    if not won:
        text = f"no published result here says that {winner} has won this seat"
        raise Refused("NOT_A_WINNER", Message(text, code="seat-not-won", name=winner))
    return won


def require_leaver(seat: Seat, winner: str) -> None:
    """Raise Refused if a new vote has put somebody else in the winner's place."""
    holder = seat.winners[-1]
    if spelling_key(winner) != spelling_key(holder):
        text = f"{holder} has won that seat in a new vote"
        raise Refused("SEAT_FILLED", Message(text, code="seat-filled", name=holder))


def prepare(client: Client, folder: Path, seat: Seat, language: str) -> Refill:
    """Return the next new vote on a seat, with its texts in `language`."""
    first = seat.first
    new_vote = NewVote(first.name, seat.number, seat.attempts + 1, language)
    title = new_vote._replace(first=first.title).title
    is_named_like_title = first.is_sealed and not first.meeting
    return Refill(
        seat,
        field_for(seat, _seats_around(client, folder, first)),
        name=new_vote.title if is_named_like_title else new_vote.name,
        title=title,
        language=language,
    )


def _seats_around(client: Client, folder: Path, first: Vote) -> list[Seat]:
    """Return the seats of the whole election, set or meeting."""
    if not first.meeting:
        return read_seats(client, folder, look_up(client, first.whole))
    items = main_items(client.get_meeting(first.meeting))
    names = [item.election for item in items if item.draft.questions]
    seats = list[Seat]()
    for name in dict.fromkeys([first.name, *names]):
        if vote := look_up_or_none(client, name):
            seats += read_seats(client, folder, vote)
    return seats


def require_ready(client: Client, seat: Seat) -> None:
    """Raise Refused unless a new vote can open, and the results can then take their remarks."""
    if under_way := seat.under_way:
        text = f"“{under_way.title}” has no result yet; wait for it, or annul it"
        raise Refused("SEAT_PENDING", Message(text, code="seat-pending", title=under_way.title))
    meeting = seat.first.meeting
    if meeting and client.get_meeting(meeting).state == MeetingState.ENDED:
        text = (
            "the meeting has ended; fill the seat in a new election or at the next meeting, and "
            "add a remark to this result"
        )
        raise Refused("MEETING_ENDED", Message(text, code="seat-meeting-ended"))
    for vote in seat.noted:
        if not meeting and is_provisional(client, vote):
            title = vote.title
            text = f"confirm the result of “{title}” first; until then its winners can change"
            raise Refused("RESULT_NOT_FINAL", Message(text, code="seat-provisional", title=title))
        if any(len(part.corrections.remarks) >= MAX_NOTICES for part in vote.parts):
            text = "the result has no room for another remark; fill the seat in a new election"
            raise Refused("TOO_MANY_REMARKS", Message(text, code="seat-remarks-full"))


def is_provisional(client: Client, vote: Vote) -> bool:
    """Return whether it is a secret ballot whose result is not confirmed, and takes no remark."""
    sealed_parts = filter(None, (read_sealed(client, part) for part in vote.standing))
    return any(sealed.stage is not SealedStage.FINAL for sealed in sealed_parts)


def find_draft(client: Client, folder: Path, refill: Refill) -> Vote | None:
    """Return the new vote, if an earlier attempt has left its draft."""
    try:
        return look_up(client, refill.name, drafts_in=folder)
    except NotFound:
        return None


def plan_refill(
    client: Client, folder: Path, refill: Refill, names: Sequence[str], ends: datetime
) -> WrittenElection:
    """Return the new vote with these candidates, outside a meeting. Go on as with a run-off."""
    seat = refill.seat
    require_ready(client, seat)
    part = seat.first.standing[0]
    definition = replace(
        read_details(client, seat.first, part).definition,
        title=refill.title,
        # The first description is about all offices, and may have a declaration.
        description=word_description(refill.leaver, seat.first.title, refill.language),
        questions=(refill.question(names),),
        groups=seat.groups,
    )
    planned = runoff.plan_further_vote(refill.name, definition, ends, read_sealed(client, part))
    return decision_rules.with_first_voters(client, folder, planned, part.name)
