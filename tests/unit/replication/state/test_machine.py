"""The state machine: every course code, the order of checking, and repeated requests."""

from collections.abc import Callable
from itertools import combinations

import pytest

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state import limits
from quorate_replication.state.machine import decode_batch
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest, dump, load
from support.state.state_commands import (
    END,
    HOUR,
    NOON,
    OTHER_KEY,
    Machine,
    cast,
    create,
    extend,
    register,
    set_creators,
    set_members,
    unregister,
    withdraw,
)


@pytest.fixture
def machine() -> Machine:
    """Three of the staff, one guest, and an open election of the staff by Ann."""
    machine = Machine()
    machine.given(register("ann"), register("bob"), register("cyd"), register("gil", "guests"))
    machine.given(create("ann"))
    return machine


def unchanged_by(machine: Machine, command: pb.Command, *, at_us: int = NOON) -> Outcome:
    """Apply a command that must not change the state; return its outcome."""
    machine.read(at_us, "n1")
    before = digest(machine.state)
    outcome = machine.do(command, at_us=at_us)
    assert digest(machine.state) == before
    return outcome


# ------------------------------------------------------------------ the course's codes


def test_create_election_code_0_election_created_successfully(machine: Machine) -> None:
    paper = create("bob", "chair", groups=["guests", "staff"], choices=["Ann", "Bob"])
    assert machine.do(paper) is Outcome.ACCEPTED
    chair = machine.election("chair")
    assert (chair.creator, chair.box.groups, chair.box.choices, chair.end_us, chair.box.tally) == (
        "bob",
        ("guests", "staff"),
        ("Ann", "Bob"),
        END,
        [0, 0],
    )
    assert not machine.is_closed("chair")


@pytest.mark.parametrize("version", [0, 2, 2**64 - 1])
def test_create_election_code_1_invalid_authentication_token(
    machine: Machine, version: int
) -> None:
    assert unchanged_by(machine, create("ann", "chair", version=version)) is Outcome.INVALID_TOKEN
    assert unchanged_by(machine, create("nobody", "chair")) is Outcome.INVALID_TOKEN


def test_create_election_code_2_missing_groups_or_choices(machine: Machine) -> None:
    for paper in (
        create("ann", "chair", groups=[]),
        create("ann", "chair", choices=[]),
        create("ann", "chair", groups=[], choices=[]),
    ):
        assert unchanged_by(machine, paper) is Outcome.GROUPS_OR_CHOICES_MISSING


def test_create_election_code_3_unknown_error_a_taken_name_replaces_nothing(
    machine: Machine,
) -> None:
    machine.given(cast("bob"))
    assert unchanged_by(machine, create("ann", choices=["other"])) is Outcome.NAME_TAKEN
    assert unchanged_by(machine, create("bob", end_us=END + HOUR)) is Outcome.NAME_TAKEN
    assert machine.election().box.tally == [1, 0]


def test_create_election_code_3_unknown_error_a_closed_elections_name_stays_taken(
    machine: Machine,
) -> None:
    machine.read(END)
    assert unchanged_by(machine, create("ann", end_us=END + HOUR), at_us=END) is Outcome.NAME_TAKEN


def test_create_election_any_voter_on_the_roll_may(machine: Machine) -> None:
    assert machine.do(create("gil", "chair", groups=["staff"])) is Outcome.ACCEPTED


def test_cast_vote_code_0_successful_vote(machine: Machine) -> None:
    assert machine.do(cast("bob", "no")) is Outcome.ACCEPTED
    assert machine.election().box.tally == [0, 1]
    assert set(machine.election().participation) == {"bob"}


@pytest.mark.parametrize("version", [0, 2, 2**64 - 1])
def test_cast_vote_code_1_invalid_authentication_token(machine: Machine, version: int) -> None:
    assert unchanged_by(machine, cast("bob", version=version)) is Outcome.INVALID_TOKEN
    assert unchanged_by(machine, cast("nobody")) is Outcome.INVALID_TOKEN
    assert unchanged_by(machine, cast("")) is Outcome.INVALID_TOKEN


@pytest.mark.parametrize("name", ["", "budge", "budgets", "Budget", "budget ", "'budget'"])
def test_cast_vote_code_2_invalid_election_name(machine: Machine, name: str) -> None:
    assert unchanged_by(machine, cast("bob", election=name)) is Outcome.ELECTION_NOT_FOUND


def test_cast_vote_code_3_the_voters_group_is_not_allowed_in_the_election(
    machine: Machine,
) -> None:
    assert unchanged_by(machine, cast("gil")) is Outcome.GROUP_NOT_ALLOWED


@pytest.mark.parametrize("group", ["s", "staf", "staffs", "Staff", "staff "])
def test_cast_vote_code_3_a_group_that_resembles_an_allowed_one(
    machine: Machine, group: str
) -> None:
    machine.given(register("eve", group))
    assert unchanged_by(machine, cast("eve")) is Outcome.GROUP_NOT_ALLOWED


def test_cast_vote_code_2_again_once_the_election_has_ended(machine: Machine) -> None:
    machine.read(END)
    assert unchanged_by(machine, cast("bob"), at_us=END - 1) is Outcome.ELECTION_CLOSED


def test_cast_vote_code_4_a_previous_vote_has_been_cast(machine: Machine) -> None:
    machine.given(cast("bob", "yes"))
    assert unchanged_by(machine, cast("bob", "no")) is Outcome.ALREADY_CAST
    assert unchanged_by(machine, cast("bob", "yes")) is Outcome.ALREADY_CAST


def test_cast_vote_code_5_a_choice_that_is_not_on_the_ballot(machine: Machine) -> None:
    machine.given(cast("bob"))
    assert unchanged_by(machine, cast("cyd", "maybe")) is Outcome.CHOICE_NOT_FOUND
    assert machine.election().box.tally == [1, 0]
    assert machine.do(cast("cyd", "yes")) is Outcome.ACCEPTED


def test_get_result_code_0_counts_every_choice_in_ballot_order_zeros_included(
    machine: Machine,
) -> None:
    machine.given(create("ann", "order", choices=["z", "unloved", "a"]))
    machine.given(*(cast(voter, "a", election="order") for voter in ("ann", "bob")))
    machine.given(cast("cyd", "z", election="order"))
    machine.read(END)
    machine.restart()
    assert machine.is_closed("order")
    order = machine.election("order")
    assert list(zip(order.box.choices, order.box.tally, strict=True)) == [
        ("z", 1),
        ("unloved", 0),
        ("a", 2),
    ]


def test_get_result_code_1_non_existent_election(machine: Machine) -> None:
    machine.do(create("ann", "never made", groups=[]))
    assert machine.state.elections.keys() == {"budget"}


def test_get_result_code_2_the_election_is_still_ongoing_until_its_end(machine: Machine) -> None:
    machine.read(END - 1)
    assert not machine.is_closed()
    machine.read(END)
    assert machine.is_closed()


def test_get_result_code_2_after_an_extension(machine: Machine) -> None:
    machine.given(extend("ann", END + HOUR))
    machine.read(END)
    assert not machine.is_closed()
    assert machine.do(cast("bob"), at_us=END) is Outcome.ACCEPTED
    machine.read(END + HOUR)
    assert machine.is_closed()


# ------------------------------------------------------------------ the order of checking

Scene = Callable[[Machine, pytest.MonkeyPatch, set[Outcome]], tuple[pb.Command, int]]
"""Prepares a machine and returns a command with these errors, and the reading to give it."""


def a_ballot_with(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, errors: set[Outcome]
) -> tuple[pb.Command, int]:
    del monkeypatch
    version = 1
    if Outcome.ALREADY_CAST in errors:
        machine.given(cast("bob"))
    if Outcome.GROUP_NOT_ALLOWED in errors:
        machine.given(register("bob", "guests"))
        version = 2
    if Outcome.ELECTION_ANNULLED in errors:
        machine.given(cast("cyd"), withdraw())
    ballot = cast(
        "bob",
        "maybe" if Outcome.CHOICE_NOT_FOUND in errors else "yes",
        election="no such" if Outcome.ELECTION_NOT_FOUND in errors else "budget",
        version=0 if Outcome.INVALID_TOKEN in errors else version,
        request_id=b"" if Outcome.MALFORMED in errors else None,
    )
    return ballot, END if Outcome.ELECTION_CLOSED in errors else NOON


def a_paper_with(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, errors: set[Outcome]
) -> tuple[pb.Command, int]:
    name = "budget" if Outcome.NAME_TAKEN in errors else "chair"
    groups, choices = ["staff"], ["yes", "no"]
    if Outcome.GROUP_INVALID in errors:
        groups.append("")
    if Outcome.CHOICES_INVALID in errors:
        choices.append("yes")
    if Outcome.GROUPS_OR_CHOICES_MISSING in errors:
        (choices if Outcome.GROUP_INVALID in errors else groups).clear()
    if Outcome.NOT_A_CREATOR in errors:
        machine.given(set_creators("board"))
    for error, limit in (
        (Outcome.BALLOT_PAPER_TOO_LARGE, "MAX_BALLOT_PAPER_BYTES"),
        (Outcome.TOO_MANY_ELECTIONS, "MAX_ELECTIONS"),
        (Outcome.TOO_MUCH_TEXT, "MAX_TEXT_BYTES"),
        (Outcome.TOO_MANY_OPEN, "MAX_OPEN_PER_CREATOR"),
    ):
        if error in errors:
            monkeypatch.setattr(limits, limit, 0)
    paper = create(
        "ann",
        "" if Outcome.NAME_INVALID in errors else name,
        groups=groups,
        choices=choices,
        end_us=limits.LATEST_US + 1 if Outcome.END_TIME_INVALID in errors else END,
        version=0 if Outcome.INVALID_TOKEN in errors else 1,
        request_id=b"" if Outcome.MALFORMED in errors else None,
    )
    return paper, NOON


def an_extension_with(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, errors: set[Outcome]
) -> tuple[pb.Command, int]:
    if Outcome.TOO_MANY_EXTENSIONS in errors:
        monkeypatch.setattr(limits, "MAX_EXTENSIONS", 1)
        machine.given(extend("ann", END + 1))
    if Outcome.ELECTION_ANNULLED in errors:
        machine.given(cast("cyd"), withdraw())
    end_us = END - 1 if Outcome.END_TIME_NOT_LATER in errors else END + HOUR
    if Outcome.END_TIME_INVALID in errors:
        end_us = limits.EARLIEST_US - 1
    extension = extend(
        "bob" if Outcome.NOT_CREATOR in errors else "ann",
        end_us,
        name="no such" if Outcome.ELECTION_NOT_FOUND in errors else "budget",
        version=0 if Outcome.INVALID_TOKEN in errors else 1,
        request_id=b"" if Outcome.MALFORMED in errors else None,
    )
    return extension, END + 1 if Outcome.ELECTION_CLOSED in errors else NOON


CAST_ERRORS = (
    Outcome.MALFORMED,
    Outcome.INVALID_TOKEN,
    Outcome.ELECTION_NOT_FOUND,
    Outcome.ELECTION_ANNULLED,
    Outcome.GROUP_NOT_ALLOWED,
    Outcome.ELECTION_CLOSED,
    Outcome.ALREADY_CAST,
    Outcome.CHOICE_NOT_FOUND,
)
CREATE_ERRORS = (
    Outcome.MALFORMED,
    Outcome.INVALID_TOKEN,
    Outcome.NOT_A_CREATOR,
    Outcome.GROUPS_OR_CHOICES_MISSING,
    Outcome.NAME_INVALID,
    Outcome.GROUP_INVALID,
    Outcome.CHOICES_INVALID,
    Outcome.BALLOT_PAPER_TOO_LARGE,
    Outcome.END_TIME_INVALID,
    Outcome.NAME_TAKEN,
    Outcome.TOO_MANY_ELECTIONS,
    Outcome.TOO_MUCH_TEXT,
    Outcome.TOO_MANY_OPEN,
)
EXTEND_ERRORS = (
    Outcome.MALFORMED,
    Outcome.INVALID_TOKEN,
    Outcome.ELECTION_NOT_FOUND,
    Outcome.ELECTION_ANNULLED,
    Outcome.NOT_CREATOR,
    Outcome.ELECTION_CLOSED,
    Outcome.END_TIME_INVALID,
    Outcome.END_TIME_NOT_LATER,
    Outcome.TOO_MANY_EXTENSIONS,
)
SCENES: tuple[tuple[Scene, tuple[Outcome, ...]], ...] = (
    (a_ballot_with, CAST_ERRORS),
    (a_paper_with, CREATE_ERRORS),
    (an_extension_with, EXTEND_ERRORS),
)
ONE_ERROR = [(scene, error) for scene, errors in SCENES for error in errors]
TWO_ERRORS = [(scene, *pair) for scene, errors in SCENES for pair in combinations(errors, 2)]


@pytest.mark.parametrize(("scene", "error"), ONE_ERROR)
def test_every_rejection_has_its_own_outcome(
    machine: Machine, monkeypatch: pytest.MonkeyPatch, scene: Scene, error: Outcome
) -> None:
    command, reading_us = scene(machine, monkeypatch, {error})
    machine.read(reading_us, "n2")  # two of three: by the cluster's clock, too
    assert unchanged_by(machine, command, at_us=reading_us) is error


@pytest.mark.parametrize(("scene", "earlier", "later"), TWO_ERRORS)
def test_the_first_of_two_rejections_is_reported(
    machine: Machine,
    monkeypatch: pytest.MonkeyPatch,
    scene: Scene,
    earlier: Outcome,
    later: Outcome,
) -> None:
    command, reading_us = scene(machine, monkeypatch, {earlier, later})
    assert machine.do(command, at_us=reading_us) is earlier


@pytest.mark.parametrize(("scene", "errors"), SCENES)
def test_the_rejections_are_listed_in_the_order_of_checking(
    scene: Scene, errors: tuple[Outcome, ...]
) -> None:
    del scene
    assert list(errors) == sorted(errors, key=list(Outcome).index)


def test_the_numbers_of_all_outcomes_are_those_that_old_snapshots_hold() -> None:
    assert {outcome.name: outcome.value for outcome in Outcome} == {
        "ACCEPTED": 1,
        "REPLACED": 2,
        "ANNULLED": 3,
        "MALFORMED": 10,
        "INVALID_TOKEN": 11,
        "GROUPS_OR_CHOICES_MISSING": 12,
        "NAME_INVALID": 13,
        "GROUP_INVALID": 14,
        "PUBLIC_KEY_INVALID": 15,
        "CHOICES_INVALID": 16,
        "VOTER_NOT_FOUND": 17,
        "ELECTION_NOT_FOUND": 18,
        "GROUP_NOT_ALLOWED": 19,
        "NOT_CREATOR": 20,
        "ELECTION_CLOSED": 21,
        "END_TIME_INVALID": 22,
        "END_TIME_NOT_LATER": 23,
        "NAME_TAKEN": 24,
        "ALREADY_CAST": 25,
        "CHOICE_NOT_FOUND": 26,
        "ROLL_FULL": 27,
        "TOO_MANY_ELECTIONS": 28,
        "TOO_MANY_EXTENSIONS": 29,
        "REQUEST_ID_REUSED": 30,
        "ELECTION_WITHDRAWN": 31,
        "NOT_A_CREATOR": 32,
        "BALLOT_PAPER_TOO_LARGE": 33,
        "ELECTION_ANNULLED": 34,
        "TOO_MUCH_TEXT": 35,
        "TOO_MANY_OPEN": 36,
        "TOO_MANY_OF_CREATOR": 37,
        "TOO_MUCH_TEXT_OF_CREATOR": 38,
        "REASON_INVALID": 39,
        "LOG_FULL": 40,
        "DRAFT_NOT_FOUND": 41,
        "DRAFT_CHANGED": 42,
        "TOO_MANY_DRAFTS": 43,
        "END_TIME_PASSED": 44,
        "NOT_BY_HAND": 45,
        "ELECTION_OPEN": 46,
        "ELECTION_NOT_OPEN": 47,
        "VOTE_INVALID": 48,
        "RESULT_DIFFERS": 49,
        "QUESTION_NOT_FOUND": 50,
        "NOT_A_CANDIDATE": 51,
        "ALREADY_WITHDRAWN": 52,
        "NOT_TIED": 53,
        "CASTING_VOTE_GIVEN": 54,
        "CLUSTER_DIFFERS": 60,
        "SEQ_TAKEN": 61,
        "SIGNATURE_INVALID": 62,
        "ACT_INVALID": 63,
        "NUMBER_TAKEN": 64,
        "NUMBER_UNKNOWN": 65,
        "KEY_TAKEN": 66,
        "WEIGHT_INVALID": 67,
        "VERSION_WRONG": 68,
        "KEYS_ARE_HERS": 69,
        "TOO_MANY_KEYS": 70,
        "ON_SIGNED_ROLL": 71,
        "KEY_REPLACED": 72,
        "ROLL_FROZEN": 73,
        "ROLL_DIFFERS": 74,
        "ACT_REFUSED": 75,
        "HAS_CAST": 76,
        "MEETING_NOT_FOUND": 80,
        "MEETING_NOT_OPEN": 81,
        "MEETING_ENDED": 82,
        "MEETING_IN_USE": 83,
        "VOTE_OPENED": 84,
        "ANOTHER_VOTE_OPEN": 85,
        "ATTENDANCE_DIFFERS": 86,
        "NOBODY_ENTITLED": 87,
        "NOT_A_MEMBER": 88,
        "PROXY_LIMIT": 89,
        "PROXY_CHAIN": 90,
        "PROXY_EXISTS": 91,
        "PROXY_NOT_FOUND": 92,
        "CARD_INVALID": 93,
        "MEETING_FULL": 94,
        "AT_DOOR_ONLY": 95,
        "NOT_ENTITLED": 96,
        "ELECTION_DELETED": 100,
        "NOT_FINAL": 101,
        "AWAITS_CASTING_VOTE": 102,
        "AWAITS_WRITE_INS": 150,
        "WRITE_INS_REVIEWED": 151,
        "NOT_HELD": 160,
        "MEETING_NOT_ENDED": 103,
        "RESULT_TOO_LARGE": 104,
        "NOT_EXPIRED": 105,
        "VOTER_IN_ELECTION": 110,
        "LEASE_NOT_HELD": 120,
        "REVISION_DIFFERS": 121,
        "PARTS_MISSING": 122,
        "STORE_FULL": 123,
        "TOO_MANY_LATECOMERS": 130,
        "ELECTION_OVER": 131,
        "TOO_MANY_NOTICES": 132,
        "HAS_NOT_CAST": 133,
        "ALREADY_DISPUTED": 134,
        "NO_RESULT": 135,
        "RESULT_NOT_FINAL": 136,
        "TOO_MANY_REMARKS": 137,
        "DOCUMENT_EXISTS": 170,
        "DOCUMENT_NOT_FOUND": 171,
        "TOO_MANY_DOCUMENTS": 172,
        "ON_PAPER": 140,
        "NO_PAPER": 141,
        "ALREADY_MARKED": 142,
        "HAS_OWN_KEYS": 143,
        "TOO_MANY_MARKS": 144,
        "TOO_MANY_PAPERS": 145,
        "PAPERS_DIFFER": 146,
        "TOO_MANY_HANDS": 147,
    }
    assert {outcome for outcome in Outcome if outcome.is_acceptance} == {1, 2, 3}


# ------------------------------------------------------------------ extending


def test_only_its_creator_extends_an_election(machine: Machine) -> None:
    assert unchanged_by(machine, extend("bob", END + HOUR)) is Outcome.NOT_CREATOR
    assert machine.do(extend("ann", END + HOUR)) is Outcome.ACCEPTED
    assert machine.election().end_us == END + HOUR


def test_an_end_moves_later_only(machine: Machine) -> None:
    assert unchanged_by(machine, extend("ann", END)) is Outcome.END_TIME_NOT_LATER
    assert unchanged_by(machine, extend("ann", END - 1)) is Outcome.END_TIME_NOT_LATER
    assert machine.do(extend("ann", END + 1)) is Outcome.ACCEPTED


def test_an_election_is_extended_only_while_it_is_open(machine: Machine) -> None:
    assert machine.do(extend("ann", END + HOUR), at_us=END) is Outcome.ELECTION_CLOSED
    machine.read(END)
    late = extend("ann", END + HOUR)
    assert unchanged_by(machine, late, at_us=END - 1) is Outcome.ELECTION_CLOSED
    assert machine.is_closed()


def test_an_election_that_is_born_closed_is_never_extended(machine: Machine) -> None:
    machine.given(create("ann", "past", end_us=NOON))
    later = extend("ann", END, name="past")
    assert unchanged_by(machine, later, at_us=0) is Outcome.ELECTION_CLOSED


def test_a_creator_extends_also_after_registering_again(machine: Machine) -> None:
    machine.given(register("ann", "guests", key=OTHER_KEY))
    assert machine.do(extend("ann", END + HOUR, version=1)) is Outcome.INVALID_TOKEN
    assert machine.do(extend("ann", END + HOUR, version=2)) is Outcome.ACCEPTED


def test_unregistered_creator_cannot_extend_their_election(machine: Machine) -> None:
    machine.given(unregister("ann"))
    assert unchanged_by(machine, extend("ann", END + HOUR)) is Outcome.INVALID_TOKEN


# ------------------------------------------------------------------ repeated requests


def again(machine: Machine, command: pb.Command) -> Outcome:
    """Repeat a request through another node, which is no member; nothing may change."""
    before = digest(machine.state)
    outcome = machine.do(command, by="n9")
    assert digest(machine.state) == before
    return outcome


def test_a_repeated_ballot_is_counted_once_and_accepted_again(machine: Machine) -> None:
    ballot = cast("bob", "no")
    machine.given(ballot)
    assert again(machine, ballot) is Outcome.ACCEPTED
    assert machine.election().box.tally == [0, 1]


def test_a_ballot_that_is_repeated_in_its_own_batch_is_counted_once(machine: Machine) -> None:
    ballot = cast("bob")
    assert machine.batch(ballot, ballot, cast("bob")) == [
        Outcome.ACCEPTED,
        Outcome.ACCEPTED,
        Outcome.ALREADY_CAST,
    ]
    assert machine.election().box.tally == [1, 0]


def test_a_repeated_request_id_keeps_the_first_choice(machine: Machine) -> None:
    machine.given(cast("bob", "yes", request_id=b"same"))
    for choice in ("no", "maybe"):
        repeated = cast("bob", choice, request_id=b"same")
        assert again(machine, repeated) is Outcome.ACCEPTED
    assert machine.election().box.tally == [1, 0]


def test_one_request_id_of_two_voters_is_two_ballots(machine: Machine) -> None:
    machine.given(cast("bob", request_id=b"same"), cast("cyd", request_id=b"same"))
    assert machine.election().box.tally == [2, 0]


def test_one_request_id_in_two_elections_is_two_ballots(machine: Machine) -> None:
    machine.given(create("ann", "chair"))
    machine.given(
        cast("bob", election="budget", request_id=b"same"),
        cast("bob", election="chair", request_id=b"same"),
    )
    assert machine.election("budget").box.tally == machine.election("chair").box.tally == [1, 0]


Change = Callable[[Machine], None]


def closes(machine: Machine) -> None:
    machine.read(END + HOUR)


def everyone_registers_again(machine: Machine) -> None:
    machine.given(*(register(name, "guests", key=OTHER_KEY) for name in ("ann", "bob")))


def everyone_leaves(machine: Machine) -> None:
    machine.given(*(unregister(name) for name in ("ann", "bob")))


def restarts(machine: Machine) -> None:
    machine.restart()


CHANGES: tuple[Change, ...] = (closes, everyone_registers_again, everyone_leaves, restarts)


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize(
    "request_of",
    [
        lambda: cast("bob"),
        lambda: extend("ann", END + 1),
        lambda: create("ann", "chair"),
        lambda: create("ann", "past", end_us=NOON - HOUR),
    ],
    ids=["cast", "extend", "create", "create closed"],
)
def test_repeated_request_gets_its_first_answer_after_later_changes(
    machine: Machine, request_of: Callable[[], pb.Command], change: Change
) -> None:
    request = request_of()
    machine.given(request)
    change(machine)
    assert again(machine, request) is Outcome.ACCEPTED


@pytest.mark.parametrize("change", CHANGES)
def test_new_request_is_rejected_after_later_changes(machine: Machine, change: Change) -> None:
    machine.given(cast("bob"))
    change(machine)
    assert not again(machine, cast("bob")).is_acceptance
    assert not again(machine, cast("bob", version=2)).is_acceptance
    assert machine.election().box.tally == [1, 0]


def test_a_repeated_extension_does_not_undo_a_later_one(machine: Machine) -> None:
    first = extend("ann", END + 1)
    machine.given(first, extend("ann", END + 2))
    assert again(machine, first) is Outcome.ACCEPTED
    assert machine.election().end_us == END + 2


def test_a_repeated_creation_changes_nothing_that_came_after(machine: Machine) -> None:
    paper = create("ann", "chair")
    machine.given(paper, extend("ann", END + 1, name="chair"), cast("bob", election="chair"))
    assert again(machine, paper) is Outcome.ACCEPTED
    assert machine.election("chair").end_us == END + 1
    assert machine.election("chair").box.tally == [1, 0]


def test_a_rejected_ballot_may_be_repeated_and_then_counts(machine: Machine) -> None:
    ballot = cast("bob", election="chair")
    assert machine.do(ballot) is Outcome.ELECTION_NOT_FOUND
    machine.given(create("ann", "chair"))
    assert machine.do(ballot) is Outcome.ACCEPTED
    assert machine.election("chair").box.tally == [1, 0]


def test_a_ballot_that_was_late_by_one_clock_is_late_by_every_other(machine: Machine) -> None:
    """Its voter was told so: the slower clock of another node must not count it after all."""
    ballot = cast("bob", "yes")
    assert machine.do(ballot, at_us=END) is Outcome.ELECTION_CLOSED
    assert not machine.state.is_closed(machine.election("budget"))
    assert unchanged_by(machine, ballot, at_us=END - 1) is Outcome.ELECTION_CLOSED
    machine.given(extend("ann", end_us=END + HOUR))
    assert unchanged_by(machine, ballot) is Outcome.ELECTION_CLOSED
    assert machine.election("budget").box.tally == [0, 0]


def test_a_late_ballot_stays_late_after_other_late_requests(
    machine: Machine,
) -> None:
    reported = [cast("bob", "yes") for _ in range(limits.MAX_LATE_REQUESTS + 3)]
    for ballot in reported:
        assert machine.do(ballot, at_us=END) is Outcome.ELECTION_CLOSED
    machine.restart()
    for ballot in reported:
        assert unchanged_by(machine, ballot, at_us=END - 1) is Outcome.ELECTION_CLOSED
    machine.given(extend("ann", end_us=END + HOUR))
    for ballot in reported:
        assert unchanged_by(machine, ballot) is Outcome.ELECTION_CLOSED
    assert machine.do(cast("cyd")) is Outcome.ACCEPTED


@pytest.mark.long
def test_a_late_extension_stays_late_after_other_late_requests(
    machine: Machine,
) -> None:
    reported = [extend("ann", end_us=END + HOUR) for _ in range(limits.MAX_LATE_REQUESTS + 3)]
    for extension in reported:
        assert machine.do(extension, at_us=END) is Outcome.ELECTION_CLOSED
    machine.restart()
    for extension in reported:
        assert unchanged_by(machine, extension, at_us=END - 1) is Outcome.ELECTION_CLOSED


def test_old_batches_replay_to_their_original_outcomes(machine: Machine) -> None:
    """A log of version 1 makes the state that it made, however large its elections were."""
    first, second = cast("bob", "yes"), cast("bob", "no")
    for ballot in (first, second):
        assert machine.batch(ballot, at_us=END, version=1) == [Outcome.ELECTION_CLOSED]
    assert machine.batch(first, at_us=END - 1, version=1) == [Outcome.ACCEPTED]
    large = create("ann", "large", choices=[f"{number:0250}" for number in range(200)])
    assert machine.do(large) is Outcome.BALLOT_PAPER_TOO_LARGE
    assert machine.batch(large, version=1) == [Outcome.ACCEPTED]
    for number in range(limits.MAX_EXTENSIONS_V1):
        assert machine.batch(extend("ann", END + 1 + number), version=1) == [Outcome.ACCEPTED]
    machine.restart()
    assert machine.do(cast("bob", f"{7:0250}", election="large")) is Outcome.ACCEPTED


def test_an_extension_that_was_late_by_one_clock_is_late_by_every_other(machine: Machine) -> None:
    extension = extend("ann", end_us=END + HOUR)
    assert machine.do(extension, at_us=END) is Outcome.ELECTION_CLOSED
    machine.state = load(dump(machine.state))
    assert unchanged_by(machine, extension, at_us=END - 1) is Outcome.ELECTION_CLOSED
    assert machine.do(extend("ann", end_us=END + HOUR), at_us=END - 1) is Outcome.ACCEPTED


def test_another_ballot_of_the_same_voter_is_in_time_by_a_slower_clock(machine: Machine) -> None:
    assert machine.do(cast("bob", "yes"), at_us=END) is Outcome.ELECTION_CLOSED
    assert machine.do(cast("bob", "yes"), at_us=END - 1) is Outcome.ACCEPTED


def test_late_ballot_is_remembered_in_later_snapshots_and_not_in_earlier_ones(
    machine: Machine,
) -> None:
    before = machine.state.freeze()
    empty = digest(before)
    ballot = cast("bob", "yes")
    machine.read(END, "n1")
    clock_only = digest(machine.state)
    assert machine.do(ballot, at_us=END) is Outcome.ELECTION_CLOSED
    assert digest(machine.state) != clock_only
    assert digest(before) == empty
    machine.state = load(dump(machine.state))
    assert unchanged_by(machine, ballot, at_us=END - 1) is Outcome.ELECTION_CLOSED


def extend_by_an_hour(creator: str, *, request_id: bytes) -> pb.Command:
    return extend(creator, END + HOUR, request_id=request_id)


@pytest.mark.parametrize("request_of", [cast, create, extend_by_an_hour])
def test_a_request_id_has_from_one_byte_to_the_limit(
    machine: Machine, request_of: Callable[..., pb.Command]
) -> None:
    longest = b"r" * limits.MAX_REQUEST_ID_BYTES
    assert machine.do(request_of("ann", request_id=b"")) is Outcome.MALFORMED
    assert machine.do(request_of("ann", request_id=longest + b"r")) is Outcome.MALFORMED
    assert machine.do(request_of("ann", request_id=longest)) is not Outcome.MALFORMED
    assert machine.do(request_of("ann", request_id=b"r")) is not Outcome.MALFORMED


# ------------------------------------------------------------------ batches


def test_commands_of_a_batch_are_applied_in_their_order() -> None:
    outcomes = Machine().batch(
        cast("ann"), register("ann"), cast("ann"), create("ann"), cast("ann"), unregister("ann")
    )
    assert outcomes == [
        Outcome.INVALID_TOKEN,
        Outcome.ACCEPTED,
        Outcome.ELECTION_NOT_FOUND,
        Outcome.ACCEPTED,
        Outcome.ACCEPTED,
        Outcome.ACCEPTED,
    ]


def test_a_rejected_command_does_not_stop_the_batch(machine: Machine) -> None:
    outcomes = machine.batch(cast("nobody"), pb.Command(), set_members(), cast("bob"))
    assert outcomes[:3] == [Outcome.INVALID_TOKEN, Outcome.MALFORMED, Outcome.MALFORMED]
    assert outcomes[3] is Outcome.ACCEPTED


def test_a_non_members_batch_is_applied_and_its_clock_ignored(
    machine: Machine,
) -> None:
    assert machine.do(cast("bob"), by="n9", at_us=NOON) is Outcome.ACCEPTED
    assert "n9" not in machine.state.clock.readings


@pytest.mark.parametrize("entry", [b"\xff", b"\x0a", b"\x12\x02\xff\xfe", b"\x0b" * 1000])
def test_bytes_that_are_no_batch_decode_to_none(entry: bytes) -> None:
    assert decode_batch(entry) is None


def test_a_batch_decodes_to_what_was_encoded() -> None:
    batch = pb.Batch(version=1, proposer="n1", clock_us=-5, commands=[cast("ann"), register("é")])
    assert decode_batch(batch.SerializeToString()) == batch


# ------------------------------------------------------------------ names, groups, limits

AWKWARD_NAMES = [
    "O'Brien's",
    'Robert"); DROP TABLE elections;--',
    " spaced ",
    "選挙",
    "a\x00b",
    "b",
    "bu",
    "bud",
    "budget\n",
]


def test_awkward_names_stay_distinct_as_elections_groups_and_choices(
    machine: Machine,
) -> None:
    for name in AWKWARD_NAMES:
        machine.given(register(name, group=name))
        machine.given(create("ann", name, groups=[name], choices=AWKWARD_NAMES))
    for name in AWKWARD_NAMES:
        for other in AWKWARD_NAMES:
            allowed = Outcome.ACCEPTED if other == name else Outcome.GROUP_NOT_ALLOWED
            assert machine.do(cast(name, name, election=other)) is allowed
    machine.restart()
    for position, name in enumerate(AWKWARD_NAMES):
        tally = [0] * len(AWKWARD_NAMES)
        tally[position] = 1
        assert machine.election(name).box.tally == tally
        assert set(machine.election(name).participation) == {name}


def test_a_group_that_is_listed_twice_is_one_group(machine: Machine) -> None:
    machine.given(create("ann", "chair", groups=["guests", "staff", "guests"]))
    assert machine.election("chair").box.groups == ("guests", "staff")


@pytest.mark.parametrize(
    ("end_us", "outcome"),
    [
        (limits.EARLIEST_US - 1, Outcome.END_TIME_INVALID),
        (limits.EARLIEST_US, Outcome.ACCEPTED),
        (limits.LATEST_US, Outcome.ACCEPTED),
        (limits.LATEST_US + 1, Outcome.END_TIME_INVALID),
    ],
)
def test_end_outside_the_range_of_timestamps_is_rejected(
    machine: Machine, end_us: int, outcome: Outcome
) -> None:
    assert machine.do(create("ann", "chair", end_us=end_us)) is outcome


def test_pages_list_the_elections_in_order_of_name(machine: Machine) -> None:
    machine.given(*(create("ann", name) for name in ("chair", "a", "é", "ab")))
    listed = [election.name for election in machine.state.page("", 10).records]
    assert listed == ["a", "ab", "budget", "chair", "é"]
    assert [election.name for election in machine.state.page("ab", 2).records] == [
        "budget",
        "chair",
    ]
    assert [election.name for election in machine.state.page("aa", 1).records] == ["ab"]
    assert machine.state.page("é", 1) == ([], "")
    assert [election.name for election in machine.state.in_order()] == listed


def test_creation_with_another_voters_request_id_is_no_repeat() -> None:
    machine = Machine()
    machine.given(register("ann"), register("bob"))
    request = create("ann", "lunch", request_id=b"stolen")
    machine.given(request)
    foreign = create("bob", "lunch", request_id=b"stolen")
    assert machine.do(foreign) is Outcome.NAME_TAKEN
    assert machine.do(request) is Outcome.ACCEPTED
