"""Makes the report and the certificate of a vote, for the site, the desk, mail and commands."""

from collections.abc import Callable, Iterable, Sequence
from datetime import datetime

from quorate_client.validation import from_microseconds
from quorate_counting.display import isolated
from quorate_counting.publishing.certificate import Certificate, certificate
from quorate_counting.publishing.desk_facts import NO_FACTS, DeskFacts
from quorate_counting.publishing.parts import PartResult, Phrasing, label_parts
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import Report, report
from quorate_counting.publishing.sentences import Translate
from quorate_office.i18n import Edge
from quorate_office.votes.vote import Vote
from quorate_record.formats.definition import format_fingerprint


def phrasing_for(
    results: Iterable[object],
    gettext: Translate,
    format_time: Callable[[datetime, Edge], str],
    name: Translate = isolated,
) -> Phrasing:
    """Return the phrasing of these results. It knows which of their times are ends of voting."""
    ends_us = set[int]()
    for result in results:
        if isinstance(result, Publication):
            ends_us.update((result.closed_us, result.definition.ends_us))
            ends_us.update(result.corrections.extensions_us)

    def write_time(time_us: int) -> str:
        edge = Edge.UNTIL if time_us in ends_us else Edge.START
        return format_time(from_microseconds(time_us), edge)

    return Phrasing(gettext, write_time, name)


def report_on(
    vote: Vote | None,
    results: Sequence[PartResult],
    phrasing: Phrasing,
    facts: DeskFacts = NO_FACTS,
) -> Report:
    """Return the report of a vote's parts. Only a set needs its `vote`."""
    set_title = vote.title if vote and vote.is_set else ""
    parts = label_parts(results, set_title, phrasing.name)
    return report(set_title or results[0].title, parts, phrasing, facts)


def certify(vote: Vote | None, shown: Report, organisation: str, phrasing: Phrasing) -> Certificate:
    """Return the certificate of a report from `report_on`."""
    if vote is None or not vote.is_set:
        return certificate(shown, organisation, phrasing)
    fingerprint = format_fingerprint(vote.identity) if vote.is_sealed else ""
    return certificate(
        shown, organisation, phrasing, set_name=vote.name, set_fingerprint=fingerprint
    )
