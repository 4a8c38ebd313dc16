"""The refusals that decide who gets on a ballot. The cluster and the member list are stand-ins."""

from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import pytest

from quorate_client import LocalError
from quorate_common.messages import message_of
from quorate_counting.questions import Question
from quorate_office.nomination_records import Call, Office, Records, Source, SourceKind
from quorate_office.nominations import answers, proposals
from quorate_office.nominations.answers import Answer
from quorate_office.nominations.ballots import Ballot
from quorate_office.nominations.calls import LiveCall
from quorate_office.roll.directory import Member
from quorate_office.store.database import Store

DEADLINE = datetime(2030, 1, 1, tzinfo=UTC)
EARLIER = DEADLINE - timedelta(seconds=1)
CHAIR = Question("q1", "Chair?", ("A", "B"), "plurality")
CALL = Call(
    id="1",
    source=Source(SourceKind.DRAFT, "board"),
    election="board",
    secret=b"s" * 32,
    deadline_us=int(DEADLINE.timestamp()) * 1_000_000,
    seconders=0,
    offices=(Office("/q1", CHAIR.text),),
)
ANN = Member("ann", "Ann", "members", 1, 10**11, "ann@example.org", "", False, 1, True)


@pytest.fixture
def read_call(tmp_path):
    """Return a function that reads the call at some time."""
    with Store(tmp_path) as store:
        with store.transaction():
            Records(store).put_call(CALL)

        def read(now=EARLIER, editable=("/q1",)):
            directory = Mock(store=store)
            directory.client.cluster_clock.return_value = now
            ballot = Ballot(
                election="board",
                title="Board",
                questions={"/q1": CHAIR},
                groups=("members",),
                editable=editable,
            )
            return LiveCall(directory, CALL, ballot)

        yield read


def refusal_code(action, *arguments, **options):
    with pytest.raises(LocalError) as refusal:
        action(*arguments, **options)
    return message_of(refusal.value).code


def test_member_who_may_not_vote_cannot_nominate(read_call):
    live = read_call()
    guest = ANN._replace(group="guests")
    assert refusal_code(proposals.propose, live, guest, 0, None) == "nominations-not-entitled"
    assert live.nominations() == []


def test_from_the_deadline_on_only_an_officer_enters_nominations(read_call):
    live = read_call(DEADLINE)
    assert refusal_code(proposals.propose, live, ANN, 0, None) == "nominations-closed"
    assert proposals.propose(live, ANN, 0, None, is_on_paper=True).state == "accepted"


def test_officer_cannot_enter_an_answer_once_the_question_is_put_to_the_vote(read_call):
    nomination = proposals.propose(read_call(), ANN, 0, None)
    withdrawal = Answer(accepts=False, seen=str(nomination.changed_us), is_on_paper=True)
    live = read_call(editable=())
    assert refusal_code(answers.answer, live, nomination.id, withdrawal) == "nominations-over"


def test_refused_nominee_cannot_answer(read_call):
    live = read_call()
    nomination = proposals.propose(live, ANN, 0, None)
    answers.refuse(live, nomination.id, "She joined too late.")
    seen = str(live.nomination(nomination.id).changed_us)
    acceptance = Answer(accepts=True, seen=seen, statement="Vote for me.")
    assert refusal_code(answers.answer, live, nomination.id, acceptance) == "nominations-refused"


def test_form_from_before_a_withdrawal_does_not_undo_it(read_call):
    live = read_call()
    nomination = proposals.propose(live, ANN, 0, None)
    seen = str(nomination.changed_us)
    answers.answer(live, nomination.id, Answer(accepts=False, seen=seen))
    acceptance = Answer(accepts=True, seen=seen)
    assert refusal_code(answers.answer, live, nomination.id, acceptance) == "nominations-changed"
    assert live.nomination(nomination.id).state == "withdrawn"


def test_name_that_fits_two_members_finds_neither():
    directory = Mock()
    directory.similar.return_value = []
    directory.search.return_value.members = [ANN, ANN._replace(login_id="ann 2")]
    assert refusal_code(proposals.find_member, directory, "Ann") == "nominations-member-ambiguous"
