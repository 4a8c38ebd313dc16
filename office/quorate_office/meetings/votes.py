"""A meeting's votes: drafting, opening and closing one, and its run-off or repeat.

Each step first looks at what is done. So it can be repeated after an interruption, or by a second
officer at the same time. A parameter `which` names a vote as the officer typed it; see `find_item`.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    CastBallotOutcome,
    Client,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    SealedStage,
    VoteState,
)
from quorate_client.errors import local_error
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.publishing.sentences import Translate, untranslated
from quorate_counting.questions import Question
from quorate_counting.rules import Majority
from quorate_counting.write_ins import with_new_names
from quorate_office.elections import manage
from quorate_office.elections.closing import Doubt, ballots_missing, doubt_about_closing
from quorate_office.elections.runoff import require_runoff, runoff_questions
from quorate_office.meetings.advance_rules import NOT_IN_HALL
from quorate_office.meetings.codes import follow_members
from quorate_office.meetings.doubts import Accepts, doubt_about_opening, require_accepted
from quorate_office.meetings.guards import (
    lacks_quorum,
    require_no_other_vote,
    require_papers_finished,
)
from quorate_office.meetings.proxy_requests import follow_meeting
from quorate_office.meetings.refusals import MeetingRefused, require
from quorate_office.meetings.secret import open_secret_vote, prepare
from quorate_office.network.lan import require_https
from quorate_office.nominations.checks import require_candidates
from quorate_office.nominations.declarations import without_declarations
from quorate_office.publishing import find_publication
from quorate_office.results.seats import note_new_vote
from quorate_office.roll.credentials import CodeList
from quorate_office.sealed import actions
from quorate_office.terms import require_vote_weighting
from quorate_office.votes.advance import in_hall, standing_draft
from quorate_office.votes.agenda_numbers import vote_numbers
from quorate_office.votes.lookup import look_up, look_up_or_none
from quorate_office.votes.vote import Vote
from quorate_record.meetings import VoteDraft

MAX_TITLE_CHARS = 120
"""The limit for a title that is taken from the question."""


class Opening(NamedTuple):
    """A meeting and its vote, once that is open. `is_new`: it was not open before."""

    meeting: Meeting
    vote: MeetingVote
    is_new: bool
    lacks_quorum: bool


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


def retitled(draft: VoteDraft, text: str) -> str:
    """Return a vote's title for a new wording: "Repeat: Old?" becomes "Repeat: New?"."""
    old_title = title_for(draft.questions[0].text)
    label = draft.title.removesuffix(old_title)
    follows_wording = label != draft.title and (not label or label.rstrip().endswith(":"))
    return label + title_for(text) if follows_wording else draft.title


def is_unopened(vote: MeetingVote) -> bool:
    """Return whether a vote can still be reworded and opened. An announced secret one cannot."""
    return vote.state in {VoteState.PREPARED, VoteState.OPENING} and not vote.sealed


def find_vote(meeting: Meeting, which: str) -> MeetingVote:
    """Like `find_item`, but raise LocalError for an item without a vote too."""
    item = find_item(meeting, which)
    if not item.draft.questions:
        raise LocalError(
            f"{quoted(item.draft.title)} is an item without a vote; add a motion to vote on it"
        )
    return item


def find_item(meeting: Meeting, which: str) -> MeetingVote:
    """Return an item by its name, a number such as 2a, or its place from 1. Raises LocalError."""
    items = items_meant_by(meeting, which)
    if not items:
        raise local_error(f"the meeting has no vote {quoted(which)}", code="vote-unknown")
    if len(items) > 1:
        numbers = vote_numbers(meeting)
        options = " or ".join(
            f"{item.name} (vote {numbers[item.name]}, {quoted(item.draft.title)})" for item in items
        )
        raise LocalError(
            f"{which} is one vote's place in the list, and another's number; give the name "
            f"instead: {options}"
        )
    return items[0]


def items_meant_by(meeting: Meeting, which: str) -> list[MeetingVote]:
    """Return the item of this name, or else those in this place and with this number.

    They are two after an inserted vote such as 2a, which moves the places and not the numbers.
    """
    if named := meeting.item(which):
        return [named]
    numbers = vote_numbers(meeting)
    in_place = [item for place, item in enumerate(meeting.agenda, 1) if str(place) == which]
    numbered = [item for item in meeting.agenda if numbers[item.name] == which]
    return in_place + [item for item in numbered if item not in in_place]


def with_new_choices(draft: VoteDraft, stored: MeetingVote | None) -> list[Question]:
    """Return a draft's questions, without those that its vote asks already with these choices."""
    old_questions = () if stored is None else stored.draft.questions
    asked = [(question.rule, question.choices) for question in old_questions]
    return [
        question for question in draft.questions if (question.rule, question.choices) not in asked
    ]


def current_vote(meeting: Meeting) -> MeetingVote | None:
    """Return the vote that was opened or announced last, unless its opening was interrupted."""
    announced = (vote for vote in meeting.votes if vote.state == VoteState.OPENING and vote.sealed)
    current = next(announced, meeting.current)
    return None if current is None or is_unopened(current) else current


def upcoming_vote(meeting: Meeting) -> MeetingVote | None:
    """Return the vote in debate, or one whose opening was interrupted, or the first prepared."""
    if meeting.shown and not meeting.shown.draft.in_advance:
        return meeting.shown
    unopened = [vote for vote in meeting.votes if is_unopened(vote) and not vote.draft.in_advance]
    for vote in unopened:
        if vote.state == VoteState.OPENING:
            return vote
    return unopened[0] if unopened else None


def opened_vote(meeting: Meeting, which: str = "") -> MeetingVote:
    """Return a vote that has been opened, by default the latest. Raises MeetingRefused."""
    vote = find_vote(meeting, which) if which else meeting.current
    if vote is None or is_unopened(vote):
        what = "no vote has" if vote is None else f"{vote.name} has not"
        because = Message(f"{what} been opened", code="vote-not-opened")
        raise MeetingRefused(CastBallotOutcome.ELECTION_NOT_OPEN, because)
    return vote


def _still_opening(vote: MeetingVote) -> MeetingRefused:
    because = Message(
        f"{vote.name}: this vote is not open yet; wait, or annul it", code="vote-opening"
    )
    return MeetingRefused(CastBallotOutcome.ELECTION_NOT_OPEN, because)


def _due_vote(meeting: Meeting) -> MeetingVote:
    """Return the vote that is open or opening, or else the upcoming one."""
    for vote in meeting.votes:
        if vote.state in {VoteState.OPEN, VoteState.OPENING}:
            return vote
    if upcoming := upcoming_vote(meeting):
        return upcoming
    because = "no vote is left to open; add one with `quorate meeting add`"
    raise MeetingRefused(ActionOutcome.DRAFT_NOT_FOUND, because)


def open_vote(  # noqa: PLR0913 - a vote, what the chair saw, and the officer's files
    client: Client,
    folder: Path,
    meeting: str,
    which: str = "",
    seen: str | None = None,
    *,
    codes: CodeList | None = None,
    accepts: Accepts | None = None,
) -> Opening:
    """Open a vote, by default the next, unless it is open. Raises MeetingRefused and LocalError.

    `seen` is the hexadecimal digest of the draft as the chair saw it. `folder` has the key of
    secret votes. If the meeting has none yet, one is made there. Without `codes`, new members
    cannot be added to the meeting's electorate. `accepts` gets any `doubt_about_opening`.
    """
    current = client.get_meeting(meeting)
    require_papers_finished(current)
    vote = find_vote(current, which) if which else _due_vote(current)
    if vote.draft.in_advance:
        raise LocalError(NOT_IN_HALL)
    if seen not in {None, vote.draft.digest.hex()}:
        raise MeetingRefused(ActionOutcome.DRAFT_CHANGED)
    is_new = is_unopened(vote)
    if is_new:
        require_candidates(vote.draft.questions)
        if vote.draft.secret:
            require_https(folder, current.terms.groups)
        follow_members(client, codes, current)
        follow_meeting(client, folder, meeting)
        require_vote_weighting(client, client.get_meeting(meeting), vote.draft)
        require_accepted(doubt_about_opening(client, folder, codes, current, vote), accepts)
        _open(client, folder, current, vote)
    elif vote.state == VoteState.OPENING:
        definition = client.get_sealed_election(vote.name, e=vote.sealed).definition
        if actions.await_signatures(client, definition) is SealedStage.ANNOUNCED:
            raise _still_opening(vote)
    elif vote.state != VoteState.OPEN:
        text = f"{vote.name}: this vote is over; you can repeat it; see `quorate meeting repeat`"
        raise MeetingRefused(ActionOutcome.VOTE_OPENED, Message(text, code="vote-over"))
    note_new_vote(client, folder, vote.name)
    current = client.get_meeting(meeting)
    vote = find_vote(current, vote.name)
    return Opening(current, vote, is_new, lacks_quorum(current, vote))


def _open(client: Client, folder: Path, meeting: Meeting, vote: MeetingVote) -> None:
    result: ActionResult
    if vote.draft.secret and meeting.state == MeetingState.OPEN:
        if not meeting.terms.charter:
            prepare(client, folder, meeting.name)
        result = open_secret_vote(client, folder, meeting.name, vote.name, vote.draft.digest)
    else:
        result = client.open_vote(meeting.name, vote.name, draft=vote.draft.digest)
    if result.outcome != ActionOutcome.VOTE_OPENED:  # or another officer was faster
        require(result)


def close_vote(
    client: Client, vote: MeetingVote, accepts: Accepts | None = None, folder: Path | None = None
) -> None:
    """Close an `opened_vote`, unless it is over. Raises MeetingRefused and DoubtError.

    `accepts` gets any `doubt_about_closing`. If papers were handed out, the vote then
    `awaits_paper`. After that, a secret one needs `secret.count_vote`. With a `folder`, its proxy
    instructions are deleted at once.
    """
    if vote.state == VoteState.OPENING:
        raise _still_opening(vote)
    if vote.state != VoteState.OPEN:
        return
    closing = look_up(client, vote.election, as_officer=True)
    doubt = doubt_about_closing(client, closing)
    if vote.has_own_election:
        doubt = _with_missing_ballots(doubt, closing)
    require_accepted(doubt, accepts)
    result = manage.close(client, closing, despite_objection=True)
    if result.outcome != ActionOutcome.ELECTION_CLOSED:
        require(result)
    if folder is not None:
        follow_meeting(client, folder)


def _with_missing_ballots(doubt: Doubt | None, election: Vote) -> Doubt | None:
    """Add to the doubt about closing an election in advance that members have yet to vote."""
    part = election.leading
    entitled = part.turnout.eligible
    missing = entitled - part.turnout.voted - part.paper.marks
    if missing <= 0:
        return doubt
    warnings = doubt.messages if doubt else ()
    return Doubt([*warnings, ballots_missing(missing, entitled)], is_objection=False)


def annul_vote(
    client: Client, folder: Path, name: str, reason: str, *, is_replaced: bool = False
) -> None:
    """Annul a vote's `election`. A plain one without ballots is prepared again.

    Raises MeetingRefused.
    """
    vote = look_up_or_none(client, name)
    result = ActionResult(ActionOutcome.ELECTION_NOT_FOUND)
    if vote is not None:
        result = manage.annul(client, folder, vote, reason.strip()).act
    if result.outcome != ActionOutcome.ELECTION_ANNULLED:
        require(result)
    if not is_replaced:  # or its instructions count for the show of hands
        follow_meeting(client, folder)


def runoff_name(vote: str) -> str:
    """Return the name of a vote's run-off."""
    return f"{vote}-runoff"


def repeat_name(vote: str) -> str:
    """Return the name of a vote's repeat."""
    return f"{vote}-repeat"


def open_runoff(  # noqa: PLR0913 - as `open_vote`
    client: Client,
    folder: Path,
    meeting: str,
    which: str,
    gettext: Translate = untranslated,
    *,
    codes: CodeList | None = None,
    accepts: Accepts | None = None,
) -> Opening:
    """Put a vote's run-off after it, and open that. Raises LocalError and MeetingRefused."""
    current = client.get_meeting(meeting)
    original = _closed_vote(current, which)
    publication = None
    if original.state == VoteState.PUBLISHED:
        publication = find_publication(client, original.election)
    if publication is None:
        raise local_error(f"{original.name}: nothing is counted yet", code="vote-uncounted")
    require_runoff(publication)
    counted = [
        (with_new_names(question, result), result)
        for question, result in zip(original.draft.questions, publication.results, strict=True)
    ]
    questions = runoff_questions(counted)
    title = gettext("Run-off: %(title)s") % {"title": title_for(original.draft.title)}
    description = without_declarations(original.draft.description)
    draft = replace(
        in_hall(original.draft), title=title, questions=questions, description=description
    )
    name = add_after(client, current, original, runoff_name(original.name), draft)
    return open_vote(client, folder, meeting, name, codes=codes, accepts=accepts)


def open_repeat(  # noqa: PLR0913 - those of a run-off, and one choice
    client: Client,
    folder: Path,
    meeting: str,
    which: str,
    gettext: Translate = untranslated,
    *,
    count_every_ballot: bool = False,
    codes: CodeList | None = None,
    accepts: Accepts | None = None,
) -> Opening:
    """Put a copy of a vote after it, and open that. The first vote keeps its result.

    With `count_every_ballot`, the copy of a weighted secret vote withholds no rare weights.
    """
    current = client.get_meeting(meeting)
    original = _closed_vote(current, which)
    title = gettext("Repeat: %(title)s") % {"title": title_for(original.draft.title)}
    description = without_declarations(original.draft.description)
    draft = replace(in_hall(standing_draft(client, original)), title=title, description=description)
    if count_every_ballot:
        draft = replace(draft, count_every_ballot=True, withhold_rare_weights=False)
    name = add_after(client, current, original, repeat_name(original.name), draft)
    return open_vote(client, folder, meeting, name, codes=codes, accepts=accepts)


def _closed_vote(meeting: Meeting, which: str) -> MeetingVote:
    vote = opened_vote(meeting, which)
    if vote.state == VoteState.OPEN:
        because = Message(f"{vote.name}: this vote is still open; close it first", code="vote-open")
        raise MeetingRefused(ActionOutcome.ELECTION_OPEN, because)
    return vote


def add_after(
    client: Client, meeting: Meeting, original: MeetingVote, name: str, draft: VoteDraft
) -> str:
    """Prepare a vote behind another, unless it is there. Return its name. Raises MeetingRefused."""
    names = [vote.name for vote in meeting.agenda]
    if name not in names:
        require_no_other_vote(meeting, name)
        position = names.index(original.name) + 2  # positions count from 1
        result = client.put_vote(meeting.name, draft, name=name, position=position)
        if not result and client.get_meeting(meeting.name).vote(name) is None:
            require(result)  # otherwise another officer was faster
    return name
