"""The records of the mail queue: batches, deliveries, and their kinds and states.

A batch is one mail to many voters: an election's invitation, notice or result, or one reminder. A
delivery is one voter's mail in a batch. `queue` stores both. An election's single mails of one kind
are a batch too; see `singles`.
"""

import secrets
from collections import Counter
from collections.abc import Iterable, Sequence
from enum import StrEnum
from typing import Any, NamedTuple

from quorate_office.store.schema.mail import CATEGORIES, KINDS_WITH_CODE


class Kind(StrEnum):
    """What a mail is for. Notices, results, minutes and cancellations contain no code."""

    NOTICE = "notice"
    INVITATION = "invitation"
    REMINDER = "reminder"
    RESULTS = "results"
    EXTENSION = "extension"
    """It says that there is more time to vote."""
    RESTORE = "restore"
    """It says that a restore has lost ballots, and how to vote again."""
    CORRECTION = "correction"
    """It has the withdrawals and the notices on the ballot, or the changes to a meeting."""
    CANCELLATION = "cancellation"
    """It says that a meeting does not take place."""
    MINUTES = "minutes"
    """It has a meeting's results, with the minutes as an attachment."""

    @property
    def has_code(self) -> bool:
        """Whether the mail lets its reader vote."""
        return self in KINDS_WITH_CODE


class SingleKind(StrEnum):
    """What a mail to one person is for. `jobs.single_mail` has the source of each."""

    PAPER_MARK = "paper-mark"
    PAPER_COUNT = "paper-count"
    """It tells the officer that the count waits for the papers."""
    PROXY_REQUEST = "proxy-request"
    PROXY_HOLDER = "proxy-holder"
    COMMITTEE_LEFT = "committee-left"
    COMMITTEE_ADDRESS = "committee-address"
    """It goes to the former address of a committee's member."""
    LEFT_OUT = "left-out"
    """It goes to a director whom a decision leaves out, in place of a mail to its voters."""
    TRUSTEE_TURN = "trustee-turn"
    OFFICER_TURN = "officer-turn"
    """It tells the officer that the trustees wait for them."""
    MISSED_REMINDER = "missed-reminder"
    """It is never sent. It records that no desk ran between a reminder's time and the end."""

    @property
    def is_for_members(self) -> bool:
        """Whether its recipients are login ids."""
        return self in {
            SingleKind.PAPER_MARK,
            SingleKind.PROXY_REQUEST,
            SingleKind.PROXY_HOLDER,
            SingleKind.COMMITTEE_LEFT,
            SingleKind.COMMITTEE_ADDRESS,
            SingleKind.LEFT_OUT,
        }


class State(StrEnum):
    """Where one voter's mail stands."""

    WAITING = "waiting"
    """Not sent yet."""
    DEFERRED = "deferred"
    """Not sent: the server asked to try later, or the connection broke before the body."""
    SENDING = "sending"
    UNKNOWN = "unknown"
    """The body was sent, and no reply came."""
    SENT = "sent"
    """Handed over to the mail server, which does not mean delivered."""
    REFUSED = "refused"
    """The address is malformed, or the server refused it."""
    BOUNCED = "bounced"
    """It came back, because the address is wrong."""
    NO_ADDRESS = "no_address"
    RETURNED = "returned"
    """It came back for another reason, such as a full mailbox. Later mail is still sent."""
    GIVEN_UP = "given_up"
    """A single mail had no account, or the server has not confirmed it despite many attempts."""
    OUTDATED = "outdated"
    """Not sent, because it was no longer true when its turn came."""


PENDING = frozenset({State.WAITING, State.DEFERRED, State.SENDING, State.UNKNOWN})
WRONG_ADDRESS = frozenset({State.REFUSED, State.BOUNCED})
FAILED = WRONG_ADDRESS | {State.RETURNED, State.GIVEN_UP}
_FEW_RETURNED = 3
_MANY_RETURNED = 20
_SUSPECT_SHARE = 0.1


def are_too_many(returned: int, counts: Counter[State]) -> bool:
    """Return whether so many mails of a batch came back that the sender is the likely cause."""
    handed_over = counts[State.SENT] + counts[State.BOUNCED] + counts[State.RETURNED]
    is_large_share = returned >= _FEW_RETURNED and returned >= _SUSPECT_SHARE * handed_over
    return is_large_share or returned >= _MANY_RETURNED


def is_sender_suspect(counts: Counter[State]) -> bool:
    """Return whether a batch's returned mail points to a limit or a block of the sender."""
    return are_too_many(counts[State.RETURNED], counts)


class Delivery(NamedTuple):
    """One voter's mail in a batch.

    Attributes:
        voter: the login id.
        name: the display name.
        address: the e-mail address, or empty.
        code_hash: a short hash of the code in the mail, a single mail's key, or empty.
        token: the random part of the Message-ID, or empty once the delivery is packed.
        state: where the mail stands.
        reply: the server's last reply, or the reason of a bounce.
        attempts: how often sending was tried.
        changed: the Unix time at which the state last changed. Packing keeps only its day.
    """

    voter: str
    name: str
    address: str
    code_hash: str
    token: str
    state: State
    reply: str = ""
    attempts: int = 0
    changed: float = 0.0

    @property
    def has_failed(self) -> bool:
        """Whether it was refused or given up, or has come back."""
        return self.state in FAILED

    @property
    def is_packed(self) -> bool:
        """Whether only its essentials are kept; see `packs`."""
        return not self.token


def new_token() -> str:
    """Return the random part of a new Message-ID."""
    return secrets.token_hex(16)


class Batch(NamedTuple):
    """One mail to many voters. `identity` tells elections of the same name apart."""

    id: int
    election: str
    kind: Kind | SingleKind
    identity: str
    created: float
    counts: Counter[State]

    def is_about(self, identity: str) -> bool:
        """Return whether it belongs to this election, and not to an earlier one of its name."""
        return self.identity.partition(" ")[0] in {"", identity}

    @property
    def pending(self) -> int:
        """The number of mails that are still to be sent."""
        return sum(self.counts[state] for state in PENDING)

    @property
    def failed(self) -> int:
        """The number of mails that were refused or given up, or have come back."""
        return sum(self.counts[state] for state in FAILED)


class Search(NamedTuple):
    """A page of the deliveries that have every word of `text` in a name or address.

    `category` is "failed", "pending", "post" (no address), "sent", "outdated", or "" for any. Lists
    are in that order, and then by name.
    """

    text: str = ""
    category: str = ""
    offset: int = 0
    limit: int = 50


class Listing(NamedTuple):
    """A page of deliveries, and how many match in all."""

    rows: Sequence[Delivery]
    total: int


def by_category(counts: Counter[State]) -> dict[str, int]:
    """Return counts by the categories of `Search`."""
    return {
        category: sum(counts[State(state)] for state in states)
        for category, states in CATEGORIES.items()
    }


def parse_deliveries(rows: Iterable[Sequence[Any]]) -> list[Delivery]:
    """Return the deliveries in rows of `DELIVERY_COLUMNS`."""
    return [
        Delivery(voter, name, address, code_hash, token, State(state), reply, attempts, changed)
        for voter, name, address, code_hash, token, state, reply, attempts, changed in rows
    ]
