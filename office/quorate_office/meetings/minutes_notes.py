"""What officers add to a meeting's minutes: their names, the chair's notes, earlier wordings.

Each text is a row of the store, so shared desks have it, and two officers can edit different ones.
The rows are deleted with the meeting's attendance; see `participants`.
"""

import logging
from collections.abc import Mapping
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, MeetingVote, VoteDraft
from quorate_client.errors import local_error
from quorate_counting.display import visible
from quorate_office.roll.credentials import is_officers_folder
from quorate_office.roll.former_names import meeting_row
from quorate_office.store.database import STORE_FILE, Store

CHAIR = "chair"
SECRETARY = "secretary"
TELLERS = "tellers"
GENERAL = "note"
_MAX_LENGTHS = {CHAIR: 200, SECRETARY: 200, TELLERS: 1000, GENERAL: 10_000}
MAX_VOTE_NOTE_LENGTH = 2000
_MAX_EARLIER_LENGTH = 20_000
_MAX_AMENDED_LENGTH = 60_000
"""Enough for a full agenda of amendments with the longest names."""
_NOT_KEPT = "the minutes will lack the earlier wording of %s: %s"
log = logging.getLogger(__name__)


def vote_field(vote: str) -> str:
    """Return the field that has the note on a vote."""
    return f"note-{vote}"


def earlier_field(vote: str) -> str:
    """Return the field that has a vote's earlier wordings, one on each line, the first first."""
    return f"earlier-{vote}"


def corrected_field(vote: str) -> str:
    """Return the field that has a vote's wordings before corrections of the same meaning."""
    return f"corrected-{vote}"


def amended_field(vote: str) -> str:
    """Return the field that has the chair's answers to a motion's amendments: see `amendments`."""
    return f"amended-{vote}"


def wording_of(draft: VoteDraft) -> str:
    """Return what a vote asks, on one line."""
    parts = [draft.description]
    for question in draft.questions:
        parts += [question.text, question.description]
    words = " ".join(parts).split()
    return visible(" ".join(words))


def whole_wording_of(draft: VoteDraft) -> str:
    """Like `wording_of`, with the candidates, and with a title that has words of its own."""
    wording = wording_of(draft)
    title = visible(draft.title)
    if title.removesuffix("…") not in wording:
        wording = f"{title}: {wording}"
    for question in draft.questions:
        if not question.counting_method.is_motion:
            wording += f" ({visible(', '.join(question.choices))})"
    return wording


def keep_wording(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote, new: VoteDraft
) -> None:
    """Store the wording that `new` is about to replace, since the cluster keeps only its hash."""
    old_wording = wording_of(vote.draft)
    if old_wording == wording_of(new) or vote.opened_us or not new.questions:
        return
    if not is_officers_folder(folder):
        log.warning(_NOT_KEPT, vote.name, "this folder has no member list; see --codes")
        return
    try:
        _add_line(client, folder, meeting, earlier_field(vote.name), old_wording)
    except LocalError as error:  # the meeting must go on
        log.warning(_NOT_KEPT, vote.name, error)


def keep_corrected(client: Client, folder: Path, meeting: Meeting, vote: MeetingVote) -> None:
    """Store the wording that a correction is about to replace. Raises LocalError."""
    _add_line(client, folder, meeting, corrected_field(vote.name), whole_wording_of(vote.draft))


def _add_line(client: Client, folder: Path, meeting: Meeting, field: str, line: str) -> None:
    lines = read_notes(client, folder, meeting).get(field, "").splitlines()
    distinct = dict.fromkeys([*lines, line])
    save_notes(client, folder, meeting, {field: "\n".join(distinct)[:_MAX_EARLIER_LENGTH]})


def max_lengths(meeting: Meeting) -> dict[str, int]:
    """Return a meeting's fields, each with its limit in characters."""
    notes = {vote_field(vote.name): MAX_VOTE_NOTE_LENGTH for vote in meeting.agenda}
    earlier = {earlier_field(vote.name): _MAX_EARLIER_LENGTH for vote in meeting.votes}
    corrected = {corrected_field(vote.name): _MAX_EARLIER_LENGTH for vote in meeting.votes}
    amended = {amended_field(vote.name): _MAX_AMENDED_LENGTH for vote in meeting.votes}
    return _MAX_LENGTHS | notes | earlier | corrected | amended


def tidy_note(field: str, text: str) -> str:
    """Return a text as it is stored. Only notes keep their lines."""
    if field in {CHAIR, SECRETARY, TELLERS}:
        return " ".join(text.split())
    return "\n".join(line.rstrip() for line in text.strip().splitlines())


def read_notes(client: Client, folder: Path, meeting: Meeting) -> dict[str, str]:
    """Return the texts that officers have entered, by field."""
    if meeting.is_attendance_deleted or not (folder / STORE_FILE).exists():
        return {}
    select = """SELECT field, text FROM meetings JOIN meeting_notes ON meeting = id
        WHERE cluster = ? AND meeting_id = ?"""
    with Store(folder, create=False) as store:
        rows = store.query(select, (client.get_roll_head().cluster, meeting.terms.meeting_id))
    fields = max_lengths(meeting)
    return {field: text for field, text in rows if field in fields}


def save_notes(client: Client, folder: Path, meeting: Meeting, changed: Mapping[str, str]) -> None:
    """Replace the texts of some fields. An empty one is removed. Raises LocalError."""
    texts = {field: tidy_note(field, text) for field, text in changed.items()}
    if meeting.is_attendance_deleted:
        text = "the names and notes were deleted with the meeting's votes"
        raise local_error(text, code="notes-deleted")
    for field, text in texts.items():
        check_note(meeting, field, text)
    cluster = client.get_roll_head().cluster
    with Store(folder) as store:
        with store.transaction() as database:
            key = meeting_row(store, cluster, meeting)
            delete = "DELETE FROM meeting_notes WHERE meeting = ? AND field = ?"
            replaced = database.executemany(delete, [(key, field) for field in texts]).rowcount
            database.executemany(
                "INSERT INTO meeting_notes VALUES (?, ?, ?)",
                [(key, field, text) for field, text in texts.items() if text],
            )
        # The old text may have had the name of an erased person. Scrubbing it from the file is
        # too slow while the meeting runs.
        if replaced and meeting.ended_us:
            store.scrub()


def forget_note(client: Client, folder: Path, meeting: Meeting, vote: str) -> None:
    """Remove the texts on a vote that is about to be deleted, so that no later vote has them."""
    notes = read_notes(client, folder, meeting)
    of_vote = (vote_field(vote), earlier_field(vote), corrected_field(vote), amended_field(vote))
    fields = [field for field in of_vote if field in notes]
    if fields:
        save_notes(client, folder, meeting, dict.fromkeys(fields, ""))


def check_note(meeting: Meeting, field: str, text: str) -> None:
    """Raise LocalError if a tidied text is too long for its field, or has invisible characters."""
    most = max_lengths(meeting)[field]
    if len(text) > most:
        raise local_error(
            f"{field}: this text has {len(text):,} characters; shorten it to {most:,}",
            code="note-too-long",
            size=len(text),
            most=most,
        )
    if visible(text, keep="\n\t") != text:
        problem = f"{field}: this text has an invisible character; type it again instead of pasting"
        raise local_error(problem, code="note-hidden")
