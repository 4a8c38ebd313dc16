"""Exported ballots give another program the count that the cluster made."""

from dataclasses import replace
from types import SimpleNamespace
from typing import cast

from quorate_client import Client
from quorate_counting import Context, count, pack
from quorate_counting.publishing.publication import Publication
from quorate_office.publishing import write_ballots
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.election_pb2 import AnswerCount, Election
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
