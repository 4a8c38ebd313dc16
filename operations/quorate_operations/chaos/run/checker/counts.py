"""The check that every acknowledged ballot is counted exactly once, and nothing else is.

The calls show who chose what, which bounds the final counts. The lower bound is the ballots that
were certainly counted. The upper bound adds those whose fate stayed open. A voter has one ballot:
if one of theirs was certainly counted, no other can be.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate_operations.chaos.run.checker.describe import describe, short_id
from quorate_operations.chaos.run.checker.history import ElectionHistory, History
from quorate_operations.chaos.run.checker.requests import Ballot, Fate, first_to_end
from quorate_operations.chaos.run.records import Op, Violation

_MAX_NAMED_BALLOTS = 4


@dataclass(slots=True)
class CountFindings:
    """The ballots that are lost or doubled, and the violations that show them."""

    lost: int = 0
    doubled: int = 0
    violations: list[Violation] = field(default_factory=list[Violation])

    def add(self, rule: str, evidence: str) -> None:
        """Add a violation."""
        self.violations.append(Violation(rule, evidence))


class _Miscount(NamedTuple):
    """The numbers of ballots that one result lacks, and that it has too many."""

    lost: int
    surplus: int


class _Bounds:
    """The fewest and the most ballots that an election may have, by choice and in total."""

    def __init__(self, election: ElectionHistory) -> None:
        self.least: Counter[str] = Counter()
        self.most: Counter[str] = Counter()
        self.least_total = 0
        self.most_total = 0
        self.voters = 0
        self.cast_choices: set[str] = set()
        self.counted_by_choice: defaultdict[str, list[Ballot]] = defaultdict(list)
        for ballots in election.ballots_by_voter().values():
            # A ballot without calls was only asked about.
            self._add_voter([ballot for ballot in ballots if ballot.calls])

    def _add_voter(self, ballots: Sequence[Ballot]) -> None:
        if not ballots:
            return
        self.voters += 1
        counted: list[Ballot] = []
        possible_choices: set[str] = set()
        for ballot in ballots:
            self.cast_choices |= ballot.choices
            if ballot.fate is Fate.COUNTED:
                counted.append(ballot)
            elif ballot.fate is Fate.OPEN:
                possible_choices |= ballot.choices

        if counted:
            self.least_total += 1
            for ballot in counted:
                self._add_counted(ballot)
        elif possible_choices:
            self.most_total += 1
            self.most.update(possible_choices)

    def _add_counted(self, ballot: Ballot) -> None:
        self.most_total += 1
        self.most.update(ballot.choices)
        if len(ballot.choices) == 1:  # otherwise it is unknown which choice was counted
            self.least.update(ballot.choices)
        for choice in ballot.choices:
            self.counted_by_choice[choice].append(ballot)


def check_counts(history: History) -> CountFindings:
    """Compare the answers that voters got with the final counts."""
    findings = CountFindings()
    for election in history.elections.values():
        _find_second_ballots(election, findings)
        bounds = _Bounds(election)
        miscounts = [
            _compare(f"{election.name} on {nodes}", counts, bounds, findings)
            for nodes, counts in _distinct_results(history, election.name)
        ]
        # A ballot that several nodes have lost is still one ballot.
        findings.lost += max((miscount.lost for miscount in miscounts), default=0)
        findings.doubled += max((miscount.surplus for miscount in miscounts), default=0)
    return findings


def _find_second_ballots(election: ElectionHistory, findings: CountFindings) -> None:
    for voter, ballots in election.ballots_by_voter().items():
        proofs = _first_proofs(ballots)
        if voter and len(proofs) > 1:
            findings.doubled += len(proofs) - 1
            calls = "; ".join(describe(op) for op in proofs)
            evidence = f"{election.name}: {voter} has {len(proofs)} counted: {calls}"
            findings.add("two-ballots-of-one-voter", evidence)


def _distinct_results(history: History, election: str) -> Iterator[tuple[str, Mapping[str, int]]]:
    """Yield each different final result of an election, after the nodes that have it."""
    nodes_by_result: dict[frozenset[tuple[str, int]], list[str]] = {}
    for final in history.run.finals:
        result = frozenset(final.results.get(election, {}).items())
        nodes_by_result.setdefault(result, []).append(final.node)
    for result, nodes in nodes_by_result.items():
        yield ", ".join(nodes), dict(result)


def _compare(
    where: str, counts: Mapping[str, int], bounds: _Bounds, findings: CountFindings
) -> _Miscount:
    """Compare one result with the bounds, and add its violations to `findings`."""
    lost, surplus = _compare_choices(where, counts, bounds, findings)

    total = sum(counts.values())
    if total < bounds.least_total and not lost:
        lost = bounds.least_total - total
        evidence = f"{where}: {total} ballots of {bounds.least_total} voters who were told COUNTED"
        findings.add("lost-ballot", evidence)
    if total > bounds.most_total and not surplus:
        surplus = total - bounds.most_total
        rule = "ballot-from-nowhere" if total > bounds.voters else "doubled-ballot"
        findings.add(rule, f"{where}: {total} ballots of at most {bounds.most_total}")
    return _Miscount(lost, surplus)


def _compare_choices(
    where: str, counts: Mapping[str, int], bounds: _Bounds, findings: CountFindings
) -> _Miscount:
    lost = 0
    surplus = 0
    for choice in sorted(counts.keys() | bounds.least.keys()):
        count = counts.get(choice, 0)
        least = bounds.least[choice]
        most = bounds.most[choice]
        evidence = f"{where}: {choice} has {count}"
        if count < least:
            lost += least - count
            ballots = _name_ballots(bounds.counted_by_choice[choice])
            findings.add("lost-ballot", f"{evidence} of {least} acknowledged: {ballots}")
        elif count > most:
            surplus += count - most
            if choice in bounds.cast_choices:
                findings.add("doubled-ballot", f"{evidence}, and at most {most} may be counted")
            else:
                findings.add("ballot-from-nowhere", f"{evidence}, cast by nobody")
    return _Miscount(lost, surplus)


def _first_proofs(ballots: Sequence[Ballot]) -> list[Op]:
    """Return the first answer that said COUNTED, for each ballot that got one."""
    proofs = (first_to_end(ballot.proofs) for ballot in ballots)
    return [proof for proof in proofs if proof is not None]


def _name_ballots(ballots: Sequence[Ballot]) -> str:
    """Name counted ballots in the order of their answers. Of many, name the first and last two."""
    proofs = sorted(_first_proofs(ballots), key=lambda op: op.end_s)
    names = [f"{short_id(op.request_id)} at {op.end_s:.3f} s" for op in proofs]
    if len(names) > _MAX_NAMED_BALLOTS:
        names = [*names[:2], "...", *names[-2:]]
    return ", ".join(names)
