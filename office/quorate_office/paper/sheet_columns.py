"""Finds the header of a sheet of paper ballots, and what each column holds.

A question has one of three layouts, as in the sheets of `quorate count`:

    one cell     a cell for each choice    a name in each cell
    board        Ann,Ben,Cy                board,    or: 1st choice,2nd choice
    Ann; Cy      x,,x                      Ann,Cy
"""

from collections import defaultdict
from collections.abc import Container, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import compress, count
from typing import Literal, NamedTuple

from quorate_client import LocalError
from quorate_counting.formats.model import excerpt
from quorate_counting.formats.sheet_cells import CellReader, rank_in_heading
from quorate_counting.formats.sheet_layout import is_bookkeeping
from quorate_counting.formats.table import MAX_HEADER_ROW, Row, heading_key
from quorate_counting.questions import Question
from quorate_office.paper import typed

_ROLES = {
    word: role
    for role, words in {
        "weight": "weight share shares gewicht stimmgewicht anteil anteile",
        "member": "member name mitglied",
        "count": "count papers anzahl",
        "unread": "no number note notes remark remarks comment comments bemerkung teller",
    }.items()
    for word in words.split()
}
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
    """Each question's columns, those of `weight`, `member` and `count`, and all the others."""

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
        best, most = None, 0
        for at, row in enumerate(rows[:MAX_HEADER_ROW]):
            asked = set(filter(None, self._read(row.cells)))
            found = len(asked) + len(_ROLES.keys() & set(map(heading_key, row.filled)) - {"no"})
            if asked and found > most and (best is None or not self._is_paper(rows, at, most)):
                best, most = at, found
        return best

    def _is_paper(self, rows: Sequence[Row], at: int, most: int) -> bool:
        """Return whether a row of choices' names, below a row of `most` headings, is a paper."""
        if any(each and each.shape != "choices" for each in self._read(rows[at].cells)):
            return False
        below = [cell for row in rows[at + 1 : at + 2] for cell in row.filled]
        return most > 1 or not rows[at + 1 :] or any(map(self._read_choice, below))

    def columns(self, header: Row, rows: Sequence[Row]) -> Columns:
        """Return what the columns hold. Raises LocalError."""
        filled = defaultdict[int, set[str]](set)
        for row in rows:
            for place in compress(count(), row.cells):
                filled[place].add(row.cells[place])
        titles = header.cells + [""] * (max(filled, default=0) + 1 - len(header.cells))
        columns, headings = Columns(), self._read(titles)
        for place, title in enumerate(titles):
            role = _ROLES.get(heading_key(title), "unread" * is_bookkeeping(title))
            if not title:
                cells = filled[place]
                headings[place] = self._read_untitled(place, cells, headings, len(rows))
                columns.unread += [place] * (bool(cells) and not headings[place])
            elif headings[place]:
                continue
            elif not role:
                raise LocalError(
                    f"the column {excerpt(title)} is no question or choice; rename or delete it"
                )
            elif role == "unread":
                columns.unread.append(place)
            elif columns.roles.setdefault(role, place) != place:
                raise LocalError(f"the column {excerpt(title)} is there twice")
        for at, question in enumerate(self._questions):
            own = [(it, place) for place, it in enumerate(headings) if it and it.question == at]
            columns.answers.append(_answer(question, own))
        return columns

    def _read(self, titles: Sequence[str]) -> list[_Heading | None]:
        """Return a row's headings. A bare name or rank is of a question that has no other."""
        found = [self._known.get(heading_key(title)) for title in titles]
        taken = {each.question for each in found if each and each.shape == "cell"}
        for place, title in enumerate(titles):
            if title and not found[place]:
                found[place] = self._read_choice(title, taken) or self._read_rank(title, taken)
        for place, title in enumerate(titles):  # "No" also numbers the papers
            is_first_of_two = found[place] and found[place] in found[place + 1 :]
            if is_first_of_two and heading_key(title) == "no":
                found[place] = None
        return found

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
        number, rest, _ = rank
        if (named := self._known.get(heading_key(rest))) and named.shape == "cell":
            return _Heading(named.question, "names", number - 1)
        for kind in () if heading_key(rest) else ("ranking", "choosing"):
            free = [
                at for at, it in enumerate(self._questions) if it.kind == kind and at not in taken
            ]
            if free:
                return _Heading(free[0], "names", number - 1) if len(free) == 1 else None
        return None

    def _read_untitled(
        self, place: int, cells: set[str], headings: Sequence[_Heading | None], rows: int
    ) -> _Heading | None:
        """Return the question whose names go on in a column without a heading, if any."""
        left = headings[place - 1] if place else None
        if left and left.shape != "choices":
            question = self._questions[left.question]
            if any(typed.named_choice(question, cell) is not None for cell in cells):
                return _Heading(left.question, "names", left.position + 1)
        numbers_the_rows = not place and len(cells) == rows and all(map(str.isdigit, cells))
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


def _answer(question: Question, found: Sequence[tuple[_Heading, int]]) -> Answer:
    """Return a question's columns, if they are complete. Raises LocalError."""
    shapes = {heading.shape for heading, _ in found}
    ordered = sorted((heading.position, place) for heading, place in found)
    positions, places = [at for at, _ in ordered], [place for _, place in ordered]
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
