"""Renders the pages to print: ballot papers, return slips, and the list of marks.

Ballots and slips are separate documents, so that no printer puts a name on the back of a vote.
"""

from collections.abc import Iterable, Sequence
from datetime import datetime
from functools import partial
from typing import NamedTuple

import jinja2
from markupsafe import Markup

from quorate_client.validation import from_microseconds
from quorate_counting.paper import offered
from quorate_counting.publishing.numbers import number_format
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.secrecy_notices import (
    key_holder_notice,
    shares_notice,
    write_in_notice,
)
from quorate_counting.publishing.sentences import Translate, display_names
from quorate_counting.questions import Question
from quorate_office.i18n import Edge, translations
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import marking
from quorate_office.paper.marking import Person
from quorate_office.paper.poll import Poll
from quorate_office.printing.qr_code import qr_svg
from quorate_office.printing.templates import grade_names, print_template
from quorate_office.roll.csv_table import format_roll_number
from quorate_office.roll.languages import language_of
from quorate_record import anonymity

MAX_PAGES = 2000
"""The most ballots or slips in one document."""
NO_WEIGHT = 0
"""Stands for the weight of a ballot paper that shows none."""


class Mark(NamedTuple):
    """A row of the list of marks. `person` is None for an erased member."""

    member: int
    person: Person | None
    weight: int
    at: datetime
    is_late: bool


class _PrintedQuestion(NamedTuple):
    """A question as the ballot paper shows it. `withdrawn` has indexes of `names`."""

    question: Question
    names: Sequence[str]
    grades: Sequence[str]
    rules: Sequence[str]
    withdrawn: Sequence[int]


class _Paper(NamedTuple):
    """One ballot paper. `weight` may be `NO_WEIGHT`."""

    poll: Poll
    questions: Sequence[_PrintedQuestion]
    weight: int


def list_marks(poll: Poll) -> list[Mark]:
    """Return the marks by name. Those of erased members come last."""
    people = marking.by_members(poll, [mark.member for mark in poll.marks])
    person_of = {person.member: person for person in people}
    place_of = {person.member: place for place, person in enumerate(people)}
    in_order = sorted(poll.marks, key=lambda mark: place_of.get(mark.member, len(people)))
    return [
        Mark(
            member=mark.member,
            person=person_of.get(mark.member),
            weight=mark.weight,
            at=from_microseconds(mark.at_us),
            is_late=mark.late,
        )
        for mark in in_order
    ]


def rare_weights(poll: Poll, people: Iterable[Person]) -> list[int]:
    """Return the weights that show the tellers whose paper it is. A roll call shows that anyway."""
    if poll.definition.roll_call:
        return []
    if poll.parts:
        by_part = marking.by_part(poll, people)
        weighted = [(part, members) for part, members in by_part if part.uses_weights]
        return sorted({rare for part, members in weighted for rare in rare_weights(part, members)})
    papers = (anonymity.Ballot(person.number or person.member, person.weight) for person in people)
    sets = anonymity.anonymity_sets(papers, poll.entitled)
    return anonymity.rare_weights({weight: group.people for weight, group in sets.items()})


def ballots(poll: Poll, organisation: Organisation, weights: Sequence[int]) -> bytes:
    """Return a ballot paper for each of these weights, which may be `NO_WEIGHT`."""
    return ballots_of_parts(poll, organisation, [(poll, weight) for weight in weights])


def ballots_of_parts(
    poll: Poll, organisation: Organisation, wanted: Sequence[tuple[Poll, int]]
) -> bytes:
    """Like `ballots`, where each weight comes with one of `Poll.counted_polls`."""
    gettext = translations(organisation.language, organisation.conventions).gettext
    questions = {
        part.name: [_as_printed(part, question, gettext) for question in part.definition.questions]
        for part in poll.counted_polls
    }
    papers = [_Paper(part, questions[part.name], weight) for part, weight in wanted[:MAX_PAGES]]
    return _render("ballots", poll, organisation, papers=papers)


def _as_printed(poll: Poll, question: Question, gettext: Translate) -> _PrintedQuestion:
    withdrawn = poll.withdrawn(question.id)
    names = display_names(question, gettext)
    mentions_weights = bool(question.weighted)
    if question.counting_method.cumulative:  # or owners would multiply their votes themselves
        mentions_weights = poll.definition.is_weighted(question)
    rules = describe_rules(
        question,
        weighted=mentions_weights,
        gettext=gettext,
        names=names,
        weight_unit=poll.unit.text,
    )
    grades = grade_names(question, gettext)
    return _PrintedQuestion(offered(question, withdrawn), names, grades, rules, withdrawn)


def slips(
    poll: Poll, organisation: Organisation, people: Sequence[Person], *, weighted: bool
) -> bytes:
    """Return a return slip for each of these members, in their own language."""
    with_qr_codes = [
        (person, Markup(qr_svg(marking.slip_code(poll, person.member))))  # noqa: S704 - segno's own
        for person in people[:MAX_PAGES]
    ]
    ballots_by_login = marking.ballots_of(poll, people[:MAX_PAGES]) if poll.parts else {}
    titles = {
        login: [part.title for part, _ in own_ballots]
        for login, own_ballots in ballots_by_login.items()
    }
    return _render(
        "slips", poll, organisation, slips=with_qr_codes, weighted=weighted, titles=titles
    )


def marks(poll: Poll, organisation: Organisation) -> bytes:
    """Return the list of marks, to compare with the return slips."""
    weighted = any(mark.weight != 1 for mark in poll.marks)
    return _render("marks", poll, organisation, marks=list_marks(poll), weighted=weighted)


def _render(part: str, poll: Poll, organisation: Organisation, **variables: object) -> bytes:
    """Render one part of `printed.html`. Its helpers take a language, since slips differ in it."""
    default_language = organisation.language

    def template(language: str) -> jinja2.Template:
        return print_template("paper/printed.html", language, organisation.conventions)

    def share(weight: int, language: str = default_language) -> str:
        gettext = translations(language, organisation.conventions).gettext
        return poll.unit.format(weight, number_format(gettext).decimal_mark)

    page = template(default_language).render(
        variables,
        part=part,
        poll=poll,
        language=default_language,
        organisation=organisation,
        language_of=lambda person: language_of(poll.codes, person.login) or default_language,
        gettext_in=lambda language: template(language).globals["gettext"],
        number=format_roll_number,
        key_holder_notice=key_holder_notice,
        shares_notice=shares_notice,
        write_in_notice=write_in_notice,
        share=share,
        time=organisation.format_time,
        end=partial(organisation.format_time, edge=Edge.ENDED),
    )
    return page.encode()
