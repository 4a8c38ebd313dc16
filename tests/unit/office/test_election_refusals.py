"""The office's refusals about announced elections. The client is a mock with prepared answers."""

from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace
from unittest.mock import MagicMock, Mock

import pytest

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    ElectionDetails,
    ElectionState,
    GetResultsOutcome,
    LocalError,
    NotFound,
    Results,
    SealedStage,
    VoteState,
    WrittenElection,
)
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_counting.questions import MOTION_CHOICES, Question
from quorate_office import publishing
from quorate_office.elections import (
    corrections,
    decision_rules,
    deleting,
    drafting,
    manage,
    repeating,
)
from quorate_office.roll.members import MemberError
from quorate_office.votes.lookup import look_up
from quorate_proto.v1.election_pb2 import Election
from support import trust
from support.fakes.lookups import hold

CHAIR = Question("chair", "Who?", ("Ann", "Ben"), "plurality")
FEE = Question("fee", "Raise it?", MOTION_CHOICES, "motion", casting_vote=True)
AGM = Definition("AGM", (CHAIR, FEE), ("members",), 2_000_000_000_000_000)
SEALED = b"e" * 32


def client_with(definition=AGM, **fields):
    """Return a client whose cluster has the election "agm", with these fields."""
    election = Election(name="agm", **fields)
    client = Mock(spec=Client)
    client.get_election.return_value = election
    client.get_election_details.return_value = ElectionDetails(election, definition, None)
    client.find_set.return_value = None
    client.get_undecided.return_value = []
    client.list_meetings.return_value = []
    client.get_roll_log.return_value = []
    return client


def sealed_client(stage, outcome=b"{}"):
    client = client_with(sealed=SEALED)
    sealed = client.get_sealed_election.return_value
    sealed.stage = stage
    sealed.response = SimpleNamespace(outcome=outcome, waits_for="")
    return client


def on_agm(client):
    """Return the arguments of an action on "agm"."""
    return client, look_up(client, "agm")


def in_folder(client, folder):
    """Return the arguments of an action on "agm" that also takes a folder or a code list."""
    return client, folder, look_up(client, "agm")


def refusal_code(action, *arguments, **options):
    with pytest.raises(LocalError) as raised:
        action(*arguments, **options)
    return message_of(raised.value).code


@pytest.mark.parametrize(
    ("ballots", "sealed", "code"),
    [(0, b"", "vote-without-ballots"), (1, SEALED, "vote-too-few-ballots")],
)
def test_meetings_vote_that_would_have_no_result_is_not_closed(ballots, sealed, code):
    client = client_with(meeting="spring")
    client.get_meeting.return_value.vote.return_value = SimpleNamespace(
        name="agm", state=VoteState.OPEN, ballots=ballots, paper_marks=0, sealed=sealed
    )
    client.get_sealed_election.return_value.definition.small = "withhold"
    client.get_sealed_election.return_value.definition.min_cast = 3
    assert refusal_code(manage.close, *on_agm(client)) == code
    client.close_election.assert_not_called()


@pytest.mark.parametrize("action", [manage.publish, deleting.plan_deletion])
def test_election_that_awaits_paper_is_neither_published_nor_deleted(action):
    with pytest.raises(LocalError) as raised:
        action(*on_agm(client_with(paper={"awaited": True})))
    assert raised.value.outcome == "AWAITS_PAPER"


def test_ballots_of_an_open_election_are_not_deleted():
    client = client_with(state=ElectionState.OPEN.value)
    assert refusal_code(deleting.plan_deletion, *on_agm(client)) == "not-finished"


@pytest.mark.parametrize("reason", ["", "x" * 10_000], ids=["empty", "long"])
def test_annulment_needs_a_reason_within_the_limit(reason, tmp_path):
    assert (
        refusal_code(manage.annul, *in_folder(client_with(), tmp_path), reason) == "reason-invalid"
    )


def test_confirmed_result_cannot_be_annulled(tmp_path):
    client = sealed_client(SealedStage.FINAL)
    assert refusal_code(manage.annul, *in_folder(client, tmp_path), "Oops") == "already-confirmed"


def test_result_is_confirmed_only_once_it_is_counted_and_published(tmp_path):
    with pytest.raises(NotFound, match="nothing has to be confirmed"):
        manage.confirm(*in_folder(client_with(), tmp_path))
    uncounted = sealed_client(SealedStage.OPEN, outcome=b"")
    with pytest.raises(LocalError, match="no outcome yet: it is not over"):
        manage.confirm(*in_folder(uncounted, tmp_path))
    counted = sealed_client(SealedStage.COUNTED)
    assert refusal_code(manage.confirm, *in_folder(counted, tmp_path)) == "not-published"


def test_taken_name_is_refused():
    assert refusal_code(drafting.require_free_name, client_with(), "agm") == "election-name-taken"


@pytest.mark.parametrize(
    ("candidate", "question", "code"),
    [("Zed", None, "not-a-candidate"), ("Ann", "treasurer", "question-unknown")],
)
def test_only_a_candidate_on_the_ballot_can_withdraw(candidate, question, code):
    client = client_with()
    assert refusal_code(decision_rules.find_candidacies, client, "agm", candidate, question) == code


@pytest.mark.parametrize(
    ("question", "fields", "code"),
    [
        ("chair", {}, "no-casting-vote"),
        ("fee", {}, "tie-undecided"),
        ("fee", {"paper": {"missing": {}}}, "tie-uncounted"),
        ("fee", {"incomplete": True}, "tie-lost"),
    ],
)
def test_casting_vote_needs_the_rule_and_a_certain_tie(question, fields, code):
    client = client_with(**fields)
    client.get_undecided.return_value = ["fee"]
    assert refusal_code(decision_rules.give_casting_vote, client, "agm", question, yes=True) == code


def test_runoff_needs_a_result_that_calls_for_one(monkeypatch):
    ends = datetime(2040, 1, 1, tzinfo=UTC)
    decided = SimpleNamespace(counted=(), awaits_review=False)
    unreviewed = SimpleNamespace(name="agm", awaits_review=True)
    cases = ((None, "no-outcome"), (decided, "no-runoff"), (unreviewed, "awaits-write-ins"))
    for publication, code in cases:
        monkeypatch.setattr(decision_rules, "find_publication", Mock(return_value=publication))
        assert refusal_code(decision_rules.plan_runoff, client_with(), "agm", ends=ends) == code


def test_runoff_is_not_written_over_another_file(tmp_path):
    file = tmp_path / "runoff.toml"
    file.write_text("mine")
    client = client_with()
    hold(client)
    code = refusal_code(decision_rules.write_runoff, client, WrittenElection("agm", AGM), file)
    assert (code, file.read_text()) == ("runoff-file-taken", "mine")


@pytest.mark.parametrize(
    ("fields", "text", "code"),
    [({}, " ", "notice-invalid"), ({"sealed": SEALED}, "Hello", "notice-needs-electorate")],
)
def test_notice_needs_a_text_and_an_election_that_takes_one(fields, text, code):
    assert refusal_code(corrections.post_notice, *on_agm(client_with(**fields)), text) == code


@pytest.mark.parametrize("text", [" ", "é" * 251])
def test_remark_needs_a_text_within_the_limit(text):
    assert refusal_code(corrections.add_remark, *on_agm(client_with()), text) == "remark-invalid"


def test_remark_that_is_the_latest_one_is_not_sent_again():
    client = client_with(corrections={"remarks": [{"text": "Ann has declined."}]})
    assert corrections.add_remark(*on_agm(client), "Ann has\ndeclined.")
    client.add_remark.assert_not_called()


@pytest.fixture
def electorate(monkeypatch):
    """Stand in for the electorate of "agm", and for an empty member list."""
    rules = SimpleNamespace(groups=("members",), is_named=False, part_id=b"")
    electorate = Mock(is_meeting=False, rules=rules)
    electorate.entries.return_value = []
    directory = Mock(**{"get.return_value": None, "similar.return_value": []})
    directory.search.return_value.members = []
    electorate.directory = directory
    monkeypatch.setattr(corrections, "electorate_of", Mock(return_value=electorate))
    monkeypatch.setattr(corrections, "Directory", Mock(return_value=directory))
    return electorate


@pytest.mark.parametrize(
    ("fields", "code"), [({}, "no-electorate"), ({"delete_time": {}}, "electorate-deleted")]
)
def test_correction_needs_an_electorate(fields, code):
    assert (
        refusal_code(corrections.require_electorate, *in_folder(client_with(**fields), None))
        == code
    )


def test_correction_applies_only_to_a_name_that_fits_exactly_one_member(electorate):
    with pytest.raises(NotFound, match="the member list has no"):
        corrections.find_login(electorate, "Ann Lee")
    namesakes = [SimpleNamespace(login_id=login, voter=True) for login in ("ann1", "ann2")]
    electorate.directory.similar.return_value = namesakes
    with pytest.raises(LocalError, match="fits several members"):
        corrections.find_login(electorate, "Ann Lee")


@pytest.mark.parametrize(
    ("state", "may_add", "expected"),
    [
        (ElectionState.CLOSED, 5, corrections.voting_is_over()),
        (ElectionState.OPEN, 0, corrections.no_more_latecomers()),
    ],
    ids=["closed", "full"],
)
def test_new_member_is_not_listed_if_the_election_cannot_take_them(
    electorate, state, may_add, expected
):
    electorate.client = client_with(
        state=state.value, groups=["members"], corrections={"may_add": may_add}
    )
    code = refusal_code(
        corrections.admit, *in_folder(electorate.client, None), "Ann", new=corrections.NewMember()
    )
    assert code == message_of(expected).code


def test_new_member_needs_a_group_if_the_election_has_several(electorate):
    electorate.rules.groups = ("full", "youth")
    with pytest.raises(MemberError, match="choose their group"):
        corrections.admit(*in_folder(client_with(), None), "Ann", new=corrections.NewMember())


def test_open_election_is_not_held_again_after_a_restore(tmp_path):
    client = client_with(state=ElectionState.OPEN.value, restore={})
    assert refusal_code(repeating.hold_again, *in_folder(client, tmp_path)) == "repeat-not-due"


def test_repeat_that_the_nodes_refuse_is_reported(monkeypatch, tmp_path):
    client = client_with(replace(AGM, opens_us=AGM.ends_us - 1), restore={})
    client.cluster_clock.return_value = datetime(2030, 1, 1, tzinfo=UTC)
    arguments = in_folder(client, tmp_path)
    hold(client)
    client.get_draft.side_effect = NotFound("repeat-agm")
    client.put_draft.return_value = ActionResult(ActionOutcome.NAME_TAKEN)
    monkeypatch.setattr(repeating.MailQueue, "open", Mock(return_value=MagicMock()))
    assert refusal_code(repeating.hold_again, *arguments) == "repeat-refused"


def test_result_that_cannot_be_read_is_not_shown():
    details = client_with().get_election_details("agm")
    results = Mock(
        spec=Results, outcome=GetResultsOutcome.AVAILABLE, result=b"{}", casting_votes={}
    )
    with pytest.raises(LocalError, match="can't read the result"):
        publishing.read_publication("agm", results, details)


@pytest.mark.parametrize(
    ("audit", "message"),
    [
        (Mock(side_effect=ValueError("cut short")), "can't be read"),
        (Mock(return_value=(Mock(is_good=False), Mock())), "fails its audit"),
        (Mock(return_value=(Mock(is_good=True), Mock(outcome=None))), "not have the result yet"),
    ],
)
def test_ballots_are_exported_only_from_a_counted_record_that_passes(monkeypatch, audit, message):
    monkeypatch.setattr(publishing, "download_record", Mock(return_value=trust.record()))
    monkeypatch.setattr(publishing, "audit", audit)
    publication = SimpleNamespace(name="agm", counted=[(CHAIR, None)])
    with pytest.raises(LocalError, match=message):
        publishing.write_ballots(client_with(sealed=SEALED), publication, "chair", in_abif=True)
