"""Who gets the votes of an election by unequal shares, on real nodes, also after a restore."""

import re
import shutil
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from functools import partial
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import grpc
import pytest

from quorate_client import Client, InvalidRequest, QuorateError, SealedStage
from quorate_client.sync import download_record
from quorate_office.elections import manage
from quorate_office.meetings import secret, votes
from quorate_office.roll.apply import RollUpdater
from quorate_office.roll.csv_import import Entry
from quorate_office.roll.plan import Plan
from quorate_office.sealed import key_holder
from quorate_office.votes.lookup import look_up
from quorate_operations.pki.issue import issue_officer
from quorate_operations.recovery.recover import restore
from quorate_proto.signing.encoding import to_base64
from quorate_proto.v1.record_pb2 import FetchRecordRequest
from quorate_proto.v1.record_pb2_grpc import RecordServiceStub
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.formats.definition import format_fingerprint
from support.clubs.districts import MEMBERS, PASSPHRASE, USUAL, Union
from support.clubs.electorates import HELD, announce
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk
from support.sealed.hall import Hall, enroll
from support.sealed.members_copy import members_copy_of
from support.sealed.on_nodes import final_record, set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

BY_SHARES = f"{USUAL}\nweighted = true"
NORTH = "Congress (North)"
KINDS = ("election", "set", "meeting")
LOCAL_ERROR = 6
NOT_ALLOWED = 7


def import_owners(union):
    shares = count(110, 10)
    entries = [
        Entry(0, name, district, next(shares))
        for district, names in MEMBERS.items()
        for name in names
    ]
    RollUpdater(union.client, union.codes).apply(Plan(new=entries))


def vote_on_the_roof(client, folder):
    codes = announce(client, folder, "Roof", HELD, BY_SHARES, group="North")
    election = client.get_sealed_election("Roof", e=client.get_election("Roof").sealed)
    for index, code in enumerate(codes.values()):
        ballot = folder / f"roof-{index}.ballot"
        client.seal_vote(election, [[index % 2]], ballot, by=client.voter_by_code(code=code))
        assert client.cast_sealed(ballot).is_cast


def vote_in_the_hall(client, folder):
    enroll(client)
    hall = Hall(client, folder, "agm")
    hall.arrive("ada", "bob", "flo")
    secret.prepare(client, folder, "agm")
    vote = hall.prepare(votes.motion("Buy?"), weighted=True)
    hall.open(vote)
    assert all(hall.cast(vote, name, 0).is_cast for name in ("ada", "bob", "flo"))
    return hall, vote


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    """A cluster with three final votes by shares, and its backups from before and after the count.

    `keys` has the keys as they were before the confirmation deleted them.
    """
    folder = tmp_path_factory.mktemp("club")
    with LocalCluster(folder / "cluster", nodes=1) as cluster, Client(cluster.folder) as client:
        hall, vote = vote_in_the_hall(client, folder)
        union = Union(client, folder)
        import_owners(union)
        vote_on_the_roof(client, folder)
        parts = union.announce("Congress", HELD, BY_SHARES)
        union.vote_everywhere("Congress", [*MEMBERS["North"], *MEMBERS["South"]])
        for name in ("Roof", "Congress", vote):
            manage.close(client, look_up(client, name))
        for name in ("Roof", *parts, vote):
            set_peers(client, name, SealedStage.OPENING)
        client.backup(folder / "closed.backup")
        shutil.copytree(folder / "keys", folder / "saved-keys")

        key_holder.open_and_publish(client, folder, look_up(client, "Roof"), "", never_opened=False)
        key_holder.open_and_publish(
            client, folder, look_up(client, "Congress"), PASSPHRASE, never_opened=False
        )
        hall.count(vote)
        client.backup(folder / "counted.backup")
        names = dict(zip(KINDS, ("Roof", NORTH, vote), strict=True))
        for kind, name in names.items():
            manage.confirm(client, folder, look_up(client, name))
            content = final_record(client, client.get_election(name).sealed)
            (folder / f"{kind}.qrecord").write_bytes(content)
        set_id = client.find_set("Congress").terms.set_id
        yield SimpleNamespace(
            cluster=cluster,
            client=client,
            folder=folder,
            names=names,
            keys=folder / "saved-keys",
            set_key=folder / "saved-keys" / f"{set_id.hex()}.secret",
        )


@pytest.fixture
def terminal(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("QUORATE_CLUSTER", raising=False)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    return Desk(capsys)


def fetch_as_member(club, name, **fields):
    """Download a record from the voters' port, with a member's read token."""
    request = FetchRecordRequest(
        election=club.client.get_election(name).sealed,
        read_token=club.client.get_read_token(name),
        **fields,
    )
    with club.cluster.channel("n1") as channel:
        parts = RecordServiceStub(channel).FetchRecord(request, timeout=60)
        return b"".join(part.data for part in parts)


@pytest.mark.parametrize("kind", KINDS)
def test_member_gets_hashes_and_only_an_officer_gets_the_votes(club, kind):
    name = club.names[kind]
    election_hash = club.client.get_election(name).sealed
    copy = fetch_as_member(club, name, copy="COPY_MEMBERS")
    full = download_record(club.client, election_hash, full=True)
    assert b'"tracker":' not in copy
    assert b'"tracker":' in full
    assert copy == download_record(club.client, election_hash)
    assert archive.read(copy) == members_copy_of(archive.read(full))
    reports = [audit(archive.read(content), e=election_hash)[0] for content in (copy, full)]
    assert [(report.findings, report.is_recounted) for report in reports] == [
        ([], False),
        ([], True),
    ]

    for fields, advice in (({"copy": "COPY_FULL"}, "ask an officer"), ({}, "upgrade to")):
        with pytest.raises(grpc.RpcError) as refusal:
            fetch_as_member(club, name, **fields)
        assert refusal.value.code() == grpc.StatusCode.PERMISSION_DENIED
        assert advice in refusal.value.details()


def test_officers_program_that_names_no_copy_gets_the_full_record(club):
    election_hash = club.client.get_election("Roof").sealed
    with club.cluster.officer_channel("n1", "registrar") as channel:
        parts = RecordServiceStub(channel).FetchRecord(FetchRecordRequest(election=election_hash))
        content = b"".join(part.data for part in parts)
    assert content == download_record(club.client, election_hash, full=True)


def test_operator_alone_can_fetch_the_full_record(club, terminal):
    folder = issue_officer(club.cluster.folder, "operator", "Olga", datetime.now(UTC))
    assert terminal.ask("--cluster", str(folder), "record", "fetch", "Roof", "--full")["full"]


def test_commands_give_single_votes_only_to_an_officer(club, terminal, monkeypatch):
    officer = ("--cluster", str(club.cluster.folder))
    assert "the members' copy" in terminal.type(*officer, "record", "fetch", "Roof")
    assert not terminal.ask("audit", "Roof.qrecord", *fingerprint(club))["recounted"]
    fetched = terminal.ask(*officer, "record", "fetch", "Roof", "--full")
    assert (fetched["full"], fetched["most"]) == (True, True)
    assert terminal.ask("audit", "Roof.qrecord", *fingerprint(club))["recounted"]
    assert "Ann" in terminal.type(*officer, "election", "result", "Roof", "--format", "blt")

    Path("member").mkdir()
    for file in ("cluster.toml", "ca.pem"):
        shutil.copy(club.cluster.folder / file, "member")
    monkeypatch.setenv("QUORATE_READ_TOKEN", to_base64(club.client.get_read_token("Roof")))
    member = ("--cluster", "member")
    assert not terminal.ask(*member, "record", "fetch", "Roof", "-o", "copy.qrecord")["full"]
    for words in (("record", "fetch", "--full"), ("election", "result", "--format", "abif")):
        assert "ask an officer" in terminal.type(*member, *words, "Roof", exit_code=NOT_ALLOWED)


def test_members_copy_does_not_replace_an_auditors_full_record(club, terminal):
    fetch = ("--cluster", str(club.cluster.folder), "record", "fetch", "Roof")
    terminal.type(*fetch, "--full")
    full = Path("Roof.qrecord").read_bytes()

    assert "choose another name" in terminal.type(*fetch, exit_code=LOCAL_ERROR)
    assert Path("Roof.qrecord").read_bytes() == full
    assert terminal.ask(*fetch, "--full")["full"]
    for _ in range(2):  # one members' copy replaces another
        assert not terminal.ask(*fetch, "--output", "copy.qrecord")["full"]


@pytest.mark.extended
def test_local_desk_gives_the_full_record_and_says_whom_it_is_for(club):
    with officer_at_desk(club.folder) as desk:
        for name in ("Roof", "Congress"):
            assert "Give it only to an auditor" in desk.open(f"/election?name={name}")
        assert b'"tracker":' in desk.browser.get("/record?name=Roof").content


def fingerprint(club):
    return "--fingerprint", format_fingerprint(club.client.get_election("Roof").sealed)


@contextmanager
def restored(club, backup, folder):
    key = club.cluster.folder / "backup.key"
    make = partial(restore, club.folder / backup, key=key)
    with LocalCluster(folder / "cluster", nodes=1, make=make), Client(folder / "cluster") as client:
        yield client


def assert_adopted(club, client, kind):
    name = club.names[kind]
    election_hash = club.client.get_election(name).sealed
    assert name not in client.list_held_elections()
    original = download_record(club.client, election_hash, full=True)
    assert download_record(client, election_hash, full=True) == original


def resume(club, terminal, kind, *words, exit_code=0):
    record = ("--record", str(club.folder / f"{kind}.qrecord"))
    command = ("election", "resume", club.names[kind], *record, "--yes")
    return terminal.type(*command, *words, exit_code=exit_code)


def test_key_holder_resumes_from_a_members_copy(club, terminal, tmp_path):
    with restored(club, "closed.backup", tmp_path) as client:
        copy = (club.folder / "election.qrecord").read_bytes()
        with pytest.raises(InvalidRequest, match="use the full record"):
            client.resume_election("Roof", record=copy)
        assert "--key" in resume(club, terminal, "set", exit_code=2)

        Path("words").write_text(PASSPHRASE.replace("acorn", "apple"))
        with_key = ("--key", str(club.set_key), "--words-from", "words")
        assert "passphrase" in resume(club, terminal, "set", *with_key, exit_code=LOCAL_ERROR)
        Path("words").write_text(PASSPHRASE)
        resume(club, terminal, "set", *with_key)
        assert not Path("keys").exists()

        shutil.copytree(club.keys, "keys")
        resume(club, terminal, "election")
        resume(club, terminal, "meeting")
        for kind in KINDS:
            assert_adopted(club, client, kind)


@pytest.mark.extended
def test_members_copy_needs_no_key_if_the_backup_has_the_votes(club, terminal, tmp_path):
    with restored(club, "counted.backup", tmp_path) as client:
        resume(club, terminal, "election")
        assert_adopted(club, client, "election")


@pytest.mark.extended
@pytest.mark.usefixtures("terminal")
def test_desk_asks_for_the_key_of_a_members_copy_and_resumes(club, tmp_path):
    with restored(club, "closed.backup", tmp_path) as client, officer_at_desk(tmp_path) as desk:
        names = client.list_held_elections()
        number = names.index(NORTH) + 1
        form = desk.open("/restored")
        assert "the key opens them again" in form
        for label in ("Saved record", "Backup of the key", "Passphrase"):
            assert re.search(rf"{label}: \W?{re.escape(NORTH)}", form)
        fields = {"name": names, "sure": "yes", "no_record": "yes"}
        files = {f"record-{number}": ("r", (club.folder / "set.qrecord").read_bytes())}

        def assert_refused(field, advice):
            refusal = desk.browser.post("/restored", data=fields, files=files)
            assert refusal.status_code == 422
            assert re.search(f'href="#{field}-{number}">.*{advice}', refusal.text)
            assert f'id="{field}-{number}"' in refusal.text
            assert "printed sheet" not in refusal.text
            assert client.list_held_elections() == names

        assert_refused("key", "Add the backup or the spare")
        other_key = next(file for file in club.keys.glob("*.secret") if file != club.set_key)
        for content in (b"minutes of 2027", b"{}", other_key.read_bytes()):
            files[f"key-{number}"] = ("k", content)
            assert_refused("key", "not the key of")
        files[f"key-{number}"] = ("k", club.set_key.read_bytes())
        fields[f"passphrase-{number}"] = PASSPHRASE.replace("acorn", "apple")
        assert_refused("passphrase", "passphrase")

        fields[f"passphrase-{number}"] = PASSPHRASE
        desk.browser.post("/restored", data=fields, files=files).raise_for_status()
        assert_adopted(club, client, "set")


@pytest.mark.extended
def test_election_whose_record_is_refused_can_be_annulled_only_once_it_is_resumed(club, tmp_path):
    with restored(club, "closed.backup", tmp_path) as client:
        with suppress(QuorateError):
            manage.annul(client, tmp_path, look_up(client, "Roof"), "other votes")
        assert not client.get_election("Roof").annulled_because
        assert client.resume_election("Roof", record=None)
        manage.annul(client, tmp_path, look_up(client, "Roof"), "other votes")
        assert client.get_election("Roof").annulled_because == "other votes"
