"""The parts that the vote creator and the voter share: failover, keys, login and the result.

They speak only `voting.eVoting`. `quorate_proto` has the code generated from proto/voting.proto.
"""

import os
import sys
import time
import tomllib
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn, TypeVar
from urllib.parse import quote

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_proto import voting_pb2 as voting
from quorate_proto.voting_pb2_grpc import eVotingStub

LAB = Path(__file__).parents[1] / "lab"
CALL_TIMEOUT_S = 5
GIVE_UP_AFTER_S = 20
TRY_ANOTHER_NODE = {
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.RESOURCE_EXHAUSTED,
}
REGISTER_VOTER = {
    0: "successful registration",
    1: "a voter with this name existed, and now has the new key and group",
    2: "undefined error",
}
GET_RESULT = {
    0: "the result is available",
    1: "no election has this name",
    2: "the election is still ongoing",
}
ONGOING = 2

Request = TypeVar("Request")
Reply = TypeVar("Reply")


def server_addresses() -> list[str]:
    """Return the addresses in the variable SERVERS, or else those of the nodes of server.sh."""
    if servers := os.environ.get("SERVERS"):
        return servers.replace(",", " ").split()
    profile = LAB / "cluster.toml"
    if not profile.exists():
        sys.exit("error: there is no server yet; start examples/server.sh in another terminal")
    nodes = tomllib.loads(profile.read_text(encoding="utf-8"))["nodes"]
    return [node["client"] for node in nodes]


class Cluster:
    """The server's nodes. Challenges, tokens and elections are valid on all of them."""

    def __init__(self) -> None:
        self._addresses = deque(server_addresses())

    @property
    def address(self) -> str:
        """The node that answered last, and that the next call goes to."""
        return self._addresses[0]

    def next_node(self) -> None:
        """Send the next call to another node."""
        self._addresses.rotate(-1)

    def call(
        self,
        method: Callable[[eVotingStub], "grpc.UnaryUnaryMultiCallable[Request, Reply]"],
        request: Request,
    ) -> Reply:
        """Make a call. If a node fails, repeat the call on the next one, and stay there."""
        deadline = time.monotonic() + GIVE_UP_AFTER_S
        failed: set[str] = set()
        while time.monotonic() < deadline:
            address = self.address
            try:
                with grpc.insecure_channel(address, [("grpc.enable_http_proxy", 0)]) as channel:
                    return method(eVotingStub(channel))(request, timeout=CALL_TIMEOUT_S)
            except grpc.RpcError as error:
                if error.code() not in TRY_ANOTHER_NODE:
                    raise
                if address not in failed:
                    print(f"{address}: {error.code().name}; trying the next node", file=sys.stderr)
            failed.add(address)
            self.next_node()
            time.sleep(0.2)
        sys.exit("error: no node completed the call; is examples/server.sh running?")

    def wait_for_result(self, election: voting.ElectionName) -> voting.ElectionResult:
        """Ask for an election's result once a second, until the election has ended."""
        while True:
            result = self.call(lambda stub: stub.GetResult, election)
            if result.status != ONGOING:
                return result
            time.sleep(1)


def report(call: str, code: int, meanings: dict[int, str]) -> None:
    """Print a status code with its meaning."""
    print(f"{call}: {code} ({meanings.get(code, 'not a code of the exercise')})", flush=True)


def show_result(cluster: Cluster, election: voting.ElectionName, what_stays: str) -> None:
    """Wait for the end of an election, and print its counts."""
    result = cluster.call(lambda stub: stub.GetResult, election)
    if result.status == ONGOING:
        report("GetResult", result.status, GET_RESULT)
        print(f"Waiting for the end. Ctrl-C stops the wait, and {what_stays} stays.", flush=True)
        result = cluster.wait_for_result(election)
    report("GetResult", result.status, GET_RESULT)
    for count in result.counts:
        print(f"  {count.choice_name}: {count.count}")


def load_or_register(cluster: Cluster, name: str, group: str) -> Ed25519PrivateKey:
    """Return a voter's private key. A voter whom the server does not know is registered in `group`.

    The key is kept in a file, which may be from an earlier server.
    """
    file = LAB / "voters" / f"{quote(name, safe='')}.key"
    if file.exists():
        key = Ed25519PrivateKey.from_private_bytes(file.read_bytes())
        if is_registered(cluster, name, key):
            return key
    else:
        key = Ed25519PrivateKey.generate()

    voter = voting.Voter(name=name, group=group, public_key=key.public_key().public_bytes_raw())
    status = cluster.call(lambda stub: stub.RegisterVoter, voter)
    report("RegisterVoter", status.code, REGISTER_VOTER)
    if status.code not in (0, 1):
        sys.exit(1)
    file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    file.write_bytes(key.private_bytes_raw())
    return key


def is_registered(cluster: Cluster, name: str, key: Ed25519PrivateKey) -> bool:
    """Return whether the server accepts this key. The exercise has no call for that but a login."""
    try:
        log_in(cluster, name, key)
    except grpc.RpcError as error:
        if error.code() != grpc.StatusCode.UNAUTHENTICATED:
            raise
        return False
    return True


def log_in(cluster: Cluster, name: str, key: Ed25519PrivateKey) -> voting.AuthToken:
    """Sign a challenge, and get a token for it."""
    voter = voting.VoterName(name=name)
    challenge = cluster.call(lambda stub: stub.PreAuth, voter)
    response = voting.Response(value=key.sign(challenge.value))
    return cluster.call(lambda stub: stub.Auth, voting.AuthRequest(name=voter, response=response))


def run(main: Callable[[], int]) -> NoReturn:
    """Run a program and exit with its status. A refused call or Ctrl-C prints no traceback."""
    try:
        sys.exit(main())
    except grpc.RpcError as error:
        sys.exit(f"error: {error.code().name}: {error.details()}")
    except OSError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
