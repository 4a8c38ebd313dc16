"""A new election or meeting begins with the groups of the last one."""

from types import SimpleNamespace

import pytest

from quorate_client import ElectionState, MeetingState
from quorate_client.meeting_models import MeetingSummary
from quorate_common.sample_members import GROUP
from quorate_office.elections.capacity import left_out_warnings
from quorate_office.elections.usual_groups import usual_groups
from quorate_proto.v1.election_pb2 import Election, GetRoundsResponse, Round

GROUPS = ["Guests", "Juniors", "Seniors"]


def election(day, groups, *, ends_on=0, **fields):
    fields = {"definition_hash": b"hash", **fields}
    held = Election(name=f"election-{day}", groups=groups, **fields)
    held.announce_time.FromSeconds(day * 86_400)
    held.end_time.FromSeconds((ends_on or day + 1) * 86_400)
    return held


def renamed(held, name):
    held.name = name
    return held


def meeting(starts_us, group):
    return MeetingSummary(
        name="agm", title="", state=MeetingState.ENDED, starts_us=starts_us, groups=(group,)
    )


def cluster_with(*elections, meetings=(), runoffs=()):
    by_name = {held.name: held for held in elections}
    return SimpleNamespace(
        list_elections=lambda **_: elections,
        get_election=by_name.__getitem__,
        get_rounds=lambda name: GetRoundsResponse(earlier=Round() if name in runoffs else None),
        list_meetings=lambda: meetings,
    )


def test_first_election_has_every_group():
    assert usual_groups(cluster_with(), GROUPS) == GROUPS


def test_election_that_was_announced_last_counts_even_if_it_ends_sooner():
    cluster = cluster_with(election(1, ["Juniors"], ends_on=30), election(2, ["Seniors"]))
    assert usual_groups(cluster, GROUPS) == ["Seniors"]


def test_groups_that_are_gone_are_dropped():
    assert usual_groups(cluster_with(election(1, ["Old", "Seniors"])), GROUPS) == ["Seniors"]
    assert usual_groups(cluster_with(election(1, ["Old"])), GROUPS) == GROUPS


@pytest.mark.parametrize(
    "later",
    [
        election(2, [GROUP]),
        election(2, [], named_voters=True),
        election(2, ["Guests"], state=ElectionState.ANNULLED),
        election(2, ["Guests"], definition_hash=b""),
        election(2, ["Guests"], meeting="agm"),
        renamed(election(2, ["Guests"]), "congress-refill-1"),
    ],
    ids=["practice", "named voters", "annulled", "made by a voter", "vote of a meeting", "seat"],
)
def test_unusual_election_sets_no_precedent(later):
    assert usual_groups(cluster_with(election(1, ["Seniors"]), later), GROUPS) == ["Seniors"]


def test_meeting_follows_the_last_meeting_or_else_the_last_election():
    board = election(1, ["Seniors"])
    assert usual_groups(cluster_with(board), GROUPS, is_meeting=True) == ["Seniors"]
    meetings = [meeting(3, GROUP), meeting(2, "Juniors"), meeting(1, "Guests")]
    cluster = cluster_with(board, meetings=meetings)
    assert usual_groups(cluster, GROUPS, is_meeting=True) == ["Juniors"]
    assert usual_groups(cluster, GROUPS) == ["Seniors"]
    assert usual_groups(cluster_with(meetings=meetings), GROUPS) == ["Juniors"]


def test_run_offs_set_no_precedent_however_many_there_are():
    runoffs = [election(day, ["Juniors"]) for day in range(2, 20)]
    names = [runoff.name for runoff in runoffs]
    cluster = cluster_with(election(1, ["Juniors", "Seniors"]), *runoffs, runoffs=names)
    assert usual_groups(cluster, GROUPS) == ["Juniors", "Seniors"]
    assert usual_groups(cluster, GROUPS, is_meeting=True) == ["Juniors", "Seniors"]


@pytest.mark.parametrize(
    ("day", "title", "expected"),
    [(9, "Repeat: Youth", ["Juniors", "Seniors"]), (366, "Youth 2031", ["Juniors"])],
)
def test_repeat_sets_no_precedent_but_next_years_election_does(day, title, expected):
    youth = election(1, ["Juniors"], title="Youth")
    general = election(2, ["Juniors", "Seniors"], title="Board")
    later = election(day, ["Juniors"], title=title)
    assert usual_groups(cluster_with(youth, general, later), GROUPS) == expected


@pytest.mark.parametrize(
    ("groups", "counts"),
    [(["Guests"], [39]), (["Juniors"], [51]), (["Seniors"], []), ([], []), ([GROUP], [])],
)
def test_warning_comes_only_if_most_members_are_left_out(groups, counts):
    sizes = {"Guests": 21, "Juniors": 9, "Seniors": 30, GROUP: 5}
    assert [warning.params["count"] for warning in left_out_warnings(sizes, groups)] == counts
