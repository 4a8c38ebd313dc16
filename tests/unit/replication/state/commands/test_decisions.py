"""Decision rules in the state machine: weights by question, withdrawals and casting votes."""

import json
from dataclasses import replace
from hashlib import sha256
from typing import Any

import pytest

from quorate_common.data_format import DataFormat
from quorate_counting import Headcount, Question, Quorum, Threshold
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from support.sealed import SealedElection
from support.sealed.memory_cluster import ENDS
from support.state.actions import (
    CHAIR,
    FEE,
    ORDER,
    act,
    announce,
    define,
    draft,
    record_result,
    result_in,
    vote,
)
from support.state.electorate_state import ID, Club, announcing
from support.state.paper_state import WAIT_S, mark
from support.state.state_commands import (
    END,
    NOON,
    SECOND,
    Machine,
    cast,
    create,
    register,
    unregister,
)

HALF = Quorum(Threshold(1, 2))
YES, NO = [0], [1]


def holding(*questions: Question, **terms: Any) -> Machine:
    """Return a cluster with four voters and the election `board`."""
    machine, definition = Machine(), define(*questions, **terms)
    machine.read(NOON)
    machine.given(*map(register, ("ann", "bob", "cyn", "dan")))
    machine.given(draft(definition), announce(definition))
    return machine


def counted(machine: Machine) -> Any:
    """Close `board`, commit its result, and return that."""
    machine.read(END)
    content = result_in(machine.state)
    record = pb.RecordResult(name="board", digest=sha256(content).digest())
    machine.given(pb.Command(record_result=record))
    return json.loads(content)


def withdrawal(name: str = "Ann", question: str = "chair", **more: Any) -> pb.Command:
    return act("withdraw-candidate", name="board", question=question, withdrawn=name, **more)


def casting(given: str = "yes", question: str = "fee", **more: Any) -> pb.Command:
    return act("casting-vote", name="board", question=question, vote=given, **more)


# ------------------------------------------------------------------ the count's facts


def test_an_election_without_new_rules_keeps_its_fields() -> None:
    assert set(counted(holding(CHAIR))) == {"definition", "questions", "voted"}


def test_removing_absent_voters_does_not_produce_a_quorum() -> None:
    machine = holding(replace(FEE, quorum=HALF))
    machine.given(vote("ann", YES), unregister("cyn"), unregister("dan"))
    found = counted(machine)
    assert (found["electorate"], found["voted_weight"]) == ({"voters": 4, "weight": 4}, 1)
    assert found["questions"][0]["decision"] == "no-quorum"


def test_the_result_is_the_same_whenever_a_node_counts() -> None:
    machine = holding(replace(FEE, quorum=HALF))
    machine.given(vote("ann", YES), vote("bob", []))
    machine.read(END)
    at_the_close = result_in(machine.state)
    machine.given(register("eve"), unregister("ann"))
    machine.restart()
    assert result_in(machine.state) == at_the_close
    assert json.loads(at_the_close)["questions"][0]["decision"] == "adopted"


def test_each_question_has_its_own_weighting_also_when_voters_vote_again() -> None:
    town = SealedElection({"ada": 1, "flo": 3, "gil": 5})  # for its signed roll
    town.enroll()
    by_weight = replace(FEE, weighted=True)
    by_heads = replace(FEE, id="statutes", quorum=Quorum(Threshold(1, 2), "weight"))
    definition = define(by_weight, by_heads, groups=("members",), revote=True)
    town.given(draft(definition), announce(definition))
    town.given(vote("flo", NO, NO), vote("ada", NO, NO))
    town.restart()
    town.given(vote("flo", YES, YES))
    found = counted(town)
    assert [each["counts"] for each in found["questions"]] == [[3, 1, 0], [1, 1, 0]]
    assert (found["electorate"], found["voted_weight"]) == ({"voters": 3, "weight": 9}, 4)
    assert found["questions"][1]["quorum"]["weight"] == {"voted": 4, "needed": 5, "entitled": 9}


def test_a_course_client_votes_on_a_motion_by_name() -> None:
    machine = holding(FEE)
    machine.given(cast("ann", "Yes", election="board"), cast("bob", "Abstain", election="board"))
    assert counted(machine)["questions"][0]["counts"] == [1, 0, 1]


# ------------------------------------------------------------------ withdrawals


def test_preferences_move_up_on_ballots_from_before_and_after_a_withdrawal() -> None:
    machine = holding(ORDER)
    machine.given(vote("ann", [[0], [2]]), withdrawal("roof", "order"))
    machine.restart()
    machine.given(vote("bob", [[0], [2]]), vote("cyn", [[1]]), vote("dan", [[0]]))
    [found] = counted(machine)["questions"]
    assert (found["elected"], found["withdrawn"], found["void"]) == ([2], [0], 1)


def test_a_repeated_withdrawal_gets_its_first_answer_and_another_is_rejected() -> None:
    machine, first = holding(CHAIR), withdrawal()
    machine.given(first)
    assert machine.do(withdrawal()) is Outcome.ALREADY_WITHDRAWN
    machine.read(END)
    assert machine.do(first) is Outcome.ACCEPTED
    assert machine.do(withdrawal("Ben")) is Outcome.ELECTION_CLOSED


def test_a_withdrawal_that_one_clock_found_late_stays_late() -> None:
    machine, late = holding(CHAIR), withdrawal()
    assert machine.do(late, at_us=END) is Outcome.ELECTION_CLOSED
    assert machine.do(late, by="n2") is Outcome.ELECTION_CLOSED


def test_a_withdrawal_leaves_a_frozen_state_unchanged() -> None:
    machine = holding(CHAIR)
    frozen = machine.state.freeze()
    before = digest(frozen)
    machine.given(withdrawal())
    assert digest(frozen) == before != digest(machine.state)


@pytest.mark.parametrize(
    ("name", "question", "outcome"),
    [
        ("Ann", "treasurer", Outcome.QUESTION_NOT_FOUND),
        ("Zoe", "chair", Outcome.NOT_A_CANDIDATE),
        ("Cyn", "chair", Outcome.NOT_A_CANDIDATE),
        ("No", "fee", Outcome.NOT_A_CANDIDATE),
    ],
)
def test_withdrawal_must_name_a_candidate_of_a_question(
    name: str, question: str, outcome: Outcome
) -> None:
    machine = holding(replace(CHAIR, none_of_the_above="Cyn"), FEE)
    assert machine.do(withdrawal(name, question)) is outcome


def test_election_without_a_definition_takes_no_withdrawal_and_no_casting_vote() -> None:
    machine = Machine()
    machine.given(register("ann"), create("ann", "board"))
    assert machine.batch(withdrawal("yes", "1"), casting()) == [Outcome.NOT_BY_HAND] * 2


# ------------------------------------------------------------------ casting votes


def test_the_chair_decides_a_committed_tie_once_and_the_result_stays() -> None:
    machine, first = holding(FEE), casting("no")
    machine.given(vote("ann", YES), vote("bob", NO))
    assert machine.do(first) is Outcome.ELECTION_OPEN
    machine.read(END)
    assert machine.do(first) is Outcome.ELECTION_OPEN, "closed, and not counted"
    tied = counted(machine)
    machine.given(first)
    machine.restart()
    assert machine.batch(first, casting("yes")) == [Outcome.ACCEPTED, Outcome.CASTING_VOTE_GIVEN]
    assert machine.state.summary_of(machine.election("board")).casting_votes == {"fee": False}
    assert json.loads(result_in(machine.state)) == tied
    assert tied["questions"][0]["decision"] == "tied"


@pytest.mark.parametrize(
    ("motion", "votes"),
    [
        (FEE, [YES, YES, NO]),
        (FEE, []),
        (replace(FEE, casting_vote=False), [YES, NO]),
        (replace(FEE, quorum=Quorum(Threshold(3))), [YES, NO]),
    ],
)
def test_no_casting_vote_without_a_tie(motion: Question, votes: list[list[int]]) -> None:
    machine = holding(motion)
    machine.given(*map(vote, ("ann", "bob", "cyn"), votes))
    counted(machine)
    assert machine.do(casting()) is Outcome.NOT_TIED


def test_a_casting_vote_is_yes_or_no() -> None:
    assert holding(FEE).do(casting("abstain")) is Outcome.MALFORMED


# ------------------------------------------------------------------ sealed elections


def test_a_sealed_election_takes_each_action_at_its_time() -> None:
    town = SealedElection({"ada": 1, "bob": 1, "flo": 3}, questions=(CHAIR, FEE))
    town.begin()

    def withdraw(name: str) -> Outcome:
        withdrawn = town.about("withdraw-candidate", question="chair", withdrawn=name)
        return town.do(withdrawn, at_us=town.now_us)

    def decide() -> Outcome:
        return town.do(town.about("casting-vote", question="fee", vote="yes"), at_us=town.now_us)

    assert (withdraw("Ann"), withdraw("Zoe")) == (Outcome.ACCEPTED, Outcome.NOT_A_CANDIDATE)
    town.cast("flo", [0], [2])
    town.restart()
    assert town.election("Board 2027").voted == Headcount(1, 3)
    assert withdraw("Ann") is Outcome.ALREADY_WITHDRAWN
    town.cast("ada", [1], YES)
    town.cast("bob", [1], NO)
    town.wait(ENDS)
    assert (withdraw("Ben"), decide()) == (Outcome.ELECTION_CLOSED, Outcome.ELECTION_OPEN)
    town.close()
    for layer in (1, 2, 3):
        town.open(layer)
    town.count()
    assert (decide(), decide()) == (Outcome.ACCEPTED, Outcome.CASTING_VOTE_GIVEN)


# ------------------------------------------------------------------ older formats


def test_batch_of_an_older_format_rejects_decision_rules_and_changes_nothing() -> None:
    town = SealedElection(questions=(CHAIR, FEE))
    town.enroll()
    town.freeze()
    town.define()
    town.accept()
    described, motion, plain = define(description="Why"), define(FEE), define()
    town.given(draft(motion, "drafted"), draft(plain), announce(plain))
    commands = (
        draft(described, "described"),
        draft(motion, "motion"),
        announce(motion, "drafted"),
        withdrawal(),
        town.act("announce", town.announcement(), election=to_base64(town.definition.e)),
        town.about("withdraw-candidate", question="chair", withdrawn="Ann"),
    )
    before = digest(town.state)
    older = town.batch(*commands, casting(), version=DataFormat.V4)
    assert (set(older), digest(town.state)) == ({Outcome.MALFORMED}, before)
    assert set(town.batch(*commands)) == {Outcome.ACCEPTED}


def test_casting_vote_on_an_unknown_question_is_not_found() -> None:
    assert holding(FEE).do(casting(question="other")) is Outcome.QUESTION_NOT_FOUND


def test_from_format_7_a_tie_beside_an_uncounted_paper_takes_no_casting_vote() -> None:
    club, terms = Club(), define(FEE, codes="election", paper_s=WAIT_S)
    club.given(draft(terms), announcing(terms, club.state.roll_of(ID).log.head), mark(3))
    assert club.vote("ada", 0) is club.vote("bob", 1) is Outcome.ACCEPTED
    club.read(END + WAIT_S * SECOND)
    club.given(record_result(club.state))
    assert club.do(casting()) is Outcome.NOT_TIED
    assert club.batch(casting(), version=DataFormat.V6) == [Outcome.ACCEPTED]


def test_motion_without_a_casting_vote_takes_none_even_before_the_count() -> None:
    assert holding(replace(FEE, casting_vote=False)).do(casting()) is Outcome.NOT_TIED
