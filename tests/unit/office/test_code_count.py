"""A desk gives no count of shown codes unless it is complete. The cluster is a stand-in."""

import time
from unittest.mock import Mock

import pytest

from quorate_client.acting import acting_for
from quorate_counting.definition import ELECTION_CODES, LASTING_CODES
from quorate_counting.publishing.code_count import NoCount, Way
from quorate_office.accounts.disclosures import record_disclosure
from quorate_office.elections import restores
from quorate_office.results import code_count
from quorate_office.roll.credentials import codes_in
from quorate_proto.v1.election_pb2 import Election, Restore

ELECTORATE = b"e" * 16


@pytest.fixture
def client(monkeypatch):
    """Its election ends in an hour."""
    monkeypatch.setattr(code_count, "cluster_id", Mock(return_value="first"))
    client = Mock()
    client.list_restores.return_value = []
    end_time = {"seconds": int(time.time()) + 3600}
    client.get_election.return_value = Election(electorate=ELECTORATE, end_time=end_time)
    client.get_election_details.return_value.definition.codes = ELECTION_CODES
    return client


@pytest.fixture
def codes(client, tmp_path):
    """A hosted desk has counted from the beginning, and has shown two codes."""
    codes = codes_in(tmp_path)
    with acting_for("Olga"), codes.saving():
        code_count.begin_count(client, codes, ELECTORATE, ELECTION_CODES)
        record_disclosure(codes.store, Way.SCREEN, [1, 2], ELECTORATE)
    return codes


def total(client, codes, *, is_hosted=True):
    disclosed = code_count.count_at_desk(client, codes.path.parent, "board", is_hosted=is_hosted)
    return disclosed.code_count.total


def test_desk_on_an_officers_own_computer_gives_no_count(client, codes):
    assert total(client, codes) == 2
    assert total(client, codes, is_hosted=False) == NoCount.OWN_COMPUTER


def test_lasting_codes_have_no_count(client, codes):
    assert total(client, codes) == 2
    client.get_election_details.return_value.definition.codes = LASTING_CODES
    assert total(client, codes) == NoCount.LASTING_CODES


def test_election_that_was_announced_before_the_desk_was_hosted_has_no_count(client, codes):
    assert total(client, codes) == 2
    earlier = b"o" * 16
    code_count.begin_count(client, codes, earlier, ELECTION_CODES)
    client.get_election.return_value.electorate = earlier
    assert total(client, codes) == NoCount.NOT_KEPT


def test_store_from_a_backup_before_the_end_gives_no_count(client, codes):
    end_us = client.get_election.return_value.end_time.ToMicroseconds()
    codes.store.query("UPDATE code_counts SET backup_us = ?", (end_us,))
    assert total(client, codes) == 2
    codes.store.query("UPDATE code_counts SET backup_us = ?", (end_us - 1,))
    assert total(client, codes) == NoCount.RESTORED


def test_restored_election_has_no_count(client, codes):
    assert total(client, codes) == 2
    client.get_election.return_value.restore.SetInParent()
    assert total(client, codes) == NoCount.RESTORED


def test_election_that_may_have_opened_after_a_restore_has_no_count(client, codes):
    client.get_election.return_value.open_time.SetInParent()
    assert total(client, codes) == 2
    code_count.cluster_id.return_value = "restored"
    assert total(client, codes) == NoCount.RESTORED


def test_vote_that_ended_before_the_backup_keeps_its_count_after_a_restore(client, codes):
    election = client.get_election.return_value
    election.open_time.SetInParent()
    code_count.cluster_id.return_value = "restored"
    assert total(client, codes) == NoCount.RESTORED
    codes.store.query("UPDATE code_counts SET backup_us = ?", (election.end_time.ToMicroseconds(),))
    assert total(client, codes) == 2


@pytest.mark.parametrize(("seconds_after_end", "expected"), [(0, 2), (-1, NoCount.RESTORED)])
def test_store_that_came_back_with_the_cluster_has_the_time_of_its_backup(
    client, codes, seconds_after_end, expected
):
    election = client.get_election.return_value
    election.open_time.SetInParent()
    code_count.cluster_id.return_value = "restored"
    data_time = {"seconds": election.end_time.seconds + seconds_after_end}
    client.list_restores.return_value = [Restore(data_time=data_time)]
    assert total(client, codes) == expected

    restores.settle(client, codes.path.parent, restored_us=1)
    client.list_restores.return_value = []
    assert total(client, codes) == expected
