"""A vote keeps its number, whatever the meeting adds."""

from dataclasses import replace
from itertools import count

from quorate_client import Meeting, MeetingState, MeetingVote, VoteState
from quorate_office.votes.agenda_numbers import (
    amended_number,
    amendment_name,
    new_vote_name,
    vote_numbers,
)

_clock = count(1)


def held(meeting, name, position):
    votes = list(meeting.votes)
    votes.insert(position - 1, MeetingVote(name, None, VoteState.OPEN, opened_us=next(_clock)))
    after = replace(meeting, votes=tuple(votes))
    assert vote_numbers(meeting).items() <= vote_numbers(after).items()
    return after


def inserted(meeting, position):
    act = next(_clock).to_bytes(3)
    after = held(meeting, name := new_vote_name(meeting, act, position), position)
    assert new_vote_name(after, act, position) == name  # the form is sent twice
    return after


def invited(*names):
    votes = tuple(MeetingVote(each, None, VoteState.PREPARED) for each in names)
    return Meeting("agm", None, MeetingState.OPEN, 0, None, votes)


def in_order(meeting):
    numbers = vote_numbers(meeting)
    return " ".join(numbers[each.name] for each in meeting.votes)


def test_inserted_votes_runoffs_and_repeats_get_letters():
    meeting = held(invited("agm-1", "agm-12345a", "agm-3"), "agm-12345a-runoff", 3)
    meeting = held(inserted(meeting, 4), "agm-12345a-runoff-repeat", 4)
    assert in_order(inserted(inserted(meeting, 7), 1)) == "0a 1 2 2a 2c 2b 3 4"


def test_agenda_letters_go_on_after_z():
    meeting = invited("agm-1", "show-of-hands")
    for position in range(2, 29):
        meeting = inserted(meeting, position)
    assert in_order(meeting).endswith("1z 1aa 2")


def test_amendment_has_the_number_of_its_motion_and_stands_before_it():
    meeting = invited("agm-1", "agm-2", "agm-3")
    first = amendment_name(meeting, b"one", "agm-2")
    meeting = held(meeting, first, 2)
    assert amendment_name(meeting, b"one", "agm-2") == first  # the form is sent twice
    meeting = held(meeting, f"{first}-repeat", 3)
    second = amendment_name(meeting, b"two", first)
    meeting = held(meeting, second, 2)
    assert in_order(meeting) == "1 2c 2a 2b 2 3"
    amended = [amended_number(meeting, vote.name) for vote in meeting.votes]
    assert amended == ["", "2a", "2", "2", "", ""]


def test_amendment_to_a_repeat_changes_no_other_number():
    meeting = held(invited("agm-1", "agm-2"), "agm-1-repeat", 2)
    meeting = held(meeting, amendment_name(meeting, b"one", "agm-1-repeat"), 2)
    assert in_order(meeting) == "1 1b 1a 2"
