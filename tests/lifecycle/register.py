"""Checks a counted decision's entry in the register, as the desk saves it."""

import csv
import re
from collections import Counter

from lifecycle.results import words_of

_YEAR = 0
_NUMBER = 1
_VOTES = 8
"""Columns by position, since their headings are in the organisation's language."""


def check_register(world, election, numbers):
    """Check a decision's number and names. `numbers` has those seen so far, by election id."""
    browser = world.installation.browser
    page = words_of(browser.get("/election", params={"name": election.name}).text)
    shown = re.search(r"Register of decisions (\d{4})/(\d+)", page)
    assert shown, f"the page of {election} has no number"
    first_number = numbers.setdefault(election.id, shown.groups())
    assert shown.groups() == first_number, f"{election} had the number {first_number}"

    _, *rows = csv.reader(browser.get("/decisions.csv").content.decode("utf-8-sig").splitlines())
    votes_by_number = {(row[_YEAR], row[_NUMBER]): row[_VOTES] for row in rows}
    counts = Counter(year for year, _ in votes_by_number)
    for year, number in votes_by_number:
        assert int(number) <= counts[year], f"the register has a gap before {year}/{number}"

    votes = votes_by_number[first_number]
    assert votes, f"the register has neither names nor a reason for {election}"
    for person in election.fixed:
        if election.is_deleted or person.is_erased:
            assert person.name not in votes, f"the register still names {person} in {election}"
    names_listed = sum(int(count) for count in re.findall(r"\((\d+)\): ", votes))
    expected = 0 if election.is_deleted else len(election.fixed)
    assert names_listed == expected, f"the register of {election} has {votes!r}"
