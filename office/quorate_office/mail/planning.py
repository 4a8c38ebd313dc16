"""The rules by which `planner` decides who still has to get a mail. They need no I/O."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from quorate_client.errors import LocalError
from quorate_office.mail.packs import short_code_hash
from quorate_office.mail.queue import (
    DAY_S,
    FAILED,
    PENDING,
    WRONG_ADDRESS,
    Delivery,
    Kind,
    State,
    new_token,
)
from quorate_office.organisation.mail_account import parse_email
from quorate_office.roll.code_log import code_id
from quorate_office.roll.codes_file import Letter

REMINDER_GAP_S = 12 * 3600
"""A reminder that is asked for within this time of the last one continues that one."""
_STALLED_ATTEMPTS = 7
"""The number of attempts that one run makes before it gives up."""
_UNSENT = frozenset({State.WAITING, State.DEFERRED, State.NO_ADDRESS, State.OUTDATED})


def is_reminder_over(reminder: Mapping[State, int], last_sent: float, now: float) -> bool:
    """Return whether a reminder is finished and old, so that another one begins a new batch.

    `reminder` has the number of its deliveries in each state.
    """
    is_interrupted = any(reminder.get(state) for state in PENDING - {State.DEFERRED})
    return not is_interrupted and now - last_sent >= REMINDER_GAP_S


def is_up_to_date(delivery: Delivery, letter: Letter, kind: Kind) -> bool:
    """Return whether a delivery has the voter's present address and code, and is not outdated."""
    if delivery.state == State.OUTDATED:
        return False
    if not letter.code and not delivery.code_hash:  # earlier releases kept none for own keys
        return delivery.address == letter.email
    code_hash = _code_hash(letter, kind)
    if delivery.is_packed:
        code_hash = short_code_hash(code_hash)
    return delivery.address == letter.email and delivery.code_hash == code_hash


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
    stored = {delivery.voter: delivery for delivery in known}
    for letter in letters:
        former = stored.pop(letter.name, None)
        is_repeated = letter.name in repeat
        is_valid = former is not None and is_up_to_date(former, letter, kind)
        if former is not None and is_valid and (former.state in PENDING or not is_repeated):
            yield former._replace(name=letter.display_name)
        else:
            failure = None if is_repeated else failures.get((letter.name, letter.email))
            yield _new_delivery(letter, kind, failure)
    # The remaining voters have voted or left since. What may have been sent stays on record.
    for former in stored.values():
        if former.state not in _UNSENT:
            yield former


def _new_delivery(letter: Letter, kind: Kind, earlier_failure: Delivery | None) -> Delivery:
    if earlier_failure is not None and earlier_failure.state in WRONG_ADDRESS:
        state = earlier_failure.state
        reply = earlier_failure.reply
    else:
        state, reply = first_state(letter.email)
    return Delivery(
        voter=letter.name,
        name=letter.display_name,
        address=letter.email,
        code_hash=_code_hash(letter, kind),
        token=new_token(),
        state=state,
        reply=reply,
    )


def failed_addresses(deliveries: Iterable[Delivery]) -> dict[tuple[str, str], Delivery]:
    """Return the addresses whose latest mail failed, by login id and address."""
    latest: dict[tuple[str, str], Delivery] = {}
    for delivery in sorted(deliveries, key=_earliest_time):
        if delivery.state == State.SENT or delivery.state in FAILED:
            latest[delivery.voter, delivery.address] = delivery
    return {key: delivery for key, delivery in latest.items() if delivery.state in FAILED}


def _earliest_time(delivery: Delivery) -> float:
    """A packed mail's time of day is unknown, so it must not hide a failure of the same day."""
    return delivery.changed - DAY_S if delivery.is_packed else delivery.changed


def stalled_addresses(deliveries: Sequence[Delivery]) -> set[tuple[str, str]]:
    """Return the login ids and addresses that the server keeps deferring, and no code reached."""
    stalled: set[tuple[str, str]] = set()
    reached: set[tuple[str, str]] = set()
    for delivery in deliveries:
        if delivery.state == State.DEFERRED and delivery.attempts >= _STALLED_ATTEMPTS:
            stalled.add((delivery.voter, delivery.address))
        elif delivery.state == State.SENT and delivery.code_hash:
            reached.add((delivery.voter, delivery.address))
    return stalled - reached


def first_state(address: str) -> tuple[State, str]:
    """Return the state of a new delivery to an address, and the reason if it is refused."""
    if not address:
        return State.NO_ADDRESS, ""
    try:
        parse_email(address)
    except LocalError as error:
        return State.REFUSED, str(error)
    return State.WAITING, ""


def _code_hash(letter: Letter, kind: Kind) -> str:
    """Return a short hash that shows when a mail's code has changed, or "" if it has none."""
    if not kind.has_code or not (letter.code or letter.salt):
        return ""
    return code_id(letter.code, letter.salt).hex()
