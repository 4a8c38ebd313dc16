"""The check of linearizability, on many small histories.

A history is linearizable exactly if the history of each of its objects is. So the run is split into
one history for each election (`lifecycle`), and one for each voter in each election (`register`).

- A voter's history includes the election's creation, the last reads that found it absent and open,
  and the first read that found it closed.
- An election's history includes, for each counted ballot, that it was open during the cast.

All attempts under one request id are one change. It happens once, between the start of the first
attempt that may have made it and the end of the first answer that confirms it. Rejections are
reads.

Results need no history. `finals` checks that they never change, and `counts` bounds their content.
"""

import math
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from quorate_operations.chaos.run.checker import lifecycle, register
from quorate_operations.chaos.run.checker.history import ElectionHistory, History
from quorate_operations.chaos.run.checker.linearizability import Call, Model, judge
from quorate_operations.chaos.run.checker.observations import Phase, observed_phase
from quorate_operations.chaos.run.checker.requests import Ballot, Request, first_to_end
from quorate_operations.chaos.run.records import Op, Violation

State = TypeVar("State", bound=Hashable)
Step = TypeVar("Step", bound=Hashable)


@dataclass(slots=True)
class OrderFindings:
    """The numbers of decided and undecided histories, and the violations among them."""

    histories: int = 0
    undecided: int = 0
    violations: list[Violation] = field(default_factory=list[Violation])

    def check(self, subject: str, calls: Sequence[Call[Step]], model: Model[State, Step]) -> None:
        """Judge one history, and add the result."""
        judgement = judge(calls, model)
        if not judgement.decided:
            self.undecided += 1
            return
        self.histories += 1
        stuck = judgement.stuck
        if stuck is not None:
            call = f"{stuck.step} at {stuck.start:.3f}-{stuck.end:.3f} s"
            evidence = f"{subject}: no order of its {len(calls)} calls explains {call}"
            self.violations.append(Violation("not-linearizable", evidence))


def check_orders(history: History) -> OrderFindings:
    """Search each small history for an order that explains it."""
    findings = OrderFindings()
    for election in history.elections.values():
        election_calls = [*_changes_of_election(election), *_reads_of_election(election)]
        findings.check(f"the life of {election.name}", election_calls, lifecycle.MODEL)

        shared_calls = _calls_shared_by_voters(election)
        for voter, ballots in election.ballots_by_voter().items():
            subject = f"{voter or 'nobody'}'s ballot in {election.name}"
            findings.check(subject, [*shared_calls, *_calls_of_voter(ballots)], register.MODEL)
    return findings


def _as_change(request: Request, step: Step) -> Iterator[Call[Step]]:
    """Yield a request's one change, if it may have been made."""
    proof = first_to_end(request.proofs)
    end_s = math.inf if proof is None else proof.end_s
    if request.attempts and request.began_s <= end_s:
        yield Call(request.began_s, end_s, step)


def _as_read(op: Op, step: Step) -> Call[Step]:
    return Call(op.start_s, op.end_s, step, reads=True)


def _changes_of_election(election: ElectionHistory) -> Iterator[Call[lifecycle.Step]]:
    """Yield the creations and extensions, and their rejections."""
    for request in (*election.creations.values(), *election.extensions.values()):
        if request.attempts:
            end_us = request.attempts[0].end_us
            if request.kind == "create":
                yield from _as_change(request, lifecycle.Create(request.key, end_us))
            else:
                yield from _as_change(request, lifecycle.Extend(request.key, end_us))
        for op in request.calls:
            is_rejected = op.answered and not op.acknowledged
            if is_rejected and op.outcome != "INVALID_TOKEN":
                yield _as_read(op, lifecycle.Rejected(request.key, op.end_us, op.outcome))


def _reads_of_election(election: ElectionHistory) -> Iterator[Call[lifecycle.Step]]:
    """Yield what the other calls reveal of the election."""
    for phase, op in election.observations:
        if op.kind not in {"create", "extend"}:
            end_us = op.end_us if op.kind == "election" else 0
            yield _as_read(op, lifecycle.Read(phase, end_us))
    for ballot in election.ballots.values():
        proof = first_to_end(ballot.proofs)
        if proof is not None and ballot.began_s <= proof.end_s:
            yield Call(ballot.began_s, proof.end_s, lifecycle.Read(Phase.OPEN), reads=True)


def _calls_of_voter(ballots: Iterable[Ballot]) -> Iterator[Call[register.Step]]:
    for ballot in ballots:
        yield from _as_change(ballot, register.Count(ballot.request_id))
        for op in (*ballot.calls, *ballot.checks):
            phase = observed_phase(op)
            if phase is not None and op.outcome != "COUNTED":
                yield _as_read(op, register.Rejected(ballot.request_id, op.outcome, phase))


def _calls_shared_by_voters(election: ElectionHistory) -> list[Call[register.Step]]:
    """Return the calls that fix when the election was absent, open and closed."""
    creations = election.creations.values()
    began_s = min((creation.began_s for creation in creations), default=-math.inf)
    calls: list[Call[register.Step]] = []
    if election.first_seen is None:
        calls.append(Call(began_s, math.inf, register.Create()))
    else:
        seen_s = election.first_seen.end_s
        calls.append(Call(min(began_s, seen_s), seen_s, register.Create()))

    last_reads = dict(election.observations)  # later calls replace earlier ones
    for phase in (Phase.ABSENT, Phase.OPEN):
        last_read = last_reads.get(phase)
        if last_read is not None:
            calls.append(_as_read(last_read, register.Read(phase)))
    if election.first_seen_closed is not None:
        calls.append(_as_read(election.first_seen_closed, register.Read(Phase.CLOSED)))
    return calls
