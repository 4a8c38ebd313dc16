"""Plans the erasure of a person, and keeps their old tokens from writing the name to the log."""

import asyncio
import json
from collections import deque
from collections.abc import Collection, Iterator, Sequence
from itertools import chain, islice
from typing import NamedTuple

from cryptography import x509

from quorate_common.data_format import DataFormat
from quorate_node.application.queries import hides_voters
from quorate_node.auth.tokens import Bearer
from quorate_proto.internal.command_pb2 import Command, RegisterVoter
from quorate_proto.signing.erasure import MAX_LISTED
from quorate_proto.signing.name_search import NameSearch
from quorate_proto.v1 import roll_pb2 as pb
from quorate_record.meetings import is_card_group
from quorate_replication import Elections, NotCommitted, Replica
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.ballot_box.simple import SimpleBox
from quorate_replication.state.commands.audit_rows import row_id
from quorate_replication.state.commands.erasure import (
    Reason,
    find_person,
    is_person,
    obstacles,
    opaque_id,
)
from quorate_replication.state.election import Election
from quorate_replication.state.machine import FrozenElections
from quorate_replication.state.roll.voters import unpack

Place = pb.Mention.Place


async def erased_among(
    replica: Replica, bearers: Collection[Bearer], timeout_s: float
) -> set[Bearer]:
    """Return the bearers of valid tokens whose names are gone. Raises NotCommitted.

    A token outlives its voter's erasure, and a command with it would put the name on every disk
    again. The roll has every other name that ever had a token, but this node may lag. So has an
    electorate, until it is deleted.
    """

    def query(state: Elections) -> set[Bearer]:
        return {
            each
            for each in bearers
            if (each.electorate or state.roll.erased)
            and each.voter_name not in state.roll_of(each.electorate).roll.names
        }

    if replica.peek(lambda state: not query(state)):
        return set()
    return await replica.read_latest(query, timeout_s)


async def plan_erasure(
    replica: Replica, request: pb.PlanErasureRequest, reading_us: int, timeout_s: float
) -> pb.PlanErasureResponse:
    """Return what the state has of a person, and what erasing them leaves. Raises NotCommitted.

    Where officers may not see who has voted, the answer is the same with and without a ballot.
    """
    if replica.status.configuration.format < DataFormat.V5:
        raise NotCommitted(
            "erasing needs data format 5, which the cluster enables once every node runs version "
            "0.3 or newer; finish the upgrade and try again"
        )
    plan, frozen = await replica.read_latest(
        lambda state: (_plan(state, request, reading_us), state.freeze()), timeout_s
    )
    search = NameSearch((request.name, plan.display_name, *request.spellings))
    plan.mentions.extend(await asyncio.to_thread(_find_mentions, frozen, search, request.name))
    return plan


def _plan(
    state: Elections, request: pb.PlanErasureRequest, reading_us: int
) -> pb.PlanErasureResponse:
    plan = pb.PlanErasureResponse(done=opaque_id(request.act_id) in state.roll.names)
    voter = find_person(state, request.name)
    if voter is None:
        return plan
    plan.known = True
    plan.registered = voter.registered
    plan.number = voter.number
    plan.display_name = voter.display_name
    plan.public_key = voter.public_key
    for reason, name in islice(obstacles(state, voter, reading_us), MAX_LISTED):
        is_secret = reason is Reason.HAS_VOTED and hides_voters(state.elections[name])
        shown = Reason.CAN_VOTE if is_secret else reason
        plan.obstacles.add(reason=pb.Obstacle.Reason.ValueType(shown), name=name)
    requests = (
        Command(register_voter=RegisterVoter(request_id=it.request_id)) for it in voter.answers
    )
    plan.hashed_rows = sum(state.audit_log.has_id(row_id(each)) for each in requests)
    for election in state.elections.values():
        plan.ballots += voter.name in election.participation and not hides_voters(election)
        plan.created += election.creator == voter.name
    for meeting in state.meetings.by_name.values():
        entry = state.roll_of(meeting.electorate_id).roll.get_any(voter.name)
        if entry is not None and entry.number:
            journal = meeting.attendance.journal
            plan.meetings += any(entry.number in (each.member, each.holder) for each in journal)
    return plan


def _find_mentions(frozen: FrozenElections, search: NameSearch, login: str) -> list[pb.Mention]:
    """Return the places that keep the name, and release the frozen state."""
    texts = (
        pb.Mention(place=place, name=name)
        for place, name, plain, documents in _kept_texts(frozen)
        if search.is_in(*plain) or any(_is_in_json(search, each) for each in documents)
    )
    voters = _roll_mentions(frozen, search, login)
    try:
        return list(islice(chain(texts, voters), MAX_LISTED))
    finally:
        deque(frozen.dismantle(), maxlen=0)


class _Texts(NamedTuple):
    """The plain texts and the JSON documents of one place."""

    place: "pb.Mention.Place.ValueType"
    name: str
    plain: Sequence[str] = ()
    documents: Sequence[bytes] = ()


def _kept_texts(frozen: FrozenElections) -> Iterator[_Texts]:
    """Yield all that people have written into the state, apart from the roll."""
    for name, election in frozen.elections.in_order():
        plain, documents = _texts_of(election)
        yield _Texts(
            Place.PLACE_ELECTION, name, (name, election.annulled_because, *plain), documents
        )
    for each in frozen.withdrawals:
        if not each.annulled:
            yield _Texts(Place.PLACE_ELECTION, each.name, (each.name, each.reason))
    for name, definition in frozen.drafts.in_order():
        yield _Texts(Place.PLACE_DRAFT, name, [name], [definition])
    for meeting in frozen.meetings:
        names = [meeting.name, *(vote.name for vote in meeting.votes)]
        drafts = [meeting.terms.written, *(vote.draft for vote in meeting.votes)]
        yield _Texts(Place.PLACE_MEETING, meeting.name, names, drafts)
    files = [file for it in frozen.relays for file in (it.draft, it.definition, *it.files.values())]
    yield _Texts(Place.PLACE_RELAY, "", documents=files)
    yield _Texts(Place.PLACE_CERTIFICATE, "", [_subject(it.certificate) for it in frozen.signers])
    for number, row in enumerate(frozen.audit_log.rows(), 1):
        yield _Texts(Place.PLACE_AUDIT_LOG, str(number), documents=[row])


def _subject(certificate: bytes) -> str:
    try:
        subject = x509.load_der_x509_certificate(certificate).subject
    except ValueError:
        return ""
    return " ".join(str(each.value) for each in subject)


def _roll_mentions(frozen: FrozenElections, search: NameSearch, login: str) -> Iterator[pb.Mention]:
    """Yield the other people with that name, on the roll or in an electorate, and the groups."""
    groups = set[str]()
    named = {login}
    rolls = (frozen.voters, *(each.voters for each in frozen.electorates))
    for name, packed in chain.from_iterable(each.in_order() for each in rolls):
        if not search.may_be_in(packed.decode(errors="replace")):
            continue
        voter = unpack(packed)
        if name not in named and is_person(voter) and search.is_in(name, voter.display_name):
            named.add(name)
            yield pb.Mention(place=Place.PLACE_VOTER, name=name)
        is_kept = (name != login or voter.number) and not is_card_group(voter.group)
        if is_kept and voter.group not in groups and search.is_in(voter.group):
            groups.add(voter.group)
            yield pb.Mention(place=Place.PLACE_GROUP, name=voter.group)


def _texts_of(election: Election) -> tuple[Sequence[str], Sequence[bytes]]:
    """Return the plain texts and the JSON documents of an election's ballot box."""
    match box := election.box:
        case SimpleBox():
            return (*box.choices, *box.groups), ()
        case SealedBox():
            return (), (box.definition, box.accepts)
        case ContestBox():
            return (), (box.definition,)
        case _:
            return (), ()


def _is_in_json(search: NameSearch, document: bytes) -> bool:
    """Return whether a value in a document has the name. The fields' own names do not count."""
    text = document.decode(errors="replace")
    if not search.may_be_in(text):
        return False
    try:
        values: list[object] = [json.loads(text)]
    except (ValueError, RecursionError):
        return search.is_in(text)
    while values:
        match value := values.pop():
            case str() if search.is_in(value):
                return True
            case dict():
                values.extend(value.values())
            case list():
                values.extend(value)
            case _:
                pass
    return False
