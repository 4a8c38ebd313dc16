"""The demos' verdict: it compares what the voters were told with what each node has counted.

Rule 1: the checker, `problems`, is pure. It sees only the ledger's counts and each node's own
answer.
Rule 2: on every node and for every choice, the result must equal the acknowledged ballots.
Rule 3: anything unknown is a failure: an unresolved ballot, a silent node, or a state that could
not be compared.
"""

from collections.abc import Mapping
from dataclasses import asdict, dataclass

from quorate_operations.demo.common import (
    Ledger,
)

CLOSED = "ELECTION_CLOSED"  # the only rejection of an honest voter: a late ballot


@dataclass(frozen=True, slots=True)
class VoterOutcomes:
    """The outcomes that voters received, counted by choice, reason and error."""

    acknowledged: Mapping[str, int]
    rejected: Mapping[str, int]
    not_cast: Mapping[str, int]
    unknown: int

    @classmethod
    def of(cls, ledger: Ledger) -> "VoterOutcomes":
        """Return a ledger's counts."""
        return cls(
            dict(ledger.acknowledged), dict(ledger.rejected), dict(ledger.not_cast), ledger.unknown
        )


@dataclass(frozen=True, slots=True)
class NodeAnswer:
    """One node's own counts, and its state digest at an index. `error` explains missing counts."""

    counts: Mapping[str, int]
    applied_index: int = 0
    digest: bytes = b""
    error: str = ""


def problems(outcomes: VoterOutcomes, answers: Mapping[str, NodeAnswer]) -> list[str]:
    """Return one sentence for each violation of rules 2 and 3."""
    violations = _voter_problems(outcomes)
    for name, answer in answers.items():
        violations += [
            f"{name}: {problem}" for problem in _node_problems(outcomes.acknowledged, answer)
        ]
    violations += _divergences(
        {name: answer for name, answer in answers.items() if not answer.error}
    )
    return violations


def _voter_problems(outcomes: VoterOutcomes) -> list[str]:
    violations: list[str] = []
    if not sum(outcomes.acknowledged.values()):
        violations.append("no ballot was acknowledged")
    if outcomes.unknown:
        violations.append(
            f"{outcomes.unknown} ballots never got an answer, and may or may not be counted"
        )
    violations += [
        f"{count} ballots were rejected as {reason}"
        for reason, count in sorted(outcomes.rejected.items())
        if reason != CLOSED
    ]
    violations += [
        f"{count} ballots were not cast ({error})"
        for error, count in sorted(outcomes.not_cast.items())
    ]
    return violations


def _node_problems(acknowledged: Mapping[str, int], answer: NodeAnswer) -> list[str]:
    if answer.error:
        return [answer.error]
    violations = []
    for choice in sorted(acknowledged.keys() | answer.counts.keys()):
        counted = answer.counts.get(choice, 0)
        expected = acknowledged.get(choice, 0)
        if counted != expected:
            violations.append(f"{counted} ballots for {choice}, but {expected} were acknowledged")
    return violations


def _divergences(answers: Mapping[str, NodeAnswer]) -> list[str]:
    """Return the ways in which the nodes differ from each other."""
    without_digest = [name for name, answer in answers.items() if not answer.digest]
    if without_digest:
        return [f"{', '.join(without_digest)}: the state could not be compared"]
    violations: list[str] = []
    if len({tuple(sorted(answer.counts.items())) for answer in answers.values()}) > 1:
        violations.append("the nodes give different results")
    if len({answer.applied_index for answer in answers.values()}) > 1:
        indices = ", ".join(f"{name} {answer.applied_index}" for name, answer in answers.items())
        violations.append(f"the nodes did not arrive at the same entry of the log: {indices}")
    elif len({answer.digest for answer in answers.values()}) > 1:
        violations.append("the nodes are at the same entry of the log in different states")
    return violations


@dataclass(frozen=True, slots=True)
class DemoReport:
    """The result of the plain demo. `killed` is the node's name."""

    voters: int
    seed: int
    choices: tuple[str, ...]
    outcomes: VoterOutcomes
    answers: Mapping[str, NodeAnswer]
    problems: tuple[str, ...]
    killed: str
    longest_wait_s: float
    took_s: float

    @property
    def passed(self) -> bool:
        """Whether every acknowledged ballot was counted exactly once."""
        return not self.problems


def document(report: DemoReport) -> dict[str, object]:
    """Return the report as a JSON document."""
    return {
        "passed": report.passed,
        "problems": list(report.problems),
        "voters": report.voters,
        "seed": report.seed,
        "told": asdict(report.outcomes),
        "nodes": {
            name: {
                "counts": dict(answer.counts),
                "applied_index": answer.applied_index,
                "digest": answer.digest.hex(),
                "error": answer.error or None,
            }
            for name, answer in report.answers.items()
        },
        "killed": report.killed,
        "longest_wait_s": round(report.longest_wait_s, 3),
        "took_s": round(report.took_s, 3),
    }
