"""Finds the header of a sheet of paper ballots, and what each column holds.

A question has one of three layouts, as in the sheets of `quorate count`:

    one cell     a cell for each choice    a name in each cell
    board        Ann,Ben,Cy                board,    or: 1st choice,2nd choice
    Ann; Cy      x,,x                      Ann,Cy
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Container, Iterator, Sequence
from dataclasses import dataclass, field
from difflib import get_close_matches
from itertools import compress, count
from typing import Literal, NamedTuple

from quorate_client import LocalError
from quorate_counting import vocabulary
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.sheet_cells import CellReader, rank_in_heading
from quorate_counting.formats.sheet_layout import is_bookkeeping
from quorate_counting.formats.table import MAX_HEADER_ROW, Row, fold, heading_key, plain_digits
from quorate_counting.questions import Question
from quorate_office.paper import typed

_ROLES = {
    "weight": vocabulary.Headings("<paper_headings.weight>"),
    "member": vocabulary.Headings("<paper_headings.member>"),
    "count": vocabulary.Headings("<paper_headings.count>"),
    "blank": vocabulary.Headings("<marks.blank>|<marks.blank_or_name>"),
    "spoilt": vocabulary.Headings("<marks.spoilt>|<marks.spoilt_or_name>"),
    "unread": vocabulary.Headings("<paper_headings.unread>|<ballot_headings.comment>"),
}
_VOTE = vocabulary.Headings("<paper_headings.vote>")
Shape = Literal["cell", "choices", "names"]


class _Heading(NamedTuple):
    """A column of a question. `position` is the index of its choice, or of its rank."""

    question: int
    shape: Shape
    position: int = 0


class Answer(NamedTuple):
    """The columns of one question, in the order of its choices or ranks."""

    shape: Shape
    places: list[int]


@dataclass(slots=True)
class Columns:
    """Each question's columns, those with a role such as `weight`, and all the others."""

    answers: list[Answer] = field(default_factory=list[Answer])
    roles: dict[str, int] = field(default_factory=dict[str, int])
    unread: list[int] = field(default_factory=list[int])


class Headings:
    """Reads headings for the questions of one ballot."""

    def __init__(self, questions: Sequence[Question]) -> None:
        self._questions = questions
        self._known = dict[str, _Heading]()
        texts = [heading_key(each.text) for each in questions]
        for at, question in enumerate(questions):
            labels = [question.id, *[question.text] * (texts.count(texts[at]) == 1)]
            for label in labels:
                for choice, name in enumerate(question.choices):
                    self._known[heading_key(f"{label} {name}")] = _Heading(at, "choices", choice)
        for at, text in enumerate(texts):
            if texts.count(text) == 1:
                self._known[text] = _Heading(at, "cell")
        self._known |= {heading_key(it.id): _Heading(at, "cell") for at, it in enumerate(questions)}
        self._known.pop("", None)
        keys = [list(map(heading_key, each.choices)) for each in questions]
        self._names = [
            {key: at for at, key in enumerate(each) if key and each.count(key) == 1}
            for each in keys
        ]

    def find_header(self, rows: Sequence[Row]) -> int | None:
        """Return the first row with the most headings. A title may be a question's text too."""
        best = None
        most = 0
        above = set[_Heading]()
        for at, row in enumerate(rows[:MAX_HEADER_ROW]):
            read = self._read(row.cells)
            asked = set(filter(None, read))
            roles = {  # "No", "blank" and "spoilt" are answers too, and so is the id "1"
                _role(title)
                for place, title in enumerate(row.cells)
                if not read[place] and not (place and heading_key(title) == "no")
            }
            found = len(asked) + len(roles - {"", "blank", "spoilt"})
            is_under_title = best == at - 1 and asked == above and found == most == 1
            is_under_title &= not any(map(str.isdigit, row.filled))
            is_better = asked and (found > most or is_under_title)
            if is_better and (best is None or not self._is_paper(asked, rows[at + 1 :], most)):
                best = at
                most = found
                above = asked
        return best

    def _is_paper(self, asked: set[_Heading], below: Sequence[Row], most: int) -> bool:
        """Return whether a row of choices' names, under a row of `most` headings, is a paper."""
        shapes = {each.shape for each in asked}
        if "cell" in shapes or "choices" not in shapes:
            return False
        named = Counter(each.question for each in asked if each.shape == "choices")
        if most > 1 or any(named[at] < len(self._questions[at].choices) for at in named):
            return True
        answers = (
            [it for it in row.filled if not typed.is_blank(it) and not typed.is_spoilt(it)]
            for row in below
        )
        first = next(filter(None, answers), None)  # under a header, it has marks and no names
        return not first or any(
            typed.named_choices(self._questions[at], cell) for at in named for cell in first
        )

    def columns(self, header: Row, rows: Sequence[Row]) -> Columns:
        """Return what the columns hold. Raises LocalError."""
        filled = defaultdict[int, set[str]](set)
        for row in rows:
            for place in compress(count(), row.cells):
                filled[place].add(row.cells[place])
        titles = header.cells + [""] * (max(filled, default=0) + 1 - len(header.cells))
        columns = Columns()
        headings = self._read(titles)
        for place, title in enumerate(titles):
            role = _role(title, filled[place])
            if not title:
                cells = filled[place]
                headings[place] = self._read_untitled(place, cells, headings)
                columns.unread += [place] * (bool(cells) and not headings[place])
            elif headings[place]:
                continue
            elif not role:
                raise LocalError(
                    f"the column {excerpt(title)} is no question or choice; rename or delete it"
                )
            elif role == "unread":
                self._check_unread(place, filled[place], headings)
                columns.unread.append(place)
            elif columns.roles.setdefault(role, place) != place:
                raise LocalError(f"the column {excerpt(title)} is there twice")
        for at, question in enumerate(self._questions):
            own = [(it, place) for place, it in enumerate(headings) if it and it.question == at]
            columns.answers.append(_answer(question, own))
        return columns

    def _read(self, titles: Sequence[str]) -> list[_Heading | None]:
        """Return a row's headings. A bare name or rank is of a question that has no other."""
        found = [self._read_known(title) for title in titles]
        taken = {each.question for each in found if each and each.shape == "cell"}
        for place, title in enumerate(titles):
            if title and not found[place]:
                found[place] = self._read_choice(title, taken) or self._read_rank(title, taken)
        for place, title in enumerate(titles):  # "No" also numbers the papers
            is_first_of_two = found[place] and found[place] in found[place + 1 :]
            if is_first_of_two and heading_key(title) == "no":
                found[place] = None
        return found

    def _read_known(self, title: str) -> _Heading | None:
        """Return the question that a title names. "Vote" names a ballot's only one."""
        key = heading_key(title)
        if key in self._known or len(self._questions) > 1 or title not in _VOTE:
            return self._known.get(key)
        is_choice = key in map(heading_key, self._questions[0].choices)
        return None if is_choice else _Heading(0, "cell")

    def _read_choice(self, title: str, taken: Container[int] = ()) -> _Heading | None:
        found = list[_Heading]()
        for at, question in enumerate(self._questions):
            named = self._names[at].get(heading_key(title))
            choice = typed.named_choice(question, title) if named is None else named
            is_number = title in {"#", "No."} and title not in question.choices
            if choice is not None and at not in taken and not is_number:
                found.append(_Heading(at, "choices", choice))
        return found[0] if len(found) == 1 else None

    def _read_rank(self, title: str, taken: Container[int]) -> _Heading | None:
        if title.isdigit() or (rank := rank_in_heading(title)) is None:
            return None
        number = rank.number
        rest = rank.rest
        if (named := self._read_known(rest)) and named.shape == "cell":
            return _Heading(named.question, "names", number - 1)
        for kind in () if heading_key(rest) else ("ranking", "choosing"):
            free = [
                at for at, it in enumerate(self._questions) if it.kind == kind and at not in taken
            ]
            if free:
                return _Heading(free[0], "names", number - 1) if len(free) == 1 else None
        return None

    def _check_unread(
        self, place: int, cells: set[str], headings: Sequence[_Heading | None]
    ) -> None:
        """Raise LocalError if a list of names has run on into a column such as that of notes."""
        left = headings[place - 1] if place else None
        question = self._questions[left.question] if left and left.shape != "choices" else None
        names = (cell for cell in cells if not cell.isdigit())
        if question and question.max > 1 and any(typed.named_choices(question, it) for it in names):
            raise LocalError(
                f"column {place + 1} names a choice, but is not read; put quotes around a list of "
                "choices, or delete the column"
            )

    def _read_untitled(
        self, place: int, cells: set[str], headings: Sequence[_Heading | None]
    ) -> _Heading | None:
        """Return the question whose names go on in a column without a heading, if any."""
        left = headings[place - 1] if place else None
        if left and left.shape != "choices":
            question = self._questions[left.question]
            if any(_is_meant_as_choice(question, cell) for cell in cells):
                return _Heading(left.question, "names", left.position + 1)
        are_numbers = all(cell.removesuffix(".").isdigit() for cell in cells)
        numbers_the_rows = not place and are_numbers
        if not numbers_the_rows and any(self._answers_among(cells)):
            raise LocalError(
                f"column {place + 1} has answers, but no heading: a row has more cells than the "
                "header names. Name or delete the column, or put quotes around a list of choices"
            )
        return None

    def _answers_among(self, cells: set[str]) -> Iterator[str]:
        for question in self._questions:
            marks = CellReader(question)
            for cell in cells:
                has_number = any(map(str.isdigit, cell)) and not any(map(str.isalpha, cell))
                if has_number or marks[cell] or typed.named_choices(question, cell):
                    yield cell


def _role(title: str, cells: Collection[str] = ()) -> str:
    """Return what a column beside the answers holds, or "" for an unknown heading."""
    roles = [role for role, headings in _ROLES.items() if title in headings]
    if roles == ["member", "count"]:  # "Nombre" is a name in Spanish, and a number in French
        return "count" if all(plain_digits(cell).isdecimal() for cell in cells) else "member"
    return roles[0] if roles else "unread" * is_bookkeeping(title)


def _is_meant_as_choice(question: Question, cell: str) -> bool:
    """Return whether a cell is a choice's name or, where a paper has several, nearly one."""
    if typed.named_choice(question, cell) is not None:
        return True
    words = [word for name in map(fold, question.choices) for word in (name, *name.split())]
    return question.max > 1 and bool(get_close_matches(fold(cell), words, cutoff=0.8))


def _answer(question: Question, found: Sequence[tuple[_Heading, int]]) -> Answer:
    """Return a question's columns, if they are complete. Raises LocalError."""
    shapes = {heading.shape for heading, _ in found}
    ordered = sorted((heading.position, place) for heading, place in found)
    positions = [at for at, _ in ordered]
    places = [place for _, place in ordered]
    if shapes == {"cell"} and (len(found) == 1 or question.kind == "choosing"):
        return Answer("cell" if len(found) == 1 else "names", places)
    if shapes == {"choices"} and positions == list(range(len(question.choices))):
        return Answer("choices", places)
    are_ranks = "names" in shapes and "choices" not in shapes and question.kind != "scoring"
    if are_ranks and positions == list(range(len(positions))):
        return Answer("names", places)
    raise LocalError(
        f"{question.id} needs either one column, or one for each of its choices, or one for each "
        "rank from the first"
    )
