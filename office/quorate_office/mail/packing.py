"""Decides when the records of sent mail are packed to save room. `packs` does the packing.

A batch is one mailing, such as an election's invitations, with a record for each recipient.

Rule 1. A desk packs an election's batches PACK_AFTER_S after its end. A batch waits while its mails
        may still come back as bounces.
Rule 2. If a shared store has no room for new mail, the elections that have ended are packed at
        once, the earliest first, until it has.
Rule 3. The cluster may not know the name that a batch is about, such as a draft's. That name counts
        as ended once its last batch can get no more bounces.
Rule 4. A call for nominations counts as ended at its deadline. The mails about single nominations
        are never packed, since their `code_hash` says what each member has been told.
Rule 5. Packing also drops the election's caches of members (see `marks`), which may have a row for
        each member. Looking at the election's mail fills them again, even if it has no mail. So a
        desk keeps dropping those of the elections that ended PACK_AFTER_S ago.
"""

import time
from collections.abc import Sequence
from datetime import tzinfo
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client, NotFound
from quorate_office.mail.deliveries import Batch, Kind
from quorate_office.mail.ledger import only_sender
from quorate_office.mail.marks import drop_marks, marked_elections
from quorate_office.mail.queue import DAY_S, MailQueue
from quorate_office.nominations.records import MAIL_PREFIX, read_calls
from quorate_office.votes.lookup import look_up

PACK_AFTER_S = 30 * DAY_S
BOUNCE_WINDOW_S = 7 * DAY_S
"""Bounces are looked for this long after a batch began."""
ROOM_FOR_SINGLES = 1000


class _Ended(NamedTuple):
    """An election that ended at a Unix time, with its batches that are not packed yet."""

    ended_at: float
    batches: Sequence[Batch]


def pack_election(folder: Path, election: str, zone: tzinfo | None) -> int:
    """Pack an election's mail now, and return the number of deliveries. Raises LocalError."""
    if election.startswith(MAIL_PREFIX):  # only the desk applies rule 4
        return 0
    with MailQueue.open(folder, create=False) as queue:
        batches = [batch.id for batch in queue.unpacked_batches() if batch.election == election]
        if not batches and election not in marked_elections(queue.store):
            return 0
        with only_sender(folder):
            drop_marks(queue.store, [election])
            return queue.pack(batches, zone)


def pack_old_mail(client: Client, folder: Path, zone: tzinfo | None) -> None:
    """Apply rules 1 and 5. Raises QuorateError, such as BusyError while mail is being sent."""
    now = time.time()
    with MailQueue.open(folder, create=False) as queue:
        old_batches = [
            batch for batch in queue.unpacked_batches() if batch.created < now - BOUNCE_WINDOW_S
        ]
        for ended in _find_ended(client, folder, old_batches):
            if ended.ended_at <= now - PACK_AFTER_S:
                with only_sender(folder):
                    queue.pack([batch.id for batch in ended.batches], zone)
        marked = marked_elections(queue.store)
        if old_elections := [name for name in marked if _is_old(client, folder, name)]:
            with only_sender(folder):
                drop_marks(queue.store, old_elections)


def _is_old(client: Client, folder: Path, name: str) -> bool:
    """Return whether an election ended PACK_AFTER_S ago, or is not known to the cluster."""
    try:
        ended_at = _end_of(client, folder, name)
    except NotFound:
        return True
    return ended_at is not None and ended_at <= time.time() - PACK_AFTER_S


def make_room(
    client: Client, queue: MailQueue, zone: tzinfo | None, mails: int, *, spared: int | None
) -> None:
    """Apply rule 2 for so many new deliveries. Call it as the only sender. Raises QuorateError.

    The batch `spared` stays whole, because the caller has read it and is about to save it.
    """
    if queue.room(mails) >= mails:
        return
    batches = [batch for batch in queue.unpacked_batches() if batch.id != spared]
    for ended in _find_ended(client, queue.store.folder, batches):
        queue.pack([batch.id for batch in ended.batches], zone)
        if queue.room(mails) >= mails:
            return


def keep_room_for_singles(client: Client, folder: Path, zone: tzinfo | None) -> None:
    """Apply rule 2 ahead of time, since posting a single mail cannot wait for the sender's lock."""
    with MailQueue.open(folder, create=False) as queue:
        if queue.store.is_shared and queue.room(ROOM_FOR_SINGLES) < ROOM_FOR_SINGLES:
            with only_sender(folder):
                make_room(client, queue, zone, ROOM_FOR_SINGLES, spared=None)


def room_to_gain(client: Client, queue: MailQueue) -> int:
    """Return for how many deliveries `make_room` can make room. Raises QuorateError."""
    batches = list[int]()
    for ended in _find_ended(client, queue.store.folder, queue.unpacked_batches()):
        batches += [batch.id for batch in ended.batches]
    return queue.room_after_packing(batches)


def _find_ended(client: Client, folder: Path, batches: Sequence[Batch]) -> list[_Ended]:
    """Return those of these batches' elections that have ended, the earliest first."""
    batches_by_name: dict[str, list[Batch]] = {}
    for batch in batches:
        is_news = batch.election.startswith(MAIL_PREFIX) and batch.kind != Kind.INVITATION
        if not is_news:  # rule 4
            batches_by_name.setdefault(batch.election, []).append(batch)

    ended_elections = list[_Ended]()
    for name, own_batches in batches_by_name.items():
        try:
            ended_at = _end_of(client, folder, name)
        except NotFound:  # rule 3
            last_bounce_at = own_batches[-1].created + BOUNCE_WINDOW_S
            ended_at = own_batches[-1].created if last_bounce_at < time.time() else None
        if ended_at is not None:
            ended_elections.append(_Ended(ended_at, own_batches))
    return sorted(ended_elections, key=lambda ended: ended.ended_at)


def _end_of(client: Client, folder: Path, name: str) -> float | None:
    """Return when an election, a set, a meeting or a call has ended, or None. Raises NotFound."""
    if name.startswith(MAIL_PREFIX):
        for call in read_calls(folder):
            deadline = call.deadline_us / 1e6
            if call.mail_name == name and deadline <= time.time():
                return deadline
        return None
    election = look_up(client, name, meetings=True)
    if election.is_running or election.held:
        return None
    if election.meeting:
        return client.get_meeting(election.meeting).ended_us / 1e6
    return election.ends_us / 1e6
