"""A release's cumulative votes, limits and write-ins open whole. See `make_bylaws_data.py`."""

import pytest

from release.archives import check_reports, expected, unpack
from release.make_bylaws_data import ANSWERS, KEPT_BYLAWS, review
from release.user import RELEASES, kept_ports

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.extended]

LOCAL_ERROR = 6
ELECTED = [["Vic", "Uma"], ["Dee"], ["Hana Holm"]]


def elected(user, election):
    result = user.ask("election", "result", election, "--wait", "--format", "json")
    return [outcome["elected"] for outcome in result["outcomes"]]


@pytest.mark.parametrize("release", RELEASES[4:])
def test_elections_keep_their_limits_and_their_write_ins_are_reviewed(release, tmp_path):
    user = unpack(KEPT_BYLAWS / f"{release}.tar.gz", tmp_path)
    with kept_ports(), user.cluster():
        check_reports(user)
        assert elected(user, "reviewed") == ELECTED

        blank = {"board": None, "audit": None, "chair": None}
        for too_many in ({"board": {"Uma": 3}}, {"audit": {"Dee": "Yes", "Fay": "Yes"}}):
            user.vote("running", "Dan", blank | too_many, status=LOCAL_ERROR)
        user.vote("running", "Cyn", ANSWERS["Cyn"])
        user.run("election", "close", "running", "--yes")
        user.run("election", "result", "running", "--wait")
        review(user, "running")
        assert elected(user, "running") == ELECTED

        review(user, "due")
        user.run("election", "confirm", "due", "--yes")
        assert elected(user, "due") == ELECTED
        user.fetch_record("due", "final.json")
    user.run("audit", "due.qrecord", "--fingerprint", expected(user)["fingerprint"])
