"""The register of decisions: each with its number, wording, dates, rule, names and outcome.

It stores nothing. The nodes number the decisions, and `records.py` reads each from its election. So
every desk shows the same, and a deletion or an erasure reaches the register at once.
"""

import csv
import io
from collections.abc import Iterator, Sequence
from datetime import datetime, tzinfo
from pathlib import Path
from typing import NamedTuple

from quorate_client import Client
from quorate_counting.publishing.report import NamedVotes
from quorate_counting.publishing.sentences import Translate
from quorate_office.committees.records import Record, RecordReader
from quorate_office.i18n import translations
from quorate_office.letters.agenda import one_line
from quorate_office.results.decisions import new_year_offset_s
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.csv_table import escape_formulas
from quorate_office.roll.directory import Directory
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


def labels(language: str) -> dict[str, str]:
    """Return the register's headings by key. From "year" on, they are its file's columns."""
    gettext = translations(language).gettext
    return {
        "register": gettext("Register of decisions"),
        "colon": gettext(":"),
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
        "committee": gettext("Board or committee"),
        "figures": gettext("The figures"),
        "conduct": gettext("How the vote was run"),
    }


def as_csv(client: Client, folder: Path, selection: Selection, language: str, zone: tzinfo) -> str:
    """Return the selected decisions as CSV, with a row for each question, and times in `zone`."""
    file = io.StringIO()
    writer = csv.writer(file)
    _, _, *columns = labels(language).values()
    writer.writerow(columns)
    gettext = translations(language).gettext
    reader = RecordReader(
        client, folder, gettext, lambda time, _: _format_time(time, zone), one_line
    )
    for decision in list_all(client, selection):
        for cells in _rows(reader.read(decision), zone, gettext):
            # A spreadsheet that expects semicolons would begin a cell at each line of a text.
            writer.writerow(escape_formulas([one_line(cell) for cell in cells]))
    return file.getvalue()


def _rows(record: Record, zone: tzinfo, gettext: Translate) -> Iterator[list[str]]:
    """Yield a decision's rows. Its number takes two cells: spreadsheets read 2027/3 as a date."""
    words = record.report
    for item in record.items:
        outcome = [*words.warnings, f"{item.outcome.as_text(gettext)}.", *item.outcome.notes]
        outcome += [step.text for step in words.next_steps]
        descriptions = [record.title, record.description, item.description]
        yield [
            str(record.year),
            str(record.number),
            _format_time(record.opened, zone),
            _format_time(record.closed, zone),
            item.wording,
            " / ".join(text for text in descriptions if text),
            item.rule,
            " ".join(outcome),
            _join_votes(item.votes),
            " ".join(words.remarks),
            record.committee,
            " ".join(item.figures),
            " ".join([*words.conduct.lines, *words.conduct.caveats]),
        ]


def _format_time(time: datetime | None, zone: tzinfo) -> str:
    return "" if time is None else f"{time.astimezone(zone):%Y-%m-%d %H:%M}"


def _join_votes(votes: NamedVotes | None) -> str:
    if votes is None:
        return ""
    return votes.note or " | ".join(f"{answer}: {voters}" for answer, voters in votes.lines)
