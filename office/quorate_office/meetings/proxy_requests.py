"""Stores absent members' requests for a proxy, and keeps them in step with the meeting.

Requests are in the officers' store, and proxies are in the cluster, where each has a voting card.
No transaction covers both. `settle` makes them agree again, by these rules.

Rule 1. A member has one request for a meeting. One that was made with a code lapses with it.
Rule 2. A request's card stands only while the request is accepted. The store changes first, and
        `settle` revokes the card. So it does after a kill or a restore too.
Rule 3. A proxy that is given while a request stands accepts it, even with another holder. Only an
        accepted request's instructions count. They are only in the store. If the cluster has never
        had a request's card, a restore brought the member's proxy back: it ends, and the request
        waits.
Rule 4. A vote's instructions are counted and deleted in one transaction, once it takes no more
        ballots. Those of a secret or deleted vote are only deleted. Requests end with the meeting.
Rule 5. Instructions are read for a vote's present wording if it was only corrected since: see
        `instructions.former_wordings`.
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
from quorate_office.instructions.former_wordings import former_wordings_in
from quorate_office.instructions.instruction import Instruction, parse_instructions
from quorate_office.letters.proxy_form import wording_digest
from quorate_office.meetings.members import electorate_id
from quorate_office.roll.former_names import meeting_row
from quorate_office.roll.roll_copy import in_pages
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.locks import retrying
from quorate_proto.signing.folding import fold

State = Literal["waiting", "accepted", "refused", "withdrawn", "lapsed"]
_REQUESTS = """SELECT proxy_requests.* FROM meetings JOIN proxy_requests ON meeting = id
    WHERE meeting_id = ?1 AND (?2 IS NULL OR member IN (SELECT value FROM json_each(?2)))"""
_TABLES = ("proxy_requests", "former_wordings", "holder_mails")
"""Their rows are deleted when their meeting ends."""
NOT_SENT = -1
"""The `mail_due` of a request whose member has no address, or whose desk has no account."""
log = logging.getLogger(__name__)


class Request(NamedTuple):
    """One member's request.

    Attributes:
        member: the number of the absent member.
        holder: the holder's name, as the member wrote it. Empty for the chair.
        login_key: the public key of the code that made the request. Empty for a paper form.
        at_us: when its content last changed. A form or a decision names the one that it saw.
        card: the voting card of its proxy, or 0. The card of a proxy that is older than the request
            is negated, so that rule 2 spares it.
        reason: why an officer refused it.
        mail_due: when to queue the mail with its state. Afterwards it is 0, or NOT_SENT.
        mails: how many such mails were due.
        instructions: the member's instructions, by the name of the vote.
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

    def outdated_votes(self, meeting: Meeting) -> list[MeetingVote]:
        """Return the votes whose meaning has changed since the member gave their instruction."""
        outdated = list[MeetingVote]()
        for vote in meeting.votes:
            instruction = self.instructions.get(vote.name)
            if instruction is not None and not instruction.fits(vote):
                outdated.append(vote)
        return outdated

    def ended(self, state: State, reason: str = "") -> "Request":
        """Return the request without its content, and with a mail due."""
        return self._replace(
            state=state,
            reason=reason,
            holder="",
            instructions={},
            at_us=self.at_us + 1,
            mail_due=time.time(),
        )

    def accepted(self, card: int) -> "Request":
        """Return the request as accepted with a card, or with 0 once its proxy has ended.

        A change makes a mail due.
        """
        at_us = self.at_us if card else self.at_us + 1
        new = self._replace(state="accepted", card=card, at_us=at_us)
        return self if new == self else new._replace(mail_due=time.time())


def read_requests(
    folder: Path, meeting: Meeting, members: Collection[int] | None = None
) -> dict[int, Request]:
    """Return a meeting's requests by member, oldest first. Raises LocalError."""
    with Store(folder, create=False) as store:
        return _read(store, meeting, members)


def standing_requests(folder: Path, meeting: Meeting) -> list[Request]:
    """Return the requests that stand, or none if the store fails: the chair must go on."""
    with suppress(LocalError):
        if meeting.terms.max_proxies:
            requests = read_requests(folder, meeting).values()
            return [request for request in requests if request.stands]
    return []


def count_waiting(meeting: Meeting, standing: Sequence[Request]) -> int:
    """Return how many requests need an officer: they wait, or their absent member has no proxy.

    `meeting` was read with `numbers=True`.
    """
    covered = meeting.present | {proxy.member for proxy in meeting.proxies}
    return sum(
        1 for request in standing if request.state == "waiting" or request.member not in covered
    )


def count_outdated(meeting: Meeting, standing: Sequence[Request], vote: MeetingVote) -> int:
    """Return how many of the holders' instructions are for an earlier wording of a vote."""
    proxies = meeting.proxies
    if vote.state == VoteState.OPEN and meeting.entitled:
        proxies = meeting.entitled.proxies
    represented = {proxy.member for proxy in proxies}
    wording = wording_digest(vote.draft)
    outdated = 0
    for request in standing:
        if request.state == "accepted" and request.member in represented:
            instruction = request.instructions.get(vote.name)
            if instruction is not None and instruction.wording != wording:
                outdated += 1
    return outdated


def _read(store: Store, meeting: Meeting, members: Collection[int] | None) -> dict[int, Request]:
    wanted = None if members is None else json.dumps(list(members))
    wordings = former_wordings_in(store, meeting)
    requests = list[Request]()
    # After the meeting's key, the table's columns are the fields of `Request`, in their order.
    for _, *fields, instructions_json in store.query(_REQUESTS, (meeting.terms.meeting_id, wanted)):
        instructions = parse_instructions(instructions_json, meeting, wordings)
        requests.append(Request._make((*fields, instructions)))
    requests.sort(key=lambda request: request.at_us)
    return {request.member: request for request in requests}


def change_requests(  # noqa: PLR0913 - all of one transaction
    client: Client,
    folder: Path,
    meeting: Meeting,
    changes: Mapping[int, Callable[[Request], Request]],
    *,
    login: str = "",
    notes: Collection[tuple[str, int]] = (),
) -> None:
    """Apply each member's change to their stored request, all in one transaction.

    With a `login`, a request that does not exist is created. `notes` are fields and values to add
    to the minutes' notes in the same transaction.
    """
    cluster = client.get_roll_head().cluster

    def write() -> None:
        with Store(folder) as store, store.transaction():
            key = meeting_row(store, cluster, meeting)
            stored = _read(store, meeting, changes)
            members = changes if login else stored
            for member in members:
                old = stored.get(member, Request(member, login))
                *fields, instructions = changes[member](old)
                row = (key, *fields, json.dumps(dict(instructions)))
                placeholders = ",".join("?" * len(row))
                store.query(f"REPLACE INTO proxy_requests VALUES ({placeholders})", row)  # noqa: S608
            for note in notes:
                store.query("INSERT OR IGNORE INTO meeting_notes VALUES (?, ?, ?)", (key, *note))

    retrying(write)


def meetings_with_requests(folder: Path) -> list[str]:
    """Return the names of the meetings that have requests or related rows. Raises LocalError."""
    if not (folder / STORE_FILE).exists():
        return []
    with_rows = " UNION ".join(f"SELECT meeting FROM {table}" for table in _TABLES)  # noqa: S608
    sql = f"SELECT name FROM meetings WHERE id IN ({with_rows})"  # noqa: S608
    with Store(folder, create=False) as store:
        return [name for (name,) in store.query(sql)]


def follow_meeting(client: Client, folder: Path, name: str = "") -> None:
    """Settle the named meeting, or all. A failure is only logged, since a meeting must go on."""
    try:
        for meeting in meetings_with_requests(folder):
            if not name or meeting == name:
                settle(client, folder, meeting)
    except QuorateError as error:
        log.warning("the requests for proxies may be out of date: %s", error)


def settle(client: Client, folder: Path, name: str) -> tuple[Meeting, dict[int, Request]]:
    """Apply the module's rules. Return the meeting with its `numbers`, and its requests."""
    requests = read_requests(folder, client.get_meeting(name))
    meeting = client.get_meeting(name, numbers=True)  # so it is no older than any request
    _drop_instructions(client, folder, meeting, requests)
    if meeting.state == MeetingState.ENDED:
        if name in meetings_with_requests(folder):
            _delete_requests(folder, meeting)
        return meeting, {}
    _update_requests(client, folder, meeting, requests)

    requests = read_requests(folder, meeting)
    void_cards = {request.card for request in requests.values() if request.state != "accepted"}
    void_proxies = [proxy for proxy in meeting.proxies if proxy.card in void_cards]
    for proxy in void_proxies:  # rule 2
        client.revoke_proxy(name, proxy.member)
    if void_proxies:
        meeting = client.get_meeting(name, numbers=True)
    return meeting, requests


def _update_requests(
    client: Client, folder: Path, meeting: Meeting, requests: Mapping[int, Request]
) -> None:
    """Let the requests follow the cluster's keys and proxies (rules 1 and 3)."""
    keys = _login_keys(client, meeting, requests)
    cards = {proxy.member: proxy.card for proxy in meeting.proxies}
    lost_cards = _lost_cards(client, meeting, requests)

    def update(request: Request) -> Request:
        number = request.member
        as_read = requests[number]
        if request.at_us != as_read.at_us or request.card != as_read.card:
            return request  # it has changed meanwhile, and may be newer than `meeting`
        card = cards.get(number, 0)
        if abs(request.card) in lost_cards:
            request = request._replace(card=card)
            if request.state == "accepted":
                request = request._replace(state="waiting", mail_due=time.time())
        if not request.stands:
            return request
        needs_proxy = request.state == "accepted" and number not in meeting.present
        if card != abs(request.card) and (card or needs_proxy):
            request = request.accepted(card)
        has_lapsed = number not in keys or request.login_key not in {b"", keys[number]}
        return request.ended("lapsed") if has_lapsed else request

    changes = {number: update for number, request in requests.items() if update(request) != request}
    if changes:
        change_requests(client, folder, meeting, changes)


def _lost_cards(client: Client, meeting: Meeting, requests: Mapping[int, Request]) -> set[int]:
    """Return the requests' cards that the cluster has never had, because it was restored.

    A card is given before it is stored, so none of them is merely new.
    """
    stored_cards = {abs(request.card) for request in requests.values() if request.card}
    ended_cards = stored_cards - {proxy.card for proxy in meeting.proxies}
    if not ended_cards:
        return set()
    return ended_cards - {event.card for event in client.list_attendance(meeting.name)}


def _login_keys(
    client: Client, meeting: Meeting, numbers: Collection[int], voted_in: str = ""
) -> dict[int, bytes]:
    """Return the public keys of these numbers. `voted_in` keeps only those who voted there."""
    electorate = electorate_id(meeting.terms)
    keys = dict[int, bytes]()
    for page in in_pages(numbers):
        for entry in client.list_entries(electorate, numbers=page, voted_in=voted_in):
            keys[entry.number] = entry.public_key
    return keys


def _delete_requests(folder: Path, meeting: Meeting) -> None:
    of_meeting = "meeting IN (SELECT id FROM meetings WHERE meeting_id = ?)"
    deleted = list[object]()
    with Store(folder) as store:
        for table in _TABLES:
            sql = f"DELETE FROM {table} WHERE {of_meeting} RETURNING 1"  # noqa: S608
            deleted += retrying(partial(store.query, sql, (meeting.terms.meeting_id,)))
        if deleted:
            store.scrub()


def forget_holder(client: Client, folder: Path, number: int, names: Collection[str]) -> None:
    """Take a person who is about to be erased out of the requests that name them."""
    folded_names = {fold(name) for name in names}
    for name in meetings_with_requests(folder):
        with suppress(NotFound):
            meeting, requests = settle(client, folder, name)
            events = client.list_attendance(name)
            represented = {event.member for event in events if event.holder == number}
            changes = dict[int, Callable[[Request], Request]]()
            for member, request in requests.items():
                was_given = request.state == "accepted" and member in represented
                if was_given or fold(request.holder) in folded_names:
                    changes[member] = _without_holder_name
            change_requests(client, folder, meeting, changes)


def _without_holder_name(request: Request) -> Request:
    # An empty name would mean the chair.
    return request._replace(holder="?") if request.holder else request


def keeps_instructions(vote: MeetingVote | None) -> bool:
    """Return whether a vote's instructions can still be followed."""
    if vote is None or vote.draft.secret or vote.draft.in_advance:
        return False
    return vote.awaits_paper or vote.state < VoteState.CLOSED


def _drop_instructions(
    client: Client, folder: Path, meeting: Meeting, requests: Mapping[int, Request]
) -> None:
    """Count and delete the instructions that can no longer be followed (rule 4)."""
    instructed_votes = {name for request in requests.values() for name in request.instructions}
    finished = {name for name in instructed_votes if not keeps_instructions(meeting.vote(name))}
    if not finished:
        return
    counts = list[tuple[str, int]]()
    for name in finished:
        vote = _vote_as_held(meeting, name)
        if vote and not (vote.draft.secret or vote.deleted):
            members = _instructing_members(requests, name, vote)
            counts.append(
                (_count_field(vote), _count_proxy_ballots(client, meeting, vote, members))
            )

    def drop(request: Request) -> Request:
        remaining = {
            name: instruction
            for name, instruction in request.instructions.items()
            if name not in finished
        }
        return request._replace(instructions=remaining)

    changes = {
        number: drop
        for number, request in requests.items()
        if not finished.isdisjoint(request.instructions)
    }
    change_requests(client, folder, meeting, changes, notes=counts)
    with Store(folder) as store:
        if meeting.state == MeetingState.PLANNED:
            store.scrub()
        else:  # a scrub would hold up the meeting, so only the write-ahead log is emptied
            store.query("PRAGMA busy_timeout = 200")
            store.query("PRAGMA wal_checkpoint(TRUNCATE)")


def _vote_as_held(meeting: Meeting, name: str) -> MeetingVote | None:
    """Return the show of hands that replaced a vote, or else the vote, if it has opened."""
    for candidate in (f"{name}-hands", name):
        vote = meeting.vote(candidate)
        if vote and vote.presence:
            return vote
    return None


def _instructing_members(requests: Mapping[int, Request], name: str, vote: MeetingVote) -> set[int]:
    """Return the members whose accepted instruction for `name` fits the wording of `vote`."""
    members = set[int]()
    for number, request in requests.items():
        instruction = request.instructions.get(name)
        if request.state == "accepted" and instruction is not None and instruction.fits(vote):
            members.add(number)
    return members


def _count_proxy_ballots(
    client: Client, meeting: Meeting, vote: MeetingVote, members: Collection[int]
) -> int:
    """Return how many ballots the holders of these members' proxies have cast in a vote."""
    voters = client.get_entitled(meeting.name, vote.name).voters
    cards = [card for card, member in voters.items() if card != member and member in members]
    # Hands leave no ballots, so every card counts. They may yet replace an annulled vote.
    if vote.hands_us or vote.state == VoteState.ANNULLED:
        return len(cards)
    return len(_login_keys(client, meeting, cards, voted_in=vote.name))


def _count_field(vote: MeetingVote) -> str:
    return f"instructed-{vote.name}-{vote.opened_us}"  # a restored vote may be held again


def instructed_ballots(client: Client, folder: Path, meeting: Meeting) -> dict[str, int]:
    """Return how many ballots had instructions, for each closed vote in which anybody gave one."""
    follow_meeting(client, folder, meeting.name)
    sql = "SELECT field, text FROM meetings JOIN meeting_notes ON meeting = id WHERE meeting_id = ?"
    with Store(folder, create=False) as store:
        notes = dict(store.query(sql, (meeting.terms.meeting_id,)))
    counts = dict[str, int]()
    for vote in meeting.votes:
        if count := notes.get(_count_field(vote)):
            # An annulled vote passes its count on to the show of hands that replaces it.
            name = f"{vote.name}-hands" if vote.state == VoteState.ANNULLED else vote.name
            counts[name] = int(count)
    return counts
