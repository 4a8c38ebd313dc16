"""The desk counts a meeting's closed secret votes while no page is open."""

import pytest

from quorate_client import Client, VoteState
from quorate_office.meetings import secret, votes
from quorate_web.desk.meetings import secret_count
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.sealed.hall import Hall, enroll

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def test_a_vote_that_was_closed_elsewhere_is_counted(tmp_path, monkeypatch):
    monkeypatch.setattr(secret_count, "LOOK_EVERY_S", 0.1)
    with LocalCluster(tmp_path / "cluster", nodes=1), Client(tmp_path / "cluster") as client:
        enroll(client)
        hall = Hall(client, tmp_path, "agm")
        hall.arrive("ada", "bob", "cyd")
        secret.prepare(client, tmp_path, "agm")
        vote = hall.prepare(votes.motion("Buy the boat?"))
        votes.open_vote(client, tmp_path, "agm", vote)
        for name in ("ada", "bob", "cyd"):
            assert hall.cast(vote, name, 0).is_cast
        with officer_at_desk(tmp_path):
            votes.close_vote(client, client.get_meeting("agm").current)
            eventually(
                lambda: client.get_meeting("agm").current.state == VoteState.PUBLISHED, "a result"
            )
