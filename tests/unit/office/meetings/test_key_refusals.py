"""No secret vote is set up or opened without the right keys."""

from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from quorate_client import ActionOutcome, VoteState
from quorate_office.meetings import meeting_key
from quorate_office.meetings.secret import open_secret_vote
from support.fakes.fake_meeting import TERMS, client_for, meeting, refused, vote

WITH_CHARTER = replace(TERMS, charter=b"{}")


@pytest.mark.parametrize(
    ("terms", "reason"), [(TERMS, "meeting-no-charter"), (WITH_CHARTER, "charter-unknown")]
)
def test_secret_vote_does_not_open_without_a_readable_charter(tmp_path, terms, reason):
    with refused(reason):
        open_secret_vote(client_for(meeting(vote(), terms=terms)), tmp_path, "agm", "agm-1")


def test_secret_vote_is_announced_only_once(tmp_path):
    client = client_for(meeting(vote(VoteState.OPENING, sealed=b"hash")))
    assert open_secret_vote(client, tmp_path, "agm", "agm-1").outcome == ActionOutcome.VOTE_OPENED


def test_machine_without_the_key_cannot_back_it_up(tmp_path, monkeypatch):
    monkeypatch.setattr(meeting_key, "charter_of", MagicMock())
    with refused("meeting-key-missing"):
        meeting_key.key_backup(tmp_path, WITH_CHARTER)


def test_charter_is_not_set_until_every_teller_has_a_key(tmp_path, monkeypatch):
    monkeypatch.setattr(meeting_key, "list_tellers", lambda *_: [meeting_key.Teller("T", "", None)])
    with refused("tellers-not-ready"):
        meeting_key.prepare(client_for(meeting()), tmp_path, "agm")


@pytest.mark.parametrize(
    ("terms", "names", "reason"),
    [
        (WITH_CHARTER, ["Ann"], "tellers-fixed"),
        (TERMS, ["Ann", "Ann"], "tellers-invalid"),
        (TERMS, ["Ann", "Ben", "Cyn", "Dee"], "tellers-invalid"),
    ],
)
def test_tellers_must_be_few_different_and_named_before_the_charter(tmp_path, terms, names, reason):
    client = client_for(meeting(terms=terms))
    with refused(reason):
        meeting_key.invite_tellers(client, tmp_path, "agm", names, "https://vote.example.org")
    client.put_relay.assert_not_called()
