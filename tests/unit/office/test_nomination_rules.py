"""The rules of nominations that need no cluster."""

import pytest

from quorate_client import LocalError
from quorate_counting.questions import AWAITED_CANDIDATES, Question
from quorate_office.nominating.links import token_of
from quorate_office.nominating.proposals import tidy_line
from quorate_office.nominations.checks import require_candidates
from quorate_office.nominations.offices import keyed_questions, locate_offices
from quorate_office.nominations.records import (
    Call,
    Nomination,
    Office,
    Proposal,
    Source,
    SourceKind,
)
from quorate_office.roll.directory import Member

OFFICES = (Office("/q1", "Chair?"), Office("/q2", "Treasurer?"))
CALL = Call("1", Source(SourceKind.DRAFT, "board"), "board", b"s" * 32, 0, 1, OFFICES)
ANN = Member("ann", "Ann", "members", 1, 10**11, "ann@example.org", "", False, 1, True)


def question(number, text, choices=("A", "B")):
    fields = {"id": f"q{number}", "text": text, "method": "plurality", "choices": choices}
    return Question.from_json(fields)


@pytest.mark.parametrize(
    ("logins", "seconders"),
    [
        (["ben"], []),
        (["ben", "ben"], []),
        (["ben", "ann"], []),
        (["ann", "ben"], ["ben"]),
        (["ben", "cyn", "ann", "cyn", "dan"], ["cyn", "dan"]),
    ],
)
def test_a_seconder_is_a_further_member_who_is_not_the_nominee(logins, seconders):
    proposals = tuple(Proposal(login, "Ann", login, time) for time, login in enumerate(logins))
    nomination = Nomination("1", 0, "ann", "Ann", "accepted", proposals=proposals)
    assert [proposal.login for proposal in nomination.seconds] == seconders
    assert nomination.is_ready(CALL) == bool(seconders)


@pytest.mark.parametrize(
    ("texts", "located"),
    [
        (["Chair?", "Treasurer?"], {0: "/q1", 1: "/q2"}),
        (["Treasurer?", "Chair?"], {0: "/q2", 1: "/q1"}),
        (["Who shall chair?", "Treasurer?"], {0: "/q1", 1: "/q2"}),
        (["Treasurer?"], {1: "/q1"}),
        (["Auditor?", "Chair?", "Treasurer?"], {0: "/q2", 1: "/q3"}),
    ],
)
def test_an_office_follows_its_text_before_its_position(texts, located):
    questions = [question(number, text) for number, text in enumerate(texts, 1)]
    assert locate_offices(CALL, keyed_questions(questions)) == located


def test_a_question_that_awaits_candidates_is_refused():
    with pytest.raises(LocalError, match="has no candidates yet"):
        require_candidates([question(1, "Chair?"), question(2, "Auditor?", [AWAITED_CANDIDATES])])


def test_a_token_changes_with_the_call_the_member_and_their_address():
    tokens = {
        token_of(CALL, ANN),
        token_of(CALL._replace(secret=b"t" * 32), ANN),
        token_of(CALL, ANN._replace(number=ANN.number + 1)),
        token_of(CALL, ANN._replace(email="other@example.org")),
    }
    assert len(tokens) == 4
    assert token_of(CALL._replace(deadline_us=5), ANN._replace(display_name="Anne")) in tokens
    assert "sss" not in repr(CALL)


def test_a_written_name_is_one_line_without_hidden_characters():
    assert tidy_line(" Ann\r\nBcc:\u202e  Lee\0", 20) == "Ann Bcc: Lee"
    with pytest.raises(LocalError, match="shorten this to 3 characters"):
        tidy_line("Anne", 3)
