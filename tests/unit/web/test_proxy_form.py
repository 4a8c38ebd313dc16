"""A proxy form with every kind of question, and an item without a vote before them."""

from dataclasses import replace
from datetime import UTC

import pytest

from quorate_client import Meeting, MeetingState, MeetingVote, VoteState
from quorate_counting import Question
from quorate_counting.rules import Presence
from quorate_office.letters.agenda import AgendaItem
from quorate_office.letters.mailing import LetterElection, Mailing
from quorate_office.letters.proxy_form import proxy_form, wording_digest
from quorate_office.meetings.proxy_requests import Request
from quorate_record.meetings import MeetingTerms, VoteDraft
from quorate_web.desk.fields import FormError
from quorate_web.desk.portal.proxy_form import ballot_fields, form_items, parse_request
from quorate_web.server.form import Form

METHODS = "plurality", "approval", "irv", "score"
QUESTIONS = ({"id": it, "text": it, "method": it, "choices": ["A", "B", "<C>"]} for it in METHODS)
DRAFT = VoteDraft("Board", tuple(map(Question.from_json, QUESTIONS)))
VOTE = MeetingVote("agm-1", DRAFT, VoteState.PREPARED)
TERMS = MeetingTerms(bytes(16), "AGM", ("members",), max_proxies=1)
MEETING = Meeting("agm", TERMS, MeetingState.PLANNED, 0, Presence(), (VOTE,))


def read(fields, meeting=MEETING):
    [item] = form_items(meeting, Request(1, "ada"), str)
    filled = {item.prefix + name: values for name, values in fields.items()}
    form = Form(filled | {"chair": ["yes"], "item": [item.prefix]})
    return parse_request(meeting, form).instructions


@pytest.mark.parametrize(
    "fields",
    [
        {"q0": ["2"], "q1": ["0", "2"], "q2.1": ["1"], "q2.0": ["2"], "q3.2": ["0"]},
        {"q0": [""]},
        {"q3.0": ["5"]},
    ],
)
def test_the_holder_gets_the_fields_that_the_member_filled_in(fields):
    assert ballot_fields(read(fields)[VOTE.name], VOTE) == fields
    assert not ballot_fields(read(fields | {"earlier": ["yes"]})[VOTE.name], VOTE)


def read_write_ins(fields, seats):
    question = {"id": "q", "text": "Who?", "method": "plurality", "choices": ["A", "B"]}
    draft = VoteDraft(
        "Board", (Question.from_json(question | {"seats": seats, "write_ins": True}),)
    )
    vote = replace(VOTE, draft=draft)
    instruction = read(fields, replace(MEETING, votes=(vote,))).get(vote.name)
    return None if instruction is None else ballot_fields(instruction, vote)


@pytest.mark.parametrize(
    ("seats", "fields"),
    [
        (1, {"q0": ["w"], "q0.w": ["Zoe"]}),
        (3, {"q0": ["1"], "q0.w": ["Yan", "Zoe"]}),
        (3, {"q0.w": ["Zoe"]}),
    ],
)
def test_the_holder_gets_the_names_that_the_member_wrote(seats, fields):
    assert read_write_ins(fields, seats) == fields


def test_no_instruction_is_refused_beside_a_written_name_but_not_beside_spaces():
    assert read_write_ins({"q0": ["none"], "q0.w": [" "]}, seats=1) is None
    with pytest.raises(FormError):
        read_write_ins({"q0": ["none"], "q0.w": ["Zoe"]}, seats=1)


def test_an_untouched_item_is_no_instruction():
    assert not read({"q0": ["none"], "q2.0": [""], "q3.0": [""]})


@pytest.mark.parametrize("fields", [{"q0": ["0", "1"]}, {"q2.0": ["2"]}, {"q3.0": ["x"]}])
def test_an_invalid_answer_is_refused(fields):
    with pytest.raises(FormError):
        read(fields)


def test_only_the_wording_counts_as_an_amendment():
    first, *others = DRAFT.questions
    reordered = replace(DRAFT, questions=(replace(first, choices=("B", "A", "<C>")), *others))
    assert wording_digest(replace(DRAFT, excluded=(7,), weighted=True)) == wording_digest(DRAFT)
    assert len({*map(wording_digest, (DRAFT, reordered, replace(DRAFT, description="Now")))}) == 3


def test_the_paper_grants_authority_for_a_dated_meeting_and_states_the_limit():
    terms = replace(TERMS, starts_us=1_900_000_000_000_000, max_proxies=3)
    mailing = Mailing("Club", "", (), zone=UTC, ballot=LetterElection.of_meeting("agm", terms))
    page = proxy_form(mailing, "en")
    assert "I authorise the person chosen above to represent me" in page
    assert "Date of the meeting: Sunday, 17 March 2030" in page
    assert "up to 3 proxies, and so may the chair" in page


def test_the_paper_says_that_a_written_name_uses_a_cross():
    question = Question("q", "Who?", ("A", "B"), "plurality", write_ins=True)
    agenda = (AgendaItem(VoteDraft("Chair", (question,)), number="1"),)
    about = replace(LetterElection.of_meeting("agm", TERMS), agenda=agenda)
    assert "counts like a cross" in proxy_form(Mailing("Club", "", (), ballot=about), "en")


def test_the_paper_has_the_votes_under_the_agendas_numbers():
    agenda = AgendaItem(VoteDraft("Report", ()), number="1"), AgendaItem(DRAFT, number="2")
    about = replace(LetterElection.of_meeting("agm", TERMS), agenda=agenda)
    page = proxy_form(Mailing("Club", "", (), ballot=about), "fr", "<Ada>")
    assert "Procuration" in page
    assert "<strong>2. " in page
    assert not [each for each in ("Report", "<Ada>", "<C>") if each in page]
