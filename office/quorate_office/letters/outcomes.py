"""Lays out a result's report as the passages of a mail or a letter."""

from collections.abc import Iterator, Mapping
from types import MappingProxyType

from quorate_counting.publishing.parts import Phrasing
from quorate_counting.publishing.report import NO_PART, Figures, Outcome, Report
from quorate_counting.publishing.sections import Section
from quorate_counting.publishing.sentences import Translate
from quorate_office.i18n import format_time, translations
from quorate_office.letters.agenda import one_line
from quorate_office.letters.mailing import Mailing
from quorate_office.letters.meeting_changes import Passage
from quorate_office.results.reports import phrasing_for


def mail_phrasing(results: list[object], mailing: Mailing, language: str) -> Phrasing:
    """Return how a mailing writes these results."""
    region = mailing.conventions.region
    return phrasing_for(
        results,
        translations(language, mailing.conventions).gettext,
        lambda time, edge: format_time(
            time.astimezone(mailing.zone), language, region=region, edge=edge
        ),
        one_line,
    )


def lay_out(
    report: Report,
    gettext: Translate,
    links: Mapping[int, str] = MappingProxyType({}),
    link_label: str = "",
) -> list[Passage]:
    """Return a report's passages. `links` has the address of a part's full result, by its index."""
    passages = list[Passage]()
    # A mail that is sent again for a remark has the first one's subject, so the news comes first.
    for sentences in (report.warnings, report.remarks):
        if sentences:
            passages.append(Passage(sentences[0], sentences[1:]))

    last_of_part = {outcome.part: outcome for outcome in report.outcomes}
    for outcome in report.outcomes:
        link = links.get(outcome.part, "") if outcome is last_of_part[outcome.part] else ""
        passages.append(
            _outcome_passage(outcome, gettext)._replace(link=link, link_label=link_label)
        )
    passages += [Passage(note.text, (), note.link, note.label) for note in report.next_steps]

    has_declared = any(outcome.part == NO_PART for outcome in report.outcomes)
    blocks = list[str]()
    for figures in report.figures:
        blocks += _list_figures(figures, gettext, names_question=has_declared)
    if blocks:
        passages.append(Passage(report.labels["figures"], blocks, has_blocks=True))
    conduct = report.conduct
    small_print = one_line(" ".join(conduct.caveats))
    grave = [one_line(line) for line in conduct.grave]
    lines = [one_line(line) for line in conduct.other]
    return [*passages, Passage(conduct.heading, lines, grave=grave, small_print=small_print)]


def _outcome_passage(outcome: Outcome, gettext: Translate) -> Passage:
    heading = _plain(outcome.text)
    if outcome.district:
        heading = f"{outcome.district}{gettext(':')} {heading}" if heading else outcome.district
    notes = " ".join(outcome.headline.notes)
    return Passage(heading, [notes] if notes else [], lead=outcome.headline.as_text(gettext))


def _list_figures(figures: Figures, gettext: Translate, *, names_question: bool) -> list[str]:
    """Return a block of lines for each question, and one for what holds for all of them."""
    has_several = len(figures.sections) > 1
    blocks = list[list[str]]()
    for index, section in enumerate(figures.sections):
        heading = [_plain(section.text)] if has_several or names_question else []
        blocks.append([*heading, *section.totals, *_list_reasons(section)])
        if figures.named_votes:
            votes = figures.named_votes[index]
            names = [f"{answer}{gettext(':')} {voters}" for answer, voters in votes.lines]
            blocks.append([votes.note] if votes.note else [votes.heading, *names])
    first = figures.sections[0]
    closing = [*first.common, " ".join(first.turnout)]
    if has_several or figures.named_votes:
        blocks.append(closing)
    else:
        blocks[0] += closing
    if figures.label:
        blocks[0].insert(0, figures.label)
    return ["\n".join(filter(None, block)) for block in blocks]


def _list_reasons(section: Section) -> Iterator[str]:
    for paragraph in (*section.caveats, *section.details):
        if paragraph not in section.common:
            yield paragraph


def _plain(text: str) -> str:
    """Return an officer's text with its line breaks, and without control characters."""
    return "\n".join(one_line(line) for line in text.splitlines())
