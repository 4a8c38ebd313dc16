"""What a look at the state shows, as facts."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.election import Election
from quorate_replication.state.machine import Elections
from simulation.history import Fact

ROLL = "the roll"
ACTS = "the log of actions"
CLUB, LEAVER = "club-", "leaver-"
"""How the names of elections begin that are deleted, and of voters who are erased."""
PASSING = Fact("what is forgotten", "done")
"""The effect of a request that a deletion or an erasure undoes. No read must show it."""
_WITHDRAWN = "withdrawn"
_LOGGED = tuple(
    b'"what":"%b"}' % what
    for what in (
        *b"draft close close-early freeze thaw outcome resume".split(),
        *(b"withdraw-candidate", b"casting-vote", b"write-ins", b"remark"),
        *b"document withdraw-document".split(),
        *b"delete erase retention clock-back set set-give-up".split(),
        *b"meeting meeting-begin meeting-vote meeting-proxy meeting-revoke".split(),
        *b"meeting-end meeting-show paper paper-ballots paper-done".split(),
    )
)

Seen = tuple[frozenset[Fact], tuple[int, ...] | None]
"""The facts of a scope; and the counts, if it is an election that is closed."""


def ballot(election: str, voter: str, request_id: bytes) -> Fact:
    """Return the fact that a ballot is in."""
    return Fact(election, f"{voter} has voted", request_id)


def created(election: str, request_id: bytes) -> Fact:
    """Return the fact that an election was created."""
    return Fact(election, "created", request_id)


def extended(election: str, request_id: bytes) -> Fact:
    """Return the fact that an election was extended."""
    return Fact(election, "extended", request_id)


def withdrawn(election: str, request_id: bytes) -> Fact:
    """Return the fact that an election was withdrawn: nothing else is true of it from then on."""
    return Fact(election, _WITHDRAWN, request_id)


def is_withdrawn(there: frozenset[Fact]) -> bool:
    """Tell whether what was read of an election says that it is gone."""
    return any(fact.what == _WITHDRAWN for fact in there)


def lacking(facts: Iterable[Fact], there: frozenset[Fact]) -> set[Fact]:
    """Return the facts that ought to be there: those of withdrawn elections ought not."""
    gone = {fact.scope for fact in there if fact.what == _WITHDRAWN}
    gone.add(PASSING.scope)
    return {fact for fact in facts if fact.what == _WITHDRAWN or fact.scope not in gone} - there


def come_back(there: frozenset[Fact]) -> set[Fact]:
    """Return the facts of elections that were withdrawn."""
    gone = {fact.scope for fact in there if fact.what == _WITHDRAWN}
    return {fact for fact in there if fact.what != _WITHDRAWN and fact.scope in gone}


def key(voter: str, version: int) -> Fact:
    """Return the fact that a voter has had that many keys."""
    return Fact(ROLL, f"{voter} has key {version}")


def entry_key(electorate_id: bytes, voter: str, version: int) -> Fact:
    """Return the fact that an electorate's entry has had that many keys."""
    return Fact(ROLL, f"the entry of {voter} has key {version}", electorate_id)


def signer() -> Fact:
    """Return the fact that a registrar's certificate is known."""
    return Fact(ROLL, "a registrar can sign")


def relay(election_id: bytes) -> Fact:
    """Return the fact that an election has a relay."""
    return Fact(ROLL, "has a relay", election_id)


def relayed(content: bytes) -> Fact:
    """Return the fact that a trustee's file is in a relay."""
    return Fact(ROLL, "is relayed", content)


def moved(member: int, times: int, meeting: str) -> Fact:
    """Return the fact that a member has arrived at a meeting or left it so many times."""
    return Fact(ROLL, f"member {member} has moved {times} times at {meeting}")


def acted(action_id: bytes) -> Fact:
    """Return the fact that an officer's act stands in the log of actions."""
    return Fact(ACTS, "done", action_id)


def sealed(election: str) -> Fact:
    """Return the fact that the ballots of an election are sealed."""
    return Fact(election, "sealed")


def counted(election: str) -> Fact:
    """Return the fact that an election has a result."""
    return Fact(election, "counted")


def counts_of(election: Election) -> tuple[int, ...]:
    """Return how often each answer was given, question by question."""
    if election.box.is_sealed:
        return (len(election.participation),)
    if not isinstance(election.box, ContestBox):
        return tuple(election.box.tally)
    profiles = election.box.profiles
    return tuple(weight for profile in profiles for _, weight in profile.in_order())


def of_acts(state: Elections) -> frozenset[Fact]:
    """Return what the log of actions alone says: the rest is seen of elections."""
    rows = state.audit_log.freeze()
    return frozenset(acted(each.id) for each in rows if each.id and each.row.endswith(_LOGGED))


def of_election(state: Elections, name: str) -> frozenset[Fact]:
    """Return what the state says of an election."""
    facts = {withdrawn(name, w.request_id) for w in state.withdrawals.freeze() if w.name == name}
    election = state.elections.get(name)
    if election is None or election.annulled_because:
        return frozenset(facts)
    facts.add(created(name, election.request_id))
    facts.update(extended(name, request_id) for request_id in election.extensions)
    facts.update(ballot(name, *cast) for cast in election.participation.items())
    if election.box.is_sealed:
        facts.add(sealed(name))
    if isinstance(contest := election.box, ContestBox):
        for voter, replaced in contest.replaced.items():
            facts.update(ballot(name, voter, request_id) for request_id in replaced)
        if contest.result:
            facts.add(counted(name))
    return frozenset(facts)


def of_roll(state: Elections) -> frozenset[Fact]:
    """Return what the state says of the roll, the relays and the attendance of meetings."""
    return frozenset((*_keys(state), *_relays(state), *_moves(state)))


def _moves(state: Elections) -> Iterator[Fact]:
    for meeting in state.meetings.by_name.values():
        times = Counter[int]()
        for event in meeting.attendance.journal:
            if not event.card:
                times[event.member] += 1
                yield moved(event.member, times[event.member], meeting.name)


def _relays(state: Elections) -> Iterator[Fact]:
    for each in state.relays.freeze():
        yield relay(each.election_id)
        yield from map(relayed, each.files.values())


def _keys(state: Elections) -> Iterator[Fact]:
    if state.signed.signers.freeze():
        yield signer()
    for electorate in state.electorates:
        if electorate.id.startswith(CLUB.encode()):  # it is deleted with its election
            continue
        for entry in electorate.roll:
            yield from (entry_key(electorate.id, entry.name, n + 1) for n in range(entry.pairs))
    for voter in state.roll:
        if voter.erased or voter.name.startswith(LEAVER):
            continue
        yield from (key(voter.name, version) for version in range(1, voter.key_version + 1))


def of_all(state: Elections) -> frozenset[Fact]:
    """Return all that the state says."""
    facts = set(of_roll(state) | of_acts(state))
    for name in {*state.elections, *(w.name for w in state.withdrawals.freeze())}:
        if not name.startswith(CLUB):
            facts |= of_election(state, name)
    return frozenset(facts)


def look(state: Elections, scopes: Sequence[str]) -> dict[str, Seen]:
    """Return what the state shows of each scope."""
    return {scope: _look_at(state, scope) for scope in scopes}


def _look_at(state: Elections, scope: str) -> Seen:
    if scope == ROLL:
        return of_roll(state), None
    if scope == ACTS:
        return of_acts(state), None
    election = state.elections.get(scope)
    if election is None or election.annulled_because:
        return of_election(state, scope), None
    counts = counts_of(election) if state.is_over(election) else None
    return of_election(state, scope), counts
