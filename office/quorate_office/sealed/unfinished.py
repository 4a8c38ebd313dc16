"""Finds the sealed elections that still depend on the cluster's CA and its nodes' receipt keys."""

from quorate_client import Client, SealedStage
from quorate_record.formats.definition import Definition


def unfinished_sealed_elections(client: Client) -> list[Definition]:
    """Return the sealed elections that are neither final nor annulled. Raises QuorateError.

    One that survived a restore is left out: it needs neither this CA nor these receipt keys.
    """
    sealed = [summary for summary in client.list_elections(past_decisions=False) if summary.sealed]
    finished_stages = (SealedStage.FINAL, SealedStage.ANNULLED)
    stages_with_board = (SealedStage.OPENING, SealedStage.COUNTED, SealedStage.PROVISIONAL)
    unfinished = []
    for summary in sealed:
        election = client.get_sealed_election(summary.name, e=summary.sealed)
        if election.stage in finished_stages:
            continue
        if election.stage in stages_with_board and election.response.HasField("restored"):
            continue
        unfinished.append(election.definition)
    return unfinished
