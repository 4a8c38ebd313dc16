"""Instructions as a command line has them."""

from dataclasses import replace

import pytest

from quorate_cli.options.instructions import read_instructions
from quorate_client import LocalError, Meeting, MeetingState, MeetingVote, VoteState
from quorate_counting import Question
from quorate_counting.rules import Presence
from quorate_office.meetings.votes import motion
from quorate_record.meetings import MeetingTerms, VoteDraft

ROOF = motion("Repair the roof?")
COLOUR = Question.from_json(
    {"id": "colour", "text": "Which colour?", "method": "irv", "choices": ["Red", "Blue"]}
)
DRAFTS = (
    VoteDraft("Roof", (ROOF,)),
    VoteDraft("House", (ROOF, COLOUR)),
    VoteDraft("Caretaker", (ROOF,), secret=True),
    replace(VoteDraft("Directors", (COLOUR,)), in_advance=True),
)
VOTES = tuple(
    MeetingVote(f"agm-{number}", draft, VoteState.PREPARED)
    for number, draft in enumerate(DRAFTS, 1)
)
TERMS = MeetingTerms(bytes(16), "AGM", ("members",), max_proxies=1)
MEETING = Meeting("agm", TERMS, MeetingState.PLANNED, 0, Presence(), VOTES)


def test_each_entry_answers_the_next_question_of_its_vote():
    instructions = read_instructions(MEETING, ["1=No", "2=", "2=Blue > Red"])
    assert list(instructions["agm-1"].answers) == [(1,)]
    assert list(instructions["agm-2"].answers) == [None, ((1,), (0,))]


@pytest.mark.parametrize(
    ("entries", "problem"),
    [
        (["No"], "VOTE=ANSWER"),
        (["3=No"], "takes no instruction"),
        (["4=Red"], "takes no instruction"),
        (["1=No", "1=Yes"], "more instructions than questions"),
        (["1=/"], "is no answer"),
    ],
)
def test_an_unclear_instruction_is_refused(entries, problem):
    with pytest.raises(LocalError, match=problem):
        read_instructions(MEETING, entries)
