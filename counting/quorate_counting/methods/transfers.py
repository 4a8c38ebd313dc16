"""Vote transfers between choices, for `irv` and `scottish_stv`. `meek` shares the functions.

Ranked ballots lie in piles, one pile for each choice. A choice is *continuing* until it is elected
or excluded. Then its ballots move on to their next preferences: at their current value after an
exclusion, and at a reduced value if they carry a winner's surplus.

1. A ballot counts for its highest-ranked continuing choice, at its current value.
2. A ballot is truncated at the first rank that several choices share, even if only one of them is
   continuing. A ballot without a unique first preference is void.
3. Equal ballots are stored once, with their total weight. A transfer removes the choices that have
   left the count, so ballots merge as the count proceeds.
4. None of the above stands once for each seat, its copies ranked one after the other. A copy cannot
   be excluded before the one ahead of it is elected, and is excluded together with that one.
   `slate.py` makes the copies.
"""

from collections.abc import Container, Iterator, Sequence
from typing import cast

from quorate_counting.answers import EQUAL_RANK, EQUAL_RANK_WIDE, Profile, is_wide, unpack_numbers
from quorate_counting.questions import Question
from quorate_counting.result import Round, Tie
from quorate_counting.tie_break import Lot, UnbrokenTie


class _WideRanking(tuple[int, ...]):
    """A ranking of more than 255 choices, with the part of `bytes` that the count uses.

    Any other ranking is `bytes`, with one byte for each choice, the best first. A transfer can then
    delete all departed choices with one call of `bytes.translate`.
    """

    __slots__ = ()

    def translate(self, _table: None, deleted: Container[int]) -> "_WideRanking":
        """Return the ranking without these choices, as `bytes.translate` does."""
        return _WideRanking(choice for choice in self if choice not in deleted)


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
        """A number for each choice. Two are equal if the choices had equal votes in every round."""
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
        # For each choice, its piles by the value of one ballot. At first each is worth one vote.
        self._piles_by_value: list[dict[int, Pile]] = [{unit: pile} for pile in piles]

    def transfer(self, source: int, amount: int) -> None:
        """Transfer a choice's ballots at a total value of `amount`. It keeps its other votes.

        A ballot's new value is `amount` * its old value / the choice's votes, rounded down. Any
        continuing choice can receive ballots, so `source` must no longer be continuing.
        """
        source_votes = self.votes[source]
        piles_by_value = self._piles_by_value
        choice_count = len(piles_by_value)
        recipients = frozenset(self.continuing)
        departed = [choice for choice in range(choice_count) if choice not in recipients]
        to_delete = cast("bytes", frozenset(departed)) if self._wide else bytes(departed)

        gains = [0] * choice_count
        lost = 0
        for old_value, pile in piles_by_value[source].items():
            new_value = amount * old_value // source_votes if source_votes else 0
            target_piles = {
                choice: piles_by_value[choice].setdefault(new_value, {})
                for choice in self.continuing
            }
            ballots_by_choice = [0] * choice_count
            for old_ranking, ballots in pile.items():
                ranking = old_ranking.translate(None, to_delete)
                if ranking:
                    recipient = ranking[0]
                    ballots_by_choice[recipient] += ballots
                    target_pile = target_piles[recipient]
                    target_pile[ranking] = target_pile.get(ranking, 0) + ballots
                else:
                    lost += ballots * new_value
            for choice in self.continuing:
                gains[choice] += ballots_by_choice[choice] * new_value

        piles_by_value[source] = {}
        self.votes[source] -= amount
        for choice in self.continuing:
            self.votes[choice] += gains[choice]
        self.lost += lost
        self.cut += amount - lost - sum(gains)

    def end_round(self, step: str, source: int, elected: list[int]) -> None:
        """Record the totals, and the choices elected in this round. `source` is `Round.of`."""
        self.elected += elected
        self.continuing = [choice for choice in self.continuing if choice not in elected]
        votes = tuple(self.votes)
        self.rounds.append(Round(step, source, votes, self.lost, self.cut, tuple(elected)))

        # Two choices stay in one history class if they were in one, and have equal votes again.
        # The classes tell `pick` whether any earlier round can break a tie.
        histories = list(zip(votes, self._history_class, strict=True))
        classes = {history: number for number, history in enumerate(sorted(frozenset(histories)))}
        self._history_class = [classes[history] for history in histories]

    def pick(self, step: str, among: list[int], *, most: bool) -> int:
        """Return the choice with the most votes, or the fewest. `step` is a tie's `Tie.step`.

        A tie is broken by the latest earlier round in which the tied choices differed, repeatedly,
        and then by the lot. Raises UnbrokenTie if the question allows no lot.
        """
        extreme = max if most else min
        extreme_votes = extreme(self.votes[choice] for choice in among)
        tied: list[int] = [choice for choice in among if self.votes[choice] == extreme_votes]

        round_number = len(self.rounds)
        earlier_number = round_number
        while self._have_differed(tied):
            earlier_number -= 1
            votes = self.rounds[earlier_number - 1].votes
            extreme_votes = extreme(votes[choice] for choice in tied)
            still_tied = [choice for choice in tied if votes[choice] == extreme_votes]
            if len(still_tied) < len(tied):
                tie = Tie(
                    step, tuple(tied), tuple(still_tied), "round", round_number, earlier_number
                )
                self.ties.append(tie)
                tied = still_tied
        if len(tied) == 1:
            return tied[0]

        if not self._lot.breaks_ties:
            self.ties.append(Tie(step, tuple(tied), (), self._lot.name, round_number))
            raise UnbrokenTie
        lot_order = self._lot.order(tied)
        drawn = lot_order[0] if most else lot_order[-1]
        self.ties.append(Tie(step, tuple(tied), (drawn,), self._lot.name, round_number))
        return drawn

    def _have_differed(self, choices: list[int]) -> bool:
        """Return whether these choices had different votes in any round."""
        first_class = self._history_class[choices[0]]
        return any(self._history_class[choice] != first_class for choice in choices)


def find_excludable(question: Question, continuing: Sequence[int]) -> list[int]:
    """Return the continuing choices but the waiting copies of none of the above (rule 4)."""
    waiting_copies = _find_copies_of_none(question, continuing)[1:]
    return [choice for choice in continuing if choice not in waiting_copies]


def find_survivors(question: Question, continuing: Sequence[int], loser: int) -> list[int]:
    """Return the continuing choices without the loser, and without its copies (rule 4)."""
    copies = _find_copies_of_none(question, continuing)
    excluded = copies if loser in copies else [loser]
    return [choice for choice in continuing if choice not in excluded]


def find_unopposed(question: Question, continuing: Sequence[int], vacancies: int) -> list[int]:
    """Return the choices that take the vacancies because nobody else is left; else none."""
    # If only one choice can be excluded, any others are its copies: none of the above is alone.
    if len(continuing) <= vacancies or len(find_excludable(question, continuing)) == 1:
        return list(continuing[:vacancies])
    return []


def _find_copies_of_none(question: Question, among: Sequence[int]) -> list[int]:
    """Return the copies of none of the above among these choices."""
    if not question.none_of_the_above:
        return []
    return [choice for choice in among if question.choices[choice] == question.none_of_the_above]


def truncated_rankings(question: Question, profile: Profile) -> Iterator[tuple[bytes, int]]:
    """Yield each ranking up to its first shared rank, with its weight.

    A packed ranking has a marker between two choices of equal rank. The first of them stands before
    the marker, so it is cut off too: A > B = C is packed as A, B, marker, C, and becomes A.
    """
    if is_wide(question):
        for packed, ballots in profile.items():
            ranking = _WideRanking(unpack_numbers(question, packed))
            if EQUAL_RANK_WIDE in ranking:
                ranking = _WideRanking(ranking[: ranking.index(EQUAL_RANK_WIDE) - 1])
            yield cast("bytes", ranking), ballots
        return
    for packed, ballots in profile.items():
        if EQUAL_RANK in packed:
            yield packed[: packed.index(EQUAL_RANK) - 1], ballots
        else:
            yield packed, ballots
