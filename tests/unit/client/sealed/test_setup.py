"""Setting up a sealed election refuses what would fail later, and uploads fail over."""

from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import AsyncMock, Mock

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from grpc import StatusCode
from grpc.aio import AioRpcError, Metadata

from quorate_client import AsyncClient, LocalError, NotDone, SealedTerms, Unknown, WrittenElection
from quorate_client.transport.channels import ChannelPool, NotConnected
from quorate_client.transport.diagnosis import Diagnosis
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_operations.pki.ca import CertificateAuthority
from quorate_proto.signing.actions import encode_row
from quorate_proto.signing.roll import signer_of
from quorate_proto.v1.cluster_pb2 import (
    GetClusterStatusRequest,
    GetClusterStatusResponse,
    NodeStatus,
)
from quorate_proto.v1.office_pb2 import ListActionsRequest, ListActionsResponse
from quorate_proto.v1.record_pb2 import PutOpeningResponse
from quorate_proto.v1.roll_pb2 import GetRollHeadRequest, GetRollHeadResponse
from quorate_record.formats.charter import Charter
from support.fakes import fake_sealed

OTHER_CA = CertificateAuthority("d" * 32, datetime.now(UTC))
BOARD = Definition("Board", (Question("1", "Who?", ("Ann",), "plurality"),), ("g",), ends_us=1)
OPENING = {"layer-1/weight-1.json": b"{}", "layer-1/weight-1.list": b""}
KEY = b"k" * 32
REFUSED = NotConnected(Diagnosis("no node runs there"))
BROKEN = AioRpcError(StatusCode.UNAVAILABLE, Metadata(), Metadata(), "reset")


@pytest.fixture
def cluster(scripted):
    scripted.reply(GetRollHeadRequest, GetRollHeadResponse(cluster=b"c" * 16))
    scripted.reply(ListActionsRequest, ListActionsResponse())
    return scripted


async def refusal_code(call):
    with pytest.raises(LocalError) as raised:
        await call
    return raised.value.args[0].code


def make_charter(profile):
    return AsyncClient(profile).make_charter(bytes(16), KEY, ())


def log_with_bad_signature(authority):
    """Return an audit log with one row, by an officer of this CA, whose signature is invalid."""
    pem = authority.issue_officer("registrar").certificate
    certificate = x509.load_pem_x509_certificate(pem).public_bytes(Encoding.DER)
    row = encode_row(
        at_us=1,
        by=signer_of(certificate),
        action_id=bytes(16),
        act_object=b"{}",
        signature=b"not a signature",
        what="close",
    )
    return ListActionsResponse(rows=[row], certificates=[certificate])


async def test_election_with_an_electorate_needs_the_numbers_of_its_voters(cluster):
    written = WrittenElection("Board", replace(BOARD, codes="election"), SealedTerms(("Ada",)))
    with pytest.raises(ValueError, match="needs the numbers of its voters"):
        await cluster.client.define_sealed(written, bytes(16), {})


@pytest.mark.usefixtures("cluster")
@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"lab": True}, "lab-cannot-seal"),
        ({"ca": None}, "lab-cannot-seal"),
        ({"ca": OTHER_CA.identity.certificate}, "certificate-foreign"),
    ],
    ids=["lab", "no CA", "another CA"],
)
async def test_setup_needs_a_certificate_of_the_profiles_ca(registrar_profile, changes, code):
    assert await refusal_code(make_charter(replace(registrar_profile, **changes))) == code


@pytest.mark.usefixtures("cluster")
async def test_secret_vote_with_a_charter_of_another_ca_is_refused(registrar_profile):
    charter = Charter(ca=KEY, chair=KEY, cluster=b"", meeting_id=b"", nodes=(), trustees=())
    call = AsyncClient(registrar_profile).define_secret_vote(charter, "fee", BOARD, None)
    assert await refusal_code(call) == "meeting-ca-changed"


@pytest.mark.usefixtures("cluster")
async def test_definition_that_names_another_ca_is_not_announced(registrar_profile):
    call = AsyncClient(registrar_profile).announce_sealed(fake_sealed.definition(), (), ())
    assert await refusal_code(call) == "ca-changed"


async def test_setup_is_refused_if_the_audit_log_has_an_unknown_ca(cluster, registrar_profile):
    cluster.reply(ListActionsRequest, log_with_bad_signature(OTHER_CA))
    assert await refusal_code(make_charter(registrar_profile)) == "former-ca-unknown"


async def test_setup_is_refused_if_the_audit_log_has_a_bad_signature(
    cluster, registrar_profile, cluster_ca
):
    cluster.reply(ListActionsRequest, log_with_bad_signature(cluster_ca))
    assert await refusal_code(make_charter(registrar_profile)) == "audit-log-foreign"


def report_keys(cluster, *keys):
    """Let the status show a node for each of `keys`, which name the field that has its key."""
    nodes = [NodeStatus(name=f"n{number}", ready=True) for number in range(1, len(keys) + 1)]
    for node, field in zip(nodes, keys, strict=True):
        if field is not None:
            setattr(node, field, KEY)
    cluster.reply(GetClusterStatusRequest, GetClusterStatusResponse(nodes=nodes))


async def test_unreachable_node_is_named_by_its_last_known_key(cluster, registrar_profile):
    report_keys(cluster, "receipt_key", "receipt_key", "last_receipt_key")
    charter = await make_charter(registrar_profile)
    assert [node.key for node in charter.nodes] == [KEY] * 3


@pytest.mark.parametrize(
    "keys",
    [("receipt_key", "receipt_key", None), ("receipt_key", "last_receipt_key")],
    ids=["one key is unknown", "no majority reports its key"],
)
async def test_setup_is_refused_without_the_nodes_keys(cluster, registrar_profile, keys):
    report_keys(cluster, *keys)
    assert await refusal_code(make_charter(registrar_profile)) == "nodes-unreachable"


@pytest.mark.parametrize(
    "files", [{}, OPENING | {"layer-2/weight-1.json": b"{}", "layer-2/weight-1.list": b""}]
)
async def test_opening_must_have_exactly_one_layer(cluster, files):
    assert await refusal_code(cluster.client.put_opening(KEY, files)) == "opening-invalid"


def reply_to_uploads(monkeypatch, *replies):
    """Let the nodes that an upload tries give these responses or errors, in order."""
    channel = Mock()
    channel.stream_unary.return_value = AsyncMock(side_effect=replies)

    @asynccontextmanager
    async def ready(*_):
        yield Mock(channel=channel)

    monkeypatch.setattr(ChannelPool, "ready", ready)


async def test_upload_goes_on_to_the_next_node(cluster, monkeypatch):
    reply_to_uploads(monkeypatch, REFUSED, BROKEN, PutOpeningResponse(step=b"its hash"))
    assert await cluster.client.put_opening(KEY, OPENING) == b"its hash"


async def test_upload_that_reached_no_node_is_not_done(cluster, monkeypatch):
    reply_to_uploads(monkeypatch, REFUSED, REFUSED, REFUSED)
    with pytest.raises(NotDone, match="no node runs there; try again"):
        await cluster.client.put_opening(KEY, OPENING)


async def test_upload_that_broke_off_at_one_node_is_unknown(cluster, monkeypatch):
    reply_to_uploads(monkeypatch, BROKEN, REFUSED, REFUSED)
    with pytest.raises(Unknown, match="repeat the upload, which is safe"):
        await cluster.client.put_opening(KEY, OPENING)
