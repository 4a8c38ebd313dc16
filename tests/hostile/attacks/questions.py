"""Unauthenticated reads, as fast as they are answered."""

from collections.abc import Sequence
from itertools import cycle

from hostile.crowd import callers
from hostile.line import Line, Target
from quorate_proto.v1 import auth_pb2, ballot_pb2, cluster_pb2, election_pb2

CONNECTIONS, CALLS = 4, 50


async def attack(targets: Sequence[Target]) -> None:
    """Ask for challenges, ballots, results, lists and digests."""
    check = ballot_pb2.CheckBallotRequest(election_name="x", voter_name="y", ballot_id=bytes(16))
    questions = (
        ("AuthService/GetChallenge", auth_pb2.GetChallengeRequest(voter_name="x" * 200)),
        ("BallotService/CheckBallot", check),
        ("ElectionService/GetResults", election_pb2.GetResultsRequest(name="x")),
        ("ElectionService/ListElections", election_pb2.ListElectionsRequest()),
        (
            "ClusterService/GetClusterStatus",
            cluster_pb2.GetClusterStatusRequest(include_digest=True),
        ),
    )
    wire = [(f"/quorate.v1.{path}", request.SerializeToString()) for path, request in questions]

    async def ask(line: Line) -> None:
        line.begun.set()
        for path, content in cycle(wire):
            await line.room(CALLS)
            await line.call(path, content)

    await callers(targets, CONNECTIONS, ask)
