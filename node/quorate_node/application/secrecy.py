"""Warns officers of what a secret vote would withhold or reveal: when it is saved, and ended."""

import asyncio
from collections import Counter, deque
from collections.abc import Mapping
from dataclasses import replace

from quorate_common.messages import Message
from quorate_record import anonymity
from quorate_record.anonymity import AnonymitySet, Ballot
from quorate_record.formats.definition import Definition, needs_weights
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_record.meetings import VoteDraft
from quorate_replication import Elections, Replica
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.meetings import entitled_set
from quorate_replication.state.meetings.meeting import Stage
from quorate_replication.state.paper import Mark
from quorate_replication.state.roll.voters import unpack

_Ballots = tuple[Definition, Mapping[int, Mark], SortedView[bytes], SortedView[bytes]]


async def vote_warnings(replica: Replica, name: str, draft: VoteDraft) -> list[Message]:
    """Return the warning about the weights of a meeting's secret vote that has not opened.

    It counts those who take part now or, until enough of them do, all members.
    """

    def query(state: Elections) -> Message | None:
        meeting = state.meetings.get(name)
        if meeting is None:
            return None
        asked = draft.definition(meeting.terms, 0)
        questions = [replace(q, weighted=asked.is_weighted(q)) for q in asked.questions]
        if not needs_weights(questions):  # a quorum of those present needs no ballot's weight
            return None
        people = anonymity.people_by_weight(entitled_set(state, meeting, draft.excluded))
        if meeting.stage is not Stage.OPEN or sum(people.values()) < MIN_BALLOTS:
            excluded = map(state.roll_of(meeting.electorate_id).voters.voter, draft.excluded)
            members = Counter(state.roll.groups.weights(meeting.terms.groups))
            people = members - Counter(each.weight for each in excluded if each)
        min_class = 1 if draft.count_every_ballot else MIN_BALLOTS
        return anonymity.secret_weights_warning(people, meeting.terms.weight_unit, min_class)

    return [warning] if draft.secret and (warning := await replica.read(query)) else []


async def closing_warnings(replica: Replica, e: bytes, *, is_open: bool) -> list[Message]:
    """Return the warnings about a sealed election's ballots and marks for paper."""

    def query(state: Elections) -> _Ballots | None:
        if (election := state.sealed(e)) is None:
            return None
        terms = election.box.terms
        ballots = election.participation
        is_large = len(ballots) - len(election.marks) >= anonymity.enough_online(terms)
        if len(terms.classes) == 1 and is_large and not terms.meeting:
            return None  # no need to read them all
        roll = state.roll_of(election.electorate_id).roll
        return terms, dict(election.marks), ballots.freeze(), roll.freeze()

    if (found := await replica.read(query)) is None:
        return []
    terms = found[0]
    sets = await asyncio.to_thread(_count, *found)
    by_post = is_open and bool(terms.paper_s) and not terms.meeting
    return _withheld(terms, sets) + anonymity.online_warnings(
        terms, sets, papers_may_follow=by_post
    )


def _count(
    terms: Definition, marks: Mapping[int, Mark], cast: SortedView[bytes], roll: SortedView[bytes]
) -> dict[int, AnonymitySet]:
    ballots = [Ballot(number, it.weight, on_paper=True) for number, it in marks.items()]
    ballots += (
        Ballot(voter.number, terms.ballot_weight(voter.number, voter.weight))
        for voter in (unpack(roll[name]) for name in cast)
        if voter.number not in marks
    )
    for view in (cast, roll):
        deque(view.dismantle(), maxlen=0)
    return anonymity.anonymity_sets(ballots, terms.meeting.entitled if terms.meeting else None)


def _withheld(terms: Definition, sets: Mapping[int, AnonymitySet]) -> list[Message]:
    withheld = terms.withheld({weight: it.ballots for weight, it in sets.items()})
    if not withheld or len(terms.classes) == 1:
        return []
    count = sum(sets[weight].ballots for weight in withheld)
    least = terms.min_cast
    weights = anonymity.list_weights(withheld, terms.weight_unit)
    text = (
        f"fewer than {least} ballots have the weight {weights}. If voting ends now, these ballots "
        f"({count}) are withheld and not counted, and there may be no decision"
    )
    return [Message(text, code="would-withhold", count=count, least=least, weights=weights)]
