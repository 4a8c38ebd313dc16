"""Carries a file's `weighted = false` into a definition.

For the whole election that is the default, so the canonical form omits it. Only a question can
state it, in version 2. The questions get it only if the roll has weights: every other
election keeps its bytes.
"""

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import replace

from quorate_client import Client, WrittenElection
from quorate_client.sealed.definition import replay_roll
from quorate_counting.definition import Definition


def count_weights(client: Client, groups: Collection[str]) -> Counter[int]:
    """Return how many voters of these groups have each weight on the signed roll."""
    voters = replay_roll(client.get_roll_log()).values()
    return Counter(weight for group, weight in voters if group in groups)


def state_weighting(written: WrittenElection, weights: Mapping[int, int]) -> WrittenElection:
    """Return the election with `weighted = false` in its questions, if the roll needs that."""
    definition = written.definition
    if not written.ignores_weights or definition.states_weighting or weights.keys() <= {1}:
        return written
    return replace(written, definition=with_one_vote_each(definition))


def with_one_vote_each(definition: Definition) -> Definition:
    """Return the definition with `weighted = false` in every question."""
    questions = tuple(replace(each, weighted=False) for each in definition.questions)
    return replace(definition, questions=questions)
