"""Weighted motions that also need a majority by heads."""

import random
from collections import Counter
from collections.abc import Sequence
from typing import Any

from quorate_counting import Context, Headcount, Question, Result, count
from quorate_counting.answers import SPOILT_PACKED

YES = b"\0"
NO = b"\1"
ABSTAIN = b"\2"
BLANK = b""
ANSWERS = (YES, NO, ABSTAIN, BLANK, SPOILT_PACKED)
HALF = {"more_than": "1/2"}
Ballots = Sequence[tuple[bytes, int]]
"""Each voter's packed answer and weight."""


def motion(**rules: Any) -> Question:
    return Question.from_json({"id": "q", "text": "Mend the roof?", "method": "motion", **rules})


def context_of(ballots: Ballots, entitled: Headcount, sealed: Sequence[int] = ()) -> Context:
    """Return the context of a count. `sealed` has the weights of withheld ballots."""
    total_weight = sum(weight for _, weight in ballots) + sum(sealed)
    return Context(
        entitled=entitled,
        voted=Headcount(len(ballots) + len(sealed), total_weight),
        weighted=True,
        heads=Counter(answer for answer, _ in ballots),
        invalid=sum(sealed),
        invalid_heads=len(sealed),
    )


def profile_of(ballots: Ballots) -> Counter[bytes]:
    profile = Counter[bytes]()
    for answer, weight in ballots:
        profile[answer] += weight
    return profile


def count_both(
    question: Question, ballots: Ballots, entitled: Headcount, sealed: Sequence[int] = ()
) -> Result:
    return count(question, profile_of(ballots), b"", context_of(ballots, entitled, sealed))


def random_case(rng: random.Random) -> tuple[Question, Ballots, Headcount, list[int]]:
    """Return the arguments of `count_both`."""
    bases = ("yes+no", "yes+no", "yes+no+invalid", "ballots", "entitled")
    casting_vote = rng.random() < 0.4
    shares = [HALF] if casting_vote else [HALF, {"at_least": "2/3"}, {"at_least": "1/3"}]
    by_weight = rng.choice(shares) | {"of": rng.choice(bases)}
    by_heads = rng.choice(shares) | {"of": rng.choice(bases)}
    question = motion(majority=by_weight, heads_majority=by_heads, casting_vote=casting_vote)
    answers = rng.choices(ANSWERS, (6, 3, 1, 1, 1), k=rng.randint(0, 9))
    ballots = [(answer, rng.choice((1, 1, 2, 5))) for answer in answers]
    sealed = [rng.choice((1, 3)) for _ in range(rng.randint(1, 2))]
    entitled = Headcount(len(ballots) + 3, profile_of(ballots).total() + 7)
    return question, ballots, entitled, sealed
