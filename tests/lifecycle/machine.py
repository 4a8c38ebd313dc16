"""The state machine for Hypothesis, which generates a story and shrinks one that fails.

A story takes seconds, where Hypothesis expects milliseconds. So:

Rule 1. A seed is one story. Its draws come from `SeededProvider`. Hypothesis's own would begin with
        trivial examples, turn off half of the rules, and change with its version.
Rule 2. Shrinking only drops steps. A step that the failed story lacks is not taken.
Rule 3. Steps whose verdict is known are played only when a new step follows them.
"""

import sys
from contextlib import suppress
from random import Random

from hypothesis import HealthCheck, Phase, Verbosity, seed, settings
from hypothesis import strategies as st
from hypothesis.internal.conjecture.providers import AVAILABLE_PROVIDERS, PrimitiveProvider
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule, run_state_machine_as_test

from lifecycle.script import (
    BYLAWS,
    COMMITTEES,
    ELECTORATES,
    OFFLINE_VOTES,
    OLD_ROLL,
    THREE_NODES,
    Step,
)
from lifecycle.steps import FREQUENCIES
from lifecycle.story import Story

DRAWS = 42
"""About 30 of these find something to do. Three nodes are slower, and get the first half."""
NAMES = st.sampled_from(
    [step.__name__ for step, frequency in FREQUENCIES.items() for _ in range(frequency)]
)
NUMBERS = st.integers(0, 99_999)
"""0 is no step, so that the simplest example is the empty story."""
WIND_UP = Step("wind_up", seed=0)
ABSENCE = "call_for_proxies", "send_apologies", "follow_instructions", "end_meeting"
"""Every eighth seed from 1000 begins with these. Tests pin the stories of lower seeds."""
NOMINATIONS = "elect_nominees"
"""Every fourth seed from 1001 begins with this."""
DISTRICTS = "elect_by_district"
"""Every fourth seed from 1003 begins with this."""


class ViolationError(AssertionError):
    """A story has failed."""


class Search:
    """The verdicts on one seed's story and its shorter versions.

    Attributes:
        verdicts: for each sequence of steps that was judged, its failure or None.
        story: the first story that was played, which is the seed's whole one.
        failure: the shortest failure so far, or None.
    """

    def __init__(self, mishap, nodes):
        self.mishap = mishap
        self.nodes = nodes
        self.verdicts = {}
        self.story = None
        self.failure = None

    def admits(self, steps, step):
        """Return whether a step may follow these."""
        if self.failure is None:
            # Elections and people are named after their step's seed, so no seed may repeat.
            return all(step.seed != earlier.seed % THREE_NODES for earlier in steps)
        # `in` consumes the iterator, so this asks for a subsequence of the failed story.
        remaining = iter(self.failure.steps)
        return all(wanted in remaining for wanted in (*steps, step))

    def judge(self, story, steps):
        """Return whether these steps pass.

        Raises ViolationError if the last one fails at the same check as the first failure did.
        """
        if steps not in self.verdicts:
            if self.story is None:
                self.story = story
            self.verdicts[steps] = story.play(steps[story.offered :])
        failure = self.verdicts[steps]
        if failure is None:
            return True
        if self.failure and failure.origin != self.failure.origin:
            return False
        self.failure = failure
        for length in range(len(failure.steps)):
            self.verdicts[failure.steps[:length]] = None
        self.verdicts[failure.steps] = failure
        raise ViolationError


def kind_of_story(number):
    """Return the setting of a seed's story. One in four has the old roll."""
    settings_in_turn = (ELECTORATES, OFFLINE_VOTES, OLD_ROLL, OFFLINE_VOTES)
    return settings_in_turn[number % len(settings_in_turn)]


def has_bylaws(number):
    """Return whether a seed's story has the questions that bylaws demand. One in five has."""
    return number % 5 == 2


def has_committees(number):
    """Return whether a seed's story has named voters. From 600 on, about one in five has."""
    can_have = kind_of_story(number) != OLD_ROLL and not has_bylaws(number)
    return can_have and number >= 600 and number % 3 == 0


class Lifecycle(RuleBasedStateMachine):
    """Takes the steps that Hypothesis draws, until one fails."""

    def __init__(self, search):
        super().__init__()
        self._search = search
        self._story = Story()
        self._steps = ()
        self._goes_on = True

    @initialize(number=NUMBERS)
    def found(self, number):
        setting = kind_of_story(SeededProvider.seed)
        if has_bylaws(SeededProvider.seed):
            setting += BYLAWS
        if has_committees(SeededProvider.seed):
            setting += COMMITTEES
        if self._search.nodes == 3:
            setting += THREE_NODES
        if number:
            self.step("found", number + setting)
        if not self._steps:
            self._goes_on = False
        if SeededProvider.seed >= 1000 and SeededProvider.seed % 8 == 0:
            for position, name in enumerate(ABSENCE, 1):
                mishap = "none" if position == 1 else self._search.mishap
                self._take(Step(name, number + position, mishap))
        if SeededProvider.seed >= 1000 and SeededProvider.seed % 4 == 1:
            self._take(Step(NOMINATIONS, number + 1, self._search.mishap))
        if SeededProvider.seed >= 1000 and SeededProvider.seed % 4 == 3:
            self._take(Step(DISTRICTS, number + 1, self._search.mishap))

    @rule(name=NAMES, number=NUMBERS)
    def step(self, name, number):
        if number:
            self._take(Step(name, number, self._search.mishap))

    def teardown(self):
        try:
            if self._steps and sys.exception() is None:
                self._take(WIND_UP)
        finally:
            self._story.close()

    def _take(self, step):
        if self._goes_on and self._search.admits(self._steps, step):
            self._steps += (step,)
            self._goes_on = self._search.judge(self._story, self._steps)


class SeededProvider(PrimitiveProvider):
    """Draws evenly, with a generator for each range: Hypothesis's own draws do not shift ours."""

    lifetime = "test_case"
    seed = 0

    def __init__(self, data):
        super().__init__(data)
        self._generators = {}

    def draw_integer(self, min_value=None, max_value=None, **_):
        if max_value not in self._generators:
            self._generators[max_value] = Random(f"{self.seed} {max_value}")  # noqa: S311
        return self._generators[max_value].randint(min_value, max_value)

    def draw_boolean(self, p=0.5):
        """Be true only where Hypothesis forces it."""
        return p == 1

    def _unused(self, *_, **__):
        raise NotImplementedError("a story is made of integers")

    draw_bytes = draw_float = draw_string = _unused


AVAILABLE_PROVIDERS["lifecycle"] = SeededProvider


def explore(number, *, shrink=True, mishap="", nodes=1):
    """Play a seed's story, and return the `Search`. With `mishap`, every step has that."""
    search = Search(mishap, nodes)
    SeededProvider.seed = number
    search_settings = settings(
        backend="lifecycle",
        database=None,
        deadline=None,
        max_examples=2,  # the first is the simplest
        phases=[Phase.generate, Phase.shrink] if shrink else [Phase.generate],
        report_multiple_bugs=False,
        stateful_step_count=DRAWS if nodes == 1 else DRAWS // 2,
        suppress_health_check=list(HealthCheck),
        verbosity=Verbosity.quiet,
    )
    with suppress(ViolationError):
        run_state_machine_as_test(seed(number)(lambda: Lifecycle(search)), settings=search_settings)
    assert search.failure or search.story.taken[-1] == WIND_UP, (
        "the story was not played to its end"
    )
    return search
