"""The refusals that keep marks and paper ballots right. The cluster is a stand-in."""

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, CastSealedBallotOutcome, LocalError, NotFound, Unknown
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_office.paper import Poll, counting, marking, typed
from quorate_office.store.database import Store
from quorate_office.votes.vote import Vote
from quorate_proto.signing.encoding import to_json
from quorate_proto.v1.election_pb2 import ELECTION_STATE_CLOSED, ELECTION_STATE_OPEN, Election
from quorate_proto.v1.office_pb2 import PaperMark
from quorate_record.offline_votes import Papers
from support.samples.paper_polls import asking, poll_of, read_sheet

BOARD = asking("board")
TELLERS = ("Cyn", "Dee")
ANN = marking.Person("ann", "Ann", "", "", member=1, number=1, weight=1)


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    with Store(tmp_path_factory.mktemp("paper")) as store:
        yield store


@pytest.fixture
def make_poll(store, request):
    """Return a function that makes a poll which awaits papers, with a mark of each weight."""

    def make(weights=(1, 1), *, roll_call=False):
        client = Mock()
        client.read_records.return_value.cluster_id = "cluster"
        client.count_papers.return_value = response(ActionOutcome.DONE)
        client.finish_paper.return_value = response(ActionOutcome.DONE)
        election = Election(name=request.node.name, state=ELECTION_STATE_CLOSED)
        election.paper.awaited = True
        definition = Definition(
            title="t", groups=("g",), questions=(BOARD,), ends_us=1, roll_call=roll_call
        )
        poll = Poll(
            client,
            SimpleNamespace(store=store, saving=nullcontext, get_all=lambda _: {}),
            Vote.of_election(election),
            definition,
        )
        marks = [
            PaperMark(number=number, member=number, weight=weight)
            for number, weight in enumerate(weights, 1)
        ]
        vars(poll).update(marks=marks, again=lambda: poll, secret=lambda: bytes(32))
        return poll

    return make


def response(outcome):
    return SimpleNamespace(outcome=outcome, refused_because="")


def papers(count=1, *, weight=1, member=0):
    return [Papers(to_json([[0]]), count, weight, member)]


def confirm_two_papers(poll):
    counting.confirm(poll, counting.summarize(poll, papers(2)), tellers=TELLERS)


def refusal_code(action, *arguments, **options):
    with pytest.raises(LocalError) as refusal:
        action(*arguments, **options)
    return message_of(refusal.value).code


def test_election_without_paper_is_no_poll():
    definition = Definition(title="t", groups=("g",), questions=(BOARD,), ends_us=1)
    client = Mock()
    client.get_election_details.return_value = Mock(election=Election(), definition=definition)
    assert refusal_code(Poll.of, client, None, "board") == "paper-not-allowed"


def test_papers_are_refused_while_online_voting_is_open(make_poll):
    poll = make_poll()
    poll.election.state = ELECTION_STATE_OPEN
    poll.election.paper.awaited = False
    assert refusal_code(counting.add, poll, b"id", papers()) == "paper-still-open"
    assert refusal_code(counting.summarize, poll) == "paper-still-open"
    assert refusal_code(counting.send, poll) == "paper-still-open"


@pytest.mark.parametrize(
    ("weights", "stack", "code"),
    [((1, 1), papers(3), "paper-too-many"), ((1, 5), papers(2, weight=5), "paper-too-many-of")],
)
def test_more_papers_than_marks_are_refused(make_poll, weights, stack, code):
    assert refusal_code(counting.add, make_poll(weights), b"id", stack) == code


@pytest.mark.parametrize("stack", [papers(member=9), papers(member=1) * 2, papers(2, member=1)])
def test_roll_call_takes_one_paper_of_each_marked_member(make_poll, stack):
    assert refusal_code(counting.add, make_poll(roll_call=True), b"id", stack) == "paper-member"


def test_file_of_papers_is_refused_beside_papers_typed_at_the_desk(make_poll):
    poll = make_poll()
    counting.add(poll, b"id", papers())
    assert refusal_code(counting.summarize, poll, papers()) == "paper-typed-at-desk"


def test_confirmed_count_takes_no_further_paper_or_mark(make_poll):
    poll = make_poll()
    confirm_two_papers(poll)
    assert refusal_code(counting.add, poll, b"id", papers()) == "paper-confirmed"
    assert refusal_code(counting.summarize, poll, papers()) == "paper-confirmed"
    assert refusal_code(marking.mark, poll, ANN, attempt=b"1") == "paper-confirmed"


@pytest.mark.parametrize("tellers", [(), ("Cyn",), ("Cyn", "cyn"), ("Cyn", ""), (*TELLERS, "Eve")])
def test_count_needs_two_different_tellers(make_poll, tellers):
    poll = make_poll()
    summary = counting.summarize(poll, papers(2))
    assert refusal_code(counting.confirm, poll, summary, tellers=tellers) == "paper-tellers"


def test_missing_papers_must_be_accepted(make_poll):
    poll = make_poll()
    summary = counting.summarize(poll, papers(1))
    assert refusal_code(counting.confirm, poll, summary, tellers=TELLERS) == "paper-missing"


def test_marks_must_be_compared_after_a_restore(make_poll):
    poll = make_poll()
    poll.register()
    poll.client.read_records.return_value.cluster_id = "restored"
    assert refusal_code(confirm_two_papers, poll) == "paper-compare"


def test_summary_from_before_a_change_is_not_confirmed(make_poll):
    poll = make_poll()
    counting.add(poll, b"id", papers(2))
    summary = counting.summarize(poll)
    counting.remove(poll, b"id")
    assert refusal_code(counting.confirm, poll, summary, tellers=TELLERS) == "paper-changed"


def test_finishing_needs_the_present_summary_and_the_tellers_statement(make_poll):
    poll = make_poll()
    counting.add(poll, b"id", papers(2))
    rest = {"tellers": TELLERS, "accepts_missing": False, "has_compared": False}
    outdated = counting.Confirmation(seen="0-earlier", is_sure=True, **rest)
    assert refusal_code(counting.finish, poll, outdated) == "paper-changed"
    unsure = counting.Confirmation(seen=counting.summarize(poll).seen, is_sure=False, **rest)
    with pytest.raises(counting.UnconfirmedError):
        counting.finish(poll, unsure)
    assert not counting.is_confirmed(poll)


def test_unconfirmed_count_is_not_sent(make_poll):
    assert refusal_code(counting.send, make_poll()) == "paper-changed"


@pytest.mark.parametrize(
    ("outcome", "code", "stays_confirmed"),
    [
        (ActionOutcome.LOG_FULL, "paper-refused", True),
        (ActionOutcome.PAPERS_DIFFER, "paper-overtaken", False),
    ],
)
def test_refused_stack_keeps_the_count_from_finishing(make_poll, outcome, code, stays_confirmed):
    poll = make_poll()
    confirm_two_papers(poll)
    poll.client.count_papers.return_value = response(outcome)
    assert refusal_code(counting.send, poll) == code
    assert counting.is_confirmed(poll) == stays_confirmed
    poll.client.finish_paper.assert_not_called()


def test_sealed_count_is_not_finished_until_every_paper_is_cast(make_poll, monkeypatch):
    plain_poll = make_poll()
    confirm_two_papers(plain_poll)
    poll = Poll(plain_poll.client, plain_poll.codes, plain_poll.vote, plain_poll.definition, Mock())
    vars(poll)["again"] = lambda: poll
    monkeypatch.setattr(counting, "CastSealedBallotRequest", Mock())
    monkeypatch.setattr(counting, "Envelope", Mock())
    cast = poll.client.cast_sealed_ballots

    cast.return_value = [Mock(outcome=CastSealedBallotOutcome.ACCEPTED, is_cast=False)]
    with pytest.raises(Unknown, match="too few nodes have signed"):
        counting.send(poll)
    cast.return_value = [Mock(outcome=CastSealedBallotOutcome.ELECTION_NOT_OPEN)]
    assert refusal_code(counting.send, poll) == "paper-refused"
    poll.client.finish_paper.assert_not_called()


def test_count_that_ends_without_its_papers_is_no_success(make_poll):
    poll = make_poll()
    confirm_two_papers(poll)
    poll.election.paper.awaited = False
    assert refusal_code(counting.send, poll) == "paper-too-late"


def test_nobody_is_marked_once_the_poll_is_over(make_poll):
    poll = make_poll()
    poll.election.paper.awaited = False
    assert refusal_code(marking.mark, poll, ANN, attempt=b"1") == "paper-over"


def test_member_without_a_ballot_is_not_marked(make_poll):
    poll = make_poll()
    marked = marking.mark(poll, ANN._replace(number=0), attempt=b"1")
    assert marked.outcome == ActionOutcome.NOT_ENTITLED
    poll.client.mark_paper.assert_not_called()


@pytest.mark.parametrize(
    ("outcome", "code"),
    [(ActionOutcome.ELECTION_CLOSED, "paper-over"), (ActionOutcome.LOG_FULL, "paper-refused")],
)
def test_mark_that_the_cluster_refuses_raises(make_poll, outcome, code):
    poll = make_poll()
    poll.client.mark_paper.return_value = response(outcome)
    assert refusal_code(marking.mark, poll, ANN, attempt=b"1") == code


def test_unknown_login_or_slip_of_another_election_finds_nobody(make_poll):
    poll = make_poll()
    poll.client.list_entries.return_value = []
    with pytest.raises(NotFound, match="is not among the voters"):
        marking.by_login(poll, "nobody")
    assert refusal_code(marking.scanned, poll, "quorate-slip:00000000:1") == "paper-scan-unknown"


@pytest.mark.parametrize("text", ["Nobody Known", "123-456"])
def test_text_that_is_no_name_and_no_slips_number_is_not_found(make_poll, monkeypatch, text):
    poll = make_poll()
    poll.client.list_entries.return_value = []
    monkeypatch.setattr(marking, "require_electorate", Mock())
    monkeypatch.setattr(marking, "find_login", Mock(side_effect=NotFound("no such voter")))
    with pytest.raises(NotFound, match="no such voter"):
        marking.find(poll, text)


def test_mark_with_a_key_of_another_folder_cannot_be_signed_for(make_poll):
    arguments = (make_poll(), bytes(32), 1, b"another key")
    assert refusal_code(marking.key_of, *arguments) == "paper-key-missing"


def test_paper_with_a_weight_that_no_mark_has_is_refused(make_poll):
    assert refusal_code(typed.read_weight, make_poll((1, 5)), "7") == "paper-weight"


def test_paper_with_too_many_crosses_is_refused():
    assert refusal_code(typed.read_answer, asking("board", seats=2), "1 2 3") == "paper-choices"


@pytest.mark.parametrize(
    ("questions", "code"),
    [
        ([asking("chair", "irv")], "paper-no-totals"),
        ([BOARD, asking("chair")], "paper-no-totals"),
        ([BOARD], "paper-all-zero"),
    ],
)
def test_totals_that_do_not_describe_papers_are_refused(questions, code):
    others = {"blank": 0, "spoilt": 0, "valid": 0, "weight": 1}
    assert refusal_code(typed.expand_totals, poll_of(questions, 1), [0, 0, 0], **others) == code


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        ("Eve\nFay\n", "has no header"),
        ("board\n", "has no papers"),
        ("board,member\nAnn,Cy\n", "other papers must have no names"),
        ("board,colour\nAnn,red\n", "is no question or choice"),
        ("board,count,count\nAnn,1,2\n", "is there twice"),
        ("No,board\n1,2.1\n", "looks like a decimal number"),
        ("board\nEve\n", "not on the ballot"),
    ],
)
def test_sheet_that_could_be_miscounted_is_refused(content, problem):
    with pytest.raises(LocalError, match=problem):
        read_sheet(poll_of([BOARD], 1), content.encode(), "file")
