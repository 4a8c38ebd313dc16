"""The record store refuses what is missing, too large, too early, or from another history."""

from hashlib import sha256
from unittest.mock import AsyncMock

import pytest

from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import Question
from quorate_node.auth.audience import ANYBODY
from quorate_node.errors import Refusal
from quorate_node.sealed.record import adoption, blobs, documents, worker
from quorate_node.sealed.record.archive import signed_board
from quorate_node.sealed.record.authorities import CaArchive
from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import StoreError
from quorate_node.sealed.record.documents import DocumentBuilder
from quorate_node.sealed.record.uploads import Opened
from quorate_proto.internal.command_pb2 import Attest
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.formats import archive
from quorate_record.formats.archive import ArchiveFile, write_files
from quorate_record.formats.signed_messages import Head
from quorate_replication import NotCommitted, Outcome
from quorate_replication.state.ballot_box.sealed import Attested, Restored
from quorate_replication.state.election import Deletion
from support import trust
from support.fakes import record_node
from support.fakes.record_node import LoneReplica, keeper
from support.state import actions
from support.state.replay import Replay

UNKNOWN_HASH = sha256(b"unknown").digest()


class Node:
    """A node's record store, and the small election of `support.trust` at one of its stages."""

    def __init__(self, folder, stage):
        self.replay = Replay()
        self.hash = self.replay.e
        self.records = keeper(folder, self.replay)
        self.store = self.records.store
        self.adopted_rows = ()
        assert stage in self.replay.stages()  # which stops there

    @property
    def election(self):
        return self.replay.state.sealed(self.hash)

    def upload(self, layer):
        uploads = []
        for weight in (1, 3):
            entries = self.store.put([trust.member(archive.list_name(layer, weight))])
            account = self.store.put([trust.member(archive.account_name(layer, weight))])
            uploads.append(Opened(weight, entries, account))
        return uploads

    def attest(self, kind, subject):
        """Let the state say that a majority has signed this board or outcome."""
        box = self.election.box
        box.attested = {**box.attested, kind: Attested(subject, signatures=())}

    def restore(self, *, is_held, can_sign=True):
        rows = len(self.replay.state.audit_log)
        self.election.box.restored = Restored(
            shared=rows,
            adopted=self.adopted_rows,
            since=rows,
            is_held=is_held,
            registrar=b"",
            can_sign=can_sign,
            escrow=b"",
        )

    async def resume(self, record):
        """Return the action `resume` for a record, as the node would propose it."""
        self.restore(is_held=True)
        record_hash = to_base64(sha256(record).digest())
        action = actions.act("resume", name=self.election.name, record=record_hash).act
        await self.records.adopter.complete(action)
        return action


@pytest.fixture
def node_at(tmp_path):
    return lambda stage: Node(tmp_path, stage)


@pytest.fixture
def no_majority(monkeypatch):
    monkeypatch.setattr(BlobSync, "replicate", AsyncMock(return_value=False))


@pytest.fixture
def no_child_process(monkeypatch):
    async def run(builder, task, *, in_thread, **arguments):
        del in_thread
        return worker.TASKS[task](arguments, builder._store)  # noqa: SLF001

    monkeypatch.setattr(DocumentBuilder, "run", run)


async def chunks_of(content):
    yield content


# ---------------------------------------------------------------------- blobs


def test_blob_beyond_the_size_limit_is_refused_and_leaves_no_file(tmp_path, monkeypatch):
    store = keeper(tmp_path, Replay()).store
    monkeypatch.setattr(blobs, "MAX_BLOB_BYTES", 3)
    with pytest.raises(StoreError, match="may have 3 bytes"):
        store.put([b"four"])
    assert list((tmp_path / "records").iterdir()) == []


def test_missing_blob_has_no_content_size_or_prefix(tmp_path):
    store = keeper(tmp_path, Replay()).store
    for read in (store.read, store.size):
        with pytest.raises(StoreError, match="does not have a required file"):
            read(UNKNOWN_HASH)
    assert not store.begins_with(UNKNOWN_HASH, b"")


def test_note_name_that_is_a_path_is_refused(tmp_path):
    with pytest.raises(ValueError, match="invalid note name"):
        keeper(tmp_path, Replay()).store.read_note("../board-00")


def test_unknown_authority_has_no_certificate(tmp_path):
    records = keeper(tmp_path, Replay())
    authorities = CaArchive(records.store, records.blob_sync, record_node.authority)
    with pytest.raises(StoreError, match="does not know the authority"):
        authorities.certificate(UNKNOWN_HASH)


# ---------------------------------------------------------------------- attachments


async def test_attachment_that_is_no_photo_or_text_is_refused(tmp_path):
    with pytest.raises(Refusal, match="must be a JPEG, PNG or WebP image"):
        await keeper(tmp_path, Replay()).attachments.put(b"\xff\x00\xfe", 1)


async def test_attachment_that_the_disk_refuses_is_reported_as_not_stored(tmp_path):
    attachments = keeper(tmp_path, Replay()).attachments
    (tmp_path / "records").rmdir()
    with pytest.raises(StoreError, match="this node cannot store it"):
        await attachments.put(b"text", 1)


@pytest.mark.usefixtures("no_majority")
async def test_attachment_that_no_majority_stores_is_not_acknowledged(tmp_path):
    with pytest.raises(NotCommitted, match="no majority of the nodes has stored"):
        await keeper(tmp_path, Replay()).attachments.put(b"text", 1)


def draft_with_photo(photo_hash):
    details = (ChoiceDetails(photo=photo_hash.hex()), ChoiceDetails())
    question = Question("chair", "Chair?", ("Ann", "Ben"), "plurality", details=details)
    return actions.draft(actions.define(question))


@pytest.mark.parametrize("is_uploaded", [False, True], ids=["missing", "a text"])
async def test_draft_whose_photo_is_missing_or_no_image_is_refused(tmp_path, is_uploaded):
    attachments = keeper(tmp_path, Replay()).attachments
    if is_uploaded:
        await attachments.put(b"text", 1)
    with pytest.raises(Refusal, match="does not have the photo of"):
        await attachments.require(draft_with_photo(sha256(b"text").digest()).act, 1)


async def test_attachment_that_a_draft_names_and_no_node_has_is_an_error(tmp_path):
    replay = Replay()
    assert replay.propose(draft_with_photo(UNKNOWN_HASH)) is Outcome.ACCEPTED
    attachments = keeper(tmp_path, replay).attachments
    await attachments.refresh()
    with pytest.raises(StoreError, match="no node that could be reached has this file"):
        await attachments.get(UNKNOWN_HASH, 1, ANYBODY, lab=False)


# ---------------------------------------------------------------------- documents and archives


async def test_open_election_has_no_board(node_at):
    node = node_at("open")
    with pytest.raises(StoreError, match="there is no board yet"):
        signed_board(node.election.box)
    with pytest.raises(StoreError, match="there is no such election"):
        await node.records.documents.board(UNKNOWN_HASH)


async def test_outcome_is_not_counted_before_the_last_layer_is_open(node_at):
    node = node_at("layer 1")
    with pytest.raises(StoreError, match="not all layers are opened yet"):
        await node.records.documents.outcome(node.hash)


async def test_opening_that_no_node_has_is_reported_as_missing(node_at):
    node = node_at("layer 3")
    with pytest.raises(StoreError, match="has a trustee's account"):
        await node.records.documents.accounts(node.hash)
    with pytest.raises(StoreError, match="has what a trustee handed in"):
        await node.records.documents.outcome(node.hash)


async def test_stored_board_is_not_served_once_a_majority_has_signed_another(node_at):
    node = node_at("closed")
    own_board = await node.records.documents.board(node.hash)
    node.attest(Attest.KIND_BOARD, Head(own_board.count, UNKNOWN_HASH).written)
    with pytest.raises(StoreError, match="no member that answers has the board"):
        await node.records.documents.board(node.hash)


async def test_record_is_not_built_without_its_published_outcome(node_at):
    node = node_at("provisional")
    for layer in (1, 2, 3):
        node.upload(layer)
    with pytest.raises(StoreError, match="does not have the outcome yet"):
        await node.records.records.record(node.hash, 1)


async def test_deleted_election_has_no_record_and_takes_no_opening(node_at):
    node = node_at("board")
    node.election.deletion = Deletion(at_us=1, ballots=0)
    with pytest.raises(Refusal, match="deleted"):
        await node.records.records.record(node.hash, 1)
    with pytest.raises(Refusal, match="deleted"):
        await node.records.openings.check_layer(node.hash, 1)


async def test_child_process_that_fails_is_reported(tmp_path, monkeypatch):
    start = documents.child_process
    monkeypatch.setattr(documents, "child_process", lambda _, limit: start("no_module", limit))
    with pytest.raises(StoreError, match="the work on an election's board failed"):
        await keeper(tmp_path, Replay()).documents.run("board", in_thread=False)


# ---------------------------------------------------------------------- trustees' uploads


async def test_opening_needs_a_known_election_with_a_signed_board(node_at):
    node = node_at("closed")
    with pytest.raises(Refusal, match="sealed election of that name or hash"):
        await node.records.openings.check_layer(UNKNOWN_HASH, 1)
    with pytest.raises(Refusal, match="have yet to sign the board"):
        await node.records.openings.check_layer(node.hash, 1)


async def test_opening_of_an_annulled_election_is_refused(node_at):
    node = node_at("board")
    node.election.annulled_because = "wrong list"
    with pytest.raises(Refusal, match="the election is annulled: wrong list"):
        await node.records.openings.check_layer(node.hash, 1)


async def test_opening_is_refused_while_restored_nodes_lack_their_keys(node_at):
    node = node_at("board")
    node.restore(is_held=False, can_sign=False)
    with pytest.raises(Refusal, match="lack the keys to count"):
        await node.records.openings.check_layer(node.hash, 1)


@pytest.mark.usefixtures("no_majority")
async def test_opening_that_no_majority_stores_is_not_proposed(node_at):
    node = node_at("board")
    with pytest.raises(NotCommitted, match="hand them in again"):
        await node.records.openings.accept(node.hash, 1, node.upload(1))
    assert not node.election.box.steps


@pytest.mark.parametrize(
    ("outcome", "message"),
    [(Outcome.ELECTION_ANNULLED, "annulled meanwhile"), (Outcome.ACT_REFUSED, "accepted first")],
)
async def test_opening_that_loses_a_race_is_refused(node_at, monkeypatch, outcome, message):
    node = node_at("board")
    monkeypatch.setattr(LoneReplica, "propose", AsyncMock(return_value=outcome))
    with pytest.raises(Refusal, match=message):
        await node.records.openings.accept(node.hash, 1, node.upload(1))


@pytest.mark.parametrize(
    ("kind", "election_hash", "message"),
    [
        ("outcome", None, "notes are seen and here"),
        ("seen", UNKNOWN_HASH, "no sealed election of this cluster, or one for members only"),
        ("seen", None, "the note "),
    ],
    ids=["the cluster's kind", "unknown election", "unsigned"],
)
async def test_invalid_note_stays_out_of_the_log(
    node_at, monkeypatch, kind, election_hash, message
):
    node = node_at("board")
    propose = AsyncMock()
    monkeypatch.setattr(LoneReplica, "propose", propose)
    note = to_json({"election": to_base64(election_hash or node.hash)})
    with pytest.raises(Refusal, match=message):
        await node.records.openings.put_note(kind, note, 1)
    propose.assert_not_called()


async def test_note_that_loses_a_race_is_refused(node_at, monkeypatch):
    node = node_at("board")
    monkeypatch.setattr("quorate_node.sealed.record.uploads.check_note", lambda *_: "")
    monkeypatch.setattr(LoneReplica, "propose", AsyncMock(return_value=Outcome.ACT_REFUSED))
    with pytest.raises(Refusal, match=r"^another note came first"):
        await node.records.openings.put_note("seen", b"{}", 1)


# ---------------------------------------------------------------------- adoption after a restore


async def test_record_beyond_the_size_limit_is_not_received(tmp_path, monkeypatch):
    records = keeper(tmp_path, Replay())
    monkeypatch.setattr(adoption, "MAX_RECORD_BYTES", 3)
    with pytest.raises(Refusal, match="the record is larger than"):
        await records.adopter.receive(chunks_of(b"four"))
    assert records.store.blobs() == []


async def test_record_that_was_not_uploaded_is_not_adopted(node_at):
    with pytest.raises(Refusal, match="no node has the record"):
        await node_at("board").resume(trust.record())


def record_with_another_outcome():
    files = dict(archive.read(trust.record()))
    del files[archive.CONTENTS]
    files[archive.OUTCOME] += b" "
    altered = [ArchiveFile.of(name, [content].__iter__) for name, content in files.items()]
    return b"".join(write_files(Replay().e, altered))


@pytest.mark.usefixtures("no_child_process")
class TestAdoption:
    @staticmethod
    async def adopt(node, record=None):
        record = record or trust.record()
        await node.records.adopter.receive(chunks_of(record))
        return (await node.resume(record)).adopted

    async def test_only_the_steps_that_the_backup_lacks_are_adopted(self, node_at):
        adopted = await self.adopt(node_at("layer 1"))
        assert [step.layer for step in adopted.steps] == [2, 3]

    async def test_file_that_is_no_record_is_refused(self, node_at):
        with pytest.raises(Refusal, match="the file is not a record"):
            await self.adopt(node_at("board"), b"minutes")

    async def test_record_that_fails_the_audit_is_refused(self, node_at):
        with pytest.raises(Refusal, match="the file fails the audit"):
            await self.adopt(node_at("board"), record_with_another_outcome())

    def test_record_of_another_election_is_refused(self, tmp_path):
        store = keeper(tmp_path, Replay()).store
        record = store.put([trust.record()])
        task = {"e": to_base64(UNKNOWN_HASH), "record": to_base64(record.sha256)}
        assert worker.unpack_record(task, store) == {"error": "is the record of another election"}

    async def test_backup_from_before_the_board_adopts_no_record(self, node_at):
        with pytest.raises(Refusal, match="from before the end of voting"):
            await self.adopt(node_at("open"))

    @pytest.mark.parametrize(
        ("kind", "subject"),
        [(Attest.KIND_BOARD, Head(1, UNKNOWN_HASH).written), (Attest.KIND_OUTCOME, UNKNOWN_HASH)],
        ids=["another board", "another outcome"],
    )
    async def test_record_that_contradicts_the_backup_is_refused(self, node_at, kind, subject):
        node = node_at("board")
        node.attest(kind, subject)
        with pytest.raises(Refusal, match="the record contradicts the backup"):
            await self.adopt(node)

    async def test_record_that_lacks_a_row_of_the_backup_is_refused(self, node_at):
        node = node_at("board")
        node.adopted_rows = (b'{"what":"a row of a trial restore"}',)
        with pytest.raises(Refusal, match="the record contradicts the backup"):
            await self.adopt(node)

    async def test_record_too_far_ahead_of_the_backup_is_refused(self, node_at, monkeypatch):
        monkeypatch.setattr(adoption, "MAX_ADOPTION_BYTES", 10)
        with pytest.raises(Refusal, match="too far ahead of the backup"):
            await self.adopt(node_at("board"))

    @pytest.mark.usefixtures("no_majority")
    async def test_record_that_no_majority_stores_is_not_adopted(self, node_at):
        with pytest.raises(NotCommitted, match="has the record's files yet"):
            await self.adopt(node_at("board"))
