"""Everything that was released is still there, and takes the calls that it took."""

import json
import os
import subprocess
import sys

import pytest

from release.surface import commands, library, python_api, returns, servers, snapshot
from release.user import RELEASES, newest_in_gate
from support.nodes.cluster import LocalCluster, eventually
from support.processes.former_program import REPOSITORY, FormerProgram, why_not

RELEASED = snapshot.load()
TODAY = {
    "commands": commands.describe,
    "returns": lambda: returns.describe(RELEASED["returns"]),
    "grpc": servers.grpc,
    "settings": servers.settings,
    "routes": servers.routes,
}
SLOW = ("commands", "returns")
SPOILT_ANSWER = "quorate_record.formats.ballots:Vote.answers[]"
"""Since 0.4 it can be a number, but only on a paper ballot, which 0.3 did not have."""
NEVER_DESCRIBED = "quorate_office.election_toml:unnamed_warning"
"""It was in the `__all__` of a module that the manual names, but the manual never showed it."""


def check(section, today):
    assert RELEASED[section]
    if breaks := snapshot.breaks(RELEASED[section], today):
        pytest.fail("\n".join(["users' programs would break:", *breaks]), pytrace=False)


@pytest.mark.parametrize(
    "section",
    [pytest.param(name, marks=pytest.mark.long) if name in SLOW else name for name in TODAY],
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
    offered = python_api.describe(REPOSITORY)
    assert "quorate_counting:count" in offered["python"]
    assert "quorate_office.roll.members:reissue_code" in offered["python"]
    assert offered["returns"]["quorate_office.roll.members:add_member().login_id"] == "str"
    assert not [path for path in offered["python"] if path.startswith("quorate_office.store")]


def python_api_of(commit, folder):
    """Return what a release's own manual offered, as its own code describes it."""
    former = FormerProgram(folder / "program", commit)
    manual = ["git", "-C", REPOSITORY, "archive", commit, "docs"]
    archive = subprocess.check_output(manual)
    subprocess.run(["tar", "x", "-C", folder / "program"], input=archive, check=True)
    path = os.pathsep.join([former.environment["PYTHONPATH"], str(REPOSITORY / "tests")])
    command = [sys.executable, "-m", python_api.__name__, folder / "program"]
    return json.loads(subprocess.check_output(command, env=os.environ | {"PYTHONPATH": path}))


@pytest.mark.long
@pytest.mark.parametrize("commit", newest_in_gate(RELEASES))
def test_documented_functions_take_and_return_what_they_did_in_each_release(commit, tmp_path):
    if missing := why_not(commit):
        pytest.skip(missing)
    offered = python_api_of(commit, tmp_path)
    offered["returns"].pop(SPOILT_ANSWER, None)
    offered["python"].pop(NEVER_DESCRIBED, None)
    for result in [name for name in offered["returns"] if name.startswith(NEVER_DESCRIBED)]:
        del offered["returns"][result]
    assert offered["returns"]
    assert snapshot.breaks(offered["python"], library.describe(offered["python"])) == []
    assert snapshot.breaks(offered["returns"], returns.describe(offered["returns"])) == []


@pytest.mark.parametrize(
    ("expression", "was", "is_break"),
    [
        ("list_members()", "collections.abc:Sequence", False),
        ("list_members()[].login_id", "str | None", False),
        ("list_members()", "dict", True),
        ("list_members()[].login_id", "int", True),
        ("list_members()[].shoe_size", "int", True),
        ("get_member().login_id()", "str", True),
    ],
)
def test_a_result_breaks_programs_if_it_lacks_a_member_or_has_another_type(
    expression, was, is_break
):
    released = {f"quorate_office.roll.members:{expression}": was}
    assert bool(snapshot.breaks(released, returns.describe(released))) is is_break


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
