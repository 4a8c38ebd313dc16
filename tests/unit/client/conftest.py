"""Scripted responses in place of the network, for tests of what a client does with a response."""

from collections import defaultdict, deque
from copy import deepcopy
from datetime import UTC, datetime

import pytest

from quorate_client import AsyncClient, Node, Officer, Profile
from quorate_client.transport.call import Call
from quorate_client.transport.channels import ChannelPool
from quorate_operations.pki.ca import CertificateAuthority
from quorate_proto.v1.cluster_pb2 import (
    GetClusterStatusRequest,
    GetClusterStatusResponse,
    NodeStatus,
)

CLUSTER_ID = "c" * 32
NODES = tuple(Node(name, f"{name}.invalid:1", f"{name}.invalid:2") for name in ("n1", "n2", "n3"))


class ScriptedCluster:
    """Answers each unary request by its type. `client` is a client of it, in lab mode."""

    def __init__(self):
        self.client = AsyncClient(Profile(NODES, lab=True))
        self._replies = defaultdict(deque)
        self._requests = []

    def reply(self, request_type, *replies):
        """Set the responses to a type of request. An exception is raised; the last one repeats."""
        self._replies[request_type] = deque(replies)

    def report_format(self, data_format):
        """Let the status show one ready node that writes this data format."""
        node = NodeStatus(
            name="n1", reachable=True, ready=True, format=data_format, receipt_key=b"k" * 32
        )
        self.reply(GetClusterStatusRequest, GetClusterStatusResponse(nodes=[node]))

    def received(self, request_type):
        return [request for request in self._requests if isinstance(request, request_type)]

    def respond(self, request):
        self._requests.append(deepcopy(request))
        replies = self._replies[type(request)]
        assert replies, f"the client sent an unexpected {type(request).__name__}"
        reply = replies.popleft() if len(replies) > 1 else replies[0]
        if isinstance(reply, Exception):
            raise reply
        return deepcopy(reply)


@pytest.fixture
def scripted(monkeypatch):
    cluster = ScriptedCluster()

    async def run(_call, _route, _method, request, **_):
        return cluster.respond(request)

    monkeypatch.setattr(Call, "run", run)
    monkeypatch.setattr(ChannelPool, "ready", lambda *_: pytest.fail("the client connected"))
    return cluster


@pytest.fixture(scope="session")
def cluster_ca():
    return CertificateAuthority(CLUSTER_ID, datetime.now(UTC))


@pytest.fixture
def registrar_profile(cluster_ca, tmp_path):
    """Return a profile with a CA and a registrar's certificate. Its nodes do not exist."""
    identity = cluster_ca.issue_officer("registrar")
    registrar = Officer(tmp_path / "registrar.pem", tmp_path / "registrar.key")
    registrar.certificate.write_bytes(identity.certificate)
    registrar.key.write_bytes(identity.key)
    return Profile(
        NODES,
        ca=cluster_ca.identity.certificate,
        cluster_id=CLUSTER_ID,
        officers={"registrar": registrar},
    )
