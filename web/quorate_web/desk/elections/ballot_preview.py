"""The ballot beside the election form. Unlike a draft, it may be incomplete."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from quorate_counting.questions import Question
from quorate_web.desk.elections.election_form import questions_in, read_questions
from quorate_web.desk.elections.question_form import Fields, details_in, method_of, without_details
from quorate_web.desk.fields import FieldError, FormError, read_lines, read_paragraphs
from quorate_web.server.ballot_form import instructions
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text


class QuestionPreview(NamedTuple):
    """A question as far as it is filled in.

    Attributes:
        kind: "choosing", "ranking" or "scoring".
        details: the fields of each choice's statement, link and photo, by the choice's name.
        question: None while it has no choices, or an `error`.
    """

    text: str
    kind: str
    choices: Sequence[str]
    details: Mapping[str, Fields]
    question: Question | None = None
    instructions: Sequence[Text] = ()
    error: FieldError | None = None


class BallotPreview(NamedTuple):
    """A ballot as far as it is filled in."""

    title: str
    description: str
    questions: Sequence[QuestionPreview]


def preview_ballot(filled: FormFields) -> BallotPreview:
    """Return the preview of an election form."""
    return BallotPreview(
        form_value(filled, "title").strip(),
        read_paragraphs(form_value(filled, "description")),
        [_preview_question(fields) for fields in questions_in(filled)],
    )


def _preview_question(fields: Fields) -> QuestionPreview:
    method = method_of(fields)
    choices = read_lines(fields.get("choices", ""))
    details = {row.get("choice", "").strip(): row for row in details_in(fields).values()}
    typed = QuestionPreview(read_paragraphs(fields.get("text", "")), method.kind, choices, details)
    if not choices and not method.is_motion:
        return typed
    alone = {**without_details(fields), "text": typed.text or "?"}
    try:
        [question] = read_questions([alone])  # so that no other field's error hides it
    except FormError as invalid:
        field, message = invalid.errors[0]
        return typed._replace(error=FieldError(field.removeprefix("q0."), message))
    return typed._replace(
        choices=question.choices, question=question, instructions=list(instructions(question))
    )
