"""Counts, for one election, the codes that a hosted desk showed or redirected.

Rule 1. There is a number only if it is complete: the desk has counted since before the election's
        codes existed, and no restore or repair may have lost a row of `accounts.disclosures`.
Rule 2. A redirection counts from LOOK_BACK_DAYS before the announcement until voting ends.
Rule 3. A member counts once, and is left out only if they are known to have no code here.
Rule 4. Nothing here reads who has voted.
"""

import json
import time
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, NotFound, QuorateError, VoteState
from quorate_client.acting import acting_officer
from quorate_client.sealed.definition import added_voters
from quorate_counting.definition import ELECTION_CODES
from quorate_counting.publishing.code_count import CodeCount, NoCount, Recipient, Way
from quorate_office.accounts.disclosures import (
    ANY_ELECTION,
    EVERYBODY,
    LASTING,
    latest_numbers,
    record_disclosure,
)
from quorate_office.accounts.store import AccountStore
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.sets import find_electorate, whole_electorate
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.store.schema.electorates import CODE_COUNTS
from quorate_office.store.schema.invitations import CODE_LOGS
from quorate_office.votes.cluster_id import cluster_id
from quorate_proto.signing.electorate import OWN_KEYS
from quorate_proto.v1.election_pb2 import Election

LOOK_BACK_DAYS = 90
MAX_NAMES = 200
_DAY_US = 86_400 * 1_000_000


class Disclosed(NamedTuple):
    """An election's count, with the members' names for officers. No certificate has those.

    `names` has the first MAX_NAMES of each recipient's members, and none if that is everybody.
    """

    code_count: CodeCount
    names: dict[Recipient, list[str]]


class _Start(NamedTuple):
    """A row of `code_counts`."""

    cluster: str
    began_us: int
    backup_us: int


class _Row(NamedTuple):
    way: Way
    officer: str
    numbers: set[int] | None
    is_redirection: bool


def begin_count(client: Client, codes: CodeList, electorate_id: bytes, kind: str) -> None:
    """Note that a new electorate's codes are counted, if this is a hosted desk's folder."""
    if kind != ELECTION_CODES or not _is_hosted(codes.path.parent):
        return
    row = (electorate_id, cluster_id(client), time.time_ns() // 1000)
    sql = "INSERT OR IGNORE INTO code_counts VALUES (?, ?, ?, 0)"
    retrying(lambda: codes.store.query(sql, row))


def _is_hosted(folder: Path) -> bool:
    if acting_officer():
        return True
    try:  # a command on the desk's server can announce too
        accounts = AccountStore(folder).current()
    except QuorateError:
        return False
    return bool(accounts.public_url or accounts.officers)


def record_shown(
    client: Client, codes: CodeList, name: str, way: Way, letters: Iterable[Letter]
) -> None:
    """Record that the officer gets these codes. Without an election's `name`, they are lasting."""
    if not acting_officer():
        return
    with_code = [letter for letter in letters if letter.code]
    # An election's letter has its entry's number. A guest has no other.
    listed = codes.get_all([letter.name for letter in with_code])
    numbers = {letter.name: listed.get(letter.name, letter).number for letter in with_code}
    parts = _parts_of(client, codes, name)
    if not parts:
        record_disclosure(codes.store, way, set(numbers.values()), LASTING)
    for part in parts:
        # A code of a set opens all of its member's parts, and no others.
        logins = [entry.name for entry in part.entries(numbers)] if len(parts) > 1 else numbers
        record_disclosure(codes.store, way, {numbers[login] for login in logins}, part.id)


def record_practice_shown(client: Client, codes: CodeList, name: str) -> None:
    """Record that the officer reads a practice's mail, which has every sample member's code."""
    if acting_officer():
        for electorate_id in [part.id for part in _parts_of(client, codes, name)] or [LASTING]:
            record_disclosure(codes.store, Way.SCREEN, EVERYBODY, electorate_id)


def record_all_shown(folder: Path, way: Way) -> None:
    """Record that the officer gets the codes of every election."""
    if acting_officer():
        with Store(folder) as store:
            record_disclosure(store, way, EVERYBODY)


def _parts_of(client: Client, codes: CodeList, name: str) -> Sequence[Electorate]:
    """Return the electorates that the codes of this election are for."""
    electorate = find_electorate(client, codes, name) if name else None
    parts = list(whole_electorate(electorate).parts) if electorate else []
    if electorate and electorate.is_meeting:  # its notice and its door also give these out
        for vote in client.get_meeting(electorate.name).advance_votes:
            if vote.state == VoteState.OPEN:
                parts += _parts_of(client, codes, vote.election)
    return parts


def count_at_desk(client: Client, folder: Path, name: str, *, is_hosted: bool) -> Disclosed:
    """Return what a desk says of an election's codes. Raises NotFound and LocalError."""
    if not is_hosted:
        return Disclosed(CodeCount(total=NoCount.OWN_COMPUTER), {})
    election = client.get_election(name, as_officer=True)
    with Store(folder, create=False) as store:
        return _count(client, store, [election], election.turnout.eligible)


def count_codes(client: Client, store: Store, parts: Sequence[Election], members: int) -> CodeCount:
    """Return one count for some parts that have so many members. Raises NotFound and LocalError."""
    # A command, or a desk that shares the office, has the hosted desk's count too.
    if not store.query("SELECT 1 FROM code_counts LIMIT 1") and not _is_hosted(store.folder):
        return CodeCount(total=NoCount.OWN_COMPUTER)
    return _count(client, store, parts, members).code_count


def _has_lasting_codes(client: Client, election: Election) -> bool:
    if not election.electorate:
        return True
    if election.HasField("delete_time"):  # its definition may be gone
        return False
    if election.meeting:
        return client.get_meeting(election.meeting).terms.codes != ELECTION_CODES
    return client.get_election_details(election.name).definition.codes != ELECTION_CODES


def _count(client: Client, store: Store, parts: Sequence[Election], members: int) -> Disclosed:
    numbers_of = defaultdict[tuple[Way, str], set[int]](set)
    have_all = set[tuple[Way, str]]()
    for part in parts:
        start = _read_start(client, store, part)
        if isinstance(start, NoCount):
            return Disclosed(CodeCount(total=start, is_hosted=start == NoCount.RESTORED), {})
        rows = _read_rows(store, part, start)
        redirected = {number for row in rows if row.is_redirection for number in row.numbers or ()}
        outsiders = _outsiders(client, store, part, redirected)
        for way, officer, numbers, is_redirection in rows:
            if numbers is None:
                have_all.add((way, officer))
            left_out = outsiders if is_redirection else set[int]()
            numbers_of[way, officer] |= set(numbers or ()) - left_out
    total = len(set[int]().union(*numbers_of.values()))
    if have_all:
        total = max(total, members)

    names = dict[Recipient, list[str]]()
    for (way, officer), own_numbers in numbers_of.items():
        if (way, officer) in have_all:
            names[Recipient(way, officer, total)] = []
        elif own_numbers:
            names[Recipient(way, officer, len(own_numbers))] = _names_of(store, own_numbers)
    return Disclosed(CodeCount(total=total, recipients=tuple(names), is_hosted=True), names)


def _read_start(client: Client, store: Store, election: Election) -> _Start | NoCount:
    """Return when an election's count began, or why it is not complete (rule 1)."""
    if _has_lasting_codes(client, election):
        return NoCount.LASTING_CODES
    sql = "SELECT cluster, began_us, backup_us FROM code_counts WHERE electorate = ?"
    starts = store.query(sql, (election.electorate,))
    if not starts:
        return NoCount.NOT_KEPT
    start = _Start(*starts[0])
    if may_be_cut_short(client, election, start.cluster, start.backup_us):
        return NoCount.RESTORED
    return start


def may_be_cut_short(client: Client, election: Election, cluster: str, backup_us: int) -> bool:
    """Return whether the store or the cluster is from a backup made before voting had ended.

    `cluster` is the cluster's id when the count began, and `backup_us` the time of the store's
    backup, or 0.
    """
    if 0 < backup_us < election.end_time.ToMicroseconds():
        return True
    if election.HasField("restore"):
        return True
    if backup_us:  # voting had ended, so the backup has everything
        return False
    # A restore does not mark a vote that opens after it, though its codes may be older.
    may_open_later = election.meeting or (election.HasField("open_time") and not election.sealed)
    if not may_open_later or cluster_id(client) == cluster:
        return False
    return _restored_to_us(client) < election.end_time.ToMicroseconds()


def keep_backup_time(client: Client, store: Store) -> None:
    """Give the counts from before a restore its backup's time, which the cluster will forget.

    A shared store comes back with the cluster, so no backup of the folder has given them one.
    """
    values = (_restored_to_us(client), cluster_id(client))
    for table in (CODE_COUNTS, CODE_LOGS):
        sql = f"UPDATE {table.name} SET backup_us = ? WHERE NOT backup_us AND cluster != ?"  # noqa: S608
        store.query(sql, values)


def _restored_to_us(client: Client) -> int:
    """Return the earliest time to which a restore that is not dealt with went back, or 0."""
    times = [restore.data_time.ToMicroseconds() for restore in client.list_restores()]
    return min(times, default=0)


def _read_rows(store: Store, election: Election, start: _Start) -> list[_Row]:
    """Return the disclosures that concern an election, oldest first (rule 2)."""
    sql = """SELECT way, officer, members, electorate = :any FROM disclosures
        WHERE (electorate = :any AND at_us BETWEEN :since AND :end)
            OR (electorate = :own AND (at_us <= :end OR NOT :has_later_votes))
        ORDER BY at_us"""
    values = {
        "any": ANY_ELECTION,
        "own": election.electorate,
        "since": start.began_us - LOOK_BACK_DAYS * _DAY_US,
        "end": election.end_time.ToMicroseconds(),
        "has_later_votes": bool(election.meeting),  # which share its codes
    }
    rows = list[_Row]()
    for way, officer, members, is_redirection in store.query(sql, values):
        recorded = json.loads(members)
        numbers = None if recorded is None else latest_numbers(store, recorded)
        rows.append(_Row(Way(way), officer, numbers, bool(is_redirection)))
    return rows


def _outsiders(client: Client, store: Store, election: Election, numbers: set[int]) -> set[int]:
    """Return those of these members who are known to have no code in an election (rule 3)."""
    if not numbers or election.HasField("delete_time"):
        return set()
    try:
        if election.meeting:  # its entries have the roll's numbers, and can be removed again
            entries = added_voters(client.get_roll_log(electorate=election.electorate))
            with_code = [number for number, (kind, _) in entries.items() if kind != OWN_KEYS]
            return numbers - latest_numbers(store, with_code)
        sql = "SELECT number, login FROM codes WHERE number IN (SELECT value FROM json_each(?))"
        logins = dict[int, str](store.query(sql, (json.dumps(list(numbers)),)))
        voters = set[str]()
        for names in in_pages(sorted(set(logins.values()))):
            page = client.list_entries(election.electorate, names=names)
            voters.update(entry.name for entry in page if entry.group != OWN_KEYS)
    except NotFound:  # the ballots were deleted just now
        return set()
    return {number for number, login in logins.items() if login not in voters}


def _names_of(store: Store, numbers: Collection[int]) -> list[str]:
    """Return the first names of these members, by the alphabet. Guests and the erased have none."""
    sql = """SELECT DISTINCT iif(shown_as = '', login, shown_as), number FROM codes
        WHERE number IN (SELECT value FROM json_each(?)) ORDER BY 1 LIMIT ?"""
    rows = store.query(sql, (json.dumps(list(numbers)), MAX_NAMES))
    return [name for name, _ in rows]
