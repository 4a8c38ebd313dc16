"""Adapts an election's definition to the roll's weights and their unit.

`weighted = false` is the default for a whole election, so the canonical form omits it. Only a
question can state it, in version 2. The questions get it only if the roll has weights: every other
election keeps its bytes.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace

from quorate_client import LocalError, WrittenElection
from quorate_counting.definition import Definition
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.units import with_unit


def state_weighting(written: WrittenElection, weights: Mapping[int, int]) -> WrittenElection:
    """Return the election with `weighted = false` in its questions, if the roll needs that.

    `weights` has the number of voters with each weight.
    """
    definition = written.definition
    roll_has_weights = any(weight != 1 for weight in weights)
    if written.ignores_weights and roll_has_weights and not definition.states_weighting:
        return replace(written, definition=with_one_vote_each(definition))
    return written


def with_list_unit(written: WrittenElection, open_list: Callable[[], CodeList]) -> WrittenElection:
    """Return the election with the member list's unit, if it uses weights. Raises LocalError."""
    codes = None
    if written.definition.uses_weights:
        with suppress(LocalError):  # a damaged code list is no reason to hold up an election
            codes = open_list()
    return replace(written, definition=with_unit(written.definition, codes))


def with_one_vote_each(definition: Definition) -> Definition:
    """Return the definition with `weighted = false` in every question."""
    questions = tuple(replace(question, weighted=False) for question in definition.questions)
    return replace(definition, questions=questions)
