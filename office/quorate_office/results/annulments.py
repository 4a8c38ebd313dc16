"""Reads what the nodes know of an annulled election."""

from quorate_client import Client, GetResultsOutcome, Results
from quorate_counting.publishing.annulment import AnnulledPart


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
    return AnnulledPart(title, results.annulled_because)
