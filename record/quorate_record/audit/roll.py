"""Checking the signed roll or an electorate row by row, and comparing it with a list of voters.

The roll is a log with two kinds of rows. A *batch* is a registrar's list of changes: voters who are
added, changed or removed, or who get new keys (a `Reissue`). In the other kind, a voter replaces
their own keys. `RollAuditor` replays the rows to find the voters, and yields the violations.

Rule 1: a batch hashes the previous one and is signed by a registrar. Keys that a voter generated
are signed by the old ballot key and by both new keys.
Rule 2: a number is assigned once, no key appears twice, and nothing follows a voter's removal.
Rule 3: the definition names the head of the roll at the freeze. After that head, only late voters
are added and lost letters replaced. Replacements are limited in number, and never replace keys that
a voter generated.

An electorate is the roll of one election or meeting, and `Definition.codes` says that there is one.
It has only batches, whose signatures cover its id. In place of a group, an entry has a *kind*:
`member`, `own-keys`, `guest`, or the group of a meeting's voting cards.

Rule 4: an entry keeps its kind, and keys of the kind `own-keys` are never replaced. Other keys may
be replaced any number of times. In a meeting, a change brings back a removed entry that is no card.
Rule 5: outside a meeting, the batches up to the definition's head only add entries, in ascending
order of their numbers. At most `latecomers` follow, each with a weight of the definition's classes.

The roll has a salted hash of each name. The salts are in the registrar's list, which
`quorate roll import --codes` wrote, so that list links numbers to names. Only letters of earlier
releases print the salt too. The list is unsigned, so a difference blames nobody.
"""

import csv
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from io import StringIO
from typing import NamedTuple

from quorate_common.files.reading import MIB
from quorate_proto.signing.ed25519 import is_of_small_order, is_signed
from quorate_proto.signing.electorate import GUEST, OWN_KEYS, electorate_message
from quorate_proto.signing.encoding import (
    FieldReader,
    decode_entries,
    digest,
    from_json,
    to_json,
)
from quorate_proto.signing.roll import (
    EMPTY_HASH,
    SIGNER_BYTES,
    Act,
    Add,
    Change,
    NewKeys,
    Reissue,
    Remove,
    batch_message,
    hash_name,
    parse_change,
)
from quorate_record.audit.officers import REGISTRAR, Officers
from quorate_record.formats.definition import PUBLIC_KEY_BYTES, Definition
from quorate_record.meetings import card_group, is_card_group

_NEW_KEYS_SIGNATURES = 3
"""A voter's new keys are signed by the old ballot key, the new login key and the new ballot key."""


@dataclass(slots=True)
class RollEntry:
    """A voter on the roll.

    Attributes:
        name: the salted hash of the name.
        since: the index of the row that added the voter.
        own_keys: whether the voter made their keys, so that no registrar may replace them.
    """

    group: str
    weight: int
    ballot_key: bytes
    name: bytes
    since: int
    key_version: int = 1
    own_keys: bool = False
    is_removed: bool = False
    former_keys: tuple[bytes, ...] = ()
    """The ballot keys that a registrar has replaced."""


class _Batch(NamedTuple):
    """A registrar's batch: the encoded changes, the certificate's id and the sequence number."""

    acts: Sequence[bytes]
    by: bytes
    seq: int
    signature: bytes


class RollAuditor:
    """Checks the roll of one record.

    Attributes:
        people: the voters by number.
        keys: all login and ballot keys so far.
        reissued: the number of keys replaced since the definition's head. In a meeting's
            electorate it leaves out voting cards.
        added_late: the number of voters added since that head. In a meeting's electorate it stays
            0, because members who are added later cannot take part in this vote.
        unknown_signers: the indexes of the batches whose signer's certificate is missing.
    """

    def __init__(self, definition: Definition, officers: Officers) -> None:
        self._definition = definition
        self._officers = officers
        self.keys: set[bytes] = set()
        self._previous_hash = EMPTY_HASH
        self._previous_seq = 0
        self.people: dict[int, RollEntry] = {}
        self.reissued = 0
        self.added_late = 0
        self.unknown_signers: set[int] = set()
        self._last_added_number = 0
        self._allowed_weights = definition.class_weights
        self._allowed_kinds = set(definition.voter_groups)
        if definition.meeting:
            self._allowed_kinds |= {GUEST, card_group(definition.meeting.entitled.meeting_id)}

    def problems(self, rows: Sequence[bytes], first_index: int = 0) -> Iterator[tuple[int, str]]:
        """Apply more rows, and yield the index and the reason for each invalid one."""
        for index, row in enumerate(rows, first_index):
            try:
                for problem in self._check_row(index, row):
                    yield index, problem
            except ValueError as error:
                yield index, str(error)

    def classes(self) -> dict[int, int]:
        """Return the number of eligible voters with each weight."""
        holders: dict[int, int] = {}
        for person in self.people.values():
            if not person.is_removed and person.group in self._definition.voter_groups:
                weight = self._definition.class_of(person.weight)
                holders[weight] = holders.get(weight, 0) + 1
        return holders

    def _check_row(self, index: int, row: bytes) -> Iterator[str]:
        """Check and apply one row: a registrar's batch, or a voter's new keys."""
        is_late = index >= self._definition.roll.count  # after the definition's head
        if row.startswith(b'{"acts"'):  # canonical JSON sorts its fields, so a batch begins so
            batch = FieldReader.read(from_json(row), _read_batch, "batch")
            yield from self._check_batch(batch, index)
            for change in map(parse_change, batch.acts):
                if self._definition.codes:
                    yield from self._check_in_electorate(change, is_late=is_late)
                elif is_late:
                    yield from self._check_after_freeze(change)
                yield from self._apply_change(change, index)
        elif self._definition.codes:
            yield "is not a batch"
        elif is_late:
            yield "a voter's new keys, after the freeze"
        else:
            yield from self._apply_new_keys(row)

    def _check_batch(self, batch: _Batch, index: int) -> Iterator[str]:
        """Check a batch as a whole. The next batch must hash it even if it is invalid."""
        definition = self._definition
        if definition.codes:
            message = electorate_message(
                definition.cluster,
                definition.electorate_id,
                batch.seq,
                self._previous_hash,
                batch.acts,
            )
        else:
            message = batch_message(definition.cluster, batch.seq, self._previous_hash, batch.acts)

        if batch.seq != self._previous_seq + 1:
            yield f"is batch {batch.seq}, where {self._previous_seq + 1} must be"
        if batch.by not in self._officers.known:
            self.unknown_signers.add(index)
            yield "is signed by somebody whose certificate is not here"
        elif not self._officers.signed(batch.by, message, batch.signature, REGISTRAR):
            yield "is not signed by a registrar of this cluster"
        self._previous_seq = batch.seq
        self._previous_hash = digest(message)

    def _check_after_freeze(self, change: Act) -> Iterator[str]:
        """Check a change of a frozen roll (rule 3)."""
        if isinstance(change, Reissue):
            self.reissued += 1
            if self.reissued == self._definition.reissues + 1:  # reported once
                yield f"more than {self._definition.reissues} letters replaced since the freeze"
        elif isinstance(change, Add):
            self.added_late += 1
        else:
            yield f"a {type(change).__name__.lower()} of voter {change.number}, after the freeze"

    def _check_in_electorate(self, change: Act, *, is_late: bool) -> Iterator[str]:
        """Check a change of an electorate (rules 4 and 5)."""
        if isinstance(change, Add):
            yield from self._check_addition(change, is_late=is_late)
            return
        person = self.people.get(change.number)
        if isinstance(change, Reissue) and is_late:
            if person is not None and not is_card_group(person.group):
                self.reissued += 1
        elif is_late:
            yield f"number {change.number} is changed or removed after the announcement"
        elif self._definition.meeting is None:
            yield f"number {change.number} is changed before the announcement, and not just added"
        elif isinstance(change, Change) and person is not None and change.group != person.group:
            yield f"number {change.number} changes its kind"

    def _check_addition(self, change: Add, *, is_late: bool) -> Iterator[str]:
        if change.group not in self._allowed_kinds:
            yield f"number {change.number} is of an unknown kind"
        if self._definition.meeting is not None:
            return
        if is_late:
            yield from self._check_latecomer(change)
        else:
            yield from self._check_order(change)

    def _check_order(self, change: Add) -> Iterator[str]:
        # Numbers are random, so a list in their order reveals nothing about who an entry is.
        if change.number <= self._last_added_number:
            yield f"number {change.number} is not in ascending order"
        self._last_added_number = change.number

    def _check_latecomer(self, change: Add) -> Iterator[str]:
        self.added_late += 1
        if self.added_late == self._definition.latecomers + 1:  # reported once
            yield f"more than {self._definition.latecomers} voters added since the announcement"
        weight = change.weight
        if weight not in self._allowed_weights:
            yield f"number {change.number} is added with weight {weight}, which nobody else has"

    def _apply_change(self, change: Act, index: int) -> Iterator[str]:
        """Apply a change to `people`, and yield the violations of rule 2."""
        if isinstance(change, Add):
            yield from self._add_voter(change, index)
            return

        person = self.people.get(change.number)
        if person is None or (person.is_removed and not self._brings_back(change, person)):
            yield f"number {change.number} is not on the roll"
            return
        match change:
            case Change():
                person.group = change.group
                person.weight = change.weight
                person.is_removed = False
            case Remove():
                person.is_removed = True
            case Reissue():
                if person.own_keys:
                    yield f"voter {change.number} had made their own keys: nobody may replace them"
                next_version = person.key_version + 1
                if change.version != next_version:
                    yield f"the keys of voter {change.number} must have version {next_version}"
                yield from self._register_keys(change.login_key, change.ballot_key)
                person.former_keys += (person.ballot_key,)
                person.ballot_key = change.ballot_key
                person.key_version = next_version

    def _add_voter(self, change: Add, index: int) -> Iterator[str]:
        if change.number in self.people:
            yield f"number {change.number} is assigned twice"
            return
        yield from self._register_keys(change.login_key, change.ballot_key)
        self.people[change.number] = RollEntry(
            group=change.group,
            weight=change.weight,
            ballot_key=change.ballot_key,
            name=change.name,
            since=index,
            own_keys=bool(self._definition.codes) and change.group == OWN_KEYS,
        )

    def _brings_back(self, change: Act, removed: RollEntry) -> bool:
        """Return whether a change may restore a removed entry (rule 4)."""
        is_restorable = bool(self._definition.codes) and not is_card_group(removed.group)
        return is_restorable and isinstance(change, Change)

    def _apply_new_keys(self, row: bytes) -> Iterator[str]:
        """Check and apply a row in which a voter replaces their own keys."""
        keys, signatures = FieldReader.read(from_json(row), _read_new_keys, "new keys")
        person = self.people.get(keys.number)
        if person is None or person.is_removed:
            yield f"number {keys.number} is not on the roll"
            return
        if keys.version != person.key_version + 1:
            yield f"the keys of voter {keys.number} must have version {person.key_version + 1}"

        signers = (person.ballot_key, keys.login_key, keys.ballot_key)
        message = keys.message(self._definition.cluster)
        is_signed_by_all = len(signatures) == _NEW_KEYS_SIGNATURES and all(
            is_signed(key, message, signature)
            for key, signature in zip(signers, signatures, strict=True)
        )
        if not is_signed_by_all:
            yield f"voter {keys.number} has not signed their new keys"

        yield from self._register_keys(keys.login_key, keys.ballot_key)
        person.ballot_key = keys.ballot_key
        person.key_version = keys.version
        person.own_keys = True

    def _register_keys(self, *keys: bytes) -> Iterator[str]:
        """Remember new keys, and yield the problems of those that are used or unsafe."""
        for key in keys:
            if key in self.keys:
                yield "a key is on the roll twice"
            if is_of_small_order(key):
                yield "a key that anybody can sign for"
            self.keys.add(key)


def _read_batch(fields: FieldReader) -> _Batch:
    return _Batch(
        acts=[to_json(change) for change in fields.array("acts", 1)],
        by=fields.data("by", SIGNER_BYTES),
        seq=fields.integer("seq", 1),
        signature=fields.data("signature"),
    )


def _read_new_keys(fields: FieldReader) -> tuple[NewKeys, tuple[bytes, ...]]:
    """Return the keys and the signatures in a `replace-key` row."""
    if fields.text("act") != "replace-key":
        raise fields.error("act", "is not a change of the roll")
    keys = NewKeys(
        ballot_key=fields.data("ballot_key", PUBLIC_KEY_BYTES),
        login_key=fields.data("login_key"),
        number=fields.integer("number", 1),
        version=fields.integer("version", 1),
    )
    return keys, decode_entries(fields.array("signatures", 0, _NEW_KEYS_SIGNATURES), "s")


MAX_LIST_BYTES = 256 * MIB
"""The size limit of a registrar's list of voters."""

_REQUIRED_COLUMNS = ("number", "name", "salt")
_ESCAPED_FORMULA_STARTS = ("'=", "'+", "'-", "'@")
"""A list has an apostrophe before a cell that a spreadsheet would run as a formula."""


class ListedVoter(NamedTuple):
    """A row of the registrar's list. `salt` and `weight` are empty if the list lacks them."""

    name: str
    salt: bytes
    weight: str

    @property
    def is_erased(self) -> bool:
        """Whether only the number is left, as after `quorate roll erase`."""
        return not (self.name or self.salt)


def read_voter_list(text: str) -> dict[int, ListedVoter]:
    """Parse the list, which is CSV with a header, by voter number. Raises ValueError."""
    reader = csv.DictReader(StringIO(text.removeprefix("\ufeff"), newline=""), strict=True)
    voter_list: dict[int, ListedVoter] = {}
    try:
        if not set(_REQUIRED_COLUMNS) <= set(reader.fieldnames or ()):
            raise ValueError(f"the list must have the columns {', '.join(_REQUIRED_COLUMNS)}")
        for row in reader:
            number, person = _read_list_row(row, reader.line_num)
            if number in voter_list:
                raise ValueError(f"line {reader.line_num} of the list: {number} is there twice")
            voter_list[number] = person
    except csv.Error:
        raise ValueError(f"line {reader.line_num + 1} of the list can't be read") from None
    return voter_list


def list_differences(
    people: Mapping[int, RollEntry], voter_list: Mapping[int, ListedVoter]
) -> Iterator[str]:
    """Yield the differences between the roll and the registrar's list, both by voter number."""
    for number, person in sorted(people.items()):
        if person.is_removed:
            continue
        if number not in voter_list:
            yield f"number {number} is on the roll, and not on the list"
            continue
        name, salt, weight = voter_list[number]
        if salt and hash_name(name, number, salt) != person.name:
            yield f"number {number} is somebody else on the roll than on the list"
        if weight and weight != str(person.weight):
            yield f"number {number} has weight {person.weight}, and {weight} on the list"
    for number in sorted(voter_list.keys() - people.keys()):
        if not voter_list[number].is_erased:
            yield f"number {number} is on the list, and not on the roll"


def _read_list_row(row: Mapping[str, object], line: int) -> tuple[int, ListedVoter]:
    cells = {name: _unescape_cell(cell) for name, cell in row.items() if isinstance(cell, str)}
    try:
        salt = bytes.fromhex(cells["salt"])
        number = int(cells["number"].replace("-", ""))
        return number, ListedVoter(cells["name"], salt, cells.get("weight", ""))
    except (KeyError, ValueError):
        raise ValueError(f"line {line} of the list can't be read") from None


def _unescape_cell(cell: str) -> str:
    return cell[1:] if cell.startswith(_ESCAPED_FORMULA_STARTS) else cell
