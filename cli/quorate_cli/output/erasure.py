"""The plan and the result of erasing a person, as text and as JSON."""

from collections.abc import Iterator
from pathlib import Path

from quorate_office.erasure import Erasure, Remnant
from quorate_office.erasure import RemnantKind as Kind

_REMAINS = {
    Kind.ELECTION: "the election {where} has the name in its text, such as a candidate's; "
    "results and signatures depend on that text",
    Kind.DRAFT: "the draft {where} has the name; change or discard it",
    Kind.MEETING: "the meeting {where} has the name in its text or its agenda",
    Kind.RELAY: "the signed files of a sealed election's trustees have the name",
    Kind.CERTIFICATE: "an officer's certificate has the name; checking their signatures needs it",
    Kind.AUDIT_LOG: "row {where} of the audit log has the name; it is signed, and cannot change",
    Kind.VOTER: "another voter, {where}, has the same name",
    Kind.GROUP: "the group {where} has the name",
    Kind.MORE: "perhaps more places on the nodes; only the first {amount:,} are listed",
    Kind.NODE: "the disk of {where}, which is down or still at work; it cleans itself when it runs",
    Kind.FILE: "{where} has the name or the e-mail address; check it, and edit or delete it",
    Kind.STORED: "{where}, which is kept in that folder's office.sqlite, has the name or the "
    "e-mail address; change it at the desk",
    Kind.UNSEARCHED: "{where} was not searched; check it yourself",
    Kind.BACKUP_FILE: "{where} is a backup from before; make a new one, and delete this one",
    Kind.CODE_LIST: "the codes file, which was not found; repeat this with --codes FILE.csv",
    Kind.OTHER_DESKS: "another desk's copy, until that desk next runs; and letters or exports that "
    "were saved there",
    Kind.MEMBER_LIST: "your own member list: remove them, or the next import adds them again",
    Kind.BACKUPS: "earlier backups, until they are pruned (scheduled ones by default after 35 "
    "days) or deleted; after restoring one, erase again",
    Kind.MAILS: "{amount:,} sent e-mail{s}, at the recipient and perhaps at your mail provider",
    Kind.LETTERS: "{amount:,} letter{s}, if printed",
    Kind.BALLOTS: "without the name: {amount:,} ballot{s}, still counted",
    Kind.ATTENDANCE: "without the name: attendance at {amount:,} meeting{s}; minutes that were "
    "saved or printed still have the name",
    Kind.ROLL_LOG: "without the name: number, group, weight, public keys and a salted hash in the "
    "roll's signed log, which audits need; letters of earlier releases have the salt",
    Kind.HASHED_ROWS: "without the name: a salted hash in {amount:,} row{s} of the audit log",
}
"""The text for each kind of `Remnant`. `{s}` is the plural ending."""
_IN_TABLES = {
    "meeting_editions": "an agenda that was sent to the members has the name; it goes when its "
    "meeting ends, or with `quorate mail forget MEETING`",
    "former_wordings": "an earlier wording of a meeting's vote has the name; it goes when the "
    "meeting's votes are deleted",
    "meeting_notes": "a note or an earlier wording for a meeting's minutes has the name; edit it "
    "at the desk, among the minutes' names and notes",
}
"""The texts for those tables of a store that the officer cannot simply edit."""
_KINDS_WITH_PATH = {Kind.FILE, Kind.STORED, Kind.UNSEARCHED, Kind.BACKUP_FILE}


def erasure_lines(erasure: Erasure, *, done: bool) -> Iterator[str]:
    """Yield what is or will be erased, and what remains."""
    person = erasure.login_id
    if erasure.display_name != erasure.login_id:
        person = f"{erasure.display_name} (login id {erasure.login_id})"
    yield f"erased: {person}" if done else f"to be erased: {person}"
    if erasure.is_member:
        yield "  from the roll: they can no longer log in or vote"
    if erasure.on_nodes:
        yield "  from the nodes and all later backups"
    else:
        yield "  the nodes do not have the name"
    for path in erasure.files:
        yield f"  from {_relative_path(path)}"
    if erasure.created:
        yield f"  the elections that they created ({erasure.created:,}) belong to the officers"
    yield "what remains:" if done else "what will remain:"
    for remnant in erasure.remains:
        yield f"  - {_describe(remnant)}"


def erasure_json(erasure: Erasure, *, done: bool) -> dict[str, object]:
    """Return the same facts for programs."""
    return {
        "voter": erasure.login_id,
        "erased": done,
        "on_nodes": erasure.on_nodes,
        "removed_from_roll": erasure.is_member,
        "elections_transferred": erasure.created,
        "files": [str(path) for path in erasure.files],
        "remains": [
            remnant._asdict() | {"text": _describe(remnant)} for remnant in erasure.remains
        ],
        "pending_nodes": [
            remnant.where for remnant in erasure.remains if remnant.kind is Kind.NODE
        ],
    }


def _describe(remnant: Remnant) -> str:
    kind, where, amount = remnant
    if kind is Kind.STORED and Path(where).name in _IN_TABLES:
        return _IN_TABLES[Path(where).name]
    if kind in _KINDS_WITH_PATH:
        where = _relative_path(Path(where))
    return _REMAINS[kind].format(where=where, amount=amount, s="" if amount == 1 else "s")


def _relative_path(path: Path) -> str:
    current_folder = Path.cwd()
    return str(path.relative_to(current_folder) if current_folder in path.parents else path)
