"""Attempts to fill the log: garbage to every method, and calls to unknown methods."""

import random
from collections.abc import Sequence

from hostile.crowd import callers
from hostile.line import Line, Target
from quorate_proto import voting_pb2
from quorate_proto.v1 import auth_pb2, ballot_pb2, cluster_pb2, election_pb2, roll_pb2

CONNECTIONS, CALLS = 4, 50
OTHERS = (
    "/grpc.health.v1.Health/List",
    "/grpc.health.v1.Health/Check",
    "/grpc.health.v1.Health/Watch",
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
    "/no.such.Service/Method",
    "/",
)


async def attack(targets: Sequence[Target]) -> None:
    """Send random bytes, and sometimes go before the answer comes."""
    files = (voting_pb2, auth_pb2, ballot_pb2, cluster_pb2, election_pb2, roll_pb2)
    ours = [
        f"/{service.full_name}/{method.name}"
        for file in files
        for service in file.DESCRIPTOR.services_by_name.values()
        for method in service.methods
    ]
    rng = random.Random(5)  # noqa: S311 - the same every time

    async def babble(line: Line) -> None:
        line.begun.set()
        while True:
            await line.room(CALLS)
            path = rng.choice((*ours, *OTHERS))
            await line.call(path, rng.randbytes(rng.choice((0, 1, 3, 20, 200, 3000))))
            if rng.random() < 0.01:
                return

    await callers(targets, CONNECTIONS, babble)
