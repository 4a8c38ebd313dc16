"""An officer's commands and workflows for elections with an electorate, on a real node."""

import csv
import shutil
import sqlite3
from contextlib import closing, suppress
from datetime import timedelta
from itertools import count
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    ActionOutcome,
    CastBallotOutcome,
    Client,
    LocalError,
    SealedStage,
    Unauthenticated,
    VoterKey,
)
from quorate_office import folder_backup, sharing
from quorate_office.checks import on_demand
from quorate_office.election_toml import read_election_file
from quorate_office.elections import drafting, manage
from quorate_office.jobs.keys import KeySweeper
from quorate_office.letters.describing import election_from_cluster
from quorate_office.mail.entries import address_book
from quorate_office.meetings.chairing import delete_meeting
from quorate_office.roll import members
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.csv_import import ListOptions
from quorate_office.roll.electorates.announced import Electorate
from quorate_office.roll.electorates.secret import stored_ids
from quorate_office.roll.electorates.writing import Rules, write
from quorate_office.roll.import_choices import ImportChoices
from quorate_office.roll.importing import MemberList, apply_import, preview_import
from quorate_office.roll.renewal import replace_unused_codes
from quorate_office.sealed import actions, announcing, setups
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.store.database import STORE_FILE
from quorate_office.votes.lookup import look_up
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.meetings import MeetingTerms
from quorate_record.trustees.files import PublicKeys
from support.clubs.electorates import (
    HELD,
    PLAIN,
    USUAL,
    announce,
    codes_of,
    import_members,
    write_election,
)
from support.disks.full_disk import room_for
from support.nodes.cluster import LocalCluster, eventually
from support.processes.cli_user import Desk
from support.processes.killing import is_killed
from support.sealed.on_nodes import set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.extended]

HERE = Path()
CODES = ("--codes", "letters.csv")
NUMBERS = count()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("electorates") / "cluster", nodes=1) as cluster:
        yield cluster


@pytest.fixture
def client(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    with Client(cluster.folder) as client:
        yield client


@pytest.fixture
def officer(capsys):
    return Desk(capsys)


def club(client, group):
    """Import five members of a new group, and return their login ids."""
    names = [f"{first} {group}" for first in ("Ada", "Ben", "Cyn", "Dee", "Eli")]
    import_members(client, HERE, names, group)
    return names


def vote(client, name, code):
    voter = client.voter_by_code(code=code)
    if e := client.get_election(name).sealed:
        file = Path(f"{next(NUMBERS)}.ballot")
        client.seal_vote(client.get_sealed_election(name, e=e), [[0]], file, by=voter)
        return client.cast_sealed(file).is_cast
    return client.cast_vote(name, [[0]], by=voter).outcome == CastBallotOutcome.COUNTED


def rows(file):
    return list(csv.DictReader(Path(file).read_text("utf-8-sig").splitlines()))


def waiting(client):
    return [each.id for each in client.list_electorates() if not each.name]


@pytest.mark.parametrize("kind", ["plain", "held"])
def test_election_states_each_correction_of_its_voters(client, officer, kind):  # noqa: PLR0915
    ada, ben, cyn, dee, eli = club(client, kind)
    unsigned = VoterKey(f"Unsigned {kind}", Ed25519PrivateKey.generate())
    client.register_voter(unsigned.name, group=kind, key=unsigned.key.public_key())
    settings = f"{USUAL}\nlatecomers = 2\nofficers_see_voters = true"
    file = write_election(HERE, kind, HELD if kind == "held" else PLAIN, settings, kind)
    officer.type("election", "draft", str(file))
    told = officer.type("election", "announce", str(file) if kind == "held" else kind, "--yes")
    assert "codes for this election alone" in told
    assert "frozen" not in told
    if kind == "held":
        set_peers(client, kind, SealedStage.OPEN)
    officer.type("election", "codes", kind, "--output", "codes.csv")
    first = {row["name"]: row["code"] for row in rows("codes.csv")}
    assert list(first) == [ada, ben, cyn, dee, eli, unsigned.name]
    assert vote(client, kind, first[ada])
    if kind == "held":  # a key file cannot seal a ballot, so its owner gets a code
        assert vote(client, kind, first[unsigned.name])
    else:
        assert first[unsigned.name] == ""
        assert client.cast_vote(kind, [[0]], by=unsigned).outcome == CastBallotOutcome.COUNTED

    Path("late.csv").write_text(f"name,email,group\nFay {kind},fay@{kind}.example,{kind}\n")
    told = officer.type("roll", "import", "late.csv", *CODES, "--yes", "--new-people")
    assert f"quorate election admit {kind} 'Fay {kind}'" in told
    assert officer.ask("election", "voters", kind)["missing"] == [f"Fay {kind}"]
    admit = ("election", "admit", kind)
    assert "quorate mail invite" in officer.type(*admit, f"fay@{kind}.example", "--yes")
    assert officer.ask(*admit, f"fay {kind}", "--yes")["outcome"] == "UNCHANGED"
    assert "--new" in officer.type(*admit, f"Gus {kind}", "--yes", exit_code=3)
    assert officer.ask(*admit, f"Gus {kind}", "--new", "--yes")["outcome"] == "DONE"
    assert officer.ask(*admit, f"Gus {kind}", "--new", "--yes")["outcome"] == "UNCHANGED"
    assert "no more members" in officer.type(*admit, "Hal", "--new", "--yes", exit_code=3)
    assert not officer.ask("roll", "list", "Hal")["members"]

    assert "is replaced" in officer.type("roll", "edit", ben, "--email", "b@x.example", *CODES)
    assert "has voted" in officer.type("roll", "edit", ada, "--email", "a@x.example", *CODES)
    officer.type("election", "replace-code", kind, cyn)
    assert "dispute" in officer.type("election", "replace-code", kind, ada, exit_code=3)
    assert "replace-code" in officer.type("election", "dispute", kind, ben, "--yes", exit_code=3)
    for _ in range(2):
        officer.type("election", "dispute", kind, ada, "--yes")
        officer.type("election", "notice", kind, "Ben is spelt Benn.", "--yes")
    officer.type("roll", "remove", dee, eli)
    officer.type("roll", "add", dee, "--group", kind, "--email", f"dee.{kind}@example.org", *CODES)
    assert officer.ask(*admit, dee, "--yes")["outcome"] == "UNCHANGED"

    with pytest.raises(Unauthenticated):
        client.voter_by_code(code=first[ben])
    now = codes_of(client, HERE, kind)
    assert all(vote(client, kind, now[each]) for each in (ben, f"Gus {kind}"))
    assert vote(client, kind, first[eli]), "a member who leaves keeps this vote"
    voters = officer.ask("election", "voters", kind)["voters"]
    assert [each["login_id"] for each in voters if not each["voted"]] == [cyn, dee, f"Fay {kind}"]
    made = officer.ask("election", "show", kind)["corrections"]
    assert [made[key] for key in ("added", "rekeyed", "disputed")] == [2, 2, 1]
    assert [each["text"] for each in made["notices"]] == ["Ben is spelt Benn."]

    sender = ("--from", "Club", "--site", "https://vote.example", "--contact", "Ida")
    officer.type("letters", "letters.csv", "--election", kind, *sender)
    link = officer.type("election", "link", kind, "--url", "https://vote.example").strip()
    assert link.startswith(f"https://vote.example/result?name={kind}#t=")
    officer.type("election", "electorate", kind, "--output", "voters.csv")
    officer.type("election", "close", kind, "--yes")
    assert "has ended" in officer.type(*admit, "Hal", "--new", "--yes", exit_code=3)
    if kind == "held":
        officer.type("election", "open", kind, "--yes")
        officer.type("election", "confirm", kind, "--yes")
        set_peers(client, kind, SealedStage.FINAL)
        officer.type("record", "fetch", kind, "--output", "record.tar")
        e = officer.ask("election", "status", kind)["e"]
        officer.type("audit", "record.tar", "--roll", "voters.csv", "--fingerprint", e)
    assert "Ben is spelt Benn." in officer.type("election", "result", kind, "--wait")
    officer.type("roll", "erase", cyn, *CODES, "--yes")
    assert cyn not in codes_of(client, HERE, kind)
    for written in ("codes.csv", "letters/letters.html"):
        assert [each in Path(written).read_text() for each in (ada, cyn)] == [True, False]
    officer.type("election", "disclose", kind, "--yes")
    assert not officer.ask("election", "show", kind)["members_only"]
    officer.type("election", "delete", kind, "--yes")
    assert stored_ids(codes_in(HERE)) == {}


def test_lasting_codes_follow_the_roll_unless_they_have_voted(client, officer):
    ada, ben, *_ = club(client, "lasting")
    key = Ed25519PrivateKey.generate()
    client.register_voter("Own key", group="lasting", key=key.public_key())
    first = announce(client, HERE, "lasting", settings='codes = "lasting"', group="lasting")
    assert first.pop("Own key") == ""
    own = client.cast_vote("lasting", [[0]], by=VoterKey("Own key", key))
    assert own.outcome == CastBallotOutcome.COUNTED
    assert first == {each.name: each.code for each in codes_in(HERE)}
    settings = 'codes = "lasting"\nlatecomers = 0'
    assert "Own key" not in announce(client, HERE, "lasting-2", HELD, settings, "lasting")
    assert vote(client, "lasting", first[ada])

    assert "'lasting' has voted" in officer.type("code", "reissue", ada, *CODES)
    officer.type("election", "replace-code", "lasting", ben)
    codes = codes_in(HERE)
    assert codes[ben].code != first[ben]
    assert vote(client, "lasting", codes[ben].code)
    assert all(vote(client, "lasting-2", codes[each].code) for each in (ada, ben))
    for name in ("lasting", "lasting-2"):
        officer.type("election", "annul", name, "--reason", "a test", "--yes")


def test_a_backup_has_the_codes_and_a_former_officer_can_be_shut_out(cluster, client, tmp_path):
    ada, ben, *_ = club(client, "backup")
    first = announce(client, HERE, "backup", group="backup")
    assert vote(client, "backup", first[ada])
    (restored := tmp_path / "restored").mkdir()
    for name, content in dict(folder_backup.backup_files(HERE)).items():
        (restored / name).write_bytes(content)
    assert codes_of(client, restored, "backup") == first

    assert ben in replace_unused_codes(client, codes_in(HERE))
    now = codes_of(client, HERE, "backup")
    assert now[ada] == first[ada]
    assert codes_of(client, restored, "backup")[ben] == ""
    assert vote(client, "backup", now[ben])

    for each in restored.glob("office.sqlite*"):
        each.unlink()
    found = on_demand.check_folder(restored, lambda: Client(cluster.folder))
    assert any("lacks the codes of backup" in each for each in found.problems)
    client.close_election("backup")


def test_a_meeting_follows_the_member_list(client):
    ada, ben, cyn, *_ = club(client, "hall")
    codes = codes_in(HERE)
    terms = MeetingTerms(b"h" * 16, "Hall", ("hall",), max_proxies=1, codes="election")
    rules = Rules(groups=terms.groups, kind="election", is_meeting=True)
    write(client, codes, terms.meeting_id, rules, rules.candidates(client, codes))
    assert client.put_meeting("hall", terms)
    hall = Electorate.of(client, codes, "hall")
    holder, giver = hall.entry(ada).number, hall.entry(ben).number
    assert client.give_proxy("hall", giver, holder, holder_code=hall.letters([ada])[0].code).derived
    hall.replace_code(ada)
    rows_before = client.get_roll_head(electorate=hall.id).rows
    assert client.give_proxy("hall", giver, holder, holder_code=hall.letters([ada])[0].code).derived
    assert client.get_roll_head(electorate=hall.id).rows == rows_before, "the card has followed"

    code = hall.letters([ben])[0].code
    members.add_member(client, codes, "Fay hall", group="hall")
    members.edit_member(client, codes, ada, weight=3)
    members.edit_member(client, codes, ben, group="guests")
    members.remove_member(client, cyn)
    weights = {each.name: each.weight for each in hall.entries()}
    assert weights == {ada: 3, "Dee hall": 1, "Eli hall": 1, "Fay hall": 1}
    assert client.get_meeting("hall", numbers=True).proxies == ()
    members.edit_member(client, codes, ben, group="hall")
    assert (hall.letters([ben])[0].code, hall.sync()) == (code, ([], []))
    delete_meeting(client, HERE, "hall")
    assert stored_ids(codes) == {}


def mailed_code(client, folder, name, login):
    book = address_book(
        client,
        codes_in(folder),
        election_from_cluster(client, look_up(client, name, meetings=True))[0],
    )
    return book.letters([login])[0].code


def test_another_desk_sends_no_code_that_a_killed_correction_has_left(cluster, client, tmp_path):
    ada, *_ = club(client, "desks")
    sharing.share(HERE, cluster.folder, replace=True)
    code = announce(client, HERE, "desks", group="desks")[ada]
    sharing.join(other := tmp_path / "other", cluster.folder, sharing.handover(HERE))
    for after in count(1, 3):
        email = f"ada{after}@example.org"
        was_killed = is_killed(
            after, members.correct_member, client, codes_in(HERE), ada, email=email
        )
        former, code = code, mailed_code(client, other, "desks", ada)
        assert code != former or codes_in(other)[ada].email != email
        if not was_killed:
            break
    assert vote(client, "desks", code)
    client.close_election("desks")


def test_codes_that_a_restore_brings_back_are_replaced_again(cluster, client, tmp_path):
    ada, ben, *_ = club(client, "restored")
    first = announce(client, HERE, "restored", group="restored")

    def copy_while_stopped(source, target):
        cluster.stop("n1")
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target)
        cluster.start("n1")
        cluster.wait_ready()

    copy_while_stopped(cluster.data("n1"), tmp_path / "saved")
    members.correct_member(client, codes_in(HERE), ada, email="ada@example.org")
    for _ in range(2):
        Electorate.of(client, codes_in(HERE), "restored").replace_code(ben)
    latest = codes_of(client, HERE, "restored")
    assert not on_demand.check_folder(HERE, lambda: Client(cluster.folder)).repairable
    copy_while_stopped(tmp_path / "saved", cluster.data("n1"))
    assert codes_of(client, HERE, "restored") == first

    found = on_demand.check_folder(HERE, lambda: Client(cluster.folder), repair=True)
    assert [each.endswith("a restore: 2") for each in found.repaired] == [True]
    assert codes_of(client, HERE, "restored") == latest
    client.close_election("restored")


def test_a_retention_period_deletes_an_electorate_and_its_secret(cluster, client):
    ada, *_ = club(client, "kept")
    announce(client, HERE, "kept", group="kept")
    announce(client, HERE, "expiring", group="kept")
    codes = codes_in(HERE)
    kept, expiring = (Electorate.of(client, codes, it) for it in ("kept", "expiring"))
    expiring.replace_code(ada)
    salts = [each.salt for each in expiring.entries()]

    def files_with_salts():
        found = []
        for path in cluster.data("n1").rglob("*"):
            with suppress(OSError):  # a folder, or just removed
                found += [path for each in salts if each in path.read_bytes()]
        return found

    assert files_with_salts()
    client.close_election("expiring")
    client.set_retention(timedelta(seconds=1))
    try:
        eventually(lambda: not list(expiring.entries()), "the nodes drop the entries")
    finally:
        client.set_retention(None)
    eventually(lambda: not files_with_salts(), "no file has a salt")
    KeySweeper(HERE, lambda: Client(cluster.folder)).sweep()
    assert list(stored_ids(codes)) == [kept.id]
    assert not codes.store.query("SELECT * FROM misdirected")
    client.close_election("kept")


@pytest.mark.parametrize("kind", ["plain", "held"])
def test_an_announcement_and_a_correction_are_finished_after_a_full_disk(client, monkeypatch, kind):
    ada, *_ = club(client, group := f"full-{kind}")
    monkeypatch.setattr(actions, "SIGNATURE_TIMEOUT_S", 0)
    monkeypatch.setattr("sys.dont_write_bytecode", True)  # a late import would leave half a file
    file = write_election(HERE, group, HELD if kind == "held" else PLAIN, group=group)

    def announce_it():
        if kind == "held":
            return announcing.announce(client, SetupFolder(file), makes_key=True).act
        return drafting.create(client, read_election_file(file), codes=codes_in(HERE))

    def with_more_and_more_room(step):
        for room in range(0, 1 << 20, 4096):
            # The limit is a file's size, so earlier attempts' writes would use up the added room.
            with closing(sqlite3.connect(STORE_FILE)) as store:
                store.execute("PRAGMA wal_checkpoint(TRUNCATE)")
            with suppress(LocalError), room_for(room):
                result = step()
                assert room
                return result
        raise AssertionError("it fails with any room")

    assert with_more_and_more_room(announce_it).outcome == ActionOutcome.DONE
    assert (waiting(client), len(stored_ids(codes_in(HERE)))) == ([], 1)
    code = codes_of(client, HERE, group)[ada]
    with_more_and_more_room(
        lambda: members.correct_member(client, codes_in(HERE), ada, email="ada@example.org")
    )
    assert client.get_election(group).corrections.rekeyed == 1
    assert code != (now := codes_of(client, HERE, group)[ada])
    assert client.voter_by_code(code=now).name == ada
    manage.annul(client, HERE, look_up(client, group), "a test")


@pytest.mark.parametrize("way", ["edit", "import"])
def test_a_killed_correction_of_an_address_replaces_the_code_once(client, way):
    ada, *_ = club(client, way)
    code = announce(client, HERE, way, group=way)[ada]

    def correct(email):
        codes = codes_in(HERE)
        if way == "edit":
            members.correct_member(client, codes, ada, email=email)
        else:
            file = MemberList(f"name,email\n{ada},{email}".encode(), Path("a.csv"), ListOptions())
            apply_import(client, codes, preview_import(client, codes, file, ImportChoices()))

    for corrections, after in enumerate(count(1, 2), 1):
        was_killed = is_killed(after, correct, f"ada{after}@example.org")
        correct(f"ada{after}@example.org")
        former, code = code, codes_of(client, HERE, way)[ada]
        assert code != former
        assert client.get_election(way).corrections.rekeyed == corrections
        if not was_killed:
            break
    client.close_election(way)


def test_a_killed_plain_announcement_leaves_nothing_behind(client):
    names = club(client, "killed")
    for after in count(1):
        written = read_election_file(write_election(HERE, f"plain {after}", group="killed"))
        seen, codes = drafting.hash_of(written.definition), codes_in(HERE)
        drafting.save_draft(client, HERE, written)
        was_killed = is_killed(after, drafting.announce, client, written.name, seen, codes=codes)
        if after % 2 and waiting(client):
            assert drafting.discard(client, codes, written.name, seen).outcome == ActionOutcome.DONE
        else:
            act = drafting.announce(client, written.name, seen, codes=codes)
            assert act.outcome == ActionOutcome.DONE
            assert vote(client, written.name, codes_of(client, HERE, written.name)[names[0]])
            client.close_election(written.name)
        assert (waiting(client), any(stored_ids(codes).values())) == ([], False)
        if not was_killed:
            break
    assert after > 8


def test_a_killed_secret_announcement_is_finished_by_the_next(client, monkeypatch):
    names = club(client, "secret")
    monkeypatch.setattr(actions, "SIGNATURE_TIMEOUT_S", 0)
    for after in count(1, 3):
        setup = SetupFolder(write_election(HERE, f"held {after}", HELD, group="secret"))
        was_killed = is_killed(after, announcing.announce, client, setup, makes_key=True)
        act, definition, _ = announcing.announce(client, setup, makes_key=True)
        assert (act.outcome, waiting(client), client.list_freezes()) == (ActionOutcome.DONE, [], [])
        assert client.voter_by_code(code=codes_of(client, HERE, definition.title)[names[0]])
        assert setups.thaw(client, setup).outcome == ActionOutcome.ACT_REFUSED
        client.submit_action_once(*actions.annulment(definition.e, "a test"))
        if not was_killed:
            break
    assert after > 20


def test_thawing_drops_the_electorate_for_trustees_wherever_a_step_was_killed(client):
    club(client, "trustees")
    for after in count(1, 3):
        who = 'trustees = ["Ada"]\nmin_class = 3'
        setup = SetupFolder(write_election(HERE, f"trustees {after}", who, group="trustees"))
        setups.draft(client, setup)
        public = derive_keys(b"a" * 32, election_id := setup.election_id()).public("Ada")
        Path("ada.keys.json").write_bytes(PublicKeys(election_id, public).written)
        was_killed = is_killed(after, announcing.freeze, client, setup)
        assert announcing.freeze(client, setup).outcome == ActionOutcome.DONE
        assert (waiting(client), client.list_freezes()) == ([election_id], [])
        assert setup.definition().roll.root == client.get_roll_head(electorate=election_id).root
        was_killed |= is_killed(after, setups.thaw, client, setup, discard=True)
        assert setups.thaw(client, setup, discard=True).outcome == ActionOutcome.DONE
        assert (waiting(client), stored_ids(codes_in(HERE))) == ([], {})
        if not was_killed:
            break
    assert after > 15
