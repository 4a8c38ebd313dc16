"""Small random questions with withheld ballots, and every way in which those could be filled in."""

from collections import Counter
from itertools import combinations, product

from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.questions import TIE_BREAKS
from quorate_counting.rules import Presence

BASES = ["yes+no", "yes+no+invalid", "ballots", "present", "entitled"]
HALF = {"more_than": "1/2"}


def random_question(rng):
    share = rng.choice([HALF, HALF, {"at_least": "2/3"}, {"at_least": "1/4"}])
    fields = {"id": "q", "text": "?", "majority": share | {"of": rng.choice(BASES)}}
    if rng.random() < 0.2:
        fields["quorum"] = {"at_least": "3/4", "by": "weight"}
    if rng.random() < 0.3:
        casting = share == HALF and rng.random() < 0.5
        return Question.from_json(fields | {"method": "motion", "casting_vote": casting})
    if rng.random() < 0.4:
        del fields["majority"]
    fields |= {
        "method": "plurality",
        "choices": list("ABCD"[: rng.randint(1, 4)]),
        "seats": rng.choice([1, 1, 2]),
        "ties": rng.choice(TIE_BREAKS),
        "runoff": rng.choice([0, 2, 2]),
        "none_of_the_above": rng.random() < 0.3,
    }
    return Question.from_json(fields)


class WithheldCase:
    """A random count with withheld ballots of the given `weights`. `result` leaves them out."""

    def __init__(self, rng):
        self.question = question = random_question(rng)
        choices = range(len(question.choices))
        self.answers = []
        for size in range(question.max + 1):
            self.answers += [pack(question, chosen) for chosen in combinations(choices, size)]
        self.profile = Counter({rng.choice(self.answers): rng.randint(1, 9) for _ in range(4)})
        self.weights = [rng.randint(1, 3) for _ in range(rng.randint(1, 2))]
        self.withdrawn = [0] if len(question.candidates) > 1 and rng.random() < 0.2 else []
        self.cast = self.profile.total() + sum(self.weights) + rng.choice([0, 0, 2])
        self.entitled = Headcount(9, self.cast + rng.randint(0, 8))
        self.result = self._count(self.profile, b"")

    def completions(self):
        """Yield the results of counting every ballot, under many lots where one is drawn."""
        for answers in product(self.answers, repeat=len(self.weights)):
            profile = self.profile.copy()
            for answer, weight in zip(answers, self.weights, strict=True):
                profile[answer] += weight
            result = self._count(profile, b"")
            yield result
            if any(tie.by == "lot" for tie in result.ties):
                yield from (self._count(profile, bytes([seed])) for seed in range(20))

    def _count(self, profile, seed):
        voted = Headcount(5, self.cast)
        context = Context(
            voted=voted,
            weighted=True,
            invalid=self.cast - profile.total(),
            withdrawn=self.withdrawn,
            presence=Presence(members=self.entitled, voting=voted),
        )
        return count(self.question, profile, seed, context)
