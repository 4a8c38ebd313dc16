"""A node's checks of an uploaded document, and when it gives up the file."""

from hashlib import sha256

import pytest

from quorate_common.attachments import MAX_DOCUMENT_BYTES
from quorate_common.data_format import DataFormat
from quorate_node.auth.audience import ANYBODY
from quorate_node.errors import Refusal
from quorate_node.sealed.record import attachments
from quorate_node.sealed.record.blobs import Blob
from quorate_replication import NotCommitted
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from support.fakes import record_node
from support.samples.documents import pdf
from support.state.document_state import attach, withdraw_document
from support.state.replay import Replay

CONTENT = pdf("Budget.pdf")
BLOB = Blob(sha256(CONTENT).digest(), len(CONTENT))


def use_format(monkeypatch, data_format):
    configuration = ClusterConfig((ClusterMember("n1", votes=True),), format=data_format)
    monkeypatch.setattr("support.fakes.record_node._Status.configuration", configuration)


@pytest.fixture
def replay():
    return Replay()


@pytest.fixture
def node(tmp_path, replay, monkeypatch):
    use_format(monkeypatch, DataFormat.V10)
    return record_node.keeper(tmp_path, replay)


async def upload(node, content=CONTENT, **announced):
    async def chunks():
        for start in range(0, len(content), 3):
            yield content[start : start + 3]

    blob = Blob(sha256(content).digest(), len(content))._replace(**announced)
    await node.attachments.put_document(blob, chunks(), 1)


@pytest.mark.parametrize(
    ("content", "announced", "problem"),
    [
        (b"<html>", {}, "is no PDF"),
        (b"%PD", {}, "is no PDF"),
        (CONTENT, {"size": MAX_DOCUMENT_BYTES + 1}, "must be 1 to"),
        (CONTENT, {"size": 10}, "is less than"),
        (CONTENT, {"size": 1000}, "is more than"),
        (CONTENT, {"sha256": bytes(32)}, "does not match"),
    ],
)
async def test_wrong_upload_is_refused_and_leaves_no_file(node, content, announced, problem):
    with pytest.raises((Refusal, NotCommitted), match=problem):
        await upload(node, content, **announced)
    assert node.store.blobs() == []


async def test_held_upgrade_refuses_the_upload_and_the_action(node, monkeypatch):
    use_format(monkeypatch, DataFormat.V9)
    with pytest.raises(NotCommitted, match="needs data format 10"):
        await upload(node)
    with pytest.raises(NotCommitted, match="needs data format 10"):
        await node.attachments.require(attach("agm").act, 1)
    assert node.store.blobs() == []


async def test_action_needs_its_file(node):
    with pytest.raises(Refusal, match="upload it again"):
        await node.attachments.require(attach("agm").act, 1)
    await upload(node)
    await node.attachments.require(attach("agm").act, 1)


async def test_documents_share_the_total_with_photos_until_withdrawn(node, replay, monkeypatch):
    monkeypatch.setattr(attachments, "MAX_TOTAL_BYTES", BLOB.size + 3)
    await upload(node)
    replay.propose(attach("agm"))
    with pytest.raises(Refusal, match="would exceed"):
        await upload(node, pdf("Plan"))
    with pytest.raises(Refusal, match="would exceed"):
        await node.attachments.put(b"text", 1)
    replay.propose(withdraw_document("agm"))
    await upload(node, pdf("Plan"))


async def test_hash_gives_nobody_a_document_even_in_a_lab(node, replay):
    await upload(node)
    replay.propose(attach("agm"))
    assert await node.attachments.get(BLOB.sha256, 1, ANYBODY, lab=True) is None


async def test_withdrawn_file_stays_while_another_name_has_it(node, replay):
    await upload(node)
    for name in ("agm", "egm"):
        replay.propose(attach(name))
    stored = []
    for name in ("agm", "egm"):
        replay.propose(withdraw_document(name))
        await node.attachments.refresh()
        await node.attachments.remove_given_up(1)
        stored.append(node.store.blobs())
    assert stored == [[BLOB], []]


async def test_node_that_replays_its_log_keeps_a_file_that_is_attached_again(
    node, replay, monkeypatch
):
    await upload(node)
    for command in (attach("agm"), withdraw_document("agm")):
        replay.propose(command)
        await node.attachments.refresh()

    async def catch_up(*_):
        replay.propose(attach("agm"))

    monkeypatch.setattr(record_node.LoneReplica, "barrier", catch_up)
    await node.attachments.remove_given_up(1)
    assert node.store.blobs() == [BLOB]
