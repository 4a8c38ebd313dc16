"""The warning about an opening that is too large for the voting site."""

from types import SimpleNamespace

import pytest

from quorate_office.elections.capacity import opening_warnings


@pytest.mark.parametrize(("voters", "warnings"), [(65_536, 0), (65_537, 1)])
def test_it_begins_where_all_ballots_together_exceed_the_limit(voters, warnings):
    classes = [SimpleNamespace(holders=voters - 1), SimpleNamespace(holders=1)]
    definition = SimpleNamespace(classes=classes, entry_bytes=lambda _: 1024)
    assert len([*opening_warnings(definition)]) == warnings
