"""What three nodes sign of an election, from its announcement to its end."""

import asyncio
import json
from collections.abc import Iterable
from dataclasses import replace
from typing import cast
from unittest.mock import AsyncMock, Mock, patch

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_node.sealed import attestation
from quorate_node.sealed.attestation import (
    AttestationService,
    ElectionAttester,
    NodeInfo,
    definition_problem,
)
from quorate_node.sealed.signed_log import SignedLog
from quorate_proto.internal.command_pb2 import Attest
from quorate_proto.signing.encoding import digest
from quorate_record.audit.actions import Override
from quorate_record.formats import archive
from quorate_record.formats.ballots import Board
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import Opening
from quorate_record.write_in_review import QuestionReview, write_review
from quorate_replication import Elections, Outcome, Replica
from quorate_replication.state.ballot_box.sealed import Restored, SealedBox
from quorate_replication.state.commands.sealed_audit import history_of
from support import trust
from support.fakes.signing_nodes import E, Node, OneState, among_three, ballots
from support.state.replay import Replay

DEFINITION = Replay().definition


class Documents:
    """Those of the record."""

    async def board(self, _: bytes) -> Head:
        return Board.read(trust.member(archive.BOARD)).ballots

    async def rows(self, _: bytes) -> Iterable[bytes]:
        return trust.lines(archive.BOARD_ROWS)

    async def accounts(self, _: bytes) -> Iterable[Opening]:
        found = (trust.member(archive.account_name(3, weight)) for weight in (1, 3))
        return [Opening.read(written) for written in found]

    async def outcome(self, _: bytes) -> bytes:
        return digest(trust.member(archive.OUTCOME))


def _election(node: Node, documents: Documents | None = None, name: str = "") -> ElectionAttester:
    own = NodeInfo(name or node.name, lambda: [DEFINITION.ca])
    replica = cast(Replica, node.replica)
    return ElectionAttester(
        E, own, replica, node.receipts, node.comparing, documents or Documents()
    )


def _reach(stage: str) -> Elections:
    """Return the state just before the nodes sign what they have to at a stage."""
    replay = Replay()
    for reached in replay.stages():
        if reached == stage:
            return replay.state
    raise AssertionError(stage)


def _sealed(state: Elections) -> SealedBox:
    election = state.sealed(E)
    assert election is not None
    return election.box


async def _remember(*nodes: Node) -> None:
    for node in nodes:
        node.apply(ballots())
        await node.receipts.flush()


@pytest.mark.parametrize(
    ("stage", "kind"),
    [
        ("announced", Attest.KIND_ANNOUNCED),
        ("closed", Attest.KIND_BOARD),
        ("layer 3", Attest.KIND_OUTCOME),
    ],
)
def test_attestations_equal_those_of_another_implementation(stage: str, kind: int) -> None:
    state = _reach(stage)

    async def talk(first: Node, second: Node, third: Node) -> None:
        await _remember(first, second, third)
        await _election(first).advance()
        await _election(second).advance()

    assert kind not in _sealed(state).attested
    among_three(state, talk)
    signed = dict(_sealed(state).attested[kind].signatures)
    theirs = dict(_sealed(Replay().all()).attested[kind].signatures)
    assert signed.keys() == {1, 2}
    assert all(signed[node] == theirs[node] for node in signed.keys() & theirs.keys())


class Lacking(Documents):
    """A board from which a leader has left out a ballot."""

    async def board(self, _: bytes) -> Head:
        return Head.of(await self.rows(E))

    async def rows(self, _: bytes) -> Iterable[bytes]:
        left_out = f'"number":{ballots()[0].number},'.encode()
        return [row for row in trust.lines(archive.BOARD_ROWS) if left_out not in row]


def test_a_ballot_omitted_by_the_leader_is_detected() -> None:
    state = _reach("closed")
    election = state.sealed(E)
    assert election is not None
    del election.participation[f"voter {ballots()[0].number}"]

    async def talk(first: Node, second: Node, third: Node) -> None:
        await _remember(first, second)
        rows = len(state.audit_log)
        await _election(first, Lacking()).advance()
        assert not _sealed(state).pending
        shown = [json.loads(row) for row in state.audit_log.after(rows, 10)]
        assert [(row["what"], row["object"]["node"]) for row in shown] == [
            ("differs", 1),
            ("differs", 2),
        ]
        await _election(third, Lacking()).advance()
        assert len(state.audit_log) == rows + 2
        assert [list(signed) for signed in _sealed(state).pending.values()] == [[3]]

    among_three(state, talk)


def test_a_board_is_signed_without_a_node_that_is_silent_for_a_minute(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    state = _reach("closed")

    async def talk(first: Node, second: Node, _: Node) -> None:
        second.gone = True
        election = _election(first)
        await election.advance()
        assert not _sealed(state).pending
        monkeypatch.setattr(attestation, "monotonic", lambda: float("inf"))
        await election.advance()
        assert _sealed(state).pending

    among_three(state, talk)


@pytest.mark.parametrize(("silent_s", "signs"), [(59, False), (60, True)])
def test_a_nodes_silence_before_the_close_counts_towards_the_minute(
    silent_s: float, signs: bool
) -> None:
    state = _reach("closed")

    async def talk(first: Node, second: Node, third: Node) -> None:
        second.gone, first.silences["n2"] = True, silent_s
        await _election(first).advance()
        assert second.asked == 1, "it is tried once more"
        await _election(third).advance()  # its own minute has only begun
        assert [list(signed) for signed in _sealed(state).pending.values()] == [[1]] * signs

    among_three(state, talk)


def _freeze(node: Node) -> asyncio.Event:
    """Hold a node's responses until the event is set."""
    thawed, reply = asyncio.Event(), node.reply
    assert reply is not None

    async def held(question: bytes, timeout_s: float) -> bytes:
        await thawed.wait()
        return await reply(question, timeout_s)

    node.reply = held
    return thawed


@pytest.mark.parametrize("is_back_in_time", [True, False])
def test_a_frozen_node_delays_nothing_and_still_shows_a_missing_ballot(
    is_back_in_time: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(attestation, "LAST_TRY_S", 0.01)
    state = _reach("closed")
    sealed = state.sealed(E)
    assert sealed is not None
    del sealed.participation[f"voter {ballots()[0].number}"]

    async def talk(first: Node, second: Node, _: Node) -> None:
        await _remember(second)
        thawed, first.silences["n2"], rows = _freeze(second), 60, len(state.audit_log)
        election = _election(first, Lacking())
        advancing = asyncio.create_task(election.advance())
        await second.was_asked.wait()
        if not is_back_in_time:
            await asyncio.wait_for(advancing, 5)
            assert _sealed(state).pending
        first.silences.clear()  # it has answered a poll
        await asyncio.sleep(0.03)
        assert bool(_sealed(state).pending) != is_back_in_time
        thawed.set()
        await (advancing if is_back_in_time else election.advance())
        assert [json.loads(row)["what"] for row in state.audit_log.after(rows, 9)] == ["differs"]

    among_three(state, talk)


def test_a_node_compares_the_board_with_its_own_signed_log_before_signing(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    state = _reach("closed")

    async def talk(first: Node, *_: Node) -> None:
        monkeypatch.setattr(first.comparing, "missing", AsyncMock(return_value=None))  # too slow
        first.silences.update(n1=60, n2=60, n3=60)
        election = _election(first)
        await election.advance()
        monkeypatch.setattr(attestation, "monotonic", lambda: float("inf"))
        await election.advance()
        assert not _sealed(state).pending

    among_three(state, talk)


def test_a_ballot_that_a_leader_slips_in_after_the_board_gets_no_receipt() -> None:
    """With the board that the node has signed, its own receipt would convict it."""
    state, (slipped, other, *_) = _reach("closed"), ballots()

    async def talk(first: Node, second: Node, third: Node) -> None:
        await _election(first, Lacking()).advance()
        assert _sealed(state).pending
        first.receipts.signed_log = SignedLog(first.disk)  # a restart forgets nothing
        await first.get_ready()
        second.gone = third.gone = True
        first.apply([slipped])
        assert not (await first.gathering.receipt(slipped)).proofs
        assert (await first.gathering.receipt(other)).proofs, "it is on the board"

    among_three(state, talk)


def test_a_board_that_has_changed_is_compared_again(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    state = _reach("closed")

    async def talk(first: Node, second: Node, _: Node) -> None:
        documents, second.gone = Documents(), True
        election = _election(first, documents)
        await election.advance()
        second.gone = False
        for name in ("board", "rows"):
            monkeypatch.setattr(documents, name, getattr(Lacking(), name))
        await election.advance()
        assert not _sealed(state).pending

    among_three(state, talk)


class Losing(Documents):
    """The last trustee has lost most ballots."""

    async def accounts(self, _: bytes) -> Iterable[Opening]:
        [account, *_others] = await super().accounts(E)
        return [replace(account, surplus=4, taken=5)]


def test_after_many_losses_no_outcome_is_signed_until_officers_allow_it() -> None:
    state = _reach("layer 3")

    async def talk(first: Node, second: Node, _: Node) -> None:
        await _election(first, Losing()).advance()
        assert not _sealed(state).pending
        life = history_of(state, _sealed(state))
        life.differs.append(E)
        life.overrides.append(Override(4, b"", ()))
        await _election(second, Losing()).advance()
        assert not _sealed(state).pending
        life.overrides.append(Override(4, b"", (E,)))
        await _election(second, Losing()).advance()
        assert _sealed(state).pending

    among_three(state, talk)


def test_a_node_that_has_signed_a_board_signs_no_other() -> None:
    state = _reach("closed")

    async def talk(first: Node, *_: Node) -> None:
        first.receipts.signed_log.record_statement(Attest.KIND_BOARD, E, b"another board")
        await _election(first).advance()
        assert not _sealed(state).pending

    among_three(state, talk)


def test_a_lost_signed_log_is_reported_once() -> None:
    state = _reach("open")

    async def talk(first: Node, *_: Node) -> None:
        first.receipts.signed_log.begin([E])
        rows = len(state.audit_log)
        await _election(first).advance()
        await _election(first).advance()
        (output,) = state.audit_log.after(rows, 10)
        assert json.loads(output)["what"] == "restored"
        assert json.loads(output)["object"]["node"] == 1

    among_three(state, talk)


def test_a_node_listed_under_another_name_signs_no_announcement() -> None:
    state = _reach("announced")

    async def talk(first: Node, *_: Node) -> None:
        await _election(first, name="n9").advance()
        assert not _sealed(state).pending

    among_three(state, talk)


def test_a_node_signs_no_announcement_with_other_weights_than_the_rolls() -> None:
    state = _reach("announced")
    voter = state.roll.get("voter 5")
    assert voter is not None
    state.roll.put(voter._replace(weight=voter.weight + 1))

    async def talk(first: Node, *_: Node) -> None:
        await _election(first).advance()
        assert not _sealed(state).pending

    among_three(state, talk)


def _advance_first_node(state: Elections) -> ElectionAttester:
    """Let node 1 take one step, and return its attester."""
    attesters = []

    async def talk(first: Node, *_: Node) -> None:
        attesters.append(_election(first))
        await attesters[0].advance()

    among_three(state, talk)
    return attesters[0]


def _pending_kinds(state: Elections) -> list[int]:
    return [kind for kind, _subject in _sealed(state).pending]


OTHER_CLUSTER = "it names another cluster, or another authority"
OTHER_NODE = "it lists this node with another name or key"
OTHER_HOLDERS = "its numbers of voters by weight differ from the roll's"
FIRST_NODE = DEFINITION.nodes[0]


@pytest.fixture(scope="module")
def announced() -> Replica:
    return cast(Replica, OneState(_reach("announced"), lambda _: None))


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({}, ""),
        ({"cluster": bytes(16)}, OTHER_CLUSTER),
        ({"ca": bytes(32)}, OTHER_CLUSTER),
        ({"nodes": (replace(FIRST_NODE, name="n9"),)}, OTHER_NODE),
        ({"nodes": (replace(FIRST_NODE, key=bytes(32)),)}, OTHER_NODE),
        ({"groups": ("nobody",)}, OTHER_HOLDERS),
    ],
)
async def test_a_definition_must_match_this_nodes_cluster_key_and_roll(announced, changes, problem):
    node_info = NodeInfo("n1", lambda: [DEFINITION.ca])
    definition = replace(DEFINITION, **changes)
    assert await definition_problem(definition, node_info, FIRST_NODE.key, announced) == problem


@pytest.mark.parametrize("changes", [{"registered": False}, {"number": 0}])
def test_a_voter_without_registration_or_number_is_no_holder_of_a_weight(changes, caplog):
    state = _reach("announced")
    state.roll.put(state.roll.get("voter 5")._replace(**changes))
    _advance_first_node(state)
    assert OTHER_HOLDERS in caplog.text
    assert _pending_kinds(state) == []


def test_an_attester_of_an_unknown_election_fails() -> None:
    with pytest.raises(LookupError, match="a sealed election has gone"):
        _advance_first_node(Elections())


@pytest.mark.parametrize("stage", ["announced", "closed"])
def test_an_annulled_election_gets_no_announcement_and_no_board(stage: str) -> None:
    state = _reach(stage)
    state.sealed(E).annulled_because = "a mistake"

    async def talk(first: Node, *_: Node) -> None:
        first.replica.propose = AsyncMock()
        await _election(first).advance()
        first.replica.propose.assert_not_called()

    among_three(state, talk)


def test_a_node_whose_key_is_not_in_the_definition_signs_nothing() -> None:
    async def talk(first: Node, *_: Node) -> None:
        first.replica.propose = AsyncMock()
        await _election(first).advance()
        first.replica.propose.assert_not_called()

    among_three(_reach("layer 3"), talk, lambda _: Ed25519PrivateKey.from_private_bytes(bytes(32)))


@pytest.mark.parametrize("is_attested", [False, True])
def test_a_node_proposes_no_statement_twice_or_after_a_majority(is_attested: bool) -> None:
    state = _reach("final" if is_attested else "announced")

    async def talk(first: Node, *_: Node) -> None:
        if not is_attested:
            await _election(first).advance()
        first.replica.propose = AsyncMock()
        await _election(first).advance()
        first.replica.propose.assert_not_called()

    among_three(state, talk)


def test_a_signature_that_the_cluster_refuses_is_not_proposed_again(caplog) -> None:
    async def talk(first: Node, *_: Node) -> None:
        first.replica.propose = AsyncMock(return_value=Outcome.MALFORMED)
        attester = _election(first)
        await attester.advance()
        await attester.advance()
        first.replica.propose.assert_called_once()

    among_three(_reach("announced"), talk)
    assert "signs no 'announced': the cluster refused its signature: MALFORMED" in caplog.text


def test_the_final_statement_is_signed_until_a_majority_has() -> None:
    state = Replay().all()
    assert _advance_first_node(state).is_over
    del _sealed(state).attested[Attest.KIND_FINAL]
    assert not _advance_first_node(state).is_over
    assert _pending_kinds(state) == [Attest.KIND_FINAL]


REVIEW = (QuestionReview("chair", (("zoe", "Zoe"),), b'{"counts":[1]}'),)
OTHER_REVIEW = (REVIEW[0]._replace(result=b'{"counts":[0]}'),)


@pytest.mark.parametrize("is_restored", [False, True])
@pytest.mark.parametrize(
    ("recount", "annulled_because", "is_signed"),
    [
        ({"review": write_review(REVIEW).decode()}, "", True),
        ({"review": write_review(OTHER_REVIEW).decode()}, "", False),
        ({"error": "nobody wrote that"}, "", False),
        ({"error": "nobody wrote that"}, "a wrong review", True),
    ],
)
def test_a_node_recounts_a_review_before_it_signs_a_confirmation(
    recount, annulled_because, is_signed, is_restored
):
    state = Replay().all()
    del _sealed(state).attested[Attest.KIND_FINAL]
    history_of(state, _sealed(state)).write_ins = REVIEW
    state.sealed(E).annulled_because = annulled_because
    if is_restored:
        rows = len(state.audit_log)
        resumed = Restored(rows, (), rows, is_held=False, registrar=b"", can_sign=True, escrow=b"")
        _sealed(state).restored = resumed
    documents = Mock(review_write_ins=AsyncMock(return_value=recount))

    async def talk(first: Node, *_: Node) -> None:
        await _election(first, documents).advance()

    among_three(state, talk)
    assert _pending_kinds(state) == [Attest.KIND_FINAL] * is_signed


@pytest.mark.parametrize(
    ("stage", "changes", "kinds", "is_over"),
    [
        ("layer 3", {}, [Attest.KIND_OUTCOME], False),
        ("closed", {}, [], False),
        ("layer 3", {"is_held": True}, [], True),
        ("layer 3", {"can_sign": False}, [], True),
        ("final", {}, [], True),
    ],
)
def test_a_restored_election_gets_no_board_and_an_outcome_only_once_resumed(
    stage, changes, kinds, is_over
):
    state = _reach(stage)
    rows = len(state.audit_log)
    resumed = Restored(rows, (), rows, is_held=False, registrar=b"", can_sign=True, escrow=b"")
    _sealed(state).restored = resumed._replace(**changes)

    async def talk(first: Node, *_: Node) -> None:
        first.replica.propose = AsyncMock(return_value=Outcome.ACCEPTED)
        attester = _election(first)
        await attester.advance()
        proposed = [call.args[0].attest.kind for call in first.replica.propose.call_args_list]
        assert (proposed, attester.is_over) == (kinds, is_over)

    among_three(state, talk)


def test_a_node_outside_the_definition_reports_no_loss() -> None:
    async def talk(first: Node, *_: Node) -> None:
        first.receipts.signed_log.begin([E])
        first.replica.propose = AsyncMock()
        await _election(first, name="n9").advance()
        first.replica.propose.assert_not_called()

    among_three(_reach("open"), talk)


@pytest.mark.parametrize("is_clock_sane", [True, False])
def test_the_service_attests_only_while_the_clock_is_sane(is_clock_sane: bool) -> None:
    state = _reach("closed")

    async def talk(first: Node, *_: Node) -> None:
        first.receipts.signed_log.begin([])
        attester_paused = asyncio.Event()

        async def pause(*_: object) -> None:
            if asyncio.current_task() is not running:
                attester_paused.set()
            await asyncio.Event().wait()

        service = AttestationService(
            NodeInfo("n1", lambda: [DEFINITION.ca]),
            first.replica,
            first.receipts,
            first.comparing,
            Documents(),
            lambda: is_clock_sane,
        )
        with patch.object(attestation, "wait_for_change", pause):
            running = asyncio.create_task(service.run())
            await attester_paused.wait()
            running.cancel()

    among_three(state, talk)
    assert _pending_kinds(state) == ([Attest.KIND_BOARD] if is_clock_sane else [])


@pytest.mark.parametrize("field", ["meeting", "codes"])
async def test_voters_of_a_meeting_or_an_electorate_are_not_counted_on_the_roll(announced, field):
    definition = Mock(cluster=DEFINITION.cluster, ca=DEFINITION.ca, nodes=DEFINITION.nodes)
    definition.configure_mock(**{"meeting": None, "codes": None, field: True})
    node_info = NodeInfo("n1", lambda: [DEFINITION.ca])
    assert await definition_problem(definition, node_info, FIRST_NODE.key, announced) == ""


def test_a_conflicting_statement_is_refused_and_never_proposed(caplog) -> None:
    async def talk(first: Node, *_: Node) -> None:
        signed_log = first.receipts.signed_log
        signed_log.record_statement(Attest.KIND_ANNOUNCED, DEFINITION.election_id, b"another")
        first.replica.propose = AsyncMock()
        await _election(first).advance()
        first.replica.propose.assert_not_called()

    among_three(_reach("announced"), talk)
    assert "it has already signed a conflicting statement" in caplog.text


def test_a_refused_definition_is_logged_once(caplog) -> None:
    async def talk(first: Node, *_: Node) -> None:
        attester = _election(first, name="n9")
        await attester.advance()
        await attester.advance()

    among_three(_reach("announced"), talk)
    assert caplog.text.count(OTHER_NODE) == 1


def test_an_attester_proposes_the_report_of_a_loss_once() -> None:
    async def talk(first: Node, *_: Node) -> None:
        first.receipts.signed_log.begin([E])
        first.replica.propose = AsyncMock()
        attester = _election(first)
        await attester.advance()
        await attester.advance()
        first.replica.propose.assert_called_once()

    among_three(_reach("open"), talk)


def test_a_board_that_is_compared_and_signed_is_not_built_again() -> None:
    async def talk(first: Node, *_: Node) -> None:
        documents = Documents()
        attester = _election(first, documents)
        await attester.advance()
        documents.board = AsyncMock(side_effect=AssertionError("it was built again"))
        await attester.advance()

    among_three(_reach("closed"), talk)


@pytest.mark.parametrize("stage", ["open", "final"])
async def test_the_service_sleeps_while_no_election_needs_an_attestation(stage, monkeypatch):
    sleep = AsyncMock(side_effect=EOFError("one round"))
    monkeypatch.setattr(attestation, "wait_for_change", sleep)
    replica = OneState(_reach(stage), lambda _: None)
    receipts = Mock(signed_log=Mock(lost=[]))
    service = AttestationService(Mock(), replica, receipts, Mock(), Documents(), lambda: False)
    with pytest.raises(ExceptionGroup):
        await service.run()
    sleep.assert_called_once_with(replica, replica.changes, None)  # without a timeout
