"""A sequential model of one voter in one election: a register that is written at most once.

It leaves the same things free as `lifecycle`. GROUP_NOT_ALLOWED may come whenever the election
exists.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from quorate_operations.chaos.run.checker.linearizability import Model
from quorate_operations.chaos.run.checker.observations import Phase


@dataclass(frozen=True, slots=True)
class State:
    """The election's phase (ABSENT, OPEN or CLOSED), and the id of the voter's counted ballot."""

    phase: Phase = Phase.ABSENT
    counted_id: str | None = None


@dataclass(frozen=True, slots=True)
class Create:
    """The creation of the election."""


@dataclass(frozen=True, slots=True)
class Read:
    """An answer that shows the election's phase."""

    phase: Phase


@dataclass(frozen=True, slots=True)
class Count:
    """The counting of a ballot."""

    ballot_id: str


@dataclass(frozen=True, slots=True)
class Rejected:
    """An answer, to a cast or a check, that a ballot is not counted. It reveals `phase`."""

    ballot_id: str
    outcome: str
    phase: Phase


Step = Create | Read | Count | Rejected


def _next_states(state: State, step: Step) -> Iterator[State]:
    """Yield the state after a step. If the step is impossible, try it after closing."""
    next_state = _apply(state, step)
    if next_state is None and state.phase is Phase.OPEN:
        next_state = _apply(replace(state, phase=Phase.CLOSED), step)
    if next_state is not None:
        yield next_state


MODEL: Model[State, Step] = Model(State(), _next_states)


def _apply(state: State, step: Step) -> State | None:
    """Return the state after a step, or None if the step is impossible."""
    match step:
        case Create():
            return State(Phase.OPEN) if state.phase is Phase.ABSENT else None
        case Read():
            return state if step.phase.covers(state.phase) else None
        case Count():
            may_cast = state.phase is Phase.OPEN and state.counted_id is None
            return replace(state, counted_id=step.ballot_id) if may_cast else None
        case Rejected():
            return state if _is_due(state, step) else None


def _is_due(state: State, rejection: Rejected) -> bool:
    """Return whether the state machine, with its order of checks, gives this rejection."""
    if state.counted_id == rejection.ballot_id or not rejection.phase.covers(state.phase):
        return False
    match rejection.outcome:
        case "ALREADY_CAST":
            return state.counted_id is not None
        case "CHOICE_NOT_FOUND":
            return state.counted_id is None
        case _:
            return True
