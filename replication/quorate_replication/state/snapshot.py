"""Snapshots: the whole state as a stream of bytes, and back. Equal states give equal bytes.

A node saves a snapshot so that it can drop its older log. The entry points are `dump`, `load` and
`digest`, under "whole streams" below. `snapshot.proto` describes each kind of record.

A stream is a sequence of frames, each a 4-byte little-endian length and a `SnapshotRecord`. The
footer holds the number of records and the SHA-256 of their frames, so a truncated or changed stream
is rejected.

A frozen state may be dumped in one thread while another applies batches. Each step is short,
because one long call would keep the interpreter lock from that other thread.

The loader accepts only what `dump` would write: record kinds in their order, and names sorted
without repeats. So each state has exactly one stream.
"""

from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from dataclasses import asdict
from functools import partial
from hashlib import sha256
from itertools import groupby
from operator import methodcaller
from struct import Struct
from typing import TypeVar

from google.protobuf.message import DecodeError

from quorate_common.data_format import DataFormat
from quorate_counting.rules import Headcount
from quorate_proto.internal import snapshot_pb2 as pb
from quorate_record.formats.signed_messages import Head
from quorate_replication import cluster_config
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.state import limits
from quorate_replication.state.access import Access
from quorate_replication.state.audit_log import Withdrawal
from quorate_replication.state.ballot_box import BallotBox
from quorate_replication.state.ballot_box.contest import ContestBox, parse_definition
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.ballot_box.simple import SimpleBox, pack_ballot_paper
from quorate_replication.state.clock import ClusterClock
from quorate_replication.state.collections import SortedMap, SortedView
from quorate_replication.state.commands.meetings import attach
from quorate_replication.state.documents import Document
from quorate_replication.state.election import (
    Corrections,
    Deletion,
    Election,
    Eligible,
    Hold,
    Restore,
)
from quorate_replication.state.election_sets import ElectionSet
from quorate_replication.state.limits import (
    PARTICIPANTS_PER_RECORD,
    SNAPSHOT_VERSION,
    SnapshotError,
    batched,
    late_chunk,
)
from quorate_replication.state.machine import Elections, FrozenElections
from quorate_replication.state.meetings.meeting import Meeting
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.paper import Paper
from quorate_replication.state.quotas import Creators
from quorate_replication.state.removals import Removal
from quorate_replication.state.roll.freezes import Freeze
from quorate_replication.state.roll.signed import FrozenRollLog, SignedRoll
from quorate_replication.state.roll.signers import Signer

AUDIT_ROWS_PER_RECORD = 64
MAX_RECORD_BYTES = 4 << 20
STEP_BYTES = 32 << 10
"""`load_steps` yields after about this much. A voter's record has about 130 bytes."""

_LENGTH = Struct("<I")
"""The start of a frame: the length of its record."""

_RECORD_ORDER = {
    "header": 0,
    "clock": 1,
    "roster": 2,
    "creators": 3,
    "withdrawal": 4,
    "acts": 5,
    "draft": 6,
    "signer": 7,
    "voter": 8,
    "signed_roll": 9,
    "roll_row": 10,
    "freeze": 11,
    "retired_electorate": 12,
    "electorate": 13,
    "election": 14,
    "participation": 14,
    "late": 14,
    "former": 14,
    "replaced": 14,
    "answers": 14,
    "roll_call": 14,
    "profile": 14,
    "relay": 15,
    "meeting": 16,
    "meeting_part": 16,
    "forgotten": 17,
    "retention_s": 18,
    "store": 19,
    "store_chunk": 20,
    "store_part": 21,
    "restore": 22,
    "removal": 23,
    "election_set": 24,
    "document": 25,
}
"""The section of each kind of record. A stream never returns to an earlier section.

Kinds of one section may alternate: each election, for example, is followed by its own parts.
`roster` is the cluster configuration, `acts` are rows of the audit log, and `store` is the
officers' store.
"""
_SINGLE_RECORDS = {
    "clock",
    "roster",
    "creators",
    "signed_roll",
    "forgotten",
    "retention_s",
    "store",
}
"""The kinds that never appear twice in a row."""
_ROLL_RECORDS = ("voter", "signed_roll", "roll_row")
"""The kinds that make up a roll. They follow each electorate too, in the same order."""
_PART_ORDER = ("participation", "late", "former", "replaced", "answers", "roll_call", "profile")
"""The kinds that follow an election's own record, in their order."""
_PARTS = {kind: position for position, kind in enumerate(_PART_ORDER, 1)}
"""The position of each of those kinds, from 1. Position 0 is the election's own record."""
_OUTCOMES = frozenset(map(int, Outcome))


# ---------------------------------------------------------------------- loading records


class SnapshotLoader:
    """Loads the records before the footer. `state` is valid once the footer has been checked."""

    def __init__(self) -> None:
        self.state = Elections()

        # The roll or electorate, the election and the meeting that further records belong to.
        self._signed_roll: SignedRoll = self.state.signed
        self._election: Election | None = None
        self._meeting: Meeting | None = None

        # How far the stream has come, for checking its order.
        self._has_header = False
        self._section = 0  # see `_RECORD_ORDER`
        self._roll_section = 0  # likewise, within an electorate
        self._last_voter = ""
        self._last_election = ""
        self._last_draft = ""
        self._part = 0  # within an election; see `_PARTS`
        self._last_key = ""  # the last voter or answer within that part
        self._is_first_key = True  # whether that part has had no key yet

    def take(self, records: Sequence[pb.SnapshotRecord]) -> None:
        """Load consecutive records of one kind. Raises SnapshotError."""
        if records[0].HasField("voter") and self._has_header:
            self._check_order("voter")
            self._load_voters(records)
        else:
            for record in records:
                self._take(record)

    def _take(self, record: pb.SnapshotRecord) -> None:  # noqa: C901, PLR0912 - a dispatch table
        kind = record.WhichOneof("kind")
        is_header = kind == "header"
        expects_header = not self._has_header
        if is_header != expects_header:
            raise SnapshotError("snapshot: does not begin with its one header")
        if kind is None or kind == "footer":
            raise SnapshotError("snapshot: a record of an unknown kind")
        self._check_order(kind)

        match kind:
            case "header":
                self._load_header(record.header)
            case "clock" | "roster":
                self._load_clock_or_config(record)
            case "creators" | "withdrawal" | "removal" | "acts" | "draft":
                self._load_officers_record(record)
            case "signer" | "signed_roll" | "roll_row":
                self._load_roll_record(record)
            case "retired_electorate":
                self.state.electorates.retired[record.retired_electorate] = None
            case "electorate":
                self._signed_roll = _parse_or_refuse(self.state.electorates.load, record.electorate)
                self._roll_section = 0
                self._last_voter = ""
            case "freeze":
                self.state.freezes.begin(record.freeze.election_id, _load_freeze(record.freeze))
            case "relay":
                self.state.relays.load(record.relay)
            case "meeting" | "meeting_part":
                self._load_meeting_record(record)
            case "forgotten":
                self.state.forgetting.recorded = record.forgotten
            case "retention_s":
                self.state.retention_s = record.retention_s
            case "restore":
                self.state.restores += (Restore.load(record.restore),)
            case "election_set":
                self.state.sets.add(_parse_or_refuse(ElectionSet.load, record.election_set))
            case "document":
                self.state.documents.add(Document.load(record.document))
            case "store" | "store_chunk" | "store_part":
                self.state.office.load(record)
            case "election":
                self._load_election(record.election)
            case _:
                self._load_election_part(record)

    def _check_order(self, kind: str) -> None:
        """Raise SnapshotError unless a record of this kind may come next."""
        section = _RECORD_ORDER[kind]
        is_in_electorate = self._section == _RECORD_ORDER["electorate"]
        # An electorate is followed by the same kinds of record as the cluster's roll, whose
        # sections are earlier. So their order is tracked apart, for each electorate anew.
        if is_in_electorate and kind in _ROLL_RECORDS:
            previous_section = self._roll_section
            self._roll_section = section
        else:
            previous_section = self._section
            self._section = section

        is_repeated = section == previous_section and kind in _SINGLE_RECORDS
        if section < previous_section or is_repeated:
            raise SnapshotError(f"snapshot: a {kind} record is out of order")

    def _load_header(self, header: pb.SnapshotHeader) -> None:
        if header.version > SNAPSHOT_VERSION:
            raise SnapshotError(
                f"snapshot: version {header.version} is newer than this program's "
                f"{SNAPSHOT_VERSION}; update it"
            )
        if header.version == 0:
            raise SnapshotError("snapshot: the header has no version")
        self._has_header = True

    def _load_clock_or_config(self, record: pb.SnapshotRecord) -> None:
        if record.HasField("roster"):
            self.state.cluster_config = _parse_or_refuse(
                cluster_config.decode_config, record.roster
            )
            return
        clock = record.clock
        readings = {reading.member: reading.clock_us for reading in clock.readings}
        self.state.clock = ClusterClock(tuple(clock.members), readings, clock.cluster_us)

    def _load_officers_record(self, record: pb.SnapshotRecord) -> None:
        """Load the groups of creators, a withdrawal, a removal, a draft, or audit log rows."""
        if record.HasField("creators"):
            creators = record.creators
            self.state.creators = Creators(
                tuple(creators.groups), tuple(creators.request_ids), creators.officers_alone
            )
        elif record.HasField("withdrawal"):
            self._load_withdrawal(record.withdrawal)
        elif record.HasField("removal"):
            self.state.removals.add(Removal.load(record.removal))
        elif record.HasField("draft"):
            draft = record.draft
            _check_ascending(self._last_draft, [draft.name])
            self._last_draft = draft.name
            _parse_or_refuse(parse_definition, draft.definition)
            self.state.drafts[draft.name] = draft.definition
        else:
            for entry in record.acts.acts:
                self.state.audit_log.add(entry.row, entry.id, entry.chain)

    def _load_withdrawal(self, record: pb.WithdrawalState) -> None:
        # The log may hold rejected ballots for the election; see `StateStore.remove_election`.
        self.state.forgetting.residue += 1
        self.state.withdrawals.add(
            Withdrawal(
                request_id=record.request_id,
                name=record.name,
                reason=record.reason,
                creator=record.creator,
                creation_id=record.creation_id,
                annulled=record.annulled,
            )
        )

    def _load_voters(self, records: Sequence[pb.SnapshotRecord]) -> None:
        """Load voters in bulk, because there may be a million."""
        voters = [record.voter for record in records]
        if max(voter.weight for voter in voters) > limits.MAX_WEIGHT:
            raise SnapshotError("snapshot: a weight that no voter can have")
        outcomes = set[int]()
        for voter in voters:
            for answer in voter.answers[:]:
                outcomes.add(answer.outcome)
        if not outcomes <= _OUTCOMES:
            raise SnapshotError("snapshot: an unknown outcome")
        names = [voter.name for voter in voters]
        _check_ascending(self._last_voter, names)
        self._last_voter = names[-1]

        for record, voter, name in zip(records, voters, names, strict=True):
            # The roll stores each record's bytes, which must be those that `pack` would give.
            record.DiscardUnknownFields()
            if voter.number and not voter.erased:
                self._signed_roll.voters.index(voter.number, name, registered=voter.registered)
        packed = [record.SerializeToString() for record in records]
        self._signed_roll.roll.load(names, voters, packed)

    def _load_roll_record(self, record: pb.SnapshotRecord) -> None:
        """Load a signer, or a part of the log of the signed roll or of an electorate."""
        signed_roll = self._signed_roll
        if record.HasField("signer"):
            outcome = signed_roll.signers.enter(Signer.from_message(record.signer))
            if outcome is not Outcome.ACCEPTED:
                raise SnapshotError("snapshot: a certificate that no officer signs with")
        elif record.HasField("signed_roll"):
            head = record.signed_roll
            signed_roll.log.begin(head.cluster, head.seq, head.before)
        else:
            _parse_or_refuse(signed_roll.load_row, record.roll_row)

    def _load_meeting_record(self, record: pb.SnapshotRecord) -> None:
        """Load a meeting or a part of it. An opened vote gives its election the entitled set."""
        meetings = self.state.meetings
        if record.HasField("meeting"):
            last_name = "" if self._meeting is None else self._meeting.name
            _check_ascending(last_name, [record.meeting.name])
            self._meeting = _parse_or_refuse(meetings.load, record.meeting)
            return

        if self._meeting is None:
            raise SnapshotError("snapshot: a part of no meeting")
        _parse_or_refuse(partial(meetings.load_part, self._meeting), record.meeting_part)
        election = self.state.elections.get(record.meeting_part.vote.name)
        if election is not None:
            attach(self.state, election)

    def _load_election(self, record: pb.ElectionState) -> None:
        _check_ascending(self._last_election, [record.name])
        self._last_election = record.name
        self._part = 0
        self._last_key = ""
        self._election = Election(
            name=record.name,
            creator=record.creator,
            request_id=record.request_id,
            box=_load_box(record),
            end_us=record.end_us,
            born_closed=record.born_closed,
            extensions={extension.request_id: extension.end_us for extension in record.extensions},
            late_extensions=tuple(record.late_extensions),
            annulled_because=record.annulled_because,
            creator_since=record.creator_since,
            eligible=_load_eligible(record.eligible) if record.HasField("eligible") else None,
            electorate_id=record.electorate,
            access=Access.load(record.access),
            corrections=_parse_or_refuse(Corrections.load, record.corrections),
            deletion=_load_deletion(record.deletion) if record.HasField("deletion") else None,
            paper=Paper.load(record.paper) if record.HasField("paper") else None,
            entered=record.entered,
            restore=Restore.load(record.restore) if record.HasField("restore") else None,
            hold=_parse_or_refuse(Hold, record.hold),
            reached_us=record.reached_us,
            annulled_result=record.annulled_result,
        )
        self.state.add_election(self._election)

    def _load_election_part(self, record: pb.SnapshotRecord) -> None:
        """Load one of the records that follow an election's own."""
        election = self._begin_part(record)
        if record.HasField("participation"):
            self._load_participation(election, record.participation)
        elif record.HasField("late"):
            for voter in record.late.voters:
                election.late[self._next_key(voter.voter_name)] = tuple(voter.request_ids)
        elif record.HasField("former"):
            self._load_former_voters(election.eligible, record.former)
        else:
            self._load_contest_part(election.box, record)

    def _load_former_voters(self, eligible: Eligible | None, chunk: pb.FormerChunk) -> None:
        if eligible is None or eligible.final is not None:
            raise SnapshotError("snapshot: former voters of an election that keeps none")
        for voter in chunk.voters:
            eligible.former[self._next_key(voter.voter_name)] = voter.weight

    def _load_participation(self, election: Election, chunk: pb.ParticipationChunk) -> None:
        participants = chunk.participants[:]
        if not participants:
            return
        names = [participant.voter_name for participant in participants]
        _check_ascending(self._last_key, names)
        self._last_key = names[-1]

        if election.box.is_sealed:
            # Sealed ballots take the most memory, so the names reuse the roll's string objects.
            names = self.state.roll_of(election.electorate_id).roll.names.shared(names)
        request_ids = [participant.request_id for participant in participants]
        election.participation.extend(names, request_ids)

    def _load_contest_part(self, box: BallotBox, record: pb.SnapshotRecord) -> None:
        """Load replaced requests, voters' answers, a roll call, or a part of a profile."""
        profile_index = record.profile.question  # 0 for the other kinds
        if not isinstance(box, ContestBox) or profile_index >= len(box.profiles):
            raise SnapshotError("snapshot: answers to no question")

        if record.HasField("replaced"):
            for voter in record.replaced.voters:
                box.replaced[self._next_key(voter.voter_name)] = tuple(voter.request_ids)
        elif record.HasField("answers"):
            self._load_answers(box.answers, record.answers)
        elif record.HasField("roll_call"):
            self._load_answers(box.roll_call, record.roll_call)
        else:
            for entry in record.profile.entries:
                answer = self._next_key(entry.packed.decode("latin-1"), may_be_blank=True)
                box.profiles[profile_index][answer] = entry.weight

    def _load_answers(self, answers: SortedMap[bytes], chunk: pb.AnswerChunk) -> None:
        for voter in chunk.voters:
            name = self._next_key(voter.voter_name)
            without_name = pb.AnswerState(packed=voter.packed, weight=voter.weight)
            answers[name] = without_name.SerializeToString(deterministic=True)

    def _begin_part(self, record: pb.SnapshotRecord) -> Election:
        """Check the order of an election's parts. Return the election that a record belongs to."""
        # The profiles come last, and each counts as a part of its own. Despite its name,
        # `profile.question` is the profile's index. It reads as 0 in the other kinds of record.
        kind = str(record.WhichOneof("kind"))
        part = _PARTS[kind] + record.profile.question
        if self._election is None or part < self._part:
            raise SnapshotError("snapshot: participation that follows no election")
        if part > self._part:
            self._part = part
            self._last_key = ""
            self._is_first_key = True
        return self._election

    def _next_key(self, key: str, *, may_be_blank: bool = False) -> str:
        """Return a key, after checking that it follows the last one of its part.

        With `may_be_blank`, the first key may be empty, as a blank answer is.
        """
        is_leading_blank = may_be_blank and self._is_first_key and not key
        if key <= self._last_key and not is_leading_blank:
            raise _unsorted_error(key)
        self._last_key = key
        self._is_first_key = False
        return key


def _check_ascending(last_name: str, names: Iterable[str]) -> None:
    """Raise SnapshotError unless the names ascend without repeats, and follow `last_name`."""
    for name in names:
        if name <= last_name:
            raise _unsorted_error(name)
        last_name = name


def _unsorted_error(name: str) -> SnapshotError:
    return SnapshotError(f"snapshot: {name!r} is not in sorted order")


def _load_box(record: pb.ElectionState) -> BallotBox:
    if record.HasField("sealed"):
        return _parse_or_refuse(SealedBox.load, record.sealed)
    if record.HasField("contest"):
        return _parse_or_refuse(ContestBox.load, record.contest)
    return SimpleBox(pack_ballot_paper(record.groups, record.choices), list(record.tally))


def _load_freeze(record: pb.FreezeState) -> Freeze:
    head = Head(record.roll.count, record.roll.root)
    return Freeze(head, dict.fromkeys(record.added), record.reissued)


def _load_eligible(record: pb.EligibleState) -> Eligible:
    headcount = Headcount(record.voters, record.weight)
    return Eligible(final=headcount) if record.final else Eligible(surplus=headcount)


def _load_deletion(record: pb.DeletionState) -> Deletion:
    return Deletion(
        at_us=record.at_us,
        ballots=record.ballots,
        result=record.result,
        unopened=record.unopened,
        copies=record.copies,
        withheld_ballots=record.withheld_ballots,
        withheld_weight=record.withheld_weight,
        missing_weight=record.missing_weight,
        disputed_marks=record.disputed_marks if record.HasField("disputed_marks") else None,
    )


_Raw = TypeVar("_Raw")
_Parsed = TypeVar("_Parsed")


def _parse_or_refuse(parse: Callable[[_Raw], _Parsed], raw: _Raw) -> _Parsed:
    """Return `parse(raw)`. Its ValueError means a damaged snapshot, and becomes a SnapshotError."""
    try:
        return parse(raw)
    except ValueError as error:
        raise SnapshotError(f"snapshot: {error}") from None


# ---------------------------------------------------------------------- whole streams


def dump(state: Elections | FrozenElections) -> Iterator[bytes]:
    """Yield the state as it is at the call, one frame at a time.

    A live state is frozen first, and that view is freed in short steps at the end.
    """
    if isinstance(state, Elections):
        return _dump_and_dismantle(state.freeze())
    return _dump(state)


def digest(state: Elections | FrozenElections) -> bytes:
    """Return the SHA-256 of the whole state: equal on every replica at the same index."""
    frozen = state.freeze() if isinstance(state, Elections) else state
    sha = sha256()
    for frame in _frames_of(frozen):
        sha.update(frame)
    return sha.digest()


def load(chunks: Iterable[bytes]) -> Elections:
    """Rebuild the state from the chunks of a stream, however it was cut into chunks.

    Raises:
        SnapshotError: the stream is damaged, incomplete or of a newer version.
    """
    steps = load_steps(chunks)
    while True:
        try:
            next(steps)
        except StopIteration as end:  # it carries the generator's return value
            state: Elections = end.value
            return state


def load_steps(chunks: Iterable[bytes]) -> Generator[None, None, Elections]:
    """Do what `load` does, but yield after each short step, so that it can be a background job."""
    loader = SnapshotLoader()
    sha = sha256()
    record_count = 0
    footer = None
    for frames in _split_into_frames(chunks):
        records = _decode_frames(frames, record_count)
        for kind, group in groupby(records, methodcaller("WhichOneof", "kind")):
            same_kind = list(group)
            if footer is not None or (kind == "footer" and len(same_kind) > 1):
                raise SnapshotError("snapshot: bytes after the footer")
            if kind == "footer":
                footer = same_kind[0].footer
                frames.pop()  # the count and the digest cover everything but the footer
            else:
                loader.take(same_kind)
        sha.update(b"".join(frames))
        record_count += len(frames)
        yield

    is_whole = (
        footer is not None and footer.records == record_count and footer.digest == sha.digest()
    )
    if record_count == 0 or not is_whole:
        raise SnapshotError("snapshot: damaged or cut off (the digest does not match)")
    return loader.state


def _decode_frames(frames: Sequence[bytes], first_number: int) -> list[pb.SnapshotRecord]:
    """Return the records in some frames. `first_number` is the first one's place in the stream."""
    records = list[pb.SnapshotRecord]()
    for number, frame in enumerate(frames, first_number):
        try:
            records.append(pb.SnapshotRecord.FromString(frame[_LENGTH.size :]))
        except DecodeError:
            raise SnapshotError(f"snapshot: record {number} does not decode") from None
    return records


def _split_into_frames(chunks: Iterable[bytes]) -> Iterator[list[bytes]]:
    """Yield a stream's frames in lists of about `STEP_BYTES`."""
    unfinished = b""  # the start of a frame that the next chunk continues
    frames = list[bytes]()
    step_bytes = 0
    for chunk in chunks:
        data = unfinished + chunk
        offset = 0
        while offset + _LENGTH.size <= len(data):
            (record_length,) = _LENGTH.unpack_from(data, offset)
            frame_length = _LENGTH.size + record_length
            if frame_length > MAX_RECORD_BYTES:
                raise SnapshotError("snapshot: a record is longer than the limit")
            frame_end = offset + frame_length
            if frame_end > len(data):
                break
            frames.append(data[offset:frame_end])
            offset = frame_end

            step_bytes += frame_length
            if step_bytes >= STEP_BYTES:
                yield frames
                frames = list[bytes]()
                step_bytes = 0
        unfinished = data[offset:]
    yield frames
    if unfinished:
        raise SnapshotError("snapshot: cut off in the middle of a record")


# ---------------------------------------------------------------------- writing records


def _dump(frozen: FrozenElections) -> Iterator[bytes]:
    sha = sha256()
    record_count = 0
    for frame in _frames_of(frozen):
        sha.update(frame)
        record_count += 1
        yield frame
    footer = pb.SnapshotFooter(records=record_count, digest=sha.digest())
    yield _frame(pb.SnapshotRecord(footer=footer))


def _dump_and_dismantle(frozen: FrozenElections) -> Iterator[bytes]:
    yield from _dump(frozen)
    for _ in frozen.dismantle():
        pass


def _frame(record: pb.SnapshotRecord) -> bytes:
    return _prefix_length(record.SerializeToString(deterministic=True))


def _prefix_length(serialized_record: bytes) -> bytes:
    return _LENGTH.pack(len(serialized_record)) + serialized_record


def _frames_of(frozen: FrozenElections) -> Iterator[bytes]:
    """Yield every frame before the footer, in the order of `_RECORD_ORDER`.

    Records with only default values are left out, so a state that uses no newer feature has the
    bytes that an older node would write.
    """
    version = _version_for(frozen.cluster_config)
    yield _frame(pb.SnapshotRecord(header=pb.SnapshotHeader(version=version)))
    yield _frame(pb.SnapshotRecord(clock=_clock_record(frozen.clock)))
    if frozen.cluster_config is not None:
        yield _frame(pb.SnapshotRecord(roster=frozen.cluster_config.encode()))
    yield from _officers_frames(frozen)
    yield from _roll_frames(frozen)

    for _, election in frozen.elections.in_order():
        yield from _election_frames(election)
    for relay in frozen.relays:
        yield _frame(pb.SnapshotRecord(relay=relay.save()))
    for meeting in frozen.meetings:
        yield from map(_frame, meeting.records())

    if frozen.forgotten_by_commands:
        yield _frame(pb.SnapshotRecord(forgotten=frozen.forgotten_by_commands))
    if frozen.retention_s:
        yield _frame(pb.SnapshotRecord(retention_s=frozen.retention_s))
    yield from map(_frame, frozen.office.records())
    yield from _closing_frames(frozen)


def _closing_frames(frozen: FrozenElections) -> Iterator[bytes]:
    """Yield the restores, the removals, the sets and the documents."""
    for restore in frozen.restores:
        yield _frame(pb.SnapshotRecord(restore=restore.save()))
    for removal in frozen.removals:
        yield _frame(pb.SnapshotRecord(removal=removal.save()))
    for election_set in frozen.sets:
        yield _frame(pb.SnapshotRecord(election_set=election_set.save()))
    for document in frozen.documents:
        yield _frame(pb.SnapshotRecord(document=document.save()))


def _election_frames(election: Election) -> Iterator[bytes]:
    yield _frame(pb.SnapshotRecord(election=_election_record(election)))
    size = election.box.participants_per_record
    for ballots in batched(election.participation.in_order(), size):
        yield _frame(_participation_record(ballots))
    for late_requests in batched(election.late.in_order(), PARTICIPANTS_PER_RECORD):
        yield _frame(pb.SnapshotRecord(late=late_chunk(late_requests)))
    if election.eligible is not None:
        for former in batched(election.eligible.former.in_order(), PARTICIPANTS_PER_RECORD):
            voters = (pb.FormerVoter(voter_name=name, weight=weight) for name, weight in former)
            yield _frame(pb.SnapshotRecord(former=pb.FormerChunk(voters=voters)))
    yield from map(_frame, election.box.extra_records())


def _officers_frames(frozen: FrozenElections) -> Iterator[bytes]:
    """Yield the groups of creators, the withdrawals, the audit log and the drafts."""
    if frozen.creators != Creators():
        yield _frame(pb.SnapshotRecord(creators=pb.CreatorsState(**asdict(frozen.creators))))
    for withdrawal in frozen.withdrawals:
        yield _frame(pb.SnapshotRecord(withdrawal=pb.WithdrawalState(**withdrawal._asdict())))
    for entries in batched(iter(frozen.audit_log), AUDIT_ROWS_PER_RECORD):
        rows = (pb.ActState(id=entry.id, row=entry.row, chain=entry.chain) for entry in entries)
        yield _frame(pb.SnapshotRecord(acts=pb.ActChunk(acts=rows)))
    for name, definition in frozen.drafts.in_order():
        yield _frame(pb.SnapshotRecord(draft=pb.DraftState(name=name, definition=definition)))


def _roll_frames(frozen: FrozenElections) -> Iterator[bytes]:
    """Yield the signers, the cluster's roll with its freezes, and the electorates."""
    for signer in frozen.signers:
        yield _frame(pb.SnapshotRecord(signer=pb.SignerState(**signer._asdict())))
    yield from _voter_frames(frozen.voters, frozen.roll_log)
    for election_id, freeze in frozen.freezes:
        head = pb.HeadState(count=freeze.roll.count, root=freeze.roll.root)
        saved = pb.FreezeState(
            election_id=election_id, roll=head, added=freeze.added, reissued=freeze.reissued
        )
        yield _frame(pb.SnapshotRecord(freeze=saved))
    for electorate_id in frozen.retired_electorates:
        yield _frame(pb.SnapshotRecord(retired_electorate=electorate_id))
    for electorate in frozen.electorates:
        yield _frame(pb.SnapshotRecord(electorate=electorate.head))
        yield from _voter_frames(electorate.voters, electorate.log)


def _voter_frames(voters: SortedView[bytes], log: FrozenRollLog) -> Iterator[bytes]:
    for _, packed in voters.in_order():  # voters are stored as snapshot records
        yield _prefix_length(packed)
    if log.length:
        head = pb.SignedRollState(cluster=log.cluster, seq=log.seq, before=log.before)
        yield _frame(pb.SnapshotRecord(signed_roll=head))
        for row in log.rows:
            yield _frame(pb.SnapshotRecord(roll_row=row))


def _version_for(config: ClusterConfig | None) -> int:
    """Return the snapshot version that every node of the cluster can read.

    Snapshot versions are numbered apart from data formats. Formats 6 and 7 share version 7.
    """
    if config is None:
        return 3
    if config.format < DataFormat.V4:
        return 4
    if config.format < DataFormat.V5:
        return 5
    if config.format < DataFormat.V6:
        return 6
    if config.format < DataFormat.V8:
        return 7
    if config.format < DataFormat.V9:
        return 8
    if config.format < DataFormat.V10:
        return 9
    return SNAPSHOT_VERSION


def _clock_record(clock: ClusterClock) -> pb.ClockState:
    readings = [
        pb.ClockReading(member=member, clock_us=clock.readings[member])
        for member in clock.members
        if member in clock.readings
    ]
    return pb.ClockState(cluster_us=clock.now_us, members=clock.members, readings=readings)


def _election_record(election: Election) -> pb.ElectionState:
    record = pb.ElectionState(
        name=election.name,
        creator=election.creator,
        request_id=election.request_id,
        end_us=election.end_us,
        born_closed=election.born_closed,
        extensions=[
            pb.Extension(request_id=request_id, end_us=end_us)
            for request_id, end_us in election.extensions.items()  # in log order
        ],
        late_extensions=election.late_extensions,
        annulled_because=election.annulled_because,
        creator_since=election.creator_since,
        electorate=election.electorate_id,
        access=election.access.save(),
        corrections=election.corrections.save(),
        paper=None if election.paper is None else election.paper.save(),
        entered=election.entered,
        restore=None if election.restore is None else election.restore.save(),
        hold=election.hold,
        reached_us=election.reached_us,
        annulled_result=election.annulled_result,
    )
    election.box.save(record)
    if election.eligible is not None:
        record.eligible.CopyFrom(_eligible_record(election.eligible))
    if election.deletion is not None:
        record.deletion.CopyFrom(pb.DeletionState(**election.deletion._asdict()))
    return record


def _eligible_record(eligible: Eligible) -> pb.EligibleState:
    voters, weight = eligible.surplus if eligible.final is None else eligible.final
    return pb.EligibleState(final=eligible.final is not None, voters=voters, weight=weight)


def _participation_record(ballots: Iterable[tuple[str, bytes]]) -> pb.SnapshotRecord:
    participants = (
        pb.Participant(voter_name=name, request_id=request_id) for name, request_id in ballots
    )
    return pb.SnapshotRecord(participation=pb.ParticipationChunk(participants=participants))
