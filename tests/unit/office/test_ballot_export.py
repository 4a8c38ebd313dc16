"""Exported ballots give another program the count that the cluster made."""

from dataclasses import replace
from types import SimpleNamespace
from typing import cast

from quorate_client import Client
from quorate_counting import Context, count, pack
from quorate_counting.formats import CountOptions, read
from quorate_counting.publishing.publication import Publication
from quorate_office.publishing import write_ballots
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.election_pb2 import AnswerCount, Election
from support.samples.paper_polls import asking
from support.state.actions import ORDER, define

ANSWERS = [([], 1), ([[0]], 2), ([[0], [2]], 4), ([[1], [0]], 3)]


def test_a_withdrawn_candidate_is_marked_and_struck_from_the_ballots() -> None:
    listed = [AnswerCount(answer=to_json(answer), count=votes) for answer, votes in ANSWERS]
    client = SimpleNamespace(
        get_election_details=lambda _: SimpleNamespace(election=Election()),
        list_answers=lambda *_, **__: listed,
    )
    profile = {pack(ORDER, answer): votes for answer, votes in ANSWERS}
    result = count(ORDER, profile, b"", Context(withdrawn=[0]))
    publication = Publication("board", define(ORDER), (result,), 10)
    blt = write_ballots(cast("Client", client), publication, "order", in_abif=False)
    assert blt.startswith(b"3 1\n-1\n3 0\n3 2 0\n4 3 0\n0\n")
    shares = replace(publication.definition, weighted=True, weight_unit="0.1")
    publication = replace(publication, definition=shares)
    blt = write_ballots(cast("Client", client), publication, "order", in_abif=False)
    assert blt.endswith(b'(each vote is a share of 0.1)"\n')


def test_exported_cumulative_votes_give_the_same_totals_and_winners() -> None:
    question = asking("board", "cumulative", seats=2, votes=4, max_per_candidate=3)
    answers = [([3, 1, 0], 50), ([0, 1, 3], 20), ([2, 0, 0], 7), ([], 3)]
    listed = [AnswerCount(answer=to_json(answer), count=votes) for answer, votes in answers]
    client = SimpleNamespace(
        get_election_details=lambda _: SimpleNamespace(election=Election()),
        list_answers=lambda *_, **__: listed,
    )
    profile = {pack(question, answer): votes for answer, votes in answers}
    result = count(question, profile, b"", Context(withdrawn=[0]))
    publication = Publication("board", define(question), (result,), 4)
    abif = write_ballots(cast("Client", client), publication, "board", in_abif=True)
    again = read(abif, CountOptions("cumulative")).count(b"")
    assert (result.counts, result.elected) == ((0, 70, 60), (1, 2))
    assert (again.counts, again.elected, again.valid) == ((70, 60), (0, 1), result.valid)
