"""Vote transfers between choices, shared by `irv` and `scottish_stv`.

1. A ballot counts for its highest-ranked continuing choice, at its current value.
2. A ballot is truncated at the first rank that several choices share, even if only one of them is
   continuing. A ballot without a unique first preference is void.
3. Equal ballots are stored once, with their total weight. A transfer removes the choices that have
   left the count, so ballots merge as the count proceeds.
4. None of the above stands once for each seat, its copies ranked one after the other. A copy cannot
   be excluded before the one ahead of it is elected, and is excluded together with that one.
"""

from collections.abc import Container, Iterator, Sequence
from typing import cast

from quorate_counting.answers import EQUAL_RANK, EQUAL_RANK_WIDE, Profile, is_wide, unpack_numbers
from quorate_counting.questions import Question
from quorate_counting.result import Round, Tie
from quorate_counting.tie_break import Lot, UnbrokenTie


class _WideRanking(tuple[int, ...]):
    """A ranking of more than 255 choices, with the part of `bytes` that the count uses."""

    __slots__ = ()

    def translate(self, _table: None, gone: Container[int]) -> "_WideRanking":
        return _WideRanking(choice for choice in self if choice not in gone)


Pile = dict[bytes, int]
"""The number of ballots with each ranking. A `_WideRanking` stands in for bytes."""


class TransferCount:
    """The state of a count: the continuing choices, their ballots, and the rounds so far.

    `unit` is the value of one vote. `votes`, `lost` and `cut` are as in `Round`.
    """

    def __init__(self, question: Question, profile: Profile, lot: Lot, unit: int) -> None:
        choices = range(len(question.choices))
        self.continuing = list(choices)
        self.elected: list[int] = []
        self.rounds: list[Round] = []
        self.ties: list[Tie] = []
        self.lost = 0
        self.cut = 0
        self._lot = lot
        self._history_class = [0 for _ in choices]
        """Equal for choices that had equal votes in every round so far."""
        self._wide = is_wide(question)
        piles: list[Pile] = [{} for _ in choices]
        void = 0
        for ranking, ballots in truncated_rankings(question, profile):
            if ranking:
                pile = piles[ranking[0]]
                pile[ranking] = pile.get(ranking, 0) + ballots
            else:
                void += ballots
        self.void = void
        self.votes = [sum(pile.values()) * unit for pile in piles]
        self.valid = sum(self.votes) // unit
        # Ballots of equal value share a pile.
        self._piles_by_value: list[dict[int, Pile]] = [{unit: pile} for pile in piles]

    def transfer(self, source: int, amount: int) -> None:
        """Transfer a choice's ballots at a total value of `amount`. It keeps its other votes.

        A ballot's new value is amount * value / votes, rounded down. Any continuing choice can
        receive ballots, so `source` must no longer be continuing.
        """
        held = self.votes[source]
        piles_by_value = self._piles_by_value
        recipients = frozenset(self.continuing)
        gone = [choice for choice in range(len(piles_by_value)) if choice not in recipients]
        struck = cast("bytes", frozenset(gone)) if self._wide else bytes(gone)
        got = [0] * len(piles_by_value)
        lost = 0
        for value, pile in piles_by_value[source].items():
            worth = amount * value // held if held else 0
            to = {
                choice: piles_by_value[choice].setdefault(worth, {}) for choice in self.continuing
            }
            ballots_by_choice = [0] * len(piles_by_value)
            for ballot, ballots in pile.items():
                ranking = ballot.translate(None, struck)
                if ranking:
                    recipient = ranking[0]
                    ballots_by_choice[recipient] += ballots
                    onto = to[recipient]
                    onto[ranking] = onto.get(ranking, 0) + ballots
                else:
                    lost += ballots * worth
            for choice in self.continuing:
                got[choice] += ballots_by_choice[choice] * worth
        piles_by_value[source] = {}
        self.votes[source] -= amount
        for choice in self.continuing:
            self.votes[choice] += got[choice]
        self.lost += lost
        self.cut += amount - lost - sum(got)

    def end_round(self, step: str, of: int, elected: list[int]) -> None:
        """Record the totals, and the choices elected in this round."""
        self.elected += elected
        self.continuing = [choice for choice in self.continuing if choice not in elected]
        votes = tuple(self.votes)
        self.rounds.append(Round(step, of, votes, self.lost, self.cut, tuple(elected)))
        past = [(votes[choice], before) for choice, before in enumerate(self._history_class)]
        numbers = {each: number for number, each in enumerate(sorted(frozenset(past)))}
        self._history_class = [numbers[each] for each in past]

    def pick(self, step: str, among: list[int], *, most: bool) -> int:
        """Return the choice with the most votes, or the fewest.

        A tie is broken by the latest earlier round in which the tied choices differed, repeatedly,
        and then by the lot. Raises UnbrokenTie if the question allows no lot.
        """
        extreme = max if most else min
        best = extreme(self.votes[choice] for choice in among)
        level: list[int] = [choice for choice in among if self.votes[choice] == best]
        now = earlier = len(self.rounds)
        while self._differ(level):
            earlier -= 1
            votes = self.rounds[earlier - 1].votes
            best = extreme(votes[choice] for choice in level)
            left = [choice for choice in level if votes[choice] == best]
            if len(left) < len(level):
                self.ties.append(Tie(step, tuple(level), tuple(left), "round", now, earlier))
                level = left
        if len(level) > 1:
            if not self._lot.breaks_ties:
                self.ties.append(Tie(step, tuple(level), (), self._lot.name, now))
                raise UnbrokenTie
            drawn = self._lot.order(level)[0 if most else -1]
            self.ties.append(Tie(step, tuple(level), (drawn,), self._lot.name, now))
            return drawn
        return level[0]

    def _differ(self, level: list[int]) -> bool:
        """Return whether these choices had different votes in any round."""
        return any(self._history_class[choice] != self._history_class[level[0]] for choice in level)


def contenders(question: Question, continuing: Sequence[int]) -> list[int]:
    """Return the continuing choices that can be excluded (rule 4)."""
    waiting = _copies(question, continuing)[1:]
    return [choice for choice in continuing if choice not in waiting]


def survivors(question: Question, continuing: Sequence[int], loser: int) -> list[int]:
    """Return the continuing choices after an exclusion (rule 4)."""
    copies = _copies(question, continuing)
    gone = copies if loser in copies else [loser]
    return [choice for choice in continuing if choice not in gone]


def unopposed(question: Question, continuing: Sequence[int], vacancies: int) -> list[int]:
    """Return the choices that take the vacancies because nobody else is left; else none."""
    if len(continuing) <= vacancies or len(contenders(question, continuing)) == 1:
        return list(continuing[:vacancies])
    return []


def _copies(question: Question, among: Sequence[int]) -> list[int]:
    name = question.none_of_the_above
    return [choice for choice in among if question.choices[choice] == name] if name else []


def truncated_rankings(question: Question, profile: Profile) -> Iterator[tuple[bytes, int]]:
    """Yield each ranking up to its first shared rank, with its weight."""
    if is_wide(question):
        for packed, ballots in profile.items():
            ranking = _WideRanking(unpack_numbers(question, packed))
            if EQUAL_RANK_WIDE in ranking:
                ranking = _WideRanking(ranking[: ranking.index(EQUAL_RANK_WIDE) - 1])
            yield cast("bytes", ranking), ballots
        return
    for packed, ballots in profile.items():
        yield (packed[: packed.index(EQUAL_RANK) - 1] if EQUAL_RANK in packed else packed), ballots
