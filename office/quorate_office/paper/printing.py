"""Renders the pages to print: ballot papers, return slips, and the list of marks.

Ballots and slips are separate documents, so that no printer puts a name on the back of a vote.
"""

from collections.abc import Iterable, Sequence
from datetime import datetime
from functools import partial
from typing import NamedTuple

import jinja2
from markupsafe import Markup

from quorate_client import Client, Meeting
from quorate_client.errors import local_error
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
from quorate_office.meetings import weighting
from quorate_office.meetings.printed_papers import note_printing
from quorate_office.meetings.votes import is_unopened
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import marking
from quorate_office.paper.marking import Person
from quorate_office.paper.poll import Poll
from quorate_office.printing.qr_code import qr_svg
from quorate_office.printing.templates import grade_names, print_template
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_table import format_roll_number
from quorate_office.roll.languages import language_of
from quorate_record import anonymity
from quorate_record.formats.charter import has_tellers

MAX_PAGES = 2000
"""The most ballots or slips in one document."""
NO_WEIGHT = 0
"""Stands for the weight of a ballot paper that shows none."""
WRITTEN_WEIGHT = -1
"""Stands for a weight that the officer writes on the paper when they hand it out."""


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


class _Secrecy(NamedTuple):
    """What limits the secrecy of a secret ballot. All is false for any other."""

    has_key_holder: bool = False
    has_shares: bool = False
    counts_by_weight: bool = False


class _Paper(NamedTuple):
    """One ballot paper. `weight` may be `NO_WEIGHT` or `WRITTEN_WEIGHT`."""

    poll: Poll
    questions: Sequence[_PrintedQuestion]
    secrecy: _Secrecy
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
    """Return the weights that show the tellers whose paper it is, if that needs a warning."""
    if not poll.warns_of_exposure:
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
    if poll.meeting and poll.item and not poll.is_over:
        note_printing(poll.client, poll.store.folder, poll.meeting, poll.item)
    return _render("ballots", poll, organisation, papers=_papers(organisation, wanted))


def planned_ballots(
    client: Client, codes: CodeList, organisation: Organisation, meeting: Meeting
) -> bytes:
    """Return a ballot paper for each of a meeting's unopened votes. Raises LocalError and Refused.

    Nobody knows yet who will want one, or whose proxy they will hold. So it has no weight.
    """
    items = [vote for vote in meeting.votes if is_unopened(vote) and not vote.draft.in_advance]
    if not items:
        raise local_error("no vote of this meeting waits to be opened", code="paper-none-planned")
    polls = [Poll.planned(client, codes, meeting, item) for item in items]
    wanted = [
        (poll, WRITTEN_WEIGHT if _shows_weight(poll, meeting) else NO_WEIGHT) for poll in polls
    ]
    note_printing(client, codes.store.folder, meeting, *items)
    papers = _papers(organisation, wanted)
    return _render("ballots", polls[0], organisation, papers=papers, title=meeting.terms.title)


def _shows_weight(poll: Poll, meeting: Meeting) -> bool:
    return poll.uses_weights and weighting.has_weights(meeting) and not poll.definition.roll_call


def _papers(organisation: Organisation, wanted: Sequence[tuple[Poll, int]]) -> list[_Paper]:
    gettext = translations(organisation.language, organisation.conventions).gettext
    blank_papers = dict[str, _Paper]()
    for name, poll in {poll.name: poll for poll, _ in wanted}.items():
        questions = [_as_printed(poll, question, gettext) for question in poll.definition.questions]
        blank_papers[name] = _Paper(poll, questions, _secrecy_of(poll), NO_WEIGHT)
    return [blank_papers[poll.name]._replace(weight=weight) for poll, weight in wanted[:MAX_PAGES]]


def _secrecy_of(poll: Poll) -> _Secrecy:
    if sealed := poll.sealed:
        return _Secrecy(bool(sealed.key_holder), len(sealed.classes) > 1, sealed.counts_by_weight)
    if not (poll.meeting and poll.item and poll.item.draft.secret):
        return _Secrecy()
    return _Secrecy(  # its sealed definition is made when it opens
        has_key_holder=not has_tellers(poll.meeting.terms.charter),
        has_shares=weighting.sorts_by_weight(poll.meeting, poll.item.draft),
        counts_by_weight=poll.definition.counts_by_weight,
    )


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
        {"title": poll.title} | variables,
        part=part,
        written_weight=WRITTEN_WEIGHT,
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
