"""The checks that a repeated request gets its first answer, and that a ballot has one fate.

A rejected request is judged again when it is repeated. So an acceptance may follow
ELECTION_NOT_FOUND, GROUP_NOT_ALLOWED, INVALID_TOKEN, and sometimes ELECTION_CLOSED (see
`requests`). A node with a wrong clock may reject any token as expired.
"""

from collections import Counter
from collections.abc import Iterator

from quorate_operations.chaos.run.checker.describe import describe, short_id
from quorate_operations.chaos.run.checker.history import History
from quorate_operations.chaos.run.checker.requests import Ballot, Request, first_to_end
from quorate_operations.chaos.run.records import Op, Violation

ANSWERS_REMEMBERED = 16
"""The cluster remembers its answers to this many of a voter's latest registrations."""


def check_answers(history: History) -> Iterator[Violation]:
    """Yield the contradictions among the answers under each request id."""
    for request in history.election_requests():
        yield from _find_contradictions(history, request)
        if isinstance(request, Ballot):
            yield from _find_wrong_checks(request)
            if request.is_unresolved:
                last_call = max(request.calls, key=lambda op: op.end_s)
                remark = f"asked {len(request.calls)} times"
                yield _violation("unresolved", request, remark, last_call)
    yield from _check_registrations(history)


def count_unresolved(history: History) -> int:
    """Return the number of ballots whose outcome stayed unknown."""
    count = 0
    for election in history.elections.values():
        count += sum(ballot.is_unresolved for ballot in election.ballots.values())
    return count


def _find_contradictions(history: History, request: Request) -> Iterator[Violation]:
    """Yield the rejections that contradict the proof that a request was carried out."""
    proof = first_to_end(request.proofs)
    if proof is None:
        return
    for op in request.calls:
        if op.acknowledged or not op.answered:
            continue
        if op.start_s > proof.end_s:
            is_excused = op.outcome == "INVALID_TOKEN" and history.clock_was_wrong(op)
            if not is_excused:
                yield _violation("first-answer", request, "first", proof, op)
        elif request.is_final_rejection(op):
            yield _violation("rejected-then-counted", request, "for good", op, proof)


def _find_wrong_checks(ballot: Ballot) -> Iterator[Violation]:
    """Yield the answers to "was this ballot counted?" that other answers contradict."""
    proof = first_to_end(ballot.proofs)
    if proof is None:
        return
    for check in ballot.checks:
        if check.outcome == "COUNTED" and check.end_s < ballot.began_s:
            yield _explain_unfounded_check(ballot, check)
        elif check.outcome == "NOT_COUNTED":
            yield _violation("check-contradicted", ballot, "final", check, proof)
        elif check.outcome == "NOT_COUNTED_YET" and check.start_s > proof.end_s:
            yield _violation("stale-check", ballot, "first", proof, check)


def _explain_unfounded_check(ballot: Ballot, check: Op) -> Violation:
    """Return the violation for a check that said COUNTED before any cast could have counted."""
    failed_casts = [op for op in ballot.calls if op.start_s <= check.end_s]
    if failed_casts and failed_casts[-1].answered:
        return _violation("rejected-then-counted", ballot, "sent in vain", failed_casts[-1], check)
    remark = f"sent in vain {len(failed_casts)} times by then"
    return _violation("ballot-from-nowhere", ballot, remark, check)


def _check_registrations(history: History) -> Iterator[Violation]:
    requests_by_voter = Counter(request.voter for request in history.registrations.values())
    for request in history.registrations.values():
        proof = first_to_end(request.proofs)
        if proof is None or requests_by_voter[request.voter] > ANSWERS_REMEMBERED:
            continue
        for op in request.calls:
            if op.answered and op.outcome != proof.outcome:
                yield _violation("first-answer", request, "first", proof, op)


def _violation(rule: str, request: Request, remark: str, *ops: Op) -> Violation:
    subject = f"{request.kind} {short_id(request.request_id)} by {request.voter or 'nobody'}"
    if request.election:
        subject = f"{request.election}: {subject}"
    calls = ", then ".join(describe(op) for op in ops)
    return Violation(rule, f"{subject}, {remark}: {calls}")
