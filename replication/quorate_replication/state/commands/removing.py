"""Records the `Removal` of an election, a set or a meeting. Call these just before removing it."""

from hashlib import sha256

from quorate_common.data_format import DataFormat
from quorate_counting.ballot_digest import ballot_digest
from quorate_proto.internal import command_pb2 as pb
from quorate_replication.state.access import Access
from quorate_replication.state.election import Election
from quorate_replication.state.election_sets import ElectionSet
from quorate_replication.state.meetings.meeting import Meeting, Stage
from quorate_replication.state.removals import Removal, code_tags
from quorate_replication.state.store import StateStore


def record_election(state: StateStore, election: Election, reason: str, batch: pb.Batch) -> None:
    """Record an annulment. A meeting's vote needs none, since it stays on the agenda."""
    if batch.version < DataFormat.V9 or state.meetings.of_vote(election.name) is not None:
        return
    summary = election.box.summary(election.name, election.end_us)
    terms = summary.terms()
    election_set = state.sets.of_electorate(election.electorate_id)
    removal = Removal(
        name=election.name,
        title=terms.title,
        groups=tuple(terms.groups),
        at_us=max(state.clock.now_us, batch.clock_us, 0),
        identity=sha256(summary.definition).digest() if summary.definition else b"",
        electorate_id=election.electorate_id,
        read_token=_needed_token(election.access),
        code_tags=_tags_of(state, election.electorate_id),
        reason=reason,
        ballot=ballot_digest(terms.groups, terms.questions),
        announced_us=state.audit_log.time_of(election.request_id) if summary.definition else 0,
        part_of="" if election_set is None else election_set.name,
    )
    state.removals.add(removal)


def record_set(state: StateStore, election_set: ElectionSet, batch: pb.Batch) -> None:
    """Record a set whose parts are all removed. One that never had any needs no record."""
    electorate_ids = {part.electorate_id for part in election_set.terms.parts}
    parts = [removal for removal in state.removals if removal.electorate_id in electorate_ids]
    if not parts:
        return
    removal = Removal(
        name=election_set.name,
        title=election_set.terms.title,
        groups=tuple(sorted({group for part in parts for group in part.groups})),
        at_us=max(state.clock.now_us, batch.clock_us, 0),
        identity=election_set.terms.hash,
        electorate_id=b"",
        read_token=parts[0].read_token,
        code_tags=b"",  # the parts' removals recognise the codes
        reason=parts[-1].reason,
    )
    state.removals.add(removal)


def record_meeting(state: StateStore, meeting: Meeting, batch: pb.Batch) -> None:
    """Record a cancellation. A meeting that has ended did take place."""
    if batch.version < DataFormat.V9 or meeting.stage is Stage.ENDED:
        return
    removal = Removal(
        name=meeting.name,
        title=meeting.terms.title,
        groups=tuple(meeting.terms.groups),
        at_us=max(state.clock.now_us, batch.clock_us, 0),
        identity=meeting.terms.meeting_id,
        electorate_id=meeting.electorate_id,
        read_token=_needed_token(meeting.access),
        code_tags=_tags_of(state, meeting.electorate_id),
        is_meeting=True,
    )
    state.removals.add(removal)


def _needed_token(access: Access) -> bytes:
    return access.read_token if access.members_only else b""


def _tags_of(state: StateStore, electorate_id: bytes) -> bytes:
    electorate = state.electorates.get(electorate_id)
    if electorate is None:
        return b""
    return code_tags(electorate_id, electorate.roll.code_lookups())
