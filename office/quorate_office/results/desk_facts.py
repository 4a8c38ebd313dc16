"""Reads what only the officers' store knows about how a vote was run."""

from collections.abc import Sequence
from pathlib import Path

from quorate_client import Client, LocalError, PermissionDenied
from quorate_counting.publishing.desk_facts import NO_FACTS, Declaration, DeskFacts
from quorate_office.nominations.offices import meeting_questions
from quorate_office.nominations.records import Records, vote_in
from quorate_office.results.code_count import count_codes
from quorate_office.results.invitations import count_in_two_districts, count_invitations
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_office.votes.lookup import look_up
from quorate_office.votes.vote import Vote, VoteKind
from quorate_proto.v1.election_pb2 import Election, Turnout

_NOT_ENDED_US = 2**32 * 1_000_000
"""The end of a meeting that goes on: later than all that is logged."""


def read_desk_facts(client: Client, folder: Path, vote: Vote) -> DeskFacts:
    """Return the facts on a vote. It changes nothing, and raises NotFound and NotDone.

    Anybody may make a certificate, in any folder. So it returns NO_FACTS without a usable store,
    and to somebody who is no officer.
    """
    if not (folder / STORE_FILE).exists():
        return NO_FACTS
    try:
        with Store(folder, create=False) as store:
            return _read(client, store, vote)
    except (LocalError, PermissionDenied):
        return NO_FACTS


def _read(client: Client, store: Store, vote: Vote) -> DeskFacts:
    if not vote.parts and not vote.meeting:  # a draft, or a vote that was removed
        return DeskFacts()
    lacks_turnout = not all(part.HasField("turnout") for part in vote.parts)
    lacks_siblings = vote.is_part and vote.election_set is None
    if lacks_siblings or (lacks_turnout and not vote.as_officer):
        vote = look_up(client, vote.name, as_officer=True)
    parts = [_meeting_as_election(client, vote.meeting)] if vote.meeting else vote.standing
    invitations = count_invitations(client, store, vote, parts)
    # A code that is shown at a meeting's door cannot affect the votes that have ended.
    with_codes: Sequence[Election] = vote.parts if vote.kind == VoteKind.MEETING_VOTE else parts
    members = invitations.members if invitations and vote.is_set else _entitled(vote, with_codes)
    return DeskFacts(
        invitations=invitations,
        code_count=count_codes(client, store, with_codes, members),
        in_two_districts=count_in_two_districts(client, store, vote),
        declarations=read_declarations(client, store, vote),
    )


def read_declarations(client: Client, store: Store, vote: Vote) -> list[Declaration]:
    """Return a vote's offices that were declared without a vote. A part has those of its groups."""
    if vote.meeting:
        return _declared_in_meeting(client, store, vote)
    whole = vote.with_siblings
    outcomes = Records(store).outcomes(whole.name, whole.identity)
    declarations = [outcome.declaration for outcome in outcomes]
    if not vote.is_part:
        return declarations
    return [
        declaration
        for declaration in declarations
        if not declaration.groups or set(declaration.groups).issuperset(vote.groups)
    ]


def _declared_in_meeting(client: Client, store: Store, vote: Vote) -> list[Declaration]:
    meeting = client.get_meeting(vote.meeting)
    outcomes = Records(store).outcomes(meeting.name, meeting.terms.meeting_id)
    if not outcomes:
        return []
    numbers = vote_numbers(meeting)
    questions = meeting_questions(meeting)
    declarations = list[Declaration]()
    for declaration, _, key in outcomes:
        item = vote_in(key)
        # An interrupted declaration has left its question on the agenda.
        is_asked = key in questions and questions[key].text.split() == declaration.text.split()
        if is_asked:
            continue
        if vote.kind == VoteKind.MEETING:
            declarations.append(declaration._replace(item=numbers.get(item, "")))
        elif item == vote.name:
            declarations.append(declaration)
    return declarations


def _entitled(vote: Vote, parts: Sequence[Election]) -> int:
    if vote.is_set and vote.turnout:
        return vote.turnout.eligible
    return max((part.turnout.eligible for part in parts), default=0)


def _meeting_as_election(client: Client, name: str) -> Election:
    """Return what the counts need of a meeting, in the form in which an election has it."""
    meeting = client.get_meeting(name)
    election = Election(
        name=name,
        meeting=name,
        electorate=meeting.terms.meeting_id if meeting.terms.has_electorate else b"",
        turnout=Turnout(eligible=meeting.presence.members.voters),
    )
    election.end_time.FromMicroseconds(meeting.ended_us or _NOT_ENDED_US)
    return election
