"""Queues single mails, such as the one about a paper mark, and reports what has become of them.

A feature only decides who gets which mail: it calls `post`. `dispatch` writes and sends the mail.
The single mails of one election and kind are a batch, with one delivery for each recipient.
A mail's *key* is a text that stands for the news that it brings.

Rule 1. A mail has a key, which its delivery keeps as `code_hash`. Posting the same key again does
        nothing, so a feature may repeat itself after a crash, and so may another desk.
Rule 2. Another key replaces the recipient's delivery, even one that was not sent yet. So each mail
        must give the whole present state, and not only the latest change.
Rule 3. A key has no code, link or person's name. The text is written when the mail is sent.
Rule 4. A mail that has finally failed stays listed until `send_again`, or until rule 2 applies.
"""

import json
import time
from collections.abc import Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_office.mail.deliveries import (
    FAILED,
    Batch,
    Delivery,
    Kind,
    Search,
    SingleKind,
    State,
    new_token,
)
from quorate_office.mail.packs import short_code_hash
from quorate_office.mail.planning import first_state
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.runs import Runs
from quorate_office.nominations.records import MAIL_PREFIX
from quorate_office.store.locks import retrying
from quorate_office.store.schema.mail import CATEGORY_OF

FIRST_PAUSE_S = 15
LONGEST_PAUSE_S = 600
MAX_FAILED_SHOWN = 20


class Single(NamedTuple):
    """A mail to one person.

    Attributes:
        recipient: a member's login id. For anybody else, a text that is unique in the batch.
        name: the name that officers see.
        address: the present address, or "".
        key: identifies what the mail tells. See the module's rules.
    """

    recipient: str
    name: str
    address: str
    key: str


class SingleMail(NamedTuple):
    """Where one kind of an election's single mail stands.

    Attributes:
        batch: has the kind, and the number of mails in each state.
        failed: the first MAX_FAILED_SHOWN of those that have finally failed.
        problem: why mail is waiting, or "".
    """

    batch: Batch
    failed: Sequence[Delivery]
    problem: str

    @property
    def is_all_sent(self) -> bool:
        """Whether the mail server has taken every mail, and none has come back."""
        return self.batch.counts[State.SENT] == self.batch.counts.total()


def post(  # noqa: PLR0913 - the mails, and why they may not be sent
    queue: MailQueue,
    election: str,
    kind: SingleKind,
    mails: Iterable[Single],
    *,
    is_late: bool = False,
    failure: str = "",
) -> None:
    """Queue some mails, in the caller's transaction if there is one. Raises LocalError.

    With `is_late`, they are only recorded as not sent. With a `failure`, they are listed as failed
    for that reason, so that they can be sent again.
    """
    by_recipient = {mail.recipient: mail for mail in mails}
    if not _new_mails(queue, election, kind, by_recipient):  # most polls end here, with no write
        return
    now = time.time()
    with queue.store.transaction() as database:
        deliveries = list[Delivery]()
        for mail in _new_mails(queue, election, kind, by_recipient):
            state, reply = (State.OUTDATED, "") if is_late else first_state(mail.address)
            if failure and state == State.WAITING:
                state = State.GIVEN_UP
                reply = failure
            deliveries.append(Delivery(*mail, new_token(), state, reply, changed=now))
        batch = queue.save(
            _batch_id(queue, election, kind),
            deliveries,
            election=election,
            kind=kind,
            identity="",
            now=now,
            only=[delivery.voter for delivery in deliveries],
        )
        # Bounces are looked for, and packing waits, for some days after this time.
        database.execute("UPDATE mail_batches SET created = ? WHERE id = ?", (now, batch))


def _new_mails(
    queue: MailQueue, election: str, kind: SingleKind, by_recipient: dict[str, Single]
) -> list[Single]:
    stored = deliveries_of(queue, election, kind, list(by_recipient))
    return [
        mail
        for recipient, mail in by_recipient.items()
        if recipient not in stored or not _stands_for(stored[recipient], mail.key)
    ]


def _stands_for(delivery: Delivery, key: str) -> bool:
    """Return whether a delivery has a key. An outdated one may have become true again."""
    stored_key = short_code_hash(key) if delivery.is_packed else key
    return delivery.code_hash == stored_key and delivery.state != State.OUTDATED


def _batch_id(queue: MailQueue, election: str, kind: SingleKind) -> int | None:
    query = "SELECT max(id) FROM mail_batches WHERE election = ? AND kind = ?"
    [(batch,)] = queue.store.query(query, (election, kind))
    return None if batch is None else int(batch)


def deliveries_of(
    queue: MailQueue, election: str, kind: SingleKind, recipients: Sequence[str] | None = None
) -> dict[str, Delivery]:
    """Return the last mail of a kind to all or some recipients, by recipient."""
    batch = _batch_id(queue, election, kind)
    deliveries = [] if batch is None else queue.deliveries(batch, recipients)
    return {delivery.voter: delivery for delivery in deliveries}


def is_dispatched(batch: Batch) -> bool:
    """Return whether `dispatch` sends a batch. An officer's mailing has a run instead."""
    return isinstance(batch.kind, SingleKind) or batch.election.startswith(MAIL_PREFIX)


def is_single(batch: Batch) -> bool:
    """Return whether a batch goes before mailings. A call for nominations is a mailing."""
    return is_dispatched(batch) and batch.kind != Kind.INVITATION


def pause_after(failures: int) -> float:
    """Return how long to wait after so many failures in a row."""
    doublings = min(failures, 10) - 1
    return min(FIRST_PAUSE_S * 2.0**doublings, LONGEST_PAUSE_S)


def due_deliveries(queue: MailQueue, batch: Batch) -> list[Delivery]:
    """Return a batch's mails that may be tried now, those with the fewest attempts first."""
    now = time.time()
    due = list[Delivery]()
    for delivery in queue.pending_deliveries(batch.id):
        has_failed = delivery.state in {State.DEFERRED, State.UNKNOWN} and delivery.attempts > 0
        waited_s = abs(now - delivery.changed)  # the clock may have been set back
        if not has_failed or waited_s >= pause_after(delivery.attempts):
            due.append(delivery)
    return due


def due_singles(queue: MailQueue) -> set[str]:
    """Return the tokens of all single mails that may be tried now."""
    tokens = set[str]()
    for batch in filter(is_single, queue.pending_batches()):
        tokens.update(delivery.token for delivery in due_deliveries(queue, batch))
    return tokens


def read_single_mail(folder: Path, election: str | None) -> list[SingleMail]:
    """Return the state of an election's single mail, or of all. Raises LocalError."""
    failures = Search(category="failed", limit=MAX_FAILED_SHOWN)
    reports = list[SingleMail]()
    with MailQueue.open(folder, create=False) as queue:
        for batch in queue.all_batches(election):
            if not isinstance(batch.kind, SingleKind) or not batch.counts:
                continue
            failed = queue.listing(batch.id, failures).rows if batch.failed else ()
            problem = Runs(queue.store).problem(batch.election, batch.kind) if batch.pending else ""
            reports.append(SingleMail(batch, failed, problem))
    return reports


def send_again(folder: Path, election: str, kind: SingleKind | None = None) -> int:
    """Make the failed and deferred mail that `dispatch` sends due now, and return their number.

    A failed one gets a new token, so that an old bounce does not count for it. A deferred one keeps
    its own, since a sender may be trying it just now. Raises LocalError.
    """
    update = """UPDATE mail_deliveries SET state = ?, category = ?, reply = '', attempts = 0,
        token = iif(state = 'deferred', token, lower(hex(randomblob(16))))
        WHERE batch = ? AND state IN (SELECT value FROM json_each(?))"""
    waiting = (State.WAITING, CATEGORY_OF[State.WAITING])
    states = json.dumps([*FAILED, State.DEFERRED])

    def requeue(queue: MailQueue) -> int:
        mails = 0
        with queue.store.transaction() as database:
            for batch in filter(is_dispatched, queue.all_batches(election)):
                if kind in {None, batch.kind}:
                    mails += database.execute(update, (*waiting, batch.id, states)).rowcount
                    Runs(queue.store).set_problem(election, batch.kind, "")  # it ends a pause
        return mails

    with MailQueue.open(folder, create=False) as queue:
        return retrying(partial(requeue, queue))
