"""The refusals that decide who gets on a ballot. The cluster and the member list are stand-ins."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, ActionResult, LocalError, NotFound
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_counting.questions import Question
from quorate_office.election_toml.attachments import Attachment
from quorate_office.elections import drafting
from quorate_office.nominating import answers, ballots, calls, filling, links, proposals
from quorate_office.nominating.answers import Answer
from quorate_office.nominating.ballots import Ballot
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominations.records import Call, Office, Records, Source, SourceKind
from quorate_office.roll.directory import Member
from quorate_office.store.database import Store
from quorate_proto.v1.election_pb2 import Election
from support.fakes.lookups import hold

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
BEN = Member("ben", "Ben", "members", 1, 10**11 + 1, "ben@example.org", "", False, 1, True)
BOARD = Definition("Board", (CHAIR,), ("members",), 2 * CALL.deadline_us)


@pytest.fixture
def read_call(tmp_path):
    """Return a function that reads the call at some time."""
    with Store(tmp_path) as store:
        with store.transaction():
            Records(store).put_call(CALL)

        def read(now=EARLIER, editable=("/q1",)):
            directory = Mock(store=store)
            directory.similar.return_value = []
            directory.get.side_effect = {"ann": ANN, "ben": BEN}.get
            directory.client.officer_name.return_value = "Otto"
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


def test_name_that_fits_nobody_is_refused():
    directory = Mock()
    directory.similar.return_value = []
    directory.search.return_value.members = []
    assert refusal_code(proposals.find_member, directory, "Ann") == "nominations-member-unknown"
    directory.search.return_value.members = [ANN]
    assert proposals.find_member(directory, "Ann") == ANN


def test_member_of_another_district_cannot_nominate_for_its_question(read_call):
    live = read_call()
    live.ballot = replace(live.ballot, question_groups={"/q1": ("north",)})
    assert refusal_code(proposals.propose, live, ANN, 0, None) == "nominations-not-entitled"
    assert proposals.propose(live, ANN._replace(group="north"), 0, None).state == "accepted"


def test_member_cannot_name_more_people_than_the_limit(read_call):
    live = read_call()
    for name in ("Cyn", "Dan", "Eve"):
        proposals.propose(live, ANN, 0, name)
    assert refusal_code(proposals.propose, live, ANN, 0, "Fay") == "nominations-too-many"
    assert proposals.propose(live, BEN, 0, "Fay").name == "Fay"


def test_nomination_without_a_name_is_refused(read_call):
    live = read_call()
    assert refusal_code(proposals.propose, live, ANN, 0, " ") == "name-missing"
    assert proposals.propose(live, ANN, 0, " Cyn ").name == "Cyn"


def test_proposal_cannot_be_taken_back_by_another_member_or_an_officer(read_call):
    live = read_call()
    proposals.propose(live, ANN, 0, "Cyn")
    proposals.take_back(live, BEN.login_id, 0, "Cyn")
    proposals.take_back(live, ANN.login_id, 0, "Cyn", by_officer=True)
    assert len(live.nominations()) == 1
    proposals.take_back(live, ANN.login_id, 0, "Cyn")
    assert live.nominations() == []


def test_unmatched_name_cannot_accept(read_call):
    live = read_call()
    nomination = proposals.propose(live, ANN, 0, "Cyn")
    acceptance = Answer(accepts=True, seen=str(nomination.changed_us), is_on_paper=True)
    assert refusal_code(answers.answer, live, nomination.id, acceptance) == "nominations-unmatched"
    proposals.match(live, nomination.id, "Cyn", "Cyn")
    answers.answer(live, nomination.id, acceptance)
    assert live.nomination(nomination.id).state == "accepted"


def test_statement_beyond_the_limit_is_refused(read_call):
    live = read_call()
    nomination = proposals.propose(live, ANN, 0, None)
    longest = "x" * answers.max_statement_bytes(live.ballot)
    fitting = Answer(accepts=True, seen=str(nomination.changed_us), statement=longest)
    too_long = fitting._replace(statement=longest + "x")
    code = refusal_code(answers.answer, live, nomination.id, too_long)
    assert code == "nominations-statement-long"
    answers.answer(live, nomination.id, fitting)
    assert live.nomination(nomination.id).statement == longest


def test_officer_cannot_refuse_a_nomination_without_a_reason(read_call):
    live = read_call()
    nomination = proposals.propose(live, ANN, 0, None)
    assert refusal_code(answers.refuse, live, nomination.id, " ") == "nominations-reason-missing"
    answers.refuse(live, nomination.id, "She joined too late.")
    assert live.nomination(nomination.id).is_out


def test_link_opens_nothing_for_another_member_or_after_a_corrected_address(read_call, monkeypatch):
    live = read_call()
    directory = live.directory
    monkeypatch.setattr(calls, "read_ballot", Mock(return_value=live.ballot))
    token = links.token_of(CALL, ANN)
    for member in (BEN, ANN._replace(email="lee@example.org")):
        directory.by_numbers.return_value = {member.number: member}
        with pytest.raises(NotFound, match="this link belongs to no call"):
            links.open_link(directory, token)
    directory.by_numbers.return_value = {ANN.number: ANN}
    _, member = links.open_link(directory, token)
    assert member == ANN


@pytest.mark.parametrize(
    ("wrong", "code"),
    [
        ({"portal": ""}, "nominations-no-portal"),
        ({"keys": ["/q2"]}, "nominations-no-question"),
        ({"deadline": EARLIER}, "nominations-deadline-passed"),
        ({"seconders": -1}, "nominations-seconders"),
        ({"seconders": calls.MAX_SECONDERS + 1}, "nominations-seconders"),
    ],
)
def test_call_with_a_wrong_setting_is_refused(read_call, monkeypatch, wrong, code):
    live = read_call()
    ballot = replace(live.ballot, takes_call=True)
    monkeypatch.setattr(calls, "read_ballot", Mock(return_value=ballot))
    source = Source(SourceKind.DRAFT, "council")
    right = {"keys": ["/q1"], "deadline": DEADLINE, "portal": "https://vote.example.org"}
    assert refusal_code(calls.make_call, live.directory, source, **right | wrong) == code
    calls.make_call(live.directory, source, **right)
    assert live.records.call(source).offices == CALL.offices


def test_announced_election_cannot_take_over_an_annulled_ones_nominations(read_call, monkeypatch):
    live = read_call()
    council = Source(SourceKind.DRAFT, "council")
    ballot_of = {CALL.source: replace(live.ballot, is_annulled=True), council: live.ballot}
    monkeypatch.setattr(calls, "read_ballot", lambda _, source, _election="": ballot_of[source])
    code = refusal_code(calls.take_over_call, live.directory, council, CALL.id)
    assert code == "nominations-too-late"
    ballot_of[council] = replace(live.ballot, takes_call=True)
    calls.take_over_call(live.directory, council, CALL.id)
    assert live.records.call(council).id == CALL.id


def test_nominations_of_an_election_that_stands_cannot_be_taken_over(read_call, monkeypatch):
    live = read_call()
    council = Source(SourceKind.DRAFT, "council")
    ballot_of = {CALL.source: live.ballot, council: replace(live.ballot, takes_call=True)}
    monkeypatch.setattr(calls, "read_ballot", lambda _, source, _election="": ballot_of[source])
    with pytest.raises(NotFound, match="no such call of an annulled election"):
        calls.take_over_call(live.directory, council, CALL.id)
    ballot_of[CALL.source] = replace(live.ballot, is_annulled=True)
    calls.take_over_call(live.directory, council, CALL.id)
    assert live.records.call(CALL.source) is None


def test_two_offices_cannot_share_a_question(read_call):
    live = read_call()
    with_auditor = CALL._replace(offices=(*CALL.offices, Office("/q2", "Auditor?")))
    live.change_call(lambda _: with_auditor)
    live = LiveCall(live.directory, with_auditor, live.ballot)
    assert refusal_code(calls.assign_question, live, 1, "/q1") == "nominations-question-taken"
    calls.assign_question(live, 1, "")
    assert live.records.call(CALL.source).offices[1].key == ""


def test_nominees_cannot_be_put_on_a_fixed_ballot(read_call):
    live = read_call()
    proposals.propose(live, ANN, 0, None)
    assert refusal_code(filling.put_on_ballot, live) == "nominations-ballot-fixed"
    save = Mock()
    live.ballot = replace(live.ballot, save=save)
    filling.put_on_ballot(live)
    changes, _ = save.call_args.args
    assert changes["/q1"].choices == ("A", "B", "Ann")


@pytest.mark.parametrize(
    ("outcome", "code"),
    [
        (ActionOutcome.DRAFT_CHANGED, "nominations-draft-changed"),
        (ActionOutcome.ACT_REFUSED, "nominations-draft-refused"),
    ],
)
def test_nominee_is_not_reported_as_on_a_draft_that_was_not_saved(
    read_call, monkeypatch, outcome, code
):
    directory = read_call().directory
    monkeypatch.setattr(drafting, "definition_of", Mock(return_value=BOARD))
    save_draft = Mock()
    monkeypatch.setattr(drafting, "save_draft", save_draft)
    live = LiveCall.read(directory, CALL.source)
    proposals.propose(live, ANN, 0, None)
    save_draft.return_value.act = ActionResult(outcome)
    assert refusal_code(filling.put_on_ballot, live) == code
    save_draft.return_value.act = ActionResult(ActionOutcome.DONE)
    filling.put_on_ballot(live)
    assert save_draft.call_args.kwargs["replaces"] == drafting.hash_of(BOARD)


def test_nominations_are_deleted_with_the_ballots(read_call):
    live = read_call()
    client = live.directory.client
    client.get_draft.side_effect = NotFound("no such draft")
    proposals.propose(live, ANN, 0, None)
    hold(client, Election(name="board"), definition=BOARD)
    assert calls.follow_ballot(live.directory, CALL).nominations()

    hold(client, Election(name="board", delete_time={}), definition=BOARD)
    assert ballots.read_ballot(live.directory, CALL.source) is None
    assert calls.follow_ballot(live.directory, CALL) is None
    assert live.nominations() == []
    with pytest.raises(NotFound, match="no such call"):
        LiveCall.read(live.directory, CALL.source)


def test_office_keeps_at_most_100_calls(read_call, monkeypatch):
    live = read_call()
    ballot = replace(live.ballot, takes_call=True)
    monkeypatch.setattr(calls, "read_ballot", Mock(return_value=ballot))
    with live.directory.store.transaction():
        for number in range(2, 100):
            source = Source(SourceKind.DRAFT, f"draft-{number}")
            live.records.put_call(live.call._replace(id=str(number), source=source))

    def make_call(name):
        source = Source(SourceKind.DRAFT, name)
        portal = "https://vote.example.org"
        calls.make_call(live.directory, source, keys=["/q1"], deadline=DEADLINE, portal=portal)

    make_call("last")
    assert refusal_code(make_call, "further") == "nominations-too-many-calls"
    assert len(live.records.calls()) == 100


def test_written_name_has_at_most_100_characters(read_call):
    live = read_call()
    assert refusal_code(proposals.propose, live, ANN, 0, "n" * 101) == "request-too-long"
    assert live.nominations() == []
    proposals.propose(live, ANN, 0, "n" * 100)
    assert len(live.nominations()) == 1


def test_reason_for_a_refusal_has_at_most_200_characters(read_call):
    live = read_call()
    nomination = proposals.propose(live, ANN, 0, None)
    assert refusal_code(answers.refuse, live, nomination.id, "r" * 201) == "request-too-long"
    answers.refuse(live, nomination.id, "r" * 200)
    assert live.nomination(nomination.id).reason == "r" * 200


def test_photo_beyond_the_room_of_a_call_is_refused_with_its_statement(read_call, monkeypatch):
    monkeypatch.setattr(answers, "MAX_CALL_PHOTO_BYTES", 10)
    monkeypatch.setattr(answers, "prepare_photo", lambda upload: Attachment(upload.hex(), upload))
    live = read_call()

    def send(member, photo):
        nomination = proposals.propose(live, member, 0, None)
        seen = str(nomination.changed_us)
        given = Answer(accepts=True, seen=seen, statement="Vote for me.", upload=photo)
        answers.answer(live, nomination.id, given)

    send(ANN, b"a" * 6)
    assert refusal_code(send, BEN, b"b" * 5) == "nominations-photos-full"
    assert sorted(nomination.statement for nomination in live.nominations()) == ["", "Vote for me."]
    send(BEN, b"b" * 4)
    assert live.records.photo_bytes(live.call) == 10
