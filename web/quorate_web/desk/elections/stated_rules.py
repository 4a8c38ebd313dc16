"""A ballot's rules as sentences, for the officer to check before announcing it."""

from quorate_counting.definition import Definition
from quorate_counting.display import isolated
from quorate_counting.publishing.rules import describe_rules, describe_tie_rule
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_web.desk.request import DeskContext


def stated_rules(ctx: DeskContext, definition: Definition) -> list[tuple[Question, list[str]]]:
    """Return each question with its method and rules, as sentences in the officer's language."""
    gettext = ctx.gettext
    stated = list[tuple[Question, list[str]]]()
    for question in definition.questions:
        method = question.counting_method
        is_overruled = method is PLURALITY and question.majority  # most votes may not be enough
        sentences = [] if is_overruled else [f"{gettext(method.summary)}."]
        if not method.is_motion:
            sentences.append(gettext("Seats: {}.").format(question.seats))
        names = list(map(isolated, question.choices))
        weighted = definition.is_weighted(question)
        sentences += describe_rules(
            question,
            weighted=weighted,
            gettext=gettext,
            names=names,
            weight_unit=definition.weight_unit,
        )
        sentences += describe_tie_rule(question, gettext)
        if question.ties == "lot" and not method.is_motion:
            sentences.append(gettext("To hold a run-off instead, edit the question."))
        stated.append((question, sentences))
    return stated
