"""Snapshots: the whole state as a stream of bytes, and back. Equal states give equal bytes.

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
from functools import partial, reduce
from hashlib import sha256
from itertools import chain, groupby
from operator import attrgetter, lt, methodcaller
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
from quorate_replication.state.ballot_box.sealed import (
    SealedBox,
)
from quorate_replication.state.ballot_box.simple import SimpleBox, pack_ballot_paper
from quorate_replication.state.clock import ClusterClock
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.meetings import attach
from quorate_replication.state.election import Corrections, Deletion, Election, Eligible, Restore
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
from quorate_replication.state.roll.signed import Freeze, FrozenRollLog, SignedRoll, Signer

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
}
_ONCE = {"clock", "roster", "creators", "signed_roll", "forgotten", "retention_s", "store"}
_OF_A_ROLL = ("voter", "signed_roll", "roll_row")
"""These follow each electorate too, in the same order."""


class SnapshotLoader:
    """Loads the records before the footer. `state` is valid once the footer has been checked."""

    def __init__(self) -> None:
        self.state = Elections()
        self._signed: SignedRoll = self.state.signed
        self._roll_section = 0  # within an electorate
        self._election: Election | None = None
        self._meeting: Meeting | None = None
        self._section = 0
        self._has_header = False
        self._last_voter = self._last_election = self._last_draft = ""
        self._part = 0
        self._last_key = ""
        self._fresh = True

    def take(self, records: Sequence[pb.SnapshotRecord]) -> None:
        """Load consecutive records of one kind. Raises SnapshotError."""
        if records[0].HasField("voter") and self._has_header:
            self._check_order("voter")
            self._voters(records)
        else:
            for record in records:
                self._take(record)

    def _take(self, record: pb.SnapshotRecord) -> None:  # noqa: C901, PLR0912 - a dispatch table
        kind = record.WhichOneof("kind")
        if (kind == "header") is self._has_header:
            raise SnapshotError("snapshot: does not begin with its one header")
        if kind is None or kind == "footer":
            raise SnapshotError("snapshot: a record of an unknown kind")
        self._check_order(kind)
        match kind:
            case "header":
                self._header(record.header)
            case "clock" | "roster":
                self._members(record)
            case "creators" | "withdrawal" | "acts" | "draft":
                self._admin_record(record)
            case "signer" | "signed_roll" | "roll_row":
                self._roll(record)
            case "retired_electorate":
                self.state.electorates.retired[record.retired_electorate] = None
            case "electorate":
                self._signed = _parsed(self.state.electorates.load, record.electorate)
                self._roll_section = 0
                self._last_voter = ""
            case "freeze":
                self.state.freezes.begin(record.freeze.election_id, _freeze(record.freeze))
            case "relay":
                self.state.relays.load(record.relay)
            case "meeting" | "meeting_part":
                self._meeting_record(record)
            case "forgotten":
                self.state.forgetting.recorded = record.forgotten
            case "retention_s":
                self.state.retention_s = record.retention_s
            case "restore":
                self.state.restores += (Restore.load(record.restore),)
            case "store" | "store_chunk" | "store_part":
                self.state.office.load(record)
            case "election":
                self._begin_election(record.election)
            case _:
                self._election_part(record)

    def _check_order(self, kind: str) -> None:
        section = _RECORD_ORDER[kind]
        last = self._section
        if kind in _OF_A_ROLL and last == _RECORD_ORDER["electorate"]:
            last = self._roll_section
            self._roll_section = section
        else:
            self._section = section
        if section < last or (section == last and kind in _ONCE):
            raise SnapshotError(f"snapshot: a {kind} record is out of order")

    def _header(self, header: pb.SnapshotHeader) -> None:
        if header.version > SNAPSHOT_VERSION:
            raise SnapshotError(
                f"snapshot: version {header.version} is newer than this program's "
                f"{SNAPSHOT_VERSION}; update it"
            )
        if header.version == 0:
            raise SnapshotError("snapshot: the header has no version")
        self._has_header = True

    def _members(self, record: pb.SnapshotRecord) -> None:
        """Load the cluster clock or the cluster configuration."""
        if record.HasField("roster"):
            self.state.cluster_config = _parsed(cluster_config.decode_config, record.roster)
            return
        clock = record.clock
        readings = {reading.member: reading.clock_us for reading in clock.readings}
        self.state.clock = ClusterClock(tuple(clock.members), readings, clock.cluster_us)

    def _admin_record(self, work: pb.SnapshotRecord) -> None:
        if work.HasField("creators"):
            creators = work.creators
            self.state.creators = Creators(
                tuple(creators.groups), tuple(creators.request_ids), creators.officers_alone
            )
        elif work.HasField("withdrawal"):
            self._withdrawal(work.withdrawal)
        elif work.HasField("draft"):
            self._last_draft = _next(self._last_draft, work.draft.name)
            _parsed(parse_definition, work.draft.definition)
            self.state.drafts[work.draft.name] = work.draft.definition
        for act in work.acts.acts:
            self.state.audit_log.add(act.row, act.id, act.chain)

    def _withdrawal(self, record: pb.WithdrawalState) -> None:
        self.state.forgetting.residue += 1  # as when it was applied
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

    def _voters(self, records: Sequence[pb.SnapshotRecord]) -> None:
        """Load voters in bulk, because there may be a million."""
        voters = [record.voter for record in records]
        if max(map(attrgetter("weight"), voters)) > limits.MAX_WEIGHT:
            raise SnapshotError("snapshot: a weight that no voter can have")
        if not {answer.outcome for voter in voters for answer in voter.answers[:]} <= _OUTCOMES:
            raise SnapshotError("snapshot: an unknown outcome")
        names = [voter.name for voter in voters]
        self._last_voter = _last(self._last_voter, names)
        for record, voter, name in zip(records, voters, names, strict=True):
            record.DiscardUnknownFields()
            if voter.number and not voter.erased:
                self._signed.voters.index(voter.number, name, registered=voter.registered)
        self._signed.roll.load(names, voters, [record.SerializeToString() for record in records])

    def _roll(self, record: pb.SnapshotRecord) -> None:
        """Load a signer, or a part of the log of the signed roll or of an electorate."""
        signed = self._signed
        if record.HasField("signer"):
            signer = record.signer
            entered = Signer(signer.certificate, signer.key, tuple(signer.roles))
            if signed.signers.enter(entered) is not Outcome.ACCEPTED:
                raise SnapshotError("snapshot: a certificate that no officer signs with")
        elif record.HasField("signed_roll"):
            begins = record.signed_roll
            signed.log.begin(begins.cluster, begins.seq, begins.before)
        else:
            _parsed(signed.load_row, record.roll_row)

    def _meeting_record(self, record: pb.SnapshotRecord) -> None:
        """Load a meeting or a part of it. An opened vote gives its election the entitled set."""
        meetings = self.state.meetings
        last = self._meeting
        if record.HasField("meeting"):
            _next("" if last is None else last.name, record.meeting.name)
            self._meeting = _parsed(meetings.load, record.meeting)
            return
        if last is None:
            raise SnapshotError("snapshot: a part of no meeting")
        _parsed(partial(meetings.load_part, last), record.meeting_part)
        if (election := self.state.elections.get(record.meeting_part.vote.name)) is not None:
            attach(self.state, election)

    def _begin_election(self, record: pb.ElectionState) -> None:
        self._last_election = _next(self._last_election, record.name)
        self._part = 0
        self._last_key = ""
        self._election = Election(
            name=record.name,
            creator=record.creator,
            request_id=record.request_id,
            box=_box(record),
            end_us=record.end_us,
            born_closed=record.born_closed,
            extensions={known.request_id: known.end_us for known in record.extensions},
            late_extensions=tuple(record.late_extensions),
            annulled_because=record.annulled_because,
            creator_since=record.creator_since,
            eligible=_eligible(record.eligible) if record.HasField("eligible") else None,
            electorate_id=record.electorate,
            access=Access.load(record.access),
            corrections=_parsed(Corrections.load, record.corrections),
            deletion=_deletion(record.deletion) if record.HasField("deletion") else None,
            paper=Paper.load(record.paper) if record.HasField("paper") else None,
            entered=record.entered,
            restore=Restore.load(record.restore) if record.HasField("restore") else None,
            reached_us=record.reached_us,
        )
        self.state.add_election(self._election)

    def _election_part(self, record: pb.SnapshotRecord) -> None:
        election = self._election_of(record)
        if record.HasField("former"):
            self._former_voters(election.eligible, record.former)
        else:
            self._ballots(election, record)

    def _former_voters(self, eligible: Eligible | None, chunk: pb.FormerChunk) -> None:
        if eligible is None or eligible.final is not None:
            raise SnapshotError("snapshot: former voters of an election that keeps none")
        for voter in chunk.voters:
            eligible.former[self._next_key(voter.voter_name)] = voter.weight

    def _ballots(self, election: Election, record: pb.SnapshotRecord) -> None:
        """Load participants, late requests or answers, and check their order."""
        if voted := record.participation.participants[:]:
            names = [each.voter_name for each in voted]
            self._last_key = _last(self._last_key, names)
            if election.box.is_sealed:  # saves memory where it is scarcest
                names = self.state.roll_of(election.electorate_id).roll.names.shared(names)
            election.participation.extend(names, [each.request_id for each in voted])
        for voter in record.late.voters:
            election.late[self._next_key(voter.voter_name)] = tuple(voter.request_ids)
        contest = election.box
        question = record.profile.question
        if self._part < _PARTS["replaced"]:
            return
        if not isinstance(contest, ContestBox) or question >= len(contest.profiles):
            raise SnapshotError("snapshot: answers to no question")
        for voter in record.replaced.voters:
            contest.replaced[self._next_key(voter.voter_name)] = tuple(voter.request_ids)
        answers = contest.roll_call if record.HasField("roll_call") else contest.answers
        for answer in (*record.answers.voters, *record.roll_call.voters):
            name = self._next_key(answer.voter_name)
            kept = pb.AnswerState(packed=answer.packed, weight=answer.weight)
            answers[name] = kept.SerializeToString(deterministic=True)
        for entry in record.profile.entries:
            packed = self._next_key(entry.packed.decode("latin-1"), blank=True)
            contest.profiles[question][packed] = entry.weight

    def _election_of(self, record: pb.SnapshotRecord) -> Election:
        """Return the election that a record belongs to, and check the order of its parts."""
        part = _PARTS[str(record.WhichOneof("kind"))] + record.profile.question
        if self._election is None or part < self._part:
            raise SnapshotError("snapshot: participation that follows no election")
        if part > self._part:
            self._part = part
            self._last_key = ""
            self._fresh = True
        return self._election

    def _next_key(self, key: str, *, blank: bool = False) -> str:
        """Return a key that comes after the last one; only the first may be blank."""
        if key <= self._last_key and not (blank and self._fresh and not key):
            _next(self._last_key, key)  # raises
        self._last_key = key
        self._fresh = False
        return key


_PART_ORDER = ("participation", "late", "former", "replaced", "answers", "roll_call", "profile")
_PARTS = {kind: place for place, kind in enumerate(_PART_ORDER, 1)}
_OUTCOMES = frozenset(map(int, Outcome))


def _next(last: str, name: str) -> str:
    if name <= last:
        raise SnapshotError(f"snapshot: {name!r} is not in sorted order")
    return name


def _last(last: str, names: Sequence[str]) -> str:
    """Return the last of the names, after checking that they ascend."""
    return names[-1] if all(map(lt, (last, *names), names)) else reduce(_next, names, last)


def _box(record: pb.ElectionState) -> BallotBox:
    if record.HasField("sealed"):
        return _parsed(SealedBox.load, record.sealed)
    if record.HasField("contest"):
        return _parsed(ContestBox.load, record.contest)
    return SimpleBox(pack_ballot_paper(record.groups, record.choices), list(record.tally))


def _freeze(record: pb.FreezeState) -> Freeze:
    head = Head(record.roll.count, record.roll.root)
    return Freeze(head, dict.fromkeys(record.added), record.reissued)


def _eligible(record: pb.EligibleState) -> Eligible:
    heads = Headcount(record.voters, record.weight)
    return Eligible(final=heads) if record.final else Eligible(surplus=heads)


def _deletion(record: pb.DeletionState) -> Deletion:
    return Deletion(
        record.at_us,
        record.ballots,
        record.result,
        record.unopened,
        record.copies,
        record.withheld_ballots,
        record.withheld_weight,
        record.missing_weight,
        record.disputed_marks if record.HasField("disputed_marks") else None,
    )


_Raw = TypeVar("_Raw")
_Parsed = TypeVar("_Parsed")


def _parsed(parse: Callable[[_Raw], _Parsed], raw: _Raw) -> _Parsed:
    """Return `parse(raw)`, whose ValueError means a damaged snapshot."""
    try:
        return parse(raw)
    except ValueError as error:
        raise SnapshotError(f"snapshot: {error}") from None


ACTS_PER_RECORD = 64

MAX_RECORD_BYTES = 4 << 20
STEP_BYTES = 32 << 10
"""`load_steps` yields after about this much. A voter's record has about 130 bytes."""

_LENGTH = Struct("<I")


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
        except StopIteration as end:
            state: Elections = end.value
            return state


def load_steps(chunks: Iterable[bytes]) -> Generator[None, None, Elections]:
    """Do what `load` does in short steps, as a background job."""
    rebuilder = SnapshotLoader()
    sha = sha256()
    records = 0
    footer = None
    for frames in _steps(chunks):
        some = list[pb.SnapshotRecord]()
        try:
            some.extend(pb.SnapshotRecord.FromString(frame[_LENGTH.size :]) for frame in frames)
        except DecodeError:
            raise SnapshotError(f"snapshot: record {records + len(some)} does not decode") from None
        for kind, group in groupby(some, methodcaller("WhichOneof", "kind")):
            run = list(group)
            if footer is not None or (kind == "footer" and len(run) > 1):
                raise SnapshotError("snapshot: bytes after the footer")
            if kind == "footer":
                footer = run[0].footer
                frames.pop()
            else:
                rebuilder.take(run)
        sha.update(b"".join(frames))
        records += len(frames)
        yield
    if records == 0 or footer is None or footer.records != records or footer.digest != sha.digest():
        raise SnapshotError("snapshot: damaged or cut off (the digest does not match)")
    return rebuilder.state


def _dump(frozen: FrozenElections) -> Iterator[bytes]:
    sha = sha256()
    records = 0
    for frame in _frames_of(frozen):
        sha.update(frame)
        records += 1
        yield frame
    footer = pb.SnapshotFooter(records=records, digest=sha.digest())
    yield _frame(pb.SnapshotRecord(footer=footer))


def _dump_and_dismantle(frozen: FrozenElections) -> Iterator[bytes]:
    yield from _dump(frozen)
    for _ in frozen.dismantle():
        pass


def _frame(record: pb.SnapshotRecord) -> bytes:
    return _framed(record.SerializeToString(deterministic=True))


def _framed(content: bytes) -> bytes:
    return _LENGTH.pack(len(content)) + content


def _steps(chunks: Iterable[bytes]) -> Iterator[list[bytes]]:
    """Yield a stream's frames in lists of about `STEP_BYTES`."""
    rest = b""
    frames = list[bytes]()
    room = STEP_BYTES
    head = _LENGTH.size
    length_at = _LENGTH.unpack_from
    for chunk in chunks:
        data = rest + chunk
        offset = 0
        size = len(rest) + len(chunk)
        while size - offset >= head:
            length = head + length_at(data, offset)[0]
            if length > MAX_RECORD_BYTES:
                raise SnapshotError("snapshot: a record is longer than the limit")
            if size - offset < length:
                break
            frames.append(data[offset : offset + length])
            offset = offset + length
            room = room - length
            if room <= 0:
                yield frames
                frames = list[bytes]()
                room = STEP_BYTES
        rest = data[offset:]
    yield frames
    if rest:
        raise SnapshotError("snapshot: cut off in the middle of a record")


def _frames_of(frozen: FrozenElections) -> Iterator[bytes]:
    version = _version_for(frozen.cluster_config)
    yield _frame(pb.SnapshotRecord(header=pb.SnapshotHeader(version=version)))
    yield _frame(pb.SnapshotRecord(clock=_clock_record(frozen.clock)))
    if frozen.cluster_config is not None:
        yield _frame(pb.SnapshotRecord(roster=frozen.cluster_config.encode()))
    if frozen.creators != Creators():
        yield _frame(pb.SnapshotRecord(creators=pb.CreatorsState(**asdict(frozen.creators))))
    for withdrawal in frozen.withdrawals:
        record = pb.WithdrawalState(**withdrawal._asdict())
        yield _frame(pb.SnapshotRecord(withdrawal=record))
    yield from _acts_frames(frozen)
    yield from _roll_frames(frozen)
    for _, election in frozen.elections.in_order():
        yield from _election_frames(election)
    for relay in frozen.relays:
        yield _frame(pb.SnapshotRecord(relay=relay.save()))
    yield from map(_frame, chain.from_iterable(map(Meeting.records, frozen.meetings)))
    if frozen.forgotten_by_commands:
        yield _frame(pb.SnapshotRecord(forgotten=frozen.forgotten_by_commands))
    if frozen.retention_s:
        yield _frame(pb.SnapshotRecord(retention_s=frozen.retention_s))
    yield from map(_frame, frozen.office.records())
    for restore in frozen.restores:
        yield _frame(pb.SnapshotRecord(restore=restore.save()))


def _election_frames(election: Election) -> Iterator[bytes]:
    yield _frame(pb.SnapshotRecord(election=_election_record(election)))
    size = election.box.participants_per_record
    for some in batched(election.participation.in_order(), size):
        yield _frame(_participation_record(some))
    for latecomers in batched(election.late.in_order(), PARTICIPANTS_PER_RECORD):
        yield _frame(pb.SnapshotRecord(late=late_chunk(latecomers)))
    if election.eligible is not None:
        for former in batched(election.eligible.former.in_order(), PARTICIPANTS_PER_RECORD):
            voters = (pb.FormerVoter(voter_name=name, weight=most) for name, most in former)
            yield _frame(pb.SnapshotRecord(former=pb.FormerChunk(voters=voters)))
    yield from map(_frame, election.box.extra_records())


def _acts_frames(frozen: FrozenElections) -> Iterator[bytes]:
    for some in batched(iter(frozen.audit_log), ACTS_PER_RECORD):
        acts = (pb.ActState(id=each.id, row=each.row, chain=each.chain) for each in some)
        yield _frame(pb.SnapshotRecord(acts=pb.ActChunk(acts=acts)))
    for name, definition in frozen.drafts.in_order():
        yield _frame(pb.SnapshotRecord(draft=pb.DraftState(name=name, definition=definition)))


def _roll_frames(frozen: FrozenElections) -> Iterator[bytes]:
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
        yield _framed(packed)
    if log.length:
        begins = pb.SignedRollState(cluster=log.cluster, seq=log.seq, before=log.before)
        yield _frame(pb.SnapshotRecord(signed_roll=begins))
        for row in log.rows:
            yield _frame(pb.SnapshotRecord(roll_row=row))


def _version_for(config: ClusterConfig | None) -> int:
    """Return the snapshot version that every member can read."""
    if config is None:
        return 3
    if config.format < DataFormat.V4:
        return 4
    if config.format < DataFormat.V5:
        return 5
    if config.format < DataFormat.V6:
        return 6
    return 7 if config.format < DataFormat.V8 else SNAPSHOT_VERSION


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
            pb.Extension(request_id=known, end_us=end)
            for known, end in election.extensions.items()  # in log order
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
        reached_us=election.reached_us,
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
    participants = (pb.Participant(voter_name=name, request_id=known) for name, known in ballots)
    return pb.SnapshotRecord(participation=pb.ParticipationChunk(participants=participants))
