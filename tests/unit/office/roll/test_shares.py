"""Shares in a member list become whole weights exactly, or are refused with a cure."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_counting.formats.table import read_tables
from quorate_counting.shares import WeightUnit
from quorate_office.roll.csv_import import ListOptions
from quorate_office.roll.shares.reading import (
    Scale,
    ShareColumn,
    find_weight,
    parse_unit,
    read_share,
)
from support.samples.member_lists import read_with_unit
from support.samples.workbooks import Percent, ods, xls, xlsx


def read(text: str, **options):
    return read_with_unit(text.encode(), Path("owners.csv"), ListOptions(**options))


def column(cells: str, heading: str = "Anteile") -> str:
    names = ("Ann", "Ben", "Cyn", "Dee")
    return f"Name;{heading}\n" + "".join(map("{};{}\n".format, names, cells.split("|")))


def errors(entries) -> list[tuple[int, str]]:
    return [(each.line, each.code) for each in entries.findings if each.wrong]


@pytest.mark.parametrize(
    ("cells", "unit", "weights"),
    [
        ("125,50|80|1.255,50", "0.01", [12550, 8000, 125550]),
        ("125.5|0.25|1,255.50", "0.01", [12550, 25, 125550]),
        ("12,5 %|87,5%", "0.1", [125, 875]),
        ("85/1000|915/1.000", "1/1000", [85, 915]),
        ("85,5/1.000|914,50 / 1.000", "1/10000", [855, 9145]),
        ("1.250/10.000|8.750/10.000", "1/10000", [1250, 8750]),
        ("1/2|1/3|1/6", "1/6", [3, 2, 1]),
        ("1,250|0,5", "0.001", [1250, 500]),
        ("1.250|12,5", "0.1", [12500, 125]),
        ("1 250,5|1'000.5", "0.1", [12505, 10005]),
        ("1e-05|0.5", "0.00001", [1, 50000]),
        ("3,00|4.0|1 200", "", [3, 4, 1200]),
        ("1.000000|2,0000", "", [1, 2]),
        ("1.000000|0.500000", "0.1", [10, 5]),
        ("1|1/2|2", "1/2", [2, 1, 4]),
        ("1 1/2|½|1½|2-1/4", "1/4", [6, 2, 6, 9]),
        ("1|1/3|1/5|1/7", "1/105", [105, 35, 21, 15]),
        ("33 1/3 %|50%|16⅔%", "1/6", [2, 3, 1]),
    ],
)
def test_the_unit_follows_from_the_shares(cells, unit, weights):
    for options in ({"picks_unit": True}, {"weight_unit": WeightUnit(unit)}):
        entries, found = read(column(cells), **options)
        assert (errors(entries), found.text) == ([], unit)
        assert [each.weight for each in entries.voters] == weights


@pytest.mark.parametrize(
    ("cells", "unit", "weights"),
    [
        ("125,500|85,250", "0.001", [125500, 85250]),
        ("85|915", "1/1000", [85, 915]),
        ("1|1/2|1 ½", "0.1", [10, 5, 15]),
        ("85/1000|91,5 %|0.25", "1/1000", [85, 915, 250]),
        ("85/1000|915/1000", "0.001", [85, 915]),
    ],
)
def test_shares_are_read_in_the_stated_unit(cells, unit, weights):
    entries, _ = read(column(cells, "MEA"), weight_unit=parse_unit(unit))
    assert [each.weight for each in entries.voters] == weights


@pytest.mark.parametrize(
    ("cells", "unit", "code"),
    [
        ("12,5|1,255", "0.01", "share-too-fine"),
        ("0.5|0.333333333333333", None, "share-too-fine"),
        ("1/2|1/3", "1/1000", "share-too-fine"),
        ("800|1,250", "0.001", "share-ambiguous"),
        ("800|1.250", None, "share-ambiguous"),
        ("12,5|10.000,01", "0.01", "share-too-large"),
        ("12,5|0,00", None, "share-invalid"),
        ("12,5|-1,5", None, "share-invalid"),
        ("1/2|1/0", None, "share-invalid"),
        ("12,5|1,2,3", None, "share-invalid"),
        (f"12,5|{'9' * 5000}", None, "share-invalid"),
        ("12,5 %|0,125|25 %", None, "share-form-differs"),
        ("85/1000|90", None, "share-form-differs"),
        ("85/1000|85,5", "1/1000", "share-form-differs"),
    ],
)
def test_a_share_is_never_rounded_or_guessed(cells, unit, code):
    options = {"picks_unit": True} if unit is None else {"weight_unit": WeightUnit(unit)}
    assert errors(read(column(cells), **options)[0]) == [(3, code)]


@pytest.mark.parametrize(
    ("mark", "unit", "weights"), [(",", "0.001", [800000, 1250]), (".", "", [800, 1250])]
)
def test_ambiguous_comma_is_read_with_the_stated_decimal_mark(mark, unit, weights):
    entries, found = read(column("800|1,250"), picks_unit=True, decimal_mark=mark)
    assert ([each.weight for each in entries.voters], found.text) == (weights, unit)


@pytest.mark.parametrize("heading", ["Anteile", "Miteigentumsanteil", "Shares (%)"])
def test_without_a_unit_the_option_that_fits_is_named(heading):
    entries, _ = read(column("125,50|80,25", heading))
    assert not any(each.weight for each in entries.voters)
    assert any("--weight-unit 0.01" in each.text for each in entries.findings)


def test_a_typed_share_reads_as_it_is_shown():
    for unit in map(WeightUnit, ("", "0.1", "0.001", "1/1000", "1/3")):
        for weight in (1, 1250, 125_500, 1_000_000):
            for mark in ".,":
                assert read_share(unit.format(weight, mark), Scale(unit)) == weight
    assert read_share("1.000", Scale(WeightUnit("0.001"), ","), page_mark=",") == 1_000_000
    assert read_share("0", Scale(WeightUnit("0.01")), is_total=True) == 0
    with pytest.raises(LocalError, match="no multiple of 1"):
        read_share("1,5", Scale())


OWNERS = """\
Name;Member number;E-mail;Group;Shares
Ann Adler;1;adler@example.org;owners;100,25
Ben Adler;2;adler@example.org;owners;50
Cyn Cole;3;;owners;10
Ann Adler;4;adler@example.org;owners;0,75
Cyn Cole;3;cyn@example.org;owners;20
Cyn Cole;9;other@example.org;owners;5
"""


def test_an_owners_lines_are_added_up_on_request_and_a_couple_stays_two():
    entries, _ = read(OWNERS, picks_unit=True)
    assert errors(entries) == [(5, "membership-repeated"), (6, "name-duplicate")]
    assert all("--sum-weights" in each.text for each in entries.findings if each.wrong)
    entries, _ = read(OWNERS, picks_unit=True, sums_weights=True)
    assert not errors(entries)
    assert [(each.name, each.weight, each.email) for each in entries.voters] == [
        ("Ann Adler", 10100, "adler@example.org"),
        ("Ben Adler", 5000, "adler@example.org"),
        ("Cyn Cole", 3000, "cyn@example.org"),
        ("Cyn Cole", 500, "other@example.org"),
    ]
    assert [each.line for each in entries.findings if each.code == "weights-summed"] == [2, 4]
    assert [each.member_number for each in entries.voters] == ["1 + 4", "2", "3", "9"]


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("Ben Adler;2;;garages;1", (8, "weights-unsummable")),
        ("Ben Adler;2;;owners;", (8, "weights-unsummable")),
        ("Ben Adler;2;;owners;9999", (3, "share-too-large")),
    ],
)
def test_lines_that_cannot_be_added_up_are_refused(line, error):
    assert errors(read(OWNERS + line, picks_unit=True, sums_weights=True)[0]) == [error]


def test_error_for_a_typed_share_names_no_option_of_the_import():
    with pytest.raises(LocalError, match=r"decimals with a fourth digit$"):
        read_share("1,250", Scale(WeightUnit("0.01")))
    assert read_share("1,2500", Scale(WeightUnit("0.01"))) == 125


def workbook(cells, write=xlsx) -> bytes:
    return write({"Owners": [["Name", "Shares"], *zip(("Ann", "Ben", "Cyn"), cells, strict=False)]})


@pytest.mark.parametrize("write", [xlsx, ods, xls])
@pytest.mark.parametrize(
    ("cells", "unit", "weights"),
    [
        ([1 / 3, 1 / 6, 1 / 2], "1/6", [2, 1, 3]),
        ([1, 4 / 3], "1/3", [3, 4]),
        ([52.125, 300], "0.001", [52125, 300000]),
        ([1.125, "2,5"], "0.001", [1125, 2500]),
        ([0.1 + 0.2, 0.7], "0.1", [3, 7]),
        ([Percent(0.125), Percent(0.875)], "0.001", [125, 875]),
        ([Percent(0.125), "37,5 %", 0.5], "0.001", [125, 375, 500]),
        ([Percent(1 / 3), Percent(2 / 3)], "1/3", [1, 2]),
    ],
)
def test_a_number_cell_is_never_ambiguous(write, cells, unit, weights):
    for options in ({"picks_unit": True}, {"weight_unit": WeightUnit(unit), "decimal_mark": ","}):
        entries, found = read_with_unit(workbook(cells, write), Path("a"), ListOptions(**options))
        assert (errors(entries), found.text) == ([], unit)
        assert [each.weight for each in entries.voters] == weights


def scale_after(cells, unit: str, *, is_stored: bool) -> Scale:
    """Return the scale of a list that was imported now, or by a release that stored none."""
    cells = cells.split("|") if isinstance(cells, str) else read_tables(workbook(cells))[0].rows[1:]
    cells = [each if isinstance(each, str) else each.cells[1] for each in cells]
    column, found = ShareColumn(cells), WeightUnit(unit)
    weights = [column.weight(each, found) for each in cells]
    scale = column.scale(found) if is_stored else Scale(found)
    return scale._replace(total=sum(weights), largest=max(weights))


def typed(text: str, scale: Scale, **options) -> int | tuple[int, ...]:
    """Return a share's weight, or those of the two spellings that the refusal offers."""
    try:
        return read_share(text, scale, **options)
    except LocalError as error:
        offered = error.args[0].params
    unlimited = options | {"is_total": True}
    return tuple(read_share(offered[each], scale, **unlimited) for each in ("first", "second"))


PERCENT_CELLS = [Percent(0.125), Percent(0.375), Percent(0.45)]


@pytest.mark.parametrize("is_stored", [True, False])
@pytest.mark.parametrize(
    ("cells", "unit", "text", "weight"),
    [
        (PERCENT_CELLS, "0.001", "5%", 50),
        (PERCENT_CELLS, "0.001", "50‰", 50),
        (PERCENT_CELLS, "0.001", "1/20", 50),
        (PERCENT_CELLS, "0.001", "0,05", 50),
        (PERCENT_CELLS, "0.001", "5", (5000, 50)),
        ("0.125|0.825", "0.001", "5 %", 50),
        ("12,5 %|82,5 %", "0.01", "5%", 500),
        ("12,5 %|82,5 %", "0.01", "5", 500),
        ("12,5 %|82,5 %", "0.01", "1/20", (5, 500)),
        ("12,5|82,5", "0.1", "5%", 50),
        ("125,5|824,5", "0.001", "50/1000", (50, 50000)),
        ("125,5|824,5", "0.1", "5%", (50, 500)),
        ("1|2,5|3", "0.1", "1/2", 5),
        ("1/2|1/3|1/6", "1/6", "2", (2, 12)),
        ("1/2|3/2", "1/2", "1 1/2", 3),
        ("33 1/3|16 2/3|40", "1/30", "10%", (3, 300)),
        ("85/1000|865/1000", "1/1000", "50", 50),
        ("85/1000|865/1000", "1/1000", "5%", 50),
    ],
)
def test_a_latecomers_share_is_read_in_the_lists_scale(cells, unit, text, weight, is_stored):
    assert typed(text, scale_after(cells, unit, is_stored=is_stored)) == weight


@pytest.mark.parametrize(
    ("cells", "unit", "text", "weight", "offered"),
    [
        ("1|1/2", "1/2", "2", 4, (2, 4)),
        ("3|2|1", "1/6", "2", 2, (2, 12)),
        ("12,5 %|82,5 %", "0.01", "50/1000", 500, (5, 500)),
        ("12,5 %|7,5 %", "0.01", "5%", 500, (500, 5)),
        ([Percent(1), Percent(0.5), Percent(1)], "0.1", "50%", 5, (500, 5)),
    ],
)
def test_unclear_share_is_refused_if_the_list_has_no_stored_scale(
    cells, unit, text, weight, offered
):
    assert typed(text, scale_after(cells, unit, is_stored=True)) == weight
    assert typed(text, scale_after(cells, unit, is_stored=False)) == offered


@pytest.mark.parametrize(
    ("unit", "mark", "page_mark", "text", "weight"),
    [
        ("0.001", ",", ".", "557,975", 557975),
        ("0.001", "", ".", "557,975", 557975),
        ("0.001", ",", "", "557.975", 557975),
        ("0.001", ".", ".", "1,250", 1250000),
        ("0.001", "", ".", "1,250", (1250, 1250000)),
        ("0.01", ",", "", "1,250", 125),
        ("0.01", ",", "", "1.250", 125000),
        ("0.01", ",", ".", "1,250", (125, 125000)),
        ("", "", ".", "1,250", 1250),
    ],
)
def test_a_typed_total_follows_the_lists_decimal_mark(unit, mark, page_mark, text, weight):
    scale = Scale(found := WeightUnit(unit), mark, total=int(10_000 / found.value), largest=1)
    assert typed(text, scale, page_mark=page_mark, is_total=True) == weight


@pytest.mark.parametrize(
    ("unit", "text", "weight"),
    [("0.001", "12,5 %", 125), ("0.001", "0,125", 125), ("0.1", "12,5%", 125), ("1/2", "2", None)],
)
def test_a_papers_share_is_the_one_marked_weight_that_it_can_mean(unit, text, weight):
    assert find_weight(text, WeightUnit(unit), {2, 4, 125}) == weight
