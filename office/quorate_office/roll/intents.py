"""Changes of both the code list and the roll: store the intent, ask the cluster, and settle.

Rule 1. An intent takes effect if the roll has its change. The next command finishes it.
Rule 2. It is dropped only when its change can never arrive: the cluster has refused it, or the roll
        has got another batch. A batch is signed for one place in the roll's log.
Rule 3. It is deleted last, so settling may be interrupted and repeated.
"""

import json
import logging
from collections.abc import Container, Generator, Iterable, Mapping
from contextlib import ExitStack, contextmanager, suppress

from quorate_client import Client, LocalError, PermissionDenied
from quorate_office.roll.cards import renew_cards
from quorate_office.roll.credentials import CodeList, Letter
from quorate_office.roll.roll_copy import (
    CodeState,
    accepts,
    code_state,
    in_pages,
    mark_stale,
    voters_by_number,
)
from quorate_office.roll.stored_codes import ENTRY, NOT_SENT, REWRITTEN, Intent
from quorate_proto.signing.codes import derive_lookup
from quorate_proto.v1.roll_pb2 import GetRollHeadResponse, Voter, VoterDetails

log = logging.getLogger(__name__)
_UNCHECKED = "FROM intents WHERE list = ?1 AND (seq IS NULL OR seq < ?2 OR seq > ?2)"
"""Those that were not compared with the roll as it is at batch ?2."""
_IN_FORCE = frozenset({CodeState.VALID, CodeState.NOT_NEEDED})


@contextmanager
def changing(client: Client, letters: CodeList) -> Generator[None]:
    """Lock the list, and finish what was left open. Calls may be nested."""
    is_nested = letters.is_locked
    with letters.locked():
        if not is_nested:
            settle(client, letters)
        yield


def settle_if_idle(client: Client, letters: CodeList) -> None:
    """Finish what was left open, before reading. A writer who holds the lock does that itself."""
    if letters.is_locked or not letters.store.is_on_disk:
        return
    if _unchecked_at(client, letters):
        with ExitStack() as stack:
            try:
                stack.enter_context(letters.locked(timeout_s=0))
            except LocalError:
                return
            with suppress(LocalError, PermissionDenied):  # an operator may only read the roll
                settle(client, letters)


def settle(client: Client, letters: CodeList) -> None:
    """Finish or drop the list's intents. Hold its lock."""
    if head := _unchecked_at(client, letters):
        rows = letters.store.query(f"SELECT rowid {_UNCHECKED}", (letters.rows.name, head.seq))
        with letters.flushing_once():
            pages = in_pages(row for (row,) in rows)
            returned = sum(_settle_page(client, letters, head, page) for page in pages)
        if returned:
            log.warning(REWRITTEN, letters.path, f"{returned:,} of the")
    letters.flush_soon()


def count_open(letters: CodeList) -> int:
    """Return how many changes the roll may or may not get."""
    sql = "SELECT count(*) FROM intents WHERE list = ?"
    return int(letters.store.query(sql, (letters.rows.name,))[0][0])


def is_established(letters: CodeList, login: str) -> bool:
    """Return whether the list has somebody for another reason than an addition in doubt."""
    sql = "SELECT 1 FROM intents WHERE login = ? AND list = ? AND kind = ?"
    values = login, letters.rows.name, Intent.ADD
    return letters.get(login) is not None and not letters.store.query(sql, values)


def withdraw(letters: CodeList, refused: Iterable[Letter]) -> None:
    """Undo changes that the cluster has refused, or that were never sent."""
    added = list[str]()
    with letters.saving(drop=added):
        added += forget(letters, refused)


def forget(letters: CodeList, entries: Iterable[Letter]) -> list[str]:
    """Delete some entries' intents, and return the login ids of those that were additions."""
    where = "FROM intents WHERE login = ? AND list = ? AND number = ? AND code = ?"
    added = list[str]()
    with letters.store.transaction() as database:
        for each in entries:
            key = each.name, letters.rows.name, each.number, each.code
            if database.execute(f"SELECT kind {where}", key).fetchall() == [(Intent.ADD,)]:
                added.append(each.name)
            database.execute(f"DELETE {where}", key)
    return added


def send_details(
    client: Client,
    letters: CodeList | None,
    voters: Iterable[Voter],
    names: Mapping[str, str] | None = None,
    added: Container[Letter] = (),
) -> int | None:
    """Send the nodes the display names and lookup keys that they lack, as `publish` describes.

    A voter's first keys were derived from their entry in `added`, so they need no comparing.
    """
    head = client.get_roll_head()
    count = 0
    if not head.takes_details:
        return None
    for page in in_pages(voters):
        missing = list[VoterDetails]()
        for voter in page:
            letter = None if letters is None else letters.get(voter.name)
            letter = letter if letter and letter.number == voter.number else None
            name = (names or {}).get(voter.name) or (letter.shown_as if letter else "")
            details = VoterDetails(number=voter.number, key_pairs=voter.key_pairs)
            if name != (voter.display_name or voter.name):
                details.display_name = name
            if letter and letter.code and not voter.has_code_lookup:
                is_first = voter.key_pairs == 1 and letter in added
                if is_first or accepts(voter, letter, head.cluster):
                    details.code_lookup = derive_lookup(letter.code)
            if voter.number and (details.display_name or details.code_lookup):
                missing.append(details)
        client.put_voter_details(missing)
        if letters is not None and missing:
            mark_stale(letters.rows, (each.number for each in missing))
        count += len(missing)
    return count


def _unchecked_at(client: Client, letters: CodeList) -> GetRollHeadResponse | None:
    """Return the roll's head, if there are intents to compare with it."""
    name = letters.rows.name
    if not letters.store.query("SELECT 1 FROM intents WHERE list = ? LIMIT 1", (name,)):
        return None
    head = client.get_roll_head()
    return head if letters.store.query(f"SELECT 1 {_UNCHECKED} LIMIT 1", (name, head.seq)) else None


def _settle_page(
    client: Client, letters: CodeList, head: GetRollHeadResponse, page: list[int]
) -> int:
    """Return how many rows have come back that somebody had deleted from the file."""
    where = "WHERE rowid IN (SELECT value FROM json_each(?))"
    sql = f"SELECT rowid, kind, seq, {ENTRY} FROM intents {where} ORDER BY 1"  # noqa: S608
    rows = letters.store.query(sql, (json.dumps(page),))
    intents = [(row, kind, seq, Letter(*entry)) for row, kind, seq, *entry in rows]
    roll = {v.name: v for v in voters_by_number(client, {each.number for *_, each in intents})}
    arrived = dict[str, Letter]()
    renewed = list[Letter]()
    waiting = list[int]()
    dropped = list[str]()
    returned = 0
    for row, kind, seq, letter in intents:
        voter = roll.get(letter.name)
        listed = arrived.get(letter.name) or letters.get(letter.name)
        if voter is not None and _has_arrived(kind, letter, voter, head.cluster):
            is_outdated = (
                kind == Intent.CODE
                and listed != letter
                and code_state(voter, listed, head.cluster) not in _IN_FORCE
            )
            returned += listed is None and seq == NOT_SENT
            if kind == Intent.EDIT and listed is not None and listed.number == letter.number:
                listed = letter._replace(code=listed.code)
            elif kind == Intent.EDIT or listed is None or is_outdated:
                listed = letter
            arrived[letter.name] = listed
            renewed += [listed] if kind == Intent.CODE and seq != NOT_SENT else []
        elif seq is None:
            waiting.append(row)
        elif kind == Intent.ADD and listed is not None and listed.number == letter.number:
            dropped.append(letter.name)
    letters.restore(arrived.values(), drop=dropped)
    if arrived:
        edited = {each.name for _, kind, _, each in intents if kind != Intent.CODE}
        names = {login: each.display_name for login, each in arrived.items() if login in edited}
        added = {each for _, kind, _, each in intents if kind == Intent.ADD}
        send_details(client, letters, map(roll.__getitem__, arrived), names, added)
    if renewed:
        renew_cards(client, renewed)
    with letters.store.transaction(sync=False) as database:
        database.execute(f"UPDATE intents SET seq = ? {where}", (head.seq, json.dumps(waiting)))  # noqa: S608
        database.execute(f"DELETE FROM intents {where}", (json.dumps([*{*page} - {*waiting}]),))  # noqa: S608
    return returned


def _has_arrived(kind: Intent, letter: Letter, voter: Voter, cluster: bytes) -> bool:
    if voter.number != letter.number:
        return False
    if kind == Intent.EDIT:
        return (voter.group, voter.weight or 1) == (letter.group, letter.weight)
    return kind != Intent.CODE or code_state(voter, letter, cluster) in _IN_FORCE
