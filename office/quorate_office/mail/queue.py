"""The durable mail queue: the store's tables with a state for each voter's mail.

A batch is one mail to many voters, and a delivery is one voter's mail in it; see `deliveries`. A
handover is the time of a mail that the server may have taken; the daily limit counts them.

Rule 1. SENDING is synced to disk before a mail's body leaves. If the process dies then, the outcome
        is UNKNOWN, and the mail is sent again with the same Message-ID.
Rule 2. A delivery is keyed by the voter's login id, so a corrected name repeats nothing. A new
        address or a new code does make a new mail.
Rule 3. The queue holds no codes, only a short hash that shows when one has changed.
Rule 4. One sender at a time holds the lock; see `locking`. Anyone may read meanwhile.
Rule 5. The store copies an earlier release's queue when it is created, and then deletes that file.
Rule 6. Packed deliveries are read, counted and replaced like the others; see `packs`.
"""

import json
import os
import sqlite3
import time
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterable, Sequence
from contextlib import contextmanager
from datetime import tzinfo
from functools import partial
from itertools import islice
from pathlib import Path
from typing import NamedTuple, Self

from quorate_client.errors import local_error
from quorate_office.mail.deliveries import (
    FAILED,
    PENDING,
    WRONG_ADDRESS,
    Batch,
    Delivery,
    Kind,
    Listing,
    Search,
    SingleKind,
    State,
    by_category,
    new_token,
    parse_deliveries,
)
from quorate_office.mail.packs import ENTRIES_PER_PACK, HAS_PACKABLE, PACKED_STATES, Packs
from quorate_office.organisation.mail_account import KEPT_HANDOVERS
from quorate_office.roll.code_log import keep_mailed
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.store.replication.connection import connection_of
from quorate_office.store.schema.mail import (
    CATEGORIES,
    CATEGORY_OF,
    DELIVERY_COLUMNS,
    RELEASED_QUEUE,
    listing,
)
from quorate_proto.signing.confusables import name_key
from quorate_proto.signing.folding import fold
from quorate_proto.store_limits import MAX_STORE_BYTES

# ruff: noqa: S608 - only constants are put into statements

__all__ = [
    "DAY_S",
    "FAILED",
    "PENDING",
    "WRONG_ADDRESS",
    "Batch",
    "Delivery",
    "Kind",
    "Listing",
    "MailQueue",
    "Search",
    "State",
    "by_category",
    "new_token",
]

DAY_S = 86_400
SAVED_AT_ONCE = 2000
# What their records take of a shared store's quota. They are padded to 512, 256 and 2,048 bytes.
MAIL_BYTES = 812
HANDOVER_BYTES = 556
PACK_BYTES = 2348
_SELECT = f"SELECT {DELIVERY_COLUMNS} FROM mail_deliveries"
_ELECTION_TABLES = ("batches", "words", "reminders", "automatic", "runs", "problems", "marks")
_MAX_SEARCH_WORDS = 20
_IN_LIST = "IN (SELECT value FROM json_each(?))"
_CATEGORY_NUMBERS = {name: number for number, name in enumerate(CATEGORIES)}
_WHOLE_CATEGORIES = ("failed", "pending")
"""Their deliveries are never packed."""
_IS_MAILING = f"kind IN {tuple(kind.value for kind in Kind)}"
_OF_ELECTION = "(?1 IS NULL OR election = ?1)"
_HAS_PENDING = f"""id IN (SELECT batch FROM mail_counts
    WHERE mails AND state IN {tuple(state.value for state in PENDING)})"""
_NOT_FOR_MEMBERS = tuple(kind.value for kind in SingleKind if not kind.is_for_members)
_IS_DROPPED_BY_PACKING = f"""batch IN (SELECT id FROM mail_batches WHERE kind IN {_NOT_FOR_MEMBERS})
    AND state IN {tuple(state.value for state in PACKED_STATES)}"""
"""Mail to an officer or a trustee proves no member's notice, and a pack cannot name them."""
_KINDS: dict[str, Kind | SingleKind] = {kind.value: kind for kind in (*Kind, *SingleKind)}
_INSERT_HANDOVER = "INSERT INTO mail_handovers VALUES (?)"
_REUSE_HANDOVER = """UPDATE mail_handovers SET at = ?
    WHERE rowid = (SELECT rowid FROM mail_handovers ORDER BY at LIMIT 1)"""
_PACK_HANDOVERS = """INSERT INTO mail_packed_handovers
    SELECT CAST(at / 60 AS INTEGER) * 60 + 60, count(*) FROM mail_handovers WHERE at > ? GROUP BY 1
    ON CONFLICT DO UPDATE SET mails = mails + excluded.mails"""
"""A time is rounded up, so that the account's limits hold."""
_FORGET_READERS = "UPDATE meeting_mailings SET readers = '' WHERE name = ? AND readers != ''"
_UPSERT = """
    INSERT INTO mail_deliveries VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)
    ON CONFLICT (voter, batch) DO UPDATE SET name = ?3, address = ?4, code_hash = ?5, token = ?6,
        state = ?7, reply = ?8, attempts = ?9, changed = ?10, category = ?11, search_text = ?12
"""


class _Changes(NamedTuple):
    """How a batch's stored deliveries differ from those that are to be saved."""

    changed: list[Delivery]
    new: list[Delivery]
    removed_voters: list[str]


class MailQueue:
    """The mail in a store. Everything raises LocalError."""

    def __init__(self, store: Store) -> None:
        self.store = store
        self.packs = Packs(store)

    @classmethod
    @contextmanager
    def open(cls, folder: Path, *, create: bool = True) -> Generator[Self]:
        """Open a folder's mail. Without `create`, a folder that has none gets no store."""
        has_mail = (folder / RELEASED_QUEUE).exists() and os.access(folder, os.W_OK)
        with Store(folder, create=create or has_mail) as store:
            yield cls(store)

    def batches(self, election: str | None = None) -> list[Batch]:
        """Return the mailings of one election or of all, oldest first."""
        return self._batches_where(f"{_OF_ELECTION} AND {_IS_MAILING}", (election,))

    def all_batches(self, election: str | None = None) -> list[Batch]:
        """Like `batches`, with those of single mails."""
        return self._batches_where(_OF_ELECTION, (election,))

    def pending_batches(self) -> list[Batch]:
        """Return the batches of any kind that have mail left to send, oldest first."""
        return self._batches_where(_HAS_PENDING)

    def unpacked_batches(self) -> list[Batch]:
        """Return the batches that have deliveries to pack, oldest first."""
        has_droppable = (
            f"id IN (SELECT batch FROM mail_counts WHERE mails AND {_IS_DROPPED_BY_PACKING})"
        )
        return self._batches_where(f"{HAS_PACKABLE} OR {has_droppable}")

    def _batches_where(self, condition: str, values: Sequence[object] = ()) -> list[Batch]:
        columns = "id, election, kind, identity, created"
        query = f"SELECT {columns} FROM mail_batches WHERE {condition} ORDER BY id"
        rows = self.store.query(query, values)
        return [
            Batch(batch, name, _KINDS[kind], identity, created, self.counts(batch))
            for batch, name, kind, identity, created in rows
        ]

    def batch_ids(self, election: str | None = None) -> list[int]:
        """Return the ids of `batches`, without counting their deliveries."""
        query = f"SELECT id FROM mail_batches WHERE {_OF_ELECTION} AND {_IS_MAILING} ORDER BY id"
        return [batch for (batch,) in self.store.query(query, (election,))]

    def all_batch_ids(self) -> list[int]:
        """Return the ids of all batches, also of single mails, without counting deliveries."""
        return [batch for (batch,) in self.store.query("SELECT id FROM mail_batches ORDER BY id")]

    def last_batch_time(self) -> float:
        """Return the Unix time at which the latest batch was begun, or 0."""
        [(created,)] = self.store.query("SELECT coalesce(max(created), 0) FROM mail_batches")
        return float(created)

    def mailed_elections(self, latest: int) -> list[str]:
        """Return so many of the latest elections that have mail, and all with mail that waits."""
        query = f"""SELECT election FROM mail_batches WHERE {_IS_MAILING}
            GROUP BY election ORDER BY max(id) DESC LIMIT ?"""
        rows = self.store.query(query, (latest,))
        waiting = self.store.query(
            "SELECT election FROM mail_counts JOIN mail_batches ON id = batch "
            f"WHERE {_IS_MAILING} AND state IN (?, ?, ?) AND mails ORDER BY id DESC",
            (State.WAITING, State.DEFERRED, State.SENDING),
        )
        return list(dict.fromkeys(name for (name,) in [*rows, *waiting]))

    def counts(self, batch: int) -> Counter[State]:
        """Return the number of a batch's deliveries in each state."""
        query = "SELECT state, mails FROM mail_counts WHERE batch = ? AND mails"
        return Counter({State(state): mails for state, mails in self.store.query(query, (batch,))})

    def last_sent(self, batch: int) -> float:
        """Return the Unix time of a batch's last mail, or 0."""
        query = "SELECT changed FROM mail_counts WHERE batch = ? AND state = ? AND mails"
        rows = self.store.query(query, (batch, State.SENT))
        return max((changed for (changed,) in rows), default=0.0)

    def deliveries(self, batch: int, only: Collection[str] | None = None) -> list[Delivery]:
        """Return a batch's deliveries to all or some voters, in the order in which they joined.

        The packed ones come first.
        """
        with self.store.reading():
            return self.packs.deliveries([batch], only) + self._whole_deliveries(batch, only)

    def _whole_deliveries(self, batch: int, only: Collection[str] | None) -> list[Delivery]:
        if only is None:
            return parse_deliveries(
                self.store.query(f"{_SELECT} WHERE batch = ? ORDER BY rowid", (batch,))
            )
        # The `+` keeps SQLite from using the batch's index, so it looks up only these voters.
        query = f"{_SELECT} WHERE voter {_IN_LIST} AND +batch = ? ORDER BY rowid"
        return parse_deliveries(self.store.query(query, (json.dumps(list(only)), batch)))

    def pending_deliveries(self, batch: int) -> list[Delivery]:
        """Return a batch's pending mails, those with the fewest attempts first."""
        query = f"{_SELECT} WHERE batch = ? AND category = ? ORDER BY attempts, changed, rowid"
        return parse_deliveries(self.store.query(query, (batch, _CATEGORY_NUMBERS["pending"])))

    def voters(self, batch: int) -> list[str]:
        """Return the login ids in a batch."""
        query = "SELECT voter FROM mail_deliveries WHERE batch = ?"
        with self.store.reading():
            packed = [delivery.voter for delivery in self.packs.deliveries([batch])]
            return packed + [voter for (voter,) in self.store.query(query, (batch,))]

    def troubled_deliveries(
        self, batches: Sequence[int], only: Collection[str] | None = None
    ) -> list[Delivery]:
        """Return the batches' deliveries to `only`, or to those with a failed or deferred one."""
        voters = self._troubled_voters(batches) if only is None else only
        if not voters:
            return []
        # The `+` keeps SQLite from using the batch's index, so it looks up only these voters.
        query = f"{_SELECT} WHERE voter {_IN_LIST} AND +batch {_IN_LIST} ORDER BY batch, rowid"
        values = (json.dumps(list(voters)), json.dumps(list(batches)))
        with self.store.reading():
            packed = self.packs.deliveries(batches, voters)
            return packed + parse_deliveries(self.store.query(query, values))

    def _troubled_voters(self, batches: Sequence[int]) -> set[str]:
        states = json.dumps([*FAILED, State.DEFERRED])
        counted = f"SELECT batch, state FROM mail_counts WHERE state {_IN_LIST} AND mails"
        query = "SELECT voter FROM mail_deliveries WHERE (batch, category, state) = (?, ?, ?)"
        wanted = set(batches)
        voters: set[str] = set()
        for batch, state in self.store.query(counted, (states,)):
            if batch in wanted:
                rows = self.store.query(query, (batch, CATEGORY_OF[State(state)], state))
                voters.update(voter for (voter,) in rows)
        return voters

    def listing(
        self,
        batch: int,
        search: Search,
        hidden: Collection[str] = (),
        added: Sequence[Delivery] = (),
    ) -> Listing:
        """Return a page of a batch, with `added` in place of the `hidden` voters' deliveries."""
        words = name_key(search.text).split()[:_MAX_SEARCH_WORDS]
        hidden = set(hidden)
        with self.store.reading():
            packed = [] if search.category in _WHOLE_CATEGORIES else self.packs.deliveries([batch])
            without_row = [delivery for delivery in packed if delivery.voter not in hidden]
            without_row += added
            query, values = _listing_query(batch, words, search.category, hidden, without_row)
            page_query = f"{query} ORDER BY 1, 2, 3 LIMIT ? OFFSET ?"
            page = self.store.query(page_query, (*values, search.limit, search.offset))
            # Counting the matches reads the whole batch, so it is the last resort.
            is_past_end = not page and search.offset > 0
            if len(page) < search.limit and not is_past_end:
                total = search.offset + len(page)
            elif words:
                [(total,)] = self.store.query(f"SELECT count(*) FROM ({query})", values)
            else:
                counts = self.counts(batch) + Counter(delivery.state for delivery in added)
                counts -= Counter(delivery.state for delivery in self.deliveries(batch, hidden))
                total = _count_in_category(counts, search.category)
            voters = [voter for _, _, voter in page]
            deliveries = (*self._whole_deliveries(batch, voters), *without_row)
        by_voter = {delivery.voter: delivery for delivery in deliveries}
        return Listing([by_voter[voter] for voter in voters], total)

    def room(self, mails: int, daily_limit: int = 0) -> int:
        """Return how many more deliveries a shared store takes, beside the handovers of `mails`."""
        [(stored_handovers,)] = self.store.query("SELECT count(*) FROM mail_handovers")
        most_handovers = max(daily_limit, KEPT_HANDOVERS, stored_handovers)  # see `claim`
        new_handovers = min(mails, most_handovers - stored_handovers)
        free_bytes = MAX_STORE_BYTES - connection_of(self.store.folder).read_head().used_bytes
        return max(free_bytes - new_handovers * HANDOVER_BYTES, 0) // MAIL_BYTES

    def room_after_packing(self, batches: Sequence[int]) -> int:
        """Return how many more deliveries a shared store takes, at least, once these are packed."""
        freed_bytes = 0
        for batch in batches:
            mails = self.packs.count_packable(batch)
            packs = mails // ENTRIES_PER_PACK + len(PACKED_STATES)
            freed_bytes += max(mails * MAIL_BYTES - packs * PACK_BYTES, 0)
        return freed_bytes // MAIL_BYTES

    def pack(self, batches: Sequence[int], zone: tzinfo | None) -> int:
        """Pack some batches, and return the number of deliveries. Call it as the only sender."""
        packed = sum(self.packs.pack(batch, zone) for batch in batches)
        packed += retrying(partial(self._drop_mail_to_others, batches))
        if packed:
            retrying(self._pack_handovers)
            retrying(self.packs.drop_unused_addressees)
        return packed

    def _drop_mail_to_others(self, batches: Sequence[int]) -> int:
        delete = f"DELETE FROM mail_deliveries WHERE batch {_IN_LIST} AND {_IS_DROPPED_BY_PACKING}"
        with self.store.transaction() as database:
            return database.execute(delete, (json.dumps(list(batches)),)).rowcount

    def _pack_handovers(self) -> None:
        day_ago = time.time() - DAY_S
        with self.store.transaction() as database:
            database.execute(_PACK_HANDOVERS, (day_ago,))
            database.execute("DELETE FROM mail_handovers")
            database.execute("DELETE FROM mail_packed_handovers WHERE at <= ?", (day_ago,))

    def _count_deliveries(self) -> int:
        """Return the number of whole deliveries."""
        [(count,)] = self.store.query("SELECT count(*) FROM mail_deliveries")
        return int(count)

    def save(  # noqa: PLR0913 - a batch has that many parts
        self,
        batch: int | None,
        deliveries: Iterable[Delivery],
        *,
        election: str,
        kind: Kind | SingleKind,
        identity: str,
        now: float,
        only: Collection[str] | None = None,
        also: Callable[[], None] = lambda: None,
        make_room: Callable[[int], None] = lambda _: None,
    ) -> int:
        """Replace a batch's deliveries, or those to `only`, and return its id. None begins a batch.

        A new batch ends the earlier ones of its kind. It also drops the batches of an earlier
        election of the same name, and a new reminder takes those that are due off the schedule.
        `also` is called in the same transaction. In a shared store, `make_room` is called before,
        with the number of deliveries to store.

        New deliveries are stored in parts, so that they hold up neither the desk nor the nodes.
        After an interruption, the next plan adds the rest. None is stored unless all will fit.
        """
        changed, new, removed_voters = self._compare(batch, deliveries, only)
        if self.store.is_shared and (new or changed):
            make_room(len(new) + len(changed))
        rows = ((*delivery, *_sort_key(delivery)) for delivery in changed + new)
        first_part = list(islice(rows, len(changed) + SAVED_AT_ONCE))
        # A single part needs no check, since its transaction fails as a whole.
        needs_room_check = self.store.is_shared and len(new) > SAVED_AT_ONCE
        capacity = self._count_deliveries() + self.room(len(new)) if needs_room_check else 0
        with self.store.transaction() as database:
            if batch is None:
                batch = _begin_batch(database, election, kind, identity, now)
            if kind == Kind.REMINDER:
                delete = "DELETE FROM mail_reminders WHERE election = ? AND due <= ?"
                database.execute(delete, (election, now))
            # A mail that only gets a corrected name stays in the queue, and can still come back.
            replaced = [mail.voter for mail in changed if mail.state != State.SENT]
            keep_mailed(self.store, [batch], [*removed_voters, *replaced])
            database.executemany(
                "DELETE FROM mail_deliveries WHERE batch = ? AND voter = ?",
                ((batch, voter) for voter in removed_voters),
            )
            self.packs.remove([batch], [*removed_voters, *(mail.voter for mail in changed)])
            if needs_room_check:  # only now, since the deletions above make room
                _check_room(mails=len(new), room=capacity - self._count_deliveries())
            database.executemany(_UPSERT, ((batch, *row) for row in first_part))
            also()
        while part := list(islice(rows, SAVED_AT_ONCE)):
            with self.store.transaction() as database:
                database.executemany(_UPSERT, ((batch, *row) for row in part))
        return batch

    def _compare(
        self, batch: int | None, deliveries: Iterable[Delivery], only: Collection[str] | None
    ) -> _Changes:
        stored = {delivery.voter: delivery for delivery in self.deliveries(batch or 0, only)}
        changed: list[Delivery] = []
        new: list[Delivery] = []
        for delivery in deliveries:
            former = stored.pop(delivery.voter, None)
            if former is None:
                new.append(delivery)
            elif former != delivery and not delivery.is_packed:  # packs have no names to correct
                changed.append(delivery)
        return _Changes(changed, new, removed_voters=list(stored))

    def begin_sending(self, token: str, now: float) -> None:
        """Record, durably, that a mail's body is about to leave. It counts towards the limits."""
        with self.store.transaction() as database:
            update = "UPDATE mail_deliveries SET state = ? WHERE token = ?"
            database.execute(update, (State.SENDING, token))
            database.execute(_INSERT_HANDOVER, (now,))

    def finish(  # noqa: PLR0913 - an outcome has that many parts
        self,
        token: str,
        state: State,
        reply: str,
        now: float,
        *,
        refund: bool,
        is_counted: bool = True,
    ) -> None:
        """Record an attempt's outcome. `refund` takes the mail off the daily limit again.

        It survives a kill at once, and a power cut from the next `begin_sending` on.
        """
        with self.store.transaction(sync=False) as database:
            database.execute(
                "UPDATE mail_deliveries SET state = ?, category = ?, reply = ?, changed = ?, "
                "attempts = attempts + ? WHERE token = ?",
                (state, CATEGORY_OF[state], reply, now, int(is_counted), token),
            )
            if refund:
                database.execute(
                    "DELETE FROM mail_handovers "
                    "WHERE rowid = (SELECT max(rowid) FROM mail_handovers)"
                )

    def claim(self, tokens: Iterable[str], handovers: Iterable[float], limit: int = 0) -> None:
        """Like `begin_sending`, for several mails that are about to be tried.

        Each handover takes room in a shared store. So once there are more than the daily `limit`
        can need, the oldest are overwritten.
        """
        with self.store.transaction() as database:
            update = "UPDATE mail_deliveries SET state = ?, category = ? WHERE token = ?"
            sending = State.SENDING, CATEGORY_OF[State.SENDING]
            database.executemany(update, ((*sending, token) for token in tokens))
            rows = [(handed_over_at,) for handed_over_at in handovers]
            [(stored,)] = database.execute("SELECT count(*) FROM mail_handovers")
            is_full = stored - len(rows) >= max(limit, KEPT_HANDOVERS)
            database.executemany(_REUSE_HANDOVER if is_full else _INSERT_HANDOVER, rows)

    def record(self, deliveries: Iterable[Delivery], *, refunded: Iterable[float]) -> None:
        """Record where claimed mails stand, and take some handovers off the daily limit again."""
        with self.store.transaction() as database:
            database.executemany(
                "UPDATE mail_deliveries SET state = ?, category = ?, reply = ?, attempts = ?, "
                "changed = ? WHERE token = ?",
                map(_outcome_values, deliveries),
            )
            rows = [(handed_over_at,) for handed_over_at in refunded]
            database.executemany("DELETE FROM mail_handovers WHERE at = ?", rows)

    def update(self, deliveries: Iterable[Delivery]) -> None:
        """Store the present address and state of some mails. Call it as the only sender."""
        update = """UPDATE mail_deliveries SET address = ?, state = ?, reply = ?, changed = ?,
            category = ?, search_text = ? WHERE token = ?"""
        with self.store.transaction() as database:
            for mail in deliveries:
                values = (mail.address, mail.state, mail.reply, mail.changed, *_sort_key(mail))
                database.execute(update, (*values, mail.token))

    def outdate(self, election: str, now: float) -> None:
        """Record that an election's unsent mails with a code are no longer true."""
        kinds = json.dumps([kind for kind in Kind if kind.has_code])
        unsent = f"""state IN ('{State.WAITING}', '{State.DEFERRED}') AND batch IN
            (SELECT id FROM mail_batches WHERE election = ? AND kind {_IN_LIST})"""
        if not self.store.query(
            f"SELECT 1 FROM mail_counts WHERE mails AND {unsent}", (election, kinds)
        ):
            return
        update = f"UPDATE mail_deliveries SET state = ?, category = ?, changed = ? WHERE {unsent}"
        with self.store.transaction() as database:
            outdated = (State.OUTDATED, CATEGORY_OF[State.OUTDATED], now)
            database.execute(update, (*outdated, election, kinds))
            # The cached searches would miss these voters, should voting open again.
            database.execute("DELETE FROM mail_marks WHERE election = ?", (election,))

    def recover(self, now: float) -> None:
        """Clean up after a sender that died. Call it with the lock."""
        with self.store.transaction() as database:
            database.execute(
                "UPDATE mail_deliveries SET state = ?1 WHERE state = ?2 AND batch IN "
                "(SELECT batch FROM mail_counts WHERE state = ?2 AND mails)",
                (State.UNKNOWN, State.SENDING),
            )
            for table in ("mail_handovers", "mail_packed_handovers"):
                database.execute(f"DELETE FROM {table} WHERE at <= ?", (now - DAY_S,))

    def mark_refused(self, token: str, reply: str) -> None:
        """Record that the address is to blame for the last attempt's failure."""
        with self.store.transaction(sync=False) as database:
            database.execute(
                "UPDATE mail_deliveries SET state = ?, category = ?, reply = ? WHERE token = ?",
                (State.REFUSED, CATEGORY_OF[State.REFUSED], reply, token),
            )

    def mark_bounced(self, token: str, state: State, reason: str, now: float) -> bool:
        """Record a bounce. Returns false if the mail is not known, or has bounced before."""
        with self.store.transaction() as database:
            changed = database.execute(
                "UPDATE mail_deliveries SET state = ?, category = ?, reply = ?, changed = ? "
                "WHERE token = ? AND state IN (?, ?)",
                (state, CATEGORY_OF[state], reason, now, token, State.SENT, State.UNKNOWN),
            )
            if state == State.RETURNED:  # later bounces may show that the address was not to blame
                database.execute(
                    "UPDATE mail_deliveries SET state = ?, reply = ? WHERE token = ? AND state = ?",
                    (state, reason, token, State.BOUNCED),
                )
        return changed.rowcount > 0

    def batch_of(self, token: str) -> int:
        """Return the id of a mail's batch, or 0 if the mail is not known."""
        rows = self.store.query("SELECT batch FROM mail_deliveries WHERE token = ?", (token,))
        return rows[0][0] if rows else 0

    def tokens_by_provider_id(self) -> dict[str, str]:
        """Return the tokens of sent mails by the last word of the reply, where SES puts its id."""
        rows = self.store.query("SELECT reply, token FROM mail_deliveries WHERE state = 'sent'")
        return {_provider_id(reply): token for reply, token in rows}

    def mailbox_failure(self, mailbox: str) -> tuple[float, str] | None:
        """Return the time and reason, if the last attempt to read a mailbox has failed."""
        query = "SELECT at, reason FROM mail_mailbox_failures WHERE mailbox = ?"
        rows = self.store.query(query, (mailbox,))
        return rows[0] if rows else None

    def note_mailbox(self, mailbox: str, failure: tuple[float, str] | None) -> None:
        """Record the outcome of an attempt to read a mailbox."""
        with self.store.transaction(sync=False) as database:
            database.execute("DELETE FROM mail_mailbox_failures WHERE mailbox = ?", (mailbox,))
            if failure:
                insert = "INSERT INTO mail_mailbox_failures VALUES (?, ?, ?)"
                database.execute(insert, (mailbox, *failure))

    def handovers(self, now: float, most: int = -1) -> list[float]:
        """Return the times of the mails of the last 24 hours, or of the `most` last, in order.

        A time in the future, as a claim stores it, counts as `now`.
        """
        query = (
            "SELECT min(at, ?1) FROM mail_handovers WHERE at > ?1 - ?2 ORDER BY at DESC LIMIT ?3"
        )
        packed_query = "SELECT min(at, ?1), mails FROM mail_packed_handovers WHERE at > ?1 - ?2"
        with self.store.reading():
            times = [handed_at for (handed_at,) in self.store.query(query, (now, DAY_S, most))]
            for handed_at, mails in self.store.query(packed_query, (now, DAY_S)):
                times += [handed_at] * mails
        times.sort()
        return times if most < 0 else times[max(len(times) - most, 0) :]

    def words(self, election: str, kind: Kind) -> tuple[str, str]:
        """Return the stored subject and text of a mail; both may be empty."""
        query = "SELECT subject, text FROM mail_words WHERE election = ? AND kind = ?"
        [(subject, text)] = self.store.query(query, (election, kind)) or [("", "")]
        return subject, text

    def set_words(self, election: str, kind: Kind, subject: str, text: str) -> None:
        """Store the subject and text of a mail."""
        with self.store.transaction() as database:
            values = (election, kind, subject, text)
            database.execute("REPLACE INTO mail_words VALUES (?, ?, ?, ?)", values)

    def reminders(self) -> list[tuple[str, float]]:
        """Return the election and Unix time of every scheduled reminder, earliest first."""
        return self.store.query("SELECT election, due FROM mail_reminders ORDER BY due")

    def set_reminders(self, election: str, times: Sequence[float]) -> None:
        """Replace an election's scheduled reminders."""
        with self.store.transaction() as database:
            database.execute("DELETE FROM mail_reminders WHERE election = ?", (election,))
            for due in times:
                database.execute("REPLACE INTO mail_reminders VALUES (?, ?)", (election, due))

    def forget(self, election: str) -> bool:
        """Erase all about an election, including the addresses. Return whether there was any."""
        erased = 0
        with self.store.transaction() as database:
            keep_mailed(self.store, self.batch_ids(election))
            runs = "SELECT id FROM mail_runs WHERE election = ?"
            database.execute(f"DELETE FROM mail_resends WHERE run IN ({runs})", (election,))
            for table in _ELECTION_TABLES:
                sql = f"DELETE FROM mail_{table} WHERE election = ?"
                erased += database.execute(sql, (election,)).rowcount
            # A meeting's minutes keep the date and the count of each mailing.
            erased += database.execute(_FORGET_READERS, (election,)).rowcount
            database.execute("DELETE FROM meeting_editions WHERE name = ?", (election,))
            self.packs.drop_unused_addressees()
        self.store.scrub()
        return erased > 0


def _outcome_values(delivery: Delivery) -> tuple[object, ...]:
    """Return the values of the statement in `MailQueue.record`."""
    state = delivery.state
    category = CATEGORY_OF[state]
    return state, category, delivery.reply, delivery.attempts, delivery.changed, delivery.token


def _sort_key(delivery: Delivery) -> tuple[int, str]:
    """Return a delivery's columns `category` and `search_text`."""
    return listing(delivery.name, delivery.address, delivery.state)


def _listing_query(
    batch: int,
    words: Sequence[str],
    category: str,
    hidden: Collection[str],
    added: Sequence[Delivery],
) -> tuple[str, tuple[object, ...]]:
    """Return the query and the values that find the sort keys and voters of `MailQueue.listing`."""
    conditions = ""
    condition_values: list[object] = []
    for word in words:
        conditions += " AND (instr(search_text, ?) OR instr(search_text, ?))"
        condition_values += [word, fold(word)]
    if category:
        conditions += " AND category = ?"
        condition_values.append(_CATEGORY_NUMBERS.get(category))
    query = f"""
        SELECT category, search_text, voter FROM mail_deliveries INDEXED BY mail_order
        WHERE batch = ? {conditions} AND voter NOT {_IN_LIST}
        UNION ALL SELECT * FROM (
            SELECT json_extract(value, '$[0]') AS category,
            json_extract(value, '$[1]') AS search_text, json_extract(value, '$[2]')
            FROM json_each(?)
        ) WHERE true {conditions}"""
    added_rows = [(*_sort_key(delivery), delivery.voter) for delivery in added]
    stored_values = (batch, *condition_values, json.dumps(list(hidden)))
    added_values = (json.dumps(added_rows), *condition_values)
    return query, stored_values + added_values


def _count_in_category(counts: Counter[State], category: str) -> int:
    return by_category(counts).get(category, 0) if category else counts.total()


def _begin_batch(
    database: sqlite3.Connection, election: str, kind: str, identity: str, now: float
) -> int:
    """Store a new batch, and return its id."""
    # Drop the batches of an earlier election of the same name.
    database.execute(
        "DELETE FROM mail_batches WHERE election = ?1 AND ?2 != '' "
        "AND substr(identity, 1, length(?2)) NOT IN ('', ?2)",
        (election, identity.partition(" ")[0]),
    )
    # End the earlier batches of this kind.
    database.execute(
        "DELETE FROM mail_deliveries WHERE state IN (?, ?) AND batch IN "
        "(SELECT id FROM mail_batches WHERE election = ? AND kind = ?)",
        (State.WAITING, State.DEFERRED, election, kind),
    )
    insert = "INSERT INTO mail_batches VALUES (NULL, ?, ?, ?, ?)"
    return database.execute(insert, (election, kind, identity, now)).lastrowid or 0


def _check_room(*, mails: int, room: int) -> None:
    if mails > room:
        problem = (
            f"the servers have room to record only {room} of these {mails} e-mails; send "
            "again when a current election has ended, or print letters; "
            "`quorate mail pack ELECTION` makes room now"
        )
        raise local_error(problem, code="mail-no-room", mails=mails, room=room)


def _provider_id(reply: str) -> str:
    """Return the id in a reply such as `250 Ok <ID@example.org>` or `250 Ok ID`."""
    last_word = reply.rpartition(" ")[2]
    return last_word.strip("<>").partition("@")[0]
