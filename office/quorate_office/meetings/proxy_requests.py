"""Absent members' requests for a proxy, as the store has them, and how they follow the meeting.

Rule 1. A member has one request for a meeting. One that was made with a code lapses with it.
Rule 2. A request's card stands only while the request is accepted. The store changes first, and
        `settle` revokes the card. So it does after a kill or a restore too.
Rule 3. A proxy that is given while a request stands accepts it, even with another holder. Only an
        accepted request's instructions count. They are only in the store. If the cluster has never
        had a request's card, a restore brought the member's proxy back: it ends, and the request
        waits.
Rule 4. A vote's instructions are counted and deleted in one transaction, once it takes no more
        ballots. Those of a secret or deleted vote are only deleted. Requests end with the meeting.
"""

import json
import logging
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import MappingProxyType
from typing import Literal, NamedTuple

from quorate_client import (
    Client,
    LocalError,
    Meeting,
    MeetingState,
    MeetingVote,
    NotFound,
    QuorateError,
    VoteState,
)
from quorate_counting.answers import Answer
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.roll.former_names import meeting_row
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.locks import retrying
from quorate_proto.signing.folding import fold

State = Literal["waiting", "accepted", "refused", "withdrawn", "lapsed"]
_REQUESTS = """SELECT proxy_requests.* FROM meetings JOIN proxy_requests ON meeting = id
    WHERE meeting_id = ?1 AND (?2 IS NULL OR member IN (SELECT value FROM json_each(?2)))"""
NOT_SENT = -1
log = logging.getLogger(__name__)


class Instruction(NamedTuple):
    """A member's answers in one vote. None leaves a question to the holder.

    `wording` is the digest of what the member saw. `words` keep the answers legible after a change.
    """

    wording: str
    answers: Sequence[Answer | None]
    words: Sequence[str]

    def fits(self, vote: MeetingVote | None) -> bool:
        """Return whether a vote is still worded as the member saw it."""
        return vote is not None and self.wording == wording_digest(vote.draft)


class Request(NamedTuple):
    """One member's request.

    Attributes:
        holder: as the member wrote it. Empty for the chair.
        login_key: the public key of the code that made it. Empty for a paper form.
        at_us: when its content last changed. A form or a decision names the one that it saw.
        card: of its proxy. Negated for a proxy from before the request, which rule 2 spares.
        reason: of a refusal.
        mail_due: when to tell the member its state; then 0 or NOT_SENT. `mails` counts attempts.
        instructions: by the vote's name.
    """

    member: int
    login: str
    state: State = "withdrawn"
    holder: str = ""
    login_key: bytes = b""
    at_us: int = 0
    card: int = 0
    reason: str = ""
    mail_due: float = 0
    mails: int = 0
    instructions: Mapping[str, Instruction] = MappingProxyType({})

    @property
    def stands(self) -> bool:
        """Whether it is waiting or accepted."""
        return self.state in {"waiting", "accepted"}

    def ended(self, state: State, reason: str = "") -> "Request":
        """Return it without its content, and with a mail due."""
        empty = self._replace(holder="", instructions={}, at_us=self.at_us + 1)
        return empty._replace(state=state, reason=reason, mail_due=time.time())

    def accepted(self, card: int) -> "Request":
        """Return it with this proxy, or with 0 once that has ended. A change makes a mail due."""
        new = self._replace(state="accepted", card=card, at_us=self.at_us + (not card))
        return self if new == self else new._replace(mail_due=time.time())


def read_requests(
    folder: Path, meeting: Meeting, members: Collection[int] | None = None
) -> dict[int, Request]:
    """Return a meeting's requests by member, oldest first. Raises LocalError."""
    with Store(folder, create=False) as store:
        return _read(store, meeting, members)


def standing_requests(folder: Path, meeting: Meeting) -> list[Request]:
    """Return those that stand, or none if the store fails: the chair must be able to go on."""
    with suppress(LocalError):
        if meeting.terms.max_proxies:
            return [each for each in read_requests(folder, meeting).values() if each.stands]
    return []


def count_waiting(meeting: Meeting, standing: Sequence[Request]) -> int:
    """Return how many wait, or have lost an absent member's proxy. It needs `numbers`."""
    covered = meeting.present | {each.member for each in meeting.proxies}
    return sum(each.state == "waiting" or each.member not in covered for each in standing)


def count_outdated(meeting: Meeting, standing: Sequence[Request], vote: MeetingVote) -> int:
    """Return how many instructions that holders have are for a vote's earlier wording."""
    fixed = meeting.entitled if vote.state == VoteState.OPEN else None
    members = {each.member for each in (fixed or meeting).proxies}
    given = (it.instructions for it in standing if it.state == "accepted" and it.member in members)
    wordings = [each[vote.name].wording for each in given if vote.name in each]
    return len(wordings) - wordings.count(wording_digest(vote.draft))


def _read(store: Store, meeting: Meeting, members: Collection[int] | None) -> dict[int, Request]:
    wanted = None if members is None else json.dumps([*members])
    found = list[Request]()
    for _, *fields, written in store.query(_REQUESTS, (meeting.terms.meeting_id, wanted)):
        instructions = {vote: Instruction(*it) for vote, it in json.loads(written).items()}
        found.append(Request._make((*fields, instructions)))
    return {each.member: each for each in sorted(found, key=lambda each: each.at_us)}


def change_requests(  # noqa: PLR0913 - all of one transaction
    client: Client,
    folder: Path,
    meeting: Meeting,
    changes: Mapping[int, Callable[[Request], Request]],
    *,
    login: str = "",
    notes: Collection[tuple[str, int]] = (),
) -> None:
    """Apply each member's change to their request as it is now. With a `login`, it may be new."""
    cluster = client.get_roll_head().cluster

    def write() -> None:
        with Store(folder) as store, store.transaction():
            key = meeting_row(store, cluster, meeting)
            found = _read(store, meeting, changes)
            for member in changes if login else found:
                *fields, instructions = changes[member](found.get(member, Request(member, login)))
                row = key, *fields, json.dumps(dict(instructions))
                store.query(f"REPLACE INTO proxy_requests VALUES ({','.join('?' * len(row))})", row)  # noqa: S608
            for note in notes:
                store.query("INSERT OR IGNORE INTO meeting_notes VALUES (?, ?, ?)", (key, *note))

    retrying(write)


def meetings_with_requests(folder: Path) -> list[str]:
    """Return the names of the meetings that have requests. Raises LocalError."""
    if not (folder / STORE_FILE).exists():
        return []
    sql = "SELECT name FROM meetings WHERE EXISTS (SELECT 1 FROM proxy_requests WHERE meeting = id)"
    with Store(folder, create=False) as store:
        return [name for (name,) in store.query(sql)]


def follow_meeting(client: Client, folder: Path, name: str = "") -> None:
    """`settle` one meeting, or all. A failure is only logged, since a meeting must go on."""
    try:
        for each in meetings_with_requests(folder):
            if name in {"", each}:
                settle(client, folder, each)
    except QuorateError as error:
        log.warning("the requests for proxies may be out of date: %s", error)


def settle(client: Client, folder: Path, name: str) -> tuple[Meeting, dict[int, Request]]:
    """Apply the rules. Return the meeting with its `numbers`, and its requests."""
    requests = read_requests(folder, client.get_meeting(name))
    meeting = client.get_meeting(name, numbers=True)  # so it is no older than any request
    _drop_instructions(client, folder, meeting, requests)
    if meeting.state == MeetingState.ENDED:
        if requests:
            _forget(folder, meeting)
        return meeting, {}
    keys = _login_keys(client, meeting, requests)
    cards = {each.member: each.card for each in meeting.proxies}
    seen = {n: (each.at_us, each.card) for n, each in requests.items()}
    lost = _lost_cards(client, meeting, requests)

    def follow(each: Request) -> Request:
        number = each.member
        card = cards.get(each.member, 0)
        if (each.at_us, each.card) != seen[number]:
            return each
        if abs(each.card) in lost:
            each = each._replace(card=card)
            if each.state == "accepted":
                each = each._replace(state="waiting", mail_due=time.time())
        if not each.stands:
            return each
        needs_proxy = each.state == "accepted" and number not in meeting.present
        if card != abs(each.card) and (card or needs_proxy):
            each = each.accepted(card)
        has_lapsed = number not in keys or each.login_key not in {b"", keys[number]}
        return each.ended("lapsed") if has_lapsed else each

    if changes := {n: follow for n, each in requests.items() if follow(each) != each}:
        change_requests(client, folder, meeting, changes)
    requests = read_requests(folder, meeting)
    void = {each.card for each in requests.values() if each.state != "accepted"}
    revoked = [client.revoke_proxy(name, it.member) for it in meeting.proxies if it.card in void]
    return client.get_meeting(name, numbers=True) if revoked else meeting, requests


def _lost_cards(client: Client, meeting: Meeting, requests: Mapping[int, Request]) -> set[int]:
    """Return the cards that a restore took. A card is given before it is stored, so none is new."""
    ended = {abs(it.card) for it in requests.values()} - {0, *(it.card for it in meeting.proxies)}
    return ended and ended - {each.card for each in client.list_attendance(meeting.name)}


def _login_keys(
    client: Client, meeting: Meeting, numbers: Collection[int], voted_in: str = ""
) -> dict[int, bytes]:
    of = meeting.terms.meeting_id if meeting.terms.has_electorate else b""
    pages = (client.list_entries(of, numbers=it, voted_in=voted_in) for it in in_pages(numbers))
    return {each.number: each.public_key for page in pages for each in page}


def _forget(folder: Path, meeting: Meeting) -> None:
    sql = """DELETE FROM proxy_requests
        WHERE meeting IN (SELECT id FROM meetings WHERE meeting_id = ?)"""
    with Store(folder) as store:
        retrying(partial(store.query, sql, (meeting.terms.meeting_id,)))
        store.scrub()


def forget_holder(client: Client, folder: Path, number: int, names: Collection[str]) -> None:
    """Take a person who is about to be erased out of the requests that name them."""
    for name in meetings_with_requests(folder):
        with suppress(NotFound):
            meeting, requests = settle(client, folder, name)
            held = {each.member for each in client.list_attendance(name) if each.holder == number}
            naming = {n for n, it in requests.items() if it.state == "accepted" and n in held}
            naming |= {n for n, it in requests.items() if fold(it.holder) in map(fold, names)}
            changes = dict.fromkeys(naming, lambda now: now._replace(holder=now.holder and "?"))
            change_requests(client, folder, meeting, changes)


def keeps_instructions(vote: MeetingVote | None) -> bool:
    """Return whether a vote's instructions can still be followed."""
    if vote is None or vote.draft.secret:
        return False
    return vote.awaits_paper or vote.state < VoteState.CLOSED


def _drop_instructions(
    client: Client, folder: Path, meeting: Meeting, requests: Mapping[int, Request]
) -> None:
    names = {name for each in requests.values() for name in each.instructions}
    over = {name for name in names if not keeps_instructions(meeting.vote(name))}
    accepted = {n: it.instructions for n, it in requests.items() if it.state == "accepted"}
    counts = list[tuple[str, int]]()
    for name in over:
        held = (it for it in map(meeting.vote, (f"{name}-hands", name)) if it and it.presence)
        if (vote := next(held, None)) and not (vote.draft.secret or vote.deleted):
            members = {n for n, it in accepted.items() if name in it and it[name].fits(vote)}
            voters = client.get_entitled(meeting.name, vote.name).voters
            cards = [card for card, of in voters.items() if card != of and of in members]
            by_hands = vote.hands_us or vote.state == VoteState.ANNULLED  # which hands may replace
            cast = cards if by_hands else _login_keys(client, meeting, cards, vote.name)
            counts.append((_count_field(vote), len(cast)))

    def drop(now: Request) -> Request:
        kept = {name: each for name, each in now.instructions.items() if name not in over}
        return now._replace(instructions=kept)

    if changes := {n: drop for n, each in requests.items() if over & each.instructions.keys()}:
        change_requests(client, folder, meeting, changes, notes=counts)
        with Store(folder) as store:
            if meeting.state == MeetingState.PLANNED:
                store.scrub()
            else:  # a scrub would hold up the meeting
                store.query("PRAGMA busy_timeout = 200")
                store.query("PRAGMA wal_checkpoint(TRUNCATE)")


def _count_field(vote: MeetingVote) -> str:
    return f"instructed-{vote.name}-{vote.opened_us}"  # a restored vote may be held again


def instructed_ballots(client: Client, folder: Path, meeting: Meeting) -> dict[str, int]:
    """Return how many ballots had instructions, for each closed vote in which anybody gave one."""
    follow_meeting(client, folder, meeting.name)
    sql = "SELECT field, text FROM meetings JOIN meeting_notes ON meeting = id WHERE meeting_id = ?"
    with Store(folder, create=False) as store:
        notes = dict(store.query(sql, (meeting.terms.meeting_id,)))
    return {
        it.name + "-hands" * (it.state == VoteState.ANNULLED): int(count)
        for it in meeting.votes
        if (count := notes.get(_count_field(it)))
    }
