"""The overview of a member list, from which an officer chooses columns and filters."""

from datetime import date
from pathlib import Path

import pytest

from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.eligibility import former_test
from quorate_office.roll.inspection import inspect_member_list
from support.samples.workbooks import xlsx

PATH = Path("members.xlsx")
ROWS = [
    ["Members 2030"],
    ["Surname", "First name", "Contact", "Paid", "Kind", "Votes"],
    ["Ash", "Ada", "ada@example.org", "yes", "J", 2],
    ["Birch", "Bob", "bob@example.org", "Y", "Y", 2],
    ["Cedar", "Cy", "", "no", "S", 2],
    ["Dale", "Di", "di@example.org", "", "S", 2],
    ["Total: 4"],
]
BOOK = xlsx({"Notes": [["Ask the treasurer"]], "Members": ROWS})


def test_the_overview_has_the_sheet_with_names_its_fields_and_a_sample() -> None:
    overview = inspect_member_list(BOOK, PATH)
    assert (overview.sheet, overview.sheets, overview.rows) == ("Members", ["Notes", "Members"], 4)
    assert overview.fields["name"] == ["First name", "Surname"]
    assert overview.fields["email"] == ["Contact"]
    assert overview.columns[0].sample == ["Ash", "Birch", "Cedar", "Dale"]
    assert [each.title for each in overview.columns if each.values] == ["Paid", "Kind"]


@pytest.mark.parametrize("title", ["Paid", "Kind"])
def test_leaving_out_a_value_leaves_out_exactly_the_rows_that_it_counts(title: str) -> None:
    [column] = [each for each in inspect_member_list(BOOK, PATH).columns if each.title == title]
    assert len(column.values) == 3
    for value in column.values:
        entries = read_member_list(BOOK, PATH, ListOptions(filters=column.without([value])))
        assert len(entries.voters) == 4 - value.rows
        assert value.seems_lapsed == (title == "Paid" and value.rows == 1)


def test_a_column_that_counts_the_rows_is_not_proposed_as_the_member_number() -> None:
    assert "member number" not in inspect_member_list(b"No.,Name\n1,Ada\n2,Bob\n", PATH).fields
    assert "member number" in inspect_member_list(b"No.,Name\n7,Ada\n2,Bob\n", PATH).fields


def test_of_many_remarks_only_those_about_lapsed_members_are_offered() -> None:
    rows = "".join(f"Member {n},boat {n}\n" for n in range(20))
    overview = inspect_member_list(f"Name,Notes\n{rows}Ada,resigned in May\n".encode(), PATH)
    assert [value.spellings for value in overview.columns[1].values] == [["resigned in May"]]


def test_an_empty_heading_maps_a_field_to_no_column() -> None:
    entries = read_member_list(BOOK, PATH, ListOptions(named={"weight": ""}))
    assert {entry.weight for entry in entries.voters} == {0}


def test_unknown_headings_are_offered_but_a_member_is_never_taken_for_them() -> None:
    overview = inspect_member_list(b"Who,Where\nAda,here\n", PATH)
    assert ([each.title for each in overview.columns], overview.fields) == (["Who", "Where"], {})
    overview = inspect_member_list(b"Ada,ada@example.org\nBob,bob@example.org\n", PATH)
    assert (overview.rows, overview.fields) == (2, {"name": ["column 1"], "email": ["column 2"]})


def test_a_row_that_is_fuller_than_unknown_headings_does_not_replace_them() -> None:
    overview = inspect_member_list(b"Who,Where,\nAda,here,7\nBob,there,8\n", PATH)
    assert [column.title for column in overview.columns] == ["Who", "Where", "column 3"]
    assert overview.rows == 2


@pytest.mark.parametrize(
    ("title", "gone", "staying"),
    [
        (
            "Status",
            "Deceased|Resigned 2019|left|Former member|INACTIVE",
            "Active|Unpaid|Suspended|",
        ),
        ("Status", "Expelled (fees)|Ex-member|Lapsed|Resigned - moved away", "Former president"),
        ("Mitgliedsstatus", "verstorben|ausgetreten zum 31.12.2019", "passiv|gekündigt|inaktiv"),
        ("Notes", "died 3 March 2020|† 2020", "wife died|resigned as chair|resigned 1.1.2999"),
        ("Deceased", "yes|x|2020-03-01|1.3.20", "no|-||n/a|0000-00-00"),
        ("Austritt", "|".join(f"{day}.01.2020" for day in range(1, 30)), "|31.12.2999"),
        ("Status", "Deceased", "|".join(f"Grade {each}" for each in range(20))),
        ("Notes", "Resigned", "Resigned 2010 - rejoined 2015"),
        ("Active", "no", "yes|"),
        ("Aktiv", "", "ja|nein"),
        ("Notes", "Resigned", "Resigned (as treasurer)|Deceased: husband"),
        ("Flat", "", "left|right"),
        ("Newsletter", "", "cancelled|inactive|active"),
        ("Spouse", "", "deceased|Jo"),
        ("Last name", "Ash (deceased)|Oak †", "Left|Diederich|Estate of Elm (deceased)"),
    ],
)
def test_only_those_who_have_plainly_left_are_proposed_to_be_left_out(title, gone, staying):
    former = gone.split("|") if gone else []
    cells = enumerate([*former, *staying.split("|")])
    data = "\n".join([f"Name,{title}", *(f"Ann {at},{cell}" for at, cell in cells)]).encode()
    filters = inspect_member_list(data, Path()).without_former()
    found = read_member_list(data, Path(), ListOptions(filters=filters))
    assert list(found.reasons.values()) == [(title, cell) for cell in former]
    unfiltered = read_member_list(data, Path(), ListOptions())
    assert not unfiltered.left_out
    assert {it.line for it in unfiltered.findings if "--where" in it.text} >= found.reasons.keys()


def test_a_member_who_leaves_later_this_year_has_not_left():
    has_left = former_test("Resigned", date(2026, 6, 1))
    later = ("31 dec 2026", "dezember 2026", "dec 31, 2026", "12/2026", "1.3.2026, from 31.12.2026")
    assert not any(map(has_left, later))
    assert all(map(has_left, ("31 dec 2025", "12 march 2026", "3/2026", "12.3.2026")))


def test_proposal_to_leave_out_most_rows_needs_the_officers_confirmation():
    assert not inspect_member_list(b"Name,Left\nAda,1987\nBob,1990\nCy,\n", PATH).is_plain
    assert inspect_member_list(b"Name,Left\nAda,1987\nBob,\nCy,\n", PATH).is_plain
