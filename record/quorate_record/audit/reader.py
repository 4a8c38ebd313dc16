"""The record reader: parses every file that it can, and reports a finding for each other one.

The result is a `Record`, on which all other checks work. Reading verifies no signature of the
election. A part is *intact* if this copy has the Merkle root that was stated for it. Roots are
cached, because the audit often compares them.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property, partial
from hashlib import sha256
from typing import TypeVar

from quorate_counting import Headcount
from quorate_proto.signing import merkle
from quorate_proto.signing.electorate import GUEST
from quorate_proto.signing.encoding import FieldReader
from quorate_record.audit import officers as certificates
from quorate_record.audit.actions import read_mark
from quorate_record.audit.officers import Officers
from quorate_record.audit.report import Report
from quorate_record.audit.roll import RollEntry
from quorate_record.formats import archive, audit_log, members_copy
from quorate_record.formats.audit_log import Action
from quorate_record.formats.ballots import Board, BoardRow
from quorate_record.formats.definition import HASH_BYTES, Definition
from quorate_record.formats.setup import Announcement
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import Attestation, Opening, Outcome, split_entries
from quorate_record.meetings import is_card_group

Parsed = TypeVar("Parsed")
_EMPTY_HEAD = Head.of(())


@dataclass(kw_only=True)
class Record:
    """A parsed record. A part that is missing or unreadable is None or empty.

    Attributes:
        files: the content of every file, by name.
        roll: the rows of the roll or the electorate, unparsed.
        actions: the rows of the audit log.
        rows: the ballots on the board.
        ballots: the head computed from this copy's board rows.
        openings: the trustees' accounts, by layer and weight.
        lists: the trustees' output lists, by layer and weight.
        leaves: the hashes that a members' copy has in place of the last lists, likewise.
        outcome_signed: the nodes' signatures on the outcome.
        final: the nodes' signatures on the action that confirms or annuls the election.
        people: the entries of the roll by voter number. The audit sets them.
    """

    files: Mapping[str, bytes]
    definition: Definition
    officers: Officers
    roll: Sequence[bytes]
    actions: Sequence[Action]
    announcement: Announcement | None = None
    board: Board | None = None
    rows: Sequence[BoardRow] = ()
    ballots: Head = _EMPTY_HEAD
    openings: Mapping[tuple[int, int], Opening] = field(
        default_factory=dict[tuple[int, int], Opening]
    )
    lists: Mapping[tuple[int, int], Sequence[bytes]] = field(
        default_factory=dict[tuple[int, int], Sequence[bytes]]
    )
    leaves: Mapping[tuple[int, int], Sequence[bytes]] = field(
        default_factory=dict[tuple[int, int], Sequence[bytes]]
    )
    outcome: Outcome | None = None
    outcome_signed: Attestation | None = None
    final: Attestation | None = None
    people: Mapping[int, RollEntry] = field(default_factory=dict[int, RollEntry])

    @property
    def roll_name(self) -> str:
        """The name of the file that `roll` is from."""
        return archive.roll_name(has_electorate=bool(self.definition.codes))

    @property
    def has_intact_board(self) -> bool:
        """Whether this copy's rows match the head in `board.json`."""
        if self.board is None or self.board.ballots != self.ballots:
            return False
        return len(self.rows) == self.ballots.count  # `rows` ends before an unreadable row

    def has_intact_list(self, layer: int, weight: int) -> bool:
        """Return whether a trustee's output list, or its hashes, matches their account."""
        opening = self.openings.get((layer, weight))
        if opening is None:
            return False
        # Without the count, anybody could fold two leaves into their parent, and claim a loss.
        leaves = self.leaves.get((layer, weight))
        if leaves is not None and len(leaves) != opening.kept:
            return False
        return opening.after == self._roots.get((layer, weight))

    def has_output(self, layer: int, weight: int) -> bool:
        """Return whether this copy has a trustee's output list, or its hashes."""
        return (layer, weight) in self.lists or (layer, weight) in self.leaves

    def output_has(self, layer: int, weight: int, entries: Iterable[bytes]) -> bool:
        """Return whether all these ballots are in a trustee's output."""
        leaves = self.leaves.get((layer, weight))
        if leaves is None:
            return set(entries).issubset(self.lists.get((layer, weight), ()))
        return set(map(merkle.leaf, entries)).issubset(leaves)

    @cached_property
    def is_members_copy(self) -> bool:
        """Whether this copy has hashes in place of the opened votes."""
        return bool(archive.hashes_in(self.files))

    def needs_members_copy(self) -> bool:
        """Return whether the board has a weight so rare that members get no opened votes."""
        ballot_counts = (len(self.cast[weight]) for weight in self.weights())
        return members_copy.is_needed(self.definition, ballot_counts)

    def layer_input(self, layer: int, weight: int) -> Sequence[bytes] | None:
        """Return the ballots that a trustee had to decrypt, or None if they are not intact."""
        if layer == 1:
            return self.cast.get(weight, []) if self.has_intact_board else None
        return self.lists[layer - 1, weight] if self.has_intact_list(layer - 1, weight) else None

    def previous(self, layer: int, weight: int) -> bytes | None:
        """Return the board's message or the previous account, which an opening's signature covers.

        Returns None if this copy lacks it.
        """
        if layer == 1:
            return None if self.board is None else self.board.message(self.definition.e)
        return self.files.get(archive.account_name(layer - 1, weight))

    def final_rows(self) -> list[bytes]:
        """Return the audit log up to the final attestation's action; empty without that."""
        rows = [action.written for action in self.actions]
        if self.final is None or self.final.act.written not in rows:
            return []
        return rows[: rows.index(self.final.act.written) + 1]

    @cached_property
    def has_intact_roll(self) -> bool:
        """Whether this copy's roll matches the head in `board.json`."""
        return self.board is not None and self.board.roll == Head.of(self.roll)

    @cached_property
    def rows_by_weight(self) -> Mapping[int, Sequence[BoardRow]]:
        """The board's rows by weight."""
        by_weight: dict[int, list[BoardRow]] = {}
        for row in self.rows:
            by_weight.setdefault(row.weight, []).append(row)
        return by_weight

    @cached_property
    def cast(self) -> Mapping[int, Sequence[bytes]]:
        """The board's ballots by weight."""
        return {
            weight: [row.ballot for row in rows] for weight, rows in self.rows_by_weight.items()
        }

    @cached_property
    def marks(self) -> Mapping[int, bytes]:
        """The key of each number that is marked for paper, in the log that the board covers."""
        if not self.definition.paper_s:
            return {}
        rows = self.actions[: self.board.actions.count] if self.board else self.actions
        marks: dict[int, bytes] = {}
        for row in rows:
            if row.what == "paper" and row.is_about(self.definition.e):
                with suppress(ValueError):  # the audit of the log reports it
                    number, key = read_mark(FieldReader(row.payload))
                    marks.setdefault(number, key)
        return marks

    @cached_property
    def _roots(self) -> Mapping[tuple[int, int], bytes]:
        """The Merkle root of each output list, by layer and weight."""
        roots = {key: merkle.root(entries) for key, entries in self.lists.items()}
        return roots | {key: merkle.root_of_leaves(leaves) for key, leaves in self.leaves.items()}

    def persons(self) -> dict[int, RollEntry]:
        """Return the roll without meetings' guests and voting cards, unless they may vote here."""
        return {number: entry for number, entry in self.people.items() if self._is_person(entry)}

    def _is_person(self, entry: RollEntry) -> bool:
        if entry.group in self.definition.voter_groups:
            return True
        is_guest = bool(self.definition.codes) and entry.group == GUEST
        return not is_guest and not is_card_group(entry.group)

    def voters_by_key(self) -> dict[bytes, RollEntry]:
        """Return the voters by ballot key.

        In an electorate, a voter's replaced keys and the key of their paper mark count too.
        """
        voters = {
            key: self.people[number] for number, key in self.marks.items() if number in self.people
        }
        for entry in self.people.values():
            voters[entry.ballot_key] = entry
            if self.definition.codes:
                voters.update(dict.fromkeys(entry.former_keys, entry))
        return voters

    def voted(self) -> Headcount:
        """Return the number of ballots on the board, and their weight."""
        return Headcount(len(self.rows), sum(row.weight for row in self.rows))

    def electorate(self) -> Headcount:
        """Return the number and weight of the definition's voters, and of late ones it admits."""
        definition = self.definition
        if definition.meeting:
            return definition.meeting.entitled.presence.voting
        admits_late_voters = definition.late_roll or definition.codes
        weights: list[int] = []
        for person in self.people.values():
            if person.is_removed or person.group not in definition.voter_groups:
                continue
            weight = definition.class_of(person.weight)
            was_added_late = person.since >= definition.roll.count
            if weight in definition.class_weights and (admits_late_voters or not was_added_late):
                weights.append(weight)
        return Headcount(len(weights), sum(weights))

    def weights(self) -> list[int]:
        """Return the weights whose ballots are to be decrypted; see `withheld`."""
        return sorted(self.cast.keys() - set(self.withheld()))

    def withheld(self) -> list[int]:
        """Return the weights with so few ballots that they stay sealed."""
        ballot_counts = {weight: len(ballots) for weight, ballots in self.cast.items()}
        return self.definition.withheld(ballot_counts)


def split_lines(data: bytes) -> list[bytes]:
    """Return the entries of a `.jsonl` file. Raises ValueError."""
    if not data:
        return []
    if not data.endswith(b"\n"):
        raise ValueError("its last line has no end")
    return data[:-1].split(b"\n")


def read_record(files: Mapping[str, bytes], report: Report) -> Record | None:
    """Parse a record's files. Return None if the definition or the certificates are unreadable."""
    reader = _Reader(files, report)
    definition = reader.read(archive.DEFINITION, Definition.read)
    other_cas = () if definition is None else definition.other_cas
    officers = reader.read(archive.CERTIFICATES, lambda data: certificates.read(data, other_cas))
    if definition is None or officers is None:
        return None
    _check_contents(files, definition, report)

    action_lines = reader.read(archive.ACTIONS, split_lines) or []
    board_lines = reader.read(archive.BOARD_ROWS, split_lines, optional=True) or []
    openings = reader.read_openings(definition)
    lists = reader.read_lists(definition, openings)
    roll_name = archive.roll_name(has_electorate=bool(definition.codes))
    record = Record(
        files=files,
        definition=definition,
        officers=officers,
        roll=reader.read(roll_name, split_lines) or [],
        actions=reader.parse_rows(archive.ACTIONS, action_lines, audit_log.read),
        announcement=reader.read(archive.ANNOUNCEMENT, Announcement.read, optional=True),
        board=reader.read(archive.BOARD, Board.read, optional=True),
        rows=reader.parse_rows(archive.BOARD_ROWS, board_lines, BoardRow.read),
        ballots=Head.of(board_lines),
        openings=openings,
        lists=lists,
        leaves=reader.read_leaves(definition),
        outcome=reader.read(archive.OUTCOME, Outcome.read, optional=True),
        outcome_signed=reader.read(archive.OUTCOME_SIGNED, Attestation.read, optional=True),
        final=reader.read(archive.FINAL, Attestation.read, optional=True),
    )
    _check_members_copy(record, report)
    return record


class _Reader:
    """Parses a record's files, and turns each error into a finding of the report."""

    def __init__(self, files: Mapping[str, bytes], report: Report) -> None:
        self._files = files
        self._report = report

    def read(
        self, name: str, parse: Callable[[bytes], Parsed], *, optional: bool = False
    ) -> Parsed | None:
        """Parse a file, and report it if it is missing or invalid."""
        if name not in self._files:
            if not optional:
                self._report.add_finding(name, "is missing")
            return None
        try:
            return parse(self._files[name])
        except ValueError as error:
            self._report.add_finding(name, str(error))
            return None

    def parse_rows(
        self, name: str, lines: Sequence[bytes], parse: Callable[[bytes], Parsed]
    ) -> list[Parsed]:
        """Parse the lines of a file up to the first invalid one, so that indexes do not shift."""
        rows: list[Parsed] = []
        for line_number, line in enumerate(lines, 1):
            try:
                rows.append(parse(line))
            except ValueError as error:
                self._report.add_finding(f"{name}, row {line_number}", str(error))
                break
        return rows

    def read_openings(self, definition: Definition) -> dict[tuple[int, int], Opening]:
        """Return the readable accounts of the definition's layers, by layer and weight."""
        openings: dict[tuple[int, int], Opening] = {}
        for layer, weight in archive.layers_in(self._files):
            if layer > len(definition.trustees):
                continue  # `_check_contents` reports it
            opening = self.read(archive.account_name(layer, weight), Opening.read)
            if opening is not None:
                openings[layer, weight] = opening
        return openings

    def read_lists(
        self, definition: Definition, openings: Mapping[tuple[int, int], Opening]
    ) -> dict[tuple[int, int], Sequence[bytes]]:
        """Return the readable output lists that belong to these accounts, by layer and weight."""
        lists: dict[tuple[int, int], Sequence[bytes]] = {}
        for layer, weight in openings:
            split = partial(split_entries, length=definition.entry_bytes(layer))
            entries = self.read(archive.list_name(layer, weight), split, optional=True)
            if entries is not None:
                lists[layer, weight] = entries
        return lists

    def read_leaves(self, definition: Definition) -> dict[tuple[int, int], Sequence[bytes]]:
        """Return the readable hashes of the last layer, by layer and weight."""
        leaves: dict[tuple[int, int], Sequence[bytes]] = {}
        split = partial(split_entries, length=HASH_BYTES)
        for layer, weight in archive.hashes_in(self._files):
            if layer != len(definition.trustees):
                continue  # `_check_members_copy` reports it
            hashes = self.read(archive.hashes_name(layer, weight), split)
            if hashes is not None:
                leaves[layer, weight] = hashes
        return leaves


def _check_members_copy(record: Record, report: Report) -> None:
    """Report hashes where the lists should be, since they would only prevent a recount."""
    if not record.is_members_copy:
        return
    last_layer = len(record.definition.trustees)
    may_have_hashes = record.needs_members_copy()
    for layer, weight in archive.hashes_in(record.files):
        if layer != last_layer or not may_have_hashes:
            name = archive.hashes_name(layer, weight)
            report.add_finding(name, "does not belong in the record of this election")
    if may_have_hashes:
        for layer, weight in record.lists:
            if layer == last_layer:
                name = archive.list_name(layer, weight)
                report.add_finding(name, "does not belong in a members' copy")


def _check_contents(files: Mapping[str, bytes], definition: Definition, report: Report) -> None:
    """Check the table of contents, and report the files that are missing or do not belong."""
    entries = [(name, len(data), sha256(data).digest()) for name, data in files.items()]
    expected = archive.table_of_contents(definition.e, entries[1:])  # it does not list itself
    first_name = next(iter(files), "")
    if first_name != archive.CONTENTS or files[archive.CONTENTS] != expected:
        report.add_finding(archive.CONTENTS, "does not list the files that are here")

    for layer, weight in archive.layers_in(files):
        if layer > len(definition.trustees):
            report.add_finding(
                archive.account_name(layer, weight), "belongs to a layer that does not exist"
            )
    has_electorate = bool(definition.codes)
    belongs = {
        archive.ROLL: not has_electorate,
        archive.ELECTORATE: has_electorate,
        archive.TERMS: has_electorate and definition.meeting is not None,
    }
    for name, is_expected in belongs.items():
        if name in files and not is_expected:
            report.add_finding(name, "does not belong in the record of this election")
    for name in archive.missing_files(files):
        report.add_finding(name, "is missing, although later files are present")
    report.add_check("files", len(files), "the archive is complete, and in canonical form")
