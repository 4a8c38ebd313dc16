"""The data model of ballot files: candidates, weighted ballots, options and errors.

Weights are exact. If one has decimals, all weights of its file are scaled to the same unit: tenths
of a vote for 1.5.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Literal

from quorate_counting.answer_words import check_answer_order
from quorate_counting.answers import Profile
from quorate_counting.counter import count
from quorate_counting.decision import Context, has_rules
from quorate_counting.questions import YES_NO_GRADES, Question
from quorate_counting.registry import Kind, find_method
from quorate_counting.result import Result

MAX_CANDIDATES = 1000
MAX_LINE_BYTES = 64 * 1024
MAX_ERRORS = 10
"""The most errors reported for one file: a bad line seldom comes alone."""
_MAX_EXCERPT = 40  # characters of a long line


@dataclass(frozen=True, slots=True)
class CountOptions:
    """The counting options that a ballot file does not state. The fields are a question's.

    With `seats` None, the file decides. Raises QuestionError for invalid options.
    """

    method: str
    seats: int | None = None
    top: int = 5
    grades: tuple[str, ...] = ()
    ties: str = "lot"

    def __post_init__(self) -> None:
        """Validate the options on a sample question."""
        small: dict[str, object] = {"id": "1", "text": "?", "choices": ("a", "b")}
        small |= {"method": self.method, "top": self.top, "ties": self.ties}
        sample = Question.from_json(small | ({"grades": self.grades} if self.grades else {}))
        if self.grades:
            check_answer_order(sample)

    def question(self, choices: tuple[str, ...] = ()) -> Question:
        """Return a question with these options. Without choices, it tells what a cell may hold."""
        method = find_method(self.method)
        has_own_grades = method and method.yes_or_no and method.scale
        return Question(
            id="1",
            text="",
            choices=choices,
            method=self.method.removesuffix("/1"),
            max=len(choices),
            seats=self.seats or 1,
            top=self.top,
            grades=self.grades or (YES_NO_GRADES if has_own_grades else ()),
            ties=self.ties,
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class ReadOptions:
    """How to read a file, where it cannot tell by itself. None leaves the choice to the reader.

    Each field is the option of `quorate count` with that name, which messages mention.

    Attributes:
        sheet: the sheet of a workbook.
        question: the question of a form that has several.
        ignore: the headings of columns to leave out.
        keep: the columns or rows that are candidates, although they look like something else.
        weight: the heading of the column with each ballot's weight.
        columns: what the columns of a sheet stand for.
        best: which number is the best rank.
        no_opinion: a candidate who is not ranked takes no part in that ballot's comparisons.
        overvote: for a rank with several candidates: skip it, stop before it, or void the ballot.
        repeated_rank: the same, for a candidate's second rank.
        skipped_rank: the same, for an unused rank. "stop-at-two" skips one, but not two in a row.
        unreadable: for a ballot with a cell that has no meaning.
        decimal_mark: in a table's weights. The other sign then marks thousands.
        empty: the texts that stand for an empty cell, such as `*`.
    """

    sheet: str = ""
    question: str = ""
    ignore: tuple[str, ...] = ()
    keep: tuple[str, ...] = ()
    weight: str = ""
    columns: Literal["candidates", "ranks", "voters"] | None = None
    best: Literal["lowest", "highest"] | None = None
    no_opinion: bool = False
    overvote: Literal["skip", "stop", "void"] | None = None
    repeated_rank: Literal["skip", "stop", "void"] | None = None
    skipped_rank: Literal["skip", "stop", "stop-at-two", "void"] | None = None
    unreadable: Literal["void", "refuse"] | None = None
    decimal_mark: Literal["point", "comma"] | None = None
    empty: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Candidate:
    """A candidate. `party` is set if the file separates it from the name."""

    name: str
    party: str = ""
    withdrawn: bool = False


@dataclass(frozen=True, slots=True)
class BallotSet:
    """The ballots of one question, ready to be counted.

    The question's choices are the candidates who did not withdraw, in order. The weights in
    `profile`, and the spoilt ballots in `void`, are in units of 10 ** -`decimals` votes. `notes`
    tell the user how the file was read, and `warnings` what to check. If weights such as 1.200 are
    ambiguous, `as_thousands` is the other reading.
    """

    title: str
    question: Question
    candidates: tuple[Candidate, ...]
    profile: Profile
    decimals: int = 0
    warnings: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    void: int = 0
    as_thousands: "BallotSet | None" = None

    def count(self, lot: bytes, context: Context | None = None) -> Result:
        """Count the ballots. The result's void ballots include the spoilt ones."""
        context = replace(context or Context(), invalid=self.void)
        result = count(self.question, self.profile, lot, context)
        return result if has_rules(self.question) else replace(result, void=result.void + self.void)


@dataclass(frozen=True, slots=True)
class LineError:
    """An error in one line. Line 0 is the whole file."""

    line: int
    text: str

    def __str__(self) -> str:
        """Return the message with its line number."""
        return f"line {self.line}: {self.text}" if self.line else self.text


class BallotFileError(ValueError):
    """An invalid ballot file. `problems` are its first errors, at least one."""

    def __init__(self, *problems: LineError) -> None:
        super().__init__("; ".join(map(str, problems)))
        self.problems = problems


def excerpt(text: str | bytes) -> str:
    """Return a text in quotes, shortened to fit an error message."""
    if isinstance(text, bytes):
        text = text[: 4 * _MAX_EXCERPT].decode(errors="replace")
    text = " ".join(text.split())
    return f"'{text}'" if len(text) <= _MAX_EXCERPT else f"'{text[:_MAX_EXCERPT]}...'"


def listing(texts: Iterable[str], most: int = 30) -> str:
    """Return texts in quotes for a message, and only the number of those beyond `most`."""
    every = list(texts)
    more = f" and {len(every) - most:,} more" if len(every) > most else ""
    return ", ".join(map(excerpt, every[:most])) + more


def refusal(line: int, text: str) -> BallotFileError:
    """Return the error for a file that has one problem."""
    return BallotFileError(LineError(line, text))


VOID = b"\xff\xff\xff"
"""Stands for a spoilt ballot among packed answers. No answer packs to it."""
MAX_DIGITS = 12
MAX_VOTES = 10**15
"""In the scaled unit. Much larger integers are not interoperable in JSON."""
_WEIGHT = re.compile(rf"([0-9]{{1,{MAX_DIGITS}}})(?:\.([0-9]{{1,6}}))?")


@dataclass(slots=True)
class WeightedBallots:
    """Collects ballots: integer weights in `whole`, the others in `fractions`.

    A fraction is a packed answer, its weight's digits, and how many of them are decimals.
    """

    whole: dict[bytes, int] = field(default_factory=dict[bytes, int])
    fractions: list[tuple[bytes, int, int]] = field(default_factory=list[tuple[bytes, int, int]])

    def add(self, packed: bytes, digits: int, decimals: int = 0) -> None:
        """Add equal ballots with a total weight of digits * 10 ** -decimals."""
        if decimals:
            self.fractions.append((packed, digits, decimals))
        else:
            self.whole[packed] = self.whole.get(packed, 0) + digits

    def profile(self) -> tuple[dict[bytes, int], int]:
        """Return each answer's scaled weight, and the number of decimals.

        Raises BallotFileError if there are too many votes.
        """
        decimals = max((each for _, _, each in self.fractions), default=0)
        profile = {packed: votes * 10**decimals for packed, votes in self.whole.items()}
        for packed, digits, own in self.fractions:
            profile[packed] = profile.get(packed, 0) + digits * 10 ** (decimals - own)
        if sum(profile.values()) > MAX_VOTES:
            fractions = f" with {decimals} decimals" if decimals else ""
            raise BallotFileError(
                LineError(0, f"there are more votes{fractions} than can be counted")
            )
        return profile, decimals


@dataclass(slots=True)
class FileContent:
    """What a reader found in a file. `kind` says how the answers in `weighted` are packed.

    The answers are about the candidates who did not withdraw. `top` is the highest score, if the
    file states it. `ambiguous_weight` is one whose decimal point could also mark thousands.
    """

    candidates: tuple[Candidate, ...]
    kind: Kind
    weighted: WeightedBallots = field(default_factory=WeightedBallots)
    title: str = ""
    seats: int = 1
    top: int = 0
    no_opinion: bool = False
    notes: list[str] = field(default_factory=list[str])
    warnings: list[str] = field(default_factory=list[str])
    ambiguous_weight: str = ""


def sample_question(kind: Kind, candidates: int) -> Question:
    """Return a question that packs and unpacks any answer of this kind."""
    method = {"choosing": "approval", "ranking": "schulze", "scoring": "score"}[kind]
    return Question("", "", ("",) * candidates, method)


def is_approval(question: Question) -> bool:
    """Return whether a ballot may choose any number of candidates."""
    method = question.counting_method
    return method.kind == "choosing" and not method.max_is_seats and not method.one_choice


def parse_weight(text: str) -> tuple[int, int] | None:
    """Return a weight's digits and how many of them are decimals, or None if it is invalid."""
    found = _WEIGHT.fullmatch(text)
    if found is None:
        return None
    decimals = found[2] or ""
    digits = int(found[1] + decimals)
    return (digits, len(decimals)) if digits else None
