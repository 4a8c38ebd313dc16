"""Who votes when officers name the voters, as for a board. The member list is a stand-in."""

from datetime import UTC, datetime
from unittest.mock import Mock

import pytest

from quorate_client import LocalError, LoginId
from quorate_office import board_decisions
from quorate_office.organisation.mail_account import SettingError
from quorate_office.roll import named_voters
from quorate_office.roll.directory import Member
from quorate_office.roll.member_sets import MemberSet

ANN = Member("ann", "Ann Lee", "members", 1, 10**11, "ann@example.org", "", False, 1, True)
NAMESAKE = ANN._replace(login_id="ann 2", number=ANN.number + 1, email="")


@pytest.fixture
def directory(monkeypatch):
    directory = Mock()
    directory.get = {member.login_id: member for member in (ANN, NAMESAKE)}.get
    monkeypatch.setattr(named_voters, "Directory", Mock(return_value=directory))
    return directory


def test_member_who_is_named_in_two_ways_is_refused(directory):
    directory.similar.return_value = [ANN]
    with pytest.raises(LocalError, match="among the voters twice"):
        named_voters.resolve(Mock(), None, [LoginId("ann"), ANN.email])


def test_name_of_two_members_gives_neither_the_vote(directory):
    directory.similar.return_value = [ANN, NAMESAKE]
    with pytest.raises(LocalError, match="fits several members"):
        named_voters.resolve(Mock(), None, ["Ann Lee"])
    assert named_voters.resolve(Mock(), None, [LoginId("ann 2")]) == [NAMESAKE]


@pytest.mark.parametrize(
    ("members", "problem"),
    [([], "Board has no members"), ([ANN, NAMESAKE], "no usable e-mail address for Ann Lee")],
)
def test_decision_is_refused_unless_the_whole_board_can_be_asked(monkeypatch, members, problem):
    member_sets = Mock()
    member_sets.return_value.get.return_value = MemberSet("1", "Board", members)
    monkeypatch.setattr(board_decisions, "MemberSets", member_sets)
    monkeypatch.setattr(board_decisions, "require_mail", Mock())
    choices = board_decisions.Choices("1", "voting", datetime(2090, 1, 1, tzinfo=UTC))
    proposal = board_decisions.Proposal(wording="Buy a bell.", description="", choices=choices)
    with pytest.raises(SettingError, match=problem):
        board_decisions.plan_decision(Mock(), Mock(), proposal, "decision-1")
