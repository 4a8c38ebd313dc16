"""A meeting's votes: drafting, opening and closing one, and its run-off or repeat.

Each step first looks at what is done. So it can be repeated after an interruption, or by a second
officer at the same time.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    GetResultsOutcome,
    Meeting,
    MeetingState,
    MeetingVote,
    VoteState,
)
from quorate_client.errors import local_error
from quorate_counting.decision import runoff_candidates, runoff_question
from quorate_counting.display import quoted
from quorate_counting.publishing.publication import Publication
from quorate_counting.questions import Question
from quorate_counting.rules import Majority
from quorate_office.i18n import SOURCE_LANGUAGE
from quorate_office.meetings.guards import Doubt, doubt_about_closing
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.secret import open_secret_vote, prepare
from quorate_office.publishing import fetch_publication
from quorate_office.runoff import require_runoff
from quorate_office.sealed import actions
from quorate_record.meetings import VoteDraft

MAX_TITLE_CHARS = 120
"""For a title that is taken from the question."""


def motion(text: str, majority: Majority | None = None) -> Question:
    """Return a question that is answered yes, no or abstain. Raises QuestionError."""
    return _question({"text": text, "method": "motion"}, majority)


def candidates(
    text: str, names: Sequence[str], seats: int = 1, majority: Majority | None = None
) -> Question:
    """Return an election in which the most votes win. Raises QuestionError."""
    fields = {"text": text, "method": "plurality", "choices": list(names), "seats": seats}
    return _question(dict[str, object](fields), majority)


def _question(fields: dict[str, object], majority: Majority | None) -> Question:
    rule = {"majority": majority.as_json()} if majority else {}
    return Question.from_json({"id": "q1", **fields, **rule})


def draft_of(
    question: Question,
    *,
    title: str = "",
    secret: bool = False,
    excluded: Iterable[int] = (),
    weighted: bool = False,
) -> VoteDraft:
    """Return a vote on one question. `excluded` has members' numbers."""
    return VoteDraft(
        title or title_for(question.text),
        (question,),
        secret=secret,
        excluded=tuple(sorted(set(excluded))),
        weighted=weighted,
    )


def title_for(text: str) -> str:
    """Return the beginning of a question, on one line."""
    line = " ".join(text.split())
    return line if len(line) <= MAX_TITLE_CHARS else f"{line[: MAX_TITLE_CHARS - 1].rstrip()}…"


def is_unopened(vote: MeetingVote) -> bool:
    """Return whether a vote can still be reworded and opened. An announced secret one cannot."""
    return vote.state in {VoteState.PREPARED, VoteState.OPENING} and not vote.sealed


def find_vote(meeting: Meeting, which: str) -> MeetingVote:
    """Return a vote by its name, or by its place in the list from 1. Raises LocalError."""
    by_place = {str(place): vote for place, vote in enumerate(meeting.votes, 1)}
    if found := (by_place | {vote.name: vote for vote in meeting.votes}).get(which):
        return found
    raise local_error(f"the meeting has no vote {quoted(which)}", code="vote-unknown")


def open_vote(client: Client, folder: Path, meeting: str, name: str, seen: bytes = b"") -> None:
    """Open a vote, unless it has been opened. Raises MeetingRefused and LocalError.

    `seen` is the digest of the draft as the chair saw it. `folder` has the key of secret votes. If
    the meeting has none yet, one is made there.
    """
    found = client.get_meeting(meeting)
    vote = find_vote(found, name)
    if not is_unopened(vote):
        return
    if seen not in {b"", vote.draft.digest}:
        raise MeetingRefused(ActionOutcome.DRAFT_CHANGED)
    act: ActionResult
    if vote.draft.secret and found.state == MeetingState.OPEN:
        if not found.terms.charter:
            prepare(client, folder, meeting)
        act = open_secret_vote(client, folder, meeting, vote.name, vote.draft.digest)
    else:
        act = client.open_vote(meeting, vote.name, draft=vote.draft.digest)
    if act.outcome != ActionOutcome.VOTE_OPENED:
        require(act)


def close_vote(
    client: Client, name: str, accepts: Callable[[Doubt], bool] | None = None
) -> Doubt | None:
    """Close a vote, unless it is closed. Raises MeetingRefused.

    If there is a doubt that the officer does not accept, return that instead. Without `accepts`,
    there is no check. A secret vote then needs `secret.count_vote`.
    """
    if accepts and (doubt := doubt_about_closing(client, name)) and not accepts(doubt):
        return doubt
    act = client.close_election(name)
    if act.outcome != ActionOutcome.ELECTION_CLOSED:
        require(act)
    return None


def annul_vote(client: Client, name: str, reason: str) -> None:
    """Annul a vote. A plain one without ballots is prepared again. Raises MeetingRefused."""
    if e := client.get_election(name).sealed:
        act = client.submit_action_once(*actions.annulment(e, reason))
    else:
        act = client.annul_election(name, reason=reason)
    if act.outcome != ActionOutcome.ELECTION_ANNULLED:
        require(act)


def read_result(client: Client, name: str, language: str = SOURCE_LANGUAGE) -> Publication | None:
    """Return the result of a vote that has been opened, once it is published."""
    results = client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    return fetch_publication(client, name, results, language=language)


def runoff_name(vote: str) -> str:
    """Return the name of a vote's run-off."""
    return f"{vote}-runoff"


def repeat_name(vote: str) -> str:
    """Return the name of a vote's repeat."""
    return f"{vote}-repeat"


def add_runoff(client: Client, meeting: str, name: str, title: str = "") -> str:
    """Put a vote's run-off after it, and return its name. Raises LocalError and MeetingRefused."""
    found = client.get_meeting(meeting)
    first = find_vote(found, name)
    publication = read_result(client, first.name) if first.state == VoteState.PUBLISHED else None
    if publication is None:
        raise local_error(f"{first.name} has no result yet", code="vote-uncounted")
    require_runoff(publication)
    questions = tuple(
        runoff_question(question, result)
        for question, result in zip(first.draft.questions, publication.results, strict=True)
        if runoff_candidates(question, result)
    )
    draft = replace(first.draft, questions=questions)
    title = title or f"Run-off: {title_for(first.draft.title)}"
    return _add_after(client, found, first, runoff_name(first.name), replace(draft, title=title))


def add_repeat(
    client: Client, meeting: str, name: str, title: str = "", *, count_every_ballot: bool = False
) -> str:
    """Put a copy of a vote after it, and return its name. The first vote keeps its result.

    With `count_every_ballot`, the copy of a weighted secret vote withholds no rare weights.
    """
    found = client.get_meeting(meeting)
    first = find_vote(found, name)
    if is_unopened(first):
        raise local_error(f"{first.name} has not been opened", code="vote-not-opened")
    draft = replace(first.draft, title=title or f"Repeat: {title_for(first.draft.title)}")
    if count_every_ballot:
        draft = replace(draft, count_every_ballot=True)
    return _add_after(client, found, first, repeat_name(first.name), draft)


def _add_after(
    client: Client, meeting: Meeting, first: MeetingVote, name: str, draft: VoteDraft
) -> str:
    names = [vote.name for vote in meeting.votes]
    if name not in names:
        if any(vote.state == VoteState.OPEN for vote in meeting.votes):  # it could not open
            raise MeetingRefused(ActionOutcome.ANOTHER_VOTE_OPEN)
        put = client.put_vote(meeting.name, draft, name=name, position=names.index(first.name) + 2)
        if not put and client.get_meeting(meeting.name).vote(name) is None:
            require(put)  # otherwise another officer was faster
    return name
