"""The rules by which directors with a conflict of interest are left out of a decision."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from quorate_client import LocalError
from quorate_counting import Majority, Question, Quorum, Threshold
from quorate_counting.definition import Definition
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.rules import MORE_THAN_HALF, Recusal
from quorate_office.committees.recusals import divide, for_whole_committee, with_recusal
from quorate_office.election_toml import ElectionFileError, parse_draft_table
from quorate_office.letters.recusals import with_recusal_note
from quorate_office.organisation.mail_account import SettingError
from quorate_office.roll import left_out
from quorate_office.roll.directory import Member
from quorate_office.roll.member_sets import MemberSet

OF_ALL = Majority(MORE_THAN_HALF, "entitled")
CONSENT = Majority(Threshold(1, 1), "entitled")


def committee(logins, name="Board"):
    members = [Member(login, login.upper(), "", 1, 1, "", "", False, 1, True) for login in logins]
    return MemberSet(name, name, members)


def decision(majority=None, description=""):
    motion = Question("q1", "Buy it?", ("Yes", "No", "Abstain"), "motion", majority=majority)
    return Definition(
        "Buy it?", (motion,), (), 1, description=description, named_voters=True, roll_call=True
    )


@pytest.mark.parametrize(
    ("members", "logins", "reason", "field", "problem"),
    [
        ("abcdefg", "abcd", "Kin.", "left_out", "at most 3 of 7"),
        ("abcdef", "abc", "Kin.", "left_out", "at most 2 of 6"),
        ("ab", "a", "Kin.", "left_out", "at most 0 of 2"),
        ("abc", "abc", "Kin.", "left_out", "at most 1 of 3"),
        ("abc", "x", "Kin.", "left_out", "x is not in Board"),
        ("abc", "", "Kin.", "left_out", "nobody is left out"),
        ("abc", "a", "", "reason", "enter the reason"),
        ("abc", "a", "x" * 301, "reason", "at most 300 characters"),
    ],
)
def test_leaving_out_needs_a_minority_of_the_committee_and_a_reason(
    members, logins, reason, field, problem
):
    with pytest.raises(SettingError, match=problem) as refusal:
        divide(committee(members), set(logins), reason)
    assert refusal.value.field == field


@pytest.mark.parametrize(
    ("settings", "earlier_questions"),
    [
        ({"groups": ["members"]}, []),
        ({"voters": ["a"], "roll_call": True}, [{"text": "Sell it?", "method": "motion"}]),
    ],
)
def test_only_a_decisions_motion_can_state_a_recusal(settings, earlier_questions):
    motion = {"id": Recusal(5, 7).question_id, "text": "Buy it?", "method": "motion"}
    table = {"title": "Boat", "ends": "2040-01-01T00:00:00Z", "sealed": False, **settings}
    with pytest.raises(ElectionFileError, match="leaves directors out"):
        parse_draft_table(table | {"name": "boat", "questions": [*earlier_questions, motion]})


def test_three_of_seven_can_be_left_out():
    assert divide(committee("abcdefg"), set("abc"), "Kin.").recusal == Recusal(4, 7)
    assert divide(committee("abcdefg"), (), "").recusal is None


def test_majority_of_all_needs_as_many_votes_whoever_is_left_out():
    for size in range(3, 40):
        for voters in range(size // 2 + 1, size):
            signed = with_recusal(decision(OF_ALL), Recusal(voters, size)).questions[0].as_json()
            motion = Question.from_json(signed)
            assert motion.majority.threshold.needed(voters) == size // 2 + 1
            assert (
                f"more than half of the votes of all {size} directors" in describe_rules(motion)[0]
            )


def test_consent_is_not_worded_as_a_majority_where_both_need_all_voters():
    [motion] = with_recusal(decision(CONSENT), Recusal(2, 3)).questions
    assert "100% of the votes of the directors without a conflict" in describe_rules(motion)[0]


@pytest.mark.parametrize(
    "question_id", ["q1", "7-of-7-without-conflict", "3-of-7-without-conflict", "3-of-5-directors"]
)
def test_other_ids_state_no_recusal(question_id):
    assert Recusal.of(question_id) is None


@pytest.mark.parametrize("majority", [None, OF_ALL, CONSENT])
@pytest.mark.parametrize("description", ["", "One.\n\nTwo."])
def test_copy_is_the_decision_as_it_would_be_without_a_conflict(majority, description):
    recusal = Recusal(2, 3)
    noted = with_recusal_note(description, recusal, "Kin {0}.", str)
    assert noted.startswith("1 of the 3 directors is left out")
    opened = with_recusal(decision(majority, noted), recusal)
    assert for_whole_committee(opened) == decision(majority, description)


@pytest.fixture
def find_conflict(monkeypatch):
    def find(committees, definition, name=""):
        monkeypatch.setattr(left_out, "MemberSets", lambda _: Mock(all=lambda: committees))
        return left_out.find_conflict(Mock(), definition, {"a", "b"}, name)

    return find


def test_those_left_out_are_the_rest_of_the_one_committee_that_fits(find_conflict):
    definition = with_recusal(decision(), Recusal(2, 3))
    board = committee("abc")
    auditors = committee("abx", "Auditors")
    conflict = ("Board", board.members[2:])
    assert find_conflict([board, committee("abcd"), committee("axy")], definition) == conflict
    assert find_conflict([board, auditors], definition, "Board") == conflict
    for committees in ([board, auditors], [committee("abcd")], []):
        with pytest.raises(LocalError, match="ask for a new decision"):
            find_conflict(committees, definition)


def test_repeat_with_other_rules_does_not_open(find_conflict):
    definition = with_recusal(decision(), Recusal(2, 3))
    [motion] = definition.questions
    changes = [
        {"weighted": True},
        {"latecomers": None},
        {"roll_call": False},
        {"questions": (motion, replace(motion, id="q2"))},
        {"questions": (replace(motion, quorum=Quorum(MORE_THAN_HALF)),)},
    ]
    for change in changes:
        with pytest.raises(LocalError, match="ask for a new decision"):
            find_conflict([committee("abc")], replace(definition, **change))
