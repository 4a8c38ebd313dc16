"""Whose ballot it is: false servers, stolen secrets, and a new secret while people vote."""

import tomllib
from collections.abc import Callable, Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from time import sleep, time

import grpc
import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from conformance.course_client import CourseClient
from quorate_client import Client, Profile, Unauthenticated, VoterKey
from quorate_node.auth.secrets import read_secrets
from quorate_node.auth.tokens import TokenIssuer
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.secret_rotation import rotate_secret
from quorate_proto.v1 import auth_pb2, auth_pb2_grpc
from quorate_proto.v1.ballot_pb2 import CastBallotOutcome
from support.nodes.cluster import LocalCluster, eventually

pytestmark = [pytest.mark.cluster, pytest.mark.long]

COUNTED = CastBallotOutcome.CAST_BALLOT_OUTCOME_COUNTED
INVALID_TOKEN = CastBallotOutcome.CAST_BALLOT_OUTCOME_INVALID_TOKEN


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LocalCluster]:
    with LocalCluster(tmp_path_factory.mktemp("logins") / "cluster") as running:
        yield running


@pytest.fixture
def client(cluster: LocalCluster) -> Iterator[Client]:
    with Client(Profile.load(cluster.folder)) as client:
        yield client


def voter(client: Client, name: str) -> VoterKey:
    key = Ed25519PrivateKey.generate()
    client.register_voter(name, group="staff", key=key.public_key())
    return VoterKey(name, key)


def election(client: Client, by: VoterKey, name: str) -> str:
    end = datetime.now(UTC) + timedelta(hours=1)
    client.create_election(name, groups=["staff"], choices=["yes", "no"], end_time=end, by=by)
    return name


# ------------------------------------------------------------------ a false server


class FalseServer(auth_pb2_grpc.AuthServiceServicer):
    """Hands on the real cluster's challenge, and uses what its visitors sign there."""

    def __init__(self, real: grpc.Channel) -> None:
        self._real = auth_pb2_grpc.AuthServiceStub(real)
        self.told: list[grpc.StatusCode] = []

    def GetChallenge(  # noqa: N802 - gRPC's name
        self, request: auth_pb2.GetChallengeRequest, context: grpc.ServicerContext
    ) -> auth_pb2.GetChallengeResponse:
        del context
        return self._real.GetChallenge(request, timeout=10)

    def Authenticate(  # noqa: N802 - gRPC's name
        self, request: auth_pb2.AuthenticateRequest, context: grpc.ServicerContext
    ) -> auth_pb2.AuthenticateResponse:
        try:
            return self._real.Authenticate(request, timeout=10)
        except grpc.RpcError as refusal:
            self.told.append(refusal.code())
            context.abort(grpc.StatusCode.UNAUTHENTICATED, "thank you")
            raise AssertionError from None  # abort has raised

    def GetMyEntry(  # noqa: N802 - gRPC's name
        self, request: auth_pb2.GetMyEntryRequest, context: grpc.ServicerContext
    ) -> auth_pb2.GetMyEntryResponse:
        del context
        return self._real.GetMyEntry(request, timeout=10)

    def ReplaceMyKeys(  # noqa: N802 - gRPC's name
        self, request: auth_pb2.ReplaceMyKeysRequest, context: grpc.ServicerContext
    ) -> auth_pb2.ReplaceMyKeysResponse:
        del context
        return self._real.ReplaceMyKeys(request, timeout=10)


@contextmanager
def false_server(
    real: LocalCluster, credentials: grpc.ServerCredentials | None
) -> Generator[tuple[FalseServer, str]]:
    with real.channel("n1") as channel, ThreadPoolExecutor(4) as pool:
        server, false = grpc.server(pool), FalseServer(channel)
        auth_pb2_grpc.add_AuthServiceServicer_to_server(false, server)
        address = "127.0.0.1:0"
        port = (
            server.add_insecure_port(address)
            if credentials is None
            else server.add_secure_port(address, credentials)
        )
        server.start()
        try:
            yield false, f"127.0.0.1:{port}"
        finally:
            server.stop(None).wait()


def test_another_cluster_of_the_same_people_cannot_log_in_as_them(
    cluster: LocalCluster, client: Client, tmp_path: Path
) -> None:
    ann = voter(client, "ann")
    provision(tmp_path / "other", plan_cluster(nodes=1, client_port=7401))
    node = tmp_path / "other/nodes/n1"
    pair = ((node / "node.key").read_bytes(), (node / "node.pem").read_bytes())
    with false_server(cluster, grpc.ssl_server_credentials([pair])) as (false, endpoint):
        others = Profile.from_endpoints([endpoint], ca=tmp_path / "other/ca.pem")
        with Client(others) as lured, pytest.raises(Unauthenticated):
            lured.authenticate(ann.name, ann.key)
    assert false.told == [grpc.StatusCode.UNAUTHENTICATED]
    assert client.authenticate(ann.name, ann.key)


def test_an_address_without_tls_cannot_either(cluster: LocalCluster, client: Client) -> None:
    ann = voter(client, "ann")
    with false_server(cluster, None) as (false, endpoint):
        lab = Profile.from_endpoints([endpoint], plaintext=True)
        with Client(lab) as lured, pytest.raises(Unauthenticated):
            lured.authenticate(ann.name, ann.key)
    assert false.told == [grpc.StatusCode.UNAUTHENTICATED]


def test_neither_the_courses_login_nor_ours_takes_what_was_signed_for_the_other(
    cluster: LocalCluster, client: Client
) -> None:
    """She signs whatever a server of the exercise gives her, as it is."""
    ann = voter(client, "ann")
    credentials = grpc.ssl_channel_credentials((cluster.folder / "ca.pem").read_bytes())
    with cluster.channel("n1") as channel:
        stub = auth_pb2_grpc.AuthServiceStub(channel)
        asked = auth_pb2.GetChallengeRequest(voter_name=ann.name)
        challenge = stub.GetChallenge(asked, timeout=10).challenge
        stolen = auth_pb2.AuthenticateRequest(
            voter_name=ann.name, signature=ann.key.sign(challenge), challenge=challenge
        )
        with pytest.raises(grpc.RpcError) as refusal:
            stub.Authenticate(stolen, timeout=10)
    assert refusal.value.code() is grpc.StatusCode.UNAUTHENTICATED
    with CourseClient(cluster.endpoints["n1"], credentials=credentials) as course:
        assert course.auth_code(ann.name, ann.key.sign(challenge)) is refusal.value.code()


# ------------------------------------------------------------------ a stolen secret


def thief(cluster: LocalCluster) -> Callable[[str], bytes]:
    """Read one node's folder, once; return what makes a token for any name."""
    node = cluster.folder / "nodes/n3"
    cluster_id = tomllib.loads((node / "node.toml").read_text())["cluster_id"]
    stolen = TokenIssuer(read_secrets(node / "cluster.secret"), cluster_id, None)
    return lambda name: stolen.token(name, 1, int(time() * 1e6))[0]


def test_a_stolen_secret_is_replaced_while_people_vote(
    cluster: LocalCluster, client: Client
) -> None:
    zoe, bob = voter(client, "zoe"), voter(client, "bob")
    forged = thief(cluster)
    first = election(client, zoe, "before")
    assert client.cast_ballot(first, "no", by=forged("bob")).outcome == COUNTED  # it was bob's vote

    done = rotate_secret(cluster.folder, datetime.now(UTC) + timedelta(seconds=3), stolen=True)
    ballots = 0
    while datetime.now(UTC) < done.old_end + timedelta(seconds=1):
        name = election(client, zoe, f"meanwhile {ballots}")
        for by in (zoe, bob):
            assert client.cast_ballot(name, "yes", by=by).outcome == COUNTED
        ballots += 1
        sleep(0.05)  # a fast machine would otherwise reach zoe's limit of open elections
    assert ballots > 0

    last = election(client, zoe, "after")
    assert client.cast_ballot(last, "no", by=forged("bob")).outcome == INVALID_TOKEN
    assert client.cast_ballot(last, "yes", by=bob).outcome == COUNTED
    for name in cluster.names:
        log = cluster.log(name).read_text()
        assert "the cluster secret has changed" in log
        assert "ERROR" not in log


def test_a_node_that_missed_the_new_secret_is_named_by_the_others(cluster: LocalCluster) -> None:
    missed = cluster.folder / "nodes/n2/cluster.secret"
    before = missed.read_bytes()
    rotate_secret(cluster.folder, datetime.now(UTC), stolen=True)
    after = missed.read_bytes()
    missed.write_bytes(before)
    said = "n2 issues tokens with a cluster secret that this node rejects"
    eventually(lambda: said in cluster.log("n1").read_text(), "n1 says so")
    missed.write_bytes(after)
