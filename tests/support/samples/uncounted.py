"""Small random questions of every method, with marks for paper that have no ballot."""

from collections import Counter
from contextlib import suppress

from quorate_counting import Context, Headcount, Question, QuestionError, count, pack
from quorate_counting.answers import SPOILT_PACKED
from quorate_counting.doubts import Doubts, assess
from quorate_counting.registry import METHODS
from quorate_counting.rules import Presence
from support.samples.withheld import BASES, HALF


def random_question(rng):
    method = rng.choice(list(METHODS.values()))
    choices = list("ABC" if method.is_motion else "ABCD"[: rng.choice([1, 2, 3, 3, 4, 4])])
    fields = {"id": "q", "text": "?", "choices": choices, "method": method.short_name}
    if method.scale == "grades":
        fields["grades"] = ["bad", "fair", "good"]
    share = rng.choice([HALF, HALF, {"at_least": "2/3"}])
    options = {
        "seats": rng.choice([2, 2, 3]),
        "majority": share | {"of": rng.choice(BASES)},
        "heads_majority": share | {"of": rng.choice(BASES)},
        "casting_vote": True,
        "default_option": choices[-1],
        "ratios": {"A": "2:1"},
        "threshold": {"at_least": "1/5"},
        "ties": rng.choice(["none", "ballot-order"]),
        "runoff": 0,
        "votes": 3,
        "max_per_candidate": 2,
        "max_yes": 1,
    }
    rare = {
        "none_of_the_above": choices[-1],
        "quorum": {"at_least": "3/4", "by": rng.choice(["heads", "weight", "both"])},
    }
    for chance, group in ((0.45, options), (0.2, rare)):
        for name, value in group.items():
            with suppress(QuestionError):  # the method does not allow this option
                if rng.random() < chance and Question.from_json(fields | {name: value}):
                    fields[name] = value
    try:
        return Question.from_json(fields)
    except QuestionError:  # too few choices for the method
        return random_question(rng)


def random_answer(rng, question):
    if rng.random() < 0.1:
        return rng.choice([b"", SPOILT_PACKED])
    choices = range(len(question.choices))
    named = rng.sample(choices, rng.choice([1, question.max, rng.randint(1, question.max)]))
    if question.counting_method.cumulative:
        answer = [0] * len(choices)
        for choice in named:
            most = min(question.best, question.votes_to_spread - sum(answer))
            answer[choice] = rng.choice([most, min(most, 1)])
    elif question.kind == "scoring":
        scores = [0, question.best, rng.randint(0, question.best)]
        answer = [rng.choice(scores) if choice in named else -1 for choice in choices]
        if question.max_yes:
            with_yes = [choice for choice in named if answer[choice] == question.best]
            for choice in with_yes[question.max_yes :]:
                answer[choice] = 0
    elif question.kind == "ranking":
        answer = [[choice] for choice in named]
    else:
        answer = sorted(named)
    return pack(question, answer)


class UncountedCase:
    """A random count with missing ballots. `papers` and `withheld` hold their weights.

    `result` leaves the papers out, and counts the withheld ballots as void.
    """

    def __init__(self, rng):
        self.question = question = random_question(rng)
        self.ballots = [
            (random_answer(rng, question), rng.randint(1, rng.choice([3, 9, 30])))
            for _ in range(rng.choice([0, 2, 3, 4, 4, 6, 6]))
        ]
        self.papers = [rng.randint(1, 2) for _ in range(rng.randint(1, 2))]
        self.withheld = [1] if rng.random() < 0.15 else []
        self.withdrawn = [0] if len(question.candidates) > 1 and rng.random() < 0.15 else []
        weights = [weight for _, weight in self.ballots] + self.papers + self.withheld
        self.entitled = headcount(weights + [2] * rng.randint(0, 2))
        self.result = self._count(self.ballots, self.withheld, b"")
        self.doubts = Doubts(withheld=headcount(self.withheld), papers=headcount(self.papers))
        self.shown = assess(question, self.result, self.doubts, weighted=True).result

    def completion(self, rng):
        """Return the result with every withheld ballot, and with some or all of the papers."""
        weights = self.withheld + [weight for weight in self.papers if rng.random() < 0.9]
        common_answer = random_answer(rng, self.question)
        ballots = list(self.ballots)
        for weight in weights:
            other_answer = random_answer(rng, self.question)
            ballots.append((rng.choice([common_answer, common_answer, other_answer]), weight))
        return self._count(ballots, [], rng.randbytes(1))

    def _count(self, ballots, withheld, seed):
        profile = Counter()
        for answer, weight in ballots:
            profile[answer] += weight
        context = Context(
            voted=headcount([weight for _, weight in ballots] + withheld),
            weighted=True,
            invalid=sum(withheld),
            withdrawn=self.withdrawn,
            presence=Presence(members=self.entitled, voting=self.entitled),
            heads=Counter(answer for answer, _ in ballots),
            invalid_heads=len(withheld),
        )
        return count(self.question, profile, seed, context)


def headcount(weights):
    return Headcount(len(weights), sum(weights))
