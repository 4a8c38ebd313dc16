"""Finds an annulled election for its mail, and the invited members who have not been told.

Rule 1. The cancellation is for everybody who has had any mail or a letter about the election.
Rule 2. An election that was annulled before its first ballot is removed. Its members can be told
        until its name is used again. From then on, the new invitation tells them.
Rule 3. A part of a set has no mail of its own. Its cancellation is for those members of its groups
        whom the set's mail has reached. If the whole set is annulled, there is one cancellation for
        the set.
"""

import json
from collections.abc import Collection, Sequence
from dataclasses import replace

from quorate_client import Client
from quorate_client.errors import local_error
from quorate_office.letters.recipients import printed_numbers
from quorate_office.mail import committee_notices
from quorate_office.mail.deliveries import Batch, Kind, State
from quorate_office.mail.planning import failed_addresses, stalled_addresses
from quorate_office.mail.queue import MailQueue
from quorate_office.mail.untold import Untold
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.store.database import Store
from quorate_office.votes.lookup import look_up_or_none
from quorate_office.votes.vote import Vote

CANCELLATION_LETTERS = "cancelled"
"""The prefix under which `mail.printed` keeps the readers of printed cancellations."""
MAX_RECENT = 10
"""How many of the latest elections with mail or letters `find_untold_removals` looks at."""
_MAY_HAVE_ARRIVED = frozenset({State.SENT, State.SENDING, State.UNKNOWN})
_BY_NUMBER = "SELECT login FROM json_each(?) CROSS JOIN members ON number = value"
_ADDRESSES = """SELECT login, email FROM json_each(?) CROSS JOIN members ON login = value
    WHERE +list = ? AND voter IS NOT NULL"""


def find_annulled(client: Client, store: Store, name: str) -> Vote | None:
    """Return the annulled election of this name, also if it is removed. Raises LocalError."""
    vote = look_up_or_none(client, name) or find_removed(client, store, name)
    return vote if vote is not None and vote.is_annulled and not vote.meeting else None


def find_removed(client: Client, store: Store, name: str) -> Vote | None:
    """Return a removed election as an annulled one that ended at its removal (rule 2)."""
    removal = client.get_removal(name)
    if removal is None or removal.is_meeting:
        return None
    vote = Vote.of_removal(removal)
    if vote.identity:
        return vote
    # A voter had created it, so only its mail knows what it was.
    known = [batch.identity for batch in MailQueue(store).batches(name) if batch.identity]
    return replace(vote, identity=bytes.fromhex(known[-1].partition(" ")[0])) if known else vote


def require_invited(directory: Directory, election: Vote) -> frozenset[str]:
    """Return the login ids that the cancellation is for (rule 1). Raises LocalError if none."""
    invited = _invited(directory, election)
    if not invited:
        problem = f"nobody has had a mail or a letter about {election.name}, so nobody is told"
        raise local_error(problem, code="mail-nobody-invited", name=election.name)
    return invited


def find_untold_annulment(directory: Directory, election: Vote) -> Untold | None:
    """Return who has not been told that an election is annulled, if anybody."""
    store = directory.store
    queue = MailQueue(store)
    batches = _batches(store, election)
    occasion = f"{election.identity.hex()} {election.ends_us}"
    cancellations = [
        batch for batch in batches if batch.kind == Kind.CANCELLATION and batch.identity == occasion
    ]
    printed = printed_numbers(store, election.name, election.identity.hex(), CANCELLATION_LETTERS)
    informed = _reached(queue, cancellations) | _logins(store, printed)
    waiting = sorted(_invited(directory, election) - informed)
    addresses = store.query(_ADDRESSES, (json.dumps(waiting), directory.list))
    if not addresses:
        return None
    troubled = queue.troubled_deliveries([batch.id for batch in batches])
    missed = failed_addresses(troubled).keys() | stalled_addresses(troubled)
    by_mail = sum(1 for login, email in addresses if email and (login, email) not in missed)
    was_mailed = bool(batches or queue.batches(election.whole))
    return Untold(
        election.name, election.title, by_mail, len(addresses) - by_mail, was_mailed=was_mailed
    )


def find_untold_removal(directory: Directory, name: str) -> Untold | None:
    """Like `find_untold_annulment`, for the name of a removed election."""
    removed = find_removed(directory.client, directory.store, name)
    return None if removed is None else find_untold_annulment(directory, removed)


def find_untold_removals(
    client: Client, codes: CodeList, existing: Collection[str] = ()
) -> list[Untold]:
    """Return the recently removed elections whose members have not been told.

    `existing` has names that are known to be in use. They cost no call to the cluster.
    """
    untold_removals: list[Untold] = []
    for name in _recent_names(codes.store):
        removed = None if name in existing else find_removed(client, codes.store, name)
        if removed is None:
            continue
        # The members are read only now, since that waits for a long import.
        untold = find_untold_annulment(Directory(client, codes), removed)
        if untold is not None:
            untold_removals.append(untold)
    return untold_removals


def _recent_names(store: Store) -> list[str]:
    mailed = """SELECT election FROM mail_batches WHERE election NOT LIKE ? || '%'
        GROUP BY election ORDER BY max(id) DESC LIMIT ?"""
    printed = "SELECT election FROM mail_words WHERE kind = 'printed-0' LIMIT ?"
    rows = store.query(mailed, (committee_notices.MAIL_PREFIX, MAX_RECENT))
    rows += store.query(printed, (MAX_RECENT,))
    return list(dict.fromkeys(name for (name,) in rows))


def _batches(store: Store, election: Vote) -> list[Batch]:
    identity = election.identity.hex()
    return [batch for batch in MailQueue(store).batches(election.name) if batch.is_about(identity)]


def _invited(directory: Directory, election: Vote) -> frozenset[str]:
    if election.is_part:
        return _invited_to_part(directory, election)
    store = directory.store
    earlier = [batch for batch in _batches(store, election) if batch.kind != Kind.CANCELLATION]
    printed = printed_numbers(store, election.name, election.identity.hex())
    return _reached(MailQueue(store), earlier) | _logins(store, printed)


def _invited_to_part(directory: Directory, part: Vote) -> frozenset[str]:
    whole = look_up_or_none(directory.client, part.whole)
    if whole is None or whole.is_annulled or not whole.parts:
        return frozenset()
    members = directory.search(groups=part.groups).members
    return _invited(directory, whole) & {member.login_id for member in members}


def _reached(queue: MailQueue, batches: Sequence[Batch]) -> frozenset[str]:
    logins: set[str] = set()
    for batch in batches:
        deliveries = queue.deliveries(batch.id)
        logins.update(mail.voter for mail in deliveries if mail.state in _MAY_HAVE_ARRIVED)
    return frozenset(logins)


def _logins(store: Store, numbers: Collection[int]) -> frozenset[str]:
    return frozenset(login for (login,) in store.query(_BY_NUMBER, (json.dumps(list(numbers)),)))
