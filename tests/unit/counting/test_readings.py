"""The table of readings that every reader of lists and sheets returns."""

from quorate_cli.output.readings import readings_table
from quorate_counting.formats.readings import ReadAs, Reading, ignored_readings, rare_first


def test_ignored_column_is_listed_with_twelve_values_and_not_with_thirteen():
    cells = [f"value {number}" for number in range(12)] + [""]
    assert len(ignored_readings("Status", cells)) == 13
    assert ignored_readings("Status", [*cells, "one more"]) == []


def test_empty_ignored_column_is_not_listed():
    assert ignored_readings("Notes", ["", ""]) == []


def test_rare_values_come_first_and_columns_stay_together():
    readings = ignored_readings("Town", ["Ulm"] * 3 + ["Kiel"] * 2)
    readings += ignored_readings("Status", ["Paid"] * 4 + ["Refunded"])
    shown = [(reading.column, reading.value) for reading in rare_first(readings)]
    assert shown == [("Status", "Refunded"), ("Status", "Paid"), ("Town", "Kiel"), ("Town", "Ulm")]


def test_order_of_readings_does_not_follow_the_rows():
    names = ["Cy", "Ann", "Ben"]
    forwards = rare_first(ignored_readings("Name", names))
    backwards = rare_first(ignored_readings("Name", reversed(names)))
    assert forwards == backwards


def test_equal_readings_are_added_up():
    reading = Reading("Vote", "F", ReadAs.ANSWER, "For", 2)
    assert [merged.times for merged in rare_first([reading, reading])] == [4]


def test_printed_table_sums_up_the_commonest_values_of_a_long_column():
    readings = [Reading("Vote", f"v{times}", ReadAs.ANSWER, "Ann", times) for times in range(1, 16)]
    header, first, *_, last = readings_table(rare_first(readings))
    assert header.split() == ["COLUMN", "VALUE", "READ", "AS", "COUNT"]
    assert first.split() == ["Vote", "'v1'", "Ann", "1"]
    assert last.split() == ["and", "2", "more", "29"]
