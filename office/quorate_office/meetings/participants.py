"""The names and weights of those who took part in a meeting, as they were when it ended.

Rule 1. Names are stored before the cluster is asked to end the meeting. The rest is fixed after
        that, or at the first reading if the meeting ended elsewhere.
Rule 2. Weights and totals come from the roll's log, up to the meeting's end in the audit log, or
        from its electorate's. So they are the same in every folder, and erasure leaves them.
Rule 3. A fixed name changes only by erasure, also by one from another folder.
Rule 4. A meeting's rows are deleted once the cluster has deleted its attendance.
"""

import json
import math
import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from itertools import dropwhile
from pathlib import Path
from typing import Any, NamedTuple

from quorate_client import AttendanceEvent, AuditLog, Client, Meeting, NotFound, PermissionDenied
from quorate_counting.rules import Headcount, Presence
from quorate_office.meetings.attendance import attendees, by_name, unnamed_member
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory, Member
from quorate_office.roll.former_names import NamedNumber, meeting_row, stored_names
from quorate_office.roll.roll_copy import voters_by_number
from quorate_office.store.database import STORE_FILE, Store
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_proto.signing.roll import Add, Change, Remove, parse_change
from quorate_record.meetings import MeetingTerms


class Participants(NamedTuple):
    """Those who attended, had a part in a proxy or were excluded, by name; and the totals."""

    members: Sequence[Member]
    presence: Presence


def numbers_in(meeting: Meeting, events: Iterable[AttendanceEvent]) -> set[int]:
    """Return the numbers of everybody whom the minutes name."""
    excluded = {number for vote in meeting.votes for number in vote.draft.excluded}
    return excluded | {number for each in events for number in (each.member, each.holder) if number}


def keep_names(client: Client, folder: Path, letters: CodeList | None, meeting: Meeting) -> None:
    """Store the names of a meeting that is about to end. Raises LocalError."""
    names = names_of(client, letters, numbers_in(meeting, client.list_attendance(meeting.name)))
    cluster = client.get_roll_head().cluster
    with _open(folder) as store, store.transaction() as database:
        key = meeting_row(store, cluster, meeting)
        database.executemany(
            "REPLACE INTO meeting_names VALUES (?, ?, ?, ?, ?)", [(key, *each) for each in names]
        )


def fixed_participants(
    client: Client,
    folder: Path,
    letters: CodeList | None,
    meeting: Meeting,
    events: Sequence[AttendanceEvent],
) -> Participants:
    """Return the participants of a meeting that has ended. The first call fixes them."""
    cluster = client.get_roll_head().cluster
    with _open(folder) as store:
        select = "SELECT id, presence, weights FROM meetings WHERE cluster = ? AND meeting_id = ?"
        select += " AND ended_us = ?"  # a restored meeting may end a second time
        which = cluster, meeting.terms.meeting_id, meeting.ended_us
        if not store.query(select, which):
            names = names_of(client, letters, numbers_in(meeting, events))
            totals, weights = _weigh(client, meeting, events)
            with store.transaction() as database:
                if not store.query(select, which):  # or another officer was faster
                    key = meeting_row(store, cluster, meeting)
                    database.executemany(
                        "INSERT OR IGNORE INTO meeting_names VALUES (?, ?, ?, ?, ?)",
                        [(key, *each) for each in names],
                    )
                    database.execute(
                        "UPDATE meetings SET ended_us = ?, presence = ?, weights = ?, erasures = 0 "
                        "WHERE id = ?",
                        (meeting.ended_us, to_json(totals.as_json()), json.dumps(weights), key),
                    )
        [(key, presence, written)] = store.query(select, which)
        _follow_erasures(client, store, key)
        rows = store.query(
            "SELECT number, login, display_name, member_number FROM meeting_names "
            "WHERE meeting = ?",
            (key,),
        )
    members = {n: unnamed_member(n)._replace(weight=weight) for n, weight in json.loads(written)}
    unnamed = dict(members)
    named = [
        unnamed.pop(number)._replace(login_id=login, display_name=name, member_number=own)
        for number, login, name, own in rows
        if number in members
    ]
    return Participants(
        [*by_name(named), *unnamed.values()], Presence.from_json(from_json(presence))
    )


def forget_deleted(client: Client, folder: Path) -> None:
    """Delete the rows of the meetings that the cluster has deleted, or whose attendance it has."""
    if not (folder / STORE_FILE).exists():
        return
    with Store(folder, create=False) as store:
        rows = store.query("SELECT id, cluster, meeting_id, name FROM meetings")
        own = client.get_roll_head().cluster if rows else b""
        gone = [key for key, cluster, *it in rows if cluster == own and _is_deleted(client, *it)]
        for key in gone:
            store.query("DELETE FROM meetings WHERE id = ?", (key,))
        if gone:
            store.scrub()


def _is_deleted(client: Client, meeting_id: bytes, name: str) -> bool:
    try:
        meeting = client.get_meeting(name)
    except NotFound:
        return True
    return meeting.terms.meeting_id != meeting_id or meeting.is_attendance_deleted


def _open(folder: Path) -> Store:
    return Store(folder, create=os.access(folder, os.W_OK))


def names_of(
    client: Client, letters: CodeList | None, numbers: Collection[int]
) -> list[NamedNumber]:
    """Return the names of these numbers. Those of former members come from the officers' store."""
    directory = Directory(client, letters)
    names = stored_names(directory.codes, directory.head.cluster, numbers)
    for number, member in directory.by_numbers(numbers).items():
        names[number] = NamedNumber(
            number, member.login_id, member.display_name, member.member_number
        )
    return list(names.values())


def replay_weights(
    terms: MeetingTerms, batches: Iterable[Mapping[str, Any]]
) -> tuple[dict[int, int], dict[int, int]]:
    """Return the weights of a meeting's members after these batches, and everybody's last one."""
    groups = (MEMBER, OWN_KEYS) if terms.has_electorate else terms.groups
    roll = dict[int, int]()
    last = dict[int, int]()
    for act in (parse_change(to_json(act)) for batch in batches for act in batch["acts"]):
        if isinstance(act, Add | Change | Remove):
            roll.pop(act.number, None)
        if isinstance(act, Add | Change):
            last[act.number] = act.weight
            if act.group in groups:
                roll[act.number] = act.weight
    return roll, last


def _weigh(
    client: Client, meeting: Meeting, events: Sequence[AttendanceEvent]
) -> tuple[Presence, list[tuple[int, int]]]:
    """Return the totals at the meeting's end, and each participant's last weight until then."""
    terms = meeting.terms
    if terms.has_electorate:  # which ends with the meeting
        rows = client.get_roll_log(electorate=terms.meeting_id)
        later: object = math.inf
    else:
        rows = client.get_roll_log()  # before the audit log, which then has all of its batches
        later = _first_batch_after(client.read_audit_log(), meeting)
    batches = (each for each in map(json.loads, rows) if "acts" in each and each["seq"] < later)
    roll, last = replay_weights(terms, batches)

    def total(numbers: Collection[int]) -> Headcount:
        return Headcount(len(numbers), sum(roll[each] for each in numbers))

    listed = [each for each in attendees((), meeting.terms, events) if each.member.number in roll]
    present = {each.member.number for each in listed if each.present}
    represented = {it.member.number for it in listed if it.holder and it.holder.number in present}
    totals = Presence(
        total(roll),
        total(present),
        total(represented - present),
        voting=total(present | represented),
    )
    return totals, [(each, last.get(each, 1)) for each in sorted(numbers_in(meeting, events))]


def _first_batch_after(log: AuditLog, meeting: Meeting) -> object:
    """Return the sequence number of the first change of the roll after the meeting's end."""
    end = "meeting-end", to_base64(meeting.terms.meeting_id)
    later = dropwhile(lambda row: (row.what, row.object.get("meeting")) != end, log.actions)
    batches = (row.object for row in later if row.what == "roll")
    return next((each["seq"] for each in batches if "electorate" not in each), math.inf)


def _follow_erasures(client: Client, store: Store, key: int) -> None:
    """After an erasure, ask the nodes about each participant who has left the roll."""
    erasures = sum(row.what == "erase" for row in client.read_audit_log().actions)
    if store.query("SELECT 1 FROM meetings WHERE id = ? AND erasures = ?", (key, erasures)):
        return
    named = dict(store.query("SELECT number, login FROM meeting_names WHERE meeting = ?", (key,)))
    former = named.keys() - {each.number for each in voters_by_number(client, named)}
    with suppress(PermissionDenied):  # only a registrar may ask
        erased = [named[each] for each in former if not client.plan_erasure(named[each]).known]
        with store.transaction() as database:
            database.executemany("DELETE FROM meeting_names WHERE login = ?", zip(erased))
            database.execute("UPDATE meetings SET erasures = ? WHERE id = ?", (erasures, key))
        if erased:
            store.scrub()
