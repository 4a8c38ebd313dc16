"""Decides which batch a mail belongs to, and which voters still have to get it. No I/O."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from hashlib import sha256

from quorate_client.errors import LocalError
from quorate_office.mail.queue import (
    FAILED,
    PENDING,
    WRONG_ADDRESS,
    Delivery,
    Kind,
    State,
    new_token,
)
from quorate_office.organisation.mail_account import parse_email
from quorate_office.roll.credentials import Letter

REMINDER_GAP_S = 12 * 3600
"""A reminder that is asked for within this time of the last one continues that one."""
_STALLED_ATTEMPTS = 7
"""As many as one run makes before it gives up."""
_UNSENT = frozenset({State.WAITING, State.DEFERRED, State.NO_ADDRESS})


def is_over(reminder: Mapping[State, int], last_sent: float, now: float) -> bool:
    """Return whether another reminder is a new one, rather than the rest of this one."""
    is_interrupted = any(reminder.get(state) for state in PENDING - {State.DEFERRED})
    return not is_interrupted and now - last_sent >= REMINDER_GAP_S


def agrees(delivery: Delivery, letter: Letter, kind: Kind) -> bool:
    """Return whether a delivery has the voter's present address and code."""
    return (delivery.address, delivery.code_hash) == (letter.email, _hash(letter, kind))


def reconcile(
    known: Sequence[Delivery],
    letters: Iterable[Letter],
    kind: Kind,
    *,
    repeat: Collection[str] = (),
    failures: Mapping[tuple[str, str], Delivery],
) -> Iterator[Delivery]:
    """Yield a batch's deliveries as they should be now.

    Args:
        known: the batch's deliveries so far.
        letters: the voters who are to get the mail.
        kind: what the mail is for.
        repeat: the login ids of voters who get it again, whatever became of the last one.
        failures: by login id and address, deliveries that failed in the election's other batches.
            Writing to a wrong address again would harm the sender's reputation.
    """
    former = {delivery.voter: delivery for delivery in known}
    for letter in letters:
        old = former.pop(letter.name, None)
        is_same = old is not None and agrees(old, letter, kind)
        is_repeated = letter.name in repeat
        if old is not None and is_same and (old.state in PENDING or not is_repeated):
            yield old._replace(name=letter.display_name)
            continue
        failure = None if is_repeated else failures.get((letter.name, letter.email))
        if failure is not None and failure.state in WRONG_ADDRESS:
            state = failure.state
            reply = failure.reply
        else:
            state, reply = _first_state(letter.email)
        code_hash = _hash(letter, kind)
        yield Delivery(
            letter.name, letter.display_name, letter.email, code_hash, new_token(), state, reply
        )
    for old in former.values():  # who has voted or left since; what was sent stays on record
        if old.state not in _UNSENT:
            yield old


def failed_addresses(deliveries: Iterable[Delivery]) -> dict[tuple[str, str], Delivery]:
    """Return the addresses whose latest mail failed, by login id and address."""
    settled = (each for each in deliveries if each.state in {*FAILED, State.SENT})
    in_order = sorted(settled, key=lambda each: each.changed)
    latest = {(each.voter, each.address): each for each in in_order}
    return {key: each for key, each in latest.items() if each.state in FAILED}


def stalled_addresses(deliveries: Sequence[Delivery]) -> set[tuple[str, str]]:
    """Return the login ids and addresses that the server keeps deferring, and no code reached."""
    deferred = (each for each in deliveries if each.state == State.DEFERRED)
    reached = (each for each in deliveries if each.state == State.SENT and each.code_hash)
    stalled = {(d.voter, d.address) for d in deferred if d.attempts >= _STALLED_ATTEMPTS}
    return stalled - {(each.voter, each.address) for each in reached}


def _first_state(address: str) -> tuple[State, str]:
    if not address:
        return State.NO_ADDRESS, ""
    try:
        parse_email(address)
    except LocalError as error:
        return State.REFUSED, str(error)
    return State.WAITING, ""


def _hash(letter: Letter, kind: Kind) -> str:
    code = letter.code if kind.has_code else ""
    return code and sha256(b"quorate/mail/1\0" + code.encode()).hexdigest()[:12]
