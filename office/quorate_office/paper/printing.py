"""Pages to print: ballot papers, return slips, and the list of marks.

Ballots and slips are separate documents, so that no printer puts a name on the back of a vote.
"""

from collections.abc import Iterable, Sequence
from datetime import datetime
from functools import partial
from typing import NamedTuple

from babel.numbers import get_decimal_symbol
from markupsafe import Markup

from quorate_client.validation import from_microseconds
from quorate_counting.paper import offered
from quorate_counting.publishing.rule_wording import describe_rules
from quorate_counting.publishing.sentences import display_names
from quorate_office.i18n import format_time, translations
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import marking
from quorate_office.paper.marking import Person
from quorate_office.paper.poll import Poll
from quorate_office.print_templates import grade_names as grade_names  # noqa: PLC0414
from quorate_office.print_templates import print_template
from quorate_office.qr_code import qr_svg
from quorate_office.roll.csv_table import format_roll_number
from quorate_office.roll.languages import language_of
from quorate_record import anonymity

MAX_PAGES = 2000
"""Ballots or slips in one document."""
_template = partial(print_template, "paper/printed.html")


class Mark(NamedTuple):
    """A row of the list of marks. `person` is None for an erased member."""

    member: int
    person: Person | None
    weight: int
    at: datetime
    is_late: bool


def list_marks(poll: Poll) -> list[Mark]:
    """Return the marks by name."""
    people = marking.by_members(poll, [each.member for each in poll.marks])
    places = {each.member: at for at, each in enumerate(people)}
    return [
        Mark(
            each.member,
            people[places[each.member]] if each.member in places else None,
            each.weight,
            from_microseconds(each.at_us),
            each.late,
        )
        for each in sorted(poll.marks, key=lambda it: places.get(it.member, len(people)))
    ]


def rare_weights(poll: Poll, people: Iterable[Person]) -> list[int]:
    """Return the weights that show the tellers whose paper it is. A roll call shows that anyway."""
    ballots = (anonymity.Ballot(each.number or each.member, each.weight) for each in people)
    sets = {} if poll.definition.roll_call else anonymity.anonymity_sets(ballots, poll.entitled)
    return anonymity.rare_weights({weight: each.people for weight, each in sets.items()})


def ballots(poll: Poll, organisation: Organisation, weights: Sequence[int]) -> bytes:
    """Return a ballot paper for each of these weights. For a weight of 0, it shows none."""
    gettext = translations(organisation.language).gettext
    questions = [
        {
            "question": offered(each, poll.withdrawn(each.id)),
            "names": display_names(each, gettext),
            "grades": grade_names(each, gettext),
            "rules": describe_rules(
                each,
                weighted=bool(each.weighted),
                gettext=gettext,
                names=display_names(each, gettext),
                weight_unit=poll.unit.text,
            ),
            "withdrawn": poll.withdrawn(each.id),
        }
        for each in poll.definition.questions
    ]
    return _render("ballots", poll, organisation, questions=questions, weights=weights[:MAX_PAGES])


def slips(
    poll: Poll, organisation: Organisation, people: Sequence[Person], *, weighted: bool
) -> bytes:
    """Return a return slip for each of these members, in their own language."""
    codes = [
        (each, Markup(qr_svg(marking.slip_code(poll, each.member))))  # noqa: S704 - segno's own
        for each in people[:MAX_PAGES]
    ]
    return _render("slips", poll, organisation, slips=codes, weighted=weighted)


def marks(poll: Poll, organisation: Organisation) -> bytes:
    """Return the list of marks, to compare with the return slips."""
    weighted = any(each.weight != 1 for each in poll.marks)
    return _render("marks", poll, organisation, marks=list_marks(poll), weighted=weighted)


def _render(part: str, poll: Poll, organisation: Organisation, **variables: object) -> bytes:
    language = organisation.language

    def time(at: datetime, language: str = language, *, brief: bool = False) -> str:
        return format_time(at.astimezone(organisation.zone), language, brief=brief)

    page = _template(language).render(
        variables,
        part=part,
        poll=poll,
        language=language,
        organisation=organisation,
        share=lambda weight, tag=language: poll.unit.format(weight, get_decimal_symbol(tag)),
        language_of=lambda person: language_of(poll.codes, person.login) or language,
        gettext_in=lambda tag: _template(tag).globals["gettext"],
        time=time,
        number=format_roll_number,
    )
    return page.encode()
