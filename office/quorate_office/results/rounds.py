"""Adds an election's run-offs, and the round before it, to its publication."""

from collections.abc import Mapping
from dataclasses import replace

from quorate_client import Client, ElectionState, reading_with
from quorate_counting.publishing.publication import OtherRound, Publication, RoundStage
from quorate_counting.rounds import open_questions
from quorate_office.results.fetching import find_publication
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.election_pb2 import Election, GetRoundsResponse, Round

_STAGES: Mapping[int, RoundStage] = {
    ElectionState.ANNOUNCED: "announced",
    ElectionState.OPEN: "open",
    ElectionState.ANNULLED: "annulled",
}


def with_rounds(
    client: Client, publication: Publication, result_page: str = "", *, with_tokens: bool = False
) -> Publication:
    """Return the publication with its other rounds as they stand now. Raises LocalError.

    Links to them lead to `result_page`. Only those in a mail should be `with_tokens`, which open
    a round that is for members only.
    """
    rounds = client.get_rounds(publication.name)
    results: dict[str, Publication | None] = {}
    for runoff in published_runoffs(rounds):
        with reading_with(runoff.read_token):
            results[runoff.election.name] = find_publication(client, runoff.election.name)
    linked = replace(publication, result_page=result_page)
    return add_rounds(linked, rounds, results, with_tokens=with_tokens)


def with_later_rounds(client: Client, publication: Publication) -> Publication:
    """Like `with_rounds`, for a list in which a run-off follows its round. Mostly needs no call."""
    if not open_questions(publication.counted):
        return publication
    return replace(with_rounds(client, publication), earlier_round=None)


def published_runoffs(rounds: GetRoundsResponse) -> list[Round]:
    """Return the run-offs whose results `add_rounds` needs."""
    return [runoff for runoff in rounds.later if runoff.election.state == ElectionState.PUBLISHED]


def add_rounds(
    publication: Publication,
    rounds: GetRoundsResponse,
    results: Mapping[str, Publication | None],
    *,
    with_tokens: bool = False,
) -> Publication:
    """Like `with_rounds`, with the nodes' answers. `results` are the run-offs', by name."""

    def read(other: Round) -> OtherRound:
        read_token = to_base64(other.read_token) if with_tokens else ""
        return _read_round(other.election, results.get(other.election.name), read_token)

    later = [read(runoff) for runoff in rounds.later]
    for index, runoff in enumerate(later):
        if runoff.publication is not None:  # its wording depends on whether another followed it
            followed = replace(runoff.publication, later_rounds=tuple(later[index + 1 :]))
            later[index] = replace(runoff, publication=followed)
    earlier = read(rounds.earlier) if rounds.HasField("earlier") else None
    return replace(publication, earlier_round=earlier, later_rounds=tuple(later))


def _read_round(election: Election, publication: Publication | None, read_token: str) -> OtherRound:
    stage = _STAGES.get(election.state, "over")
    # A secret ballot is finished once it is confirmed. A meeting's votes wait for its end.
    is_finished = election.HasField("finish_time") or election.HasField("delete_time")
    if publication is not None and election.sealed and not (is_finished or election.meeting):
        stage = "provisional"
    return OtherRound(
        name=election.name,
        title=election.title or election.name,
        stage=stage,
        annulled_because=election.annulled_because,
        read_token=read_token,
        publication=publication,
    )
