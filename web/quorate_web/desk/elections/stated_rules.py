"""A ballot's rules as sentences, for the officer to check before announcing it."""

from dataclasses import replace
from typing import NamedTuple

from quorate_counting.definition import Definition
from quorate_counting.display import isolated
from quorate_counting.people import elects_people
from quorate_counting.publishing.rule_wording import (
    describe_quorum,
    describe_reading,
    describe_rules,
    describe_tie_rule,
    describe_vote_limits,
)
from quorate_counting.questions import Question
from quorate_counting.registry import PLURALITY
from quorate_counting.rules import Headcount
from quorate_office.election_toml import common_quorum
from quorate_web.desk.request import DeskContext
from quorate_web.server.ballot_form import instructions


class StatedRules(NamedTuple):
    """Each question with its own sentences, and the sentences that hold for all of them."""

    questions: list[tuple[Question, list[str]]]
    common: list[str]


def stated_rules(ctx: DeskContext, definition: Definition, voters: int | None) -> StatedRules:
    """Return the methods and rules in the officer's language, each of them once."""
    common_sentences = list[str]()
    quorum = common_quorum(definition.questions)
    if quorum:
        entitled = None
        if voters and quorum.by == "heads":
            entitled = Headcount(voters, voters)
        common_sentences += describe_quorum(quorum, entitled, ctx.gettext, definition.weight_unit)
    elif not any(question.quorum for question in definition.questions):
        common_sentences.append(ctx.gettext("No quorum is required."))

    questions = list[tuple[Question, list[str]]]()
    for question in definition.questions:
        sentences = _describe_method(ctx, question)
        sentences += describe_reading(question, ctx.gettext, isolated)
        sentences += describe_rules(
            replace(question, quorum=None) if quorum else question,  # a common one is stated once
            weighted=definition.is_weighted(question),
            gettext=ctx.gettext,
            names=[isolated(choice) for choice in question.choices],
            weight_unit=definition.weight_unit,
        )
        sentences += describe_tie_rule(question, ctx.gettext)
        questions.append((question, sentences))
    return StatedRules(questions, common_sentences)


def _describe_method(ctx: DeskContext, question: Question) -> list[str]:
    """Return how a question is counted and filled in. A motion needs no explanation."""
    method = question.counting_method
    if method.is_motion:
        return []
    gettext = ctx.gettext
    sentences = list[str]()
    # Plurality's summary says that the most votes win, which is wrong if a majority is required.
    if method is not PLURALITY or not question.majority:
        sentences.append(f"{gettext(method.summary)}.")
    sentences.append(gettext("Seats: {}.").format(question.seats))
    if not elects_people(question):
        sentences.append(gettext("The result says “Chosen”, not “Elected”."))
    localizer = ctx.site.renderer.localizers[ctx.language]
    sentences += [localizer.render(instruction) for instruction in instructions(question)]
    if question.write_ins:  # a ballot shows that by its field, and the other limits in words
        sentences += describe_vote_limits(question, gettext)
    return sentences
