"""Reads what the nodes know of an annulled election."""

from contextlib import suppress

from quorate_client import Client, GetResultsOutcome, Results
from quorate_counting.definition import Definition
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_counting.publishing.publication import Publication
from quorate_counting.rules import Headcount
from quorate_proto.signing.encoding import from_json
from quorate_proto.v1.election_pb2 import Annulment


def find_annulment(client: Client, name: str) -> AnnulledPart | None:
    """Return an election of any kind, also a removed one, if it is annulled."""
    results = client.get_results(name)
    if results.outcome == GetResultsOutcome.ELECTION_ANNULLED:
        return read_annulment(client.get_election(name).title or name, results)
    if results.outcome != GetResultsOutcome.ELECTION_NOT_FOUND:
        return None
    removal = client.get_removal(name)
    if removal is None or removal.is_meeting:
        return None
    return AnnulledPart(removal.title, removal.annulled_because)


def read_annulment(title: str, results: Results) -> AnnulledPart:
    """Return an annulled election from a node's answer to the request for its results."""
    annulment = results.annulment or Annulment()
    publication = None
    if annulment.result.result:
        with suppress(ValueError, KeyError):  # a result of a newer release is as good as none
            publication = _read_publication(title, annulment)
    return AnnulledPart(
        title=title,
        reason=results.annulled_because,
        was_counted=annulment.counted,
        was_published=annulment.published,
        publication=publication,
        officer=annulment.officer,
        at_us=annulment.time.ToMicroseconds(),
    )


def _read_publication(title: str, annulment: Annulment) -> Publication:
    """Return the result as it was shown before the annulment. Raises ValueError and KeyError."""
    kept = annulment.result
    publication = Publication.read(
        title,
        Definition.from_json(from_json(annulment.definition)),
        kept.result,
        committed=False,
        casting_votes=kept.casting_votes,
        write_ins=kept.write_ins,
    )
    doubts = Doubts(
        withheld=Headcount(kept.withheld_ballots, kept.withheld_weight),
        papers=Headcount(kept.missing_papers, kept.missing_weight),
        is_paper_done=kept.paper_done,
        lost=Headcount(kept.lost_ballots, kept.lost_weight),
    )
    return publication.doubting(doubts)
