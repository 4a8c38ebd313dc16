"""The fast path to a receipt: nodes sign an entry as they apply it."""

import asyncio
from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_node.cluster.peer_rpc import SIGN_BALLOTS
from quorate_node.sealed import receipts
from quorate_node.sealed.receipts import signing_order
from quorate_record.formats.signed_messages import Signer
from quorate_replication import Elections
from quorate_replication.state.ballot_box.sealed import AcceptedBallot
from support.fakes.signing_nodes import VECTORS, E, Node, Talk, among_three, ballots
from support.state.replay import Replay

DEFINITION = Replay().definition
FOR_EVER_S = 3600.0


@pytest.fixture(autouse=True)
def timeout_s(monkeypatch: pytest.MonkeyPatch) -> None:
    """Who waits for what does not come fails the test, however slow the machine is."""
    monkeypatch.setattr(receipts, "REQUEST_TIMEOUT_S", FOR_EVER_S)
    monkeypatch.setattr(receipts, "HEDGE_DELAY_S", FOR_EVER_S)


@pytest.fixture(scope="module")
def state() -> Elections:
    replay = Replay()
    next(reached for reached in replay.stages() if reached == "open")
    return replay.state


def _led_by_the_third(state: Elections, talk: Talk) -> None:
    async def ready(*nodes: Node) -> None:
        for node in nodes:
            node.replica.status = replace(node.replica.status, leader="n3")
            await node.get_ready()
        await talk(*nodes)

    among_three(state, ready)


async def _signers(node: Node, cast: AcceptedBallot) -> frozenset[int]:
    return (await node.gathering.receipt(cast)).signers(DEFINITION)


def test_eager_receipts_equal_those_of_another_implementation(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        for node in (third, first, second):
            assert node.apply(ballots()) == ["n1", "n3"]
        for node in (first, third):
            assert list(node.receipts.signed_log.ballots(E)) == ballots()
            assert node.disk.operations[-1] == "sync"
        reported = [await first.gathering.receipt(cast) for cast in ballots()]
        assert [each.as_json() for each in reported] == VECTORS["receipts"]["receipts"]
        assert (second.asked, third.asked) == (0, 0)

    _led_by_the_third(state, talk)


def test_a_signature_that_comes_after_the_outcome_is_waited_for(state: Elections) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        third.apply(ballots(), "n3")
        waiting = asyncio.gather(*(_signers(third, cast) for cast in ballots()))
        while not third.notary.awaited:  # noqa: ASYNC110 - some turns of this loop
            await asyncio.sleep(0)
        first.apply(ballots(), "n3")
        assert set(await waiting) == {frozenset({1, 3})}
        assert (first.asked, second.asked) == (0, 0)

    _led_by_the_third(state, talk)


def test_a_forged_ballot_is_left_out_of_its_entrys_tree(state: Elections) -> None:
    async def talk(first: Node, _: Node, third: Node) -> None:
        good, other, *_rest = ballots()
        for node in (third, first):
            node.apply([other._replace(signature=bytes(64)), good])
        receipt = await first.gathering.receipt(good)
        assert receipt.proofs[0].size == 1
        assert receipt.signers(DEFINITION) == {1, 3}
        assert third.asked == 0

    _led_by_the_third(state, talk)


def test_an_invalid_pushed_signature_does_not_prevent_the_receipt(state: Elections) -> None:
    async def talk(first: Node, _: Node, third: Node) -> None:
        cast = ballots()[0]
        first.apply([cast])
        found = first.notary.pending.take(cast)
        assert found is not None
        first.notary.pending.put(cast, found)
        for reported in (b"", b"short", found[0].tree.root + bytes(64)):
            third.questions.notify("n1", SIGN_BALLOTS, reported)
        third.gone = True
        assert await _signers(first, cast) == {1, 2}

    _led_by_the_third(state, talk)


def test_a_silent_node_is_not_awaited_until_it_pushes_again(
    state: Elections, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def talk(first: Node, second: Node, third: Node) -> None:
        one, two, three, *_ = ballots()
        third.gone = True
        for cast, soon_s in ((one, 0.001), (two, FOR_EVER_S)):
            monkeypatch.setattr(receipts, "HEDGE_DELAY_S", soon_s)
            first.apply([cast])
            assert await _signers(first, cast) == {1, 2}
        third.gone, second.asked = False, 0
        for node in (third, first):
            node.apply([three])
        assert await _signers(first, three) == {1, 3}
        assert (second.asked, first.notary.silent) == (0, set())

    _led_by_the_third(state, talk)


@pytest.mark.parametrize(
    ("most", "later", "proposer"),
    [
        (1, 0, "n1"),
        (receipts.MAX_EAGER_BALLOTS, receipts.MAX_EAGER_LAG + 1, "n1"),
        (receipts.MAX_EAGER_BALLOTS, 0, "n4"),
    ],
    ids=["a large entry", "while it catches up", "of a member that is not in the definition"],
)
def test_large_or_old_entries_are_only_logged(
    state: Elections, monkeypatch: pytest.MonkeyPatch, most: int, later: int, proposer: str
) -> None:
    monkeypatch.setattr(receipts, "MAX_EAGER_BALLOTS", most)

    async def talk(first: Node, _: Node, third: Node) -> None:
        assert third.apply(ballots(), proposer, later) == []
        assert third.receipts.signed_log.count(E) == 0
        await third.receipts.flush()
        assert list(third.receipts.signed_log.ballots(E)) == ballots()
        assert await _signers(first, ballots()[0]) == {1, 3}

    _led_by_the_third(state, talk)


def test_the_raft_thread_neither_loads_the_signed_log_nor_signs_without_it(
    state: Elections,
) -> None:
    async def talk(first: Node, _: Node, third: Node) -> None:
        third.receipts.signed_log.release(E)
        first.on_notification = lambda _peer, _content: pytest.fail("it has signed")
        before = len(third.disk.operations)
        third.apply(ballots())
        assert len(third.disk.operations) == before

    _led_by_the_third(state, talk)


def test_the_signing_order_is_proposer_then_leader_then_the_next_node() -> None:
    five = replace(DEFINITION, nodes=tuple(Signer(f"n{n}", bytes([n]) * 32) for n in range(1, 6)))
    turns = [[number for number, _ in signing_order(five, f"n{n}", "n2")[:3]] for n in range(1, 6)]
    assert turns == [[1, 2, 3], [2, 3, 4], [3, 2, 4], [4, 2, 5], [5, 2, 1]]


def test_unclaimed_handoff_items_are_dropped() -> None:
    shelf = receipts.Handoff[int, str]()
    for number in range(receipts.MAX_HANDOFF_ITEMS + 1):
        shelf.put(number, "here")
    assert [shelf.take(0), shelf.take(1), shelf.take(1)] == [None, "here", None]


def test_an_entry_with_only_forged_ballots_is_not_signed(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        forged = ballots()[0]._replace(signature=bytes(64))
        assert first.receipts.sign_now(DEFINITION, [forged]) is None

    _led_by_the_third(state, talk)


async def test_nothing_is_signed_before_the_key_is_loaded() -> None:
    assert receipts.ReceiptSigner(Mock()).sign_now(DEFINITION, ballots()) is None


def test_an_entry_with_ballots_of_two_elections_is_only_logged(state: Elections) -> None:
    async def talk(first: Node, *_: Node) -> None:
        ballot, other, *_rest = ballots()
        assert first.apply([ballot, other._replace(election=bytes(32))]) == []

    _led_by_the_third(state, talk)


@pytest.mark.parametrize("size", [95, 97])
def test_a_pushed_signature_of_the_wrong_size_is_ignored(state: Elections, size: int) -> None:
    async def talk(first: Node, _: Node, third: Node) -> None:
        third.questions.notify("n1", SIGN_BALLOTS, bytes(size))
        assert first.notary.signatures.take(("n3", bytes(32))) is None

    _led_by_the_third(state, talk)
