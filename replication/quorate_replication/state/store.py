"""The data of the state machine, and the queries on it. `machine.py` applies commands to it.

`StateStore` owns every part of the state. A change that touches several parts, such as adding or
annulling an election, is a method here, so that the indexes and counters stay in step.

The state is copy-on-write. `freeze` returns an immutable view almost at once, so that one thread
can write a snapshot while another applies batches. Every change of an election must therefore start
with `mutable`.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from quorate_proto.internal import command_pb2 as pb
from quorate_record.audit.actions import ActionAuditor
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.state.access import PUBLIC, Access
from quorate_replication.state.audit_log import AuditLog, FrozenAuditLog, Withdrawal, Withdrawals
from quorate_replication.state.ballot_box.contest import ContestBox, CountFacts
from quorate_replication.state.ballot_box.sealed import AcceptedBallot, SealedBox
from quorate_replication.state.clock import ClusterClock
from quorate_replication.state.collections import (
    DeadlineHeap,
    Page,
    SortedMap,
    SortedView,
    paginate,
)
from quorate_replication.state.documents import Document, Documents
from quorate_replication.state.election import Box_co, Deletion, Election, Hold, Restore, holds
from quorate_replication.state.election_sets import ElectionSet, ElectionSets
from quorate_replication.state.electorates import Electorates, FrozenElectorate
from quorate_replication.state.eligible import EligibleTracker
from quorate_replication.state.forgetting import Forgetting
from quorate_replication.state.meetings.meeting import Meeting, Meetings, Stage
from quorate_replication.state.office_store import FrozenOfficeStore, OfficeStore
from quorate_replication.state.quotas import Creators, Quotas
from quorate_replication.state.register import Register
from quorate_replication.state.relays import Relay, Relays
from quorate_replication.state.removals import Removal, Removals
from quorate_replication.state.roll.freezes import Freeze, FreezeRules, Freezes
from quorate_replication.state.roll.signed import ClusterRoll, FrozenRollLog, SignedRoll
from quorate_replication.state.roll.signers import Signer
from quorate_replication.state.roll.voters import Roll, Voter


@dataclass(frozen=True, slots=True)
class FrozenElections:
    """An immutable view of the whole state."""

    clock: ClusterClock
    cluster_config: ClusterConfig | None
    creators: Creators
    withdrawals: tuple[Withdrawal, ...]
    audit_log: FrozenAuditLog
    drafts: SortedView[bytes]
    voters: SortedView[bytes]
    """Every name that was ever on the roll, with its packed entry."""
    roll_log: FrozenRollLog
    signers: tuple[Signer, ...]
    freezes: tuple[tuple[bytes, Freeze], ...]
    """The sealed elections' freezes of the roll, by election id. See `roll/freezes.py`."""
    elections: SortedView[Election]
    office: FrozenOfficeStore
    relays: tuple[Relay, ...] = ()
    meetings: tuple[Meeting, ...] = ()
    retention_s: int = 0
    forgotten: int = 0
    """The forgetting counter."""
    forgotten_by_commands: int = 0
    """The part of that counter that does not follow from the elections."""
    electorates: tuple[FrozenElectorate, ...] = ()
    retired_electorates: tuple[bytes, ...] = ()
    """The ids of electorates that are gone, and may not be used again."""
    restores: tuple[Restore, ...] = ()
    removals: tuple[Removal, ...] = ()
    sets: tuple[ElectionSet, ...] = ()
    documents: tuple[Document, ...] = ()

    def dismantle(self) -> Iterator[None]:
        """Free the view in short steps. It is unusable afterwards; shared data is not affected."""
        # Freeing an election would free its large maps in one long call. So a second reference to
        # each map is taken first, and the maps are freed afterwards, a chunk at a time.
        elections = [election for _, election in self.elections.in_order()]
        participations = [election.participation.freeze() for election in elections]
        late_requests = [election.late.freeze() for election in elections if election.late]
        boxes = [election.box.copy() for election in elections]

        yield from self.elections.dismantle()
        yield from self.voters.dismantle()
        yield from self.office.changes.dismantle()
        for participation in participations:
            yield from participation.dismantle()
        for electorate in self.electorates:
            yield from electorate.voters.dismantle()
        for requests_by_voter in late_requests:
            yield from requests_by_voter.dismantle()
        for box in boxes:
            yield from box.dismantle()


class StateStore:
    """The roll, the elections and meetings, the cluster clock and the officers' settings."""

    def __init__(self) -> None:  # noqa: PLR0915 - one for each part of the state
        self.clock = ClusterClock()
        self.cluster_config: ClusterConfig | None = None
        """The latest committed cluster configuration, if the log has one."""

        # Who may vote.
        self.roll = Roll()
        self.freezes = Freezes()
        """The sealed elections for which `roll` may hardly change. Unrelated to `freeze` below."""
        self.signed = ClusterRoll(self.roll, FreezeRules(self.freezes, self._find_sealed_ballot))
        """The signed part of `roll`, with its log and the officers' certificates."""
        self.electorates = Electorates(self.signed.signers)
        """The lists of voters that belong to one election or meeting each."""

        # What officers have set and done.
        self.creators = Creators()
        """The groups whose voters may create elections."""
        self.retention_s = 0
        """How long a finished election's ballots are kept; 0 means for ever."""
        self.restores: tuple[Restore, ...] = ()
        """The restores from a backup that no officer has dealt with yet, oldest first."""
        self.withdrawals = Withdrawals()
        self.removals = Removals()
        self.audit_log = AuditLog()
        self.office = OfficeStore()
        """The encrypted records that the officers' desks share."""

        # Elections and meetings.
        self.drafts = SortedMap[bytes]()
        """Definitions of elections that are not announced yet, by name."""
        self.elections = SortedMap[Election]()
        self.relays = Relays(self._is_final)
        """The mailboxes through which officers and trustees exchange files."""
        self.meetings = Meetings()
        self.sets = ElectionSets()
        self.documents = Documents()

        # A cache compares one of these objects by identity, to learn whether it is out of date.
        self.listing_version = object()
        """Replaced whenever an election is added, removed or made public."""
        self.version = object()
        """Replaced by a new cluster configuration and by most commands.

        Ballots, check-ins and the commands of the officers' store leave it as it is.
        """
        self.attendance_version = object()
        """Replaced by every check-in that changes who is present."""

        # Indexes, caches and counters.
        self.quotas = Quotas()
        self.register = Register(lambda: self.audit_log)
        self.cast: list[AcceptedBallot] = []
        """Sealed ballots that the last batch accepted. Nodes sign receipts for them."""
        self.audits: dict[bytes, tuple[ActionAuditor, int]] = {}
        """A cache by election hash: each sealed election's auditor, and how far it has read in the
        audit log. See `commands/sealed_audit.py`.
        """
        self._names_by_hash: dict[bytes, str] = {}  # of sealed elections
        self._names_by_id: dict[bytes, str] = {}  # of sealed elections
        self.eligible = EligibleTracker(
            self.signed.voters,
            self.electorates,
            self.freezes,
            self.elections,
            self.mutable,
            lambda: self.clock.now_us,
        )
        self.roll.on_change = self.eligible.voter_changed
        self.forgetting = Forgetting(self.elections, lambda: self.clock.now_us)
        self.uncounted: dict[str, None] = {}
        """Names of elections that are over, and have no result yet: an ordered set."""
        self._ends = DeadlineHeap()  # for `next_close_us`
        self._openings = DeadlineHeap()  # for `next_end_us`
        self._closings = DeadlineHeap()  # for `due_to_close`
        self._unshared: set[str] = set()  # names of the elections that no frozen view shares

    # ------------------------------------------------------------------ changing

    def add_election(self, election: Election) -> None:
        """Add an election whose name is free."""
        self.removals.forget(election.name)
        if holds(election, SealedBox):
            self._names_by_hash[election.box.e] = election.name
            self._names_by_id[election.box.terms.election_id] = election.name
        if holds(election, ContestBox) and election.box.terms.is_decision:
            self.register.add(election, election.box.terms)
        self.elections[election.name] = election
        self.listing_version = object()
        self._unshared.add(election.name)
        self.end_moved(election)
        if election.box.opens_us:
            self._openings.add(election.box.opens_us, election.name)
        self.quotas.add(election.creator, election.name, election.text_bytes)
        self._queue_for_count(election)

    def remove_election(self, election: Election) -> None:
        """Remove an election, and free its name. A meeting's vote can then be opened again."""
        del self.elections[election.name]
        self.listing_version = object()
        self._unshared.discard(election.name)
        self.uncounted.pop(election.name, None)
        self.eligible.forget(election.name)
        self.forgetting.residue += 1  # the log may hold rejected ballots for it, which must go
        self.meetings.reset_vote(election.name)
        if not self.has_name(election.name):
            self.remove_documents(election.name)
        if self._delete_unused_attendance(election.name) or self._drop_own_electorate(election):
            self.forgetting.record()
        self.quotas.release(election.creator, election.name, election.text_bytes)

    def mutable(self, election: Election[Box_co]) -> Election[Box_co]:
        """Return the election for changing. It is copied first if a frozen view shares it."""
        if election.name not in self._unshared:
            election = election.copy()
            self.elections[election.name] = election
            self._unshared.add(election.name)
        return election

    def end_moved(self, election: Election) -> None:
        """Schedule the work that is due when an election ends.

        Call it when the election is new, has a new end, or begins to await paper.
        """
        self._ends.add(election.due_us, election.name)
        self.eligible.watch(election)
        self.forgetting.watch(election)
        if election.box.logs_close and not election.box.closed:
            self._closings.add(election.due_us, election.name)

    def due_to_close(self) -> list[Election]:
        """Return the elections that have ended since the last call, in the order of their ends.

        An election that awaits paper is returned again at its deadline.

        `_closings` also holds ends that have since been moved. A node that has loaded a snapshot
        lacks those, so the heap only supplies candidates, and each is checked and sorted here.
        """
        names = set(self._closings.passed(self.clock.now_us))
        candidates = [self.elections[name] for name in names if name in self.elections]
        candidates.sort(key=lambda election: (election.end_us, election.name))
        return [election for election in candidates if self._must_close(election)]

    def _must_close(self, election: Election) -> bool:
        """Return whether the cluster clock has ended an election's present phase."""
        if election.annulled_because:
            return False
        if election.awaits_paper:
            return self.clock.now_us >= election.deadline_us
        return election.box.logs_close and not election.box.closed and self.is_closed(election)

    def await_paper(self, election: Election) -> bool:
        """End online voting, but keep the election waiting for paper ballots, if any may come.

        Return false, and change nothing, if none may come. The caller must then close the election.
        """
        if election.closes_us <= max(election.end_us, self.clock.now_us):
            return False
        election = self.mutable(election)
        if election.paper is not None:
            election.paper.is_awaited = True
        if holds(election, ContestBox) and election.hold is not Hold.DUE:
            election.box.forget_answers()
        self.end_moved(election)
        self.eligible.ended(election.name)
        return True

    def close_contest(self, election: Election[ContestBox], at_us: int) -> None:
        """Close an election. Forget who answered what, unless it may be reopened."""
        election = self.mutable(election)
        election.stop_paper(at_us)
        election.box.closed = True
        if election.hold is not Hold.DUE:
            election.box.forget_answers()
        self.forgetting.watch(election)
        self.eligible.ended(election.name)
        self._queue_for_count(election)

    def reopen_contest(self, election: Election[ContestBox]) -> None:
        """Let a held election take ballots again. It must be mutable, and have its new end."""
        election.box.closed = False
        election.late = SortedMap[tuple[bytes, ...]]()
        election.late_extensions = ()
        if election.paper is not None:
            election.paper.is_awaited = False
            election.paper.closed_us = 0
        self.uncounted.pop(election.name, None)
        self.forgetting.reopened(election.name)
        self.eligible.restart(election)
        self.end_moved(election)

    def record_result(self, election: Election[ContestBox], digest: bytes) -> None:
        """Store the digest of an election's result."""
        self.mutable(election).box.record(digest, is_released=election.hold is Hold.INCOMPLETE)
        self.uncounted.pop(election.name, None)

    def annul(self, election: Election, reason: str) -> None:
        """End an election for good, without a result."""
        election = self.mutable(election)
        election.annul(reason)
        self.forgetting.watch(election)
        self.eligible.ended(election.name)
        self.quotas.annulled(election.creator, election.name)
        self.uncounted.pop(election.name, None)

    def delete_ballots(self, election: Election, deletion: Deletion) -> None:
        """Drop a finished election's ballots and participation.

        Its relay, its entitled set and its own electorate go too, since nothing else needs them.
        """
        self.forgetting.record(election)
        self.mutable(election).delete_ballots(deletion)
        if holds(election, SealedBox):
            self.relays.remove(election.box.terms.election_id)
        self.meetings.delete_entitled(election.name)
        self._delete_unused_attendance(election.name)
        self._delete_documents(election)
        self._drop_own_electorate(election)

    def _delete_documents(self, election: Election) -> None:
        """Give up a deleted election's files, and with the last one those of its meeting or set."""
        item_name = self.meetings.item_of(election.name) or election.name
        self.documents.delete_files(election.name, item_name)

        meeting = self.meetings.of_vote(item_name)
        has_ended = meeting is not None and meeting.stage is Stage.ENDED
        if meeting and has_ended and self._are_gone(item.election_name for item in meeting.votes):
            self.documents.delete_files(meeting.name, *(item.name for item in meeting.votes))
        election_set = self.sets.of_electorate(election.electorate_id)
        if election_set and self._are_gone(part.name for part in election_set.terms.parts):
            self.documents.delete_files(election_set.name)

    def _are_gone(self, names: Iterable[str]) -> bool:
        """Return whether none of these names is that of an election that still has its ballots."""
        elections = [self.elections[name] for name in names if name in self.elections]
        return all(election.deletion is not None for election in elections)

    def remove_documents(self, *names: str) -> None:
        """Remove the documents of names that have become free, also from the backups."""
        if self.documents.remove(*names):
            self.forgetting.record()

    def drop_electorate(self, electorate_id: bytes) -> None:
        """Drop an electorate, if there is one, and have the nodes remove it from their disks."""
        if self.electorates.drop(electorate_id):
            self.forgetting.record()

    def _drop_own_electorate(self, election: Election) -> bool:
        """Drop an election's electorate unless it is a meeting's. Return whether one is dropped."""
        if self.meetings.of_vote(election.name) is not None:
            return False
        return self.electorates.drop(election.electorate_id)

    def _delete_unused_attendance(self, vote_name: str) -> bool:
        """Delete the attendance of a vote's meeting, once all its opened votes are deleted.

        The meeting's relay and electorate go with it. Return whether it was deleted.
        """
        meeting = self.meetings.of_vote(vote_name)
        if meeting is None or not meeting.is_attendance_deleted:
            return False
        self.meetings.delete_attendance(meeting)
        self.relays.remove(meeting.terms.meeting_id)
        self.electorates.drop(meeting.electorate_id)
        return True

    def _queue_for_count(self, election: Election) -> None:
        """List an election under `uncounted`, if it is closed and the nodes must still count it."""
        if not holds(election, ContestBox) or election.annulled_because:
            return
        if election.box.closed and not election.box.result:
            self.uncounted[election.name] = None

    def transfer(self, election: Election, creator: str, since: int) -> None:
        """Make another voter the election's creator. An empty name means nobody.

        `since` is that voter's `Voter.since`.
        """
        election = self.mutable(election)
        self.quotas.release(election.creator, election.name, election.text_bytes)
        election.creator = creator
        election.creator_since = since
        self.quotas.add(creator, election.name, election.text_bytes)

    # ------------------------------------------------------------------ reading

    def has_name(self, name: str) -> bool:
        """Return whether an election, a set, a meeting or a meeting's vote has the name."""
        is_set = self.sets.get(name) is not None
        return name in self.elections or is_set or self.meetings.uses_name(name)

    def access(self, name: str) -> Access:
        """Return who may read an election, a meeting or a meeting's vote."""
        meeting = self.meetings.of_vote(name) or self.meetings.get(name)
        if meeting is not None:
            return meeting.access
        election = self.elections.get(name)
        return PUBLIC if election is None else election.access

    def roll_of(self, electorate_id: bytes) -> SignedRoll:
        """Return an electorate, or the cluster's roll if the id is empty.

        An unknown id gives an empty electorate.
        """
        return self.electorates.get_or_empty(electorate_id) if electorate_id else self.signed

    def login(self, bearer: pb.Bearer) -> Voter | None:
        """Return the roll's voter or the electorate's entry whose token this is, if it is valid."""
        return self.roll_of(bearer.electorate).roll.bearer(bearer.voter_name, bearer.key_version)

    def entry_for(self, electorate_id: bytes, bearer: pb.Bearer) -> Voter | None:
        """Return the entry for which a login acts in an electorate, or None if there is none.

        An empty `electorate_id` means the cluster's roll. `bearer` names the token's voter.

        A token that was made for an electorate is good only there. A token of the roll acts for the
        electorate's entry of the same name, but only while both have the same login key. So an old
        invitation does not vote in a new election.
        """
        voter = self.login(bearer)
        if voter is None or bearer.electorate == electorate_id:
            return voter
        if bearer.electorate:
            return None
        entry = self.roll_of(electorate_id).roll.get(voter.name)
        if entry is None or entry.public_key != voter.public_key:
            return None
        return entry

    def sealed(self, election_hash: bytes) -> Election[SealedBox] | None:
        """Return the sealed election with this election hash."""
        return self._sealed_by_name(self._names_by_hash.get(election_hash, ""))

    def all_sealed(self) -> list[Election[SealedBox]]:
        """Return every sealed election, the oldest first."""
        elections = map(self.sealed, self._names_by_hash)
        return [election for election in elections if election is not None]

    def _find_sealed_ballot(self, election_id: bytes, voter: str) -> tuple[SealedBox | None, bytes]:
        """Return a sealed election's box, and a voter's ballot in it or b""."""
        election = self.by_id(election_id)
        if election is None:
            return None, b""
        return election.box, election.participation.get(voter, b"")

    def by_id(self, election_id: bytes) -> Election[SealedBox] | None:
        """Return the sealed election that was announced under an id.

        Unlike the election hash, the id exists before the definition does. So freezes, relays and
        electorates use it.
        """
        return self._sealed_by_name(self._names_by_id.get(election_id, ""))

    def _is_final(self, election_id: bytes) -> bool:
        """Return whether the sealed election with this id is confirmed or annulled."""
        election = self.by_id(election_id)
        if election is None:
            return False
        return bool(election.annulled_because) or election.box.last_actions is not None

    def _sealed_by_name(self, name: str) -> Election[SealedBox] | None:
        election = self.elections.get(name)
        return election if holds(election, SealedBox) else None

    def freeze(self) -> FrozenElections:
        """Return an immutable view, which another thread may read while this one applies."""
        self._unshared.clear()
        return FrozenElections(
            clock=self.clock.copy(),
            cluster_config=self.cluster_config,
            creators=self.creators,
            withdrawals=self.withdrawals.freeze(),
            audit_log=self.audit_log.freeze(),
            drafts=self.drafts.freeze(),
            voters=self.roll.freeze(),
            roll_log=self.signed.log.freeze(),
            signers=self.signed.signers.freeze(),
            freezes=self.freezes.frozen(),
            elections=self.elections.freeze(),
            office=self.office.freeze(),
            relays=self.relays.freeze(),
            meetings=self.meetings.freeze(),
            retention_s=self.retention_s,
            forgotten=self.forgetting.counter,
            forgotten_by_commands=self.forgetting.recorded,
            electorates=tuple(electorate.freeze() for electorate in self.electorates),
            retired_electorates=tuple(self.electorates.retired),
            restores=self.restores,
            removals=tuple(self.removals),
            sets=tuple(self.sets),
            documents=tuple(self.documents),
        )

    def is_closed(self, election: Election) -> bool:
        """Return whether online voting is over by the cluster clock."""
        return election.is_closed(self.clock.now_us)

    def is_over(self, election: Election) -> bool:
        """Return whether an election takes no more ballots, not even on paper."""
        return election.is_over(self.clock.now_us)

    def is_held(self, election: Election) -> bool:
        """Return whether a restore keeps an election from being counted, until an officer acts.

        `commands/restores.py` has the rules.
        """
        restore = election.restore
        if restore is None or not holds(election, ContestBox) or not self.is_exposed(election):
            return False
        if election.annulled_because or election.box.result or not self.is_closed(election):
            return False
        if election.end_us <= restore.to_us:  # only papers can be lost, unless tellers entered all
            return election.paper is not None and election.paper.closed_us >= election.deadline_us
        terms = election.box.terms
        if terms.close_when_all_voted and not terms.revote:
            return election.voted.voters < self.eligible.size(election).voters
        return True

    def is_exposed(self, election: Election) -> bool:
        """Return whether an election may have lost ballots, and no officer has dealt with that."""
        if election.hold is Hold.NONE:  # a restore before format 10 leaves it so
            return election.restore in self.restores
        return election.hold is Hold.DUE

    def may_reopen(self, election: Election) -> bool:
        """Return whether an election is held, as far as commands of any format may know that.

        Before format 10, a hold is only the nodes' refusal to count, and changes no outcome.
        """
        return election.hold is Hold.DUE and self.is_held(election)

    def count_facts(self, election: Election[ContestBox]) -> CountFacts:
        """Return what an election's count needs besides its box. The close fixes all of it."""
        eligible = self.eligible.size(election)
        paper = None if election.paper is None else election.paper.totals
        return CountFacts(
            election.voted, eligible, election.box.withdrawn, election.presence, paper
        )

    def open_until(self, name: str) -> int | None:
        """Return the end of the election of that name; None if it is over, or there is none."""
        election = self.elections.get(name)
        return None if election is None or self.is_closed(election) else election.end_us

    def page(self, after: str, size: int) -> Page[Election]:
        """Return up to `size` elections whose names come after `after`, in order."""
        elections = self.elections.after(after)
        records = ((election.name, election, election.listed_bytes) for election in elections)
        return paginate(records, size)

    def records(self) -> int:
        """Return the state's approximate size: names on all rolls, elections and ballots."""
        entries = sum(len(electorate.roll) for electorate in self.electorates)
        ballots = sum(len(election.participation) for election in self.elections.values())
        return len(self.roll) + entries + len(self.elections) + ballots

    def in_order(self) -> list[Election]:
        """Return every election by name."""
        return [election for _, election in self.elections.in_order()]

    def next_end_us(self) -> int | None:
        """Return when the next election opens, ends or reaches its deadline for paper, or None."""
        times = (self.next_close_us(), self._openings.first(self._opens_at))
        return min((time_us for time_us in times if time_us is not None), default=None)

    def next_close_us(self) -> int | None:
        """Return when the next election ends or reaches its deadline for paper, or None."""
        return self._ends.first(self._is_due_at)

    def _opens_at(self, name: str, opens_us: int) -> bool:
        """Return whether an entry of `_openings` is still current."""
        election = self.elections.get(name)
        if election is None or self.is_closed(election):
            return False
        return election.box.opens_us == opens_us and not election.has_opened(self.clock.now_us)

    def _is_due_at(self, name: str, due_us: int) -> bool:
        """Return whether an entry of `_ends` is still current."""
        election = self.elections.get(name)
        return election is not None and not self.is_over(election) and election.due_us == due_us
