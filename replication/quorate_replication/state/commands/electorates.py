"""Commands on electorates: the registrar's batches, and binding one at an announcement.

Besides the rules of the signed roll:

Rule 1: an entry's kind never changes, and keys that only its member knows are never replaced.
Rule 2: an announced election takes only latecomers, up to its limit, and new keys. In a sealed one
a latecomer has a weight that others have too.
Rule 3: an entry keeps its keys while a ballot depends on them: until the close, or the board.
Rule 4: a meeting's electorate follows the member list, and a `change` brings a struck entry back.
But it takes only additions and new keys while a secret vote has no board.
Rule 5: nothing changes after the end.
Rule 6: only a meeting has guests, whose weight is 1. No entry gets the key of a mark for paper.
"""

from collections.abc import Sequence

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import GUEST, ID_BYTES
from quorate_proto.signing.roll import Act, Add, Change, Reissue
from quorate_record.action_types import DropElectorate
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import card_group
from quorate_replication.state import limits
from quorate_replication.state.ballot_box.sealed import SealedBox, is_signed_by_voter
from quorate_replication.state.election import Election, holds
from quorate_replication.state.electorates import KINDS, Electorate
from quorate_replication.state.meetings.meeting import Stage
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll import details
from quorate_replication.state.roll.signed import Verdict
from quorate_replication.state.roll.voters import Voter
from quorate_replication.state.store import StateStore


def elections_of(state: StateStore, electorate: Electorate) -> list[Election]:
    """Return the election of an electorate, or the opened votes of its meeting."""
    meeting = state.meetings.get(electorate.name)
    names = [electorate.name] if meeting is None else [vote.name for vote in meeting.votes]
    return list(filter(None, map(state.elections.get, names)))


def awaits_board(election: Election) -> bool:
    """Return whether a board is still to be built from an election's ballots and its roll."""
    is_sealed = holds(election, SealedBox) and election.box.ballots is None
    return is_sealed and not election.annulled_because and election.deletion is None


def can_change(state: StateStore, electorate: Electorate, reading_us: int = 0) -> bool:
    """Return whether an electorate's election or meeting is unannounced, or not over."""
    if not electorate.name:
        return electorate.id not in state.electorates.retired
    if (meeting := state.meetings.get(electorate.name)) is not None:
        return meeting.stage is not Stage.ENDED
    return state.elections[electorate.name].accepts_at(state.clock.now_us, reading_us)


def find_code(state: StateStore, lookup: bytes) -> tuple[Electorate, Voter] | None:
    """Return the electorate that has a code's lookup key, and the entry.

    A lasting code may be in several. The newest that is not over comes first, then the newest.
    """
    found = state.electorates.with_code(lookup)
    return min(found, key=lambda each: not can_change(state, each[0]), default=None)


class _Rules:
    """Judges the changes of one batch, in their order."""

    def __init__(self, state: StateStore, electorate: Electorate) -> None:
        elections = elections_of(state, electorate)
        self._election = elections[0] if elections and not electorate.is_meeting else None
        self._running = [
            each for each in elections if awaits_board(each) or not state.is_over(each)
        ]
        self._is_frozen = self._election is not None or any(map(awaits_board, elections))
        self._kinds: tuple[str, ...] = (
            KINDS if self._election else (*KINDS, card_group(electorate.id))
        )
        if electorate.is_meeting:
            self._kinds += (GUEST,)
        self._mark_keys = [each.paper.keys for each in elections if each.paper is not None]
        self._added = 0

    def check(self, change: Act, voter: Voter | None, _: int, /) -> Outcome:
        if isinstance(change, Add | Reissue) and any(
            change.ballot_key in keys or change.login_key in keys for keys in self._mark_keys
        ):
            return Outcome.KEY_TAKEN
        if isinstance(change, Add | Change) and change.group == GUEST and change.weight != 1:
            return Outcome.WEIGHT_INVALID
        if isinstance(change, Add):
            return self._check_addition(change)
        if voter is None:
            return Outcome.NUMBER_UNKNOWN
        if isinstance(change, Reissue):
            has_cast = any(_has_ballot(each, voter) for each in self._running)
            return Outcome.HAS_CAST if has_cast else Outcome.ACCEPTED
        if self._is_frozen:
            return Outcome.ROLL_FROZEN
        changes_kind = isinstance(change, Change) and change.group != voter.group
        return Outcome.GROUP_INVALID if changes_kind else Outcome.ACCEPTED

    def _check_addition(self, change: Add) -> Outcome:
        if change.group not in self._kinds:
            return Outcome.GROUP_INVALID
        if (election := self._election) is None:
            return Outcome.ACCEPTED
        if holds(election, SealedBox) and all(
            each.weight != change.weight for each in election.box.terms.classes
        ):
            return Outcome.WEIGHT_INVALID
        self._added += 1
        fits = election.corrections.added + self._added <= election.corrections.may_add
        return Outcome.ACCEPTED if fits else Outcome.TOO_MANY_LATECOMERS


def _has_ballot(election: Election, entry: Voter) -> bool:
    """Return whether an entry's keys have a ballot. A forged one gives way until the close."""
    if entry.number in election.marks:
        return False
    cast = election.participation.get(entry.name)
    if cast is not None and holds(election, SealedBox) and not election.box.closed:
        return is_signed_by_voter(election.box.e, entry.ballot_key, cast)
    return cast is not None


def check_batch(state: StateStore, batch: pb.PutRollBatch, reading_us: int) -> Verdict:
    """Validate a batch of the roll or of an electorate, without applying it."""
    if not batch.electorate:
        return state.signed.check(batch, state.signed.rules)
    electorate = state.electorates.get_or_empty(batch.electorate)
    if electorate.log.has_batch(batch.seq, batch.acts):
        return Verdict(Outcome.ACCEPTED)
    is_sane = len(batch.electorate) == ID_BYTES and len(batch.details) <= len(batch.acts)
    if not is_sane or not all(map(details.is_well_formed, batch.details)):
        return Verdict(Outcome.MALFORMED)
    if not can_change(state, electorate, reading_us):
        return Verdict(Outcome.ELECTION_OVER)
    if state.signed.log.cluster not in (b"", batch.cluster):
        return Verdict(Outcome.CLUSTER_DIFFERS)
    verdict = electorate.check(batch, _Rules(state, electorate))
    if verdict.acts and (reason := _why_full(state, batch)):
        return Verdict(Outcome.ROLL_FULL, reason=reason)
    return verdict


def _why_full(state: StateStore, batch: pb.PutRollBatch) -> str:
    known = list(state.electorates)
    is_new = state.electorates.get(batch.electorate) is None
    if is_new and sum(not each.name for each in known) >= limits.MAX_WAITING_ELECTORATES:
        return (
            f"{limits.MAX_WAITING_ELECTORATES} elections are prepared but not announced, which is "
            "the limit; announce or discard one"
        )
    entries = sum(len(each.roll) for each in known) + len(batch.names)
    size = sum(each.log.size_bytes for each in known) + sum(map(len, batch.acts))
    if entries > limits.MAX_ENTRIES or size > limits.MAX_ROLL_LOG_BYTES:
        return (
            f"all elections and meetings together can list {limits.MAX_ENTRIES:,} voters; delete "
            "the ballots of finished elections, which frees their lists"
        )
    return ""


def put_batch(state: StateStore, command: pb.PutRollBatch, batch: pb.Batch) -> Outcome:
    """Validate and apply a batch of the roll or of an electorate."""
    if command.electorate and batch.version < DataFormat.V6:
        return Outcome.MALFORMED
    verdict = check_batch(state, command, batch.clock_us)
    if not verdict.acts:
        return verdict.outcome
    if not command.electorate:
        state.signed.apply(command, verdict)
        for change in verdict.acts:
            state.signed.rules.record(change)
        return Outcome.ACCEPTED
    electorate = state.electorates.get_or_empty(command.electorate)
    state.electorates.add(electorate)
    electorate.apply(command, verdict)
    keyed = {each.number for each in verdict.acts if isinstance(each, Add | Reissue)}
    details.store(electorate.voters, (each for each in command.details if each.number in keyed))
    _note_order(electorate, verdict.acts)
    _count_corrections(state, electorate, verdict.acts)
    return Outcome.ACCEPTED


def _note_order(electorate: Electorate, changes: Sequence[Act]) -> None:
    for change in changes:
        is_person = isinstance(change, Add) and change.group in KINDS
        electorate.is_sorted &= is_person and change.number > electorate.last_added
        electorate.last_added = change.number


def _count_corrections(state: StateStore, electorate: Electorate, changes: Sequence[Act]) -> None:
    """Count a batch in the open election. Nobody is added to a meeting's vote."""
    for election in elections_of(state, electorate):
        if state.is_over(election):
            continue
        counts = state.mutable(election).corrections
        for change in changes:
            entry = electorate.voters.sealed_voter(change.number)
            counts.added += isinstance(change, Add) and not electorate.is_meeting
            counts.rekeyed += isinstance(change, Reissue) and bool(entry and entry.group in KINDS)


def unannounced(state: StateStore, electorate_id: bytes, head: Head) -> Electorate | None:
    """Return the electorate with this id and head, if an election can be announced with it."""
    electorate = state.electorates.get(electorate_id)
    is_free = electorate is not None and not electorate.name
    return electorate if electorate and is_free and electorate.log.head == head else None


def drop(state: StateStore, action: DropElectorate, *_: object) -> Outcome:
    """Drop an electorate that nothing is announced with. An unknown one is empty already."""
    if not state.electorates.is_free(action.electorate_id):
        return Outcome.ACT_REFUSED
    state.drop_electorate(action.electorate_id)
    return Outcome.ACCEPTED
