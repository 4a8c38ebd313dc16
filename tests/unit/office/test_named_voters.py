"""Who votes when officers name the voters, as for a board. The member list is a stand-in."""

from datetime import UTC, datetime
from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, ActionResult, LocalError, LoginId, NotFound
from quorate_common import sample_members
from quorate_common.data_format import LATEST_FORMAT, DataFormat
from quorate_office.committees import decisions
from quorate_office.committees.membership import Committees
from quorate_office.organisation.mail_account import SettingError
from quorate_office.roll import named_voters
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.directory import Member
from quorate_office.roll.member_sets import MemberSet
from quorate_office.store.database import Store
from quorate_proto.v1.election_pb2 import Election
from quorate_proto.v1.roll_pb2 import Voter

ANN = Member("ann", "Ann Lee", "members", 1, 10**11, "ann@example.org", "", False, 1, True)
NAMESAKE = ANN._replace(login_id="ann 2", number=ANN.number + 1, email="")
CHOICES = decisions.Choices("1", "voting", datetime(2090, 1, 1, tzinfo=UTC))
PROPOSAL = decisions.Proposal(wording="Buy a bell.", description="", choices=CHOICES)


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
    monkeypatch.setattr(decisions, "MemberSets", member_sets)
    monkeypatch.setattr(decisions, "require_mail", Mock())
    with pytest.raises(SettingError, match=problem):
        decisions.plan_decision(Mock(), Mock(), PROPOSAL, "decision-1")


def test_election_that_names_nobody_is_refused(directory):
    directory.similar.return_value = [ANN]
    with pytest.raises(LocalError, match="nobody is named as a voter"):
        named_voters.resolve(Mock(), None, [])
    assert named_voters.resolve(Mock(), None, ["Ann Lee"]) == [ANN]


@pytest.mark.parametrize("name", ["Anne Lee", LoginId("anne")])
def test_voter_who_is_no_member_is_refused_though_a_member_has_a_similar_name(directory, name):
    directory.similar.return_value = []
    directory.search.return_value.members = [ANN]
    with pytest.raises(LocalError, match="not on the member list; perhaps you mean"):
        named_voters.resolve(Mock(), None, [name])
    assert named_voters.resolve(Mock(), None, [LoginId("ann")]) == [ANN]


def test_draft_whose_voters_have_all_left_is_refused(directory, tmp_path):
    codes = codes_in(tmp_path)
    named_voters.keep(codes, "board", [ANN])
    assert named_voters.require_draft_voters(Mock(), codes, "board") == [ANN]
    directory.get = Mock(return_value=None)
    with pytest.raises(LocalError, match="the draft board has no voters"):
        named_voters.require_draft_voters(Mock(), codes, "board")


@pytest.mark.parametrize(
    "lookup", [NotFound("no such voter"), Voter(name="ANN")], ids=["left", "other spelling"]
)
def test_copy_of_an_election_is_refused_once_its_voters_have_left(lookup):
    client = Mock()
    client.get_election.return_value = Election(name="board", named_voters=True)
    client.list_entries.return_value = [Voter(name="ann")]
    client.get_voter.side_effect = [Voter(name="ann"), lookup]
    assert named_voters.require_election_voters(client, "board") == (LoginId("ann"),)
    with pytest.raises(LocalError, match="have left the member list"):
        named_voters.require_election_voters(client, "board")


@pytest.fixture
def member_sets(directory, tmp_path):
    """It has the empty set "Board"."""
    directory.head.data_format = LATEST_FORMAT
    directory.client.submit_action.return_value = ActionResult(ActionOutcome.DONE)
    directory.by_numbers = lambda numbers: dict.fromkeys(numbers, ANN)
    with Store(tmp_path) as store:
        directory.store = store
        member_sets = Committees(directory)
        member_sets.create("Board")
        yield member_sets


@pytest.mark.parametrize(
    "outsider",
    [None, NAMESAKE._replace(number=0), NAMESAKE._replace(group=sample_members.GROUP)],
    ids=["unknown", "unsigned", "sample"],
)
def test_set_takes_only_real_members_of_the_signed_roll(directory, member_sets, outsider):
    directory.get = {"ann": ANN, "outsider": outsider}.get
    [board] = member_sets.all()
    with pytest.raises(LocalError, match="outsider is not on the member list"):
        member_sets.add(board.id, ["ann", "outsider"])
    assert member_sets.get(board.id).members == []
    member_sets.add(board.id, ["ann"])
    assert member_sets.get(board.id).members == [ANN]


def test_deleted_set_cannot_be_chosen(member_sets):
    [board] = member_sets.all()
    assert member_sets.get(board.id) == board
    member_sets.delete(board.id)
    with pytest.raises(LocalError, match="this committee does not exist"):
        member_sets.get(board.id)


def test_change_that_the_audit_log_refuses_is_not_made(directory, member_sets):
    [board] = member_sets.all()
    directory.client.submit_action.return_value = ActionResult(ActionOutcome.LOG_FULL)
    with pytest.raises(LocalError, match="the audit log did not take this change"):
        member_sets.add(board.id, ["ann"])
    assert member_sets.get(board.id).members == []


def test_set_can_be_changed_before_an_upgrade_has_enabled_format_10(directory, member_sets):
    directory.head.data_format = DataFormat.V9
    directory.client.submit_action.side_effect = AssertionError("older nodes lack the action")
    assert member_sets.create("Auditors")


def test_two_sets_cannot_have_one_name(member_sets):
    set_id = member_sets.create("Auditors")
    with pytest.raises(LocalError, match="there is a committee named BOARD already"):
        member_sets.rename(set_id, "BOARD")
    member_sets.rename(set_id, "AUDITORS")
    assert member_sets.get(set_id).name == "AUDITORS"


@pytest.fixture
def make_plan(directory, member_sets):
    """Return a function that plans a decision of a board of one, with a working mail account."""
    [board] = member_sets.all()
    member_sets.add(board.id, ["ann"])
    client = directory.client
    client.cluster_clock.return_value = datetime(2089, 12, 1, tzinfo=UTC)
    client.get_election.side_effect = NotFound("no such election")
    client.get_draft.side_effect = NotFound("no such draft")
    client.find_set.return_value = None

    def plan(wording=PROPOSAL.wording, rule="voting", *, has_account=True, lacks_login=False):
        mailer = Mock()
        mailer.has_account.return_value = has_account
        mailer.lacks_login.return_value = lacks_login
        mailer.sign_in_problem.return_value = ""
        choices = CHOICES._replace(set_id=board.id, rule=rule)
        proposal = PROPOSAL._replace(wording=wording, choices=choices)
        return decisions.plan_decision(directory, mailer, proposal)

    return plan


@pytest.mark.parametrize(
    ("wrong", "problem"),
    [
        ({"has_account": False}, "set up the mail account first"),
        ({"lacks_login": True}, "cannot sign in to the mail account"),
        ({"wording": " "}, "enter the wording"),
        ({"rule": "most"}, "choose the rule"),
    ],
)
def test_decision_needs_mail_a_wording_and_a_rule(make_plan, wrong, problem):
    with pytest.raises(SettingError, match=problem):
        make_plan(**wrong)
    assert make_plan().member_set.members == [ANN]


def test_decision_that_is_open_is_not_opened_or_mailed_again(directory, make_plan, monkeypatch):
    create = Mock()
    monkeypatch.setattr(decisions.drafting, "create", create)
    plan = make_plan()
    repeat = decisions.open_decision(directory, plan._replace(is_opened=True))
    assert repeat.outcome == ActionOutcome.DONE
    assert not directory.store.query("SELECT 1 FROM mail_automatic")
    assert decisions.open_decision(directory, plan) is create.return_value
    assert directory.store.query("SELECT 1 FROM mail_automatic")
