"""Receipts are signed by a majority of the nodes, and only for ballots that voters signed.

The batcher and the worker thread.
"""

import asyncio
import errno
import tracemalloc
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from threading import Event
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_node.cluster.peer_rpc import SIGN_BALLOTS
from quorate_node.sealed import receipts
from quorate_node.sealed.receipts import MAX_BATCH_SIZE, Batcher, ReceiptSigner, WorkerThread
from quorate_proto.signing.encoding import u64
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import Definition
from quorate_replication import Elections
from quorate_replication.errors import DiskFailure
from quorate_replication.state.ballot_box.sealed import AcceptedBallot
from quorate_replication.state.election import Deletion
from support.fakes.signing_nodes import VECTORS, E, Node, among_three, ballots
from support.nodes.cluster import eventually
from support.state.replay import Replay


@pytest.fixture(autouse=True)
def timeout_s(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let slow machines sign, too: who is gone says so at once."""
    monkeypatch.setattr(receipts, "REQUEST_TIMEOUT_S", 15.0)
    monkeypatch.setattr(receipts, "HEDGE_DELAY_S", 15.0)


@pytest.fixture(autouse=True)
def asking(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let nobody sign unasked: test_eager_signer.py is about that."""
    monkeypatch.setattr(receipts, "MAX_EAGER_BALLOTS", 0)


@pytest.fixture(scope="module")
def state() -> Elections:
    replay = Replay()
    for reached in replay.stages():
        if reached == "open":
            break
    return replay.state


def _signers(receipt: Receipt) -> frozenset[int]:
    assert receipt.has_voter_signature()
    return receipt.signers(Replay().definition)


def test_nodes_sign_the_tree_that_another_implementation_has_signed(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        second.gone = True
        for node in (first, third):
            node.apply(ballots())
        reported = await asyncio.gather(*map(first.gathering.receipt, ballots()))
        assert [each.as_json() for each in reported] == VECTORS["receipts"]["receipts"]
        assert third.asked == 1

    among_three(state, talk)


def test_one_entry_may_hold_ballots_of_elections_that_number_the_nodes_differently(
    state: Elections, monkeypatch: pytest.MonkeyPatch
) -> None:
    definition = Replay().definition
    other = replace(definition, salt=bytes(16), nodes=definition.nodes[::-1])
    key = Ed25519PrivateKey.from_private_bytes(bytes(32))
    own, ballot = key.public_key().public_bytes_raw(), bytes(300)
    theirs = AcceptedBallot(
        other.e, 1, own, ballot, key.sign(signed_messages.ballot(other.e, own, ballot))
    )

    async def definition_of(_: ReceiptSigner, e: bytes) -> Definition:
        return other if e == other.e else definition

    monkeypatch.setattr(ReceiptSigner, "definition", definition_of)
    held = {(cast.election, cast.number): cast for cast in (ballots()[0], theirs)}

    def stored(_: Elections, e: bytes, number: int) -> AcceptedBallot:
        return held[e, number]

    monkeypatch.setattr(receipts, "stored_ballot", stored)

    async def talk(first: Node, second: Node, third: Node) -> None:
        third.gone = True
        ours = ballots()[0]
        for node in (first, second):
            node.apply([ours, theirs])
        assert (await first.gathering.receipt(ours)).signers(definition) == {1, 2}
        assert (await first.gathering.receipt(theirs)).signers(other) == {2, 3}

    among_three(state, talk)


def test_a_voter_who_got_too_few_signatures_gets_the_others_later(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        second.gone = third.gone = True
        cast = ballots()[0]
        first.apply([cast])
        assert _signers(await first.gathering.receipt(cast)) == {1}
        second.gone = False
        assert _signers(await first.gathering.receipt(cast)) == {1, 2}
        assert second.receipts.signed_log.contains(cast)

    among_three(state, talk)


def test_no_node_signs_on_request_for_a_ballot_with_an_invalid_signature(
    state: Elections, monkeypatch: pytest.MonkeyPatch
) -> None:
    false = ballots()[0]._replace(signature=bytes(64))

    def stored(*_: object) -> AcceptedBallot:
        return false

    monkeypatch.setattr(receipts, "stored_ballot", stored)

    async def talk(first: Node, second: Node, third: Node) -> None:
        for node in (first, second, third):
            node.apply([false])
            await node.receipts.flush()
        assert not (await first.gathering.receipt(false)).proofs
        assert (second.asked, third.asked) == (1, 1)

    among_three(state, talk)


def test_nothing_is_signed_before_it_is_logged(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        third.gone = True
        cast = ballots()[0]
        first.apply([cast])
        second.apply([cast])
        receipt = await first.gathering.receipt(cast)
        for node in (first, second):
            assert list(node.receipts.signed_log.ballots(E)) == [cast]
            assert node.disk.operations[-1] == "sync"
        assert _signers(receipt) == {1, 2}

    among_three(state, talk)


def test_a_node_that_lags_signs_once_it_has_the_entry(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        third.gone = True
        cast = ballots()[0]
        second.replica.state = Elections()
        first.apply([cast])
        asking = asyncio.create_task(first.gathering.receipt(cast))
        await second.was_asked.wait()
        second.replica.state = state
        second.apply([cast])
        assert _signers(await asking) == {1, 2}

    among_three(state, talk)


def test_a_late_node_is_not_awaited_again(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        second.gone = True
        for cast in ballots():
            for node in (first, third):
                node.apply([cast])
            assert _signers(await first.gathering.receipt(cast)) == {1, 3}
        assert second.asked == 1

    among_three(state, talk)


def test_the_leader_is_asked_for_a_signature_before_the_other_nodes(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        first.replica.status = replace(first.replica.status, leader=third.name)
        for node in (first, second, third):
            node.apply(ballots())
        assert _signers(await first.gathering.receipt(ballots()[0])) == {1, 3}
        assert second.asked == 0

    among_three(state, talk)


def test_a_node_logs_ballots_that_it_is_not_asked_to_sign(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        for cast in ballots()[:2]:
            first.apply([cast])
            knows = partial(first.receipts.signed_log.contains, cast)
            await asyncio.to_thread(eventually, knows, "it is written down", 15)

    among_three(state, talk)


@pytest.mark.parametrize("part", ["election", "key", "signature"])
def test_the_signature_cache_keeps_no_oversized_input(part: str) -> None:
    long, cast = 100_000, ballots()[0]
    tracemalloc.start()
    try:
        for number in range(50):
            wrong: dict[str, Any] = {part: number.to_bytes(long)}
            assert not receipts.has_valid_signature(cast._replace(**wrong))
        kept, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert kept < 25 * long


def test_a_peers_request_is_limited_in_size_and_time(
    state: Elections, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def talk(first: Node, *_: Node) -> None:
        too_many, nobodys = u64(ballots()[0].number) * (MAX_BATCH_SIZE + 1), u64(10**9)
        assert await first.questions.ask("n2", SIGN_BALLOTS, E + too_many, 3600) is None
        monkeypatch.setattr(receipts, "REQUEST_TIMEOUT_S", 0.01)
        assert await first.questions.ask("n2", SIGN_BALLOTS, E + nobodys, 3600) is None

    among_three(state, talk)


def test_items_that_arrive_during_a_batch_form_the_next_one() -> None:
    served: list[Sequence[int]] = []

    async def run() -> None:
        begun, go_on = asyncio.Event(), asyncio.Event()

        async def double(numbers: Sequence[int]) -> list[int]:
            served.append(numbers)
            begun.set()
            await go_on.wait()
            return [2 * each for each in numbers]

        together = Batcher(double)
        first = asyncio.create_task(together.do(1))
        await begun.wait()
        others = [asyncio.create_task(together.do(number)) for number in (2, 3)]
        await asyncio.sleep(0)
        go_on.set()
        assert await asyncio.gather(first, *others) == [2, 4, 6]
        assert await together.do(4) == 8

    asyncio.run(run())
    assert served == [[1], [2, 3], [4]]


def test_an_error_reaches_only_the_callers_of_its_batch() -> None:
    async def run() -> None:
        async def invert(numbers: Sequence[int]) -> list[float]:
            return [1 / each for each in numbers]

        together = Batcher(invert)
        with pytest.raises(ZeroDivisionError):
            await together.do(0)
        assert await together.do(2) == 0.5

    asyncio.run(run())


def test_the_worker_runs_in_order_and_propagates_errors() -> None:
    async def run() -> None:
        worker, done = WorkerThread("a test"), list[int]()
        await asyncio.gather(*(worker.do(partial(done.append, each)) for each in range(9)))
        assert done == list(range(9))
        with pytest.raises(ZeroDivisionError):
            await worker.do(lambda: 1 // 0)
        assert await worker.do(lambda: 5) == 5

    asyncio.run(run())


async def test_the_worker_skips_cancelled_work() -> None:
    """Else a peer who asks and gives up could fill its queue."""
    worker, go_on, done = WorkerThread("a test"), Event(), list[str]()
    busy = asyncio.create_task(worker.do(go_on.wait))
    given_up = asyncio.create_task(worker.do(partial(done.append, "in vain")))
    await asyncio.sleep(0)
    given_up.cancel()
    go_on.set()
    await busy
    await worker.do(partial(done.append, "wanted"))
    assert done == ["wanted"]


def test_a_node_whose_key_is_not_in_the_definition_signs_no_tree(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        request = E + u64(ballots()[0].number)
        assert await first.questions.ask("n2", SIGN_BALLOTS, request, 15) == b""

    among_three(state, talk, lambda _: Ed25519PrivateKey.from_private_bytes(bytes(32)))


def test_a_request_for_an_empty_tree_is_refused(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        with pytest.raises(LookupError, match="a tree has 1 to"):
            await first.reply(bytes([SIGN_BALLOTS]) + E, 15)

    among_three(state, talk)


def test_a_ballot_other_than_the_stored_one_gets_no_signature(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        altered = ballots()[0]._replace(ballot=b"another ballot")
        assert not (await first.gathering.receipt(altered)).proofs

    among_three(state, talk)


def test_a_failed_write_to_the_signed_log_stops_the_node(state: Elections, monkeypatch) -> None:
    def fail_stop(failure):
        raise failure

    async def talk(first: Node, *_: Node) -> None:
        monkeypatch.setattr(first.receipts, "_stop_node", fail_stop)
        first.receipts.signed_log.record_statement = Mock(side_effect=OSError(errno.EIO, "failing"))
        with pytest.raises(DiskFailure, match="write down what this node signs"):
            await first.receipts.sign_statement(1, E, b"a statement")

    among_three(state, talk)


def test_only_a_deleted_elections_ballots_leave_the_signed_log(monkeypatch) -> None:
    state = Replay().all()
    monkeypatch.setattr(receipts, "next_tick", AsyncMock(side_effect=EOFError("one round")))

    async def count_after_one_round(node: Node) -> int:
        with pytest.raises(EOFError):
            await node.receipts.remove_deleted()
        return node.receipts.signed_log.count(E)

    async def talk(first: Node, *_: Node) -> None:
        first.receipts.signed_log.append(ballots())
        assert await count_after_one_round(first) == len(ballots())
        state.sealed(E).deletion = Deletion(0, len(ballots()))
        assert await count_after_one_round(first) == 0

    among_three(state, talk)


def test_a_statement_is_signed_again_but_no_conflicting_one(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        signature = await first.receipts.sign_statement(1, E, b"a statement")
        assert signature is not None
        assert await first.receipts.sign_statement(1, E, b"another") is None
        assert await first.receipts.sign_statement(1, E, b"a statement") == signature

    among_three(state, talk)


def test_an_unknown_election_has_no_definition(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        with pytest.raises(LookupError, match="no sealed election of that name"):
            await first.receipts.definition(bytes(32))

    among_three(state, talk)
