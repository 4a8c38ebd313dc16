"""Judges a run by what clients were told, what nodes applied, and the states in the end.

It knows nothing of the workload or of the schedule of faults. What it holds a cluster to:

1. Nothing acknowledged is lost: its effect is in the final state of every node.
2. Nothing happens twice: as many votes as voters, and replaying what was applied gives the state.
3. What was told is what happened: an answer is what the replay answers; a definite "not done" was
   not done, and what was rejected has no effect.
4. Reads are linearizable: all that was acknowledged, or read, before a read began is in it, and
   nothing that was not asked for. What was seen closed stays as it is.
   An election that was withdrawn is gone, with its ballots, and does not come back.
5. One log: whatever applies index i, in whatever life of whichever node, applies the same entry.
6. One leader a term.
7. After the faults have ended all nodes soon serve, and are equal.
8. Members change by one voter at a time, and nobody who was removed is heard of again.
9. Nobody stops itself for a reason that was not inflicted on it.
10. A node that reports no pending purge has no closed election's ballot and no erased name.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

from quorate_proto.internal import command_pb2 as pb
from quorate_replication.cluster_config import ClusterConfig
from quorate_replication.state.ballot_box.contest import ContestBox
from quorate_replication.state.machine import Elections, decode_batch
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.snapshot import digest
from simulation import facts
from simulation.history import Call, Fact, Fate, History, Read


@dataclass(slots=True)
class Applied:
    """The one log, as nodes apply it; contradictions are noted as they come."""

    entries: dict[int, tuple[int, bytes | ClusterConfig]] = field(
        default_factory=dict[int, tuple[int, bytes | ClusterConfig]]
    )
    """index: term and entry."""
    violations: list[str] = field(default_factory=list[str])
    leaders: dict[int, str] = field(default_factory=dict[int, str])

    def apply(self, node: str, index: int, term: int, entry: bytes | ClusterConfig) -> None:
        """Note that a node applies an entry."""
        known = self.entries.setdefault(index, (term, entry))
        if known != (term, entry):
            self.violations.append(
                f"{node} applied another entry at {index}: term {term} after term {known[0]}"
            )

    def leads(self, node: str, term: int) -> None:
        """Note that a node leads in a term."""
        known = self.leaders.setdefault(term, node)
        if known != node:
            self.violations.append(f"{node} leads in term {term}, and so does {known}")


@dataclass(slots=True)
class Final:
    """One node when everything was calm again; None: it did not come back."""

    node: str
    applied_index: int
    ready: bool
    state: Elections | None


def check(history: History, applied: Applied, finals: list[Final]) -> list[str]:
    """Return everything that is wrong."""
    replay = _Replay(applied)
    return [
        *applied.violations,
        *history.expectations,
        *_unconverged(finals),
        *_leaps(applied),
        *_lost(history, finals),
        *_doubled(finals),
        *_replayed_otherwise(replay, finals),
        *_wrong_responses(history, replay),
        *_rejected_and_done(history, finals),
        *_stale_reads(history),
        *_reopened(history.reads, finals),
        *_come_back(history.reads, finals),
    ]


def _unconverged(finals: list[Final]) -> Iterator[str]:
    for final in finals:
        if final.state is None:
            yield f"{final.node} did not come back"
        elif not final.ready:
            yield f"{final.node} did not become ready"
    states = [final for final in finals if final.state is not None]
    if len({final.applied_index for final in states}) > 1:
        indexes = ", ".join(f"{final.node} {final.applied_index}" for final in states)
        yield f"the nodes did not get equally far: {indexes}"
    elif len({digest(final.state) for final in states if final.state is not None}) > 1:
        yield "the nodes' states differ at the same index"


def _leaps(applied: Applied) -> Iterator[str]:
    """Each config may follow the one before."""
    former: ClusterConfig | None = None
    for index in sorted(applied.entries):
        config = applied.entries[index][1]
        if isinstance(config, ClusterConfig):
            if former is not None and not config.can_follow(former):
                yield f"the members at {index} may not follow those before: {former.voters}"
            former = config


def _lost(history: History, finals: list[Final]) -> Iterator[str]:
    for final in finals:
        if final.state is None:
            continue
        there = facts.of_all(final.state)
        for call in history.acknowledged():
            if facts.lacking({call.fact}, there):
                yield f"lost on {final.node}: {_words(call.fact)}, acknowledged by {call.node}"
        for read in history.reads:
            if not read.facts <= there:
                for fact in sorted(facts.lacking(read.facts, there)):
                    yield f"lost on {final.node}: {_words(fact)}, read from {read.node}"


def _doubled(finals: list[Final]) -> Iterator[str]:
    for final in finals:
        if final.state is None:
            continue
        for election in final.state.in_order():
            votes, voters = sum(facts.counts_of(election)), election.voted.voters
            questions = (
                1 if not isinstance(election.box, ContestBox) else len(election.box.profiles)
            )
            if votes != voters * questions:
                yield f"{election.name} on {final.node}: {votes} votes of {voters} voters"


class _Replay:
    """The state that the applied log makes, and what it answers to each request."""

    def __init__(self, applied: Applied) -> None:
        self.state = Elections()
        self.answers: defaultdict[bytes, list[Outcome]] = defaultdict(list)
        for index in sorted(applied.entries):
            entry = applied.entries[index][1]
            if isinstance(entry, ClusterConfig):
                self.state.set_cluster_config(entry)
                continue
            batch = decode_batch(entry)
            if batch is None:
                continue
            for command, outcome in zip(batch.commands, self.state.apply(batch), strict=True):
                self.answers[request_id_of(command)].append(outcome)


def request_id_of(command: pb.Command) -> bytes:  # noqa: C901, PLR0911, PLR0912 - one for each kind
    """Return by what a client knows its request again: of signed ones it is the signature."""
    match command.WhichOneof("kind"):
        case None:
            return b""
        case "act":
            return command.act.id
        case "record_result":
            return command.record_result.digest
        case "put_roll_batch":
            return command.put_roll_batch.signature
        case "put_voter_details":
            return command.put_voter_details.voters[0].code_lookup
        case "put_relay":
            return command.put_relay.election_id
        case "put_relay_file":
            return command.put_relay_file.content
        case "replace_keys":
            return command.replace_keys.signatures[0]
        case "cast_sealed":
            return command.cast_sealed.signature + command.cast_sealed.ballot
        case "expire_election":
            return command.expire_election.name.encode()
        case "attest":
            return command.attest.signature
        case "hold_election":
            return command.hold_election.election
        case "put_step":
            return command.put_step.step
        case "commit_records" | "put_commit_part" | "put_lease" as kind:
            return getattr(command, kind)
        case kind:
            return getattr(getattr(command, kind), "request_id", b"")


def _replayed_otherwise(replay: _Replay, finals: list[Final]) -> Iterator[str]:
    expected = digest(replay.state)
    for final in finals:
        if final.state is not None and digest(final.state) != expected:
            yield f"{final.node} has another state than its log makes"


def _wrong_responses(history: History, replay: _Replay) -> Iterator[str]:
    calls: defaultdict[bytes, list[Call]] = defaultdict(list)
    for call in history.calls:
        calls[call.request_id].append(call)
        answers = replay.answers.get(call.request_id, [])
        if call.outcome is not None and call.outcome not in answers:
            names = ", ".join(answer.name for answer in answers) or "nothing"
            yield f"{call.node} told {call.outcome.name} for {_words(call.fact)}; the log: {names}"
    for request_id, attempts in calls.items():
        definite = all(call.fate is Fate.DEFINITE for call in attempts)
        if definite and request_id in replay.answers:
            yield f"definitely not done, and done: {_words(attempts[0].fact)}"


def _rejected_and_done(history: History, finals: list[Final]) -> Iterator[str]:
    """All attempts of a request were told no, none is open: then it must not be done later."""
    attempts: defaultdict[bytes, list[Call]] = defaultdict(list)
    for call in history.calls:
        attempts[call.request_id].append(call)
    done = frozenset[Fact]().union(*(facts.of_all(f.state) for f in finals if f.state is not None))
    for calls in attempts.values():
        rejected = [call for call in calls if call.outcome is not None and not call.accepted]
        settled = all(call in rejected or call.fate is Fate.DEFINITE for call in calls)
        if rejected and settled and calls[0].fact in done and calls[0].fact.request_id:
            yield f"told {rejected[0].outcome}, and done: {_words(calls[0].fact)}"


def _stale_reads(history: History) -> Iterator[str]:
    reads, told = defaultdict[str, list[Read]](list), defaultdict[str, list[_Response]](list)
    for read in history.reads:
        reads[read.scope].append(read)
        told[read.scope].append((read.end, read.facts, f"read from {read.node}"))
    for call in history.acknowledged():
        seen = frozenset({call.fact})
        told[call.fact.scope].append((call.end, seen, f"acknowledged by {call.node}"))
    for scope, those in reads.items():
        yield from _lacking(those, sorted(told[scope], key=lambda entry: entry[0]))
        yield from _unasked(history.calls, those)


_Response = tuple[int, frozenset[Fact], str]
"""When somebody was told, what, and how."""


def _lacking(reads: list[Read], told: list[_Response]) -> Iterator[str]:
    """Whatever was told before a read began must be in it."""
    known, position = set[Fact](), 0
    for read in sorted(reads, key=lambda read: read.start):
        while position < len(told) and told[position][0] < read.start:
            known |= told[position][1]
            position += 1
        for fact in sorted(facts.lacking(known, read.facts)):
            how = next(how for _, facts_reported, how in told if fact in facts_reported)
            yield f"stale read from {read.node}: it lacks {_words(fact)}, {how} before"


def _unasked(calls: list[Call], reads: list[Read]) -> Iterator[str]:
    """Nothing is there that nobody has asked for yet."""
    asked: dict[Fact, int] = {}
    for call in calls:
        asked.setdefault(call.fact, call.start)
    fine = set[Fact]()
    for read in sorted(reads, key=lambda read: read.end):
        for fact in read.facts - fine:
            if asked.get(fact, read.end) >= read.end:
                yield f"{read.node} showed {_words(fact)}, which nobody had asked for"
            else:
                fine.add(fact)


def _reopened(reads: list[Read], finals: list[Final]) -> Iterator[str]:
    """Nothing comes into an election that was seen closed, and it stays closed."""
    closed: dict[str, Read] = {}
    for read in sorted(reads, key=lambda read: read.end):
        if read.closed is not None:
            closed.setdefault(read.scope, read)
    for read in reads:
        first = closed.get(read.scope)
        if first is None or first.end >= read.start or facts.is_withdrawn(read.facts):
            continue
        if read.closed != first.closed:
            yield f"{read.scope} was closed with {first.closed}, then {read.closed}"
    for final in finals:
        for scope, read in closed.items():
            election = final.state and final.state.elections.get(scope)
            if not election or election.annulled_because:
                continue
            counts = facts.counts_of(election)
            if counts != read.closed:
                yield f"{scope} was closed with {read.closed}; {final.node} has {counts}"


def _come_back(reads: list[Read], finals: list[Final]) -> Iterator[str]:
    """Of a withdrawn election nothing is seen any more."""
    seen = [(read.node, read.facts) for read in reads]
    seen += [(final.node, facts.of_all(final.state)) for final in finals if final.state]
    for node, there in seen:
        for fact in sorted(facts.come_back(there)):
            yield f"{node} showed {_words(fact)}, which was withdrawn"


def _words(fact: Fact) -> str:
    request = f" ({fact.request_id.decode(errors='replace')})" if fact.request_id else ""
    return f"{fact.scope}: {fact.what}{request}"
