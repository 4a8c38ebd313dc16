"""What became of a motion's amendments, and whether its wording has followed them.

Only an officer can put an amendment into the motion's words. The minutes' notes keep what they did.

Rule 1. An amendment's outcome is that of its last vote that was held and not annulled. That may be
        a repeat, or a show of hands.
Rule 2. A new wording is taken to have the amendments that are adopted by then, and no others.
Rule 3. Before the motion is put, the chair must *answer* each amendment that is adopted or
        undecided, and each that is in the wording but no longer adopted. An answer is either a new
        wording, or the statement that the wording stays.
Rule 4. If the amendment's outcome changes, the chair must answer again. Otherwise the answer also
        counts for a repeat of the motion, or a show of hands on it.
"""

import json
import logging
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from quorate_client import AuditLog, Client, LocalError, Meeting, MeetingVote, VoteDraft, VoteState
from quorate_client.validation import from_microseconds
from quorate_common.messages import Message
from quorate_counting.display import quoted
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import Translate
from quorate_office.meetings.minutes_notes import (
    amended_field,
    earlier_field,
    read_notes,
    save_notes,
    wording_of,
)
from quorate_office.results.fetching import find_publication
from quorate_office.roll.credentials import is_officers_folder
from quorate_office.votes.agenda_numbers import amendments_to, holdings_of, vote_numbers

log = logging.getLogger(__name__)


class Outcome(StrEnum):
    """An amendment is UNDECIDED before its result, and with a tie or without a quorum."""

    ADOPTED = "adopted"
    REJECTED = "rejected"
    ANNULLED = "annulled"
    UNDECIDED = "undecided"


class Amendment(NamedTuple):
    """An amendment to one motion.

    Attributes:
        vote: the amendment as it was added.
        last: the vote that has its outcome, and its last wording (rule 1).
        number: that of `last` on the agenda.
        is_in_wording: the motion was reworded while it was adopted (rule 2).
        is_answered: the chair has answered this outcome (rule 3).
    """

    vote: MeetingVote
    last: MeetingVote
    number: str
    outcome: Outcome
    is_in_wording: bool = False
    is_answered: bool = False

    @property
    def wording(self) -> str:
        """What it asks, on one line."""
        return wording_of(self.last.draft)

    @property
    def label(self) -> str:
        """Its number and outcome, by which a form says what the chair was shown."""
        return f"{self.number}:{self.outcome}"

    @property
    def awaits_answer(self) -> bool:
        """Whether the chair must answer it before the motion is put (rule 3)."""
        matters = self.is_in_wording or self.outcome in {Outcome.ADOPTED, Outcome.UNDECIDED}
        return matters and not self.is_answered

    @property
    def needs_rewording(self) -> bool:
        """Whether it awaits an answer, and the motion's wording does not match its outcome."""
        return self.awaits_answer and self.is_in_wording != (self.outcome == Outcome.ADOPTED)


class _Note(NamedTuple):
    """The stored answers for one motion. It has no wording, so it names nobody.

    Attributes:
        moved_line: the index of the wording as moved, among the motion's earlier wordings.
        in_wording: the names of the amendments that are in the wording.
        answered: the outcome that the chair has answered, by the amendment's name.
    """

    moved_line: int | None
    in_wording: Sequence[str]
    answered: Mapping[str, str]


def outcome_of(publication: Publication | None) -> Outcome:
    """Return what a vote's result means for an amendment."""
    if publication is None:
        return Outcome.UNDECIDED
    result = publication.results[0]
    if result.decision == "rejected":
        return Outcome.REJECTED
    # A choice among several changes has a winner, and may have no rule that decides.
    has_winner = result.decision in {"", "elected"} and bool(result.elected)
    return Outcome.ADOPTED if result.decision == "adopted" or has_winner else Outcome.UNDECIDED


def amendments_of(
    meeting: Meeting,
    motion: MeetingVote,
    outcomes: Mapping[str, Outcome],
    notes: Mapping[str, str],
) -> list[Amendment]:
    """Return a motion's amendments. `outcomes` has those of the published votes, by name."""
    moved = amendments_to(meeting, motion.name)
    if not moved:
        return []
    numbers = vote_numbers(meeting)
    note = _read_note(meeting, motion, notes)
    amendments = list[Amendment]()
    for vote in moved:
        last = _last_holding(holdings_of(meeting, vote.name))
        outcome = outcomes.get(last.name, Outcome.UNDECIDED)
        if last.state == VoteState.ANNULLED:
            outcome = Outcome.ANNULLED
        amendment = Amendment(
            vote,
            last,
            numbers[last.name],
            outcome,
            is_in_wording=vote.name in note.in_wording,
            is_answered=note.answered.get(vote.name) == outcome,
        )
        amendments.append(amendment)
    return amendments


def _last_holding(holdings: Sequence[MeetingVote]) -> MeetingVote:
    standing = [vote for vote in holdings if vote.state != VoteState.ANNULLED]
    held = [vote for vote in standing if vote.opened_us]
    return (held or standing or holdings)[-1]


def read_amendments(
    client: Client, folder: Path, meeting: Meeting, motion: MeetingVote
) -> list[Amendment]:
    """Like `amendments_of`, with the cluster's results and the folder's notes."""
    outcomes = dict[str, Outcome]()
    moved = amendments_to(meeting, motion.name)
    for vote in moved:
        last = _last_holding(holdings_of(meeting, vote.name))
        if last.state == VoteState.PUBLISHED:
            outcomes[last.name] = outcome_of(find_publication(client, last.name))
    notes = readable_notes(client, folder, meeting) if moved else {}
    return amendments_of(meeting, motion, outcomes, notes)


def readable_notes(client: Client, folder: Path, meeting: Meeting) -> Mapping[str, str]:
    """Return the notes, or none if the store cannot be read: the meeting must go on."""
    try:
        return read_notes(client, folder, meeting)
    except LocalError as error:
        log.warning("it is not known which amendments are in their motions: %s", error)
        return {}


def moved_wording(meeting: Meeting, motion: MeetingVote, notes: Mapping[str, str]) -> str:
    """Return a motion's wording before its first amendment was put in, or "" if none was."""
    index = _read_note(meeting, motion, notes).moved_line
    earlier = _earlier_lines(meeting, motion, notes)
    return earlier[index] if index is not None and index < len(earlier) else ""


def _earlier_lines(meeting: Meeting, motion: MeetingVote, notes: Mapping[str, str]) -> list[str]:
    lines = list[str]()
    for vote in _holdings_up_to(meeting, motion):
        lines += notes.get(earlier_field(vote.name), "").splitlines()
    return lines


def note_rewording(
    client: Client, folder: Path, meeting: Meeting, motion: MeetingVote, new: VoteDraft
) -> None:
    """Apply rule 2, once `new` has replaced the draft of `motion`."""
    if wording_of(new) == wording_of(motion.draft) or not is_officers_folder(folder):
        return
    amendments = read_amendments(client, folder, meeting, motion)
    adopted = [amendment for amendment in amendments if amendment.outcome == Outcome.ADOPTED]
    if not adopted and not any(amendment.is_in_wording for amendment in amendments):
        return
    notes = readable_notes(client, folder, meeting)
    moved_line = _read_note(meeting, motion, notes).moved_line
    earlier = _earlier_lines(meeting, motion, notes)
    if moved_line is None and wording_of(motion.draft) in earlier:  # unless it was a correction
        moved_line = earlier.index(wording_of(motion.draft))
    is_restored = wording_of(new) == moved_wording(meeting, motion, notes)
    in_wording = [] if is_restored else [amendment.vote.name for amendment in adopted]
    note = _Note(moved_line, in_wording, dict.fromkeys(in_wording, Outcome.ADOPTED))
    try:
        _save_note(client, folder, meeting, motion, note)
    except LocalError as error:  # the meeting must go on
        log.warning("the minutes will not say that %s was amended: %s", motion.name, error)


def keep_wording_despite(
    client: Client, folder: Path, meeting: Meeting, motion: MeetingVote, seen: Collection[str]
) -> None:
    """Record that a motion's wording stays. Raises LocalError.

    `seen` has the `label` of each amendment that the chair was shown. Others still await an answer.
    """
    note = _read_note(meeting, motion, read_notes(client, folder, meeting))
    answered = dict(note.answered)
    for amendment in read_amendments(client, folder, meeting, motion):
        if amendment.label in seen:
            answered[amendment.vote.name] = amendment.outcome
    _save_note(client, folder, meeting, motion, note._replace(answered=answered))


def _read_note(meeting: Meeting, motion: MeetingVote, notes: Mapping[str, str]) -> _Note:
    """Return a motion's note, or that of the vote which it repeats or replaces (rule 4)."""
    for vote in reversed(_holdings_up_to(meeting, motion)):
        if text := notes.get(amended_field(vote.name)):
            with suppress(TypeError, ValueError):  # the chair is then asked again
                return _Note(**json.loads(text))
    return _Note(None, (), {})


def _holdings_up_to(meeting: Meeting, motion: MeetingVote) -> list[MeetingVote]:
    """Return the votes of which a vote is a copy, and then itself."""
    holdings = holdings_of(meeting, motion.name)
    copied = [vote for vote in holdings if motion.name.startswith(vote.name)]
    return sorted(copied, key=lambda vote: len(vote.name))


def _save_note(
    client: Client, folder: Path, meeting: Meeting, motion: MeetingVote, note: _Note
) -> None:
    text = json.dumps(note._asdict(), ensure_ascii=False)
    save_notes(client, folder, meeting, {amended_field(motion.name): text})


def was_edited_since(
    meeting: Meeting, motion: MeetingVote, amendment: Amendment, audit_log: AuditLog
) -> bool:
    """Return whether a motion's draft was replaced after the vote on an amendment had opened.

    Without that, its wording cannot have followed. Another desk's notes may say whether it has.
    """
    names = {vote.name for vote in _holdings_up_to(meeting, motion)}
    opened = from_microseconds(amendment.vote.opened_us or amendment.last.opened_us)
    for row in audit_log.actions:
        is_edit = row.what == "meeting-vote" and bool(row.object.get("replaces"))
        if is_edit and row.object["vote"] in names and row.at > opened:
            return True
    return False


def describe_unanswered(amendment: Amendment, motion_number: str) -> Message:
    """Return why an amendment awaits the chair's answer. The desk has a form for that instead."""
    if amendment.outcome == Outcome.ADOPTED:
        problem = f"was adopted, and vote {motion_number} has not been reworded for it"
    elif amendment.is_in_wording:
        problem = f"is no longer adopted, but vote {motion_number} was reworded for it"
    else:
        problem = f"is undecided, and comes before vote {motion_number}"
    return Message(f"amendment {amendment.number}, {quoted(amendment.wording)}, {problem}")


def describe_outcome(amendment: Amendment, gettext: Translate) -> str:
    """Return the words that stand before an amendment's wording, without their colon."""
    sentences = {
        Outcome.ADOPTED: gettext("Amendment {} was adopted"),
        Outcome.REJECTED: gettext("Amendment {} was rejected"),
        Outcome.ANNULLED: gettext("The vote on amendment {} was annulled"),
        Outcome.UNDECIDED: gettext("Amendment {} is undecided"),
    }
    return sentences[amendment.outcome].format(amendment.number)
