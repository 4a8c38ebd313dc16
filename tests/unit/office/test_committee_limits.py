"""The limits of committees: the largest allowed value passes, and the next is refused."""

from unittest.mock import Mock

import pytest

from quorate_client import ActionOutcome, ActionResult, LocalError
from quorate_common.data_format import LATEST_FORMAT
from quorate_office.committees import membership
from quorate_office.committees.membership import Committees
from quorate_office.roll.directory import Member
from quorate_office.store.database import Store

ANN = Member("ann", "Ann", "members", 1, 10**11, "ann@example.org", "", False, 1, True)
BEN = ANN._replace(login_id="ben", display_name="Ben", number=ANN.number + 1)


@pytest.fixture
def committees(tmp_path):
    directory = Mock()
    directory.head.data_format = LATEST_FORMAT
    directory.client.submit_action.return_value = ActionResult(ActionOutcome.DONE)
    directory.get = {"ann": ANN, "ben": BEN}.get
    members = {ANN.number: ANN, BEN.number: BEN}
    directory.by_numbers = lambda numbers: {number: members[number] for number in numbers}
    with Store(tmp_path) as store:
        directory.store = store
        yield Committees(directory)


def test_committee_beyond_the_limit_is_refused_until_one_is_deleted(committees, monkeypatch):
    monkeypatch.setattr(membership, "MAX_SETS", 1)
    board = committees.create("Board")
    with pytest.raises(LocalError, match="at most 1 "):
        committees.create("Auditors")
    committees.delete(board)
    committees.create("Auditors")
    assert [committee.name for committee in committees.all()] == ["Auditors"]


def test_nobody_joins_if_the_committee_would_become_too_large(committees, monkeypatch):
    monkeypatch.setattr(membership, "MAX_SET_MEMBERS", 1)
    board = committees.create("Board")
    with pytest.raises(LocalError, match="at most 1 members"):
        committees.add(board, ["ann", "ben"])
    assert committees.get(board).members == []
    committees.add(board, ["ann"])
    assert committees.get(board).members == [ANN]


def test_name_of_a_committee_has_at_most_60_characters(committees):
    with pytest.raises(LocalError, match="at most 60 characters"):
        committees.create("n" * 61)
    committees.create("n" * 60)
    assert [committee.name for committee in committees.all()] == ["n" * 60]
