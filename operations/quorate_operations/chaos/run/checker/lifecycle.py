"""A sequential model of one election: it is created once, extended while open, and closed.

The model leaves three things free:

- An open election may close before any step, and never opens again. `closing` checks that it does
  not close too early.
- A node may answer ELECTION_CLOSED by its own clock while the election is open.
- INVALID_TOKEN and the rejection of a malformed request say nothing about the election.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from quorate_operations.chaos.run.checker.linearizability import Model
from quorate_operations.chaos.run.checker.observations import Phase
from quorate_operations.chaos.run.checker.requests import RequestKey


@dataclass(frozen=True, slots=True)
class State:
    """An election between two steps. `creation` is None until it exists."""

    creation: RequestKey | None = None
    end_us: int = 0
    extensions: frozenset[RequestKey] = frozenset()
    closed: bool = False

    @property
    def phase(self) -> Phase:
        """ABSENT, OPEN or CLOSED."""
        if self.creation is None:
            return Phase.ABSENT
        return Phase.CLOSED if self.closed else Phase.OPEN

    def is_creator(self, voter: str) -> bool:
        """Return whether the election exists and was created by this voter."""
        return self.creation is not None and self.creation.voter == voter


@dataclass(frozen=True, slots=True)
class Read:
    """An answer that shows the election's phase, and its end unless `end_us` is 0."""

    phase: Phase
    end_us: int = 0


@dataclass(frozen=True, slots=True)
class Create:
    """The creation of the election."""

    request: RequestKey
    end_us: int


@dataclass(frozen=True, slots=True)
class Extend:
    """A move of the election's end."""

    request: RequestKey
    end_us: int


@dataclass(frozen=True, slots=True)
class Rejected:
    """The rejection of a creation or an extension."""

    request: RequestKey
    end_us: int
    outcome: str


Step = Read | Create | Extend | Rejected


def _next_states(state: State, step: Step) -> Iterator[State]:
    """Yield the state after a step. If the step is impossible, try it after closing."""
    next_state = _apply(state, step)
    if next_state is None and state.phase is Phase.OPEN:
        next_state = _apply(replace(state, closed=True), step)
    if next_state is not None:
        yield next_state


MODEL: Model[State, Step] = Model(State(), _next_states)


def _apply(state: State, step: Step) -> State | None:
    """Return the state after a step, or None if the step is impossible."""
    match step:
        case Read():
            end_fits = step.end_us in {0, state.end_us}
            return state if end_fits and step.phase.covers(state.phase) else None
        case Create():
            return State(step.request, step.end_us) if state.creation is None else None
        case Extend():
            may_extend = state.is_creator(step.request.voter) and not state.closed
            if not may_extend or step.end_us <= state.end_us:
                return None
            extensions = state.extensions | {step.request}
            return replace(state, end_us=step.end_us, extensions=extensions)
        case Rejected():
            return state if _is_due(state, step) else None


def _is_due(state: State, rejection: Rejected) -> bool:
    """Return whether the state machine, with its order of checks, gives this rejection."""
    if rejection.request == state.creation or rejection.request in state.extensions:
        return False  # a request that was carried out gets its first answer again
    exists = state.creation is not None
    is_creator = state.is_creator(rejection.request.voter)
    match rejection.outcome:
        case "NAME_TAKEN":
            return exists
        case "ELECTION_NOT_FOUND":
            return not exists
        case "NOT_CREATOR":
            return exists and not is_creator
        case "ELECTION_CLOSED":
            return is_creator
        case "END_TIME_NOT_LATER":
            return is_creator and not state.closed and rejection.end_us <= state.end_us
        case "TOO_MANY_EXTENSIONS":
            return is_creator and not state.closed
        case _:
            return True
