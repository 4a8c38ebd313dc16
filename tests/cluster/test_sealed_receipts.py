"""Receipts of real nodes: who is told that her ballot is cast has the word of a majority."""

import asyncio
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

import pytest

from quorate_client import AsyncClient, Client
from quorate_client.models import CastSealedBallotOutcome
from quorate_client.sealed.files import save_new_ballot
from quorate_client.sealed.quorum import SealedCast
from quorate_proto.v1 import sealed_pb2, sealed_pb2_grpc
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Receipt
from quorate_record.voters.ballot_file import BallotFile
from support.nodes.cluster import LocalCluster, eventually
from support.sealed.on_nodes import Announced, announce

pytestmark = [pytest.mark.cluster, pytest.mark.long]

VOTERS = [f"voter {number}" for number in range(24)]
AT_ONCE = 4
HOUR_S = 3600
NEVER_ASKED = """
from quorate_node.sealed.receipts import ReceiptCollector

async def answer(self, question):
    raise LookupError("this node signs nothing when it is asked")

ReceiptCollector._answer = answer
"""


class Held(NamedTuple):
    """An election that stays open."""

    cluster: LocalCluster
    client: Client
    said: Announced


@pytest.fixture(scope="module")
def held(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Held]:
    with (
        LocalCluster(tmp_path_factory.mktemp("receipts") / "cluster") as cluster,
        Client(cluster.folder) as client,
    ):
        yield Held(cluster, client, announce(client, "Board", VOTERS, seconds=HOUR_S))


def _ballot(held: Held, name: str, choice: int) -> BallotFile:
    """Seal and sign a voter's ballot, without asking the nodes."""
    key = held.said.voters[name].ballot_key
    assert key is not None
    seed, number = choice.to_bytes(32), held.said.numbers[name]
    own = key.public_key().public_bytes_raw()
    file = BallotFile(held.said.definition, number, 1, own, ([choice],), seed, bytes(64))
    message = signed_messages.ballot(held.said.definition.e, own, file.sealed().cast)
    return replace(file, signature=key.sign(message))


def _seal(held: Held, name: str, choice: int, folder: Path) -> Path:
    """Write a voter's ballot file."""
    path = folder / f"{name} {choice}.ballot"
    save_new_ballot(path, _ballot(held, name, choice))
    return path


def _request(file: BallotFile) -> sealed_pb2.CastSealedBallotRequest:
    return sealed_pb2.CastSealedBallotRequest(
        election=file.definition.e,
        number=file.number,
        key=file.key,
        ballot=file.sealed().cast,
        signature=file.signature,
    )


async def _cast_all(held: Held, files: list[Path]) -> list[SealedCast]:
    """Cast ballots, a few at once, and kill the leader twice meanwhile."""
    cluster, turns, done = held.cluster, asyncio.Semaphore(AT_ONCE), asyncio.Semaphore(0)

    async def cast(client: AsyncClient, file: Path) -> SealedCast:
        async with turns:
            result = await client.cast_sealed(file)
        done.release()
        return result

    async with AsyncClient(cluster.folder, timeout_s=60) as client:
        casting = asyncio.gather(*(cast(client, file) for file in files))
        for _ in range(2):
            for _ in range(len(files) // 4):
                await done.acquire()
            leader = await asyncio.to_thread(cluster.leader)
            await asyncio.to_thread(cluster.kill, leader)
            cluster.start(leader)
        return await casting


def test_every_ballot_gets_a_majoritys_receipt_while_leaders_are_killed(
    held: Held, tmp_path: Path
) -> None:
    files = [_seal(held, name, 0, tmp_path) for name in VOTERS]
    for result in asyncio.run(_cast_all(held, files)):
        assert result.is_cast
        assert result.receipt is not None
        assert len(result.receipt.signers(held.said.definition)) >= 2


def test_who_has_voted_is_told_so_and_nobody_else(held: Held, tmp_path: Path) -> None:
    held.client.cast_sealed(_seal(held, VOTERS[0], 0, tmp_path))
    another = held.client.cast_sealed(_seal(held, VOTERS[0], 1, tmp_path))
    assert another.outcome == CastSealedBallotOutcome.ALREADY_CAST
    assert another.receipt is not None
    assert another.receipt.has_voter_signature()
    with held.cluster.channel("n1") as channel:
        stub = sealed_pb2_grpc.SealedBallotServiceStub(channel)
        told = [
            stub.CastSealedBallot(
                sealed_pb2.CastSealedBallotRequest(
                    election=held.said.definition.e,
                    number=held.said.numbers[name],
                    key=held.said.voters[name].public_pair[1],
                    ballot=bytes(held.said.definition.entry_bytes(0)),
                    signature=bytes(64),
                ),
                timeout=10,
            )
            for name in (VOTERS[0], VOTERS[-1])
        ]
    invalid = sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_SIGNATURE_INVALID
    assert told == [sealed_pb2.CastSealedBallotResponse(outcome=invalid)] * 2


def test_nodes_sign_for_a_new_ballot_without_being_asked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Asking gets the same receipts, more slowly: so here no node answers that question."""
    (tmp_path / "sitecustomize.py").write_text(NEVER_ASKED)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    with LocalCluster(tmp_path / "cluster") as cluster, Client(cluster.folder) as client:
        held = Held(cluster, client, announce(client, "Board", VOTERS, seconds=HOUR_S))
        with cluster.channel("n1") as channel:
            cast = sealed_pb2_grpc.SealedBallotServiceStub(channel).CastSealedBallot

            def signers(name: str) -> int:
                told = cast(_request(_ballot(held, name, 0)), timeout=30).receipt
                return len(Receipt.from_bytes(told).signers(held.said.definition)) if told else 0

            assert any(signers(name) == 2 for name in VOTERS[1:])  # the first ones wake the nodes
            signers(VOTERS[0])
            assert signers(VOTERS[0]) == 1  # sent again, it is asked for: in vain


def test_a_node_with_a_new_disk_says_that_it_has_forgotten(held: Held) -> None:
    cluster = held.cluster
    cluster.wait_ready()
    cluster.kill("n3")
    key = (cluster.data("n3") / "receipts/key.pem").read_bytes()
    cluster.wipe("n3")
    (cluster.data("n3") / "receipts").mkdir()
    (cluster.data("n3") / "receipts/key.pem").write_bytes(key)
    cluster.start("n3", "--replace")
    cluster.wait_ready("n3")

    def rows() -> list[bytes]:
        said = (each.row for each in held.client.list_actions())
        return [row for row in said if b'"what":"restored"' in row]

    (row,) = eventually(rows, "n3 says so")
    assert b'"node":3' in row
