"""Officers' actions are applied once, exactly as signed, and logged."""

import json
from typing import Any

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.merkle import root
from quorate_record.formats.audit_log import read
from quorate_record.formats.signed_messages import Head
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from support.state.actions import BY, CHAIR, act, announce, define, draft, hash_of, vote, written
from support.state.electorate_state import announcing
from support.state.state_commands import (
    END,
    HOUR,
    NOON,
    SECOND,
    Machine,
    cast,
    create,
    extend,
    register,
    set_creators,
    unregister,
    withdraw,
)
from unit.replication.state.rejections import rejection_of

BOARD = define()


@pytest.fixture
def machine() -> Machine:
    machine = Machine()
    machine.given(register("ann"), register("bob"))
    machine.read(NOON)
    return machine


def rows(machine: Machine) -> list[dict[str, Any]]:
    """Return the log of actions, in which an auditor misses no signature."""
    written = machine.state.audit_log.after(0, 1000)
    assert all(read(row).has_required_fields for row in written)
    return [json.loads(row) for row in written]


def announced(machine: Machine, **terms: Any) -> None:
    """Announce the election `board`."""
    definition = define(**terms)
    machine.given(draft(definition), announce(definition))


# ------------------------------------------------------------------ the log


def test_every_action_logs_the_signed_object(machine: Machine) -> None:
    machine.given(draft(BOARD, action_id=b"1" * 16))
    assert rows(machine) == [
        {
            "at": NOON,
            "by": to_base64(BY),
            "id": to_base64(b"1" * 16),
            "object": {"definition": hash_of(BOARD), "name": "board", "replaces": ""},
            "signature": to_base64(b"s" * 70),
            "what": "draft",
        }
    ]


def test_a_row_after_an_idle_period_has_the_proposers_time(machine: Machine) -> None:
    morning = NOON + 20 * HOUR
    machine.do(draft(BOARD), at_us=morning)
    assert rows(machine)[0]["at"] == morning


def test_the_root_covers_all_rows_and_survives_a_restart(machine: Machine) -> None:
    announced(machine)
    machine.read(END)
    assert [row["what"] for row in rows(machine)] == ["draft", "announce", "close"]
    assert machine.state.audit_log.root == root(machine.state.audit_log.after(0, 1000))
    before = machine.state.audit_log.root
    machine.restart()
    assert machine.state.audit_log.root == before


def test_a_repeated_action_is_idempotent(
    machine: Machine,
) -> None:
    first = draft(BOARD, action_id=b"1" * 16)
    machine.given(first, announce(BOARD))
    assert machine.do(first) is Outcome.ACCEPTED
    machine.restart()
    assert machine.do(first) is Outcome.ACCEPTED
    assert len(machine.state.drafts) == 0
    assert len(machine.state.audit_log) == 2


def test_action_id_cannot_be_reused_for_another_action(machine: Machine) -> None:
    machine.given(draft(BOARD, action_id=b"1" * 16))
    other = act("annul", action_id=b"1" * 16, name="board", reason="a slip")
    assert machine.do(other) is Outcome.REQUEST_ID_REUSED


def test_a_row_names_the_first_officer_who_asked_for_it(machine: Machine) -> None:
    signed, unsigned = draft(BOARD), register("cyn")
    unsigned.by = BY
    for name in ("Zoë", "Ben"):
        signed.act.officer = unsigned.officer = name
        machine.given(signed, unsigned)
    assert [row["officer"] for row in rows(machine)] == ["Zoë", "Zoë"]


@pytest.mark.parametrize(("name", "version"), [("Zoë", 4), ("é" * 129, 5)])
def test_an_officers_name_needs_format_5_and_has_a_limit(
    machine: Machine, name: str, version: int
) -> None:
    signed, unsigned = draft(BOARD), register("cyn")
    signed.act.officer, unsigned.by, unsigned.officer = name, BY, name
    assert machine.batch(signed, unsigned, version=version) == [Outcome.MALFORMED] * 2


def test_a_rejected_action_leaves_no_row_and_its_id_free(machine: Machine) -> None:
    assert machine.do(announce(BOARD, action_id=b"1" * 16)) is Outcome.DRAFT_NOT_FOUND
    assert rows(machine) == []
    assert machine.do(draft(BOARD, action_id=b"1" * 16)) is Outcome.ACCEPTED


def test_a_full_log_rejects_officers_and_reserves_half_for_signed_actions(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(limits, "MAX_AUDIT_ROWS", 4)
    joining = register("cyn", request_id=b"r" * 16)
    joining.by = BY
    machine.given(joining, draft(BOARD))
    another = register("dan")
    another.by = BY
    assert machine.do(another) is Outcome.LOG_FULL
    assert machine.do(joining) is Outcome.ACCEPTED  # it is in the log
    machine.given(announce(BOARD), act("extend", ends=END + 1, name="board"))
    assert machine.do(act("extend", ends=END + 2, name="board")) is Outcome.LOG_FULL
    machine.read(END + 1)
    assert rows(machine)[-1]["what"] == "close"  # the cluster's own always find room


@pytest.mark.parametrize(
    ("command", "what", "reported"),
    [
        (withdraw("lunch", "a slip"), "annul", {"name": "lunch", "reason": "a slip"}),
        (set_creators("staff"), "creators", {"groups": ["staff"]}),
        (set_creators(), "creators", {"everyone": True}),
    ],
)
def test_calls_that_officers_do_not_sign_leave_a_row_without_a_signature(
    machine: Machine, command: pb.Command, what: str, reported: object
) -> None:
    machine.given(create("ann", "lunch"))
    named = pb.Command()
    named.CopyFrom(command)
    named.by = BY
    machine.given(named, named)
    (row,) = rows(machine)
    assert (row["what"], row["object"], row["signature"]) == (what, reported, "")
    assert row["by"] == to_base64(BY)


def test_the_log_does_not_name_voters(machine: Machine) -> None:
    joining, leaving = register("carol"), unregister("carol")
    joining.by = leaving.by = BY
    machine.given(joining, leaving)
    assert [row["what"] for row in rows(machine)] == ["register", "unregister"]
    assert all(b"carol" not in row for row in machine.state.audit_log.after(0, 9))


def test_older_batch_versions_know_no_actions(machine: Machine) -> None:
    joining = register("carol")
    joining.by = BY
    assert machine.batch(draft(BOARD), joining, version=3) == [Outcome.MALFORMED, Outcome.ACCEPTED]
    assert rows(machine) == []


# ------------------------------------------------------------------ drafts


def test_replacing_a_draft_needs_its_current_hash(machine: Machine) -> None:
    other, third = define(CHAIR), define(title="Board 2027")
    machine.given(draft(BOARD))
    assert machine.do(draft(other)) is Outcome.DRAFT_CHANGED
    machine.given(draft(other, replaces=BOARD))
    assert machine.do(draft(third, replaces=BOARD)) is Outcome.DRAFT_CHANGED
    assert machine.do(announce(BOARD)) is Outcome.DRAFT_CHANGED
    machine.given(announce(other))


def test_draft_can_be_deleted(machine: Machine) -> None:
    machine.given(draft(BOARD))
    machine.given(act("draft", definition="", name="board", replaces=hash_of(BOARD)))
    assert machine.do(announce(BOARD)) is Outcome.DRAFT_NOT_FOUND


def test_number_of_drafts_is_limited(machine: Machine) -> None:
    machine.given(*(draft(BOARD, str(number)) for number in range(limits.MAX_DRAFTS)))
    assert machine.do(draft(BOARD)) is Outcome.TOO_MANY_DRAFTS
    machine.given(announce(BOARD, "7"), draft(BOARD))


def test_an_election_that_would_be_over_at_once_is_not_announced(machine: Machine) -> None:
    past = define(ends_us=NOON)
    machine.given(draft(past))
    assert machine.do(announce(past)) is Outcome.END_TIME_PASSED


def test_names_are_taken_by_elections_of_either_kind(machine: Machine) -> None:
    machine.given(draft(BOARD, "lunch"), create("ann", "lunch"))
    assert machine.do(announce(BOARD, "lunch")) is Outcome.NAME_TAKEN
    announced(machine)
    assert machine.do(draft(BOARD)) is Outcome.NAME_TAKEN
    assert machine.do(create("ann", "board")) is Outcome.NAME_TAKEN


@pytest.mark.parametrize(
    "flawed",
    [
        act("draft", b"{}", definition=hash_of(BOARD), name="board", replaces=""),
        act("draft", definition=hash_of(BOARD), name="board"),
        act("draft", definition=hash_of(BOARD), name="board", replaces="", more=1),
        act("dance", name="board"),
        act("extend", ends=True, name="board"),
        act("annul", name="board", reason="x" * 501),
        pb.Command(act=pb.Act(id=b"1" * 16, what="close", object=b'{ "name":"board"}')),
        pb.Command(act=pb.Act(id=b"1" * 15, what="close", object=b'{"name":"board"}')),
        pb.Command(act=pb.Act(id=b"1" * 16, what="close", object=b'{"name":"b"}', by=b"b")),
    ],
)
def test_a_malformed_action_is_rejected(machine: Machine, flawed: pb.Command) -> None:
    assert machine.do(flawed) is Outcome.MALFORMED


# ------------------------------------------------------------------ what becomes of elections


def test_officers_can_move_the_end_of_any_election_but_only_later(machine: Machine) -> None:
    machine.given(create("ann"))
    announced(machine)
    for name in ("budget", "board"):
        machine.given(act("extend", ends=END + HOUR, name=name))
        assert machine.election(name).end_us == END + HOUR
        earlier = act("extend", ends=END, name=name)
        assert machine.do(earlier) is Outcome.END_TIME_NOT_LATER
    machine.read(END + HOUR)
    late = act("extend", ends=END + 2 * HOUR, name="board")
    assert machine.do(late) is Outcome.ELECTION_CLOSED


def test_an_extension_that_was_late_by_one_clock_stays_late(machine: Machine) -> None:
    announced(machine)
    late = act("extend", ends=END + HOUR, name="board")
    assert machine.do(late, at_us=END + SECOND) is Outcome.ELECTION_CLOSED
    machine.restart()
    assert machine.do(late, by="n2") is Outcome.ELECTION_CLOSED


def test_an_election_ends_by_hand_only_if_its_definition_says_so(machine: Machine) -> None:
    machine.given(create("ann"))
    announced(machine)
    for name in ("budget", "board"):
        assert machine.do(act("close", name=name)) is Outcome.NOT_BY_HAND
    by_hand = define(close_by_hand=True)
    machine.given(draft(by_hand, "quick"), announce(by_hand, "quick"), act("close", name="quick"))
    assert machine.is_closed("quick")
    assert machine.do(vote("ann", [0], [], election="quick")) is Outcome.ELECTION_CLOSED
    assert machine.do(act("close", name="quick")) is Outcome.ELECTION_CLOSED
    machine.restart()
    assert machine.is_closed("quick")


def test_close_by_hand_after_an_idle_period_has_the_proposers_time(
    machine: Machine,
) -> None:
    announced(machine, close_by_hand=True)
    assert machine.do(act("close", name="board"), at_us=NOON + HOUR) is Outcome.ACCEPTED
    assert machine.state.elections["board"].end_us == NOON + HOUR


def test_an_election_without_ballots_is_removed_and_one_with_ballots_annulled(
    machine: Machine,
) -> None:
    announced(machine)
    annul = act("annul", name="board", reason="the wrong list")
    machine.given(annul)
    assert "board" not in machine.state.elections
    announced(machine)
    machine.given(vote("ann", [0], []))
    again = act("annul", name="board", reason="a name misspelt")
    assert machine.do(again) is Outcome.ANNULLED
    assert machine.do(again) is Outcome.ANNULLED
    assert machine.do(annul) is Outcome.ACCEPTED  # its first answer, about the first election
    assert machine.do(vote("bob", [0], [])) is Outcome.ELECTION_ANNULLED
    machine.restart()
    assert machine.election("board").annulled_because == "a name misspelt"


def test_an_election_is_taken_over_when_its_creator_has_left(machine: Machine) -> None:
    machine.given(create("ann"), unregister("ann"))
    assert machine.do(act("take-over", name="budget", to="nobody")) is Outcome.VOTER_NOT_FOUND
    machine.given(act("take-over", name="budget", to="bob"))
    machine.restart()
    machine.given(extend("bob", END + 1))
    machine.given(act("take-over", name="budget", to=""))
    assert machine.do(extend("bob", END + 2)) is Outcome.NOT_CREATOR


def test_voter_with_a_reused_name_does_not_inherit_its_elections(machine: Machine) -> None:
    machine.given(create("ann"), unregister("ann"), register("ann"))  # another Ann
    assert machine.do(extend("ann", END + 1, version=2)) is Outcome.NOT_CREATOR
    machine.given(
        create("ann", "lunch", version=2), extend("ann", END + 1, name="lunch", version=2)
    )
    machine.given(register("ann"))  # the same Ann has another key
    machine.restart()
    machine.given(extend("ann", END + 2, name="lunch", version=3))


def test_officers_set_the_groups_that_may_create_elections(machine: Machine) -> None:
    machine.given(act("creators", groups=["board"]))
    assert machine.do(create("ann")) is Outcome.NOT_A_CREATOR
    machine.given(act("creators", everyone=True), create("ann"), act("creators", groups=[]))
    machine.restart()
    assert machine.do(create("ann", "lunch")) is Outcome.NOT_A_CREATOR
    announced(machine)  # officers need no leave


def test_the_initial_creators_apply_unless_an_officer_has_set_them(
    machine: Machine,
) -> None:
    first = pb.SetCreators(request_id=b"first", officers_alone=True, at_first=True)
    at_first = pb.Command(set_creators=first)
    machine.given(set_creators("staff"), at_first, create("ann"))
    other = Machine()
    other.given(register("ann"), at_first, at_first)
    assert other.do(create("ann")) is Outcome.NOT_A_CREATOR


def test_course_calls_still_vote_and_are_counted(machine: Machine) -> None:
    machine.given(create("ann"), cast("ann", "no"), vote("bob", [1], election="budget"))
    assert machine.election().box.tally == [0, 2]
    assert machine.do(vote("ann", [0], election="budget")) is Outcome.ALREADY_CAST


# ------------------------------------------------------------------ rejected actions and calls


def test_unknown_draft_cannot_be_deleted(machine: Machine) -> None:
    command = act("draft", definition="", name="board", replaces="")
    assert rejection_of(machine, command) is Outcome.DRAFT_NOT_FOUND


def test_attachment_must_be_the_definition_that_was_signed(machine: Machine) -> None:
    command = draft(BOARD)
    command.act.attachment = written(define(title="Other"))
    assert rejection_of(machine, command) is Outcome.MALFORMED


def test_action_with_an_attachment_beyond_the_limit_is_malformed(machine: Machine) -> None:
    command = act("retention", bytes(limits.MAX_DEFINITION_BYTES + 1), seconds=60)
    assert rejection_of(machine, command) is Outcome.MALFORMED


def test_announcement_counts_against_the_limit_on_elections(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine.given(draft(BOARD))
    monkeypatch.setattr(limits, "MAX_ELECTIONS", 0)
    assert rejection_of(machine, announce(BOARD)) is Outcome.TOO_MANY_ELECTIONS


def test_election_without_codes_is_not_announced_to_an_electorate(machine: Machine) -> None:
    machine.given(draft(BOARD))
    assert rejection_of(machine, announcing(BOARD, Head(1, bytes(32)))) is Outcome.MALFORMED


@pytest.mark.parametrize("name", ["board", "budget"])
def test_result_is_published_by_hand_only_if_the_definition_says_so(
    machine: Machine, name: str
) -> None:
    announced(machine)
    machine.given(create("ann"))
    assert rejection_of(machine, act("publish", name=name)) is Outcome.NOT_BY_HAND


def test_unsigned_call_with_a_signer_id_of_the_wrong_size_is_malformed(machine: Machine) -> None:
    command = register("cyd")
    command.by = BY[:-1]
    assert rejection_of(machine, command) is Outcome.MALFORMED


def test_rejected_unsigned_call_leaves_no_row(machine: Machine) -> None:
    command = unregister("nobody")
    command.by = BY
    assert rejection_of(machine, command) is Outcome.VOTER_NOT_FOUND


def test_audit_log_is_limited_in_bytes_too(
    machine: Machine, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine.given(draft(BOARD))
    monkeypatch.setattr(limits, "MAX_AUDIT_LOG_BYTES", 10)
    assert rejection_of(machine, announce(BOARD)) is Outcome.LOG_FULL


def test_action_id_is_not_reused_with_another_object(machine: Machine) -> None:
    machine.given(act("retention", action_id=b"i" * 16, seconds=60))
    again = act("retention", action_id=b"i" * 16, seconds=120)
    assert rejection_of(machine, again) is Outcome.REQUEST_ID_REUSED
