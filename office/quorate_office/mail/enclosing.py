"""Reads and logs the codes that a meeting's notice encloses; see `letters.enclosures`."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from quorate_client import Client
from quorate_client.errors import local_error
from quorate_office.letters.mailing import AdvanceBallot, LetterElection
from quorate_office.letters.recipients import Only
from quorate_office.mail.entries import address_book
from quorate_office.roll.code_log import code_id, enclosing_meeting, log_enclosed
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store

EnclosedIds = Mapping[str, Sequence[tuple[bytes, bytes]]]
"""By the name of each election, the ids of each reader's code for the meeting and for it."""


def with_enclosures(
    client: Client, codes: CodeList, meeting: LetterElection, only: Only = None
) -> LetterElection:
    """Add the members' entries in the elections that are open in advance. Raises QuorateError."""
    ballots = list[AdvanceBallot]()
    for ballot in meeting.advance:
        letters = (
            address_book(client, codes, ballot.election).letters(only) if ballot.is_open else ()
        )
        ballots.append(replace(ballot, letters={letter.name: letter for letter in letters}))
    return replace(meeting, advance=ballots) if ballots else meeting


def enclosed_ids(meeting: LetterElection, readers: Iterable[Letter]) -> EnclosedIds:
    """Return which codes go out with those of these readers."""
    pairs = {ballot.election.name: list[tuple[bytes, bytes]]() for ballot in meeting.advance}
    for reader in readers:
        for ballot in meeting.advance:
            if letter := ballot.letters.get(reader.name):
                pair = (code_id(reader.code, reader.salt), code_id(letter.code, letter.salt))
                pairs[ballot.election.name].append(pair)
    return pairs


def invited_with(folder: Path, name: str) -> str:
    """Return the meeting whose notice has an election's codes, or else the name itself."""
    with Store(folder, create=False) as store:
        return enclosing_meeting(store, name) or name


def require_own_invitation(store: Store, name: str) -> None:
    """Raise LocalError for an election whose members are invited by a meeting's notice."""
    if meeting := enclosing_meeting(store, name):
        raise local_error(
            f"this election's link goes out with the notice of the meeting {meeting}; send that "
            "again to a member who lacks it; see `quorate mail resend`",
            code="mail-with-notice",
            meeting=meeting,
        )


def log_enclosures(store: Store, meeting: str, ids: EnclosedIds) -> None:
    """Log them for each election's count of invitations. Raises LocalError."""
    for election, pairs in ids.items():
        log_enclosed(store, election, meeting, pairs)
