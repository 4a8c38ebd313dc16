"""The preview of the ballot beside the election form. Unlike a draft, it may be incomplete."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from quorate_counting.questions import Question
from quorate_web.desk.elections.election_form import questions_in, read_questions, without_hidden
from quorate_web.desk.elections.question_form import (
    Fields,
    current_details,
    groups_of,
    method_of,
    without_asking,
    without_details,
)
from quorate_web.desk.fields import FieldError, FormError, read_lines, read_paragraphs
from quorate_web.server.ballot_form import instructions
from quorate_web.server.form import Form
from quorate_web.server.i18n import Text


class QuestionPreview(NamedTuple):
    """A question as far as it is filled in.

    Attributes:
        kind: "choosing", "ranking" or "scoring".
        details: the fields of each choice's statement, link and photo, by the choice's name.
        groups: those that it is only for.
        question: the parsed question. None while it has no choices, or has an `error`.
    """

    text: str
    kind: str
    choices: Sequence[str]
    details: Mapping[str, Fields]
    groups: Sequence[str] = ()
    question: Question | None = None
    instructions: Sequence[Text] = ()
    error: FieldError | None = None


class BallotPreview(NamedTuple):
    """A ballot as far as it is filled in."""

    title: str
    description: str
    questions: Sequence[QuestionPreview]


def preview_ballot(form: Form) -> BallotPreview:
    """Return the preview of an election form."""
    return BallotPreview(
        title=form.text("title"),
        description=read_paragraphs(form.value("description")),
        questions=list(map(_preview_question, questions_in(without_hidden(form.fields)))),
    )


def _preview_question(fields: Fields) -> QuestionPreview:
    method = method_of(fields)
    as_typed = QuestionPreview(
        text=read_paragraphs(fields.get("text", "")),
        kind=method.kind,
        choices=read_lines(fields.get("choices", "")),
        details={row["choice"]: row for row in current_details(fields).values()},
        groups=groups_of(fields),
    )
    if not as_typed.choices and not method.is_motion:
        return as_typed

    # The question is parsed alone, so that an error in another field does not hide it.
    question_fields = {**without_details(fields), "text": as_typed.text or "?"}
    try:
        [question] = read_questions([without_asking(question_fields)])
    except FormError as invalid:
        field, message = invalid.errors[0]
        return as_typed._replace(error=FieldError(field.removeprefix("q0."), message))
    return as_typed._replace(
        choices=question.choices, question=question, instructions=list(instructions(question))
    )
