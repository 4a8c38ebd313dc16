"""A Quorate cluster on this machine, and ballots for it.

Voters have their tokens already: how they log in is not what is measured. So tokens are made here,
with the cluster's secret.
"""

import asyncio
import itertools
import os
import signal
import time
import tomllib
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import cast

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from beside_etcd.load import Answers, Load, Way
from beside_etcd.processes import Processes
from quorate_client import (
    AsyncClient,
    CastBallotOutcome,
    Client,
    CreateElectionOutcome,
    VoterKey,
    new_request_id,
)
from quorate_node.auth.secrets import read_secrets
from quorate_node.auth.tokens import TokenIssuer
from quorate_proto.v1 import ballot_pb2 as pb
from quorate_proto.v1 import sealed_pb2 as sealed
from quorate_record.crypto.onion import SEED_BYTES, seal_ballot
from quorate_record.formats import signed_messages as papers
from support.nodes.cluster import LocalCluster
from support.sealed.on_nodes import Announced, announce, enroll

CAST = "/quorate.v1.BallotService/CastBallot"
MANY = {
    Way.CALLS: "/quorate.v1.BallotService/BatchCastBallots",
    Way.TALK: "/quorate.v1.BallotService/CastBallots",
}
"""Their messages are alike."""
SEALED = {
    Way.CALLS: "/quorate.v1.SealedBallotService/CastSealedBallot",
    Way.TALK: "/quorate.v1.SealedBallotService/CastSealedBallots",
}
ENROLLED_AT_ONCE = 500
KEY_VERSION = 1
SETTLE_S = 1.0  # an election opens when most nodes have gone through the roll: the last still does


class Quorate(Processes):
    """Three nodes, and voters who are on the roll."""

    name = "Quorate"

    def __init__(self, cluster: LocalCluster, voters: Sequence[str]) -> None:
        super().__init__()
        for number, process in enumerate(cluster.processes.values()):
            self.begun(number, process)
        self.cluster = cluster
        self.ca = cluster.folder / "ca.pem"
        self.clients = list(cluster.endpoints.values())
        self._elections = itertools.count(1)
        self.voters = voters
        self._tokens = self._made_tokens()

    @classmethod
    @contextmanager
    def running(cls, folder: Path, voters: int) -> Generator["Quorate"]:
        """Run all nodes."""
        names = [f"voter {number}" for number in range(voters)]
        with LocalCluster(folder) as cluster, Client(cluster.folder) as client:
            cls.enroll(client, names)
            yield cls(cluster, names)

    @staticmethod
    def enroll(client: Client, everybody: Sequence[str]) -> None:
        """Put these voters on the roll, with random keys."""
        for first in range(0, len(everybody), ENROLLED_AT_ONCE):
            names = everybody[first : first + ENROLLED_AT_ONCE]
            keys = {
                name: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
                for name in names
            }
            numbers = {name: first + number for number, name in enumerate(names, 1)}
            enroll(client, keys, numbers)

    def _made_tokens(self) -> dict[str, bytes]:
        own = self.cluster.folder / "nodes" / "n1"
        secrets = read_secrets(own / "cluster.secret")
        settings = tomllib.loads((own / "node.toml").read_text())
        identity = TokenIssuer(secrets, settings["cluster_id"], None)
        now_us = time.time_ns() // 1000
        return {name: identity.token(name, KEY_VERSION, now_us)[0] for name in self.voters}

    # ------------------------------------------------------------------ see `deaths.Mortal`

    def leader(self) -> int:
        """Wait until the cluster is healthy, and return its leader."""
        self.cluster.wait_ready()
        return self.cluster.names.index(self.cluster.leader())

    def send_signal(self, number: int, by: signal.Signals) -> None:
        """Send a node a signal."""
        self.cluster.signal(self.cluster.names[number], by)

    def revive(self, number: int) -> None:
        """Kill a node for good, if it is not dead, and start it again."""
        name = self.cluster.names[number]
        self.cluster.kill(name)
        self.cluster.start(name)
        self.begun(number, self.cluster.processes[name])

    def ways(self) -> list[tuple[str, str, bytes]]:
        """Return for each node where it is, the method, and one voter's ballot."""
        message = self.ballots(1)[0].SerializeToString()
        return [(where, CAST, message) for where in self.clients]

    def credentials(self) -> grpc.ChannelCredentials:
        """Return whom callers trust."""
        return grpc.ssl_channel_credentials(self.ca.read_bytes())

    def counts(self, answer: bytes) -> bool:
        """Tell whether an answer says that the ballot is counted."""
        return pb.CastBallotResponse.FromString(answer).outcome == pb.CAST_BALLOT_OUTCOME_COUNTED

    # ------------------------------------------------------------------ ballots

    def election(self) -> str:
        """Open another election, and return its name."""
        name = f"election {next(self._elections)}"
        with Client(self.cluster.folder) as client:
            made = client.create_election(
                name,
                groups=["staff"],
                choices=["Ann", "Ben"],
                end_time=datetime.now(UTC) + timedelta(days=1),
                by=self._tokens[self.voters[0]],
            )
        if made is not CreateElectionOutcome.CREATED:
            raise SystemExit(f"no election: {made}")
        return name

    def ballots(self, count: int) -> list[pb.CastBallotRequest]:
        """Return the ballots of so many voters in an election of their own."""
        name = self.election()
        return [
            pb.CastBallotRequest(
                request_id=new_request_id(),
                election_name=name,
                choice="Ann",
                token=self._tokens[voter],
            )
            for voter in self.voters[:count]
        ]

    def cast(
        self, load: Load, outstanding: int, ballots: Sequence[pb.CastBallotRequest]
    ) -> Answers:
        """Cast ballots one by one; all must count."""
        messages = [ballot.SerializeToString() for ballot in ballots]
        answers = load(Way.CALLS, self.ca, CAST, outstanding, self.clients, messages)
        for body in answers.bodies:
            must_count(pb.CastBallotResponse.FromString(body))
        return answers

    def cast_by_client(self, outstanding: int, ballots: Sequence[pb.CastBallotRequest]) -> Answers:
        """Cast ballots by concurrent calls of one `AsyncClient`; all must count."""
        waiting, took_ms = iter(ballots), list[float]()

        async def one_after_another(client: AsyncClient) -> None:
            for ballot in waiting:
                sent = time.perf_counter()
                cast = await client.cast_ballot(ballot.election_name, "Ann", by=ballot.token)
                took_ms.append((time.perf_counter() - sent) * 1000)
                if cast.outcome is not CastBallotOutcome.COUNTED:
                    raise SystemExit(f"a ballot does not count: {cast.outcome}")

        async def cast_all() -> None:
            async with AsyncClient(self.cluster.folder) as client:
                await asyncio.gather(*(one_after_another(client) for _ in range(outstanding)))

        began, cpu_s = time.perf_counter(), time.process_time()
        asyncio.run(cast_all())
        return Answers((), tuple(took_ms), time.perf_counter() - began, time.process_time() - cpu_s)

    def sealed_ballots(self, count: int) -> list[sealed.CastSealedBallotRequest]:
        """Return sealed ballots of so many new voters, in an election of their own."""
        title = f"sealed {next(self._elections)}"
        names = [f"{title}, voter {number}" for number in range(count)]
        with Client(self.cluster.folder) as client:
            held = announce(client, title, names, seconds=86400)
        time.sleep(SETTLE_S)
        return [sealed_ballot(held, voter) for voter in held.voters.values()]

    def cast_sealed(
        self,
        load: Load,
        way: Way,
        outstanding: int,
        ballots: Sequence[sealed.CastSealedBallotRequest],
    ) -> Answers:
        """Cast sealed ballots, by a call for each or over a stream; all must be accepted."""
        if way is Way.CALLS:
            messages = [ballot.SerializeToString() for ballot in ballots]
        else:
            lists = (sealed.CastSealedBallotsRequest(ballots=[ballot]) for ballot in ballots)
            messages = [each.SerializeToString() for each in lists]
        answers = load(way, self.ca, SEALED[way], outstanding, self.clients, messages)
        for body in answers.bodies:
            if way is Way.CALLS:
                answer = sealed.CastSealedBallotResponse.FromString(body)
            else:
                (answer,) = sealed.CastSealedBallotsResponse.FromString(body).answers
            if answer.outcome != sealed.CAST_SEALED_BALLOT_OUTCOME_ACCEPTED:
                raise SystemExit(f"a sealed ballot is not accepted: {answer}")
        return answers

    def cast_many(
        self,
        load: Load,
        way: Way,
        outstanding: int,
        ballots: Sequence[pb.CastBallotRequest],
        together: int,
    ) -> Answers:
        """Cast so many ballots with each message, by calls or over a stream; all must count."""
        groups = [ballots[first : first + together] for first in range(0, len(ballots), together)]
        messages = [pb.CastBallotsRequest(ballots=each).SerializeToString() for each in groups]
        answers = load(way, self.ca, MANY[way], outstanding, self.clients, messages)
        for body in answers.bodies:
            for answer in pb.CastBallotsResponse.FromString(body).answers:
                must_count(answer)
        return answers


def sealed_ballot(held: Announced, voter: VoterKey) -> sealed.CastSealedBallotRequest:
    """Return a voter's sealed and signed ballot."""
    e, key = held.definition.e, voter.public_pair[1]
    ballot = seal_ballot(held.definition, 1, key, [[0]], os.urandom(SEED_BYTES)).cast
    own = cast("Ed25519PrivateKey", voter.ballot_key)
    return sealed.CastSealedBallotRequest(
        election=e,
        number=held.numbers[voter.name],
        key=key,
        ballot=ballot,
        signature=own.sign(papers.ballot(e, key, ballot)),
    )


def must_count(answer: pb.CastBallotResponse) -> None:
    """End the benchmark if a ballot does not count."""
    if answer.outcome != pb.CAST_BALLOT_OUTCOME_COUNTED:
        raise SystemExit(f"a ballot does not count: {answer}")
