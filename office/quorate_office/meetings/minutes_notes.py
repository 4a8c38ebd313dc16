"""What officers add to a meeting's minutes: their names, and the chair's notes.

Each text is a row of the store, so shared desks have it, and two officers can edit different ones.
The rows go with the meeting's attendance; see `participants`.
"""

from collections.abc import Mapping
from pathlib import Path

from quorate_client import Client, Meeting
from quorate_client.errors import local_error
from quorate_counting.display import visible
from quorate_office.meetings.participants import meeting_row
from quorate_office.store.database import STORE_FILE, Store

CHAIR, SECRETARY, TELLERS, GENERAL = "chair", "secretary", "tellers", "note"
_MAX_LENGTHS = {CHAIR: 200, SECRETARY: 200, TELLERS: 1000, GENERAL: 10_000}
MAX_VOTE_NOTE_LENGTH = 2000


def vote_field(vote: str) -> str:
    """Return the field that has the note on a vote."""
    return f"note-{vote}"


def max_lengths(meeting: Meeting) -> dict[str, int]:
    """Return a meeting's fields, each with its limit in characters."""
    return _MAX_LENGTHS | {vote_field(vote.name): MAX_VOTE_NOTE_LENGTH for vote in meeting.votes}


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
        text = "the meeting's votes and attendance have been deleted, so it keeps no notes"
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
        if replaced and meeting.ended_us:  # perhaps to remove an erased name; too slow before that
            store.scrub()


def forget_note(client: Client, folder: Path, meeting: Meeting, vote: str) -> None:
    """Remove the note on a vote that is about to be deleted, so that no later vote inherits it."""
    if vote_field(vote) in read_notes(client, folder, meeting):
        save_notes(client, folder, meeting, {vote_field(vote): ""})


def check_note(meeting: Meeting, field: str, text: str) -> None:
    """Raise LocalError unless a tidy text fits one of `max_lengths`."""
    if len(text) > (most := max_lengths(meeting)[field]):
        raise local_error(
            f"{field}: it has {len(text):,} characters, and at most {most:,} are allowed",
            code="note-too-long",
            size=len(text),
            most=most,
        )
    if visible(text, keep="\n\t") != text:
        problem = f"{field}: it has a control character or a hidden one; type it again"
        raise local_error(problem, code="note-hidden")
