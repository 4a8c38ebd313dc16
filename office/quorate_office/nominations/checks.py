"""What to check about nominations before voting opens."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, LocalError, Meeting, MeetingVote, NotFound, WrittenElection
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.people import awaits_candidates, people_in
from quorate_counting.questions import Question
from quorate_counting.same_person import in_several_offices
from quorate_office.nominations.declarations import digest_nominees, is_as_declared
from quorate_office.nominations.eligibility import with_doubts
from quorate_office.nominations.offices import (
    districts_of,
    keyed_questions,
    locate_offices,
    meeting_questions,
)
from quorate_office.nominations.records import (
    Call,
    Declared,
    Nomination,
    Records,
    Source,
    SourceKind,
    read_calls,
)
from quorate_office.store.database import Store

_ONLY_WARNINGS = frozenset({"nominations-open", "nominations-undecided", "declared-and-standing"})


class _Ballot(NamedTuple):
    """The questions that take nominations, and the keys of those that are `opening`.

    `has_other_questions` says that some take none, such as motions.
    """

    questions: Mapping[str, Question]
    opening: Collection[str]
    groups: Collection[str]
    districts: Mapping[str, Collection[str]]
    has_other_questions: bool


def require_candidates(questions: Iterable[Question]) -> None:
    """Raise LocalError if a question still waits for its candidates."""
    for problem in _awaited(questions):
        raise LocalError(problem)


def require_nominees(
    client: Client, folder: Path, source: Source, written: WrittenElection
) -> None:
    """Like `require_candidates`, and refuse a ballot that differs from its nominations."""
    for warning in draft_warnings(client, folder, source, written):
        if warning.code not in _ONLY_WARNINGS:
            raise LocalError(warning)


def _awaited(questions: Iterable[Question]) -> Iterator[Message]:
    for question in filter(awaits_candidates, questions):
        text = " ".join(question.text.split())
        problem = (
            f"{text!r} has no candidates yet; get them from “Nominations” at the desk, or enter "
            "them by hand"
        )
        yield Message(problem, code="candidates-awaited", text=text)


def draft_warnings(
    client: Client, folder: Path, source: Source, written: WrittenElection
) -> list[Message]:
    """Return the warnings about the nominations for a draft as it would open."""
    definition = written.definition
    keyed = keyed_questions(definition.questions)
    has_others = len(keyed) < len(definition.questions)
    ballot = _Ballot(keyed, keyed, definition.groups, districts_of(written), has_others)
    return _warnings(client, folder, source, ballot)


def vote_warnings(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote
) -> list[Message]:
    """Return the warnings about the nominations for one vote of a meeting."""
    keys = keyed_questions(vote.draft.questions, vote.name)
    if not keys:
        return []
    questions = meeting_questions(meeting)
    ballot = _Ballot(questions, keys, meeting.terms.groups, {}, has_other_questions=True)
    return _warnings(client, folder, Source(SourceKind.MEETING, meeting.name), ballot)


def _warnings(client: Client, folder: Path, source: Source, ballot: _Ballot) -> list[Message]:
    with suppress(LocalError):  # a damaged folder is reported where it is needed
        for call in read_calls(folder):
            if call.source == source:
                return _call_warnings(client, folder, call, ballot)
    return list(_awaited(ballot.questions[key] for key in ballot.opening))


def _call_warnings(client: Client, folder: Path, call: Call, ballot: _Ballot) -> list[Message]:
    located = locate_offices(call, ballot.questions)
    keys = {office: key for office, key in located.items() if key in ballot.opening}
    with Store(folder, create=False) as store:
        records = Records(store)
        declared = records.declared(call)
        nominations = records.nominations(call)
        steps = records.steps(call)
    all_declared = list(declared.values())
    if call.source.kind == SourceKind.MEETING:  # the other votes have their own warnings
        declared = {office: declared[office] for office in declared.keys() & keys.keys()}

    groups = {office: ballot.districts.get(key, ballot.groups) for office, key in keys.items()}
    # Those who were declared elected have had their groups checked, but may have left since.
    groups |= dict.fromkeys(declared, ())
    nominations = with_doubts(nominations, steps, groups, partial(_group_of, client))
    is_open = bool(groups) and client.cluster_clock() < from_microseconds(call.deadline_us)

    warnings = list[Message]()
    for office in declared.values():
        own = [nomination for nomination in nominations if nomination.office == office.office]
        has_other_nominees = digest_nominees(call, own) != office.nominees_digest
        if is_open or has_other_nominees or _has_changed(office, keys.get(office.office), ballot):
            warnings.append(_outdated(office))
    declared_keys = {key for office, key in keys.items() if office in declared}
    contested = [key for key in ballot.opening if key not in declared_keys]
    if declared_keys and not warnings:
        warnings.append(_still_on_ballot(is_all=not contested and not ballot.has_other_questions))

    warnings += _awaited(ballot.questions[key] for key in contested)
    if is_open:
        text = "nominations are still open; opening the vote ends them"
        warnings.append(Message(text, code="nominations-open"))
    choices = {
        office: ballot.questions[key].choices for office, key in keys.items() if key in contested
    }
    standing = [nomination for nomination in nominations if nomination.office in choices]
    warnings += _nominee_warnings(call, standing, choices)
    asked = [ballot.questions[key] for key in contested]
    return [*warnings, *_already_elected(all_declared, asked)]


def _already_elected(declared: Iterable[Declared], questions: Iterable[Question]) -> list[Message]:
    """Warn of candidates who have won another office unopposed."""
    winners = [name for office in declared for name in office.declaration.elected]
    candidates = [name for question in questions for name in people_in(question)]
    people = ", ".join(in_several_offices([sorted(set(winners)), sorted(set(candidates))]))
    if not people:
        return []
    text = (
        f"elected unopposed, and also standing in another question: {people}. That is no error if "
        "your bylaws let one person win more than one"
    )
    return [Message(text, code="declared-and-standing", people=people)]


def _group_of(client: Client, login: str) -> str | None:
    try:
        return client.get_voter(login).group
    except NotFound:
        return None


def _has_changed(office: Declared, key: str | None, ballot: _Ballot) -> bool:
    if key is None:
        return False
    return not is_as_declared(office, ballot.questions[key], ballot.districts.get(key, ()))


def _outdated(office: Declared) -> Message:
    text = office.declaration.text
    problem = (
        f"{text!r} or its nominations have changed since it was declared; take the declaration "
        "back on the desk's page of nominations"
    )
    return Message(problem, code="declaration-outdated", text=text)


def _still_on_ballot(*, is_all: bool) -> Message:
    if is_all:
        text = (
            "nothing is contested, so no election opens; print and mail the declaration on the "
            "desk's page of nominations"
        )
        return Message(text, code="nothing-contested")
    text = (
        "a question that is declared without a vote is still on the ballot; take the declaration "
        "back on the desk's page of nominations"
    )
    return Message(text, code="declaration-on-ballot")


def _nominee_warnings(
    call: Call, nominations: Sequence[Nomination], choices: Mapping[int, Collection[str]]
) -> Iterator[Message]:
    for nomination in nominations:
        if nomination.doubt and nomination._replace(doubt="").is_ready(call):
            name = nomination.name
            text = (
                f"{name} is nominated, but may not vote on that question; confirm or refuse the "
                "nomination on the desk's page of nominations"
            )
            yield Message(text, code="nominee-unconfirmed", name=name)
    count = sum(nomination.is_undecided(call) for nomination in nominations)
    if count:
        text = f"some nominations are undecided ({count}); decide them at the desk first"
        yield Message(text, code="nominations-undecided", count=count)
    if any(nomination.differs_from(call, choices[nomination.office]) for nomination in nominations):
        text = (
            "the ballot differs from the nominations; choose “Put on the ballot” on the desk's "
            "page of nominations"
        )
        yield Message(text, code="nominations-not-on-ballot")
