"""Calls for nominations as the officers' store has them. `nominating/` has their workflows.

A *call* asks members for candidates for some questions, its *offices*. A *nomination* is one person
for one office. Each member who names that person makes a *proposal*.

Drafts, meetings and erasure import this module, so it imports none of them.
"""

import json
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from enum import StrEnum
from functools import partial
from hashlib import sha256
from itertools import count
from pathlib import Path
from typing import Literal, NamedTuple

from quorate_client import LocalError
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.documents import Documents
from quorate_office.store.locks import retrying
from quorate_office.store.schema.documents import ATTACHMENTS
from quorate_proto.signing.folding import fold

# ruff: noqa: S608 - only constants are put into statements

MAIL_PREFIX = "nominations:"
"""The mail queue files a call's mail under this and the call's id, as if it were an election."""
State = Literal["unmatched", "asked", "accepted", "declined", "withdrawn"]
_ID_DIGITS = 16


class SourceKind(StrEnum):
    """Where the questions of a call are kept. The values are stored."""

    DRAFT = "draft"
    FILE = "file"
    """The file of a secret ballot."""
    MEETING = "meeting"


class Source(NamedTuple):
    """A draft, a secret ballot's file or a meeting, by its name. It has at most one call."""

    kind: SourceKind
    name: str


class Office(NamedTuple):
    """A question of a call, with its `question_key` and its text when the officer last chose it."""

    key: str
    text: str


class Call(NamedTuple):
    """A call for nominations.

    Attributes:
        election: the name of the meeting, or of the election that the draft becomes.
        secret: the members' tokens derive from it.
        seconders: how many members must name a nominee after the first one.
        offices: a nomination has its office's index, so none is ever removed.
    """

    id: str
    source: Source
    election: str
    secret: bytes
    deadline_us: int
    seconders: int
    offices: tuple[Office, ...]

    @property
    def mail_name(self) -> str:
        """The name under which the mail queue has its mail."""
        return MAIL_PREFIX + self.id

    def __repr__(self) -> str:
        """Leave out the secret."""
        return f"Call({self.source!r})"


class Proposal(NamedTuple):
    """One member's naming of a person.

    Attributes:
        login: the login id of the member, and `name` their name.
        written: the person's name as the member wrote it. Empty if they chose "myself".
        reason: why an officer refused it. A proposal that is made after a refusal has none: it
            would tell its member whom others have named.
    """

    login: str
    written: str
    name: str
    at_us: int
    is_on_paper: bool = False
    reason: str = ""


class Nomination(NamedTuple):
    """One person for one office.

    Attributes:
        login: the nominee's login id. Empty while the name is unmatched, and for a non-member.
        changed_us: when the answer last changed. A form names the version that it showed.
        answered_us: when the nominee last accepted, declined or withdrew.
        is_on_paper: an officer has entered that answer.
        photo: the hash of the photo, or "".
        reason: why an officer has refused it. Empty unless it is refused.
        ballot_name: the nominee's name on the ballot, if they were put there.
        ballot_digest: the `digest` that was put there.
        is_added: the name was added from here, and not entered by hand.
        proposals: oldest first.
    """

    id: str
    office: int
    login: str
    name: str
    state: State
    changed_us: int = 0
    answered_us: int = 0
    is_on_paper: bool = False
    statement: str = ""
    photo: str = ""
    reason: str = ""
    ballot_name: str = ""
    ballot_digest: str = ""
    is_added: bool = False
    proposals: tuple[Proposal, ...] = ()

    @property
    def seconds(self) -> list[Proposal]:
        """One proposal of each seconder. Neither the first member nor the nominee is one."""
        counted = {self.login, *(first.login for first in self.proposals[:1])}
        seconds = list[Proposal]()
        for proposal in self.proposals:
            if proposal.login not in counted:
                counted.add(proposal.login)
                seconds.append(proposal)
        return seconds

    @property
    def is_out(self) -> bool:
        """Whether it is refused, declined or withdrawn."""
        return bool(self.reason) or self.state in {"declined", "withdrawn"}

    @property
    def digest(self) -> str:
        """A text that changes with the statement and the photo."""
        return short_digest(self.statement, self.photo)

    def missing_seconders(self, call: Call) -> int:
        """Return how many more seconders it needs."""
        return max(0, call.seconders - len(self.seconds))

    def is_ready(self, call: Call) -> bool:
        """Return whether it belongs on the ballot."""
        return self.state == "accepted" and not self.reason and not self.missing_seconders(call)

    def is_undecided(self, call: Call) -> bool:
        """Return whether it lacks a match, an answer or seconders."""
        return not self.is_out and not self.is_ready(call)

    def differs_from(self, call: Call, choices: Collection[str]) -> bool:
        """Return whether "Put on the ballot" has work with it, if the ballot has these choices."""
        if self.is_ready(call):
            return self.ballot_name not in choices or self.ballot_digest != self.digest
        return bool(self.is_added)


def short_digest(*parts: object) -> str:
    """Return an id for some texts and numbers."""
    return sha256(json.dumps(parts).encode()).hexdigest()[:_ID_DIGITS]


def question_key(question_id: str, vote: str = "") -> str:
    """Return what tells a question from the others of its draft, or of its meeting's votes."""
    return f"{vote}/{question_id}"


class Records:
    """The nominations in a store. Everything raises LocalError."""

    def __init__(self, store: Store) -> None:
        self.store = store

    def calls(self) -> list[Call]:
        """Return all calls."""
        calls = list[Call]()
        for row in self.store.query("SELECT * FROM nomination_calls"):
            call_id, kind, name, election, secret, deadline_us, seconders, offices_json = row
            source = Source(SourceKind(kind), name)
            offices = tuple(Office(*office) for office in json.loads(offices_json))
            calls.append(Call(call_id, source, election, secret, deadline_us, seconders, offices))
        return calls

    def call(self, source: Source) -> Call | None:
        """Return the call of a draft or a meeting, if it has one."""
        return next((call for call in self.calls() if call.source == source), None)

    def unused_id(self, source: Source) -> str:
        """Return the id for a new call. Two desks that make it at once thus write the same row."""
        used_ids = {call.id for call in self.calls()}
        ids = (short_digest(source, attempt) for attempt in count())
        return next(call_id for call_id in ids if call_id not in used_ids)

    def put_call(self, call: Call) -> None:
        """Store a call."""
        fields = {
            "id": call.id,
            "kind": call.source.kind.value,
            "source": call.source.name,
            "election": call.election,
            "secret": call.secret,
            "deadline_us": call.deadline_us,
            "seconders": call.seconders,
            "offices": json.dumps(call.offices, ensure_ascii=False),
        }
        self._upsert("nomination_calls", fields)

    def nominations(self, call: Call) -> list[Nomination]:
        """Return a call's nominations, by name."""
        proposals = defaultdict[str, list[Proposal]](list)
        with self.store.reading():
            rows = self.store.query("SELECT * FROM nominations WHERE call = ?", (call.id,))
            sql = """SELECT nomination_proposals.* FROM nominations
                JOIN nomination_proposals ON nomination = id WHERE call = ? ORDER BY at_us"""
            for nomination_id, *fields in self.store.query(sql, (call.id,)):
                proposals[nomination_id].append(Proposal._make(fields))
        nominations = list[Nomination]()
        for _, nomination_id, *fields in rows:
            own_proposals = tuple(proposals[nomination_id])
            nominations.append(Nomination._make((nomination_id, *fields, own_proposals)))
        return sorted(nominations, key=lambda nomination: (fold(nomination.name), nomination.id))

    def put(self, call: Call, nomination: Nomination) -> None:
        """Store a nomination, without its proposals and its photo."""
        fields = {"call": call.id, **nomination._asdict()}
        del fields["proposals"]
        self._upsert("nominations", fields)

    def delete(self, nomination: Nomination) -> None:
        """Delete a nomination, with its proposals and its photo."""
        self.store.query("DELETE FROM nominations WHERE id = ?", (nomination.id,))

    def put_proposal(self, nomination: Nomination, proposal: Proposal) -> None:
        """Store a proposal."""
        self._upsert("nomination_proposals", {"nomination": nomination.id, **proposal._asdict()})

    def delete_proposal(self, nomination: Nomination, proposal: Proposal) -> None:
        """Delete a proposal."""
        sql = "DELETE FROM nomination_proposals WHERE (nomination, login, written) = (?, ?, ?)"
        self.store.query(sql, (nomination.id, proposal.login, proposal.written))

    def photo(self, nomination: Nomination) -> bytes:
        """Return a nominee's photo, or b""."""
        sql = "SELECT content FROM nomination_photos WHERE nomination = ?"
        rows = self.store.query(sql, (nomination.id,))
        return bytes(rows[0][0]) if rows else b""

    def put_photo(self, nomination: Nomination, content: bytes) -> None:
        """Replace a nominee's photo. An empty one deletes it."""
        if content:
            fields = {"nomination": nomination.id, "login": nomination.login, "content": content}
            self._upsert("nomination_photos", fields)
        else:
            self.store.query("DELETE FROM nomination_photos WHERE nomination = ?", (nomination.id,))

    def photo_bytes(self, call: Call) -> int:
        """Return the size of all photos of a call."""
        sql = """SELECT total(length(content)) FROM nominations
            JOIN nomination_photos ON nomination = id WHERE call = ?"""
        [(size,)] = self.store.query(sql, (call.id,))
        return int(size)

    def _upsert(self, table: str, fields: Mapping[str, object]) -> None:
        """Insert or update a row. REPLACE would delete the rows that refer to it."""
        columns = ", ".join(fields)
        placeholders = ", ".join("?" * len(fields))
        updates = ", ".join(f"{column} = excluded.{column}" for column in fields)
        sql = f"INSERT INTO {table} ({columns}) VALUES ({placeholders}) ON CONFLICT DO UPDATE SET"
        self.store.query(f"{sql} {updates}", list(fields.values()))


def read_calls(folder: Path) -> list[Call]:
    """Return a folder's calls. Raises LocalError."""
    if not (folder / STORE_FILE).exists():
        return []
    with Store(folder, create=False) as store:
        return Records(store).calls()


def find_call(folder: Path, election: str) -> Call | None:
    """Return the call of the election or meeting with this name, if any.

    An unusable store counts as empty, since voting must go on.
    """
    with suppress(LocalError):
        return next((call for call in read_calls(folder) if call.election == election), None)
    return None


def forget_call(folder: Path, source: Source, *, keeps_ballot: bool = False) -> None:
    """Delete the call of a draft or a meeting, with its nominations and the record of its mail.

    Unless it `keeps_ballot`, the nominees' files that a secret ballot's draft names go too.
    """
    for call in read_calls(folder):
        if call.source == source:
            retrying(partial(_delete_call, folder, call, keeps_ballot=keeps_ballot))


def _delete_call(folder: Path, call: Call, *, keeps_ballot: bool) -> None:
    with Store(folder) as store:
        if not keeps_ballot:
            _delete_attachments(store, Records(store).nominations(call))
        with store.transaction() as database:
            database.execute("DELETE FROM nomination_calls WHERE id = ?", (call.id,))
            for table in ("mail_batches", "mail_problems"):
                database.execute(f"DELETE FROM {table} WHERE election = ?", (call.mail_name,))
        store.scrub()


def _delete_attachments(store: Store, nominations: Sequence[Nomination]) -> None:
    attachments = Documents(store, ATTACHMENTS)
    stored_names = set(attachments.names())
    for nomination in nominations:
        for digest in (nomination.photo, sha256(nomination.statement.encode()).hexdigest()):
            if f"attachments/{digest}" in stored_names:
                attachments.delete(f"attachments/{digest}")


def forget_nominee(folder: Path, names: Collection[str]) -> None:
    """Delete the nominations that have a person's name, but no login id for an erasure to find."""
    folded_names = {fold(name) for name in names}

    def delete(calls: Sequence[Call]) -> None:
        with Store(folder) as store, store.transaction():
            records = Records(store)
            for call in calls:
                for nomination in records.nominations(call):
                    if not nomination.login and fold(nomination.name) in folded_names:
                        records.delete(nomination)

    if calls := read_calls(folder):
        retrying(lambda: delete(calls))
