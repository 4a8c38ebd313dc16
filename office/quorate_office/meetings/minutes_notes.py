"""What officers add to a meeting's minutes: their names, the chair's notes, earlier wordings.

Each text is a row of the store, so shared desks have it, and two officers can edit different ones.
The rows are deleted with the meeting's attendance; see `participants`.
"""

import logging
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from quorate_client import Client, LocalError, Meeting, MeetingVote, VoteDraft
from quorate_client.errors import local_error
from quorate_counting.display import visible
from quorate_office.elections.decision_rules import Candidacy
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
_DIGEST_LENGTH = 64
_QUESTION_CHARS = 80
_MAX_AMENDED_LENGTH = 60_000
"""Enough for a full agenda of amendments with the longest names."""
_NOT_KEPT = "the minutes will lack the earlier wording of %s: %s"
_Lines = Mapping[str, Sequence[str]]
"""Lines to add, by field."""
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


def withdrawn_field(vote: str) -> str:
    """Return the field that has the candidates who left a vote's ballot, one on each line."""
    return f"withdrawn-{vote}"


def printed_field(vote: str) -> str:
    """Return the field that identifies a vote's printed ballot papers: see `printed_papers`."""
    return f"printed-{vote}"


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
    _try_to_keep(client, folder, meeting, vote, {earlier_field(vote.name): [old_wording]})


def keep_former_candidates(  # noqa: PLR0913 - a vote, and the two ways to leave it
    client: Client,
    folder: Path,
    meeting: Meeting,
    vote: MeetingVote,
    *,
    withdrawn: Iterable[Candidacy],
    is_rewritten: bool,
) -> None:
    """Store the candidates whom an edit is about to remove.

    `is_rewritten`: further names go that are no withdrawals, such as misspelt ones. The minutes
    then get the whole ballot as an earlier wording.
    """
    lines = {
        withdrawn_field(vote.name): [_candidate_line(vote.draft, gone) for gone in withdrawn],
        earlier_field(vote.name): [whole_wording_of(vote.draft)] if is_rewritten else [],
    }
    _try_to_keep(client, folder, meeting, vote, lines)


def _try_to_keep(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote, lines: _Lines
) -> None:
    if not is_officers_folder(folder):
        log.warning(_NOT_KEPT, vote.name, "this folder has no member list; see --codes")
        return
    try:
        _add_lines(client, folder, meeting, lines)
    except LocalError as error:  # the meeting must go on
        log.warning(_NOT_KEPT, vote.name, error)


def keep_withdrawn(
    client: Client, folder: Path, meeting: Meeting, vote: MeetingVote, candidacy: Candidacy
) -> None:
    """Store a candidate who is about to be taken off the ballot. Raises LocalError."""
    line = _candidate_line(vote.draft, candidacy)
    _add_lines(client, folder, meeting, {withdrawn_field(vote.name): [line]})


def withdrawn_candidates(vote: MeetingVote, notes: Mapping[str, str]) -> list[str]:
    """Return the candidates who have left a vote's ballot, and are not on it again."""
    standing = {
        _candidate_line(vote.draft, Candidacy(question, name))
        for question in vote.draft.questions
        for name in question.choices
    }
    lines = notes.get(withdrawn_field(vote.name), "").splitlines()
    return [line for line in lines if line and line not in standing]


def _candidate_line(draft: VoteDraft, candidacy: Candidacy) -> str:
    """Return a candidate's name, with the beginning of the question if the vote has several."""
    line = candidacy.name
    if len(draft.questions) > 1:
        line += f" ({candidacy.question.text[:_QUESTION_CHARS]})"
    return visible(" ".join(line.split()))


def keep_corrected(client: Client, folder: Path, meeting: Meeting, vote: MeetingVote) -> None:
    """Store the wording that a correction is about to replace. Raises LocalError."""
    lines = {corrected_field(vote.name): [whole_wording_of(vote.draft)]}
    _add_lines(client, folder, meeting, lines)


def _add_lines(client: Client, folder: Path, meeting: Meeting, added: _Lines) -> None:
    notes = read_notes(client, folder, meeting)
    changed = dict[str, str]()
    for field, lines in added.items():
        distinct = dict.fromkeys([*notes.get(field, "").splitlines(), *lines])
        changed[field] = "\n".join(distinct)[:_MAX_EARLIER_LENGTH]
    save_notes(client, folder, meeting, changed)


def max_lengths(meeting: Meeting) -> dict[str, int]:
    """Return a meeting's fields, each with its limit in characters."""
    lengths = dict(_MAX_LENGTHS)
    for item in meeting.agenda:
        lengths |= _max_lengths_of(item.name)
    return lengths


def _max_lengths_of(item: str) -> dict[str, int]:
    return {
        vote_field(item): MAX_VOTE_NOTE_LENGTH,
        earlier_field(item): _MAX_EARLIER_LENGTH,
        corrected_field(item): _MAX_EARLIER_LENGTH,
        withdrawn_field(item): _MAX_EARLIER_LENGTH,
        amended_field(item): _MAX_AMENDED_LENGTH,
        printed_field(item): _DIGEST_LENGTH,
    }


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
    fields = [field for field in _max_lengths_of(vote) if field in notes]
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
