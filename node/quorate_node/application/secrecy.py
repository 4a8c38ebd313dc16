"""Warnings for officers about what a secret vote would reveal, or leave uncounted.

Ballots are anonymous only among those of the same weight. A weight with few ballots either exposes
its voters, or its ballots are withheld from the count. Officers are warned when they save a
meeting's vote, and before they end a sealed election.
"""

import asyncio
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from typing import NamedTuple

from quorate_common.messages import Message
from quorate_record import anonymity
from quorate_record.anonymity import AnonymitySet, Ballot
from quorate_record.formats.charter import has_tellers
from quorate_record.formats.definition import (
    Definition,
    counts_every_ballot_by_default,
    needs_weights,
)
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_record.meetings import VoteDraft
from quorate_replication import Elections, Replica
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.meetings import entitled_set
from quorate_replication.state.meetings.meeting import Stage
from quorate_replication.state.paper import Mark
from quorate_replication.state.roll.voters import unpack


class _FrozenBallots(NamedTuple):
    """The ballots of a sealed election, in a form that another thread may read."""

    terms: Definition
    marks: Mapping[int, Mark]
    """The voters who are marked for a paper ballot, by number."""
    participation: SortedView[bytes]
    """Has the name of each voter who has voted."""
    roll: SortedView[bytes]
    """The packed entries of the election's voters, by name."""


async def vote_warnings(replica: Replica, name: str, draft: VoteDraft) -> list[Message]:
    """Return the warning about the weights of a secret vote, before it opens in meeting `name`.

    It counts the members who take part now or, until enough of them do, all members. A chair who
    counts every ballot gets none: the form and the ballot say what the totals can give away.
    """
    data_format = replica.status.configuration.format

    def query(state: Elections) -> Message | None:
        meeting = state.meetings.get(name)
        if meeting is None:
            return None
        counts_by_default = counts_every_ballot_by_default(
            has_key_holder=not has_tellers(meeting.terms.charter), data_format=data_format
        )
        if counts_by_default and not draft.withhold_rare_weights:
            return None
        definition = draft.definition(meeting.terms, ends_us=0)  # the end does not matter here
        questions = [
            replace(question, weighted=definition.is_weighted(question))
            for question in definition.questions
        ]
        # A quorum of the attendance needs no weights on the ballots, even if it is by weight.
        if not needs_weights(questions):
            return None

        entitled = entitled_set(state, meeting, draft.excluded)
        people_by_weight = anonymity.people_by_weight(entitled)
        if meeting.stage is not Stage.OPEN or sum(people_by_weight.values()) < MIN_BALLOTS:
            # A new meeting's votes are saved before its electorate has any entry.
            voters = state.signed.voters
            excluded = [voters.voter(number) for number in draft.excluded]
            excluded_by_weight = Counter(voter.weight for voter in excluded if voter is not None)
            members_by_weight = Counter(state.roll.groups.weights(meeting.terms.groups))
            people_by_weight = members_by_weight - excluded_by_weight

        # The fewest people that each weight must have for the vote to be opened.
        min_class = 1 if draft.count_every_ballot else MIN_BALLOTS
        weight_unit = meeting.terms.weight_unit
        if definition.counts_by_weight:
            return anonymity.secret_weights_warning(people_by_weight, weight_unit, min_class)
        return anonymity.quorum_weights_warning(people_by_weight, weight_unit, min_class)

    if not draft.secret:
        return []
    warning = await replica.read(query)
    return [warning] if warning else []


async def closing_warnings(
    replica: Replica, election_hash: bytes, *, is_open: bool
) -> list[Message]:
    """Return the warnings about ending a sealed election with the ballots that it has now.

    `is_open` says whether it still takes ballots online.
    """

    def query(state: Elections) -> _FrozenBallots | None:
        election = state.sealed(election_hash)
        if election is None:
            return None
        terms = election.box.terms
        participation = election.participation
        online_ballots = len(participation) - len(election.marks)
        has_enough_online = online_ballots >= anonymity.enough_online(terms)
        has_one_weight = len(terms.classes) == 1
        if has_one_weight and has_enough_online and not terms.meeting:
            return None  # there is nothing to warn of, so the ballots need not be read
        roll = state.roll_of(election.electorate_id).roll
        return _FrozenBallots(terms, dict(election.marks), participation.freeze(), roll.freeze())

    ballots = await replica.read(query)
    if ballots is None:
        return []
    terms = ballots.terms
    sets_by_weight = await asyncio.to_thread(_find_anonymity_sets, ballots)
    papers_may_follow = is_open and bool(terms.paper_s) and not terms.meeting
    warnings = _withholding_warnings(terms, sets_by_weight)
    warnings += anonymity.online_warnings(
        terms, sets_by_weight, papers_may_follow=papers_may_follow
    )
    return warnings


def _find_anonymity_sets(frozen: _FrozenBallots) -> dict[int, AnonymitySet]:
    """Group the paper and online ballots by weight, and release the frozen views."""
    terms = frozen.terms
    ballots = [Ballot(number, mark.weight, on_paper=True) for number, mark in frozen.marks.items()]
    for name in frozen.participation:
        voter = unpack(frozen.roll[name])
        if voter.number not in frozen.marks:
            ballots.append(Ballot(voter.number, terms.ballot_weight(voter.number, voter.weight)))

    for view in (frozen.participation, frozen.roll):
        for _ in view.dismantle():
            pass  # freed in steps: all at once would block every thread

    entitled = terms.meeting.entitled if terms.meeting else None
    return anonymity.anonymity_sets(ballots, entitled)


def _withholding_warnings(
    terms: Definition, sets_by_weight: Mapping[int, AnonymitySet]
) -> list[Message]:
    """Return a warning if some weights have too few ballots to be counted."""
    ballots_by_weight = {weight: group.ballots for weight, group in sets_by_weight.items()}
    withheld_weights = terms.withheld(ballots_by_weight)
    has_one_weight = len(terms.classes) == 1
    if not withheld_weights or has_one_weight:
        return []
    count = sum(ballots_by_weight[weight] for weight in withheld_weights)
    least = terms.min_cast
    weights = anonymity.list_weights(withheld_weights, terms.weight_unit)
    text = (
        f"fewer than {least} ballots have the weight {weights}. If voting ends now, these ballots "
        f"({count}) are withheld and not counted, and there may be no decision"
    )
    return [Message(text, code="would-withhold", count=count, least=least, weights=weights)]
