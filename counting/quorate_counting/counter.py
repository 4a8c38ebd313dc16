"""The entry point of counting: a question and its profile in, a result out.

1. Counting uses integers only: no floats, clock or randomness, and no order that differs between
   runs.
2. Blank answers are counted separately. They matter only to a quorum and to some majorities.
3. If there is no valid answer, nobody is elected: the lot does not replace voters.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from importlib import import_module

from quorate_counting.answers import SPOILT_PACKED, Profile
from quorate_counting.decision import Context, decide
from quorate_counting.questions import Question, QuestionError
from quorate_counting.registry import METHODS
from quorate_counting.result import Result, unit_of
from quorate_counting.slate import Slate
from quorate_counting.tie_break import Lot

# The registry names each counter's module, because importing it there would make a cycle.
_COUNTERS: Mapping[str, Callable[[Question, Profile, Lot], Result]] = {
    rule: import_module(f"quorate_counting.methods.{method.counter}").count
    for rule, method in METHODS.items()
}


def count(
    question: Question, profile: Profile, lot: bytes, context: Context | None = None
) -> Result:
    """Count the answers to a question, and apply its decision rules.

    `profile` maps packed answers to their total weights, which are below 2^128. `lot` is the seed
    for breaking ties; everybody who counts this question must use the same one. Raises
    QuestionError for an unknown method, and if a rule needs the electorate and `context` lacks it.
    """
    if question.rule not in _COUNTERS:
        raise QuestionError(f"method: {question.method} is not known")
    context = context or Context()
    given = {packed: weight for packed, weight in profile.items() if packed and weight}
    spoilt = given.pop(SPOILT_PACKED, 0)
    drawn = Lot(question, profile, lot)
    slate = Slate(question, context.withdrawn)
    standing, void = slate.translate(given)
    counted = _count_votes(slate.question, standing, drawn.renumbered(slate.originals))
    void += counted.void + spoilt
    counted = slate.restore(replace(counted, blank=profile.get(b"", 0), void=void))
    return decide(question, counted, drawn, context)


def _count_votes(question: Question, given: Profile, lot: Lot) -> Result:
    zeros = (0,) * len(question.choices)
    nothing = Result(blank=0, valid=0, elected=(), counts=zeros, unit=unit_of(question))
    counted = _COUNTERS[question.rule](question, given, lot) if given else nothing
    return counted if counted.valid else replace(nothing, void=counted.void)
