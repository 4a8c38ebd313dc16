"""What the cells and headings of a ballot sheet mean, in English and German."""

import re
from collections.abc import Iterable
from typing import Literal

from quorate_counting.formats.model import MAX_CANDIDATES
from quorate_counting.formats.table import fold, plain_digits
from quorate_counting.naming import contains_digits
from quorate_counting.questions import YES_NO_GRADES, Question, meaning_of

NO_OPINION = frozenset({"no opinion", "keine meinung"})
NO_MARK = NO_OPINION | {
    *("", "-", "--", "\u2013", "\u2014", "n/a", "blank", "(blank)", "leer", "undervote", "under"),
    *("skipped", "unranked", "not ranked", "no rank", "no preference", "no vote", "no answer"),
    *("abstain", "abstention", "enthaltung"),
    *("blank votes", "blank ballots", "blank papers", "leere stimmzettel"),
}
SPOILT = frozenset({"spoilt", "spoiled", "void", "invalid", "informal", "ungültig"}) | {
    *("ungültige", "ungültige stimmen", "ungültige stimmzettel"),
    *(
        f"{kind} {unit}"
        for kind in ("spoilt", "spoiled", "void", "invalid", "informal", "rejected")
        for unit in ("votes", "ballots", "papers", "ballot papers")
    ),
}
OVERVOTES = frozenset({"overvote", "over"})
ANSWER_WORDS = {"yes": 1, "ja": 1, "no": 0, "nein": 0}
CHOSEN = {
    **dict.fromkeys(("x", "y", "true", "wahr", "approve", "\u2713", "\u2714", "\u2717"), 1),
    **dict.fromkeys(("n", "false", "falsch", "disapprove"), 0),
    **ANSWER_WORDS,
}

_ORDINALS = {
    word: number
    for words in (
        "first second third fourth fifth sixth seventh eighth ninth tenth eleventh twelfth",
        "erste zweite dritte vierte fünfte sechste siebte achte neunte zehnte",
        "erst zweit dritt viert",
    )
    for number, word in enumerate(words.split(), 1)
}
_RANK = (
    r"(?:choice|preference|pref|rank(?:ing)?|place|pick|priority|wahl|präferenz|platz|rang|wunsch)"
)
_ORDINAL = rf"(?:[0-9]{{1,4}}(?:st|nd|rd|th|\.)|{'|'.join(_ORDINALS)})"
_NAMED_RANK = re.compile(
    rf"(?<![^\W_])(?:({_ORDINAL})[ _-]?{_RANK}|{_RANK}[ _#-]*([0-9]{{1,4}}))(?![^\W_])"
)
_LABEL = r"(?: ?\(.*\)| ?[-=:\u2013] ?[^\W\d].*)?"  # as in "1 (best)" and "5 - excellent"
_NUMBER = re.compile(rf"([0-9]{{1,4}})(?: (?:stars?|points?|punkte?))?{_LABEL}")
_RANK_CELL = re.compile(rf"(?:{_NAMED_RANK.pattern}|({_ORDINAL})|#([0-9]{{1,4}})){_LABEL}")
_SCALE_END = re.compile(
    r"(?<![\w.])([0-9]{1,3})(?: points?| punkte?| stars?)?"
    r"(?: ?[-=:(\u2013] ?| (?:is|for|to|being|means|für|ist) )(?:the |your |am )?"
    r"(?:(best|most|highest|favou?rite|favorit)|worst|least|lowest|schlechtest)(?:e[nrs]?)?\b"
    r"(?! to | first)"
)
_NO_CANDIDATE = re.compile(
    r'none|nil|null|nan?|[?"]+|-{3,}|abstain|abstentions?|enthaltung(?:en)?|leer|keine?r?'
    r"|(?:blank|invalid|spoilt|spoiled|void|ungültige?)(?: votes?| ballots?| papers?| stimmen)?"
)

Marks = tuple[int, ...]
"""The numbers in a cell: none, one, or several ranks of one candidate."""


class CellReader(dict[str, Marks | None]):
    """The marks in each cell of a column for a candidate, or None if the cell has no meaning.

    A sheet has many cells and few texts, so each text is parsed once.

    Args:
        question: the method and its scale.
        zero: what a 0 among ranks is: no mark, the lowest number, or None for a mistake.
    """

    def __init__(self, question: Question, zero: Marks | None = None) -> None:
        super().__init__()
        self.question = question
        self.zero = zero
        self._grades = {fold(grade): at for at, grade in enumerate(question.grades)}
        if question.counting_method.yes_or_no and question.grades:
            self._grades |= {word.lower(): at for at, word in enumerate(YES_NO_GRADES)}

    def __missing__(self, cell: str) -> Marks | None:
        self[cell] = marks = self._parse(cell)
        return marks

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
        question, text = self.question, fold(cell)
        if cell in question.grades:
            return (question.grades.index(cell),)
        if (
            grade := self._grades.get(text, self._grades.get(meaning_of(text).lower()))
        ) is not None:
            return (grade,)
        if text in NO_MARK:
            return ()
        number = plain_number(text)
        if question.kind == "choosing":
            return {0: (), 1: (1,)}.get(CHOSEN.get(text, -1) if number is None else number)
        if question.kind == "scoring":
            has_numbers = not contains_digits(question.grades) and not question.required_majority
            is_score = has_numbers and number in range(question.best + 1)
            return (number or 0,) if is_score else None
        if number == 0:
            return self.zero
        ranks = [number] if number else _named_ranks(text)
        return tuple(ranks) if all(0 < rank <= MAX_CANDIDATES for rank in ranks) else None


def plain_number(text: str) -> int | None:
    """Return the number in a text such as `3`, `3.0` or `3 stars`."""
    found = _NUMBER.fullmatch(plain_digits(text))
    return int(found[1]) if found else None


def stated_best(text: str) -> Literal["lowest", "highest"] | None:
    """Return the best end of the scale, if a text has a label such as `1 (worst)` or `5 = best`."""
    found = _SCALE_END.search(fold(text))
    if found is None:
        return None
    return "lowest" if (int(found[1]) <= 1) == bool(found[2]) else "highest"


def is_placeholder(name: str) -> bool:
    """Return whether a candidate's name more likely stands for no vote, as `none` does."""
    return _NO_CANDIDATE.fullmatch(fold(name)) is not None


def is_regular(ranks: Iterable[int]) -> bool:
    """Return whether ranks run from 1 without a tie or a gap. 0 is no rank."""
    given = sorted(filter(None, ranks))
    return given == list(range(1, len(given) + 1))


def rank_in_heading(title: str) -> tuple[int, str, bool] | None:
    """Return the rank that a heading names, the rest of it, and whether it can only be a rank.

    `Choice 2` and `2` could also be the names of candidates.
    """
    text = fold(title)
    if text.isascii() and text.isdigit() and len(text) < len(str(MAX_CANDIDATES)):
        return int(text), "", False
    if re.fullmatch(_ORDINAL, text):
        return _ordinal_number(text), "", True
    if found := _NAMED_RANK.search(text):
        rest = f"{text[: found.start()].strip()} {text[found.end() :].strip()}".strip(" :-_")
        return _ordinal_number(found[1] or found[2]), rest, not found[0].startswith("choice")
    return None


def _named_ranks(text: str) -> list[int]:
    """Return the ranks in `2nd choice` or `1st;3rd`, with 0 for anything else."""
    whole = _RANK_CELL.fullmatch(text)
    if whole is None and ";" in text and all(map(plain_number, text.split(";"))):
        return [plain_number(part) or 0 for part in text.split(";")]
    parts = [whole] if whole else [_RANK_CELL.fullmatch(part) for part in re.split("[;,] ?", text)]
    return [_ordinal_number(next(filter(None, part.groups()))) if part else 0 for part in parts]


def _ordinal_number(text: str) -> int:
    return _ORDINALS.get(text) or int(text.rstrip("stndrh."))
