"""Elections with several questions: answers count together, and apart from who gave them."""

import json
from dataclasses import replace
from typing import Any

import pytest

from quorate_counting.definition import MAX_QUESTIONS
from quorate_counting.questions import Question
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_json
from quorate_replication.cluster_config import ClusterConfig, ClusterMember
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.contest import ContestBox, parse_definition
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import Voter
from quorate_replication.state.snapshot import digest, dump, load
from support.state.actions import CHAIR, ORDER, act, announce, define, draft, vote
from support.state.state_commands import (
    END,
    HOUR,
    KEY,
    MEMBERS,
    NOON,
    SECOND,
    Machine,
    cast,
    create,
    register,
)

GRADES = Question("tea", "How is the tea?", ("black", "green"), "score", max=2, top=9)


@pytest.fixture
def machine() -> Machine:
    machine = Machine()
    machine.given(register("ann"), register("bob"), register("eve", "guests"))
    machine.read(NOON)
    return machine


def announced(machine: Machine, *questions: Question, **terms: Any) -> None:
    definition = define(*questions, **terms)
    machine.given(draft(definition), announce(definition))


def contest(machine: Machine) -> ContestBox:
    found = machine.election("board").box
    assert found is not None
    return found


def profiles(machine: Machine) -> list[dict[bytes, int]]:
    return [
        {packed.encode("latin-1"): weight for packed, weight in profile.in_order()}
        for profile in contest(machine).profiles
    ]


def test_a_ballot_answers_all_questions(machine: Machine) -> None:
    announced(machine, CHAIR, ORDER, GRADES)
    machine.given(vote("ann", [1], [[2], [0]], [9, -1]), vote("bob", [1], [], []))
    assert profiles(machine) == [
        {b"\1": 2},
        {b"\2\0": 1, b"": 1},
        {b"\x0a\0": 1, b"": 1},
    ]


@pytest.mark.parametrize(
    "answers",
    [
        [[0]],
        [[0], [], []],
        [[3], []],
        [[0, 1], []],
        [[0], [[0], [0]]],
        [[True], []],
        ["0", []],
    ],
)
def test_a_ballot_with_one_bad_answer_counts_for_nothing(
    machine: Machine, answers: list[Any]
) -> None:
    announced(machine)
    assert machine.do(vote("ann", *answers)) is Outcome.VOTE_INVALID
    assert profiles(machine) == [{}, {}]
    machine.given(vote("ann", [0], []))


@pytest.mark.parametrize("packed", [b"[[0], []]", b"[[0.0],[]]", b"x", b"[" * 4000, b"{}"])
def test_a_vote_is_canonical_json(machine: Machine, packed: bytes) -> None:
    announced(machine)
    assert machine.do(vote("ann", packed=packed)) is Outcome.VOTE_INVALID


def test_named_choice_is_counted_if_one_choice_fills_the_ballot(machine: Machine) -> None:
    announced(machine, CHAIR)
    machine.given(cast("ann", "Ben", election="board"))
    assert profiles(machine) == [{b"\1": 1}]
    assert machine.do(cast("bob", "Dan", election="board")) is Outcome.CHOICE_NOT_FOUND


def test_second_ballot_is_rejected_unless_voters_may_vote_again(machine: Machine) -> None:
    announced(machine)
    first = vote("ann", [0], [])
    machine.given(first, first)
    assert machine.do(vote("ann", [1], [])) is Outcome.ALREADY_CAST
    assert profiles(machine)[0] == {b"\0": 1}


def test_only_the_groups_of_the_definition_vote(machine: Machine) -> None:
    announced(machine, groups=("guests",))
    assert machine.do(vote("ann", [0], [])) is Outcome.GROUP_NOT_ALLOWED
    machine.given(vote("eve", [0], []))


# ------------------------------------------------------------------ time


def test_an_election_opens_when_a_majority_and_the_proposer_have_read_the_time(
    machine: Machine,
) -> None:
    opens = NOON + HOUR // 2
    announced(machine, opens_us=opens)
    assert machine.state.next_end_us() == opens
    early = vote("ann", [0], [])
    assert machine.do(early, at_us=opens) is Outcome.ELECTION_NOT_OPEN
    assert machine.do(early, at_us=opens, by="n2") is Outcome.ACCEPTED
    assert machine.do(vote("bob", [0], []), at_us=opens - 1) is Outcome.ELECTION_NOT_OPEN
    assert machine.state.next_end_us() == END


def test_an_election_closes_once_and_that_is_logged(machine: Machine) -> None:
    announced(machine, revote=True)
    machine.given(vote("ann", [0], []), act("extend", ends=END + HOUR, name="board"))
    machine.read(END)
    assert not contest(machine).closed
    assert contest(machine).answers
    machine.restart()
    machine.read(END + HOUR)
    assert contest(machine).closed
    assert not contest(machine).answers  # who answered what is forgotten
    assert list(machine.state.uncounted) == ["board"]
    machine.restart()
    assert list(machine.state.uncounted) == ["board"]


def test_an_election_with_two_ends_closes_once_whichever_node_was_restarted(
    machine: Machine,
) -> None:
    for name in ("moved", "other"):
        definition = define(ends_us=END if name == "moved" else END + 1)
        machine.given(draft(definition, name), announce(definition, name))
    machine.given(act("extend", ends=END + 2, name="moved"))
    restarted = Machine()
    restarted.state = load(dump(machine.state))
    for each in (machine, restarted):
        each.read(END + HOUR)
    rows = [json.loads(row) for row in machine.state.audit_log.after(0, 99)]
    closed = [row["object"]["name"] for row in rows if row["what"] == "close"]
    assert closed == ["other", "moved"]
    assert digest(restarted.state) == digest(machine.state)


def test_a_configuration_that_moves_the_clock_closes_ended_elections(machine: Machine) -> None:
    announced(machine)
    machine.read(END + SECOND, "n1")
    assert not contest(machine).closed
    machine.state.set_cluster_config(ClusterConfig((ClusterMember("n1"),), number=1, format=4))
    assert contest(machine).closed


# ------------------------------------------------------------------ voting again


def test_the_last_ballot_counts_where_voters_may_vote_again(machine: Machine) -> None:
    announced(machine, revote=True)
    first, second = vote("ann", [0], [[1]]), vote("ann", [2], [])
    machine.given(first, vote("bob", [0], []), second)
    assert profiles(machine) == [{b"\0": 1, b"\2": 1}, {b"": 2}]
    assert contest(machine).weight == 2
    assert len(machine.election("board").participation) == 2


def test_a_late_copy_of_a_replaced_ballot_gets_its_first_answer_and_replaces_nothing(
    machine: Machine,
) -> None:
    announced(machine, revote=True)
    first, second = vote("ann", [0], []), vote("ann", [2], [])
    machine.given(first, second)
    machine.restart()
    machine.given(first)
    assert profiles(machine)[0] == {b"\2": 1}
    machine.read(END)
    machine.restart()
    machine.given(first, second)
    assert profiles(machine)[0] == {b"\2": 1}


def test_voting_again_is_limited(machine: Machine) -> None:
    announced(machine, revote=True)
    machine.given(*(vote("ann", [n % 3], []) for n in range(limits.MAX_REPLACED_BALLOTS + 1)))
    assert machine.do(vote("ann", [0], [])) is Outcome.ALREADY_CAST


# ------------------------------------------------------------------ weights


def test_weights_count_where_the_definition_says_so(machine: Machine) -> None:
    machine.state.roll.put(Voter("max", "staff", KEY, 1, registered=True, weight=1000))
    announced(machine, weighted=True, revote=True)
    machine.given(vote("max", [0], []), vote("ann", [1], []), vote("max", [2], []))
    assert profiles(machine)[0] == {b"\1": 1, b"\2": 1000}
    assert contest(machine).weight == 1001
    definition = define()
    machine.given(draft(definition, "equal"), announce(definition, "equal"))
    machine.given(vote("max", [0], [], election="equal"))
    equal = machine.election("equal").box
    assert equal is not None
    assert equal.weight == 1


# ------------------------------------------------------------------ results


def record(digest_: bytes, name: str = "board") -> pb.Command:
    return pb.Command(record_result=pb.RecordResult(name=name, digest=digest_))


def test_first_reported_result_is_committed_and_a_different_one_rejected(machine: Machine) -> None:
    announced(machine)
    assert machine.do(record(b"r" * 32)) is Outcome.ELECTION_OPEN
    machine.read(END)
    machine.given(record(b"r" * 32), record(b"r" * 32))
    assert machine.do(record(b"x" * 32)) is Outcome.RESULT_DIFFERS
    machine.restart()
    assert (contest(machine).result, contest(machine).published) == (b"r" * 32, True)
    assert not machine.state.uncounted


def test_a_result_waits_for_an_officer_if_the_definition_says_so(machine: Machine) -> None:
    announced(machine, publish_by_hand=True)
    publish = act("publish", name="board")
    machine.read(END)
    assert machine.do(publish) is Outcome.ELECTION_OPEN
    machine.given(record(b"r" * 32))
    assert not contest(machine).published
    machine.given(publish)
    machine.restart()
    assert contest(machine).published


def test_an_annulled_election_is_not_counted(machine: Machine) -> None:
    announced(machine)
    machine.given(vote("ann", [0], []))
    machine.read(END)
    machine.given(act("annul", name="board", reason="a slip"))
    assert not machine.state.uncounted
    assert machine.do(record(b"r" * 32)) is Outcome.ELECTION_ANNULLED
    assert profiles(machine) == [{}, {}]


# ------------------------------------------------------------------ the same everywhere


def test_the_order_of_ballots_leaves_no_trace() -> None:
    digests = set[bytes]()
    for order in (("ann", "bob", "cyn"), ("cyn", "ann", "bob")):
        machine = Machine()
        machine.given(*(register(name, request_id=name.encode()) for name in sorted(order)))
        definition = define(revote=True)
        machine.given(
            draft(definition, action_id=b"1" * 16), announce(definition, action_id=b"2" * 16)
        )
        for name in order:
            answer = [len(name) % 3], [["abc".index(name[0])]]
            machine.given(vote(name, *answer, request_id=name.encode()))
        digests.add(digest(machine.state))
    assert len(digests) == 1


@pytest.mark.long
def test_the_longest_ballots_fit_into_a_snapshot(machine: Machine) -> None:
    names = tuple(chr(0x21 + n) for n in range(94) if chr(0x21 + n) not in '"\\')
    asked = [Question(f"{n}", "?", names, "approval", max=len(names)) for n in range(MAX_QUESTIONS)]
    announced(machine, *asked, revote=True)
    everything = [list(range(len(names)))] * len(asked)
    for number in range(500):
        machine.state.roll.put(Voter(f"v{number}", "staff", KEY, 1, registered=True))
    machine.given(vote("v0", *everything))
    answers = contest(machine).answers
    for number in range(1, 500):  # as if all had voted so
        answers[f"v{number}"] = answers["v0"]
    machine.restart()


def test_a_frozen_state_keeps_its_answers(machine: Machine) -> None:
    announced(machine, revote=True)
    machine.given(vote("ann", [0], []))
    frozen = machine.state.freeze()
    before = digest(frozen)
    machine.given(vote("ann", [1], []), vote("bob", [1], [[0]]))
    machine.read(END, *MEMBERS)
    assert digest(frozen) == before
    for _ in frozen.dismantle():
        pass
    machine.restart()


def test_definition_that_states_a_default_value_is_refused() -> None:
    fields = define(CHAIR).as_json() | {"revote": False}
    with pytest.raises(ValueError, match="a field has its default value"):
        parse_definition(to_json(fields))


@pytest.mark.parametrize(
    "questions",
    [
        (CHAIR, ORDER),
        (replace(CHAIR, method="irv", max=3),),
        (replace(CHAIR, method="approval", min=2, max=3),),
    ],
)
def test_one_named_choice_is_no_ballot_where_more_is_asked(
    machine: Machine, questions: tuple[Question, ...]
) -> None:
    announced(machine, *questions)
    assert machine.do(cast("ann", "Ann", election="board")) is Outcome.CHOICE_NOT_FOUND


@pytest.mark.parametrize(
    ("name", "result_hash", "outcome"),
    [
        ("unknown", bytes(32), Outcome.ELECTION_NOT_FOUND),
        ("budget", bytes(32), Outcome.ELECTION_NOT_FOUND),
        ("board", bytes(31), Outcome.MALFORMED),
    ],
)
def test_result_needs_an_election_with_a_definition_and_a_whole_hash(
    machine: Machine, name: str, result_hash: bytes, outcome: Outcome
) -> None:
    announced(machine, CHAIR)
    machine.given(create("ann"))
    machine.read(END)
    command = pb.Command(record_result=pb.RecordResult(name=name, digest=result_hash))
    assert machine.do(command) is outcome
