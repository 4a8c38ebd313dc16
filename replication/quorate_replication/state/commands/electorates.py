"""Commands on electorates: the registrar's batches, and binding one at an announcement.

An electorate is the list of voters of one election or meeting; see `state/electorates.py`. An
entry's kind is member, member with their own keys, guest or voting card. A latecomer is an entry
added after the announcement. A board is the public list of a sealed election's ballots.

`check_batch` and `put_batch` also take the batches of the cluster's own roll. Besides the rules in
`roll/signed.py`, an electorate has these:

Rule 1: an entry's kind never changes, and keys that only its member knows are never replaced.
Rule 2: an announced election takes only latecomers, up to its limit, and new keys. In a sealed
election, a latecomer must have the weight of an existing class.
Rule 3: an entry keeps its keys while a ballot depends on them: until the close, or the board.
Rule 4: a meeting's electorate follows the member list, and a `Change` brings a removed entry back.
But it takes only additions and new keys while a secret vote has no board.
Rule 5: nothing changes after the end. While a restore holds an election, officers can still repeat
the corrections that were lost.
Rule 6: only a meeting has guests, whose weight is 1. No entry gets the key of a mark for paper.
"""

from collections.abc import Sequence

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.electorate import GUEST, ID_BYTES
from quorate_proto.signing.roll import Act, Add, Change, Reissue
from quorate_record.action_types import DropElectorate
from quorate_record.election_sets import MAX_PARTS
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
    return [state.elections[name] for name in names if name in state.elections]


def awaits_board(election: Election) -> bool:
    """Return whether a board is still to be built from an election's ballots and its roll."""
    if election.annulled_because or election.deletion is not None:
        return False
    return holds(election, SealedBox) and election.box.ballots is None


def can_change(state: StateStore, electorate: Electorate, reading_us: int = 0) -> bool:
    """Return whether an electorate's election or meeting is unannounced, or not over."""
    if not electorate.name:
        return electorate.id not in state.electorates.retired
    meeting = state.meetings.get(electorate.name)
    if meeting is not None:
        return meeting.stage is not Stage.ENDED
    election = state.elections[electorate.name]
    return election.accepts_at(state.clock.now_us, reading_us) or state.may_reopen(election)


def find_code(state: StateStore, lookup: bytes) -> tuple[Electorate, Voter] | None:
    """Return the electorate that has a code's lookup key, and the entry.

    A member's lasting code serves many elections, so it may be in several electorates. Then the
    newest that is not over is returned, or the newest of all if all are over.
    """
    matches = list(state.electorates.with_code(lookup))
    for electorate, entry in matches:
        if can_change(state, electorate):
            return electorate, entry
    return matches[0] if matches else None


class _Rules:
    """The `ChangeRules` of an electorate. One instance judges the changes of one batch."""

    def __init__(self, state: StateStore, electorate: Electorate) -> None:
        elections = elections_of(state, electorate)
        self._election = elections[0] if elections and not electorate.is_meeting else None
        """The announced election; None for a meeting, and before the announcement."""
        self._unfinished = [
            election
            for election in elections
            if awaits_board(election) or not state.is_over(election) or state.may_reopen(election)
        ]
        """The elections whose ballots still depend on the entries' keys (rule 3)."""
        self._is_frozen = self._election is not None or any(map(awaits_board, elections))
        """Whether it takes only additions and new keys (rules 2 and 4)."""

        # Only a meeting has voting cards, but an unannounced electorate may still go to a meeting.
        self._allowed_kinds = list(KINDS)
        if self._election is None:
            self._allowed_kinds.append(card_group(electorate.id))
        if electorate.is_meeting:
            self._allowed_kinds.append(GUEST)

        self._papers = [election.paper for election in elections if election.paper is not None]
        self._latecomers = 0  # in this batch so far

    def check(self, change: Act, voter: Voter | None, _: int, /) -> Outcome:
        if isinstance(change, Add | Reissue) and self._has_key_of_mark(change):  # rule 6
            return Outcome.KEY_TAKEN
        if isinstance(change, Add | Change) and change.group == GUEST and change.weight != 1:
            return Outcome.WEIGHT_INVALID
        if isinstance(change, Add):
            return self._check_addition(change)

        if voter is None:
            return Outcome.NUMBER_UNKNOWN
        if isinstance(change, Reissue):
            has_cast = any(_has_ballot(election, voter) for election in self._unfinished)
            return Outcome.HAS_CAST if has_cast else Outcome.ACCEPTED
        if self._is_frozen:
            return Outcome.ROLL_FROZEN
        changes_kind = isinstance(change, Change) and change.group != voter.group
        return Outcome.GROUP_INVALID if changes_kind else Outcome.ACCEPTED

    def _has_key_of_mark(self, change: Add | Reissue) -> bool:
        return any(
            change.ballot_key in paper.keys or change.login_key in paper.keys
            for paper in self._papers
        )

    def _check_addition(self, change: Add) -> Outcome:
        if change.group not in self._allowed_kinds:
            return Outcome.GROUP_INVALID
        election = self._election
        if election is None:
            return Outcome.ACCEPTED

        # The election is announced, so this is a latecomer (rule 2).
        if holds(election, SealedBox) and change.weight not in election.box.terms.class_weights:
            return Outcome.WEIGHT_INVALID
        self._latecomers += 1
        if election.corrections.added + self._latecomers > election.corrections.may_add:
            return Outcome.TOO_MANY_LATECOMERS
        return Outcome.ACCEPTED


def _has_ballot(election: Election, entry: Voter) -> bool:
    """Return whether a ballot depends on an entry's keys.

    A paper's ballot has the key of its mark instead. While a sealed election is open, a ballot with
    a bad signature is ignored, because the voter's own can still replace it.
    """
    if entry.number in election.marks:
        return False
    ballot = election.participation.get(entry.name)
    if ballot is None:
        return False
    if holds(election, SealedBox) and not election.box.closed:
        return is_signed_by_voter(election.box.e, entry.ballot_key, ballot)
    return True


def check_batch(state: StateStore, batch: pb.PutRollBatch, reading_us: int) -> Verdict:
    """Validate a batch of the roll or of an electorate, without applying it."""
    if not batch.electorate:
        return state.signed.check(batch, state.signed.rules)

    electorate = state.electorates.get_or_empty(batch.electorate)
    if electorate.log.has_batch(batch.seq, batch.acts):  # a repeat, even after the end
        return Verdict(Outcome.ACCEPTED)
    if len(batch.electorate) != ID_BYTES or len(batch.details) > len(batch.acts):
        return Verdict(Outcome.MALFORMED)
    if not all(map(details.is_well_formed, batch.details)):
        return Verdict(Outcome.MALFORMED)
    if not can_change(state, electorate, reading_us):
        return Verdict(Outcome.ELECTION_OVER)
    if state.signed.log.cluster not in (b"", batch.cluster):
        return Verdict(Outcome.CLUSTER_DIFFERS)

    verdict = electorate.check(batch, _Rules(state, electorate))
    if not verdict.acts:  # rejected
        return verdict
    reason = _why_full(state, batch)
    return Verdict(Outcome.ROLL_FULL, reason=reason) if reason else verdict


def _why_full(state: StateStore, batch: pb.PutRollBatch) -> str:
    """Return which limit on all electorates a batch would exceed, or ""."""
    electorates = list(state.electorates)
    is_new = state.electorates.get(batch.electorate) is None
    waiting = [electorate for electorate in electorates if not electorate.name]
    max_waiting = _max_waiting(state)
    if is_new and len(waiting) >= max_waiting:
        return (
            f"{max_waiting} elections are prepared but not announced, which is the limit; "
            "announce or discard one"
        )

    entries = sum(len(electorate.roll) for electorate in electorates) + len(batch.names)
    size = sum(electorate.log.size_bytes for electorate in electorates) + sum(map(len, batch.acts))
    if entries > limits.MAX_ENTRIES or size > limits.MAX_ROLL_LOG_BYTES:
        return (
            f"all elections and meetings together can list {limits.MAX_ENTRIES:,} voters; delete "
            "the ballots of finished elections, which frees their lists"
        )
    return ""


def _max_waiting(state: StateStore) -> int:
    """Return the limit on unannounced electorates. All of a set's are written at once."""
    config = state.cluster_config
    has_sets = config is not None and config.format >= DataFormat.V9
    return limits.MAX_WAITING_ELECTORATES + (MAX_PARTS if has_sets else 0)


def put_batch(state: StateStore, command: pb.PutRollBatch, batch: pb.Batch) -> Outcome:
    """Validate and apply a batch of the roll or of an electorate."""
    if command.electorate and batch.version < DataFormat.V6:
        return Outcome.MALFORMED
    verdict = check_batch(state, command, batch.clock_us)
    if not verdict.acts:  # rejected, or a repeat
        return verdict.outcome

    if not command.electorate:
        state.signed.apply(command, verdict)
        for change in verdict.acts:
            state.signed.rules.record(change)
        return Outcome.ACCEPTED

    electorate = state.electorates.get_or_empty(command.electorate)
    state.electorates.add(electorate)
    electorate.apply(command, verdict)

    # A batch brings details only for the entries to which it gives keys.
    keyed_numbers = {change.number for change in verdict.acts if isinstance(change, Add | Reissue)}
    new_details = [entry for entry in command.details if entry.number in keyed_numbers]
    details.store(electorate.voters, new_details)

    _note_order(electorate, verdict.acts)
    _count_corrections(state, electorate, verdict.acts)
    return Outcome.ACCEPTED


def _note_order(electorate: Electorate, changes: Sequence[Act]) -> None:
    """Keep `Electorate.is_sorted` up to date."""
    for change in changes:
        adds_voter = isinstance(change, Add) and change.group in KINDS
        if not adds_voter or change.number <= electorate.last_added:
            electorate.is_sorted = False
        electorate.last_added = change.number


def _count_corrections(state: StateStore, electorate: Electorate, changes: Sequence[Act]) -> None:
    """Count a batch's latecomers and new keys in the election that is open.

    A meeting's vote has no latecomers, because its opening has fixed who may vote.
    """
    for election in elections_of(state, electorate):
        if state.is_over(election) and not state.may_reopen(election):
            continue
        corrections = state.mutable(election).corrections
        for change in changes:
            if isinstance(change, Add) and not electorate.is_meeting:
                corrections.added += 1
            elif isinstance(change, Reissue):
                entry = electorate.voters.sealed_voter(change.number)
                if entry is not None and entry.group in KINDS:
                    corrections.rekeyed += 1


def find_unannounced(state: StateStore, electorate_id: bytes, head: Head) -> Electorate | None:
    """Return the electorate with this id and head, if an election can be announced with it."""
    electorate = state.electorates.get(electorate_id)
    if electorate is None or electorate.name or electorate.log.head != head:
        return None
    return electorate


def drop(state: StateStore, action: DropElectorate, *_: object) -> Outcome:
    """Drop an electorate for which nothing is announced. An unknown id is accepted too."""
    is_of_set = state.sets.of_electorate(action.electorate_id) is not None
    if is_of_set or not state.electorates.is_free(action.electorate_id):
        return Outcome.ACT_REFUSED
    state.drop_electorate(action.electorate_id)
    return Outcome.ACCEPTED
