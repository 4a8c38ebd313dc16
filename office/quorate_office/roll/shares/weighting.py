"""What the roll's weights mean for an election's definition.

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
    """Return the election with `weighted = false` in its questions, if the roll needs that."""
    definition = written.definition
    if not written.ignores_weights or definition.states_weighting or weights.keys() <= {1}:
        return written
    return replace(written, definition=with_one_vote_each(definition))


def with_list_unit(written: WrittenElection, open_list: Callable[[], CodeList]) -> WrittenElection:
    """Return the election with the member list's unit, if it uses weights. Raises LocalError."""
    letters = None
    with suppress(LocalError):  # a damaged code list is no reason to hold up an election
        letters = open_list() if written.definition.uses_weights else None
    return replace(written, definition=with_unit(written.definition, letters))


def with_one_vote_each(definition: Definition) -> Definition:
    """Return the definition with `weighted = false` in every question."""
    questions = tuple(replace(each, weighted=False) for each in definition.questions)
    return replace(definition, questions=questions)
