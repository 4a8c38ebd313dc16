"""Everything that was released is still there, and takes the calls that it took."""

import pytest

from release.surface import commands, library, servers, snapshot
from support.cluster import LocalCluster, eventually

RELEASED = snapshot.load()
TODAY = {
    "commands": commands.describe,
    "python": lambda: library.describe(RELEASED["python"]),
    "grpc": servers.grpc,
    "settings": servers.settings,
    "routes": servers.routes,
}


def check(section, today):
    assert RELEASED[section]
    if breaks := snapshot.breaks(RELEASED[section], today):
        pytest.fail("\n".join(["users' programs would break:", *breaks]), pytrace=False)


@pytest.mark.parametrize(
    "section",
    [pytest.param(each, marks=pytest.mark.long) if each == "commands" else each for each in TODAY],
)
def test_nothing_released_is_gone(section):
    check(section, TODAY[section]())


@pytest.mark.cluster
@pytest.mark.long
def test_no_released_metric_is_gone(tmp_path):
    with LocalCluster(tmp_path / "cluster") as cluster:
        eventually(
            lambda: "quorate_peer_lag_entries{peer}" in servers.metrics(cluster),
            "a follower has reported",
        )
        check("metrics", servers.metrics(cluster))


@pytest.mark.long
def test_the_next_release_can_be_added():
    assert library.public_paths() >= {"quorate_client:Client", "quorate_counting:count"}


@pytest.mark.parametrize(
    ("now", "is_break"),
    [
        ("def(a, b=, *, c=)", False),
        ("def(a=, b=, c=, d=, *, e=)", False),
        ("def(a, b=)", True),
        ("def(b, a=, *, c=)", True),
        ("def(a, *, b=, c=)", True),
        ("def(a, b, *, c=)", True),
        ("def(a, b=, *, c=, d)", True),
        ("async def(a, b=, *, c=)", True),
        ("attribute", True),
        (None, True),
    ],
)
def test_a_break_is_whatever_refuses_a_call_that_worked(now, is_break):
    today = {"f": now} if now else {}
    assert bool(snapshot.breaks({"f": "def(a, b=, *, c=)"}, today)) is is_break
