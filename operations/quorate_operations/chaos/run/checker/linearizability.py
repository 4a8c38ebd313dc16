"""Deciding whether one sequential order explains a history of overlapping calls.

This is Wing and Gong's problem ("Testing and verifying concurrent objects", 1993), solved by Lowe's
just-in-time linearization ("Testing for linearizability", 2017). The search goes through the starts
and ends of the calls in time. It keeps every configuration that is still possible, and lets calls
take effect only when one of them ends.

Rule 1: a call takes effect at one moment between its start and its end. Calls that touch overlap.
Rule 2: a call with an infinite end was never answered. It takes effect once, at any time, or never.
Rule 3: a step may have several next states. If it has none, it is impossible in that state.
Rule 4: a call that only `reads` has no effect of its own: whatever its step changes may as well
happen before any other step. So it is placed at the first state that it fits.
"""

import math
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Generic, NamedTuple, TypeVar

BUDGET = 50_000
"""The number of configurations after which a history is given up as undecided."""

State = TypeVar("State", bound=Hashable)
Step = TypeVar("Step", bound=Hashable)
Step_co = TypeVar("Step_co", bound=Hashable, covariant=True)


@dataclass(frozen=True, slots=True)
class Call(Generic[Step_co]):
    """A call between two times. `step` is its request together with its answer."""

    start: float
    end: float
    step: Step_co
    reads: bool = False


@dataclass(frozen=True, slots=True)
class Model(Generic[State, Step]):
    """An object's sequential behaviour: its first state, and the states that may follow a step."""

    initial: State
    next_states: Callable[[State, Step], Iterable[State]]


@dataclass(frozen=True, slots=True)
class Judgement(Generic[Step_co]):
    """The result of a search. `stuck` is the first call whose answer no order explains."""

    decided: bool = True
    stuck: Call[Step_co] | None = None


class _Event(NamedTuple):
    """The start or the end of a call. At equal times, starts sort first (rule 1)."""

    time: float
    is_end: bool
    call_index: int


def judge(
    calls: Sequence[Call[Step]], model: Model[State, Step], budget: int = BUDGET
) -> Judgement[Step]:
    """Search for an order that explains all calls."""
    search = _Search(model, budget)
    slots: dict[int, int] = {}
    for event in _events(calls):
        call = calls[event.call_index]
        if not event.is_end:
            slots[event.call_index] = search.begin(call)
            continue
        search.finish(slots[event.call_index])
        if search.is_exhausted:
            return Judgement(decided=False)
        if not search.configurations:
            return Judgement(stuck=call)
    return Judgement()


def _events(calls: Sequence[Call[Step]]) -> list[_Event]:
    events: list[_Event] = []
    for index, call in enumerate(calls):
        is_answered = call.end < math.inf
        if is_answered or not call.reads:  # an unanswered read constrains nothing
            events.append(_Event(call.start, is_end=False, call_index=index))
        if is_answered:
            events.append(_Event(call.end, is_end=True, call_index=index))
    return sorted(events)


class _Search(Generic[State, Step]):
    """All configurations that explain the history so far.

    Each pending call occupies a numbered slot. A configuration is a state and a bit mask, in which
    bit n is set if the call in slot n has taken effect.
    """

    def __init__(self, model: Model[State, Step], budget: int) -> None:
        self.configurations: set[tuple[State, int]] = {(model.initial, 0)}
        self._budget = budget
        self._model = model
        self._next_states_cache: dict[tuple[State, Step], tuple[State, ...]] = {}
        self._pending: dict[int, Call[Step]] = {}
        self._pending_reads: dict[int, Call[Step]] = {}
        self._free_slots: list[int] = []

    @property
    def is_exhausted(self) -> bool:
        """Whether the search has exceeded its budget."""
        return self._budget < 0

    def begin(self, call: Call[Step]) -> int:
        """Add a pending call, and return its slot."""
        slot = self._free_slots.pop() if self._free_slots else len(self._pending)
        self._pending[slot] = call
        if call.reads:
            self._pending_reads[slot] = call
            self.configurations = {
                self._place_reads(state, mask) for state, mask in self.configurations
            }
        return slot

    def finish(self, slot: int) -> None:
        """End the call in `slot`: keep the configurations in which it can have taken effect."""
        bit = 1 << slot
        survivors: set[tuple[State, int]] = set()
        visited = set(self.configurations)
        unexplored = list(self.configurations)
        while unexplored and not self.is_exhausted:
            self._budget -= 1
            state, mask = unexplored.pop()
            if mask & bit:
                survivors.add((state, mask ^ bit))  # the slot's next call starts with a clear bit
                continue
            for successor in self._successors(state, mask):
                if successor not in visited:
                    visited.add(successor)
                    unexplored.append(successor)

        self.configurations = survivors
        del self._pending[slot]
        self._pending_reads.pop(slot, None)
        self._free_slots.append(slot)

    def _successors(self, state: State, mask: int) -> Iterator[tuple[State, int]]:
        """Yield every configuration in which one more pending call has taken effect."""
        unanswered_steps: set[Step] = set()
        for slot, call in self._pending.items():
            bit = 1 << slot
            if mask & bit:
                continue
            is_unanswered = call.end == math.inf
            if is_unanswered:
                if call.step in unanswered_steps:
                    continue  # one of several equal calls stands for all
                unanswered_steps.add(call.step)
            for next_state in self._next_states(state, call.step):
                if is_unanswered and next_state == state:
                    continue  # the same as if the call had never arrived
                yield self._place_reads(next_state, mask | bit)

    def _place_reads(self, state: State, mask: int) -> tuple[State, int]:
        """Return the configuration in which every pending read that fits has taken effect."""
        for slot, call in self._pending_reads.items():
            bit = 1 << slot
            if not mask & bit and state in self._next_states(state, call.step):
                mask |= bit
        return state, mask

    def _next_states(self, state: State, step: Step) -> tuple[State, ...]:
        states = self._next_states_cache.get((state, step))
        if states is None:
            states = tuple(self._model.next_states(state, step))
            self._next_states_cache[state, step] = states
        return states
