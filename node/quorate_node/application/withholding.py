"""Warns officers of the ballots that would stay sealed if a weighted secret vote ended now."""

import asyncio
from collections import Counter, deque

from quorate_common.messages import Message
from quorate_node.application.validation import list_weights
from quorate_record.formats.definition import Definition
from quorate_replication import Elections, Replica
from quorate_replication.state.collections import SortedView
from quorate_replication.state.roll.voters import unpack


async def withholding_warnings(replica: Replica, e: bytes) -> list[Message]:
    """Return a warning if some weights of a sealed election have too few ballots to be opened."""

    def query(state: Elections) -> tuple[Definition, SortedView[bytes], SortedView[bytes]] | None:
        if (election := state.sealed(e)) is None:
            return None
        terms = election.box.terms
        if len(terms.classes) == 1 or terms.small != "withhold":
            return None
        return (
            terms,
            election.participation.freeze(),
            state.roll_of(election.electorate_id).roll.freeze(),
        )

    if (found := await replica.read(query)) is None:
        return []
    withheld = await asyncio.to_thread(_count_withheld, *found)
    if not withheld:
        return []
    count, least = sum(withheld.values()), found[0].min_cast
    weights = list_weights([*withheld], found[0].weight_unit)
    text = (
        f"fewer than {least} ballots have the weight {weights}. If voting ends now, these ballots "
        f"({count}) are withheld and not counted, and there may be no decision"
    )
    return [Message(text, code="would-withhold", count=count, least=least, weights=weights)]


def _count_withheld(
    terms: Definition, ballots: SortedView[bytes], roll: SortedView[bytes]
) -> dict[int, int]:
    """Return the number of ballots of each weight that has too few."""
    voters = (unpack(roll[name]) for name in ballots)
    cast = Counter(terms.ballot_weight(voter.number, voter.weight) for voter in voters)
    for view in (ballots, roll):
        deque(view.dismantle(), maxlen=0)
    return {weight: cast[weight] for weight in terms.withheld(cast)}
