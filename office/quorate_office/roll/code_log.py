"""Logs which code each member of an electorate has, and which codes have gone out.

The cluster forgets an electorate when its ballots are deleted, and the mail queue forgets a mail
when it is sent again or erased. This log does neither. `results.invitations` counts from it.

Rule 1. The log only grows, and has no names. A member's *id* is a short hash of their entry's salt,
        which is the same in all parts of a set. A code's id is a short hash of the code.
Rule 2. A change of an electorate is logged once the cluster has made it.
Rule 3. A mail is in the queue alone while it can still come back. It is logged in the transaction
        that takes it out of there: see `keep_mailed`.
Rule 4. Nothing here tells who has voted, or how.
Rule 5. A meeting's notice may *enclose* the code of an election. That code has gone out if the
        meeting's has, and no sooner than it was enclosed.

Everything raises LocalError.
"""

import json
import re
import time
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from enum import StrEnum, auto
from functools import partial
from hashlib import sha256
from struct import Struct
from typing import NamedTuple

from quorate_client import Client, LocalError
from quorate_office.roll.codes_file import Letter
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.store.schema.mail import CATEGORY_OF, KINDS_WITH_CODE
from quorate_office.votes.cluster_id import cluster_id

# ruff: noqa: S608 - only constants are put into statements

ID_BYTES = 6
NO_CODE = bytes(ID_BYTES)
"""In place of a code's id: the entry was blocked, or has left its meeting."""
_ISSUED = Struct(f"{ID_BYTES}s{ID_BYTES}s")  # a member's id, and their code's
_SENT = Struct(f">{ID_BYTES}sI")  # a code's id, and the Unix time
_ENCLOSED = Struct(f">{ID_BYTES}s{ID_BYTES}sI")  # the meeting's code, the election's, the time
_ROW_BYTES = 7800
"""Whole entries of either kind. A shared store pads a record to a power of two, here 8 KiB."""
_CODE_HASH = re.compile(f"[0-9a-f]{{{2 * ID_BYTES}}}")
_IN_LIST = "IN (SELECT value FROM json_each(?))"
_BATCHES = f"SELECT id, election FROM mail_batches WHERE kind IN {KINDS_WITH_CODE}"
_IS_SENT = f"category = {CATEGORY_OF['sent']}"
_ISSUED_EVENT = "issued"
_ENCLOSED_EVENT = "with "  # followed by the meeting's name


class Channel(StrEnum):
    """How a code has left the desk, the surest way first."""

    MAILED = auto()
    PRINTED = auto()
    EXPORTED = auto()
    """It was saved in a file, such as for a mail merge."""


class Start(NamedTuple):
    """A row of `code_logs`."""

    cluster: str
    backup_us: int
    has_sign_in: bool


Issue = tuple[bytes, bytes]
"""A member's id, and the id of the code that their entry has from now on."""


def member_id(salt: bytes) -> bytes:
    """Return the id of the member whose entries have this salt."""
    return sha256(b"quorate/member/1\0" + salt).digest()[:ID_BYTES]


def code_id(code: str, salt: str) -> bytes:
    """Return a code's id. For a member with own keys, the salt in hex stands in for the code."""
    return sha256(b"quorate/mail/1\0" + (code or salt).encode()).digest()[:ID_BYTES]


def issue(salt: bytes, code: str) -> Issue:
    """Return that the entry with this salt has a code, or with "" keys of its own."""
    return member_id(salt), code_id(code, salt.hex())


def withdrawal(salt: bytes) -> Issue:
    """Return that the entry with this salt can no longer vote."""
    return member_id(salt), NO_CODE


# ---------------------------------------------------------------------- writing


def begin_log(client: Client, store: Store, electorate_id: bytes, issues: Iterable[Issue]) -> None:
    """Begin the log of an electorate that is not announced yet, in place of an earlier attempt."""
    entries = _join(issues)
    start = (electorate_id, cluster_id(client))

    def begin() -> None:
        with store.transaction() as database:
            drop_log(store, electorate_id)
            database.execute("INSERT INTO code_logs VALUES (?, ?, 0, 0)", start)
            _append(store, electorate_id.hex(), _ISSUED_EVENT, entries)

    retrying(begin)


def drop_log(store: Store, electorate_id: bytes) -> None:
    """Delete the log of an electorate that was never announced."""
    if read_start(store, electorate_id) is None:
        return

    def drop() -> None:
        with store.transaction() as database:
            database.execute("DELETE FROM code_logs WHERE electorate = ?", (electorate_id,))
            delete = "DELETE FROM code_log_rows WHERE subject = ? AND event = ?"
            database.execute(delete, (electorate_id.hex(), _ISSUED_EVENT))

    retrying(drop)


def log_issues(store: Store, electorate_id: bytes, issues: Iterable[Issue]) -> None:
    """Log changes of an electorate's entries (rule 2), if it has a log.

    It does not raise, since the change is made. A reader notices the gap, and gives no figures.
    """
    entries = _join(issues)
    with suppress(LocalError):
        if entries and read_start(store, electorate_id) is not None:
            retrying(partial(_append, store, electorate_id.hex(), _ISSUED_EVENT, entries))


def log_sent(store: Store, name: str, channel: Channel, letters: Iterable[Letter]) -> None:
    """Log that these codes of an election, a set or a meeting leave the desk now."""
    code_ids = [code_id(letter.code, letter.salt) for letter in letters]
    log_sent_ids(store, name, channel, code_ids)


def log_sent_ids(store: Store, name: str, channel: Channel, code_ids: Iterable[bytes]) -> None:
    """Like `log_sent`, for the ids of the codes."""
    sent_at = dict.fromkeys(code_ids, int(time.time()))
    retrying(partial(_log_first_times, store, name, channel, sent_at))


def log_enclosed(
    store: Store, election: str, meeting: str, code_ids: Iterable[tuple[bytes, bytes]]
) -> None:
    """Log pairs of a meeting's code and the election's code that goes out with it (rule 5)."""
    event = _ENCLOSED_EVENT + meeting
    now_s = int(time.time())
    with store.transaction():
        logged = _ENCLOSED.iter_unpack(_read_entries(store, election, event))
        new_pairs = set(code_ids) - {(outer, enclosed) for outer, enclosed, _ in logged}
        entries = b"".join(_ENCLOSED.pack(*pair, now_s) for pair in sorted(new_pairs))
        _append(store, election, event, entries)


def log_sign_in(store: Store, electorate_ids: Iterable[bytes]) -> None:
    """Log that members get their links by signing in too. It does not say who did (rule 4)."""
    update = "UPDATE code_logs SET has_sign_in = 1 WHERE electorate = ?"
    for electorate_id in electorate_ids:
        start = read_start(store, electorate_id)
        if start is not None and not start.has_sign_in:
            retrying(partial(store.query, update, (electorate_id,)))


def keep_mailed(
    store: Store, batches: Sequence[int], voters: Collection[str] | None = None
) -> None:
    """Log the sent mail of some batches, to all or some voters, which is about to leave the queue.

    Call it in the transaction that deletes or replaces that mail (rule 3).
    """
    if voters is not None and not voters:
        return
    batches_by_name = defaultdict[str, list[int]](list)
    for batch, name in store.query(f"{_BATCHES} AND id {_IN_LIST}", (json.dumps(list(batches)),)):
        batches_by_name[name].append(batch)
    for name, own_batches in batches_by_name.items():
        sent_at = dict[bytes, int]()
        keep_earliest(sent_at, _sent_in_queue(store, own_batches, voters))
        _log_first_times(store, name, Channel.MAILED, sent_at)


def _log_first_times(
    store: Store, name: str, channel: Channel, sent_at: Mapping[bytes, int]
) -> None:
    """Log when codes went out, except for those that had gone out the same way before."""
    if not sent_at:
        return
    with store.transaction():
        logged = dict[bytes, int]()
        keep_earliest(logged, _SENT.iter_unpack(_read_entries(store, name, channel)))
        entries = b"".join(
            _SENT.pack(code, time_s)
            for code, time_s in sorted(sent_at.items())
            if code not in logged or time_s < logged[code]
        )
        _append(store, name, channel, entries)


def _append(store: Store, subject: str, event: str, entries: bytes) -> None:
    """Fill up the last row, and add more if needed. Each row takes room in a shared store."""
    if not entries:
        return
    with store.transaction() as database:
        select = """SELECT serial, entries FROM code_log_rows WHERE subject = ? AND event = ?
            ORDER BY serial DESC LIMIT 1"""
        [(last_serial, last_entries)] = store.query(select, (subject, event)) or [(1, b"")]
        content = last_entries + entries
        upsert = """INSERT INTO code_log_rows VALUES (?, ?, ?, ?)
            ON CONFLICT DO UPDATE SET entries = excluded.entries"""
        for serial, start in enumerate(range(0, len(content), _ROW_BYTES), last_serial):
            database.execute(upsert, (subject, event, serial, content[start : start + _ROW_BYTES]))


def _join(issues: Iterable[Issue]) -> bytes:
    return b"".join(member + code for member, code in issues)


# ---------------------------------------------------------------------- reading


def read_start(store: Store, electorate_id: bytes) -> Start | None:
    """Return the beginning of an electorate's log, or None if this store has not logged it."""
    select = "SELECT cluster, backup_us, has_sign_in FROM code_logs WHERE electorate = ?"
    for cluster, backup_us, has_sign_in in store.query(select, (electorate_id,)):
        return Start(cluster, backup_us, bool(has_sign_in))
    return None


def read_issues(store: Store, electorate_id: bytes) -> list[Issue]:
    """Return an electorate's entries and their changes, oldest first."""
    return list(_ISSUED.iter_unpack(_read_entries(store, electorate_id.hex(), _ISSUED_EVENT)))


def with_code(issues: Iterable[Issue]) -> dict[bytes, bytes]:
    """Return the id of the present code of each member who can vote."""
    latest = dict(issues)
    return {member: code for member, code in latest.items() if code != NO_CODE}


def enclosing_meeting(store: Store, election: str) -> str:
    """Return the name of the meeting whose notice has enclosed an election's codes, or ""."""
    select = "SELECT event FROM code_log_rows WHERE subject = ? AND event GLOB ? LIMIT 1"
    for (event,) in store.query(select, (election, f"{_ENCLOSED_EVENT}*")):
        return str(event).removeprefix(_ENCLOSED_EVENT)
    return ""


def _sent_enclosed(store: Store, election: str, channel: Channel) -> Iterator[tuple[bytes, int]]:
    """Yield the id and the Unix time of each code that has gone out by rule 5."""
    meeting = enclosing_meeting(store, election)
    if not meeting:
        return
    sent_at = read_sent(store, [meeting], channel)
    entries = _read_entries(store, election, _ENCLOSED_EVENT + meeting)
    for outer, enclosed, time_s in _ENCLOSED.iter_unpack(entries):
        if outer in sent_at:
            yield enclosed, max(sent_at[outer], time_s)


def read_sent(store: Store, names: Sequence[str], channel: Channel) -> dict[bytes, int]:
    """Return the Unix time at which each code first went out under these names, by its id."""
    sent_at = dict[bytes, int]()
    with store.reading():
        for name in names:
            keep_earliest(sent_at, _SENT.iter_unpack(_read_entries(store, name, channel)))
            keep_earliest(sent_at, _sent_enclosed(store, name, channel))
        if channel == Channel.MAILED:
            rows = store.query(f"{_BATCHES} AND election {_IN_LIST}", (json.dumps(names),))
            keep_earliest(sent_at, _sent_in_queue(store, [batch for batch, _ in rows]))
    return sent_at


def read_revision(store: Store, electorate_ids: Sequence[bytes], names: Sequence[str]) -> str:
    """Return a text that changes whenever `read_issues` or `read_sent` do. It costs little."""
    meetings = [enclosing_meeting(store, name) for name in names]
    names = [*names, *filter(None, meetings)]
    subjects = json.dumps([*names, *(electorate_id.hex() for electorate_id in electorate_ids)])
    logged = f"SELECT total(length(entries)) FROM code_log_rows WHERE subject {_IN_LIST}"
    queued = f"""SELECT batch, mails, changed FROM mail_counts WHERE state = 'sent'
        AND batch IN (SELECT id FROM mail_batches WHERE election {_IN_LIST})"""
    return repr([store.query(logged, (subjects,)), store.query(queued, (subjects,))])


def _read_entries(store: Store, subject: str, event: str) -> bytes:
    select = "SELECT entries FROM code_log_rows WHERE subject = ? AND event = ? ORDER BY serial"
    return b"".join(entries for (entries,) in store.query(select, (subject, event)))


def _sent_in_queue(
    store: Store, batches: Sequence[int], voters: Collection[str] | None = None
) -> Iterator[tuple[bytes, int]]:
    """Yield the code's id and the Unix time of each mail that was taken, and has not come back."""
    select = "SELECT code_hash, changed FROM mail_deliveries"
    if voters is None:
        query = f"{select} WHERE batch {_IN_LIST} AND {_IS_SENT}"
        rows = store.query(query, (json.dumps(batches),))
    else:  # the `+` keeps SQLite from using the batch's index, so it looks up only these voters
        query = f"{select} WHERE voter {_IN_LIST} AND +batch {_IN_LIST} AND {_IS_SENT}"
        rows = store.query(query, (json.dumps(list(voters)), json.dumps(batches)))
    for code_hash, changed in rows:
        if _CODE_HASH.fullmatch(code_hash):
            yield bytes.fromhex(code_hash), int(changed)


def keep_earliest(sent_at: dict[bytes, int], mails: Iterable[tuple[bytes, int]]) -> None:
    """Add some ids with their times, unless they are there with an earlier one."""
    for key, time_s in mails:
        if sent_at.setdefault(key, time_s) > time_s:
            sent_at[key] = time_s
