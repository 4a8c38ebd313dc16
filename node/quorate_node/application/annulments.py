"""What the nodes say about an election that was annulled after its count.

An annulment discards the ballots, so nobody can count them again. The node that proposes it
therefore adds the result to the command, and the state keeps those bytes without reading them.

Rule 1: only a published result is kept. An annulment reveals nothing that was not public before.
Rule 2: a result that cannot be read, or is too large, never prevents an annulment.
"""

import asyncio
import logging
import zlib
from collections.abc import Callable

from quorate_counting.rules import Headcount
from quorate_node.application.queries import ElectionView, ResultQueries, Stage
from quorate_node.auth.audience import INSIDER
from quorate_node.auth.officers import name_in_certificate
from quorate_node.sealed.record.blobs import StoreError
from quorate_proto.internal.command_pb2 import KeptResult
from quorate_proto.v1 import election_pb2 as pb
from quorate_replication import Elections, Replica
from quorate_replication.state import limits
from quorate_replication.state.commands.annulments import is_published
from quorate_replication.state.election import Election

log = logging.getLogger(__name__)


async def result_to_keep(
    replica: Replica,
    results: ResultQueries,
    find_election: Callable[[Elections], Election | None],
    timeout_s: float,
) -> KeptResult:
    """Return the result of an election that is about to be annulled. Raises NotCommitted."""

    def find_published(state: Elections) -> str:
        election = find_election(state)
        return election.name if election is not None and is_published(state, election) else ""

    name = await replica.read_latest(find_published, timeout_s)
    if not name:  # rule 1
        return KeptResult()
    try:
        result = await _read_result(results, name, timeout_s)
    except (OSError, ValueError, StoreError) as error:  # rule 2
        log.warning("an annulled election's result is not kept: %s", type(error).__name__)
        return KeptResult()
    if result is None:
        return KeptResult()
    compressed = await asyncio.to_thread(zlib.compress, result.SerializeToString())
    if len(compressed) > limits.MAX_KEPT_RESULT_BYTES:
        return KeptResult()
    return KeptResult(annulled=compressed)


async def _read_result(
    results: ResultQueries, name: str, timeout_s: float
) -> pb.AnnulledResult | None:
    lookup = await results.find(name, timeout_s, INSIDER)
    view = lookup.view
    if view is None or lookup.stage is not Stage.AVAILABLE:
        return None

    losses = await results.find_losses(view, timeout_s)
    missing = 0 if view.paper is None else view.paper.marks - view.paper.ballots
    papers = Headcount(missing, view.missing_weight or 0)
    lost = view.lacking or Headcount()
    uses_weights = view.terms.uses_weights
    return pb.AnnulledResult(
        result=lookup.result,
        casting_votes=lookup.casting_votes,
        write_ins=lookup.write_ins,
        withheld_ballots=losses.withheld_ballots,
        withheld_weight=losses.withheld_weight,
        missing_papers=papers.voters,
        missing_weight=papers.weight if uses_weights else papers.voters,
        paper_done=missing > 0 and not view.has_uncounted_paper,
        lost_ballots=lost.voters,
        lost_weight=lost.weight if uses_weights else lost.voters,
    )


def annulment_message(view: ElectionView) -> pb.Annulment:
    """Return what is known of an election's annulment."""
    annulment = view.annulment
    if annulment is None:  # the view is from just before it
        return pb.Annulment()
    message = pb.Annulment(counted=annulment.was_counted, published=annulment.was_published)
    if (row := annulment.row) is not None:
        message.officer = row.officer or name_in_certificate(annulment.certificate)
        message.time.FromMicroseconds(min(row.at_us, limits.LATEST_US))
    if annulment.result:
        message.definition = view.as_definition()
        message.result.ParseFromString(zlib.decompress(annulment.result))
    return message
