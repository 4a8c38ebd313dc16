"""The oracle for the questions that bylaws demand. Like the model, it knows nothing of the product.

Each fills two seats. An *answer* has a number for each candidate: their votes, or their grade.
With write-ins, it has the chosen candidates and then the written spellings.
The *totals* count each candidate's votes or yes votes under their name, and void ones under None.
"""

from collections import Counter
from itertools import combinations, combinations_with_replacement, product
from typing import NamedTuple

SEATS = 2
NO, ABSTAIN, YES = range(3)
MEANINGS = {"Yewe": "Yew", "y e w": "Yew", "Ywe T.": "Yew", "oakk": "Oak", "<i>Müs": None}
"""What voters write in, and the name that the officer accepts each for."""


def _winners(standing):
    """Return each outcome that the lot may give. `standing` ranks the candidates who qualify."""
    if not standing:
        return {"Nobody"}
    outcomes = set()
    for winners in combinations(sorted(standing), min(SEATS, len(standing))):
        last = min(standing[winner] for winner in winners)
        if all(standing[loser] <= last for loser in standing.keys() - winners):
            outcomes.add(" and ".join(winners))
    return outcomes


class Cumulative(NamedTuple):
    """A voter spreads `votes`, and may leave some unused."""

    votes: int = SEATS
    max_per_candidate: int = SEATS

    method = "cumulative"
    has_decision = False
    takes_totals = True
    has_write_ins = False

    def __str__(self):
        return f"cumulative with {self.votes} votes"

    @property
    def settings(self):
        """What an officer enters besides the method and the seats. Defaults are left out."""
        settings = {}
        if self.votes != SEATS:
            settings["votes"] = self.votes
        if self.max_per_candidate != self.votes:
            settings["max_per_candidate"] = self.max_per_candidate
        return settings

    def answers(self, candidates):
        spreads = product(range(self.max_per_candidate + 1), repeat=len(candidates))
        return [answer for answer in spreads if 0 < sum(answer) <= self.votes]

    @property
    def excess(self):
        """An answer that is valid but for one vote too many."""
        return self.max_per_candidate, self.votes - self.max_per_candidate, 1

    def totals(self, candidates, answer, weight):
        given = zip(candidates, answer, strict=True)
        return Counter({name: votes * weight for name, votes in given if votes})

    def typed(self, _candidates, answer):
        """Return what a teller types for a paper."""
        return " ".join(str(votes or "-") for votes in answer)

    def in_words(self, candidates, answer):
        totals = self.totals(candidates, answer, 1)
        return ", ".join(f"{name} ({votes})" for name, votes in totals.items())

    def outcomes(self, candidates, totals):
        return _winners({name: totals[name] for name in candidates if totals[name]})

    def could_change(self, candidates, totals, weight):
        """Return whether uncounted papers of this weight could change the outcome."""
        counted = self.outcomes(candidates, totals)
        return any(
            self.outcomes(candidates, totals + self.totals(candidates, answer, weight)) != counted
            for answer in self.answers(candidates)
        )


class YesLimit(NamedTuple):
    """Each candidate gets yes, no or abstain, and a voter says yes at most `max_yes` times."""

    max_yes: int = SEATS

    method = "yes-no-abstain"
    has_decision = True
    takes_totals = False
    has_write_ins = False

    def __str__(self):
        return f"at most {self.max_yes} yes"

    @property
    def settings(self):
        return {"max_yes": self.max_yes}

    def answers(self, candidates):
        gradings = product((NO, ABSTAIN, YES), repeat=len(candidates))
        return [answer for answer in gradings if 0 < answer.count(YES) <= self.max_yes]

    @property
    def excess(self):
        return (YES, YES, YES) if self.max_yes == 2 else (YES, YES, NO)

    def totals(self, candidates, answer, weight):
        """No votes are counted under the name and "no"."""
        totals = Counter()
        for name, grade in zip(candidates, answer, strict=True):
            if grade != ABSTAIN:
                totals[name if grade == YES else (name, "no")] = weight
        return totals

    def typed(self, _candidates, answer):
        return " ".join("nay"[grade] for grade in answer)

    def in_words(self, candidates, answer):
        grades = [("No", "Abstain", "Yes")[grade] for grade in answer]
        return ", ".join(map("{} ({})".format, candidates, grades))

    def outcomes(self, candidates, totals):
        """A candidate needs more yes than no. Fewer no votes break a tie."""
        passed = [name for name in candidates if totals[name] > totals[name, "no"]]
        return _winners({name: (totals[name], -totals[name, "no"]) for name in passed})

    def could_change(self, candidates, totals, weight):
        """Apply the manual's safe lead, which any loser ends by drawing level with a winner."""
        outcome = min(self.outcomes(candidates, totals))
        winners = [name for name in candidates if name in outcome]
        if any(totals[name] <= totals[name, "no"] + weight for name in winners):
            return True
        last = min(totals[name] for name in winners) if len(winners) == SEATS else 0
        return any(
            totals[name] + weight > totals[name, "no"] and totals[name] + weight >= last
            for name in candidates
            if name not in winners
        )


class WriteIns(NamedTuple):
    """A voter chooses up to two, and may write either of them in."""

    is_reviewed: bool = False

    method = "plurality"
    has_decision = False
    takes_totals = False
    has_write_ins = True

    def __str__(self):
        return "with write-ins"

    @property
    def settings(self):
        return {"write_ins": True}

    def answers(self, candidates):
        names = [*candidates, *sorted(MEANINGS)]
        return [*combinations(names, 1), *combinations(names, SEATS)]

    @property
    def excess(self):
        return "Oak", "Elm", "Yewe"

    def split(self, answer):
        """Return an answer's chosen candidates and its spellings."""
        spellings = [name for name in answer if name in MEANINGS]
        return [name for name in answer if name not in spellings], spellings

    def totals(self, _candidates, answer, weight):
        """Until the review, the votes of an answer with spellings are also under "unreviewed"."""
        chosen, spellings = self.split(answer)
        if not self.is_reviewed:
            return Counter(dict.fromkeys(chosen + ["unreviewed"] * bool(spellings), weight))
        meant = {*chosen, *map(MEANINGS.get, spellings)} - {None}
        return Counter(dict.fromkeys(meant or [None], weight))

    def typed(self, candidates, answer):
        chosen, spellings = self.split(answer)
        numbers = [str(candidates.index(name) + 1) for name in chosen]
        return " + ".join([" ".join(numbers) or "-", *spellings])

    def in_words(self, candidates, answer):
        """Return only whom an answer counts for."""
        totals = self.totals(candidates, answer, 1)
        return " and ".join(sorted(name for name in candidates if totals[name])) or "Write-in"

    def outcomes(self, candidates, totals):
        return _winners({name: totals[name] for name in candidates if totals[name]})

    def could_change(self, candidates, totals, weight):
        """The missing votes may go to any candidate, or to somebody who is not listed."""
        counted = self.outcomes(candidates, totals)
        everybody = [*candidates, "Unlisted"]
        return any(
            self.outcomes(everybody, totals + Counter({name: weight})) != counted
            for name in everybody
        )


class Spread(tuple):
    """An answer with write-ins that has each name once for each of its cumulative votes."""

    __slots__ = ()


class CumulativeWriteIns(WriteIns):
    """A voter has two votes, and may give either or both to a written name."""

    __slots__ = ()
    method = "cumulative"

    def __str__(self):
        return "cumulative, with write-ins"

    def answers(self, candidates):
        names = [*candidates, *sorted(MEANINGS)]
        spreads = [*combinations(names, 1), *combinations_with_replacement(names, SEATS)]
        return list(map(Spread, spreads))

    @property
    def excess(self):
        return Spread(("Oak", "Yewe", "Yewe"))

    def totals(self, _candidates, answer, weight):
        chosen, spellings = self.split(answer)
        if self.is_reviewed:
            meant = [MEANINGS[spelling] for spelling in spellings if MEANINGS[spelling]]
        else:
            meant = ["unreviewed"] * len(spellings)
        votes = Counter(chosen + meant or [None])
        return Counter({name: count * weight for name, count in votes.items()})

    def typed(self, candidates, answer):
        _, spellings = self.split(answer)
        boxes = " ".join(str(answer.count(name) or "-") for name in candidates)
        written = [f"{spelling} = {votes}" for spelling, votes in Counter(spellings).items()]
        return " + ".join([boxes, *written])

    def could_change(self, candidates, totals, weight):
        """`weight` has the written votes once, and each uncounted paper has two votes."""
        papers = weight - totals["unreviewed"]
        return super().could_change(candidates, totals, weight + papers)


RULES = Cumulative(), Cumulative(votes=4, max_per_candidate=3), YesLimit(), YesLimit(max_yes=1)
