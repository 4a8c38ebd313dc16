"""Each rule of `audit.paper`, on a stored record with one thing changed."""

from dataclasses import replace

import pytest

from quorate_record.audit.actions import ElectionHistory
from quorate_record.audit.paper import paper_problems
from quorate_record.audit.reader import Record

UNFINISHED = ElectionHistory(ends_us=0, opening_days=0)


@pytest.fixture(scope="module")
def record(audited_record) -> Record:
    return audited_record("version-4-paper-meeting")


@pytest.fixture(scope="module")
def number(record: Record) -> int:
    """Return a number that is marked for paper."""
    return next(iter(record.marks))


def test_mark_of_a_number_that_is_not_in_the_electorate_is_found(record, number) -> None:
    people = {other: entry for other, entry in record.people.items() if other != number}
    assert list(paper_problems(replace(record, people=people), UNFINISHED, keys=())) == [
        f"marks number {number} for paper, which may not vote here"
    ]


def test_mark_of_a_number_that_is_not_entitled_is_found(record, number) -> None:
    meeting = record.definition.meeting
    nobody = replace(meeting.entitled, present=(), proxies=())
    definition = replace(record.definition, meeting=replace(meeting, entitled=nobody))
    altered = replace(record, definition=definition)
    altered.marks = record.marks  # the log names the old definition
    problem = f"marks number {number} for paper, which may not vote here"
    assert problem in paper_problems(altered, UNFINISHED, keys=())


def test_mark_of_a_member_with_their_own_keys_is_found(record, number) -> None:
    people = {**record.people, number: replace(record.people[number], own_keys=True)}
    assert list(paper_problems(replace(record, people=people), UNFINISHED, keys=())) == [
        f"marks number {number} for paper, whose member has keys of their own"
    ]


def test_mark_with_a_key_of_the_electorate_is_found(record, number) -> None:
    assert list(paper_problems(record, UNFINISHED, keys=[record.marks[number]])) == [
        f"marks number {number} for paper with a key of the electorate"
    ]


def test_false_number_of_papers_is_found(record) -> None:
    (problem,) = paper_problems(record, replace(UNFINISHED, papers=99), keys=())
    assert problem.startswith("states 99 paper ballots, and the board has")
