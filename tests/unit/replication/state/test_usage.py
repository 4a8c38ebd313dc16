"""The state says how near it is to each limit that only grows."""

import pytest

from quorate_replication.state import limits
from quorate_replication.state.usage import used_percent
from support.state.electorate_state import ID, Club


@pytest.mark.parametrize(
    ("limit", "name", "count"),
    [
        ("MAX_ENTRIES", "electorates", lambda state: len(state.roll_of(ID).roll)),
        ("MAX_AUDIT_ROWS", "audit_log", lambda state: 2 * len(state.audit_log)),
        ("MAX_AUDIT_LOG_BYTES", "audit_log", lambda state: 2 * state.audit_log.size_bytes),
        ("MAX_ELECTIONS", "elections", lambda state: len(state.elections)),
        ("MAX_TEXT_BYTES", "elections", lambda state: state.quotas.text_bytes),
    ],
)
def test_each_limit_counts_under_its_name_alone(limit, name, count, monkeypatch):
    """The audit log counts double, since unsigned calls may fill only half of it."""
    club = Club()
    club.announce()
    nothing = used_percent(club.state)
    assert nothing == dict.fromkeys(["store", "electorates", "audit_log", "elections", "roll"], 0)
    monkeypatch.setattr(limits, limit, 2 * count(club.state))
    assert used_percent(club.state) == nothing | {name: 50}
