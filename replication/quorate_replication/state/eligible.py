"""Keeps each election's count of eligible voters in step with the roll and the cluster clock.

A voter is "entitled" while they may vote, and "eligible" if they were entitled at any time while
the election was open. Turnout and quorums use the eligible voters; `election.py` has the rules.

The tracker gives a new election its `Eligible`, updates it whenever the roll reports a changed
voter, and makes it final when online voting ends.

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
from quorate_replication.state.roll.freezes import Freezes
from quorate_replication.state.roll.signed import SignedVoters
from quorate_replication.state.roll.voters import Roll, Voter


class EligibleTracker:
    """Starts, updates and finalizes the counts of eligible voters.

    Args:
        signed_voters: the signed roll's voters, and through them the whole roll.
        electorates: the electorates of elections and meetings.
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
        self._missing: set[str] = set()
        """The names of the elections that have no count yet."""
        self._open_groups: dict[str, frozenset[str]] = {}
        """By election name, the groups that may vote, while voters can still leave the election."""
        self._ends = DeadlineHeap()  # when `settle` must look at each election again

    def size(self, election: Election) -> Headcount:
        """Return an election's eligible voters. Before format 5, they are its groups as of now."""
        if election.eligible is None:
            return self._roll.groups.of(election.box.groups)
        return election.eligible.size(self._entitled_now(election))

    def watch(self, election: Election) -> None:
        """Have `settle` start an election's count, or make it final at the end.

        Call it for an election that is new, or has a new end.
        """
        if election.eligible is None:
            self._missing.add(election.name)
        elif election.eligible.final is None:
            self._ends.add(election.end_us, election.name)
            # Nobody leaves an electorate, or the frozen roll of a sealed election.
            if not election.box.is_sealed and not election.electorate_id:
                self._open_groups[election.name] = frozenset(election.box.groups)

    def ended(self, name: str) -> None:
        """Note that an election was closed or annulled, perhaps before its end."""
        self._ends.add(NEVER_US, name)  # a time that has passed, so the next `settle` looks at it

    def restart(self, election: Election) -> None:
        """Let a mutable election's count follow its voters again, until it is closed."""
        before = self.size(election)
        eligible = Eligible()
        election.eligible = eligible
        if not election.electorate_id:
            self._count_departed_voters(election, eligible)
            # The end has forgotten who left without voting. They stay counted, as a number.
            after = self.size(election)
            eligible.surplus = Headcount(
                eligible.surplus.voters + max(0, before.voters - after.voters),
                eligible.surplus.weight + max(0, before.weight - after.weight),
            )
        self.watch(election)
        self.ended(election.name)

    def forget(self, name: str) -> None:
        """Stop following an election that was withdrawn."""
        self._missing.discard(name)
        self._open_groups.pop(name, None)

    def settle(self, *, may_start: bool) -> None:
        """Start missing counts if the format allows it, and finalize those that are over.

        Call it whenever the clock or an election may have changed, and before the roll changes.
        `may_start` is true from format 5 on.
        """
        while may_start and self._missing:
            name = self._missing.pop()
            self._start(self._mutable(self._elections[name]))

        now_us = self._now_us()
        for name in self._ends.passed(now_us):
            election = self._elections.get(name)
            if election is not None and election.is_closed(now_us):
                self._finalize(election)

    def voter_changed(self, before: Voter, after: Voter) -> None:
        """Record in every open election that a voter left, returned, or changed group or weight."""
        for name, groups in self._open_groups.items():
            old_weight = _weight_in(groups, before)
            new_weight = _weight_in(groups, after)
            if old_weight == new_weight:
                continue
            election = self._elections[name]
            if election.box.opens_us and not election.has_opened(self._now_us()):
                continue  # a voter who leaves before the opening was never eligible
            if (eligible := self._mutable(election).eligible) is not None:
                eligible.change(after.name, old_weight, new_weight)

    def _start(self, election: Election) -> None:
        """Give a mutable election its count of eligible voters."""
        eligible = Eligible()
        election.eligible = eligible
        if election.is_closed(self._now_us()):
            self._finalize(election)
        elif election.electorate_id:
            pass  # an electorate only grows, so its size is the count
        elif not holds(election, SealedBox):
            self._count_departed_voters(election, eligible)
        elif not election.box.terms.late_roll:
            # The roll is frozen and late additions may not vote, so the count is known already.
            self._finalize(election)
        self.watch(election)

    def _count_departed_voters(self, election: Election, eligible: Eligible) -> None:
        """Count as eligible the voters who have cast a ballot, and are no longer entitled."""
        groups = frozenset(election.box.groups)
        for name in election.participation:
            voter = self._roll.get_any(name)
            if voter is not None and not _weight_in(groups, voter):
                eligible.change(voter.name, before=voter.weight, after=0)

    def _finalize(self, election: Election) -> None:
        """Fix an election's count for good, unless it has none or it is fixed already."""
        self._open_groups.pop(election.name, None)
        if election.eligible is None or election.eligible.final is not None:
            return

        size = self.size(election)
        voted = election.voted
        # The roll may have gained voters since the freeze. Without `late_roll`, they may not vote.
        if holds(election, SealedBox) and not election.box.terms.late_roll:
            late = self._joined_late(election.box)
            size = Headcount(size.voters - late.voters, size.weight - late.weight)
        # Voters who left before format 5 were not tracked, though their ballots count. So the count
        # is raised to at least the ballots.
        size = Headcount(max(size.voters, voted.voters), max(size.weight, voted.weight))
        if (eligible := self._mutable(election).eligible) is not None:
            eligible.finalize(size)

    def _entitled_now(self, election: Election) -> Headcount:
        """Return the voters who are entitled by the roll or the electorate as it is now."""
        if election.electorate_id:
            return self._electorates.get_or_empty(election.electorate_id).size
        if not holds(election, SealedBox):
            return self._roll.groups.of(election.box.groups)

        # A sealed election takes only voters of the signed roll, and only those with a weight that
        # its definition lists as a class. If it counts `by_heads`, everybody has the weight 1.
        terms = election.box.terms
        voters_by_weight = self._roll.signed_groups.weights(election.box.groups)
        if terms.by_heads:
            voters = sum(voters_by_weight.values())
            return Headcount(voters, voters)
        weights = election.box.terms.class_weights & voters_by_weight.keys()
        return Headcount(
            sum(voters_by_weight[weight] for weight in weights),
            sum(voters_by_weight[weight] * weight for weight in weights),
        )

    def _joined_late(self, box: SealedBox) -> Headcount:
        """Return those of the voters entitled now who joined after the roll was frozen."""
        terms = box.terms
        freeze = self._freezes.get(terms.election_id)
        if freeze is None:
            return Headcount()

        class_weights = box.terms.class_weights
        late_weights = list[int]()
        for number in freeze.added:
            voter = self._signed_voters.sealed_voter(number)
            if voter is None or voter.group not in terms.groups:
                continue
            weight = terms.class_of(voter.weight)
            if weight in class_weights:
                late_weights.append(weight)
        return Headcount(len(late_weights), sum(late_weights))


def _weight_in(groups: frozenset[str], voter: Voter) -> int:
    """Return a voter's weight in an election of these groups; 0 if they are not entitled."""
    return voter.weight if voter.registered and voter.group in groups else 0
