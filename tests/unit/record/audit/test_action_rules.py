"""Each rule of `ActionAuditor`, broken by one row that follows a valid log."""

from dataclasses import replace
from itertools import count
from types import SimpleNamespace
from typing import Any, NamedTuple

import pytest

from quorate_counting import Question
from quorate_proto.signing.electorate import MAX_NOTICES
from quorate_proto.signing.encoding import digest, from_json, to_base64
from quorate_record.audit.actions import CLUSTER_ACTIONS, SECOND_US, ActionAuditor, is_preamble
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.audit_log import Action
from quorate_record.formats.ballots import Proof, head_json, receipt_tree
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Head
from support.forgery.forging import signed
from support.sealed import SealedElection
from support.sealed.memory_cluster import CHAIR, ELECTION_ID, ENDS, OPENS
from support.sealed.people import public, seed, signing_key
from support.sealed.scenarios import differs

FEE = Question.from_json({"id": "fee", "text": "Raise?", "method": "motion", "casting_vote": True})
ELECTION = SealedElection(questions=(CHAIR, FEE), close_by_hand=True)
ELECTION.enroll()
ELECTION.freeze()
ELECTION.define()

WITH_ROLL = ELECTION.definition
WITH_ELECTORATE = replace(WITH_ROLL, codes="election")
WITH_PAPER = replace(WITH_ELECTORATE, paper_s=60)
PAPER_DEADLINE = ENDS + 60 * SECOND_US
STEPS = [seed("step", number) for number in range(3)]
"""The board and two of the three layers."""

GOOD_SIGNATURE = b"good"
OFFICERS = SimpleNamespace(signed=lambda _by, _message, signature: signature == GOOD_SIGNATURE)
NO_SIGNATURE = to_base64(bytes(64))
OUTCOME_HASH = to_base64(seed("outcome"))
OTHER_HASH = to_base64(seed("other"))
NUMBER_WITH_BALLOT = 1
_action_ids = count(1)


class Row(NamedTuple):
    """A row of any election. `changes` replace attributes of its `Action`."""

    what: str
    fields: dict[str, Any]
    at_us: int
    changes: dict[str, Any]

    def but(self, **changes: Any) -> "Row":
        return self._replace(changes=self.changes | changes)

    def with_fields(self, **fields: Any) -> "Row":
        return self._replace(fields=self.fields | fields)

    def as_action(self, definition: Definition) -> Action:
        payload = dict(self.fields)
        if self.what not in ("freeze", "thaw"):
            payload.setdefault("election", to_base64(definition.e))
        action = Action(self.at_us, b"", b"", payload, b"", self.what, written=b"row")
        if self.what not in CLUSTER_ACTIONS:
            action_id = next(_action_ids).to_bytes(16)
            action = action._replace(by=bytes(16), id=action_id, signature=GOOD_SIGNATURE)
        return action._replace(**self.changes)


def row(what: str, at_us: int = OPENS, **fields: Any) -> Row:
    return Row(what, fields, at_us, {})


def auditor_after(definition: Definition, rows: list[Row]) -> ActionAuditor:
    """Return an auditor that has found nothing wrong in these rows. Every key is a voter's."""
    auditor = ActionAuditor(definition, OFFICERS, STEPS, cast=lambda _: b"")
    auditor.has_ballot = lambda number: number == NUMBER_WITH_BALLOT
    assert list(auditor.problems([valid.as_action(definition) for valid in rows])) == []
    return auditor


def problems_of_last(definition: Definition, rows: list[Row]) -> list[str]:
    auditor = auditor_after(definition, rows[:-1])
    return [problem for _, problem in auditor.problems([rows[-1].as_action(definition)])]


def loss_id(layer: int, substitute: int) -> bytes:
    return seed("loss", layer, substitute)[:16]


def lost(layer: int, substitute: int, step: bytes = STEPS[0], definition=WITH_ROLL) -> Row:
    action_id = loss_id(layer, substitute)
    message = signed_messages.lost(definition.e, layer, substitute, step, action_id)
    signature = to_base64(ELECTION.trustees[substitute - 1].signing.sign(message))
    declared = row("lost", by=substitute, layer=layer, step=to_base64(step), signature=signature)
    return declared.but(id=action_id)


def here(layer: int, action_id: bytes) -> Row:
    message = signed_messages.here(WITH_ROLL.e, layer, action_id)
    signature = to_base64(ELECTION.trustees[layer - 1].signing.sign(message))
    return row("here", layer=layer, lost=to_base64(action_id), signature=signature)


def seen(step: bytes) -> Row:
    signature = signing_key("auditor", 1).sign(signed_messages.seen(WITH_ROLL.e, step, ENDS))
    return row("seen", auditor=1, step=to_base64(step), time=ENDS, signature=to_base64(signature))


def go_on(step: bytes, *evidence: bytes) -> Row:
    return row("go-on", layer=1, step=to_base64(step), evidence=list(map(to_base64, evidence)))


def mark(number: int, at_us: int = OPENS, key: bytes = b"") -> Row:
    key = key or public(signing_key("mark", number))
    return row("paper", at_us, number=number, key=to_base64(key))


def withdrawal(name: str, at_us: int = OPENS, question: str = "chair") -> Row:
    return row("withdraw-candidate", at_us, question=question, withdrawn=name)


def differs_with_a_false_voters_signature() -> Row:
    """Return a row whose proof is valid: a node has signed for a ballot that its voter has not."""
    key = public(ELECTION.ballot_key("ada"))
    leaf = signed_messages.receipt_leaf(WITH_ROLL.e, key, digest(b"ballot"), bytes(64))
    head, (path,) = receipt_tree([leaf])
    signatures = signed(ELECTION, signed_messages.receipts(WITH_ROLL.cluster, head), nodes=(1,))
    return row(
        "differs",
        ballot=to_base64(b"ballot"),
        key=to_base64(key),
        node=1,
        proof=Proof(0, path, signatures, size=1).as_json(),
        signature=NO_SIGNATURE,
    )


FREEZE = row("freeze", id=to_base64(ELECTION_ID), roll=head_json(WITH_ROLL.roll))
THAW = row("thaw", id=to_base64(ELECTION_ID))
ANNOUNCE = row("announce")
ANNUL = row("annul", reason="a fire")
CLOSE = row("close", ENDS)
OUTCOME = row("outcome", ENDS, hash=OUTCOME_HASH)
CONFIRM = row("confirm", ENDS + WITH_ROLL.complaints_s * SECOND_US, hash=OUTCOME_HASH)
CASTING_VOTE = row("casting-vote", question="fee", vote="yes")
NOTICE = row("notice", text="Ann, not Anne")
DISPUTE = row("disputed", number=NUMBER_WITH_BALLOT)
DIFFERS = row("differs", **from_json(differs(ELECTION, "ada").put_note.object))
LENGTHEN = row("lengthen", opening_days=99)
UNKNOWN_STEP = "is about a step that this record does not have"


@pytest.mark.parametrize(
    ("rows", "problem"),
    [
        ([FREEZE.with_fields(roll=head_json(Head.of([])))], "froze a different roll"),
        ([FREEZE, FREEZE], "the roll was frozen for it already"),
        ([ANNOUNCE], "was announced without a freeze"),
        ([FREEZE, THAW, ANNOUNCE], "was announced without a freeze"),
        ([FREEZE, ANNOUNCE, THAW], "comes after the announcement"),
        ([FREEZE, ANNOUNCE, ANNOUNCE], "was announced already"),
        ([withdrawal("Ann")], "withdraws a candidate before the announcement"),
        ([row("close-early")], "ends the voting before it has begun"),
    ],
)
def test_row_out_of_order_in_the_setup_is_refused(rows: list[Row], problem: str) -> None:
    (only_problem,) = problems_of_last(WITH_ROLL, rows)
    assert problem in only_problem


INVALID_WITH_ROLL = [
    ([LENGTHEN.but(id=b"same"), ANNUL.but(id=b"same")], "its id is already used"),
    ([LENGTHEN.but(by=b"")], "lacks its signer, its id or its signature"),
    ([LENGTHEN.but(id=b"")], "lacks its signer, its id or its signature"),
    ([LENGTHEN.but(signature=b"bad")], "is not signed by an officer of this cluster"),
    ([LENGTHEN.but(by=b"", signature=b"")], "must be signed by an officer"),
    ([CLOSE.but(id=bytes(16))], "is written by the cluster, and cannot be an officer's"),
    (
        [CLOSE.but(by=bytes(16), id=bytes(16), signature=GOOD_SIGNATURE)],
        "is written by the cluster, and cannot be an officer's",
    ),
    ([row("dance")], "is not an action on a sealed election"),
    ([LENGTHEN.with_fields(more=1)], "lengthen.more: is not a known field"),
    ([row("lengthen", opening_days=WITH_ROLL.opening_days)], "does not increase the days"),
    ([row("extend", ends=ENDS)], "does not move the end to a later time"),
    ([row("extend", ENDS, ends=ENDS + 1)], "moves the end after it has passed"),
    ([CLOSE, row("extend", OPENS, ends=ENDS + 1)], "moves the end after it has passed"),
    ([NOTICE], "posts a notice in an election that has no electorate"),
    ([DISPUTE], "records a dispute in an election that has no electorate"),
    ([mark(1)], "marks a voter for paper in an election that allows no paper"),
    ([withdrawal("Ann", ENDS)], "withdraws a candidate after voting has ended"),
    ([withdrawal("Zoe")], "cannot withdraw 'Zoe'"),
    ([withdrawal("Ann"), withdrawal("Ann")], "cannot withdraw 'Ann'"),
    ([withdrawal("Ann", question="other")], "which the election does not have"),
    ([row("close-early", OPENS - 1)], "ends the voting before it has begun"),
    ([row("close-early", ENDS)], "ends the voting after it has ended"),
    ([row("close-early", OPENS + 1), row("close-early")], "ends the voting after it has ended"),
    ([row("close", ENDS - 1)], "closes it before its end"),
    ([CLOSE, CLOSE], "closes it a second time"),
    ([DIFFERS.with_fields(node=2)], "is not proven: a signature is invalid"),
    ([DIFFERS.with_fields(signature=NO_SIGNATURE)], "is not proven: a signature is invalid"),
    ([differs_with_a_false_voters_signature()], "is not proven: a signature is invalid"),
    ([seen(STEPS[1])], UNKNOWN_STEP),
    ([seen(STEPS[0]).with_fields(signature=NO_SIGNATURE)], "is not signed by auditor aude"),
    ([lost(2, 2)], "names a trustee as their own substitute"),
    ([lost(2, 3, STEPS[2])], UNKNOWN_STEP),
    ([lost(2, 3).with_fields(signature=NO_SIGNATURE)], "not signed by trustee t3, the substitute"),
    ([lost(2, 3), lost(2, 1)], "declares a key lost that already has a substitute"),
    ([lost(2, 3), lost(1, 3)], "declares more keys lost than can be rebuilt"),
    ([lost(2, 3), here(2, bytes(16))], "answers no loss that was declared"),
    ([lost(2, 3), here(1, loss_id(2, 3))], "answers no loss that was declared"),
    (
        [lost(2, 3), here(2, loss_id(2, 3)).with_fields(signature=NO_SIGNATURE)],
        "is not signed by trustee t2",
    ),
    ([go_on(STEPS[1])], UNKNOWN_STEP),
    ([go_on(STEPS[0], b"2" * 32, b"1" * 32)], "lists evidence that is not in ascending order"),
    ([go_on(STEPS[0], b"1" * 32, b"1" * 32)], "lists evidence that is not in ascending order"),
    ([OUTCOME, OUTCOME], "names a second outcome"),
    ([ANNUL, OUTCOME], "names an outcome after the election was confirmed or annulled"),
    ([OUTCOME, CASTING_VOTE.with_fields(question="chair")], "on a question that has none"),
    ([CASTING_VOTE], "gives a casting vote before the outcome is published"),
    ([OUTCOME, CONFIRM, CASTING_VOTE], "gives a casting vote after the election was confirmed"),
    ([OUTCOME, CASTING_VOTE, CASTING_VOTE], "gives a second casting vote on a question"),
    ([OUTCOME, CONFIRM.with_fields(hash=OTHER_HASH)], "confirms a different outcome"),
    ([OUTCOME, CONFIRM._replace(at_us=CONFIRM.at_us - 1)], "while complaints may still come"),
]


@pytest.mark.parametrize(("rows", "problem"), INVALID_WITH_ROLL)
def test_invalid_row_after_the_announcement_is_refused(rows: list[Row], problem: str) -> None:
    (only_problem,) = problems_of_last(WITH_ROLL, [FREEZE, ANNOUNCE, *rows])
    assert problem in only_problem


INVALID_WITH_PAPER = [
    ([row("annul", election=OTHER_HASH)], "does not belong in the log of this election"),
    ([FREEZE], "freezes the roll for an election that has an electorate"),
    ([NOTICE._replace(at_us=ENDS)], "posts a notice after voting has ended"),
    ([row("paper-done", ENDS, marks=0, papers=0), NOTICE], "posts a notice after voting has ended"),
    ([ANNUL, NOTICE], "posts a notice after voting has ended"),
    ([NOTICE] * (MAX_NOTICES + 1), f"posts more than {MAX_NOTICES} notices"),
    ([ANNUL, DISPUTE], "records a dispute after the election was confirmed or annulled"),
    ([DISPUTE, DISPUTE], "records a second dispute about number 1"),
    ([row("disputed", number=2)], "records a dispute about number 2, which has no ballot"),
    ([mark(1, OPENS - 1)], "marks a voter for paper before voting has begun"),
    ([mark(1, PAPER_DEADLINE)], "after the time for paper has ended"),
    ([ANNUL, mark(1)], "after the time for paper has ended"),
    ([row("close", PAPER_DEADLINE), mark(1)], "after the time for paper has ended"),
    ([row("paper-done", ENDS, marks=0, papers=0), mark(1)], "after the time for paper has ended"),
    ([mark(1), mark(1, key=public(signing_key("new")))], "marks number 1 a second time"),
    ([mark(1), mark(2, key=public(signing_key("mark", 1)))], "has the key of another mark"),
    ([mark(1, key=bytes(32))], "or one that anybody can sign for"),
    ([row("paper-done", PAPER_DEADLINE, marks=0, papers=0)], "finishes the paper ballots after"),
    ([row("paper-done", marks=0, papers=0)], "before online voting has ended"),
    ([mark(1), row("paper-done", ENDS, marks=2, papers=1)], "states 2 marks and 1 papers, after 1"),
    ([mark(1), row("paper-done", ENDS, marks=1, papers=2)], "states 1 marks and 2 papers, after 1"),
    ([row("close", PAPER_DEADLINE - 1)], "closes it while paper ballots may still come"),
]


@pytest.mark.parametrize(("rows", "problem"), INVALID_WITH_PAPER)
def test_invalid_row_with_an_electorate_is_refused(rows: list[Row], problem: str) -> None:
    (only_problem,) = problems_of_last(WITH_PAPER, [ANNOUNCE, *rows])
    assert problem in only_problem


def test_log_of_an_electorate_must_begin_with_the_announcement() -> None:
    assert problems_of_last(WITH_ELECTORATE, [LENGTHEN]) == ["comes before the announcement"]
    other_election = row("annul", election=OTHER_HASH)
    assert problems_of_last(WITH_ELECTORATE, [other_election]) == [
        "does not belong in the log of this election"
    ]


def test_early_close_is_refused_unless_the_definition_allows_it() -> None:
    rows = [FREEZE, ANNOUNCE, row("close-early")]
    assert problems_of_last(replace(WITH_ROLL, close_by_hand=False), rows) == [
        "ends the voting early, which the definition does not allow"
    ]


def test_loss_is_refused_if_the_trustees_are_too_few_to_have_deposits() -> None:
    two_trustees = replace(WITH_ROLL, trustees=WITH_ROLL.trustees[:2])
    assert problems_of_last(two_trustees, [lost(1, 2, definition=two_trustees)]) == [
        "declares more keys lost than can be rebuilt"
    ]


@pytest.mark.parametrize("is_voters_key", [True, False])
def test_missing_ballot_is_refused_if_the_board_has_it_or_it_is_no_voters(is_voters_key) -> None:
    auditor = auditor_after(WITH_ROLL, [FREEZE, ANNOUNCE, CLOSE, DIFFERS])
    ballot = ELECTION.seal("ada", [1]).cast
    auditor.cast = lambda _: ballot if is_voters_key else None
    assert auditor.try_append(DIFFERS.as_action(WITH_ROLL)).startswith(
        "is about a ballot that the board has"
    )


@pytest.mark.parametrize(
    ("late_row", "problem"),
    [
        (here(2, loss_id(2, 3)), "comes after the layer was opened"),
        (lost(3, 1, STEPS[1]), "is about an earlier step than the last one"),
    ],
)
def test_node_refuses_a_row_that_a_complete_step_has_overtaken(late_row, problem) -> None:
    auditor = auditor_after(WITH_ROLL, [FREEZE, ANNOUNCE, CLOSE, lost(2, 3)])
    assert auditor.try_append(late_row.as_action(WITH_ROLL)) == problem


def test_only_the_first_final_action_counts() -> None:
    wrong_confirmation = CONFIRM.with_fields(hash=OTHER_HASH)
    auditor = auditor_after(WITH_ROLL, [FREEZE, ANNOUNCE, ANNUL, wrong_confirmation])
    assert auditor.history.final_action.what == "annul"
    auditor = auditor_after(WITH_ROLL, [FREEZE, ANNOUNCE, OUTCOME, CONFIRM, ANNUL])
    assert auditor.history.final_action.what == "confirm"


@pytest.fixture(scope="module")
def meeting_vote(stored_record) -> Definition:
    return Definition.read(stored_record("version-4-paper-meeting")[archive.DEFINITION])


def test_only_signed_rows_of_its_meeting_may_precede_a_vote(meeting_vote: Definition) -> None:
    meeting_id = to_base64(meeting_vote.meeting.entitled.meeting_id)
    opening = row("meeting-open", meeting=meeting_id, vote=meeting_vote.title, election="")
    assert is_preamble(meeting_vote, opening.as_action(meeting_vote))
    assert not is_preamble(WITH_ELECTORATE, row("meeting").as_action(WITH_ELECTORATE))
    for other in (
        opening.but(signature=b""),
        opening.with_fields(vote="another"),
        opening.with_fields(meeting="another"),
        opening._replace(what="meeting-end"),
        row("meeting-proxy", meeting="another"),
    ):
        assert not is_preamble(meeting_vote, other.as_action(meeting_vote))
    assert problems_of_last(meeting_vote, [ANNOUNCE, opening]) == [
        "does not belong in the log of this election"
    ]


def test_meetings_vote_that_closed_without_marks_takes_no_paper(meeting_vote: Definition) -> None:
    definition = replace(meeting_vote, close_by_hand=True)
    rows = [ANNOUNCE, row("close-early", definition.opens_us + 1), mark(1, definition.opens_us)]
    assert problems_of_last(definition, rows) == [
        "marks a voter for paper after the time for paper has ended"
    ]


@pytest.mark.parametrize("changes", [{"by": bytes(16)}, {"signature": GOOD_SIGNATURE}])
def test_clusters_row_with_a_signer_or_a_signature_alone_is_refused(changes) -> None:
    problems = problems_of_last(WITH_ROLL, [FREEZE, ANNOUNCE, CLOSE.but(**changes)])
    assert "is written by the cluster, and cannot be an officer's" in problems


def test_node_refuses_a_loss_before_there_is_a_board() -> None:
    auditor = auditor_after(WITH_ROLL, [FREEZE, ANNOUNCE])
    auditor.steps = []
    problem = auditor.try_append(lost(2, 3).as_action(WITH_ROLL))
    assert problem == "is about an earlier step than the last one"


def test_meetings_vote_waits_for_paper_only_if_somebody_is_marked(meeting_vote) -> None:
    close = row("close", meeting_vote.ends_us)
    assert problems_of_last(meeting_vote, [ANNOUNCE, close]) == []
    assert problems_of_last(meeting_vote, [ANNOUNCE, mark(1, meeting_vote.opens_us), close]) == [
        "closes it while paper ballots may still come"
    ]
