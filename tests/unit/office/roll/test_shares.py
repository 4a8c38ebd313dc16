"""Shares in a member list become whole weights exactly, or are refused with a cure."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_counting.shares import WeightUnit
from quorate_office.roll.csv_import import ListOptions, read_with_unit
from quorate_office.roll.shares.reading import parse_share, parse_unit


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
        ("85/1000|91,5 %|0.25", "1/1000", [85, 915, 250]),
        ("85/1000|915/1000", "0.001", [85, 915]),
    ],
)
def test_a_stated_unit_explains_the_shares(cells, unit, weights):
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
def test_the_officer_says_what_a_comma_means(mark, unit, weights):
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
                assert parse_share(unit.format(weight, mark), unit) == weight
    assert parse_share("1.000", WeightUnit("0.001"), decimal_mark=",") == 1_000_000
    assert parse_share("0", WeightUnit("0.01"), least=0) == 0
    with pytest.raises(LocalError, match="no multiple of 1"):
        parse_share("1,5", WeightUnit())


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


def test_a_typed_share_is_not_sent_to_an_option_of_the_import():
    with pytest.raises(LocalError, match=r"decimals with a fourth digit$"):
        parse_share("1,250", WeightUnit("0.01"))
    assert parse_share("1,2500", WeightUnit("0.01")) == 125
