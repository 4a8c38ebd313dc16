"""Comparing a board with signed logs finds the missing ballots with few requests."""

import asyncio
import json
from unittest.mock import AsyncMock, Mock

import pytest

from quorate_node.cluster.peer_rpc import COMPARE_SIGNED
from quorate_node.sealed import comparison
from quorate_node.sealed.comparison import BallotIds, ballot_id
from quorate_proto.signing.encoding import to_base64
from quorate_record.formats import signed_messages
from quorate_record.formats.signed_messages import Signer
from quorate_replication.state.ballot_box.sealed import AcceptedBallot
from support.fakes.signing_nodes import E, Node, among_three
from support.sealed.people import public, signing_key
from support.state.replay import Replay

VOTER = signing_key("any voter")


def _signed(number: int) -> AcceptedBallot:
    key, ballot = public(VOTER), number.to_bytes(100)
    return AcceptedBallot(
        E, number, key, ballot, VOTER.sign(signed_messages.ballot(E, key, ballot))
    )


MANY = [_signed(number) for number in range(1, 2500)]


def _board(ballots: list[AcceptedBallot]) -> BallotIds:
    return BallotIds(ballot_id(cast.key, cast.ballot) for cast in ballots)


def test_among_thousands_of_ballots_only_those_missing_from_the_board_are_shown() -> None:
    lacking = MANY[700:703]
    board = _board([cast for cast in MANY if cast not in lacking])

    async def talk(first: Node, second: Node, third: Node) -> None:
        second.receipts.signed_log.append(MANY)
        third.receipts.signed_log.append(MANY[::2])
        _, two, three = Replay().definition.nodes
        shown = await first.comparing.missing(E, two, board)
        assert shown is not None
        assert {row.number for row in shown} == {cast.number for cast in lacking}
        ballots = {json.loads(row.object)["ballot"] for row in shown}
        assert ballots == {to_base64(cast.ballot) for cast in lacking}
        shown = await first.comparing.missing(E, three, board)
        assert shown is not None
        assert {row.number for row in shown} == {701, 703}

    among_three(Replay().all(), talk)


def test_forged_ballots_are_not_shown_and_hide_no_valid_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    *others, dropped = MANY[:200]
    false = [cast._replace(signature=bytes(64)) for cast in (*others, dropped)]

    async def talk(first: Node, second: Node, _: Node) -> None:
        second.apply([*false, dropped], later=1000)  # not written down yet
        read = Mock(wraps=second.receipts.signed_log.ballots)
        monkeypatch.setattr(second.receipts.signed_log, "ballots", read)
        shown = await first.comparing.missing(E, Replay().definition.nodes[1], _board([]))
        assert shown is not None
        signatures = [json.loads(row.object)["signature"] for row in shown]
        assert signatures == [to_base64(dropped.signature)]
        assert read.call_count <= 4, "its whole memory is not read for each false one"

    among_three(Replay().all(), talk)


def test_a_node_that_times_out_showing_a_ballot_is_asked_again(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def talk(first: Node, second: Node, _: Node) -> None:
        second.receipts.signed_log.append(MANY[:1])
        monkeypatch.setattr(second.comparing, "_build_evidence", Mock(side_effect=TimeoutError))
        assert await first.comparing.missing(E, Replay().definition.nodes[1], _board([])) is None

    among_three(Replay().all(), talk)


def test_a_request_about_an_unknown_election_creates_no_file() -> None:
    async def talk(first: Node, second: Node, _: Node) -> None:
        before = second.disk.names()
        assert await first.questions.ask("n2", COMPARE_SIGNED, bytes(32), 15) is None
        assert second.disk.names() == before

    among_three(Replay().all(), talk)


def test_a_node_with_an_equal_log_is_asked_once() -> None:
    async def talk(first: Node, second: Node, _: Node) -> None:
        second.receipts.signed_log.append(MANY)
        two = Replay().definition.nodes[1]
        assert await first.comparing.missing(E, two, _board(MANY)) == []
        assert second.asked == 1
        second.gone = True
        assert await first.comparing.missing(E, two, _board(MANY)) is None

    among_three(Replay().all(), talk)


def test_endless_responses_do_not_delay_the_board(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(comparison, "NODE_TIMEOUT_S", 0.1)

    async def talk(first: Node, *_: Node) -> None:
        async def ask(*question: object) -> bytes:
            if question[2] != E:
                await asyncio.Event().wait()
            return b"c" + bytes(range(256)) * 16

        lied_to = comparison.BoardComparer(first.receipts, ask, lambda _, __: None)
        two = Replay().definition.nodes[1]
        assert await lied_to.missing(E, two, _board(MANY)) is None

    among_three(Replay().all(), talk)


@pytest.fixture(scope="module")
def finished():
    return Replay().all()


def test_a_node_shows_no_ballot_that_it_has_not_logged_and_suspects_no_forgery(finished) -> None:
    async def talk(first: Node, second: Node, _: Node) -> None:
        second.receipts.signed_log.append([MANY[0]._replace(signature=bytes(64))])
        summary = await first.questions.ask("n2", COMPARE_SIGNED, E, 15)
        unknown_id = ballot_id(MANY[1].key, MANY[1].ballot)
        assert await first.questions.ask("n2", COMPARE_SIGNED, E + unknown_id, 15) == b""
        assert await first.questions.ask("n2", COMPARE_SIGNED, E, 15) == summary

    among_three(finished, talk)


def test_a_node_whose_key_is_not_in_the_definition_shows_no_ballot(finished) -> None:
    async def talk(first: Node, second: Node, _: Node) -> None:
        second.receipts.signed_log.append(MANY[:1])
        logged_id = ballot_id(MANY[0].key, MANY[0].ballot)
        assert await first.questions.ask("n2", COMPARE_SIGNED, E + logged_id, 15) == b""

    among_three(finished, talk, lambda _: VOTER)


@pytest.mark.parametrize("summary", [b"", b"x" + bytes(64), b"l" + bytes(31)])
async def test_a_malformed_summary_shows_nothing_and_ends_the_comparison(summary: bytes) -> None:
    ask = AsyncMock(return_value=summary)
    comparer = comparison.BoardComparer(Mock(), ask, Mock())
    assert await comparer.missing(E, Signer("n2", bytes(32)), _board([])) == []
    ask.assert_called_once()


async def test_a_node_is_asked_about_a_limited_number_of_prefixes(monkeypatch) -> None:
    monkeypatch.setattr(comparison, "MAX_REQUESTS", 3)
    ask = AsyncMock(return_value=b"c" + b"x" * 16 * 256)
    comparer = comparison.BoardComparer(Mock(), ask, Mock())
    assert await comparer.missing(E, Signer("n2", bytes(32)), _board([])) == []
    assert ask.call_count == 3


async def test_a_limited_number_of_missing_ballots_is_reported(monkeypatch) -> None:
    monkeypatch.setattr(comparison, "MAX_REPORTED", 2)
    ask = AsyncMock(side_effect=[_board(MANY[:3]).summary(b""), *[bytes(8) + b"{}"] * 3])
    comparer = comparison.BoardComparer(Mock(), ask, Mock())
    assert len(await comparer.missing(E, Signer("n2", bytes(32)), _board([]))) == 2


def test_a_node_compares_its_own_log_without_a_request(finished) -> None:
    async def talk(first: Node, *_: Node) -> None:
        own_entry = finished.sealed(E).box.terms.nodes[0]
        assert await first.comparing.missing(E, own_entry, _board([])) == []
        assert first.asked == 0

    among_three(finished, talk)
