"""Blobs are replicated between members and verified by their hash."""

import asyncio
from collections.abc import Awaitable, Callable
from hashlib import sha256
from pathlib import Path

import pytest

from quorate_node.cluster.peer_rpc import PeerRpc
from quorate_node.sealed.record.blob_sync import CHUNK_BYTES, BlobSync
from quorate_node.sealed.record.blobs import BlobStore
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.storage.disk import OsDisk
from support.raft.peer_stub import AskingLine

NAMES = ("n1", "n2", "n3")
CONFIG = ClusterConfig(tuple(ClusterMember(name) for name in NAMES))
LONG = bytes(range(251)) * 1500  # many pieces


class Wire(AskingLine):
    """One member's line to the others; who is `gone` does not answer."""

    def __init__(self, lines: "dict[str, Wire]") -> None:
        super().__init__()
        self.lines = lines
        self.gone = False

    async def ask(self, peer: str, question: bytes, timeout_s: float) -> bytes | None:
        line = self.lines[peer]
        if line.gone or line.reply is None:
            return None
        return await line.reply(question, timeout_s)


class Member:
    def __init__(self, name: str, folder: Path, lines: dict[str, Wire]) -> None:
        self.folder = folder / name
        self.folder.mkdir()
        self.line = lines[name] = Wire(lines)
        self.store = BlobStore(OsDisk(self.folder))
        questions = PeerRpc(self.line, _status)
        self.sharing = BlobSync(name, self.store, questions, lambda: CONFIG)


async def _status(question: bytes, _: float) -> bytes:
    return question


Talk = Callable[[Member, Member, Member], Awaitable[None]]


@pytest.fixture
def among_three(tmp_path: Path) -> Callable[[Talk], None]:
    async def run(talk: Talk) -> None:
        lines = dict[str, Wire]()
        members = [Member(name, tmp_path, lines) for name in NAMES]
        running = [asyncio.create_task(member.sharing.run()) for member in members]
        async with asyncio.timeout(20):
            await talk(*members)
        for task in running:
            task.cancel()

    return lambda talk: asyncio.run(run(talk))


def test_a_blob_is_fetched_from_any_member_that_has_it(among_three: Callable[[Talk], None]) -> None:
    async def talk(first: Member, second: Member, third: Member) -> None:
        file = third.store.put([LONG])
        assert file.size > 3 * CHUNK_BYTES
        assert await first.sharing.fetch(file.sha256) == file
        assert first.store.read(file.sha256) == LONG
        assert await first.sharing.fetch(sha256(b"nobody's").digest()) is None
        assert second.store.find(file.sha256) is None

    among_three(talk)


def test_a_lost_chunk_is_requested_again(
    among_three: Callable[[Talk], None],
) -> None:
    async def talk(first: Member, second: Member, third: Member) -> None:
        file, reply, asked = third.store.put([LONG]), third.line.reply, 0

        async def loses(question: bytes, within_s: float) -> bytes:
            nonlocal asked
            asked += 1
            assert reply is not None
            return b"" if asked % 3 == 0 else await reply(question, within_s)

        third.line.reply = loses
        assert await first.sharing.fetch(file.sha256) == file
        assert asked > file.size // CHUNK_BYTES
        assert second.store.find(file.sha256) is None

    among_three(talk)


def test_blobs_are_replicated_to_a_majority(
    among_three: Callable[[Talk], None],
) -> None:
    async def talk(first: Member, second: Member, third: Member) -> None:
        files = [first.store.put([LONG, b"%d" % number]).sha256 for number in range(3)]
        second.line.gone = third.line.gone = True
        assert not await first.sharing.replicate(files, 0.1)
        third.line.gone = False
        assert await first.sharing.replicate(files, 20)
        assert [third.store.read(each)[len(LONG) :] for each in files] == [b"0", b"1", b"2"]

    among_three(talk)


def test_data_with_the_wrong_hash_is_rejected(among_three: Callable[[Talk], None]) -> None:
    async def talk(first: Member, second: Member, third: Member) -> None:
        file = second.store.put([LONG])
        (second.folder / file.sha256.hex()).write_bytes(LONG[:-1] + b"!")
        assert await first.sharing.fetch(file.sha256) is None
        third.store.put([LONG])
        assert await first.sharing.fetch(file.sha256) == file
        assert first.store.read(file.sha256) == LONG

    among_three(talk)


def test_a_member_that_is_silent_in_the_polls_is_asked_last(among_three, monkeypatch) -> None:
    async def talk(first: Member, _: Member, __: Member) -> None:
        asked = list[str]()

        async def ask(peer: str, *_: object) -> None:
            asked.append(peer)

        monkeypatch.setattr(first.line, "ask", ask)
        monkeypatch.setattr(first.line, "silent_s", lambda peer: 60.0 * (peer == "n2"))
        assert await first.sharing.fetch(bytes(32)) is None
        assert asked == ["n3", "n2"]

    among_three(talk)


def test_a_member_that_hangs_holds_up_no_blob_or_note_of_another(among_three, monkeypatch) -> None:
    async def talk(first: Member, second: Member, third: Member) -> None:
        is_asked = asyncio.Event()

        async def hang(*_):
            is_asked.set()
            await asyncio.Event().wait()

        second.line.reply = hang
        monkeypatch.setattr(first.line, "silent_s", lambda peer: 60.0 * (peer == "n2"))
        only_there = second.store.put([b"only on the member that hangs"]).sha256
        stuck = asyncio.create_task(first.sharing.fetch(only_there))
        await is_asked.wait()
        first.sharing.want([only_there])

        fetched = third.store.put([LONG])
        assert await first.sharing.fetch(fetched.sha256) == fetched
        replicated = third.store.put([b"fetched in the background"])
        assert await third.sharing.replicate([replicated.sha256], 20)
        note = "authority-" + 64 * "a"
        third.store.write_note(note, b"look here")
        assert await first.sharing.notes(note) == [b"look here"]
        stuck.cancel()

    among_three(talk)


def test_a_blob_that_is_deleted_during_its_transfer_is_not_stored(among_three) -> None:
    async def talk(first: Member, second: Member, _: Member) -> None:
        digest = second.store.put([b"of a deleted election"]).sha256
        reply = second.line.reply

        async def delete_first(question, within_s):
            await first.sharing.delete([digest])
            return await reply(question, within_s)

        second.line.reply = delete_first
        assert await first.sharing.fetch(digest) is None
        assert first.store.find(digest) is None

    among_three(talk)
