"""What the cells and headings of a ballot sheet mean."""

import re
from collections.abc import Collection, Iterable
from typing import Literal, NamedTuple

from quorate_counting.answer_words import meaning_of
from quorate_counting.formats.model import MAX_CANDIDATES
from quorate_counting.formats.table import fold, plain_digits
from quorate_counting.naming import contains_digits
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_counting.vocabulary import FIRST_LANGUAGES, Words, position_in

NO_OPINION = Words("<marks.no_opinion>")
NO_MARK = Words("|--?|\u2013|\u2014|<marks.blank>|<marks.no_opinion>|<answers.abstain>")
BLANK_OR_NAME = Words("<marks.blank_or_name>")
SPOILT = Words("<marks.spoilt>|<marks.spoilt_or_name>")
SPOILT_OR_NAME = Words("<marks.spoilt_or_name>")
OVERVOTES = Words("<marks.overvote>")
_TICKED = Words("[x\u2713\u2714\u2717]|<marks.ticked>|<answers.yes>")
_UNTICKED = Words("<marks.unticked>|<answers.no>")

_ORDINAL = "(?:[0-9]{1,4}<numbers.ordinal_endings>|<numbers.ordinals>)"
_RANK = "(?:<ranks.rank>|<ranks.choice>|<ranks.option>)"
_NAMED_RANK = (
    rf"(?<![^\W_])(?:({_ORDINAL})[ _-]?{_RANK}"
    rf"|{_RANK}[ _#-]*(?:<ranks.number_sign> ?)?([0-9]{{1,4}}))(?![^\W_])"
)
_RANK_HEADING = Words(_NAMED_RANK)
_SURE_RANK = Words(rf"{_ORDINAL}|<ranks.rank>")
_OPTION = Words("<ranks.option>")
_ANY_ORDINAL = Words(_ORDINAL)
_SURE_ORDINAL = Words(_ORDINAL, FIRST_LANGUAGES)
"""Alone, those of other languages are also classes and days of the week: 1a, 2e, Segunda."""
_LABEL = r"(?: ?\(.*\)| ?[-=:\u2013] ?[^\W\d].*)?"  # as in "1 (best)" and "5 - excellent"
_POINTS = "(?:<ranks.points>|[\u2605\u2b50])"
_NUMBER = Words(rf"([0-9]{{1,4}})( ?{_POINTS})?{_LABEL}")
_RANK_CELL = Words(rf"(?:{_NAMED_RANK}|({_ORDINAL})|#([0-9]{{1,4}})){_LABEL}")
_SCALE_END = Words(
    rf"(?<![\w.])([0-9]{{1,3}})(?: {_POINTS})?"
    r"(?: ?[-=:(\u2013] ?| <ranks.means> )(?:<ranks.article> )?"
    r"(?:(<ranks.best>)|<ranks.worst>)\b(?! <ranks.towards>\b)"
)
_NO_CANDIDATE = Words(
    r'[-?"*./]+|<marks.placeholder>|<marks.blank_or_name>|<marks.blank>|<answers.abstain>'
    "|<marks.spoilt>|<marks.spoilt_or_name>|<results.sum_or_name>"
)

Marks = tuple[int, ...]
"""The numbers in a cell: none, one, or several ranks of one candidate."""


class RankHeading(NamedTuple):
    """The rank that a heading names, and the rest of the heading.

    Attributes:
        is_sure: it can only be a rank. `Choice 2` and `2` could also be the names of candidates.
        is_weak: it is a candidate if its column has marks, as with `Opción 2`.
    """

    number: int
    rest: str = ""
    is_sure: bool = False
    is_weak: bool = False


class CellReader(dict[str, Marks | None]):
    """The marks in each cell of a column for a candidate, or None if the cell has no meaning.

    A sheet has many cells and few texts, so each text is parsed once.

    Args:
        question: the method and its scale.
        zero: what a 0 among ranks is: no mark, the lowest number, or None for a mistake.
        empty: further texts that stand for no mark.
    """

    def __init__(
        self, question: Question, zero: Marks | None = None, empty: Collection[str] = ()
    ) -> None:
        super().__init__()
        self.empty = set(map(fold, empty))
        self.question = question
        self.zero = zero
        self._grades = {fold(grade): at for at, grade in enumerate(question.grades)}
        if question.counting_method.yes_or_no and question.grades:
            self._grades |= {word.lower(): at for at, word in enumerate(YES_NO_GRADES)}

    def __missing__(self, cell: str) -> Marks | None:
        self[cell] = marks = self._parse(cell)
        return marks

    def first_mark(self, cell: str) -> int:
        """Return the first number in a cell, or 0 if it has none."""
        marks = self[cell]
        return marks[0] if marks else 0

    @property
    def expected(self) -> str:
        """What a cell should hold, for messages."""
        question = self.question
        if question.kind == "choosing":
            return "1 or x if it is chosen, else 0 or nothing"
        if question.kind == "ranking":
            return "a rank, 1 for the first, or nothing"
        if question.grades:
            return f"one of {', '.join(question.grades)}, or nothing"
        hint = " (see --top)" if question.counting_method.scale == "top" else ""
        return f"0 to {question.best}{hint}, or nothing"

    def _parse(self, cell: str) -> Marks | None:
        question = self.question
        text = fold(cell)
        if text in self.empty:
            return ()
        if cell in question.grades:
            return (question.grades.index(cell),)
        if (
            grade := self._grades.get(text, self._grades.get(meaning_of(text).lower()))
        ) is not None:
            return (grade,)
        if text in NO_MARK or text in BLANK_OR_NAME:
            return ()
        number = plain_number(text)
        if question.kind == "choosing":
            return {0: (), 1: (1,)}.get(_tick_or_number(text, number))
        if question.kind == "scoring":
            has_numbers = not contains_digits(question.grades) and not question.required_majority
            is_score = has_numbers and number in range(question.best + 1)
            return (number or 0,) if is_score else None
        if number == 0:
            return (0,) if has_points(text) else self.zero
        ranks = [number] if number else _named_ranks(text)
        return tuple(ranks) if all(0 < rank <= MAX_CANDIDATES for rank in ranks) else None


def is_ticked(text: str) -> bool | None:
    """Return whether a text such as `x` or `no` ticks a box, or None if it is neither."""
    is_yes = text in _TICKED
    return None if is_yes == (text in _UNTICKED) else is_yes


def _tick_or_number(text: str, number: int | None) -> int:
    """Return the number in a cell, 1 or 0 for a tick or none, and otherwise -1."""
    found = is_ticked(text) if number is None else number
    return -1 if found is None else int(found)


def has_points(text: str) -> bool:
    """Return whether a number has a unit of which more is better, as in `3 points`."""
    found = _NUMBER.fullmatch(plain_digits(text))
    return found is not None and found[2] is not None


def is_rank(text: str) -> bool:
    """Return whether a cell is a rank in words, such as `1st choice`."""
    return text in _RANK_CELL


def plain_number(text: str) -> int | None:
    """Return the number in a text such as `3`, `3.0` or `3 stars`."""
    found = _NUMBER.fullmatch(plain_digits(text))
    return int(found[1]) if found else None


def stated_best(text: str) -> Literal["lowest", "highest"] | None:
    """Return the best end of the scale, if a text has a label such as `1 (worst)` or `5 = best`."""
    found = _SCALE_END.search(text)
    if found is None:
        return None
    return "lowest" if (int(found[1]) <= 1) == bool(found[2]) else "highest"


def is_placeholder(name: str) -> bool:
    """Return whether a candidate's name more likely stands for no vote, as `none` does."""
    return name in _NO_CANDIDATE


def is_regular(ranks: Iterable[int]) -> bool:
    """Return whether ranks run from 1 without a tie or a gap. 0 is no rank."""
    given = sorted(filter(None, ranks))
    return given == list(range(1, len(given) + 1))


def rank_in_heading(title: str) -> RankHeading | None:
    """Return the rank that a heading names, if any."""
    text = _RANK_HEADING.comparable(title)
    if text.isascii() and text.isdigit() and len(text) < len(str(MAX_CANDIDATES)):
        return RankHeading(int(text))
    if text in _ANY_ORDINAL:
        is_sure = text in _SURE_ORDINAL
        return RankHeading(_ordinal_number(text), is_sure=is_sure, is_weak=not is_sure)
    found = _RANK_HEADING.search(text)
    if found is None:
        return None
    # The rest keeps its accents, unless dropping them has moved the positions.
    whole = fold(title) if len(fold(title)) == len(text) else text
    rest = f"{whole[: found.start()].strip()} {whole[found.end() :].strip()}".strip(" :-_")
    is_sure = _SURE_RANK.match(found[0]) is not None
    is_weak = not is_sure and _OPTION.match(found[0]) is not None
    return RankHeading(_ordinal_number(found[1] or found[2]), rest, is_sure, is_weak)


def _named_ranks(text: str) -> list[int]:
    """Return the ranks in `2nd choice` or `1st;3rd`, with 0 for anything else."""
    whole = _RANK_CELL.fullmatch(text)
    if whole is None and ";" in text and all(map(plain_number, text.split(";"))):
        return [plain_number(part) or 0 for part in text.split(";")]
    parts = [whole] if whole else [_RANK_CELL.fullmatch(part) for part in re.split("[;,] ?", text)]
    return [_ordinal_number(next(filter(None, part.groups()))) if part else 0 for part in parts]


def _ordinal_number(text: str) -> int:
    digits = re.match("[0-9]+", text)
    return int(digits[0]) if digits else position_in("numbers.ordinals", text)
