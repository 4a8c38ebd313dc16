"""The form on which an officer decides whom each write-in counts for.

Spelling S of question Q, both counted from 0 in the order of the review, has two fields: the menu
`wQ.S`, and `wQ.S.name` for a new name that differs from the spelling. A counted election's
spellings never change, so these numbers stay valid.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from quorate_counting.publishing.sentences import Translate
from quorate_counting.questions import Question
from quorate_office.write_ins.review import DecisionError, DecisionsById, Review
from quorate_office.write_ins.spellings import Spelling, WrittenQuestion
from quorate_web.desk.fields import FieldError, FormError
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

NEW = "new"
INVALID = "invalid"
REST_INVALID = "rest_invalid"
"""The box that makes every spelling without a decision invalid."""
MAX_ROWS = 500
"""The spellings that the form shows for one question."""
_MAX_ALL_ROWS = 5000  # a form has a limited number of fields
_FREQUENT_SPELLINGS = 5
"""Every later row's menu offers so many of the first spellings, since a nickname resembles none."""

Options = Sequence[tuple[str, str]]
"""The value of each option in a menu, and the choice or spelling that it stands for."""


class Row(NamedTuple):
    """One spelling in the form. `votes` is formatted."""

    field: str
    spelling: Spelling
    votes: str
    like_choices: Options
    earlier_spellings: Options


class QuestionRows(NamedTuple):
    """One question in the form. `left_out` counts the spellings beyond the limit."""

    question: Question
    choices: Options
    rows: Sequence[Row]
    left_out: int


def lay_out(review: Review, gettext: Translate) -> list[QuestionRows]:
    """Return the form's questions."""
    row_limit = min(MAX_ROWS, _MAX_ALL_ROWS // len(review.questions))
    questions = list[QuestionRows]()
    for index, written in enumerate(review.questions):
        words = review.wording_of(written.question.id, gettext)
        choices = _choice_options(written)
        rows = list[Row]()
        earlier = list[tuple[str, str]]()  # the first spelling of each group of similar ones
        for number, spelling in enumerate(written.spellings[:row_limit]):
            offered = earlier[:_FREQUENT_SPELLINGS]
            if spelling.like_spelling:  # it is the first of the current group
                offered = [earlier[-1], *(option for option in offered if option != earlier[-1])]
            else:
                earlier.append((f"same-{number}", spelling.text))
            like_choices = [option for option in choices if option[1] in spelling.like_choices]
            votes = words.figure(spelling.votes)
            rows.append(Row(_field(index, number), spelling, votes, like_choices, offered))
        left_out = len(written.spellings) - len(rows)
        questions.append(QuestionRows(written.question, choices, rows, left_out))
    return questions


def _field(question_index: int, spelling_number: int) -> str:
    return f"w{question_index}.{spelling_number}"


def _choice_options(written: WrittenQuestion) -> Options:
    return [(f"choice-{number}", choice) for number, choice in enumerate(written.standing)]


def read_decisions(review: Review, form: Form) -> DecisionsById:
    """Return the decisions in a form, without the spellings that have none. Raises FormError."""
    decisions = dict[str, dict[str, str | None]]()
    errors = list[FieldError]()
    for index, written in enumerate(review.questions):
        names = dict[str, str | None]()
        # The meaning of each option. A decided row adds its own, for the rows after it.
        name_by_option: dict[str, str | None] = {INVALID: None, **dict(_choice_options(written))}
        for number, spelling in enumerate(written.spellings[:MAX_ROWS]):
            field = _field(index, number)
            option = form.value(field)
            typed = form.text(f"{field}.name")
            if typed and option not in {"", NEW}:
                reason = lazy("Choose “A new candidate”, or clear the name.")
                errors.append(_error_at(field, spelling.text, reason))
            elif typed or option == NEW:
                names[spelling.text] = typed or spelling.text
            elif option in name_by_option:
                names[spelling.text] = name_by_option[option]
            if spelling.text in names:
                name_by_option[f"same-{number}"] = names[spelling.text]
        decisions[written.question.id] = names
    if errors:
        raise FormError(*errors)
    return decisions


def field_errors(review: Review, error: DecisionError) -> Iterator[FieldError]:
    """Yield the refused decisions at their fields."""
    field_by_spelling = dict[tuple[str, str], str]()
    for index, written in enumerate(review.questions):
        for number, spelling in enumerate(written.spellings[:MAX_ROWS]):
            field_by_spelling[written.question.id, spelling.text] = _field(index, number)
    for question_id, text, message in error.refused:
        field = field_by_spelling.get((question_id, text), REST_INVALID)
        yield _error_at(field, text, error_text(message))


def _error_at(field: str, spelling: str, reason: Text) -> FieldError:
    """Return an error that names its spelling, for the list of errors above the form."""
    return FieldError(field, Text("%(text)s: %(error)s", {"text": spelling, "error": reason}))
