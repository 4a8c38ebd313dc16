"""Sealed elections in a cluster that was restored from a backup, at each of their stages."""

import asyncio
import json
import secrets
import tomllib
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from types import SimpleNamespace

import httpx2
import pytest

from quorate_cli.main import main
from quorate_client import (
    ActionOutcome,
    Client,
    InvalidRequest,
    LocalError,
    NotFound,
    Profile,
    QuorateError,
    SealedStage,
    reading_with,
)
from quorate_client.sync import download_record
from quorate_counting.definition import Definition
from quorate_office.elections.runoff import sealed_terms
from quorate_office.meetings import secret, votes
from quorate_office.publishing import fetch_publication
from quorate_office.relay.trustee import RelayLink
from quorate_office.sealed.actions import annulment, confirmation, opening_extension, publication
from quorate_office.sealed.election_files import load_setup
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.scheduler import Scheduler
from quorate_operations.compose import Volumes
from quorate_operations.provision import plan_cluster, plan_containers
from quorate_operations.recovery.recover import restore
from quorate_operations.workspace import Workspace, restored_web_settings
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.trustees.files import Draft
from support import second_reader
from support.browsers.web_app import web_app
from support.clubs import entries
from support.nodes.backup_files import write_unencrypted
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.sealed.hall import Hall, enroll
from support.sealed.on_nodes import CHAIR, announce, hold, opened, publish, set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

VOTER = "Wilhelmina Starling"
CLOSED = ("closed", "later annulled", "later final", "members", "published")
FOR_MEMBERS = Definition(
    "members",
    (CHAIR,),
    ("staff",),
    4 * 10**15,
    close_by_hand=True,
    codes="election",
    audience="members",
)


def record(client, name):
    """Return a record that both readers accept."""
    e = client.get_election(name).sealed
    content = download_record(client, e)
    assert audit(archive.read(content), e=e)[0].findings == []
    assert not second_reader.wrong(content)
    return content


def final_record(client, name):
    eventually(lambda: archive.FINAL in archive.read(record(client, name)), "the nodes sign")
    return record(client, name)


def open_layers(client, held, layers=(1, 2, 3)):
    for layer in layers:
        content = record(client, held.definition.title)
        files = opened(held.definition, held.trustees[layer - 1], layer, content)
        client.put_opening(held.definition.e, files)


def confirm(client, name):
    return client.submit_action_once(*confirmation(client.get_sealed_election(name)))


def back_up(folder):
    cluster, schedule = folder / "cluster", Schedule(desk_folder=folder)
    asyncio.run(Scheduler(cluster, folder / "backups", cluster / "backup.pub", schedule).once())
    return folder / "backups"


@contextmanager
def restored(backup, folder, nodes=2, **options):
    """Two nodes are a majority of the old three."""
    folder.mkdir(exist_ok=True)
    make = partial(restore, backup, **options)
    with (
        LocalCluster(folder / "cluster", nodes=nodes, make=make) as cluster,
        Client(cluster.folder) as client,
    ):
        yield client
        cluster.same_digest()


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """A lost cluster's backups, its records at that time, and three `newer` ones."""
    folder = tmp_path_factory.mktemp("old")
    with LocalCluster(folder / "cluster"), Client(folder / "cluster") as client:
        enroll(client)
        first = announce(client, "open", [VOTER], seconds=3600)
        held = {"open": first}
        held["members"], _ = entries.announce_sealed(client, FOR_MEMBERS, [VOTER])
        plain_codes = entries.announce_plain(client, "plain", FOR_MEMBERS, [VOTER])
        for name in CLOSED:
            held[name] = held.get(name) or hold(
                client, name, first.voters, first.numbers, seconds=3600, close_by_hand=True
            )
            election = client.get_sealed_election(name, e=held[name].definition.e)
            client.seal_vote(election, [[0]], folder / name, by=held[name].voters[VOTER])
            assert client.cast_sealed(folder / name).is_cast
            assert client.close_election(name)
        hall = Hall(client, folder, "agm")
        hall.arrive("ada", "bob", "cyd")
        secret.prepare(client, folder, "agm")
        vote, following = (hall.prepare(votes.motion(text)) for text in ("Buy?", "Sell?"))
        hall.open(vote)
        assert all(hall.cast(vote, name, 0).is_cast for name in ("ada", "bob", "cyd"))
        assert client.close_election(vote)
        for name in (*CLOSED, vote):
            set_peers(client, name, SealedStage.OPENING)
        open_layers(client, held["published"])
        set_peers(client, "published", SealedStage.COUNTED)
        assert client.submit_action_once(*publication(client.get_sealed_election("published")))
        backups, plain = back_up(folder), write_unencrypted(client, folder / "plain.backup")
        records = {name: record(client, name) for name in (*held, vote)}

        client.set_creator_groups(["staff"])  # a row that the backup lacks
        open_layers(client, held["later final"])
        publish(client, held["later final"])
        open_layers(client, held["later annulled"], [1])
        assert client.submit_action_once(*annulment(held["later annulled"].definition.e, "a flaw"))
        newer = {name: final_record(client, name) for name in ("later annulled", "later final")}
        open_layers(client, held["members"], [1])
        assert client.record_dispute("members", 1)
        newer["members"] = record(client, "members")
    return SimpleNamespace(
        folder=folder,
        key=folder / "cluster/backup.key",
        backups=backups,
        plain=plain,
        held=held,
        vote=vote,
        following=following,
        records=records,
        newer=newer,
        code=plain_codes.code(VOTER),
    )


@pytest.fixture
def quorate(tmp_path, capsys):
    def run(*words, status=0):
        found = main(["--cluster", str(tmp_path / "cluster"), *map(str, words)])
        printed = "".join(capsys.readouterr())
        assert found == status, printed
        return printed

    return run


def test_restored_elections_are_on_hold_until_resumed_and_then_finish(old, tmp_path, quorate):
    with restored(old.backups, tmp_path / "first", key=old.key) as client:
        client.set_creator_groups(None)  # by an officer whom no definition knows
        assert client.list_held_elections() == [old.vote, *CLOSED]
        assert [each.count for each in client.get_results("published").counts] == [1, 0]
        assert "on hold" in confirm(client, "published").refused_because
        with pytest.raises(QuorateError, match="on hold"):
            open_layers(client, old.held["closed"])
        with pytest.raises(LocalError, match="on hold"):
            secret.advance_secret_vote(client, old.folder, "agm", old.vote)
        assert client.resume_election("closed", record=None)
        open_layers(client, old.held["closed"], [1])
        report, _ = audit(archive.read(record(client, "open")))
        assert report.reached.startswith("annulled by an officer, and the nodes have not signed")
        again = back_up(tmp_path / "first")

    with restored(again, tmp_path, key=old.key) as client:
        for name in ("published", "later final", old.vote):
            assert record(client, name) == old.records[name]
        assert "election resume" in quorate("election", "status", "closed")
        assert "--no-record" in quorate("election", "resume", "--yes", status=2)
        for name, content in old.newer.items():
            (tmp_path / name).write_bytes(content)
        given = (f"--record={tmp_path / name}" for name in old.newer)
        quorate("election", "resume", *given, "--no-record", "--yes")
        assert {name: record(client, name) for name in old.newer} == old.newer
        assert client.get_election("later annulled").annulled_because == "a flaw"
        assert [each.count for each in client.get_results("later final").counts] == [1, 0]

        key = tmp_path / "cluster/officers/former-registrar.key"
        aside = key.rename(tmp_path / "aside")
        assert key.name in confirm(client, "published").refused_because
        aside.rename(key)
        assert confirm(client, "published")
        open_layers(client, old.held["closed"], [2, 3])
        publish(client, old.held["closed"])
        assert secret.advance_secret_vote(client, old.folder, "agm", old.vote).done
        assert confirm(client, old.vote)
        open_layers(client, old.held["members"], [2, 3])
        publish(client, old.held["members"])
        assert client.get_election("members").corrections.disputed == 1
        with reading_with(b""), pytest.raises(NotFound):
            client.get_election("members")
        assert client.cast_vote("plain", [[0]], by=client.voter_by_code(code=old.code)).receipt
        with pytest.raises(LocalError, match="create a new meeting"):
            secret.open_secret_vote(client, old.folder, "agm", old.following)
        for name in ("published", "closed", "members", old.vote):
            final_record(client, name)
        announce(client, "next", ["Newcomer"], seconds=3600)
        record(client, "next")


def test_record_restored_without_keys_changes_only_by_adopting_a_newer_one(old, tmp_path, quorate):
    with restored(old.plain, tmp_path, nodes=1) as client, officer_at_desk(tmp_path) as desk:
        for content, why in ((b"junk", "not a record"), (old.newer["later final"], "another")):
            with pytest.raises(InvalidRequest, match=why):
                client.resume_election("closed", record=content)
        desk.open("/")
        desk.follow("Resume after the restore")
        assert "or state that" in desk.press("Resume the elections", {"sure": "yes"})
        assert "Confirm that" in desk.press(
            "Resume the elections", {"no_record": "yes", "sure": []}
        )
        stated = {"name": [old.vote, *CLOSED], "sure": "yes", "no_record": "yes"}
        files = {"record-1": ("a", old.newer["later final"]), "record-2": ("b", b"junk")}
        assert desk.browser.post("/restored", data=stated, files=files).status_code == 422
        assert client.list_held_elections() == stated["name"]
        files["record-2"] = "b", old.records["published"]
        assert desk.browser.post("/restored", data=stated, files=files).status_code == 200
        assert record(client, "later final") == old.newer["later final"]

        assert "cannot be counted" in desk.open("/election?name=closed")
        with pytest.raises(QuorateError, match="lack the keys"):
            open_layers(client, old.held["closed"])
        assert confirm(client, "published")
        assert fetch_publication(client, "published", client.get_results("published")).committed
        for name, stage in (("open", "annulled"), ("published", "final")):
            assert record(client, name) == old.records[name]
            assert f"it is {stage}, but its record" in quorate("election", "status", name)
            assert "The record ends at the backup" in desk.open(f"/election?name={name}")

        page = desk.open("/election?name=open")
        assert "It must be held again" in page
        assert "the cluster was restored" not in page
        pages = [desk.browser.post("/restored/again", data={"name": "open"}) for _ in range(2)]
        assert {each.url.params["file"] for each in pages} == {"Repeat-open.toml"}
        first, repeat = old.held["open"].definition, load_setup(tmp_path, "Repeat-open.toml")[1]
        assert (repeat.definition.questions, repeat.sealed) == (
            first.questions,
            replace(sealed_terms(first), reissues=None),  # which only a frozen roll has
        )
        assert repeat.definition.codes == "lasting"
        for name in ("plain", "published"):  # one is still open, and one has all its ballots
            assert desk.browser.post("/restored/again", data={"name": name}).status_code == 422


def trustee_link(client, site, definition):
    names = tuple(each.name for each in definition.trustees)
    draft = Draft(definition.election_id, definition.title, names)
    tokens = [secrets.token_urlsafe() for _ in names]
    client.put_relay(draft.election_id, tokens, draft=draft.written, definition=definition.written)
    return RelayLink(f"{site}/", tokens[0])


def test_site_informs_voters_of_a_restore_and_stops_trustees(old, tmp_path):
    with (
        restored(old.plain, tmp_path) as client,
        web_app(Profile.load(tmp_path / "cluster")) as site,
    ):
        for name in ("closed", "published"):
            assert "is on hold" in httpx2.get(f"{site}/result?name={name}", timeout=60).text
        annulled = httpx2.get(f"{site}/result?name=open", timeout=60).text
        assert "no ballot in this election counts" in annulled
        closed = old.held["closed"].definition
        link = trustee_link(client, site, closed)
        with pytest.raises(InvalidRequest, match="on hold"):
            link.record()
        assert client.resume_election("closed", record=None)
        with pytest.raises(InvalidRequest, match="cannot count"):
            link.record()
        assert client.submit_action_once(*annulment(closed.e, "no keys"))
        with pytest.raises(InvalidRequest, match="annulled"):
            link.record()

        assert client.resume_election("published", record=None)
        assert confirm(client, "published")
        link = trustee_link(client, site, old.held["published"].definition)
        assert link.record() == old.records["published"]
        assert "record lacks" in httpx2.get(f"{site}/result?name=published", timeout=60).text


def test_a_record_that_contradicts_the_backup_is_refused(old, tmp_path):
    e = old.held["later final"].definition.e
    with restored(old.plain, tmp_path, nodes=1, registrar=old.folder / "cluster") as client:
        assert (
            client.submit_action_once(*annulment(e, "early")).outcome == ActionOutcome.ACT_REFUSED
        )
        assert client.resume_election("later final", record=None)
        assert client.submit_action_once(*opening_extension(e, 99))
        assert record(client, "later final") != old.records["later final"]
        backup = write_unencrypted(client, tmp_path / "backup")
    with restored(backup, tmp_path / "again", nodes=1) as client:
        with pytest.raises(InvalidRequest, match="contradicts the backup"):
            client.resume_election("later final", record=old.newer["later final"])
        assert client.get_sealed_election("later final").is_on_hold


def test_a_freeze_is_listed_and_ended_without_its_files(tmp_path, quorate):
    with LocalCluster(tmp_path / "cluster", nodes=1), Client(tmp_path / "cluster") as client:
        definition = announce(client, "open", [VOTER], seconds=3600).definition
        for _ in range(2):
            assert client.freeze_roll(replace(definition, election_id=secrets.token_bytes(16)))
        announced, lost, _ = json.loads(quorate("election", "freezes", "--json"))["freezes"]
        assert (announced["election"], lost["announced"]) == ("open", False)
        assert f"--id {lost['id']}" in quorate("election", "freezes")
        quorate("election", "thaw", "--id", announced["id"], "--yes", status=3)
        quorate("election", "thaw", "--id", "nonsense", "--yes", status=6)
        quorate("election", "thaw", "--id", lost["id"], "--yes")
        with officer_at_desk(tmp_path) as desk:
            assert "An unfinished setup" in desk.open("/")
            assert "An unfinished setup" in desk.open("/roll")
            assert "An unfinished setup" not in desk.press(
                "Unfreeze the member list", {"sure": "yes"}
            )
        assert [each.name for each in client.list_freezes()] == ["open"]


def test_a_restored_vault_keeps_no_names_and_replaces_a_volume(old, tmp_path):
    for name in ("vault", "officers", "desk", "nodes/n1", "nodes/n2", "nodes/n3"):
        (tmp_path / name).mkdir(parents=True)
    mounts = (tmp_path / name for name in ("vault", "officers", "nodes"))
    volumes, plan = Volumes(*mounts, registrar=tmp_path / "desk"), plan_containers(3)
    volumes.restore(plan, old.backups, old.key)
    volumes.fill(plan, [])
    files = (path for path in tmp_path.rglob("*") if path.is_file())
    named = [path.relative_to(tmp_path) for path in files if VOTER.encode() in path.read_bytes()]
    assert [path.parts[0] for path in named] == ["nodes"] * 3
    assert (tmp_path / "desk/officers/former-registrar.key").exists()
    (tmp_path / "nodes/n2/node").rename(tmp_path / "lost")
    assert volumes.fill(plan, ["n2"]) == ["n2 has a new disk: it will catch up before it votes"]


def test_a_restored_workspace_keeps_the_address_of_its_site(old, tmp_path):
    plan = plan_cluster(nodes=1, client_port=7401)
    done = restore(old.backups, tmp_path / "cluster", plan, key=old.key, desk_folder=tmp_path)
    assert Workspace.at(tmp_path).site_url() == Workspace.at(old.folder).site_url()
    assert (done.annulled, done.held) == (("open",), (old.vote, *CLOSED))
    assert set(done.held) - set(done.uncountable) == {"published"}  # one node is no majority


@pytest.mark.parametrize("site", ["http://127.0.0.1:7940", "https://vote.example.org"])
def test_the_address_is_inferred_from_a_backup_of_version_0_3(site):
    archived = {
        "registrar/cluster.toml": b'nodes = [{client = "h:7941", officer = "h:7944"}]',
        "desk/organisation.toml": f'site = "{site}/"'.encode(),
    }
    plan = plan_cluster(nodes=3, client_port=7401)
    settings = tomllib.loads(restored_web_settings(archived, plan).decode())
    assert (settings["listen"], settings["site_urls"]) == ("127.0.0.1:7940", [site])
