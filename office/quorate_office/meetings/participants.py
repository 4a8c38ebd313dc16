"""The names and weights of those who took part in a meeting, as they were when it ended.

The minutes must not change when the member list does later. So the officers' store keeps them.

Rule 1. Names are stored before the cluster is asked to end the meeting. The rest is fixed after
        that, or at the first reading if the meeting ended elsewhere.
Rule 2. Weights and totals come from the roll's log, up to the meeting's end in the audit log, or
        from its electorate's. So they are the same in every folder, and erasure leaves them.
Rule 3. A fixed name changes only by erasure, also by one from another folder.
Rule 4. A meeting's rows are deleted once the cluster has deleted its attendance.
Rule 5. Who has a namesake is stored with the names, so that erasing one changes no other's entry.
"""

import json
import math
import os
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from quorate_client import (
    AttendanceEvent,
    AuditLog,
    Client,
    LocalError,
    Meeting,
    NotFound,
    PermissionDenied,
)
from quorate_counting.rules import Headcount, Presence
from quorate_office.meetings.attendance import attendees, by_name, unnamed_member
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.former_names import NamedNumber, meeting_row, stored_names
from quorate_office.roll.roll_copy import voters_by_number
from quorate_office.store.database import STORE_FILE, Store
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_proto.signing.roll import Add, Change, Remove, parse_change
from quorate_record.meetings import MeetingTerms

_NAMESAKES = "namesakes"
"""The field of `meeting_notes` that has their numbers on the roll, with spaces between them."""


class Participants(NamedTuple):
    """Those who attended, had a part in a proxy or were excluded, and the totals at the end."""

    members: Sequence[Member]
    """Sorted by name. Those whose name is unknown or erased come last."""
    presence: Presence


class _StoredMeeting(NamedTuple):
    """An ended meeting's row in the store. `presence` and `weights` are JSON."""

    key: int
    presence: bytes
    weights: str


def numbers_in(meeting: Meeting, events: Iterable[AttendanceEvent]) -> set[int]:
    """Return the numbers of everybody whom the minutes name."""
    numbers = set[int]()
    for vote in meeting.votes:
        numbers.update(vote.draft.excluded)
    for event in events:
        numbers.update(number for number in (event.member, event.holder) if number)
    return numbers


def keep_names(client: Client, folder: Path, codes: CodeList | None, meeting: Meeting) -> None:
    """Store the names of a meeting that is about to end. Raises LocalError."""
    names = names_of(client, codes, numbers_in(meeting, client.list_attendance(meeting.name)))
    cluster = client.get_roll_head().cluster
    with _open(folder) as store, store.transaction() as database:
        key = meeting_row(store, cluster, meeting)
        database.executemany(
            "REPLACE INTO meeting_names VALUES (?, ?, ?, ?, ?)", [(key, *name) for name in names]
        )
        _note_namesakes(store, key)


def find_namesakes(names: Mapping[int, str]) -> set[int]:
    """Return the numbers whose name another number has too."""
    keys = {number: name_key(name) for number, name in names.items()}
    uses = Counter(keys.values())
    return {number for number, key in keys.items() if uses[key] > 1}


def _note_namesakes(store: Store, key: int) -> None:
    """Apply rule 5, unless that is done."""
    names = store.query("SELECT number, display_name FROM meeting_names WHERE meeting = ?", (key,))
    noted = _noted_namesakes(store, key)
    namesakes = noted | find_namesakes(dict(names))
    if namesakes != noted:
        numbers = " ".join(map(str, sorted(namesakes)))
        with store.transaction() as database:
            database.execute(
                "REPLACE INTO meeting_notes VALUES (?, ?, ?)", (key, _NAMESAKES, numbers)
            )


def _noted_namesakes(store: Store, key: int) -> set[int]:
    select = "SELECT text FROM meeting_notes WHERE meeting = ? AND field = ?"
    rows = store.query(select, (key, _NAMESAKES))
    return {int(number) for (numbers,) in rows for number in numbers.split()}


def read_namesakes(client: Client, folder: Path, meeting: Meeting) -> set[int]:
    """Return the numbers of the `fixed_participants` who had a namesake among them."""
    if not meeting.ended_us:
        return set()
    with _open(folder) as store:
        stored = _find_ended(store, client.get_roll_head().cluster, meeting)
        return _noted_namesakes(store, stored.key) if stored else set()


def fixed_participants(
    client: Client,
    folder: Path,
    codes: CodeList | None,
    meeting: Meeting,
    events: Sequence[AttendanceEvent],
) -> Participants:
    """Return the participants of a meeting that has ended. The first call fixes them."""
    cluster = client.get_roll_head().cluster
    with _open(folder) as store:
        stored = _find_ended(store, cluster, meeting)
        if stored is None:
            names = names_of(client, codes, numbers_in(meeting, events))
            presence, weights = _totals_at_end(client, meeting, events)
            stored = _store_ended(store, cluster, meeting, names, presence, weights)
        with suppress(LocalError):  # minutes of an earlier release also open during a held upgrade
            _note_namesakes(store, stored.key)
        _follow_erasures(client, store, stored.key)
        rows = store.query(
            "SELECT number, login, display_name, member_number FROM meeting_names "
            "WHERE meeting = ?",
            (stored.key,),
        )

    unnamed = {
        number: unnamed_member(number)._replace(weight=weight)
        for number, weight in json.loads(stored.weights)
    }
    named = list[Member]()
    for number, login, name, member_number in rows:
        if member := unnamed.pop(number, None):
            named.append(
                member._replace(login_id=login, display_name=name, member_number=member_number)
            )
    members = [*by_name(named), *unnamed.values()]
    return Participants(members, Presence.from_json(from_json(stored.presence)))


def _find_ended(store: Store, cluster: bytes, meeting: Meeting) -> _StoredMeeting | None:
    # A restored meeting may end a second time, so the time of the end must match too.
    rows = store.query(
        "SELECT id, presence, weights FROM meetings "
        "WHERE cluster = ? AND meeting_id = ? AND ended_us = ?",
        (cluster, meeting.terms.meeting_id, meeting.ended_us),
    )
    return _StoredMeeting(*rows[0]) if rows else None


def _store_ended(  # noqa: PLR0913, PLR0917 - all of one transaction
    store: Store,
    cluster: bytes,
    meeting: Meeting,
    names: Sequence[NamedNumber],
    presence: Presence,
    weights: Sequence[tuple[int, int]],
) -> _StoredMeeting:
    """Fix the participants. Names that `keep_names` has stored stay as they are."""
    with store.transaction() as database:
        if stored := _find_ended(store, cluster, meeting):  # another officer was faster
            return stored
        key = meeting_row(store, cluster, meeting)
        stored = _StoredMeeting(key, to_json(presence.as_json()), json.dumps(weights))
        database.executemany(
            "INSERT OR IGNORE INTO meeting_names VALUES (?, ?, ?, ?, ?)",
            [(key, *name) for name in names],
        )
        database.execute(
            "UPDATE meetings SET ended_us = ?, presence = ?, weights = ?, erasures = 0 "
            "WHERE id = ?",
            (meeting.ended_us, stored.presence, stored.weights, key),
        )
    return stored


def forget_deleted(client: Client, folder: Path) -> None:
    """Delete the rows of the meetings that the cluster has deleted, or whose attendance it has."""
    if not (folder / STORE_FILE).exists():
        return
    with Store(folder, create=False) as store:
        rows = store.query("SELECT id, cluster, meeting_id, name FROM meetings")
        if not rows:
            return
        this_cluster = client.get_roll_head().cluster
        deleted_keys = [
            key
            for key, cluster, meeting_id, name in rows
            if cluster == this_cluster and _is_deleted(client, meeting_id, name)
        ]
        for key in deleted_keys:
            store.query("DELETE FROM meetings WHERE id = ?", (key,))
        if deleted_keys:
            store.scrub()


def _is_deleted(client: Client, meeting_id: bytes, name: str) -> bool:
    try:
        meeting = client.get_meeting(name)
    except NotFound:
        return True
    return meeting.terms.meeting_id != meeting_id or meeting.is_attendance_deleted


def _open(folder: Path) -> Store:
    return Store(folder, create=os.access(folder, os.W_OK))


def names_of(client: Client, codes: CodeList | None, numbers: Collection[int]) -> list[NamedNumber]:
    """Return the names of these numbers. Those of former members come from the officers' store."""
    directory = Directory(client, codes)
    names = stored_names(directory.codes, directory.head.cluster, numbers)
    for number, member in directory.by_numbers(numbers).items():
        names[number] = NamedNumber(
            number, member.login_id, member.display_name, member.member_number
        )
    return list(names.values())


def replay_weights(
    terms: MeetingTerms, batches: Iterable[Mapping[str, Any]]
) -> tuple[dict[int, int], dict[int, int]]:
    """Replay batches of the roll's log, and return two maps from numbers to weights.

    The first has the meeting's members after the batches. The second has the last weight of
    everybody who was ever on the roll.
    """
    groups = (MEMBER, OWN_KEYS) if terms.has_electorate else terms.groups
    members = dict[int, int]()
    last_weights = dict[int, int]()
    for batch in batches:
        for written in batch["acts"]:
            change = parse_change(to_json(written))
            if isinstance(change, Add | Change | Remove):
                members.pop(change.number, None)
            if isinstance(change, Add | Change):
                last_weights[change.number] = change.weight
                if change.group in groups:
                    members[change.number] = change.weight
    return members, last_weights


def _totals_at_end(
    client: Client, meeting: Meeting, events: Sequence[AttendanceEvent]
) -> tuple[Presence, list[tuple[int, int]]]:
    """Return the totals at the meeting's end, and each participant's last weight until then."""
    terms = meeting.terms
    if terms.has_electorate:  # which ends with the meeting
        rows = client.get_roll_log(electorate=terms.meeting_id)
        first_later: object = math.inf
    else:
        rows = client.get_roll_log()  # before the audit log, which then has all of its batches
        first_later = _first_batch_after(client.read_audit_log(), meeting)
    batches = (row for row in map(json.loads, rows) if "acts" in row and row["seq"] < first_later)
    members, last_weights = replay_weights(terms, batches)

    def headcount(numbers: Collection[int]) -> Headcount:
        return Headcount(len(numbers), sum(members[number] for number in numbers))

    attendance = [
        attendee for attendee in attendees((), terms, events) if attendee.member.number in members
    ]
    present = {attendee.member.number for attendee in attendance if attendee.present}
    represented = {
        attendee.member.number
        for attendee in attendance
        if attendee.holder and attendee.holder.number in present
    }
    presence = Presence(
        members=headcount(members),
        present=headcount(present),
        represented=headcount(represented - present),
        voting=headcount(present | represented),
    )
    participants = sorted(numbers_in(meeting, events))
    return presence, [(number, last_weights.get(number, 1)) for number in participants]


def _first_batch_after(log: AuditLog, meeting: Meeting) -> object:
    """Return the sequence number of the first change of the roll after the meeting's end."""
    meeting_id = to_base64(meeting.terms.meeting_id)
    has_ended = False
    for row in log.actions:
        if row.what == "meeting-end" and row.object.get("meeting") == meeting_id:
            has_ended = True
        elif has_ended and row.what == "roll" and "electorate" not in row.object:
            return row.object["seq"]
    return math.inf


def _follow_erasures(client: Client, store: Store, key: int) -> None:
    """Delete the names of participants who were erased since the last call (rule 3)."""
    erasures = sum(1 for row in client.read_audit_log().actions if row.what == "erase")
    if store.query("SELECT 1 FROM meetings WHERE id = ? AND erasures = ?", (key, erasures)):
        return
    logins = dict(store.query("SELECT number, login FROM meeting_names WHERE meeting = ?", (key,)))
    on_roll = {voter.number for voter in voters_by_number(client, logins)}
    former = [login for number, login in logins.items() if number not in on_roll]
    with suppress(PermissionDenied):  # only a registrar may ask
        erased = [(login,) for login in former if not client.plan_erasure(login).known]
        with store.transaction() as database:
            database.executemany("DELETE FROM meeting_names WHERE login = ?", erased)
            database.execute("UPDATE meetings SET erasures = ? WHERE id = ?", (erasures, key))
        if erased:
            store.scrub()
