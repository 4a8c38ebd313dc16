"""The state machine: `apply` takes a batch and returns an outcome for each command.

This file moves the clock, closes the elections that are over, and passes each command to its
handler. Most handlers are in `commands/`. The data that they change is in `store.py`.

An officer's request is either a signed action (the command `act`) or an unsigned call, such as
registering a voter. Both leave a row in the audit log; see `commands/audit_rows.py`.
"""

from google.protobuf.message import DecodeError

from quorate_common.data_format import DataFormat
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import to_base64
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.state import limits
from quorate_replication.state.ballot_box import BoxSummary
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.commands import (
    annulments,
    audit_rows,
    deletion,
    electorates,
    meetings,
    office_store,
    restored,
    restores,
    sealed_audit,
)
from quorate_replication.state.commands.officers import apply_action
from quorate_replication.state.commands.sealed_ballots import cast_sealed
from quorate_replication.state.commands.sealed_counting import attest, close_sealed, put_step
from quorate_replication.state.commands.voting import (
    cast_ballot,
    create_election,
    extend,
    withdraw,
)
from quorate_replication.state.election import Election, holds
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.details import put_details
from quorate_replication.state.roll.signers import Signer
from quorate_replication.state.store import FrozenElections, StateStore

__all__ = ["Elections", "FrozenElections", "decode_batch"]

DIGEST_BYTES = 32
SIGNER_BYTES = 16
"""The length of an officer's id: the start of their certificate's SHA-256."""
_NO_SUCH_VOTER = frozenset((Outcome.INVALID_TOKEN, Outcome.VOTER_NOT_FOUND))
"""The outcomes of a command that names an unknown voter, who may be one that was erased."""


def decode_batch(entry: bytes) -> pb.Batch | None:
    """Return the batch in a log entry, or None if it does not decode."""
    try:
        return pb.Batch.FromString(entry)
    except DecodeError:
        return None


class Elections(StateStore):
    """The replicated state machine: the whole state, and the only way to change it."""

    def apply(self, batch: pb.Batch) -> list[Outcome]:
        """Apply a batch; return one outcome for each of its commands, in order."""
        self.cast.clear()  # it lists the sealed ballots of one batch only

        # The batch's clock reading may end elections. That happens before any of its commands.
        self.clock.observe(batch.proposer, batch.clock_us)
        self._close_due()
        self.forgetting.settle()
        self.office.expire_uploads(self.clock.now_us)
        counts_eligible = batch.version >= DataFormat.V5
        self.eligible.settle(may_start=counts_eligible)

        outcomes = list[Outcome]()
        for command in batch.commands:
            if command.HasField("cast_ballot"):  # first, because nearly all commands are ballots
                outcomes.append(self._cast_ballot(command.cast_ballot, batch))
            elif command.HasField("check_in"):
                outcomes.append(self._check_in(command.check_in, batch))
            elif command.WhichOneof("kind") in office_store.COMMANDS:
                outcomes.append(office_store.apply(self, command, batch))
            else:
                outcomes.append(self._apply_command(command, batch))
                self.eligible.settle(may_start=counts_eligible)
                if not command.HasField("cast_sealed"):
                    self.version = object()  # tells caches that they are out of date

        # A command for an unknown voter may have brought an erased name back into the log, so this
        # node must clean its disk again.
        if self.roll.erased and not _NO_SUCH_VOTER.isdisjoint(outcomes):
            self.forgetting.residue += 1
        return outcomes

    def set_cluster_config(self, config: ClusterConfig) -> None:
        """Apply a new cluster configuration. Its voting members drive the cluster clock."""
        self.cluster_config = config
        self.version = object()
        if config.format >= DataFormat.V10:
            restores.store_holds(self)
        self.clock.set_members(config.voters)
        self._close_due()

    def summary_of(self, election: Election) -> BoxSummary:
        """Return what queries show of a ballot box. Counts are hidden until there is a result."""
        summary = election.box.summary(election.name, election.end_us)
        if holds(election, SealedBox) and election.box.outcome:
            # Only the audit log says whether an officer has published a sealed outcome.
            history = sealed_audit.history_of(self, election.box)
            return summary._replace(published=bool(history.outcome))
        has_result = self.is_closed(election) and not election.annulled_because
        return summary if has_result else summary._replace(counts=())

    def _close_due(self) -> None:
        """Close the elections that are over by the cluster clock, and log that.

        An election that a voter created needs no such step: its end time alone closes it.
        """
        for election in self.due_to_close():
            if self.await_paper(election):
                continue
            if holds(election, SealedBox):
                close_sealed(self, election)
            elif holds(election, ContestBox):
                self.close_contest(election, self.clock.now_us)
                chain = audit_rows.chain_of(self, election.name)
                audit_rows.log_event(self, "close", {"name": election.name}, chain=chain)

    def _apply_command(self, command: pb.Command, batch: pb.Batch) -> Outcome:
        """Apply a command, and log it if it is an officer's unsigned call."""
        is_unsigned_call = command.WhichOneof("kind") in audit_rows.UNSIGNED_COMMANDS
        # The audit log came with format 4. `by` is the calling officer's id. It is empty in a lab
        # cluster, where clients have no certificates.
        leaves_row = is_unsigned_call and bool(command.by) and batch.version >= DataFormat.V4
        if not leaves_row:
            return self._dispatch(command, batch)

        can_name_officer = audit_rows.can_name_officer(command.officer, batch.version)
        if len(command.by) != SIGNER_BYTES or not can_name_officer:
            return Outcome.MALFORMED
        is_repeat = self.audit_log.has_id(audit_rows.row_id(command))
        if not is_repeat and not self.audit_log.has_room(signed=False):
            return Outcome.LOG_FULL

        # The row's chain (see `audit_log.py`) depends on the election, which the command may
        # remove. So it is looked up first.
        chain = audit_rows.chain_of_call(self, command)
        outcome = self._dispatch(command, batch)
        if outcome.is_acceptance and not is_repeat:
            audit_rows.log_unsigned_call(self, command, batch.clock_us, chain)
        return outcome

    def _dispatch(self, command: pb.Command, batch: pb.Batch) -> Outcome:
        """Pass a command to its handler."""
        match command.WhichOneof("kind"):
            case "register_voter" | "unregister_voter":
                return self._change_roll(command, batch)
            case "create_election":
                return self._create_election(command.create_election, batch)
            case "extend_election":
                return self._extend_election(command.extend_election, batch)
            case "withdraw_election":
                return self._withdraw_election(command.withdraw_election, batch)
            case "set_creators":
                return self._set_creators(command.set_creators, batch)
            case "set_members":
                return self._set_members(command.set_members, batch)
            case _ if batch.version >= DataFormat.V4:
                return self._dispatch_since_format_4(command, batch)
            case _:
                return Outcome.MALFORMED  # as an older node would answer

    def _dispatch_since_format_4(self, command: pb.Command, batch: pb.Batch) -> Outcome:  # noqa: C901, PLR0911, PLR0912 - a dispatch table
        """Pass a command that came with format 4 or later to its handler."""
        match command.WhichOneof("kind"):
            case "cast_sealed":
                return cast_sealed(self, command.cast_sealed, batch)
            case "attest":
                return attest(self, command.attest)
            case "put_step":
                return put_step(self, command.put_step)
            case "put_note":
                return sealed_audit.put_note(self, command.put_note, batch.clock_us)
            case "act":
                return apply_action(self, command.act, batch)
            case "record_result":
                return self._record_result(command.record_result, batch)
            case "enter_signer":
                return self.signed.signers.enter(Signer.from_message(command.enter_signer))
            case "put_roll_batch":
                return electorates.put_batch(self, command.put_roll_batch, batch)
            case "replace_keys":
                return self.signed.replace_keys(command.replace_keys)
            case "put_voter_details" if batch.version >= DataFormat.V5:
                return put_details(self.signed.voters, command.put_voter_details)
            case "expire_election" if batch.version >= DataFormat.V5:
                return deletion.expire(self, command.expire_election, batch.version)
            case "put_relay" if batch.version >= DataFormat.V5:
                return self.relays.put(command.put_relay)
            case "put_relay_file" if batch.version >= DataFormat.V5:
                return self.relays.put_file(command.put_relay_file)
            case "hold_election" if batch.version >= DataFormat.V6:
                return restored.hold(self, command.hold_election)
            case "note_restore" if batch.version >= DataFormat.V6:
                return restores.note(self, command.note_restore, batch.version)
            case _:
                return Outcome.MALFORMED

    def _set_members(self, command: pb.SetMembers, batch: pb.Batch) -> Outcome:
        """Set the members whose readings make the cluster clock."""
        members = tuple(sorted(set(command.members)))
        if not 0 < len(members) <= limits.MAX_MEMBERS or not all(map(limits.is_name, members)):
            return Outcome.MALFORMED
        if len(members) < len(command.members):  # one is listed twice
            return Outcome.MALFORMED
        if self.cluster_config is None:  # otherwise the cluster configuration decides
            self.clock.set_members(members)
            self.clock.observe(batch.proposer, batch.clock_us)
        return Outcome.ACCEPTED

    def _change_roll(self, command: pb.Command, batch: pb.Batch) -> Outcome:
        """Register or unregister a voter."""
        # The command has one of the two. The other reads as an empty message.
        register = command.register_voter
        unregister = command.unregister_voter
        if not _is_request_id(register.request_id or unregister.request_id):
            return Outcome.MALFORMED
        if command.HasField("unregister_voter"):
            return self.roll.unregister(unregister.request_id, unregister.name)
        return self.roll.register(
            register.request_id,
            register.name,
            register.group,
            register.public_key,
            compared=batch.version >= DataFormat.V2,
            track_returns=batch.version >= DataFormat.V4,
        )

    def _create_election(self, command: pb.CreateElection, batch: pb.Batch) -> Outcome:
        if not _is_request_id(command.request_id):
            return Outcome.MALFORMED
        return create_election(self, command, batch)

    def _extend_election(self, command: pb.ExtendElection, batch: pb.Batch) -> Outcome:
        """Move an election's end later, if the voter who asks has created it."""
        if not _is_request_id(command.request_id):
            return Outcome.MALFORMED
        election = self.elections.get(command.name)
        is_repeat = (
            election is not None
            and election.creator == command.bearer.voter_name
            and command.request_id in election.extensions
        )
        if is_repeat:
            return Outcome.ACCEPTED

        voter = self.login(command.bearer)
        if voter is None:
            return Outcome.INVALID_TOKEN
        if election is None:
            return Outcome.ELECTION_NOT_FOUND
        if election.annulled_because:
            return Outcome.ELECTION_ANNULLED
        # A name that has left the roll and returned may belong to another person now.
        is_creator = election.creator == voter.name and election.creator_since == voter.since
        if not is_creator or command.bearer.electorate:
            return Outcome.NOT_CREATOR
        return extend(self, election, command.request_id, command.end_us, batch)

    def _withdraw_election(self, command: pb.WithdrawElection, batch: pb.Batch) -> Outcome:
        if not _is_request_id(command.request_id):
            return Outcome.MALFORMED
        earlier = self.withdrawals.get(command.request_id)
        if earlier is not None:
            return earlier.outcome if earlier.name == command.name else Outcome.REQUEST_ID_REUSED
        outcome = withdraw(self, command.request_id, command.name, command.reason, batch)
        if outcome is Outcome.ANNULLED:
            annulments.keep_result(self, command.name, command.kept, batch.version)
        return outcome

    def _set_creators(self, command: pb.SetCreators, batch: pb.Batch) -> Outcome:
        """Set the groups that may create elections."""
        if not _is_request_id(command.request_id):
            return Outcome.MALFORMED
        # `at_first` asks for the change only if the groups were never set. It and `officers_alone`
        # came with format 4, and an older node ignores them.
        has_format_4 = batch.version >= DataFormat.V4
        was_set_before = bool(self.creators.request_ids)
        if has_format_4 and command.at_first and was_set_before:
            return Outcome.ACCEPTED

        groups = tuple(dict.fromkeys(command.groups))  # without repeats, in their order
        officers_alone = has_format_4 and command.officers_alone and not groups
        self.creators, outcome = self.creators.change(
            command.request_id, groups, officers_alone=officers_alone
        )
        return outcome

    def _record_result(self, command: pb.RecordResult, batch: pb.Batch) -> Outcome:
        """Commit the digest of the first result that a node reports, and compare later ones."""
        election = self.elections.get(command.name)
        if not holds(election, ContestBox):
            return Outcome.ELECTION_NOT_FOUND
        if election.annulled_because:
            return Outcome.ELECTION_ANNULLED
        if not election.box.closed or self.may_reopen(election):
            return Outcome.ELECTION_OPEN
        if len(command.digest) != DIGEST_BYTES:
            return Outcome.MALFORMED
        if election.box.result:
            is_same = election.box.result == command.digest
            return Outcome.ACCEPTED if is_same else Outcome.RESULT_DIFFERS

        self.record_result(election, command.digest)
        fields = {"hash": to_base64(command.digest), "name": election.name}
        chain = audit_rows.chain_of(self, election.name)
        audit_rows.log_event(self, "count", fields, batch.clock_us, chain=chain)
        return Outcome.ACCEPTED

    def _cast_ballot(self, command: pb.CastBallot, batch: pb.Batch) -> Outcome:
        if not _is_request_id(command.request_id):
            return Outcome.MALFORMED
        return cast_ballot(self, command, batch)

    def _check_in(self, command: pb.CheckIn, batch: pb.Batch) -> Outcome:
        if batch.version < DataFormat.V5 or not _is_request_id(command.request_id):
            return Outcome.MALFORMED
        return meetings.check_in(self, command, batch)


def _is_request_id(request_id: bytes) -> bool:
    return 0 < len(request_id) <= limits.MAX_REQUEST_ID_BYTES
