"""The folder of `quorate start`: where it is, its ports, and its public address."""

import asyncio
import socket
from contextlib import ExitStack
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from quorate_client import LocalError, Profile
from quorate_common.address import parse_address
from quorate_office.organisation.settings import Organisation
from quorate_operations import start
from quorate_operations import workspace as module
from quorate_operations.moved import Moved
from quorate_operations.provision import plan_cluster, provision
from quorate_operations.start import change_off_site
from quorate_operations.workspace import PORT_COUNT, Workspace, parse_public_url
from quorate_web.server.settings import load_settings
from support.nodes.cluster import free_ports


@pytest.fixture
def made(tmp_path):
    workspace = Workspace.at(tmp_path)
    workspace.ensure_cluster(free_ports(PORT_COUNT))
    return workspace


def test_the_default_is_at_home_unless_the_current_folder_has_a_cluster(
    made, tmp_path, monkeypatch
):
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(made.cluster / "nodes")
    assert Workspace.at(None).cluster == tmp_path / "home/quorate-elections/cluster"
    monkeypatch.chdir(made.folder)
    assert Workspace.at(None) == made
    assert Workspace.at(made.cluster) == Workspace.at(made.cluster / "cluster.toml") == made


def test_a_new_folder_has_the_portal_until_it_is_switched_off(made):
    made.set_public_url("https://vote.example.org")
    assert made.has_portal()
    made.set_portal(is_on=False)
    made.ensure_cluster()
    assert not made.has_portal()


def test_a_folder_of_an_earlier_release_has_no_portal_until_it_is_switched_on(tmp_path):
    workspace = Workspace.at(tmp_path)
    provision(workspace.cluster, replace(plan_cluster(nodes=3, client_port=7901), site_port=7900))
    workspace.ensure_cluster()
    workspace.set_public_url("https://vote.example.org")
    assert not workspace.has_portal()
    workspace.set_portal(is_on=True)
    assert workspace.has_portal()


def test_a_new_cluster_avoids_taken_ports(tmp_path, monkeypatch):
    first = free_ports(2 * PORT_COUNT)
    monkeypatch.setattr(module, "SITE_PORTS", (first, first + PORT_COUNT))
    workspace = Workspace.at(tmp_path)
    with socket.create_server(("127.0.0.1", first + 5)):
        with pytest.raises(LocalError, match=f"another program uses 127.0.0.1:{first + 5}"):
            workspace.ensure_cluster(first)
        workspace.ensure_cluster()
    assert workspace.site_url() == f"http://127.0.0.1:{first + PORT_COUNT}"
    assert len(workspace.web_servers()) == 1
    with pytest.raises(LocalError, match="invitations may hold that address"):
        workspace.ensure_cluster(first)


def test_workspace_can_run_while_a_majority_of_the_nodes_have_their_ports(made):
    one, two, _ = (parse_address(node.client) for node in Profile.load(made.cluster).nodes)
    with ExitStack() as taken:
        taken.enter_context(socket.create_server(one))
        made.check_ports()
        taken.enter_context(socket.create_server(two))
        with pytest.raises(LocalError, match=f"{one[1]} and 127.0.0.1:{two[1]}"):
            made.check_ports()


def test_a_cluster_from_init_keeps_all_its_web_servers(tmp_path):
    provision(tmp_path / "cluster", plan_cluster(nodes=3, client_port=7401))
    ports = [server.listen[-4:] for server in Workspace.at(tmp_path).web_servers()]
    assert ports == ["7801", "7802", "7803"]


def test_the_public_address_is_remembered_and_replaces_the_one_for_invitations(made):
    before = made.web_servers()
    Organisation(name="Club", site=made.site_url()).save(made.folder)
    made.set_public_url(parse_public_url("https://Vote.example.org:443/"))
    assert made.site_url() == Organisation.load(made.folder).site == "https://vote.example.org"
    assert made.web_servers() == before
    settings = load_settings(made.cluster / "web.toml")
    assert (settings.behind_proxy, settings.trusted_proxies) == (True, ("127.0.0.1",))


@pytest.mark.parametrize("url", ["http://vote.example.org", "https://example.org/vote", "a b"])
def test_a_public_address_needs_https_and_a_host_of_its_own(url):
    with pytest.raises(LocalError):
        parse_public_url(url)


@pytest.mark.long
def test_a_failing_off_site_target_replaces_no_other_and_none_turns_it_off(made):
    former = "webdav://club:first-secret@backups.example.org/quorate"
    dead = f"webdav+http://club:other-secret@127.0.0.1:{free_ports(1)}/quorate"
    made.set_off_site(former)
    assert change_off_site(made, former) == []
    [note] = change_off_site(made, dead)
    assert ("the former stays" in note, made.off_site()) == (True, former)
    [note] = change_off_site(made, "")
    assert ("backups.example.org/quorate stay" in note, made.off_site()) == (True, "")
    assert "secret" not in note


def test_certificates_are_renewed_when_a_laptop_wakes_years_later(made, monkeypatch):
    moments = iter([datetime.now(UTC)])

    class Clock:
        @staticmethod
        def now(_):
            return next(moments, datetime.now(UTC) + timedelta(900))

    async def first_event():
        events = asyncio.Queue()
        renewing = asyncio.create_task(start.keep_renewing(made.cluster, events.put_nowait))
        event = await asyncio.wait_for(events.get(), 60)
        renewing.cancel()
        return event

    monkeypatch.setattr(start, "datetime", Clock)
    assert "renewed until" in asyncio.run(first_event()).line


def test_start_refuses_a_moved_folder(tmp_path):
    site, desk = "https://vote.example.org", "https://desk.vote.example.org"
    Moved("you@server", site, desk, "0" * 32, is_finished=True).save(tmp_path)
    with pytest.raises(LocalError, match=f"Your desk is at {desk}"):
        start.start(Workspace.at(tmp_path), print)
    assert not (tmp_path / "cluster").exists()
