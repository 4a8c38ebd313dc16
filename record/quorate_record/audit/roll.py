"""Checking the signed roll or an electorate row by row, and comparing it with a list of voters.

Rule 1: a batch hashes the previous one and is signed by a registrar. Keys that a voter generated
are signed by the old ballot key and by both new keys.
Rule 2: a number is assigned once, no key appears twice, and nothing follows a voter's removal.
Rule 3: after the definition's head, only late voters are added and lost letters replaced.
Replacements are limited in number, and never replace keys that a voter generated.

An electorate has only batches, whose signatures cover its id. Its `group` is an entry's kind.

Rule 4: an entry keeps its kind, and keys of the kind `own-keys` are never replaced. Other keys may
be replaced any number of times. In a meeting, a change brings back a struck entry that is no card.
Rule 5: outside a meeting, the batches up to the definition's head only add entries, in ascending
order of their numbers. At most `latecomers` follow, each with a weight of the definition's classes.

The roll has a salted hash of each name. The salts are on the voters' letters and in the list that
`quorate roll import --codes` wrote, so that list links numbers to names. The list is unsigned, so a
difference blames nobody.
"""

import csv
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from io import StringIO
from typing import NamedTuple

from quorate_common.files.reading import MIB
from quorate_proto.signing.ed25519 import is_of_small_order, is_signed
from quorate_proto.signing.electorate import GUEST, OWN_KEYS, electorate_message
from quorate_proto.signing.encoding import FieldReader, digest, from_json, to_json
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

_SIGNERS = 3  # of new keys


@dataclass(slots=True)
class RollEntry:
    """A voter on the roll. `since` is the index of the row that added the voter."""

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
    acts: Sequence[bytes]
    by: bytes
    seq: int
    signature: bytes


class RollAuditor:
    """Checks the roll of one record.

    `people` are the voters by number. `reissued` and `added_late` count since the definition's
    head. In a meeting's electorate they leave out cards, and added members, who cannot vote here.
    `unknown` has the indexes of batches whose signer's certificate is missing. `keys` are all login
    and ballot keys so far.
    """

    def __init__(self, definition: Definition, officers: Officers) -> None:
        self._definition = definition
        self._officers = officers
        self.keys: set[bytes] = set()
        self._before = EMPTY_HASH
        self._seq = 0
        self.people: dict[int, RollEntry] = {}
        self.reissued = self.added_late = 0
        self.unknown: set[int] = set()
        self._last_added = 0
        self._weights = {each.weight for each in definition.classes}
        self._kinds = set(definition.voter_groups)
        if definition.meeting:
            self._kinds |= {GUEST, card_group(definition.meeting.entitled.meeting_id)}

    def problems(self, rows: Sequence[bytes], first: int = 0) -> Iterator[tuple[int, str]]:
        """Apply more rows, and yield the index and the reason for each invalid one.

        `first` is the index of the first row.
        """
        for place, row in enumerate(rows, first):
            try:
                for problem in self._check_row(place, row):
                    yield place, problem
            except ValueError as error:
                yield place, str(error)

    def classes(self) -> dict[int, int]:
        """Return the number of eligible voters with each weight."""
        held: dict[int, int] = {}
        for person in self.people.values():
            if not person.is_removed and person.group in self._definition.voter_groups:
                weight = self._definition.class_of(person.weight)
                held[weight] = held.get(weight, 0) + 1
        return held

    def _check_row(self, place: int, row: bytes) -> Iterator[str]:
        frozen = place >= self._definition.roll.count
        if row.startswith(b'{"acts"'):
            batch = self._read_batch(row)
            yield from self._check_batch(batch, place)
            for act in map(parse_change, batch.acts):
                if self._definition.codes:
                    yield from self._check_in_electorate(act, is_late=frozen)
                elif frozen:
                    yield from self._check_after_freeze(act)
                yield from self._apply(act, place)
        elif self._definition.codes:
            yield "is not a batch"
        elif frozen:
            yield "a voter's new keys, after the freeze"
        else:
            yield from self._new_keys(row)

    def _read_batch(self, row: bytes) -> _Batch:
        def parts(members: FieldReader) -> _Batch:
            return _Batch(
                [to_json(each) for each in members.array("acts", 1)],
                members.data("by", SIGNER_BYTES),
                members.integer("seq", 1),
                members.data("signature"),
            )

        return FieldReader.read(from_json(row), parts, "batch")

    def _check_batch(self, batch: _Batch, place: int) -> Iterator[str]:
        """Check a batch as a whole. The next batch must hash it even if it is invalid."""
        d = self._definition
        chained = (batch.seq, self._before, batch.acts)
        message = (
            electorate_message(d.cluster, d.electorate_id, *chained)
            if d.codes
            else batch_message(d.cluster, *chained)
        )
        if batch.seq != self._seq + 1:
            yield f"is batch {batch.seq}, where {self._seq + 1} must be"
        if batch.by not in self._officers.known:
            self.unknown.add(place)
            yield "is signed by somebody whose certificate is not here"
        elif not self._officers.signed(batch.by, message, batch.signature, REGISTRAR):
            yield "is not signed by a registrar of this cluster"
        self._seq, self._before = batch.seq, digest(message)

    def _check_after_freeze(self, act: Act) -> Iterator[str]:
        if isinstance(act, Reissue):
            self.reissued += 1
            if self.reissued == self._definition.reissues + 1:
                yield f"more than {self._definition.reissues} letters replaced since the freeze"
        elif isinstance(act, Add):
            self.added_late += 1
        else:
            yield f"a {type(act).__name__.lower()} of voter {act.number}, after the freeze"

    def _check_in_electorate(self, act: Act, *, is_late: bool) -> Iterator[str]:
        person = self.people.get(act.number)
        is_meeting = self._definition.meeting is not None
        if isinstance(act, Add):
            if act.group not in self._kinds:
                yield f"number {act.number} is of an unknown kind"
            if not is_meeting:
                yield from self._check_latecomer(act) if is_late else self._check_order(act)
        elif isinstance(act, Reissue) and is_late:
            self.reissued += person is not None and not is_card_group(person.group)
        elif is_late:
            yield f"number {act.number} is changed or removed after the announcement"
        elif not is_meeting:
            yield f"number {act.number} is changed before the announcement, and not just added"
        elif isinstance(act, Change) and person is not None and act.group != person.group:
            yield f"number {act.number} changes its kind"

    def _check_order(self, act: Add) -> Iterator[str]:
        if act.number <= self._last_added:
            yield f"number {act.number} is not in ascending order"
        self._last_added = act.number

    def _check_latecomer(self, act: Add) -> Iterator[str]:
        self.added_late += 1
        if self.added_late == self._definition.latecomers + 1:
            yield f"more than {self._definition.latecomers} voters added since the announcement"
        if act.weight not in self._weights:
            yield f"number {act.number} is added with weight {act.weight}, which nobody else has"

    def _apply(self, act: Act, place: int) -> Iterator[str]:
        person = self.people.get(act.number)
        if isinstance(act, Add):
            if person is not None:
                yield f"number {act.number} is assigned twice"
                return
            yield from self._register_keys(act.login_key, act.ballot_key)
            own_keys = bool(self._definition.codes) and act.group == OWN_KEYS
            self.people[act.number] = RollEntry(
                act.group, act.weight, act.ballot_key, act.name, place, own_keys=own_keys
            )
            return
        if person is None or (person.is_removed and not self._brings_back(act, person)):
            yield f"number {act.number} is not on the roll"
            return
        match act:
            case Change():
                person.group = act.group
                person.weight = act.weight
                person.is_removed = False
            case Remove():
                person.is_removed = True
            case Reissue():
                if person.own_keys:
                    yield f"voter {act.number} had made their own keys: nobody may replace them"
                if act.version != (expected := person.key_version + 1):
                    yield f"the keys of voter {act.number} must have version {expected}"
                yield from self._register_keys(act.login_key, act.ballot_key)
                person.former_keys += (person.ballot_key,)
                person.ballot_key, person.key_version = act.ballot_key, person.key_version + 1

    def _brings_back(self, act: Act, struck: RollEntry) -> bool:
        is_entry = bool(self._definition.codes) and not is_card_group(struck.group)
        return is_entry and isinstance(act, Change)

    def _new_keys(self, row: bytes) -> Iterator[str]:
        def parts(members: FieldReader) -> tuple[NewKeys, list[bytes]]:
            if members.text("act") != "replace-key":
                raise members.error("act", "is not a change of the roll")
            ballot = members.data("ballot_key", PUBLIC_KEY_BYTES)
            login = members.data("login_key")
            keys = NewKeys(
                members.integer("number", 1), members.integer("version", 1), login, ballot
            )
            given = [FieldReader({"s": each}) for each in members.array("signatures", 0, _SIGNERS)]
            return keys, [each.data("s") for each in given]

        keys, signatures = FieldReader.read(from_json(row), parts, "new keys")
        person = self.people.get(keys.number)
        if person is None or person.is_removed:
            yield f"number {keys.number} is not on the roll"
            return
        if keys.version != person.key_version + 1:
            yield f"the keys of voter {keys.number} must have version {person.key_version + 1}"
        signers = (person.ballot_key, keys.login_key, keys.ballot_key)
        message = keys.message(self._definition.cluster)
        if len(signatures) != _SIGNERS or not all(
            is_signed(key, message, signature)
            for key, signature in zip(signers, signatures, strict=True)
        ):
            yield f"voter {keys.number} has not signed their new keys"
        yield from self._register_keys(keys.login_key, keys.ballot_key)
        person.ballot_key = keys.ballot_key
        person.key_version = keys.version
        person.own_keys = True

    def _register_keys(self, *keys: bytes) -> Iterator[str]:
        for key in keys:
            if key in self.keys:
                yield "a key is on the roll twice"
            if is_of_small_order(key):
                yield "a key that anybody can sign for"
            self.keys.add(key)


MAX_LIST_BYTES = 256 * MIB

_REQUIRED_COLUMNS = ("number", "name", "salt")
_FORMULA = ("'=", "'+", "'-", "'@")  # escaped against CSV injection


class ListedVoter(NamedTuple):
    """A row of the list. `salt` and `weight` are empty if the list lacks them."""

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
    listed: dict[int, ListedVoter] = {}
    try:
        if not set(_REQUIRED_COLUMNS) <= set(reader.fieldnames or ()):
            raise ValueError(f"the list must have the columns {', '.join(_REQUIRED_COLUMNS)}")
        for row in reader:
            number, person = _read_list_row(row, reader.line_num)
            if number in listed:
                raise ValueError(f"line {reader.line_num} of the list: {number} is there twice")
            listed[number] = person
    except csv.Error:
        raise ValueError(f"line {reader.line_num + 1} of the list can't be read") from None
    return listed


def list_differences(
    people: Mapping[int, RollEntry], listed: Mapping[int, ListedVoter]
) -> Iterator[str]:
    """Yield what differs between the roll and the list, both by number."""
    for number, person in sorted(people.items()):
        if person.is_removed:
            continue
        if number not in listed:
            yield f"number {number} is on the roll, and not on the list"
            continue
        name, salt, weight = listed[number]
        if salt and hash_name(name, number, salt) != person.name:
            yield f"number {number} is somebody else on the roll than on the list"
        if weight and weight != str(person.weight):
            yield f"number {number} has weight {person.weight}, and {weight} on the list"
    for number in sorted(listed.keys() - people.keys()):
        if not listed[number].is_erased:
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
    return cell[1:] if cell.startswith(_FORMULA) else cell
