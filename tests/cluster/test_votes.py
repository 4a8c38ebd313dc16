"""The desk and the commands give one answer about a vote, and look its name up once."""

import json
import re
from itertools import count
from pathlib import Path
from unittest.mock import patch

import pytest

from quorate_client import AsyncClient, Client
from quorate_counting.publishing.publication import Corrections
from quorate_office.elections import corrections, manage
from quorate_office.paper.poll import Poll
from quorate_office.results.tellers import subject_of
from quorate_office.roll import members
from quorate_office.votes.lookup import look_up, running_votes
from quorate_office.votes.vote import VoteKind
from support.clubs.districts import HELD, PLAIN, USUAL, Union
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MOTION = """\
name = "{name}"
title = "{name}"
groups = ["North"]
ends = 2100-01-01T00:00:00Z
close_by_hand = true
{settings}

[[questions]]
id = "fee"
text = "Shall we raise the fee?"
method = "motion"
casting_vote = true
"""
_serials = count()


@pytest.fixture(scope="module")
def union(tmp_path_factory):
    folder = tmp_path_factory.mktemp("office")
    with LocalCluster(folder / "cluster", nodes=1), Client(folder / "cluster") as client:
        union = Union(client, folder)
        union.enroll()
        yield union


@pytest.fixture
def officer(union, capsys, monkeypatch):
    monkeypatch.chdir(union.folder)
    monkeypatch.setenv("QUORATE_CLUSTER", str(union.folder / "cluster"))
    return Desk(capsys)


@pytest.fixture
def name():
    return f"vote-{next(_serials)}"


def write_motion(name, settings=PLAIN):
    Path(f"{name}.toml").write_text(MOTION.format(name=name, settings=settings))
    return f"{name}.toml"


@pytest.mark.parametrize(
    "settings", [PLAIN, f'{PLAIN}\npaper = "7d"', HELD], ids=["plain", "paper", "secret"]
)
def test_closing_fetches_its_election_at_most_three_times(officer, name, settings):
    file = write_motion(name, settings)
    if settings != HELD:
        officer.type("election", "draft", file)
    officer.type("election", "announce", file if settings == HELD else name, "--yes")
    fetch = AsyncClient._get_election  # noqa: SLF001 - every way to read an election ends here
    with patch.object(AsyncClient, "_get_election", autospec=True, side_effect=fetch) as fetches:
        assert f"closed: {name}" in officer.type("election", "close", name, "--yes")
    assert 1 <= fetches.call_count <= 3


def test_next_step_of_a_tied_motion_is_the_casting_vote_by_both_doors(union, officer, name):
    officer.type("election", "announce", write_motion(name, HELD), "--yes")
    for member, choice in (("Ada", 0), ("Bo", 0), ("Cal", 1), ("Di", 1)):
        union.vote(name, member, choice)
    officer.type("election", "close", name, "--yes")
    assert "election casting-vote" in officer.type("election", "open", name, "--yes")

    assert re.search(
        "next +quorate election casting-vote", officer.type("election", "status", name)
    )
    with officer_at_desk(union.folder) as at_desk:
        assert re.search("Next step [^.]*casting vote", at_desk.open(f"/election?name={name}"))
    officer.type("election", "casting-vote", name, "yes", "--yes")
    assert re.search("next +quorate election confirm", officer.type("election", "status", name))


def test_draft_is_found_by_its_name_in_the_cluster_and_in_a_file(union, officer, name):
    officer.type("election", "draft", write_motion(f"{name}-plain"))
    write_motion(f"{name}-secret", HELD)
    in_cluster = look_up(union.client, f"{name}-plain", drafts_in=Path())
    in_file = look_up(union.client, f"{name}-secret", drafts_in=Path())
    assert (in_cluster.kind, in_cluster.file) == (VoteKind.DRAFT, None)
    assert (in_file.kind, in_file.file) == (VoteKind.DRAFT, Path(f"{name}-secret.toml"))
    status = officer.type("election", "status", f"{name}-secret")
    assert f"next: quorate election announce {name}-secret.toml" in status


def test_set_counts_each_member_who_is_marked_for_paper_once(union, officer, name):
    union.announce(name, PLAIN, f'{USUAL}\npaper = "7d"')
    for member in ("Bo", "Eli"):
        officer.type("paper", "mark", name, member)
    shown = json.loads(officer.type("election", "show", name, "--json"))
    assert [part["paper"]["marks"] for part in shown["parts"]] == [2, 1, 1]
    assert shown["paper"]["marks"] == 2


@pytest.fixture
def move_ada(union):
    """Moves Ada to the South, and back after the test, when no election runs any more."""
    yield lambda: members.edit_member(union.client, union.codes, "Ada", group="South")
    members.edit_member(union.client, union.codes, "Ada", group="North")


@pytest.mark.parametrize("has_voted", [False, True])
def test_moved_member_is_added_at_once_unless_they_have_voted(union, name, move_ada, has_voted):
    for vote in running_votes(union.client):  # a ballot kept in one of these would ask again
        manage.annul(union.client, union.folder, vote, "Another test is over")
    _, north, south = union.announce(name)
    if has_voted:
        union.vote(north, "Ada")
    move_ada()
    with officer_at_desk(union.folder) as at_desk:
        at_desk.open(f"/election?name={name}")
        at_desk.press("Add and invite: Ada")
    assert union.client.get_election(south).corrections.added == (0 if has_voted else 1)


def test_certificate_does_not_call_a_blocked_ballot_a_second_replaced_code(
    union, officer, name, move_ada
):
    client = union.client
    _, north, _ = union.announce(name)
    corrections.replace_code(client, union.codes, look_up(client, name), "Bo")
    move_ada()
    corrections.admit(client, union.codes, look_up(client, name), "Ada")
    manage.close(client, look_up(client, name))
    eventually(lambda: look_up(client, name).state.name == "PUBLISHED", "it is counted")
    assert client.get_election(north).corrections.rekeyed == 2
    certificate = officer.type("election", "certificate", name)
    assert "2 codes were replaced" not in certificate
    assert "or blocked because their member changed groups: 2." in certificate


def test_closing_a_set_gives_the_nodes_warnings_of_each_part(union, officer, name):
    _, north, _ = union.announce(name, HELD, f'{USUAL}\npaper = "7d"')
    union.vote(north, "Bo")
    officer.type("paper", "mark", name, "Cal")
    warnings = union.client.get_election(north, as_officer=True).warnings
    assert warnings
    with officer_at_desk(union.folder) as at_desk:
        assert "online" in at_desk.open(f"/election?name={name}").partition("Please check")[2]
    assert f"{north}: {warnings[0]}" in officer.type("election", "close", name, "--yes")


def test_return_slips_of_a_set_outlast_its_first_part(union, name):
    common, *_ = union.announce(name, PLAIN, f'{USUAL}\npaper = "7d"')
    printed = Poll.whole(union.client, union.codes, name).subject
    assert printed == subject_of(union.client.find_set(name).as_election())  # as 0.7 printed them
    manage.annul(union.client, union.folder, look_up(union.client, common), "A name was missing")
    assert Poll.whole(union.client, union.codes, name).subject == printed


def test_finished_set_is_published_again_and_its_log_has_every_part(union, officer, name):
    parts = union.announce(name)
    officer.type("election", "close", name, "--yes")
    eventually(lambda: look_up(union.client, name).state.name == "PUBLISHED", "it is counted")
    assert "published" in officer.type("election", "publish", name)
    log = officer.type("log", "--election", name)
    assert [part for part in parts if part not in log] == []


def test_part_without_corrections_exports_none():
    assert not Corrections(may_be_blocked=True)


def test_page_of_a_secret_set_is_signed_for_all_parts_at_once(union, officer, name):
    union.announce(name, HELD)
    command = ("election", "page", name, "--hash", "ab" * 32)
    assert "signed: " in officer.type(*command)
    assert "unchanged: " in officer.type(*command)
