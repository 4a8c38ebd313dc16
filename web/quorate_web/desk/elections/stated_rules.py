"""A ballot's rules as sentences, for the officer to check before announcing it."""

from dataclasses import replace
from typing import NamedTuple

from quorate_counting.definition import Definition
from quorate_counting.display import isolated
from quorate_counting.publishing.rule_wording import (
    describe_quorum,
    describe_reading,
    describe_rules,
    describe_tie_rule,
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
    gettext = ctx.gettext
    unit = definition.weight_unit
    localizer = ctx.site.renderer.localizers[ctx.language]
    stated = StatedRules([], [])
    quorum = common_quorum(definition.questions)
    if quorum:
        entitled = Headcount(voters, voters) if voters and quorum.by == "heads" else None
        stated.common.extend(describe_quorum(quorum, entitled, gettext, unit))
    elif not any(each.quorum for each in definition.questions):
        stated.common.append(gettext("No quorum is required."))
    for question in definition.questions:
        method = question.counting_method
        sentences = list[str]()
        if not method.is_motion:
            if not (method is PLURALITY and question.majority):  # most votes may not be enough
                sentences.append(f"{gettext(method.summary)}.")
            sentences.append(gettext("Seats: {}.").format(question.seats))
            sentences += map(localizer.render, instructions(question))
        sentences += describe_reading(question, gettext, isolated)
        sentences += describe_rules(
            replace(question, quorum=None) if quorum else question,
            weighted=definition.is_weighted(question),
            gettext=gettext,
            names=list(map(isolated, question.choices)),
            weight_unit=unit,
        )
        stated.questions.append((question, sentences + describe_tie_rule(question, gettext)))
    return stated
