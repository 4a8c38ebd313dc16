"""A steady load of ballots for fault tests, with a record of every answer.

A test calls `prepare` and `start`, injects its faults, and calls `finish`. It then compares
`all_results` with `expected`, and checks that `wrong` is empty.
"""

import itertools
import queue
import random
import threading
from collections import Counter
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from time import time
from types import TracebackType
from typing import Self, cast

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto.signing.login import login_message
from quorate_proto.v1 import (
    auth_pb2,
    auth_pb2_grpc,
    ballot_pb2,
    ballot_pb2_grpc,
    election_pb2,
    election_pb2_grpc,
    roll_pb2,
    roll_pb2_grpc,
)
from support.nodes.cluster import LocalCluster, eventually

CHOICES = ("yes", "no", "abstain")
CALLERS = 6
CALL_S = 3.0

COUNTED = ballot_pb2.CAST_BALLOT_OUTCOME_COUNTED
CLOSED = ballot_pb2.CAST_BALLOT_OUTCOME_ELECTION_CLOSED
ALREADY_CAST = ballot_pb2.CAST_BALLOT_OUTCOME_ALREADY_CAST
PASSING = (
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.CANCELLED,  # by gRPC, for a call that comes in a stopping node's last moment
)
FAST_REDIAL = (("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 300))


@dataclass(frozen=True)
class Ballot:
    """A ballot that must be counted at most once, however often it is sent."""

    request_id: bytes
    voter: int
    election: str
    choice: str


class Ballots:
    """Voters who cast ballots through any node of a lab cluster, with retries, until stopped.

    Args:
        voting_s: Seconds until the elections end. Later ballots are rightly rejected.
        pause_s: How long each caller waits after a ballot. The pause leaves CPU for restarting
            nodes and other tests, and a fault still hits enough ballots.

    Attributes:
        answers: The outcome that each ballot got.
        wrong: A description of each unexpected answer to a repeated ballot.
    """

    def __init__(  # noqa: PLR0913 - each is a fact of the test
        self,
        cluster: LocalCluster,
        rng: random.Random,
        *,
        voters: int = 60,
        elections: int = 100,
        voting_s: int = 20,
        pause_s: float = 0.02,
    ) -> None:
        self.voters = voters
        self.elections = elections
        self.voting_s = voting_s
        self._pause_s = pause_s
        self._stack = ExitStack()
        self._cluster = cluster
        self._channels_by_endpoint: dict[str, grpc.Channel] = {}
        self._channels: list[grpc.Channel] = []
        self.ask(*cluster.names)
        self._rng = rng
        self._tokens: list[bytes] = []
        self._todo: queue.SimpleQueue[Ballot] = queue.SimpleQueue()
        self._stopping = threading.Event()
        self._callers: list[Future[None]] = []
        self.answers: dict[Ballot, int] = {}
        self.wrong: list[str] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._stopping.set()
        self._stack.close()

    # ------------------------------------------------------------------ before

    def prepare(self) -> None:
        """Register the voters, create the elections, and queue all ballots in random order."""
        keys = [Ed25519PrivateKey.generate() for _ in range(self.voters)]
        with ThreadPoolExecutor(CALLERS) as pool:
            list(pool.map(self._register, range(self.voters), keys))
            self._tokens = list(pool.map(self._token, range(self.voters), keys))
            names = [f"election {number:03}" for number in range(self.elections)]
            end_s = int(time()) + self.voting_s
            list(pool.map(self._create, names, itertools.repeat(end_s)))
        ballots = [
            Ballot(self._rng.randbytes(16), voter, name, self._rng.choice(CHOICES))
            for voter, name in itertools.product(range(self.voters), names)
        ]
        self._rng.shuffle(ballots)
        for ballot in ballots:
            self._todo.put(ballot)

    def _register(self, voter: int, key: Ed25519PrivateKey) -> None:
        request = roll_pb2.RegisterVoterRequest(
            request_id=voter.to_bytes(16),
            name=f"voter {voter}",
            group="all",
            public_key=key.public_key().public_bytes_raw(),
        )
        stub = roll_pb2_grpc.RollServiceStub(self._channels[0])
        outcome = stub.RegisterVoter(request, timeout=10).outcome
        assert outcome == roll_pb2.REGISTER_VOTER_OUTCOME_REGISTERED

    def _token(self, voter: int, key: Ed25519PrivateKey) -> bytes:
        stub = auth_pb2_grpc.AuthServiceStub(self._channels[0])
        name = f"voter {voter}"
        challenge_request = auth_pb2.GetChallengeRequest(voter_name=name)
        challenge = stub.GetChallenge(challenge_request, timeout=10).challenge
        request = auth_pb2.AuthenticateRequest(
            voter_name=name,
            signature=key.sign(login_message(None, name, challenge)),
            challenge=challenge,
        )
        return stub.Authenticate(request, timeout=10).token

    def _create(self, name: str, end_s: int) -> None:
        request = election_pb2.CreateElectionRequest(
            request_id=name.encode().ljust(16), name=name, groups=["all"], choices=CHOICES
        )
        request.token = self._tokens[0]
        request.end_time.FromSeconds(end_s)
        stub = election_pb2_grpc.ElectionServiceStub(self._channels[0])
        outcome = stub.CreateElection(request, timeout=10).outcome
        assert outcome == election_pb2.CREATE_ELECTION_OUTCOME_CREATED

    # ------------------------------------------------------------------ voting

    def ask(self, *names: str) -> None:
        """Send all further calls to these nodes."""
        endpoints = [self._cluster.endpoints[name] for name in names]
        for endpoint in endpoints:
            if endpoint not in self._channels_by_endpoint:
                channel = grpc.insecure_channel(endpoint, options=FAST_REDIAL)
                self._channels_by_endpoint[endpoint] = self._stack.enter_context(channel)
        self._channels = [self._channels_by_endpoint[endpoint] for endpoint in endpoints]

    def start(self, pool: ThreadPoolExecutor) -> None:
        """Start casting in the background. It may be called again after `finish`."""
        self._stopping.clear()
        self._callers = [
            pool.submit(self._cast_all, number, random.Random(self._rng.random()))  # noqa: S311 - not for keys
            for number in range(CALLERS)
        ]

    def finish(self) -> None:
        """Stop casting, and wait until every ballot in flight has its answer."""
        self._stopping.set()
        for caller in self._callers:
            caller.result()

    def _cast_all(self, number: int, rng: random.Random) -> None:
        nodes = itertools.count(number)
        while not self._stopping.wait(self._pause_s):
            ballot = self._todo.get_nowait()
            self.answers[ballot] = self._cast(ballot, nodes)
            draw = rng.random()
            if draw < 0.1:
                # A retry under the same id must get the same answer.
                self._expect(self.answers[ballot], ballot, nodes)
            elif draw < 0.2 and self.answers[ballot] == COUNTED:
                second_ballot = Ballot(rng.randbytes(16), ballot.voter, ballot.election, "no")
                self._expect(ALREADY_CAST, second_ballot, nodes)

    def _expect(self, outcome: int, ballot: Ballot, nodes: "itertools.count[int]") -> None:
        """Cast a ballot, and note it in `wrong` unless it gets this outcome."""
        answer = self._cast(ballot, nodes)
        # The election may have ended meanwhile, but a counted ballot stays counted.
        allowed = (COUNTED,) if outcome == COUNTED else (outcome, CLOSED)
        if answer not in allowed:
            self.wrong.append(f"{ballot}: expected {outcome}, was told {answer}")

    def _cast(self, ballot: Ballot, nodes: "itertools.count[int]") -> int:
        request = ballot_pb2.CastBallotRequest(
            request_id=ballot.request_id,
            election_name=ballot.election,
            choice=ballot.choice,
            token=self._tokens[ballot.voter],
        )
        for tries in itertools.count():
            channel = self._channels[next(nodes) % len(self._channels)]
            stub = ballot_pb2_grpc.BallotServiceStub(channel)
            wait = tries >= len(self._channels)  # none answered: wait for one to come up
            try:
                return stub.CastBallot(request, timeout=CALL_S, wait_for_ready=wait).outcome
            except grpc.RpcError as error:
                if cast(grpc.Call, error).code() not in PASSING:
                    raise
        raise AssertionError

    def wait_for_answers(self, count: int) -> None:
        """Wait until `count` more ballots have their answer."""
        enough = len(self.answers) + count
        eventually(lambda: len(self.answers) >= enough, "ballots are answered")

    # ------------------------------------------------------------------ after

    def all_results(self) -> list[dict[str, dict[str, int]]] | None:
        """Return each node's results of all elections, or None while one is not available."""
        elections = sorted({ballot.election for ballot in self.answers})
        results_by_node: list[dict[str, dict[str, int]]] = []
        for channel in self._channels:
            stub = election_pb2_grpc.ElectionServiceStub(channel)
            results: dict[str, dict[str, int]] = {}
            for name in elections:
                request = election_pb2.GetResultsRequest(name=name)
                reply = stub.GetResults(request, timeout=10, wait_for_ready=True)
                if reply.outcome != election_pb2.GET_RESULTS_OUTCOME_AVAILABLE:
                    return None
                results[name] = {count.choice: count.count for count in reply.counts}
            results_by_node.append(results)
        return results_by_node

    def expected(self) -> dict[str, dict[str, int]]:
        """Return the results that the acknowledged ballots add up to."""
        counted = Counter(
            (ballot.election, ballot.choice)
            for ballot, answer in self.answers.items()
            if answer == COUNTED
        )
        elections = sorted({ballot.election for ballot in self.answers})
        return {name: {choice: counted[name, choice] for choice in CHOICES} for name in elections}

    def cast_again(self) -> None:
        """Repeat every acknowledged ballot under its own id."""
        nodes = itertools.count()

        def repeat(ballot: Ballot) -> None:
            self._expect(COUNTED, ballot, nodes)

        acknowledged = [ballot for ballot, answer in self.answers.items() if answer == COUNTED]
        with ThreadPoolExecutor(CALLERS) as pool:
            list(pool.map(repeat, acknowledged))
