"""Freezes of the cluster's signed roll.

A sealed election without an electorate freezes the roll, from an officer's action until its board
(the public list of its ballots) is attested. This keeps changes of the roll from singling out a
voter or voiding a ballot.

A freeze still allows a few changes. A letter, below, is an invitation with a voter's code, and
reissuing it gives the voter new keys.

Rule 1. Late voters may be added. Lost letters may be reissued, as many as the definition allows, to
voters who have not voted and never made their own keys.
Rule 2. All other changes wait until the board is attested, the election is annulled, or the freeze
is ended without an announcement.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace

from quorate_proto.signing.roll import Act, Add, Reissue
from quorate_record.formats.signed_messages import Head
from quorate_replication.state.ballot_box.sealed import SealedBox, is_signed_by_voter
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.voters import Voter

MAX_FREEZES = 20

MAX_LATE_ADDITIONS = 250_000
"""The numbers of the late voters must fit into one snapshot record."""


@dataclass(frozen=True, slots=True)
class Freeze:
    """One election's freeze."""

    roll: Head
    """The number of rows in the roll's log, and their Merkle root, when it was frozen."""
    added: dict[int, None] = field(default_factory=dict[int, None])
    """The numbers of the voters who were added since: an ordered set."""
    reissued: int = 0
    """The number of letters that were reissued since."""


class Freezes:
    """The active freezes by election id, oldest first."""

    def __init__(self) -> None:
        self._by_id: dict[bytes, Freeze] = {}

    def __bool__(self) -> bool:
        return bool(self._by_id)

    def __contains__(self, election_id: bytes) -> bool:
        return election_id in self._by_id

    def __iter__(self) -> Iterator[tuple[bytes, Freeze]]:
        return iter(self._by_id.items())

    @property
    def is_full(self) -> bool:
        """Whether the limit of freezes is reached."""
        return len(self._by_id) >= MAX_FREEZES

    def get(self, election_id: bytes) -> Freeze | None:
        """Return the freeze for an election."""
        return self._by_id.get(election_id)

    def begin(self, election_id: bytes, freeze: Freeze) -> None:
        """Freeze the roll."""
        self._by_id[election_id] = freeze

    def end(self, election_id: bytes) -> None:
        """End the freeze for an election."""
        self._by_id.pop(election_id, None)

    def note_added(self, number: int) -> None:
        """Record a late voter."""
        for _, freeze in self:
            freeze.added[number] = None

    def note_reissued(self) -> None:
        """Record a reissued letter."""
        for election_id, freeze in self:
            self._by_id[election_id] = replace(freeze, reissued=freeze.reissued + 1)

    def frozen(self) -> tuple[tuple[bytes, Freeze], ...]:
        """Return an immutable copy of all freezes, for a snapshot."""
        return tuple(
            (election_id, replace(freeze, added=freeze.added.copy()))
            for election_id, freeze in self
        )


BallotLookup = Callable[[bytes, str], tuple[SealedBox | None, bytes]]
"""Takes an election's id and a voter's name. Returns the box, and the voter's ballot or b""."""


class FreezeRules:
    """Enforces the rules of the active freezes on each change of the roll."""

    def __init__(self, freezes: Freezes, find_ballot: BallotLookup) -> None:
        self._freezes = freezes
        self._find_ballot = find_ballot

    def check(self, change: Act, voter: Voter | None, reissued: int) -> Outcome:
        """Check a change. `reissued` counts the earlier reissues in its batch."""
        if not self._freezes:
            return Outcome.ACCEPTED
        if isinstance(change, Add):
            is_full = any(len(freeze.added) >= MAX_LATE_ADDITIONS for _, freeze in self._freezes)
            return Outcome.ROLL_FROZEN if is_full else Outcome.ACCEPTED
        if not isinstance(change, Reissue) or voter is None:
            return Outcome.ROLL_FROZEN

        # It is a reissue, which every election that has frozen the roll must allow.
        for election_id, freeze in self._freezes:
            box, ballot = self._find_ballot(election_id, voter.name)
            if box is None:  # not announced yet; the announcement will check the number of reissues
                continue
            if freeze.reissued + reissued >= box.terms.reissues:
                return Outcome.ROLL_FROZEN
            if ballot and is_signed_by_voter(box.e, voter.ballot_key, ballot):
                return Outcome.HAS_CAST
        return Outcome.ACCEPTED

    @property
    def is_frozen(self) -> bool:
        """Whether any freeze is active, so that voters may not replace their own keys."""
        return bool(self._freezes)

    def record(self, change: Act) -> None:
        """Record an applied change."""
        if isinstance(change, Add):
            self._freezes.note_added(change.number)
        elif isinstance(change, Reissue):
            self._freezes.note_reissued()
