"""Calls for nominations as the officers' store has them. `nominating/` has their workflows.

A *call* asks members for candidates for some questions, its *offices*. A *nomination* is one person
for one office. Each member who names that person makes a *proposal*. A *step* is what an officer
has done, for the record. An office without a contest can be *declared*; see `declarations.py`.

Drafts, meetings and erasure import this module, so it imports none of them.
"""

import json
from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from enum import StrEnum, auto
from functools import partial
from hashlib import sha256
from itertools import count
from pathlib import Path
from typing import Literal, NamedTuple

from quorate_client import LocalError
from quorate_counting.publishing.desk_facts import Declaration
from quorate_office.store.database import STORE_FILE, Store
from quorate_office.store.documents import Documents
from quorate_office.store.locks import retrying
from quorate_office.store.schema.documents import ATTACHMENTS
from quorate_proto.signing.folding import fold

# ruff: noqa: S608 - only constants are put into statements

MAIL_PREFIX = "nominations:"
"""The mail queue files a call's mail under this and the call's id, as if it were an election."""
State = Literal["unmatched", "asked", "accepted", "declined", "withdrawn"]
Doubt = Literal["", "other-group", "left"]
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
        doubt: why an officer must confirm that the nominee may stand. It is not stored, and only
            `eligibility.with_doubts` sets it.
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
    doubt: Doubt = ""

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
        if self.reason or self.doubt:
            return False
        return self.state == "accepted" and not self.missing_seconders(call)

    def is_undecided(self, call: Call) -> bool:
        """Return whether it lacks a match, an answer, seconders or a confirmation."""
        return not self.is_out and not self.is_ready(call)

    def differs_from(self, call: Call, choices: Collection[str]) -> bool:
        """Return whether "Put on the ballot" has work with it, if the ballot has these choices."""
        if self.is_ready(call):
            return self.ballot_name not in choices or self.ballot_digest != self.digest
        return bool(self.is_added)


class StepKind(StrEnum):
    """What an officer has done. The values are stored."""

    MOVED_DEADLINE = auto()
    CLOSED = auto()
    """The deadline was ahead, and was moved to that moment or before."""
    ENTERED = auto()
    """A proposal from paper."""
    ACCEPTED = auto()
    DECLINED = auto()
    WITHDRAWN = auto()
    EDITED = auto()
    """The nominee's statement or photo."""
    REFUSED = auto()
    TOOK_BACK_REFUSAL = auto()
    CONFIRMED_OTHER_GROUP = auto()
    CONFIRMED_LEFT = auto()


class Step(NamedTuple):
    """An officer's step on a call, or with `nomination` on one of its nominations.

    Attributes:
        deadline_us: the deadline until that moment.
        login: the nominee's login id, so that an erasure finds the step.
    """

    kind: StepKind
    at_us: int
    officer: str
    deadline_us: int
    nomination: str = ""
    login: str = ""


class Declared(NamedTuple):
    """An office's declaration, with who made it and from what.

    Attributes:
        language: that of its text on the ballot.
        nominees_digest: the `declarations.digest_nominees` of that moment.
        key: its question's `question_key` at that moment.
        former_vote: in a meeting, the draft of its vote before the question was taken out.
        mailed_us: when an officer had it mailed, since nothing is contested. Otherwise 0.
    """

    declaration: Declaration
    office: int
    at_us: int
    officer: str
    language: str
    nominees_digest: str
    key: str
    former_vote: str = ""
    mailed_us: int = 0


class DeclaredOutcome(NamedTuple):
    """A declaration that belongs to the result of an election or a meeting.

    Attributes:
        untold_groups: the groups that it concerns, but whose ballots do not state it.
        key: the `question_key` of its office.
    """

    declaration: Declaration
    untold_groups: Sequence[str] = ()
    key: str = ""


def short_digest(*parts: object) -> str:
    """Return an id for some texts and numbers."""
    return sha256(json.dumps(parts).encode()).hexdigest()[:_ID_DIGITS]


def question_key(question_id: str, vote: str = "") -> str:
    """Return what tells a question from the others of its draft, or of its meeting's votes."""
    return f"{vote}/{question_id}"


def vote_in(key: str) -> str:
    """Return the name of the meeting's vote in a `question_key`."""
    return key.rpartition("/")[0]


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
            nomination = Nomination(nomination_id, *fields)
            nominations.append(nomination._replace(proposals=tuple(proposals[nomination_id])))
        return sorted(nominations, key=lambda nomination: (fold(nomination.name), nomination.id))

    def put(self, call: Call, nomination: Nomination) -> None:
        """Store a nomination, without its proposals and its photo."""
        fields = {"call": call.id, **nomination._asdict()}
        del fields["proposals"], fields["doubt"]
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

    def steps(self, call: Call) -> list[Step]:
        """Return the officers' steps, the oldest first."""
        sql = "SELECT * FROM nomination_steps WHERE call = ? ORDER BY at_us"
        rows = self.store.query(sql, (call.id,))
        return [Step(StepKind(kind), *fields) for _, kind, *fields in rows]

    def put_step(self, call: Call, step: Step) -> None:
        """Store a step."""
        fields = {"call": call.id, **step._asdict(), "kind": step.kind.value}
        self._upsert("nomination_steps", fields)

    def declared(self, call: Call) -> dict[int, Declared]:
        """Return a call's declarations, by office."""
        sql = "SELECT * FROM nomination_declarations WHERE call = ? ORDER BY office"
        return {
            office: Declared(Declaration(*json.loads(declaration)), office, *fields)
            for _, declaration, office, *fields in self.store.query(sql, (call.id,))
        }

    def put_declared(self, call: Call, declared: Declared) -> None:
        """Store a declaration."""
        declaration = json.dumps(declared.declaration, ensure_ascii=False)
        fields = {"call": call.id, **declared._asdict(), "declaration": declaration}
        self._upsert("nomination_declarations", fields)

    def delete_declared(self, call: Call, office: int) -> None:
        """Delete an office's declaration."""
        sql = "DELETE FROM nomination_declarations WHERE (call, office) = (?, ?)"
        self.store.query(sql, (call.id, office))

    def outcomes(self, election: str, identity: bytes) -> list[DeclaredOutcome]:
        """Return the declarations of the vote that has this name and this `Vote.identity`."""
        sql = "SELECT outcomes FROM declared_outcomes WHERE (election, identity) = (?, ?)"
        rows = self.store.query(sql, (election, identity))
        stored = json.loads(rows[0][0]) if rows else []
        return [DeclaredOutcome(Declaration(*declaration), *rest) for declaration, *rest in stored]

    def put_outcomes(
        self, election: str, identity: bytes, outcomes: Sequence[DeclaredOutcome]
    ) -> None:
        """Replace the declarations of a vote."""
        as_json = json.dumps(outcomes, ensure_ascii=False)
        fields = {"election": election, "identity": identity, "outcomes": as_json}
        self._upsert("declared_outcomes", fields)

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


def forget_call(
    folder: Path, source: Source, *, keeps_ballot: bool = False, has_result: bool = False
) -> None:
    """Delete the call of a draft or a meeting, with its nominations and the record of its mail.

    Unless it `keeps_ballot`, the nominees' files that a secret ballot's draft names go too.
    So do its declared outcomes, unless it `keeps_ballot` or the vote `has_result`.
    """
    for call in read_calls(folder):
        if call.source == source:
            retrying(
                partial(
                    _delete_call, folder, call, keeps_ballot=keeps_ballot, has_result=has_result
                )
            )


def _delete_call(folder: Path, call: Call, *, keeps_ballot: bool, has_result: bool) -> None:
    with Store(folder) as store:
        if not keeps_ballot:
            _delete_attachments(store, Records(store).nominations(call))
        with store.transaction() as database:
            database.execute("DELETE FROM nomination_calls WHERE id = ?", (call.id,))
            if not keeps_ballot and not has_result:
                sql = "DELETE FROM declared_outcomes WHERE election = ?"
                database.execute(sql, (call.election,))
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
