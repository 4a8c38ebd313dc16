"""The record reader: parses every file that it can, and reports a finding for each other one.

Merkle roots are cached, because the audit often compares them with signed ones.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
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
from quorate_record.formats import archive, audit_log
from quorate_record.formats.audit_log import Action
from quorate_record.formats.ballots import Board, BoardRow
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import Announcement
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import Attestation, Opening, Outcome, split_entries
from quorate_record.meetings import is_card_group

Read = TypeVar("Read")
_EMPTY_HEAD = Head.of(())


@dataclass(kw_only=True)
class Record:
    """A parsed record. A part that is missing or unreadable is None or empty.

    `ballots` is the head of this copy's board rows. `people` is the roll by voter number, and is
    set by the audit.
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
    outcome: Outcome | None = None
    outcome_signed: Attestation | None = None
    final: Attestation | None = None
    people: Mapping[int, RollEntry] = field(default_factory=dict[int, RollEntry])

    @property
    def roll_name(self) -> str:
        """The file that `roll` is from."""
        return archive.roll_name(has_electorate=bool(self.definition.codes))

    @property
    def has_intact_board(self) -> bool:
        """Whether this copy's rows match the head in `board.json`."""
        whole = self.board is not None and self.board.ballots == self.ballots
        return whole and len(self.rows) == self.ballots.count

    def has_intact_list(self, layer: int, weight: int) -> bool:
        """Return whether a trustee's output list matches the root in their account."""
        opening = self.openings.get((layer, weight))
        return opening is not None and opening.after == self._roots.get((layer, weight))

    def layer_input(self, layer: int, weight: int) -> Sequence[bytes] | None:
        """Return the ballots that a trustee had to decrypt, or None if they are not intact."""
        if layer == 1:
            return self.cast.get(weight, []) if self.has_intact_board else None
        return self.lists[layer - 1, weight] if self.has_intact_list(layer - 1, weight) else None

    def previous(self, layer: int, weight: int) -> bytes | None:
        """Return the predecessor that an opening's signature covers, if it is there."""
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
    def cast(self) -> Mapping[int, Sequence[bytes]]:
        """The board's ballots by weight."""
        cast: dict[int, list[bytes]] = {}
        for row in self.rows:
            cast.setdefault(row.weight, []).append(row.ballot)
        return cast

    @cached_property
    def marks(self) -> Mapping[int, bytes]:
        """The key of each number that is marked for paper, in the log that the board covers."""
        marks: dict[int, bytes] = {}
        for row in self.actions[: self.board.actions.count if self.board else None]:
            if self.definition.paper_s and row.what == "paper" and row.is_about(self.definition.e):
                with suppress(ValueError):  # the audit of the log reports it
                    marks.setdefault(*read_mark(FieldReader(row.payload)))
        return marks

    @cached_property
    def _roots(self) -> Mapping[tuple[int, int], bytes]:
        return {place: merkle.root(entries) for place, entries in self.lists.items()}

    def persons(self) -> dict[int, RollEntry]:
        """Return the roll without meetings' guests and voting cards, unless they may vote here."""
        return {
            number: entry
            for number, entry in self.people.items()
            if entry.group in self.definition.voter_groups
            or not (is_card_group(entry.group) or (self.definition.codes and entry.group == GUEST))
        }

    def voters_by_key(self) -> dict[bytes, RollEntry]:
        """Return the voters by ballot key. In an electorate, replaced and marks' keys count too."""
        marked = {key: self.people[n] for n, key in self.marks.items() if n in self.people}
        return marked | {
            key: entry
            for entry in self.people.values()
            for key in (entry.ballot_key, *(entry.former_keys if self.definition.codes else ()))
        }

    def voted(self) -> Headcount:
        """Return the number of ballots on the board, and their weight."""
        return Headcount(len(self.rows), sum(row.weight for row in self.rows))

    def electorate(self) -> Headcount:
        """Return who could vote: the definition's voters, and late ones if it admits them."""
        d = self.definition
        if d.meeting:
            return d.meeting.entitled.presence.voting
        allowed = {each.weight for each in d.classes}
        weights = [
            d.class_of(person.weight)
            for person in self.people.values()
            if not person.is_removed
            and person.group in d.voter_groups
            and d.class_of(person.weight) in allowed
            and (d.late_roll or d.codes or person.since < d.roll.count)
        ]
        return Headcount(len(weights), sum(weights))

    def weights(self) -> list[int]:
        """Return the weights whose ballots are to be decrypted; see `withheld`."""
        return sorted(self.cast.keys() - set(self.withheld()))

    def withheld(self) -> list[int]:
        """Return the weights with so few ballots that they stay sealed."""
        return self.definition.withheld({weight: len(of) for weight, of in self.cast.items()})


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
    others = () if definition is None else definition.other_cas
    officers = reader.read(archive.CERTIFICATES, lambda data: certificates.read(data, others))
    if definition is None or officers is None:
        return None
    _check_contents(files, definition, report)
    written = reader.read(archive.ACTIONS, split_lines) or []
    cast = reader.read(archive.BOARD_ROWS, split_lines, optional=True) or []
    openings = {
        place: account
        for place in archive.layers_in(files)
        if place[0] <= len(definition.trustees)
        and (account := reader.read(archive.account_name(*place), Opening.read)) is not None
    }
    lists = {
        place: entries
        for place in openings
        if (entries := reader.entries(archive.list_name(*place), definition.entry_bytes(place[0])))
        is not None
    }
    return Record(
        files=files,
        definition=definition,
        officers=officers,
        roll=reader.read(archive.roll_name(has_electorate=bool(definition.codes)), split_lines)
        or [],
        actions=reader.rows(archive.ACTIONS, written, audit_log.read),
        announcement=reader.read(archive.ANNOUNCEMENT, Announcement.read, optional=True),
        board=reader.read(archive.BOARD, Board.read, optional=True),
        rows=reader.rows(archive.BOARD_ROWS, cast, BoardRow.read),
        ballots=Head.of(cast),
        openings=openings,
        lists=lists,
        outcome=reader.read(archive.OUTCOME, Outcome.read, optional=True),
        outcome_signed=reader.read(archive.OUTCOME_SIGNED, Attestation.read, optional=True),
        final=reader.read(archive.FINAL, Attestation.read, optional=True),
    )


class _Reader:
    def __init__(self, files: Mapping[str, bytes], report: Report) -> None:
        self._files = files
        self._report = report

    def read(
        self, name: str, read: Callable[[bytes], Read], *, optional: bool = False
    ) -> Read | None:
        """Parse a file, and report it if it is missing or invalid."""
        if name not in self._files:
            if not optional:
                self._report.add_finding(name, "is missing")
            return None
        try:
            return read(self._files[name])
        except ValueError as error:
            self._report.add_finding(name, str(error))
            return None

    def rows(
        self, name: str, written: Sequence[bytes], read: Callable[[bytes], Read]
    ) -> list[Read]:
        """Parse rows up to the first invalid one, so that indexes do not shift."""
        found: list[Read] = []
        for place, row in enumerate(written, 1):
            try:
                found.append(read(row))
            except ValueError as error:
                self._report.add_finding(f"{name}, row {place}", str(error))
                break
        return found

    def entries(self, name: str, length: int) -> Sequence[bytes] | None:
        """Read a list."""
        return self.read(name, lambda data: split_entries(data, length), optional=True)


def _check_contents(files: Mapping[str, bytes], definition: Definition, report: Report) -> None:
    listed = [(name, len(data), sha256(data).digest()) for name, data in files.items()]
    expected = archive.table_of_contents(definition.e, listed[1:])
    if next(iter(files), "") != archive.CONTENTS or files[archive.CONTENTS] != expected:
        report.add_finding(archive.CONTENTS, "does not list the files that are here")
    for layer, weight in archive.layers_in(files):
        if layer > len(definition.trustees):
            report.add_finding(
                archive.account_name(layer, weight), "belongs to a layer that does not exist"
            )
    is_used = {
        archive.ROLL: not definition.codes,
        archive.ELECTORATE: definition.codes,
        archive.TERMS: definition.codes and definition.meeting,
    }
    for name in (name for name, used in is_used.items() if name in files and not used):
        report.add_finding(name, "does not belong in the record of this election")
    for name in archive.missing_files(files):
        report.add_finding(name, "is missing, although later files are present")
    report.add_check("files", len(files), "the archive is complete, and in canonical form")
