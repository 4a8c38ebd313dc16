"""A hosted desk keeps each key's passphrase, and its officers hold only a spare."""

import json
import re
import secrets
import shutil
import subprocess
from functools import partial
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate_cli.main import main
from quorate_client import LocalError, SealedStage, acting_for
from quorate_client.backups.archive import read_archive
from quorate_client.backups.keys import load_identity
from quorate_office import sharing
from quorate_office.elections import manage
from quorate_office.jobs.keys import KeySweeper
from quorate_office.meetings import meeting_key, secret, votes
from quorate_office.sealed import announcing
from quorate_office.sealed.election_files import save_election
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.kept_passphrases import kept_passphrase
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import Store
from quorate_office.store.replication.connection import connection_of
from quorate_office.votes.lookup import look_up
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.recovery.recover import restore
from quorate_proto.signing.encoding import to_base64
from quorate_record.meetings import VoteDraft
from quorate_record.trustees.files import Draft
from quorate_record.trustees.keystore import KeyFile
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster, eventually
from support.pages.counting_desk import HostedOffice, words_in
from support.pages.scriptless_officer import DeskPage
from support.sealed.on_nodes import set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

WORDS = "acid acorn acre acts afar affix"
MEMBERS = [f"{group} {name}" for group in ("rowers", "sailors") for name in "ABCDE"]
SET = {"q1.text": "Paint it?", "q1.method": "motion", "q1.groups": "rowers"}
"""A question for one group, which makes an election for both a set."""
DRAFT = {
    "groups": ["rowers"],
    "key_holder": "officer",
    "close_by_hand": True,
    "ends": "2099-01-01T12:00:00Z",
    "questions": [{"text": "Who?", "choices": ["Ann", "Ben"]}],
}


def open_office(cluster, folder):
    """Return a hosted desk with members, whose folder is not shared yet."""
    folder.mkdir()
    office = HostedOffice(cluster.folder, folder)
    lines = [f"{name},m{index}@club.example,{name[:-2]}," for index, name in enumerate(MEMBERS)]
    office.import_list(*lines)
    return office


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("spares") / "cluster", nodes=1) as cluster:
        ensure_backup_key(cluster.folder)
        yield cluster


@pytest.fixture(scope="module")
def office(cluster):
    with open_office(cluster, cluster.folder.with_name("desk")) as office:
        assert not sharing.is_shared(office.folder)  # as after an upgrade
        yield office


def passphrase_of(office, spare):
    return kept_passphrase(office.folder, KeyFile.read(spare).trustee.signing_key)


def key_of(office, spare):
    return ElectionKey.at(office.folder, KeyFile.read(spare).election_id)


def draft(office, name):
    return SetupFolder(save_election(office.folder, name, {"name": name, **DRAFT}))


def save(office, path, **fields):
    return office.ada.post(path, data=fields | office.confirmed(path))


def fields_of(page, action):
    """Return what the page's form for an action asks the officer for."""
    [form] = re.findall(rf'<form[^>]*action="{action}".*?</form>', page.text, re.DOTALL)
    return re.findall(r'<(?:input|textarea)(?![^>]*type="hidden")[^>]* name="(\w+)"', form)


def cast(office, name, voters):
    client = office.client
    set_peers(client, name, SealedStage.OPEN)
    election = client.get_sealed_election(name, e=client.get_election(name).sealed)
    codes = codes_of(client, office.folder, name)
    for voter in voters:
        file = office.folder.parent / secrets.token_hex(8)
        choices = [[0]] * len(election.definition.questions)
        client.seal_vote(election, choices, file, by=client.voter_by_code(code=codes[voter]))
        assert client.cast_sealed(file).is_cast


def election_page(office, name):
    return office.ada.get("/election", params={"name": name})


def close(office, name):
    form = {"name": name, "sure": "yes", "anyway": "yes"}  # nobody is invited
    office.ada.post("/election/close", data=form).raise_for_status()
    eventually(lambda: "Count the votes" in election_page(office, name).text, "it has closed", 90)


def hand_in_spare(office, name, spare):
    assert fields_of(election_page(office, name), "/secret/restore") == ["backup"]
    files = {"backup": ("spare.secret", spare)}
    office.ada.post("/secret/restore", data={"name": name}, files=files).raise_for_status()


def count(office, name, asked=(), **answers):
    assert fields_of(election_page(office, name), "/secret/open") == list(asked)
    office.ada.post("/secret/open", data={"name": name, **answers}).raise_for_status()
    # On a busy machine, the desk answers with a page of progress, and counts on.
    for part in look_up(office.client, name).part_names:
        set_peers(office.client, part, SealedStage.PROVISIONAL)


def yes_votes(office, name):
    set_peers(office.client, name, SealedStage.PROVISIONAL)
    return office.client.get_results(name).counts[0].count


def files_with(text, *folders):
    files = [file for folder in folders for file in folder.rglob("*") if file.is_file()]
    # Closing a descriptor of the store would drop this process's locks on it.
    found = subprocess.run(
        ["grep", "-lFf", "-", *files], input=text, capture_output=True, text=True, check=False
    )
    return found.stdout.splitlines()


def test_first_key_shares_the_desk_and_is_counted_with_one_button(office):
    spare = office.announce_secret_ballot("boat", "rowers")
    assert sharing.is_shared(office.folder)
    passphrase = passphrase_of(office, spare)
    assert re.fullmatch("[a-z]{28,}", passphrase)
    assert "Save the spare" in office.read("/secret/key", "boat")
    assert "passphrase" not in office.read("/secret/key", "boat") + office.read("/election", "boat")
    cast(office, "boat", MEMBERS[:3])
    close(office, "boat")
    count(office, "boat")
    assert yes_votes(office, "boat") == 3

    assert files_with(passphrase, office.folder)
    office.ada.post("/election/confirm", data={"name": "boat", "sure": "yes"}).raise_for_status()
    assert not key_of(office, spare).exists
    assert files_with(passphrase, office.folder) == []


@pytest.mark.extended
def test_set_has_one_spare_whose_passphrase_goes_with_the_last_part(office):
    spare = office.announce_secret_ballot("districts", ["rowers", "sailors"], **SET)
    first, second = [part.name for part in office.client.find_set("districts").parts]
    key_of(office, spare).path.unlink()
    hand_in_spare(office, "districts", spare)
    for part in (first, second):
        cast(office, part, list(codes_of(office.client, office.folder, part))[:3])
    close(office, "districts")
    count(office, "districts")
    assert manage.confirm(office.client, office.folder, look_up(office.client, first)).act
    assert passphrase_of(office, spare)
    assert manage.confirm(office.client, office.folder, look_up(office.client, second)).act
    assert not passphrase_of(office, spare)


def test_pages_after_the_opening_name_the_spare_and_offer_it_again(office):
    office.announce_secret_ballot("masts", "rowers")
    set_peers(office.client, "masts", SealedStage.OPEN)
    for query in ({"then": "invite"}, {}):
        page = office.ada.get("/election", params={"name": "masts"} | query)
        assert ('id="opened"' in page.text) == bool(query)
        assert "masts.secret" in page.text
        assert '<a href="/secret/key?name=masts">Save it again' in page.text


def test_meetings_key_never_leaves_under_the_officers_words(office):
    office.begin_meeting("agm", "rowers")
    page = office.ada.post("/meeting/secret", data={"name": "agm"}).raise_for_status()
    assert "passphrase" not in words_in(page.text)
    assert "Save the spare" in office.read("/meeting", "agm")
    office.ada.post("/meeting/secret/renew", data={"name": "agm"})
    spare = save(office, "/meeting/secret/backup", name="agm", words=WORDS).content
    assert "Save the spare" not in office.read("/meeting", "agm")
    assert "cannot be printed" in save(office, "/meeting/secret/sheet", name="agm").text
    key = key_of(office, spare)
    assert key.path.read_bytes() == spare
    for guess in ("", WORDS):
        with pytest.raises(ValueError, match="wrong passphrase"):
            KeyFile.read(spare).unlock(guess)

    key.path.unlink()
    assert fields_of(office.ada.get("/meeting?name=agm"), "/meeting/secret/restore") == ["backup"]
    files = {"backup": ("spare.secret", spare)}
    office.ada.post("/meeting/secret/restore", data={"name": "agm"}, files=files)
    terms = office.client.get_meeting("agm").terms
    with meeting_key.unlock(office.folder, terms) as session:
        assert session.keys.public("").signing_key == KeyFile.read(spare).trustee.signing_key
    assert key.path.read_bytes() == spare

    assert office.client.end_meeting("agm")
    assert secret.finish(office.client, office.folder, "agm") == []
    assert not passphrase_of(office, spare)


@pytest.mark.extended
def test_key_that_a_vote_makes_is_kept_and_replaces_one_without_a_charter(office):
    office.begin_meeting("sudden", "rowers")
    client = office.client
    terms = client.get_meeting("sudden").terms
    key = ElectionKey.at(office.folder, terms.meeting_id)
    key.create(Draft(terms.meeting_id, "sudden", ("Ada",)), "")
    for letter in list(office.codes)[:5]:
        assert client.set_attendance("sudden", letter.number)
    vote = client.put_vote("sudden", VoteDraft("Buy?", (votes.motion("Buy?"),), secret=True))
    with acting_for("Ada"):
        votes.open_vote(client, office.folder, "sudden", vote.name)
    assert key.is_kept
    assert key.read().has_passphrase()


def test_posted_words_do_not_become_a_drafts_passphrase(office):
    file = draft(office, "chosen").file.name
    assert "passphrase" not in words_in(office.ada.get("/secret", params={"file": file}).text)
    assert "cannot be printed" in save(office, "/secret/sheet", file=file, suggested=WORDS).text
    spare = save(office, "/secret/backup", file=file, suggested=WORDS).content
    with pytest.raises(ValueError, match="wrong passphrase"):
        KeyFile.read(spare).unlock(WORDS)
    assert "Open the election" in office.ada.get("/secret", params={"file": file}).text
    office.ada.post("/secret/again", data={"file": file, "sure": "yes"})
    assert not passphrase_of(office, spare)


@pytest.mark.parametrize("place", ["here", pytest.param("elsewhere", marks=pytest.mark.extended)])
def test_drafts_key_with_typed_words_is_refused_until_it_starts_again(office, place):
    setup = draft(office, f"typed-{place}")
    backup = announcing.make_key(office.client, setup, WORDS).written
    if place == "elsewhere":  # as after `quorate move`
        key_of(office, backup).path.unlink()
    form = {"file": setup.file.name, "passphrase": WORDS, "seen": setup.file_hash(), "sure": "yes"}
    files = {"backup": ("key.secret", backup)}
    for refused in (
        office.ada.post("/secret/announce", data=form),
        office.ada.post("/secret/restore-draft", data=form, files=files),
        save(office, "/secret/backup", file=setup.file.name, suggested=WORDS),
    ):
        assert refused.status_code == 422
        assert 'name="passphrase"' not in refused.text
    assert key_of(office, backup).exists == (place == "here")

    page = office.ada.get("/secret", params={"file": setup.file.name})
    buttons = {label: form for label, form, _ in DeskPage(page.text).buttons}
    again = buttons["Start again with a new key"]
    page = office.ada.post(again.action, data=again.filled({}))
    assert "Save the spare and open the election" in page.text


@pytest.mark.extended
def test_election_that_was_announced_with_words_still_asks_for_them(office):
    assert announcing.announce(office.client, draft(office, "older"), WORDS, makes_key=True).act
    cast(office, "older", MEMBERS[:3])
    close(office, "older")
    count(office, "older", ["passphrase"], passphrase=WORDS)
    assert yes_votes(office, "older") == 3


@pytest.mark.extended
def test_command_with_the_store_counts_with_the_spare_alone(office, cluster, tmp_path, monkeypatch):
    (tmp_path / "spare").write_bytes(office.announce_secret_ballot("oars", "rowers"))
    cast(office, "oars", MEMBERS[:3])
    close(office, "oars")
    sharing.join(tmp_path / "joined", cluster.folder, sharing.handover(office.folder))
    monkeypatch.chdir(tmp_path / "joined")
    command = ["election", "open", "oars", "--key", "../spare", "--yes"]
    assert main(["--cluster", str(cluster.folder), *command]) == 0
    assert yes_votes(office, "oars") == 3


@pytest.mark.extended
def test_job_scrubs_a_passphrase_whose_key_no_desk_has_also_after_a_failure(office, monkeypatch):
    spare = office.announce_secret_ballot("gone", "rowers")
    passphrase = passphrase_of(office, spare)
    for file in office.folder.glob(f"keys/{key_of(office, spare).path.stem}.*"):
        file.unlink()
    sweep = KeySweeper(office.folder, office.desk.connect).sweep
    sweep()
    assert passphrase_of(office, spare)
    with monkeypatch.context() as patch:
        patch.setattr(Store, "scrub", Mock(side_effect=LocalError("busy")))
        assert manage.annul(
            office.client, office.folder, look_up(office.client, "gone"), "a mistake"
        ).is_key_spent
    assert not passphrase_of(office, spare)
    scrubs = connection_of(office.folder).head.scrubs
    sweep()
    sweep()
    assert connection_of(office.folder).head.scrubs == scrubs + 1  # the nodes and desks follow
    assert files_with(passphrase, office.folder) == []


@pytest.mark.extended
def test_lost_passphrase_is_reported_and_no_words_are_asked_for(office):
    spare = office.announce_secret_ballot("lost", "rowers")
    with Store(office.folder) as store:
        store.query("DELETE FROM kept_passphrases WHERE id = ?", (KeyFile.read(spare).election_id,))
    assert "has lost the passphrase" in office.read("/election", "lost")
    close(office, "lost")
    assert 'name="passphrase"' not in election_page(office, "lost").text
    with pytest.raises(LocalError, match="has lost the passphrase"):
        key_of(office, spare).private_keys(WORDS)


def test_desk_that_cannot_share_its_store_makes_no_key(office, cluster, tmp_path):
    sharing.share(office.folder, cluster.folder)
    with HostedOffice(cluster.folder, tmp_path) as second:
        shutil.copy(office.folder / "letters.csv", tmp_path)
        refused = save(second, "/secret/backup", file=draft(second, "apart").file.name)
    assert "the data of another desk" in refused.text
    assert not list(tmp_path.glob("keys/*.secret"))


@pytest.mark.extended
def test_all_of_an_administrators_downloads_together_open_no_key(office, cluster, tmp_path):
    spares = [
        office.announce_secret_ballot("board", "rowers"),
        office.announce_secret_ballot("wards", ["rowers", "sailors"], **SET),
    ]
    office.begin_meeting("autumn", "rowers")
    office.ada.post("/meeting/secret", data={"name": "autumn"})
    spares.append(save(office, "/meeting/secret/backup", name="autumn").content)
    cast(office, "board", MEMBERS[:3])
    passphrases = [passphrase_of(office, spare) for spare in spares]

    downloads = [*spares, save(office, "/settings/sharing/handover").raise_for_status().content]
    batch = office.prepare_letters("board")
    for name in ("board", "wards", "autumn"):
        query = {"name": name, "election": name, "file": f"{name}.toml", "batch": batch, "all": 1}
        downloads += [office.ada.get(path, params=query).content for path in pages_of(office.app)]
        for path in ("/secret", "/meeting/secret"):
            for kind in ("backup", "sheet"):
                chosen = {"name": name, "words": WORDS, "suggested": WORDS}
                downloads.append(save(office, f"{path}/{kind}", **chosen).content)

    letters = re.sub(b"[^a-z]", b"", b"".join(downloads).lower())  # as a key file reads words
    assert not [passphrase for passphrase in passphrases if passphrase.encode() in letters]
    assert {content for content in downloads if b"trustee-secret" in content} == set(spares)
    assert not [content for content in downloads if b"SQLite format" in content]
    assert not [content for content in downloads if b"PRIVATE KEY" in content]

    # A backup has the other half.
    backup = tmp_path / "backup"
    command = ["backup", str(backup), "--desk-folder", str(office.folder)]
    assert main(["--cluster", str(cluster.folder), *command]) == 0
    files = read_archive(backup, load_identity(cluster.folder / "backup.key")).files
    opened = b"".join(files.values())
    assert b"trustee-secret" not in opened
    for spare, passphrase in zip(spares, passphrases, strict=True):
        assert passphrase.encode() in files["desk/office.sqlite"]
        key_file = KeyFile.read(spare)
        for secret_part in (key_file.unlock(passphrase).seed, key_file.sealed):
            assert secret_part not in opened
            assert to_base64(secret_part).encode() not in opened


def pages_of(app):
    """Return the path of every page and download of the desk."""
    routes = [route for route in app.routes if "GET" in (getattr(route, "methods", None) or ())]
    assert len(routes) > 50
    return [route.path for route in routes if "{" not in route.path]


@pytest.mark.extended
def test_second_server_counts_with_the_spare_when_the_first_is_destroyed(tmp_path):
    with LocalCluster(tmp_path / "cluster", nodes=3) as cluster:
        with open_office(cluster, tmp_path / "n1") as first:
            spare = first.announce_secret_ballot("chair", "rowers")
            cast(first, "chair", MEMBERS[:2])
            sharing.join(tmp_path / "n2", cluster.folder, sharing.handover(first.folder))
        cluster.kill("n1")
        shutil.rmtree(cluster.data("n1"))
        shutil.rmtree(first.folder)
        with HostedOffice(cluster.folder, tmp_path / "n2", "Ben") as second:
            cast(second, "chair", MEMBERS[2:5])
            hand_in_spare(second, "chair", spare)
            close(second, "chair")
            count(second, "chair")
            assert yes_votes(second, "chair") == 5


@pytest.mark.extended
def test_server_that_is_restored_after_the_close_counts_with_the_spare(tmp_path):
    backup = tmp_path / "backup"
    with LocalCluster(tmp_path / "cluster", nodes=1) as cluster:
        ensure_backup_key(cluster.folder)
        with open_office(cluster, tmp_path / "desk") as office:
            spare = office.announce_secret_ballot("chair", "rowers")
            cast(office, "chair", MEMBERS[:3])
            close(office, "chair")
            set_peers(office.client, "chair", SealedStage.OPENING)
            command = ["backup", str(backup), "--desk-folder", str(office.folder)]
            assert main(["--cluster", str(cluster.folder), *command]) == 0
    backup_key = shutil.copy(cluster.folder / "backup.key", tmp_path)
    shutil.rmtree(cluster.folder)
    shutil.rmtree(office.folder)

    folder = tmp_path / "restored-desk"
    make = partial(restore, backup, key=Path(backup_key), desk_folder=folder)
    with (
        LocalCluster(tmp_path / "restored", nodes=1, make=make) as cluster,
        sharing.following(folder, cluster.folder),
        HostedOffice(cluster.folder, folder, "Ben") as office,
    ):
        key_of(office, spare).delete()  # in a drill, this must not reach the passphrase
        assert passphrase_of(office, spare)
        office.ada.post("/settings/sharing/resume").raise_for_status()
        resumed = {"name": "chair", "no_record": "yes", "sure": "yes"}
        office.ada.post("/restored", data=resumed).raise_for_status()
        hand_in_spare(office, "chair", spare)
        assert office.ada.post("/secret/open", data={"name": "chair"}).status_code == 422
        count(office, "chair", ["sure"], sure="yes")  # the old server may have counted meanwhile
        assert yes_votes(office, "chair") == 3


@pytest.mark.extended
def test_desk_asks_for_words_as_before_while_the_cluster_is_held_at_format_9(tmp_path):
    cluster = LocalCluster(tmp_path / "cluster", nodes=1)
    (cluster.folder / "nodes/n1/hold.toml").write_text("max_format = 9\n")
    marker = cluster.data("n1") / BOOTSTRAP_MARKER  # a new cluster would begin with the newest
    marker.write_text(json.dumps(json.loads(marker.read_text()) | {"format": 9}))
    with cluster, open_office(cluster, tmp_path / "desk") as office:
        setup = draft(office, "held")
        page = office.ada.get("/secret", params={"file": setup.file.name})
        [words] = set(re.findall('name="suggested" value="([^"]*)"', page.text))
        backup = save(office, "/secret/backup", file=setup.file.name, suggested=words).content
        assert KeyFile.read(backup).unlock(words)
        assert fields_of(office.ada.get(page.url), "/secret/announce") == ["passphrase"]
        assert not sharing.is_shared(office.folder)
