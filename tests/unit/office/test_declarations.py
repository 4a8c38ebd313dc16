"""Offices without a vote, and officers' steps. The cluster and the member list are stand-ins."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from unittest.mock import Mock

import pytest

from quorate_client import LocalError, NotFound, SealedTerms, WrittenElection
from quorate_common.messages import message_of
from quorate_counting.definition import Definition
from quorate_counting.publishing.desk_facts import Declaration, DeskFacts
from quorate_counting.publishing.parts import Phrasing
from quorate_counting.publishing.report import report
from quorate_counting.questions import AWAITED_CANDIDATES, MAX_TEXT_BYTES, Question
from quorate_office.elections import repeating
from quorate_office.letters.outcomes import lay_out
from quorate_office.nominating import answers, calls, declaring, filling, proposals
from quorate_office.nominating.ballots import Ballot
from quorate_office.nominating.calls import LiveCall
from quorate_office.nominating.notices import Ending, news_by_login
from quorate_office.nominating.several_questions import find_in_several
from quorate_office.nominations import checks, declarations
from quorate_office.nominations.offices import districts_of, keyed_questions
from quorate_office.nominations.records import (
    Call,
    Office,
    Records,
    Source,
    SourceKind,
    StepKind,
    forget_call,
)
from quorate_office.roll.directory import Member
from quorate_office.store.database import Store
from quorate_record.meetings import VoteDraft

DEADLINE = datetime(2030, 1, 1, tzinfo=UTC)
EARLIER = DEADLINE - timedelta(hours=1)
CHAIR = Question("q1", "Chair?", ("Al Ash", "Bo Bay"), "plurality")
TREASURER = Question("q2", "Treasurer?", (AWAITED_CANDIDATES,), "plurality")
HOST = Question("q3", "Host?", ("Cy Cox", "Di Day"), "plurality")
SOURCE = Source(SourceKind.DRAFT, "board")
DEADLINE_US = int(DEADLINE.timestamp()) * 1_000_000
OFFICES = (Office("/q1", CHAIR.text), Office("/q2", TREASURER.text))
CALL = Call("1", SOURCE, "board", b"s" * 32, DEADLINE_US, 0, OFFICES)
ANN = Member("ann", "Ann Archer", "north", 1, 10**11, "ann@example.org", "", False, 1, True)
BEN = Member("ben", "Ben Bold", "south", 1, 10**11 + 1, "ben@example.org", "", False, 1, True)
BOTH = ("north", "south")


def draft_of(*questions, groups=BOTH, description=""):
    definition = Definition("Board", questions, groups, 2 * DEADLINE_US, description=description)
    return WrittenElection("board", definition)


def set_of(*parts):
    questions = [question for part in parts for question in part.definition.questions]
    return replace(draft_of(*questions), parts=parts)


class Club:
    """A call for the chair and the treasurer. The treasurer's office has the index 1."""

    def __init__(self, store):
        self.records = Records(store)
        self.folder = store.folder
        self.draft = draft_of(CHAIR, TREASURER)
        self.now = DEADLINE
        self.members = {"ann": ANN, "ben": BEN}
        self.directory = Mock(store=store, get=self.members.get)
        self.directory.search.return_value.members = [ANN, BEN]
        self.directory.similar.return_value = []
        self.client = self.directory.client
        self.client.officer_name.return_value = "Otto"
        self.client.cluster_clock.side_effect = lambda: self.now
        self.client.get_voter.side_effect = self._get_voter
        with store.transaction():
            self.records.put_call(CALL)

    def _get_voter(self, login):
        if login not in self.members:
            raise NotFound("no such voter")
        return self.members[login]

    def live(self, **changes):
        questions = keyed_questions(self.draft.definition.questions)
        ballot = Ballot(
            election="board",
            title="Board",
            questions=questions,
            groups=BOTH,
            editable=set(questions),
            question_groups=districts_of(self.draft),
            save=Mock(),
            ends_us=2 * DEADLINE_US,
        )
        return LiveCall(self.directory, self.records.call(SOURCE), replace(ballot, **changes))

    def stand(self, member, office=1):
        return proposals.propose(self.live(), member, office, None, is_on_paper=True)

    def enter_answer(self, nomination, **answer):
        seen = str(self.live().nomination(nomination.id).changed_us)
        given = answers.Answer(seen=seen, is_on_paper=True, **answer)
        answers.answer(self.live(), nomination.id, given)

    def declare(self, *names, office=1, language="en"):
        declaring.declare(self.live(), office, declaring.digest_slate(list(names)), language)

    def opening(self):
        return declarations.plan_opening(self.folder, SOURCE, self.draft)

    def warnings(self):
        warnings = checks.draft_warnings(self.client, self.folder, SOURCE, self.opening().written)
        return [warning.code for warning in warnings]

    def open(self):
        checks.require_nominees(self.client, self.folder, SOURCE, self.opening().written)


@pytest.fixture
def club(tmp_path):
    with Store(tmp_path) as store:
        yield Club(store)


def refusal_code(action, *arguments):
    with pytest.raises(LocalError) as refusal:
        action(*arguments)
    return message_of(refusal.value).code


def test_election_opens_without_a_declared_question_and_states_the_declaration(club):
    club.draft = draft_of(CHAIR, TREASURER, description="Please vote.")
    club.stand(ANN)
    answers.refuse(club.live(), club.stand(BEN).id, "Too new.")
    club.declare("Ann Archer")
    definition = club.opening().written.definition
    assert definition.questions == (CHAIR,)
    assert definition.description == (
        "Please vote.\n\n**◆ Declared without a vote.**\n"
        "- Treasurer? \N{EN DASH} Elected unopposed: Ann Archer. Nominees refused: 1. Withdrawn: 0."
    )
    assert club.warnings() == []
    assert declarations.without_declarations(definition.description) == "Please vote."


def test_declaration_is_dropped_from_a_description_in_any_language(club):
    club.declare(language="pl")
    description = club.opening().written.definition.description
    assert "Treasurer?" in description
    assert declarations.without_declarations(description) == ""


def test_office_cannot_be_declared_before_nominations_close(club):
    club.now = EARLIER
    assert refusal_code(club.declare) == "declaration-too-early"


def test_contested_office_cannot_be_declared(club):
    club.stand(ANN)
    club.stand(BEN)
    assert refusal_code(club.declare, "Ann Archer", "Ben Bold") == "declaration-contested"


def test_office_with_a_pending_nominee_cannot_be_declared(club):
    proposals.propose(club.live(), ANN, 1, "Zed Zorn", is_on_paper=True)
    assert refusal_code(club.declare) == "declaration-pending"


@pytest.mark.parametrize("alternative", [{"write_ins": True}, {"none_of_the_above": "Nobody"}])
def test_office_with_write_ins_or_none_of_the_above_cannot_be_declared(club, alternative):
    club.draft = draft_of(CHAIR, Question.from_json(TREASURER.as_json() | alternative))
    assert refusal_code(club.declare) == "declaration-has-alternative"


def test_candidate_who_was_entered_by_hand_and_has_withdrawn_is_not_declared_elected(club):
    club.draft = draft_of(CHAIR, replace(TREASURER, choices=("Ann Archer",)))
    club.enter_answer(club.stand(ANN), accepts=False)
    assert refusal_code(club.declare, "Ann Archer") == "declaration-entered-by-hand"


def test_office_is_not_left_vacant_over_a_nominee_whom_the_officer_has_not_seen(club):
    club.stand(ANN)
    assert refusal_code(club.declare) == "declaration-unseen"


def test_nothing_is_declared_or_taken_back_after_the_opening(club):
    club.declare()
    opened = club.live(editable=(), save=None, is_settled=True)
    assert refusal_code(declaring.take_back, opened, 1) == "nominations-ballot-fixed"
    assert refusal_code(declaring.declare, opened, 0, "", "en") == "nominations-over"


def test_file_that_was_opened_meanwhile_takes_no_declaration(club, monkeypatch):
    live = club.live()
    live.call = CALL._replace(source=Source(SourceKind.FILE, "board.toml"))
    monkeypatch.setattr(declaring, "require_ballot", Mock(return_value=Mock(save=None)))
    seen = declaring.digest_slate([])
    assert refusal_code(declaring.declare, live, 1, seen, "en") == "nominations-ballot-fixed"
    assert not club.records.declared(CALL)


def test_declared_office_takes_no_nomination_until_it_is_taken_back(club):
    club.declare()
    assert refusal_code(club.stand, ANN) == "nominations-declared"
    declaring.take_back(club.live(), 1)
    club.stand(ANN)
    assert club.opening() == (club.draft, [])


def test_nominations_are_not_reopened_while_an_office_is_declared(club):
    club.declare()
    later = DEADLINE + timedelta(days=1)
    assert refusal_code(calls.change_call, club.live(), later, 0) == "nominations-some-declared"


def test_question_that_changes_after_its_declaration_keeps_the_election_shut(club):
    club.declare()
    club.draft = draft_of(CHAIR, replace(TREASURER, choices=("Hal Hand",)))
    assert refusal_code(club.open) == "declaration-outdated"
    assert declaring.outdated_offices(club.live(), []) == [1]


def test_winner_who_leaves_after_the_declaration_keeps_the_election_shut(club):
    club.stand(ANN)
    club.declare("Ann Archer")
    del club.members["ann"]
    assert refusal_code(club.open) == "declaration-outdated"


def test_declaration_holds_if_its_question_is_removed_from_the_draft(club):
    club.declare()
    club.draft = draft_of(CHAIR)
    assert "Vacant" in club.opening().written.definition.description
    assert club.warnings() == []


def test_declared_question_that_is_still_on_a_ballot_is_refused(club):
    club.declare()
    arguments = (club.client, club.folder, SOURCE, club.draft)
    assert refusal_code(checks.require_nominees, *arguments) == "declaration-on-ballot"


def test_without_a_contest_nothing_opens_and_the_declaration_is_mailed(club):
    club.draft = draft_of(TREASURER)
    assert refusal_code(declaring.mail_declarations, club.live()) == "declaration-incomplete"
    club.declare()
    assert refusal_code(club.open) == "nothing-contested"
    assert Ending(club.live()).readers() == []
    declaring.mail_declarations(club.live())
    assert Ending(club.live()).readers() == [ANN, BEN]
    club.now += timedelta(days=15)
    assert Ending(club.live()).readers() == []


def test_office_for_everybody_keeps_its_groups_if_only_one_district_votes(club):
    club.draft = set_of(draft_of(CHAIR, groups=("north",)), draft_of(TREASURER))
    club.declare()
    [outcome] = club.opening().outcomes
    assert outcome.declaration.groups == BOTH


@pytest.mark.parametrize("treasurers_groups", [BOTH, ("south",)])
@pytest.mark.parametrize("chairs_groups", [BOTH, ("north",)])
def test_copy_has_a_declared_question_for_its_groups(club, chairs_groups, treasurers_groups):
    if chairs_groups == treasurers_groups:
        club.draft = draft_of(CHAIR, TREASURER, HOST)
    else:
        contested = draft_of(CHAIR, HOST, groups=chairs_groups)
        club.draft = set_of(contested, draft_of(TREASURER, groups=treasurers_groups))
    club.declare()
    written, [outcome] = club.opening()
    ballots = [part.definition for part in written.parts or [written]]
    copied = declarations.with_declared_questions(ballots, [outcome.declaration])
    drafted = [part.definition for part in club.draft.parts or [club.draft]]
    assert {part.groups: part.questions for part in copied} == {
        part.groups: part.questions for part in drafted
    }


def test_copied_question_has_one_vote_each_like_the_rest_of_a_secret_ballot(club):
    club.declare()
    [outcome] = club.opening().outcomes
    ballot = draft_of(replace(CHAIR, weighted=False)).definition
    [copied] = declarations.with_declared_questions([ballot], [outcome.declaration])
    assert [question.weighted for question in copied.questions] == [False, False]


def test_copied_question_gets_a_free_id_if_another_has_taken_its_own(club):
    club.declare()
    [outcome] = club.opening().outcomes
    ballot = draft_of(CHAIR, replace(HOST, id=TREASURER.id)).definition
    [copied] = declarations.with_declared_questions([ballot], [outcome.declaration])
    assert [question.id for question in copied.questions] == ["q1", "q2", "q3"]


@pytest.mark.parametrize("is_annulled", [True, False])
def test_repeat_takes_over_the_declarations_of_an_annulled_election(club, monkeypatch, is_annulled):
    club.declare()
    first = Mock(is_annulled=is_annulled, identity=b"first")
    first.name = "board"
    monkeypatch.setattr(repeating, "look_up", Mock(return_value=first))
    monkeypatch.setattr(repeating, "_draft_repeat", Mock(return_value=repeating.Repeat("again")))
    repeating.hold_again(club.client, club.folder, Mock(with_siblings=first))
    source = Source(SourceKind.DRAFT, "again")
    opening = declarations.plan_opening(club.folder, source, draft_of(CHAIR))
    declared = [outcome.declaration.text for outcome in opening.outcomes]
    assert declared == ([TREASURER.text] if is_annulled else [])


def test_office_for_everybody_keeps_its_groups_in_the_repeat_of_one_district(club, monkeypatch):
    north = draft_of(CHAIR, groups=("north",))
    club.draft = set_of(north, draft_of(TREASURER))
    club.declare()
    declarations.keep_outcomes(club.folder, club.opening(), b"first")
    first = Mock(is_annulled=True, identity=b"first")
    first.name = "board"
    monkeypatch.setattr(repeating, "look_up", Mock(return_value=first))
    monkeypatch.setattr(repeating, "_draft_repeat", Mock(return_value=repeating.Repeat("again")))
    repeating.hold_again(club.client, club.folder, Mock(with_siblings=first))
    opening = declarations.plan_opening(club.folder, Source(SourceKind.DRAFT, "again"), north)
    [outcome] = opening.outcomes
    assert tuple(outcome.declaration.groups) == BOTH


def test_district_without_a_ballot_is_told_by_mail(club):
    north = draft_of(CHAIR, groups=("north",))
    club.draft = set_of(north, draft_of(TREASURER, groups=("south",)))
    club.declare()
    opening = club.opening()
    assert opening.written.parts == (north,)
    declarations.keep_outcomes(club.folder, opening, b"this")
    assert Ending(club.live(is_settled=True, identity=b"this")).readers() == [BEN]
    assert Ending(club.live(is_settled=True, identity=b"a namesake")).readers() == []


def test_only_secret_ballot_that_is_left_of_a_set_is_no_set(club):
    parts = set_of(draft_of(CHAIR, groups=("north",)), draft_of(TREASURER, groups=("south",)))
    club.draft = replace(parts, sealed=SealedTerms.held_by_officer())
    club.declare()
    written = club.opening().written
    assert (written.is_set, written.definition.groups) == (False, ("north",))


def test_district_with_only_the_common_ballot_reads_its_declaration_there(club):
    north = draft_of(HOST, groups=("north",))
    club.draft = set_of(draft_of(CHAIR), draft_of(TREASURER, groups=("south",)), north)
    club.declare()
    opening = club.opening()
    common, other = opening.written.parts
    assert "Treasurer? (south)" in common.definition.description
    assert other == north
    assert opening.outcomes[0].untold_groups == []


def test_declaration_that_does_not_fit_the_description_is_mailed(club):
    club.draft = draft_of(CHAIR, TREASURER, description="x" * MAX_TEXT_BYTES)
    club.declare()
    opening = club.opening()
    assert opening.written.definition.description == "x" * MAX_TEXT_BYTES
    assert opening.outcomes[0].untold_groups == list(BOTH)


@pytest.mark.parametrize("has_result", [True, False])
def test_declarations_outlast_their_call_only_with_a_result(club, has_result):
    club.declare()
    declarations.keep_outcomes(club.folder, club.opening(), b"this")
    forget_call(club.folder, SOURCE, has_result=has_result)
    assert bool(club.records.outcomes("board", b"this")) == has_result


def test_result_mail_lists_declared_offices_and_who_holds_two():
    declared = [
        Declaration("Chair?", ["Ann Archer"]),
        Declaration("Board?", ["Ann Archer"], seats=3, withdrawn=1, declined=2),
        Declaration("Host?", [], groups=["south"]),
    ]
    phrasing = Phrasing(name=str)
    shown = report("Board", [], phrasing, DeskFacts(declarations=declared))
    chair, board, host, several, *_ = lay_out(shown, phrasing.gettext)
    assert chair.lead == "Elected unopposed: Ann Archer"
    figures = "Vacant seats: 2. Nominees refused: 0. Withdrawn: 1. Declined to stand: 2."
    assert board.lines == [f"Declared without a vote. {figures}"]
    assert (host.heading, host.lead) == ("south: Host?", "Vacant")
    assert several.heading.startswith("Ann Archer has won more than one office")


def test_person_in_several_questions_is_pointed_out_also_once_declared(club):
    club.draft = draft_of(replace(CHAIR, choices=("Al Ash", "Ann Archer")), TREASURER)
    club.stand(ANN)
    live = club.live()
    assert find_in_several(live, live.nominations()) == {"Ann Archer": ["Chair?", "Treasurer?"]}
    club.declare("Ann Archer")
    assert club.warnings() == ["declared-and-standing"]
    club.open()


def test_two_members_with_one_name_are_not_taken_for_one_person(club):
    club.members["ben"] = BEN._replace(display_name=ANN.display_name)
    club.stand(ANN, office=0)
    club.stand(club.members["ben"])
    live = club.live()
    assert find_in_several(live, live.nominations()) == {}


@pytest.mark.parametrize("ann_now", [{"ann": ANN._replace(group="guests")}, {}])
def test_nominee_who_may_not_vote_stands_only_once_confirmed(club, ann_now):
    club.draft = draft_of(CHAIR, replace(TREASURER, choices=("Hal Hand",)))
    nomination = club.stand(ANN)
    del club.members["ann"]
    club.members.update(ann_now)

    def candidates():
        live = club.live()
        return filling.plan_slate(live, 1, live.judged_nominations()).names

    assert candidates() == ["Hal Hand"]
    assert refusal_code(club.open) == "nominee-unconfirmed"
    answers.confirm(club.live(), nomination.id)
    assert candidates() == ["Hal Hand", "Ann Archer"]


def test_each_entry_in_a_nominees_name_is_news_and_names_the_officer(club):
    nomination = club.stand(ANN)
    news_ids = {news_by_login(club.live())["ann"][0].id}
    for answer in ({"accepts": True, "statement": "New words"}, {"accepts": False}):
        club.enter_answer(nomination, **answer)
        news_ids.add(news_by_login(club.live())["ann"][0].id)
    assert len(news_ids) == 3
    steps = [(step.kind, step.officer) for step in club.records.steps(CALL)]
    assert steps[1:] == [(StepKind.EDITED, "Otto"), (StepKind.WITHDRAWN, "Otto")]


def test_early_close_keeps_the_first_deadline_and_must_be_told(club):
    club.now = EARLIER
    assert not Ending(club.live()).is_early
    calls.close_call(club.live())
    [step] = club.records.steps(CALL)
    assert (step.kind, step.deadline_us) == (StepKind.CLOSED, DEADLINE_US)
    assert Ending(club.live()).is_early


def test_question_returns_to_a_meetings_vote_although_another_has_taken_its_id():
    former = VoteDraft("Board", (CHAIR, TREASURER))
    declared = Mock(key="agm-1/q1", former_vote=former.written.decode())
    edited = replace(former, questions=(replace(TREASURER, id="q1"),))
    draft = declarations.with_question(edited, declared)
    assert [question.text for question in draft.questions] == [CHAIR.text, TREASURER.text]
    assert len({question.id for question in draft.questions}) == 2
