"""The register of decisions: each with its number, wording, dates, rule, names and outcome.

It stores nothing. The nodes number the decisions, and all else is read from their elections. So
every desk shows the same, and a deletion or an erasure reaches the register at once.
"""

import csv
import io
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, tzinfo
from typing import NamedTuple

from quorate_client import Client, ElectionDetails, ElectionState, GetResultsOutcome
from quorate_client.validation import from_microseconds
from quorate_counting.display import isolated
from quorate_counting.publishing.corrections import describe_corrections, describe_remarks
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.question_wording import wording
from quorate_counting.publishing.report import NamedVotes
from quorate_counting.publishing.rule_wording import describe_majority_share
from quorate_counting.publishing.sentences import Translate, capitalized, method
from quorate_counting.publishing.verdict import announcement
from quorate_counting.questions import Question
from quorate_office.i18n import translations
from quorate_office.letters.agenda import one_line
from quorate_office.results.decisions import new_year_offset_s
from quorate_office.results.fetching import read_publication
from quorate_office.results.named_votes import describe_roll_call, find_roll_call
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_table import escape_formulas
from quorate_office.roll.directory import Directory
from quorate_office.votes.vote import RUNNING
from quorate_proto.v1.election_pb2 import Decision, ListDecisionsResponse

MAX_SEARCH_CHARS = 256
_MAX_MEMBERS_SEARCHED = 5
_PAGE_SIZE = 200


class Selection(NamedTuple):
    """Which decisions to list.

    Attributes:
        zone: the organisation's time zone. Without one, years are those of UTC: a machine's own
            zone could give a decision another number at another desk.
        voters: the login ids of the members whom `search` names.
    """

    zone: str = ""
    year: int = 0
    search: str = ""
    voters: Sequence[str] = ()


class Item(NamedTuple):
    """One question of a decision, in words. `votes` is None until there is a result."""

    wording: str
    description: str
    rule: str
    outcome: str
    votes: NamedVotes | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """A decision in words.

    Attributes:
        title: empty if it only repeats the beginning of the wording.
        closed: when voting ended. None while it goes on, and after an annulment.
        remarks: sentences on what officers have changed or added.
    """

    name: str
    year: int
    number: int
    title: str
    description: str
    opened: datetime
    closed: datetime | None
    items: Sequence[Item]
    remarks: Sequence[str]


def select(client: Client, codes: CodeList, zone: str, year: int, search: str) -> Selection:
    """Return the selection for a search, which may be for a member's name."""
    search = search[:MAX_SEARCH_CHARS].strip()
    if not search:
        return Selection(zone, year)
    members = Directory(client, codes).search(search, limit=_MAX_MEMBERS_SEARCHED + 1).members
    # A number or a short word is in many members' numbers and addresses, and means none of them.
    is_name = len(members) <= _MAX_MEMBERS_SEARCHED and any(map(str.isalpha, search))
    voters = [member.login_id for member in members] if is_name else []
    return Selection(zone, year, search, voters)


def list_page(client: Client, selection: Selection, skip: int, size: int) -> ListDecisionsResponse:
    """Return some of the selected decisions, the latest first."""
    return client.list_decisions(
        skip=skip,
        page_size=size,
        utc_offset_s=new_year_offset_s(selection.zone),
        year=selection.year,
        search=selection.search,
        voters=selection.voters,
    )


def count(client: Client, selection: Selection) -> int:
    """Return the number of selected decisions."""
    return list_page(client, selection, skip=0, size=1).count


def list_all(client: Client, selection: Selection) -> list[Decision]:
    """Return all selected decisions, the oldest first."""
    by_name = dict[str, Decision]()  # a new decision moves the others on to the next page
    skip = 0
    while page := list_page(client, selection, skip, _PAGE_SIZE).decisions:
        by_name.update((decision.name, decision) for decision in page)
        skip += len(page)
    return list(reversed(by_name.values()))


def read_record(  # noqa: PLR0913 - a decision, and how to write it
    client: Client,
    decision: Decision,
    language: str,
    zone: tzinfo,
    *,
    whole: bool = True,
    quote: Translate = isolated,
) -> Record:
    """Return a decision in words. `whole` is as for `find_roll_call`, and `quote` formats names."""
    gettext = translations(language).gettext
    details = client.get_election_details(decision.name, as_officer=True)
    election = details.election
    definition = details.definition
    publication = _find_publication(client, details)

    outcomes = [_describe_state(details, gettext, quote)] * len(definition.questions)
    named_votes = list[NamedVotes]()
    remarks = list[str]()
    if publication is not None:
        outcomes = [
            announcement(wording(publication, question, result, gettext, quote))
            for question, result in publication.counted
        ]
        roll_call = find_roll_call(client, publication, whole=whole)
        named_votes = describe_roll_call(roll_call, publication, gettext, quote)
        remarks = describe_corrections(publication, gettext, name=quote)
        remarks += describe_remarks(
            publication,
            gettext,
            lambda time_us: _format_time(from_microseconds(time_us), zone),
            quote,
        )

    items = [
        Item(
            wording=question.text,
            description=question.description,
            rule=_describe_rule(question, gettext),
            outcome=outcomes[index],
            votes=named_votes[index] if named_votes else None,
        )
        for index, question in enumerate(definition.questions)
    ]
    is_title_repeated = one_line(items[0].wording).startswith(definition.title.rstrip(".… "))
    has_closed = election.state not in {*RUNNING, ElectionState.ANNULLED}
    opened_us = max(election.open_time.ToMicroseconds(), election.announce_time.ToMicroseconds())
    return Record(
        name=decision.name,
        year=decision.year,
        number=decision.number,
        title="" if is_title_repeated else definition.title,
        description=definition.description,
        opened=from_microseconds(opened_us),
        closed=election.end_time.ToDatetime(UTC) if has_closed else None,
        items=items,
        remarks=remarks,
    )


def _find_publication(client: Client, details: ElectionDetails) -> Publication | None:
    name = details.election.name
    if details.election.state != ElectionState.PUBLISHED:
        return None
    results = client.get_results(name)
    if results.outcome != GetResultsOutcome.AVAILABLE:
        return None
    return read_publication(name, results, details)


def _describe_state(details: ElectionDetails, gettext: Translate, quote: Translate) -> str:
    """Return what stands in place of the outcome of a decision without a result."""
    if reason := details.election.annulled_because:
        return f"{gettext('Annulled.')} {quote(reason)}"
    return gettext("No result yet") + "."


def _describe_rule(question: Question, gettext: Translate) -> str:
    majority = question.required_majority
    if majority is None:
        return capitalized(method(question, gettext))
    return capitalized(describe_majority_share(question, majority, gettext))


def labels(language: str) -> dict[str, str]:
    """Return the register's headings by key. From "year" on, they are its file's columns."""
    gettext = translations(language).gettext
    return {
        "register": gettext("Register of decisions"),
        "year": gettext("Year"),
        "number": gettext("Number"),
        "opened": gettext("Voting opened"),
        "closed": gettext("Voting closed"),
        "wording": gettext("Wording"),
        "description": gettext("Description"),
        "rule": gettext("Rule"),
        "outcome": gettext("Result"),
        "votes": gettext("Who voted how"),
        "remarks": gettext("Remarks"),
    }


def as_csv(client: Client, selection: Selection, language: str, zone: tzinfo) -> str:
    """Return the selected decisions as CSV, with a row for each question, and times in `zone`."""
    file = io.StringIO()
    writer = csv.writer(file)
    _, *columns = labels(language).values()
    writer.writerow(columns)
    for decision in list_all(client, selection):
        record = read_record(client, decision, language, zone, quote=one_line)
        for cells in _rows(record, zone):
            # A spreadsheet that expects semicolons would begin a cell at each line of a text.
            writer.writerow(escape_formulas([one_line(cell) for cell in cells]))
    return file.getvalue()


def _rows(record: Record, zone: tzinfo) -> Iterator[list[str]]:
    """Yield a decision's rows. Its number takes two cells: spreadsheets read 2027/3 as a date."""
    for item in record.items:
        descriptions = [record.title, record.description, item.description]
        yield [
            str(record.year),
            str(record.number),
            _format_time(record.opened, zone),
            _format_time(record.closed, zone),
            item.wording,
            " / ".join(text for text in descriptions if text),
            item.rule,
            item.outcome,
            _join_votes(item.votes),
            " ".join(record.remarks),
        ]


def _format_time(time: datetime | None, zone: tzinfo) -> str:
    return "" if time is None else f"{time.astimezone(zone):%Y-%m-%d %H:%M}"


def _join_votes(votes: NamedVotes | None) -> str:
    if votes is None:
        return ""
    return votes.note or " | ".join(f"{answer}: {voters}" for answer, voters in votes.lines)
