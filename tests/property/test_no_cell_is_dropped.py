"""Each table reader uses a filled cell, names it as ignored, or refuses the file."""

import csv
import io
import re
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from quorate_client import LocalError
from quorate_counting.formats import BallotFileError, CountOptions
from quorate_counting.formats.workbook_child import dump_sheets
from quorate_office.roll.csv_import import ListOptions, read_member_list
from support.samples.ballot_files import read
from support.samples.paper_polls import asking, poll_of, read_sheet
from support.samples.workbooks import xlsx

pytestmark = pytest.mark.long


@pytest.fixture(scope="module", autouse=True)
def workbooks_in_this_process():
    """Spare the start of a child for each of a thousand workbooks, which takes minutes."""

    def run_here(_function, request, _limits):
        return dump_sheets(request)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("quorate_counting.formats.workbook.run_limited", run_here)
        yield


def papers(question):
    def reader(data):
        found, warnings = read_sheet(poll_of([question], 0), data, "file")
        return sorted(found), warnings

    return reader


def ballots(options):
    def reader(data):
        found = read(data, options)
        return (found.question.choices, found.profile, found.void), [*found.warnings, *found.notes]

    return reader


def members(data):
    found = read_member_list(data, Path("file"), ListOptions())
    return found.voters, [f"line {each.line}: {each.text}" for each in found.findings]


NAMES = "Ballot,board\n1,Ann\n2,Ben\n3,Ann\n4,Cy"
MARKS = "Ann,Ben,Cy\nx,,\n,x,\nx,,\n,,x"
RANKS = "1st choice,2nd choice\nAnn,Ben\nBen,\nCy,Ann\nAnn,"
TABLES = [
    *((papers(asking("board", seats=2)), each) for each in (NAMES, MARKS, "board\nAnn\nBen\nAnn")),
    (papers(asking("chair", "irv")), RANKS),
    (papers(asking("roof", "motion")), "Yes,No,Abstain\nx,,\n,x,"),
    *((ballots(CountOptions("approval")), each) for each in (NAMES, MARKS)),
    (ballots(CountOptions("irv")), RANKS),
    (members, "Name,Email,Weight\nAda Alder,ada@example.org,2\nBo Birch,,3\nDi Dunn,,1"),
    (members, "Name\nAda Alder\nBo Birch\nDi Dunn"),
]


def saved(rows, form):
    if form == "workbook":
        return xlsx({"Sheet": [[cell or None for cell in row] for row in rows]})
    width = max(map(len, rows)) if form == "padded" else 0
    text = io.StringIO()
    csv.writer(text).writerows([*row, *[""] * (width - len(row))] for row in rows)
    return text.getvalue().encode()


@settings(max_examples=1500, deadline=None)
@given(
    table=st.sampled_from(TABLES),
    form=st.sampled_from(["workbook", "padded", "ragged"]),
    gap=st.none() | st.integers(0, 3),
    text=st.sampled_from(["Cy", "x", "2", "see me", "Total", "eve@example.org"]),
    data=st.data(),
)
def test_one_more_filled_cell_changes_the_reading_or_is_named(table, form, gap, text, data):
    reader, written = table
    rows = [line.split(",") for line in written.splitlines()]
    if gap is not None:  # a column without a heading
        rows = [[*row[:gap], "", *row[gap:]] for row in rows]
    rows = [[], *rows, []]  # room for a title and a footer
    before = reader(saved(rows, form))

    line = data.draw(st.integers(0, len(rows) - 1))
    row = rows[line] + [""] * (len(rows[1]) + 2 - len(rows[line]))
    place = data.draw(st.sampled_from([at for at, cell in enumerate(row) if not cell]))
    rows[line] = [*row[:place], text, *rows[line][place + 1 :]]
    try:
        reading, said = reader(saved(rows, form))
    except (LocalError, BallotFileError):
        return
    names = rf"(column |#){place + 1}\b|lines? \(?(\d+, )*{line + 1}\b|{re.escape(text)}"
    assert reading != before[0] or any(re.search(names, it) for it in set(said) - set(before[1]))
