"""Members that come, go, move and are replaced, under real voters."""

import random
import re
import shutil
import tomllib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest
import tomli_w

from quorate_cli.main import main
from quorate_client import Client, Profile
from support.nodes.ballots import CALLERS, Ballots
from support.nodes.cluster import eventually, free_ports
from support.nodes.membership_changes import GrowingCluster
from support.pages.web_server import WebServer, vote_on_page, wait_ready

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

GUIDES = [
    Path(__file__).parents[2] / "docs/operations/experts" / page
    for page in ("membership.md", "emergencies.md")
]
EXIT_REMOVED = 72
BETWEEN = 30  # ballots answered before the next change


def test_a_client_outlives_all_the_nodes_that_it_began_with(tmp_path: Path) -> None:
    with GrowingCluster(tmp_path / "c", nodes=1) as cluster:
        began_with = Profile.load(cluster.folder)
        with Client(began_with) as client:
            client.get_creators()
            cluster.add("n2")
            client.get_creators()  # with the answer it hears where voters find n2
            client.list_members()  # and where officers do
            cluster.remove("n1")  # the leader
            assert cluster.wait_exit("n1") == EXIT_REMOVED
            client.get_creators()
            assert [member.name for member in client.list_members()] == ["n2"]
        assert [node.name for node in Profile.load(cluster.folder).nodes] == ["n2"]


def test_a_restarted_web_server_finds_members_that_its_files_do_not_name(tmp_path: Path) -> None:
    with GrowingCluster(tmp_path / "c", nodes=1) as cluster:
        web = WebServer(tmp_path / "web", cluster.folder)
        with web:
            wait_ready(web.address)
            cluster.add("n2")
            eventually((web.folder / "web-members.json").exists, "it has heard of n2")
        cluster.remove("n1")
        assert cluster.wait_exit("n1") == EXIT_REMOVED
        with web:
            vote_on_page(web.address, cluster.folder)


def test_every_acknowledged_ballot_is_counted_once_while_the_cluster_grows_and_shrinks(
    tmp_path: Path,
) -> None:
    rng = random.Random(13)  # noqa: S311 - not for secrets
    with (
        GrowingCluster(tmp_path / "c", nodes=1, lab=True) as cluster,
        ThreadPoolExecutor(CALLERS) as pool,
        Ballots(cluster, rng, voting_s=40) as ballots,
    ):
        ballots.prepare()
        ballots.start(pool)
        for name in ("n2", "n3", "n4", "n5"):
            cluster.add(name)
            ballots.ask(*cluster.names)
            ballots.wait_for_answers(BETWEEN)
        while len(cluster.names) > 1:
            leaves = rng.choice([cluster.leader(), rng.choice(cluster.names)])
            ballots.ask(*(name for name in cluster.names if name != leaves))
            cluster.remove(leaves)
            assert cluster.wait_exit(leaves) == EXIT_REMOVED
            ballots.wait_for_answers(BETWEEN)
        ballots.finish()
        results = eventually(ballots.all_results, "all elections are closed", 120.0)
        ballots.cast_again()
        assert results == [ballots.expected()]
        assert ballots.wrong == []


def test_a_dead_machine_is_replaced_and_its_old_disk_never_comes_back(tmp_path: Path) -> None:
    rng = random.Random(1)  # noqa: S311 - not for secrets
    with (
        GrowingCluster(tmp_path / "c", nodes=3, lab=True) as cluster,
        ThreadPoolExecutor(CALLERS) as pool,
        Ballots(cluster, rng, voting_s=40) as ballots,
    ):
        ballots.prepare()
        ballots.start(pool)
        dead = cluster.leader()
        cluster.kill(dead)
        old = tmp_path / "old"
        shutil.copytree(cluster.folder / "nodes" / dead, old)
        ballots.wait_for_answers(BETWEEN)
        cluster.replace(dead)
        ballots.wait_for_answers(BETWEEN)
        cluster.kill(dead)
        new = cluster.folder / "nodes" / dead
        new.rename(tmp_path / "new")
        old.rename(new)
        cluster.start(dead)
        assert cluster.wait_exit(dead) == EXIT_REMOVED
        shutil.rmtree(new)
        (tmp_path / "new").rename(new)
        cluster.start(dead)
        cluster.wait_ready()
        ballots.finish()
        results = eventually(ballots.all_results, "all elections are closed", 120.0)
        assert results == [ballots.expected()] * 3
        assert ballots.wrong == []
        assert cluster.same_digest()


# ------------------------------------------------------------------ of one cluster, in order


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[GrowingCluster]:
    cluster = GrowingCluster(tmp_path_factory.mktemp("members") / "c", nodes=3)
    _shorten_list(cluster, "n1")  # before its first start
    with cluster:
        yield cluster


def test_a_shortened_list_in_the_settings_changes_nothing(cluster: GrowingCluster) -> None:
    for _ in range(2):  # at the first start, and at a later one
        _wait_until_all_count(cluster)
        cluster.same_digest()
        cluster.stop("n1")
        cluster.start("n1")
        cluster.wait_ready()


def test_a_member_that_is_down_is_removed_and_disturbs_nobody_later(
    cluster: GrowingCluster,
) -> None:
    cluster.kill("n3")
    cluster.remove("n3")
    before = cluster.status("n1")
    cluster.start("n3")
    assert cluster.wait_exit("n3") == EXIT_REMOVED
    cluster.start("n3")  # and again, by what its folder says
    assert cluster.wait_exit("n3") == EXIT_REMOVED
    after = cluster.status("n1")
    assert before is not None
    assert after is not None
    assert (after.term, after.leader_name) == (before.term, before.leader_name)


def test_one_that_comes_again_begins_with_a_new_disk(cluster: GrowingCluster) -> None:
    cluster.add("n3")
    _wait_until_all_count(cluster)


def test_no_member_is_removed_that_the_majority_needs(cluster: GrowingCluster) -> None:
    cluster.kill("n3")
    with cluster.members() as members:
        refused = members.remove("n2")
        assert refused.outcome.name == "NO_MAJORITY"
    cluster.start("n3")
    cluster.wait_ready()


def test_a_node_is_found_where_it_has_moved(cluster: GrowingCluster) -> None:
    port = free_ports(3)
    with cluster.members() as members:
        done = members.put(
            "move", "n2", f"127.0.0.1:{port},officer=127.0.0.1:{port + 1},peer=127.0.0.1:{port + 2}"
        )
    assert not done.reason
    _wait_until_all_count(cluster)  # it runs at its old address until it is restarted
    cluster.stop("n2")
    cluster.start("n2")
    cluster.endpoints["n2"] = f"127.0.0.1:{port}"
    eventually(partial(_is_at, cluster, "n2", port), "n2 is at its new address")
    log = cluster.log("n2").read_text()
    assert "if it has moved" not in log


def test_the_guides_commands_do_what_it_says(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("QUORATE_CLUSTER", str(tmp_path / "c"))

    def follow(heading: str) -> str:
        """Type what the guide has below a heading, for machines that are all this one."""
        _, _, section = "".join(map(Path.read_text, GUIDES)).partition(f"\n{heading}\n")
        section = section.partition("\n#")[0]
        [typed] = re.findall(r"^```\nquorate (.*?)\n```$", section, re.MULTILINE)
        port = free_ports(3)
        here = f"127.0.0.1:{port},officer=127.0.0.1:{port + 1},peer=127.0.0.1:{port + 2}"
        assert main(re.sub(r"vote\d.example.org", here, typed).split()) == 0
        return capsys.readouterr().out

    with (
        GrowingCluster(tmp_path / "c", nodes=3) as cluster,
        WebServer(tmp_path / "web", cluster.folder) as web,
    ):
        assert "3 members: one may fail" in follow("## List the nodes")
        assert "4 members: one may fail; add a fifth" in follow("## Add a node")
        cluster.start("n4")
        eventually(lambda: _members(cluster)["n4"], "n4 votes")
        cluster.kill("n3")
        assert "replaced: n3" in follow("## Replace a member by hand")
        cluster.start("n3")
        eventually(lambda: _members(cluster)["n3"], "n3 votes again")
        assert "node.toml" in follow("## Move a node")
        cluster.stop("n2")
        cluster.start("n2")
        eventually(lambda: _members(cluster)["n2"], "n2 votes")
        assert "3 members: one may fail" in follow("## Remove a node")
        assert cluster.wait_exit("n4") == EXIT_REMOVED
        web.copy_files(cluster.folder)
        eventually(lambda: "reloaded" in web.log.read_text(), "the web server has the new members")
        vote_on_page(web.address, cluster.folder)


def _shorten_list(cluster: GrowingCluster, name: str) -> None:
    """Take the others out of a node's settings."""
    path = cluster.folder / "nodes" / name / "node.toml"
    settings = tomllib.loads(path.read_text())
    settings["members"] = [each for each in settings["members"] if each["name"] == name]
    path.write_text(tomli_w.dumps(settings))


def _members(cluster: GrowingCluster) -> dict[str, bool]:
    """Return who the members are, and whether they count."""
    with Client(Profile.load(cluster.folder)) as client:
        return {member.name: member.counts for member in client.list_members()}


def _wait_until_all_count(cluster: GrowingCluster) -> None:
    """A node is ready once it hears the leader: it may not have reached the third one yet."""
    everybody = {"n1": True, "n2": True, "n3": True}
    eventually(lambda: _members(cluster) == everybody, "n1, n2 and n3 count")


def _is_at(cluster: GrowingCluster, name: str, port: int) -> bool:
    with Client(Profile.load(cluster.folder)) as client:
        nodes = client.cluster_status().nodes
    return any(
        node.name == name and node.ready and node.client_endpoint.endswith(f":{port}")
        for node in nodes
    )
