"""Keeps each election's `Eligible` in step with the roll and the cluster clock.

The indexes here follow from the elections, so no snapshot holds them. An election from before
format 5 gets its `Eligible` with the first batch of that format: from the roll as it is then, and
from who has voted. Until then the state is byte for byte what an older node holds.
"""

from collections.abc import Callable

from quorate_counting.rules import Headcount
from quorate_replication.state.ballot_box.sealed import SealedBox
from quorate_replication.state.clock import NEVER_US
from quorate_replication.state.collections import DeadlineHeap, SortedMap
from quorate_replication.state.election import Election, Eligible, holds
from quorate_replication.state.electorates import Electorates
from quorate_replication.state.roll.signed import Freezes, SignedVoters
from quorate_replication.state.roll.voters import Roll, Voter


class EligibleTracker:
    """Starts, updates and finalizes the counts of eligible voters.

    Args:
        signed_voters: the signed roll's voters, and through them the whole roll.
        electorates: those of elections and meetings.
        freezes: the signed roll's freezes, which record who joined late.
        elections: all elections by name.
        mutable: returns the copy of an election that may be changed.
        now_us: reads the cluster clock.
    """

    def __init__(  # noqa: PLR0913, PLR0917 - the parts of the state that it reads
        self,
        signed_voters: SignedVoters,
        electorates: Electorates,
        freezes: Freezes,
        elections: SortedMap[Election],
        mutable: Callable[[Election], Election],
        now_us: Callable[[], int],
    ) -> None:
        self._signed_voters = signed_voters
        self._roll: Roll = signed_voters.roll
        self._electorates = electorates
        self._freezes = freezes
        self._elections = elections
        self._mutable = mutable
        self._now_us = now_us
        self._missing: set[str] = set()  # elections that have no count yet
        self._running: dict[str, frozenset[str]] = {}  # unsealed and not final: their groups
        self._ends = DeadlineHeap()

    def size(self, election: Election) -> Headcount:
        """Return an election's eligible voters; before format 5, who is in its groups now."""
        if election.eligible is None:
            return self._roll.groups.of(election.box.groups)
        return election.eligible.size(self._entitled_now(election))

    def watch(self, election: Election) -> None:
        """Follow an election that is new, or has a new end."""
        if election.eligible is None:
            self._missing.add(election.name)
        elif election.eligible.final is None:
            self._ends.add(election.end_us, election.name)
            if not election.box.is_sealed and not election.electorate_id:  # else nobody leaves
                self._running[election.name] = frozenset(election.box.groups)

    def ended(self, name: str) -> None:
        """Note that an election was closed or annulled, perhaps before its end."""
        self._ends.add(NEVER_US, name)

    def forget(self, name: str) -> None:
        """Stop following an election that was withdrawn."""
        self._missing.discard(name)
        self._running.pop(name, None)

    def settle(self, *, may_start: bool) -> None:
        """Start missing counts if the format allows it, and finalize those that are over.

        Call it whenever the clock or an election may have changed, before the roll does.
        """
        while may_start and self._missing:
            self._start(self._mutable(self._elections[self._missing.pop()]))
        now_us = self._now_us()
        for name in self._ends.passed(now_us):
            election = self._elections.get(name)
            if election is not None and election.is_closed(now_us):
                self._finalize(election)

    def voter_changed(self, before: Voter, after: Voter) -> None:
        """Record in every open election that a voter left, returned, or changed group or weight."""
        for name, groups in self._running.items():
            had = _weight_in(groups, before)
            has = _weight_in(groups, after)
            if had == has:
                continue
            election = self._elections[name]
            if election.box.opens_us and not election.has_opened(self._now_us()):
                continue
            if (eligible := self._mutable(election).eligible) is not None:
                eligible.change(after.name, had, has)

    def _start(self, election: Election) -> None:
        eligible = election.eligible = Eligible()
        if election.is_closed(self._now_us()):
            self._finalize(election)
        elif election.electorate_id:
            pass  # it only grows
        elif not holds(election, SealedBox):
            groups = frozenset(election.box.groups)
            for voter in filter(None, map(self._roll.get_any, election.participation)):
                if not _weight_in(groups, voter):
                    eligible.change(voter.name, voter.weight, 0)
        elif not election.box.terms.late_roll:  # nobody can join it or leave it any more
            self._finalize(election)
        self.watch(election)

    def _finalize(self, election: Election) -> None:
        self._running.pop(election.name, None)
        if election.eligible is None or election.eligible.final is not None:
            return
        size = self.size(election)
        voted = election.voted
        if holds(election, SealedBox) and not election.box.terms.late_roll:
            late = self._joined_late(election.box)
            size = Headcount(size.voters - late.voters, size.weight - late.weight)
        # Of voters who left before format 5, only the ballots remain.
        size = Headcount(max(size.voters, voted.voters), max(size.weight, voted.weight))
        if (eligible := self._mutable(election).eligible) is not None:
            eligible.finalize(size)

    def _entitled_now(self, election: Election) -> Headcount:
        if election.electorate_id:
            return self._electorates.get_or_empty(election.electorate_id).size
        if not holds(election, SealedBox):
            return self._roll.groups.of(election.box.groups)
        voters = self._roll.signed_groups.weights(election.box.groups)
        if election.box.terms.by_heads:
            return Headcount(sum(voters.values()), sum(voters.values()))
        weights = {each.weight for each in election.box.terms.classes} & voters.keys()
        return Headcount(sum(voters[w] for w in weights), sum(voters[w] * w for w in weights))

    def _joined_late(self, sealed: SealedBox) -> Headcount:
        """Return how many of `_entitled_now` joined after the roll was frozen."""
        terms = sealed.terms
        freeze = self._freezes.get(terms.election_id)
        allowed = {each.weight for each in terms.classes}
        late = filter(
            None, map(self._signed_voters.sealed_voter, () if freeze is None else freeze.added)
        )
        joined = (terms.class_of(voter.weight) for voter in late if voter.group in terms.groups)
        weights = [weight for weight in joined if weight in allowed]
        return Headcount(len(weights), sum(weights))


def _weight_in(groups: frozenset[str], voter: Voter) -> int:
    """Return a voter's weight in an election of these groups; 0 if they are not entitled."""
    return voter.weight if voter.registered and voter.group in groups else 0
