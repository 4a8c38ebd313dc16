"""Documents on real nodes: their audience, a dead node, a corrupt copy, a restore, withdrawal."""

import time
from functools import partial
from hashlib import sha256

import grpc
import pytest

from cluster.test_attachments import voter_at
from quorate_client import ActionOutcome, Client, NotFound, reading_with
from quorate_common.attachments import MAX_DOCUMENT_BYTES
from quorate_operations.recovery.recover import restore
from quorate_proto.v1.attachment_pb2 import PutDocumentRequest
from quorate_proto.v1.attachment_pb2_grpc import AttachmentServiceStub
from quorate_record.meetings import MeetingTerms
from support.nodes.cluster import LocalCluster, eventually
from support.samples.documents import pdf

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("documents") / "cluster") as running:
        yield running


@pytest.fixture
def officer(cluster):
    with Client(cluster.folder) as client:
        yield client


def plan(officer, name, **terms):
    meeting_id = sha256(name.encode()).digest()[:16]
    starts_us = int((time.time() + 3600) * 1e6)
    planned = MeetingTerms(meeting_id, name, ("members",), starts_us=starts_us, **terms)
    assert officer.put_meeting(name, planned).outcome == ActionOutcome.DONE


def copy_at(cluster, node, content):
    return cluster.data(node) / "records" / sha256(content).hexdigest()


def test_stranger_gets_neither_list_nor_file_of_a_meeting_for_members_or_a_draft(cluster, officer):
    content = pdf("For members")
    digest = sha256(content).digest()
    plan(officer, "private", audience="members", codes="election")
    plan(officer, "public")
    for name in ("private", "draft"):
        assert officer.attach_document(name, "Budget.pdf", content)
        assert officer.get_document(name, digest) == content

    with voter_at(cluster, "n1") as stranger:
        for name in ("private", "draft", "unknown"):
            with pytest.raises(NotFound):
                stranger.list_documents(name)
        for name in ("private", "draft", "public"):
            with pytest.raises(NotFound):
                stranger.get_document(name, digest)
        with pytest.raises(NotFound):
            stranger.get_attachment(digest.hex())
        with reading_with(officer.get_read_token("private")):
            assert stranger.get_document("private", digest) == content


def test_only_a_registrar_uploads(cluster):
    with cluster.channel("n1") as channel, pytest.raises(grpc.RpcError) as refused:
        AttachmentServiceStub(channel).PutDocument(iter([PutDocumentRequest(size=1)]))
    assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED


def test_withdrawn_file_leaves_every_disk_and_can_be_attached_again(cluster, officer):
    content = pdf("Wrong")
    plan(officer, "egm")
    assert officer.attach_document("egm", "Wrong.pdf", content)
    copies = [copy_at(cluster, node, content) for node in ("n1", "n2", "n3")]
    eventually(lambda: all(copy.exists() for copy in copies), "every node has it")
    [document] = officer.list_documents("egm")
    assert officer.withdraw_document(document)
    with pytest.raises(NotFound):
        officer.get_document("egm", document.sha256)
    eventually(lambda: not any(copy.exists() for copy in copies), "no node has it")
    assert officer.attach_document("egm", "Right.pdf", content)
    assert officer.get_document("egm", document.sha256) == content


@pytest.mark.extended
def test_largest_file_reaches_a_dead_node_is_repaired_and_survives_a_restore(
    cluster, officer, tmp_path
):
    content = pdf("Large", MAX_DOCUMENT_BYTES)
    digest = sha256(content).digest()
    plan(officer, "agm")
    cluster.kill("n3")
    assert officer.attach_document("agm", "Budget.pdf", content)
    assert all(copy_at(cluster, node, content).exists() for node in ("n1", "n2"))
    cluster.start("n3")
    copy = copy_at(cluster, "n3", content)
    eventually(copy.exists, "n3 has the file")
    copy.write_bytes(b"rot")
    with voter_at(cluster, "n3") as voter:
        assert voter.get_document("agm", digest) == content

    backup = officer.backup(tmp_path / "backup")
    make = partial(restore, backup.path, key=cluster.folder / "backup.key")
    new = LocalCluster(tmp_path / "new", nodes=1, make=make)
    with new, voter_at(new, "n1") as voter:
        assert voter.list_documents("agm") == officer.list_documents("agm")
        assert voter.get_document("agm", digest) == content
