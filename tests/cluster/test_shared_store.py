"""Folders that share one store through a real node."""

import json
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from itertools import count
from pathlib import Path
from threading import Event

import pytest

from quorate_client import AsyncClient, Client, LocalError, Unknown
from quorate_client.purging import wait_for_purge
from quorate_common import age
from quorate_office import sharing
from quorate_office.checks.on_demand import check_folder
from quorate_office.erasure import Eraser
from quorate_office.folder_backup import backup_files
from quorate_office.mail import Mailer
from quorate_office.mail.queue import Delivery, Kind, MailQueue, State
from quorate_office.mail.signing_in import PendingSignIn, sign_out
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.microsoft_account import Application, save_cloud
from quorate_office.organisation.settings import Organisation, change_settings, load_password
from quorate_office.roll.codes_file import Letter
from quorate_office.roll.credentials import CodeList, lock_code_list, open_codes
from quorate_office.roll.directory import Directory
from quorate_office.roll.electorates.secret import make_secret, require_secret
from quorate_office.roll.members import add_member, edit_member, reissue_code
from quorate_office.sealed.kept_passphrases import draw_passphrase, kept_passphrase
from quorate_office.store import database
from quorate_office.store.database import Store
from quorate_office.store.replication import connection, leases, rows
from quorate_office.store.replication.office_key import OfficeKey
from quorate_office.store.schema import TABLES
from quorate_office.store.schema.table import Holds
from quorate_proto.v1.store_pb2 import Branding
from support.nodes.cluster import LocalCluster, eventually
from support.processes import programs
from support.services.microsoft import APPLICATION, TENANT, Microsoft
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]
COMMAND, WORDS = "oauth2l fetch", "correct-horse"
_serials = count()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with LocalCluster(tmp_path_factory.mktemp("shared") / "cluster", nodes=1) as running:
        yield running


@pytest.fixture
def client(cluster):
    with Client(cluster.folder) as connected:
        yield connected


@pytest.fixture
def a(cluster, tmp_path):
    (tmp_path / "a").mkdir()
    sharing.share(tmp_path / "a", cluster.folder, replace=True)
    return tmp_path / "a"


@pytest.fixture
def b(cluster, a):
    return joined(cluster, a)


def joined(cluster, other):
    folder = other.with_name(f"desk-{next(_serials)}")
    sharing.join(folder, cluster.folder, sharing.handover(other))
    return folder


def add(client, folder, name):
    email = f"{name.lower()}@club.example"
    return add_member(client, open_codes(folder / "letters.csv"), name, email=email)


def content(folder):
    with Store(folder) as store, store.reading() as reading:
        return sorted((each.table.name, repr(row)) for each, row in rows.all_rows(reading))


def subject(folder, election="board"):
    with MailQueue.open(folder) as queue:
        return queue.words(election, Kind.NOTICE)[0]


def set_subject(folder, text, election="board"):
    with MailQueue.open(folder) as queue:
        queue.set_words(election, Kind.NOTICE, text, "")


def save_batch(queue, voters, batch=None):
    mails = [Delivery(it, it, f"{it}@club.example", "", f"t-{it}", State.WAITING) for it in voters]
    return queue.save(batch, mails, election="e", kind=Kind.NOTICE, identity="", now=1.0)


def files_with(text, *folders):
    files = (path for folder in folders for path in folder.rglob("*") if path.is_file())
    return [path.name for path in files if text.encode() in path.read_bytes()]


def code_of(caught):
    return caught.value.args[0].code


def meanwhile(work):
    """Do something as another process would: outside this thread's transaction and leases."""
    with ThreadPoolExecutor(1) as other:
        return other.submit(work).result()


def test_every_table_that_cannot_be_rebuilt_is_replicated():
    local = {each.name for each in TABLES if not each.key and Holds.DERIVED not in each.holds}
    assert local == {"code_lists", "mail_counts", "losses", "office_head"}


def test_a_new_desk_has_everything_and_the_nodes_can_read_none_of_it(cluster, client, tmp_path):
    (old := tmp_path / "old").mkdir()
    for name in ("Zoe", "Ann", "Mia"):
        add(client, old, name)
    mail = MailAccount("smtp://smtp.club.example", sender="v@club.example", token_command=COMMAND)
    change_settings(
        old,
        lambda _: Organisation("Chess Club", mail=mail),
        logo=("logo.svg", b"<svg/>"),
        password=WORDS,
    )
    (old / "board.toml").write_text("[key_holder]\n")
    (old / "notes.toml").write_text("private = true\n")
    (old / "keys").mkdir()
    (old / "keys" / "00.secret").write_text("opening key")
    add_member(client, open_codes(old / "other.csv"), "Olga")
    with MailQueue.open(old) as queue:
        batch = save_batch(queue, ["zoe", "ann"])
        queue.begin_sending("t-ann", 5.0)
    with pytest.raises(LocalError) as caught:
        sharing.handover(old)
    assert code_of(caught) == "not-shared"

    assert sharing.share(old, cluster.folder, replace=True).state == sharing.State.CURRENT
    new = joined(cluster, old)

    assert (new / "letters.csv").read_bytes() == (old / "letters.csv").read_bytes()
    assert {each.name for each in new.iterdir() if "sqlite" not in each.name} == {
        *("board.toml", "letters.csv", "office.key", "organisation-logo.svg", "organisation.toml")
    }
    own = Organisation.load(old)
    assert Organisation.load(new) == replace(own, mail=replace(mail, token_command=""))
    assert load_password(new) == WORDS
    assert not files_with("oauth2l", new) + files_with("Olga", new) + files_with("opening key", new)
    with MailQueue.open(new) as queue:
        assert queue.counts(batch) == {State.WAITING: 1, State.SENDING: 1}
        assert queue.handovers(6.0) == [5.0]
    secrets = [each.code for each in CodeList(old / "letters.csv")]
    for secret in (*secrets, "club.example", WORDS):
        assert not files_with(secret, cluster.folder)
    public = Branding.FromString(client.get_public_record())
    assert (b"Chess Club" in public.settings, public.logo) == (True, b"<svg/>")

    change_settings(new, lambda it: replace(it, name="Go Club"))
    sharing.catch_up(old)
    assert Organisation.load(old) == replace(own, name="Go Club")
    change_settings(
        new, lambda it: replace(it, mail=replace(it.mail, server="smtp://elsewhere.example"))
    )
    sharing.catch_up(old)
    assert Organisation.load(old).mail.token_command == ""


def test_a_command_sees_the_settings_that_another_desk_has_saved(a, b, tmp_path):
    change_settings(a, lambda it: replace(it, name="Renamed"))
    command = [programs.installed("quorate"), "organisation", "show", "--json"]
    for folder, options in ((b, []), (tmp_path, ["--folder", b])):
        shown = subprocess.run([*command, *options], cwd=folder, capture_output=True, check=True)
        assert json.loads(shown.stdout)["name"] == Organisation.load(a).name
        change_settings(a, lambda it: replace(it, name="Renamed again"))


def test_two_desks_change_members_at_once(client, cluster, a, b):
    def add_some(folder):
        with Client(cluster.folder) as own:
            return [add(own, folder, f"{folder.name}x{number}") for number in range(4)]

    with ThreadPoolExecutor(2) as pool:
        first, _ = pool.map(add_some, (a, b))
    edit_member(client, open_codes(b / "letters.csv"), first[0].login_id, email="new@club.example")
    assert content(a) == content(b)
    letters = list(CodeList(a / "letters.csv"))
    assert [client.voter_by_code(code=it.code).name for it in letters] == [
        it.name for it in letters
    ]
    assert len(letters) == 8
    assert "new@club.example" in (a / "letters.csv").read_text()
    assert Directory(client, open_codes(a / "letters.csv")).search("new@club").total == 1


def test_overtaken_transaction_commits_unless_both_changed_the_same_row(a, b):
    with MailQueue.open(a) as queue:
        with queue.store.transaction():
            queue.set_words("one", Kind.NOTICE, "from a", "")
            meanwhile(lambda: set_subject(b, "from b", "two"))
        assert (subject(b, "one"), subject(a, "two")) == ("from a", "from b")

        with pytest.raises(sharing.StoreConflictError), queue.store.transaction():  # noqa: PT012
            queue.set_words("one", Kind.NOTICE, "lost", "")
            meanwhile(lambda: set_subject(b, "kept", "one"))
        assert subject(a, "one") == subject(b, "one") == "kept"


@pytest.mark.parametrize("adds_first", [True, False])
def test_a_mail_is_not_added_to_a_batch_that_another_desk_deletes(a, b, adds_first):
    with MailQueue.open(a) as one, MailQueue.open(b) as other:
        batch = save_batch(one, [])
        other.store.catch_up()
        steps = [
            (one, lambda: save_batch(one, ["ann"], batch)),
            (other, lambda: other.store.query("DELETE FROM mail_batches")),
        ]
        (slow, first), (_, second) = steps if adds_first else reversed(steps)
        with pytest.raises(sharing.StoreConflictError), slow.store.transaction():  # noqa: PT012
            first()
            meanwhile(second)
    assert content(a) == content(b)


def test_a_large_transaction_is_atomic_beside_small_ones(cluster, client, a, b):
    letters = [Letter(10**11 + n, f"m{n}", "all", 1, f"code{n}", "aa") for n in range(9000, 0, -1)]
    codes = open_codes(a / "letters.csv")
    with codes.store.transaction():
        codes.rows.change(letters)
        meanwhile(lambda: set_subject(b, "small"))
    assert client.read_records().next
    codes.rows.change([letters[0]._replace(email="late@club.example")])
    assert [it.name for it in CodeList(joined(cluster, a) / "letters.csv")] == [
        it.name for it in letters
    ]
    assert subject(a) == "small"
    assert content(a) == content(b)


def test_commit_with_an_unknown_outcome_is_settled_later(a, b, monkeypatch):
    commit, answers = AsyncClient.commit_records, iter([False, True, False, False, False])

    async def answered_late(self, request):
        outcome = await commit(self, request)
        if not next(answers):
            raise Unknown("the connection broke", request.request_id)
        return outcome

    monkeypatch.setattr(AsyncClient, "commit_records", answered_late)
    set_subject(a, "confirmed")
    with pytest.raises(sharing.StoreOutcomeUnknownError):
        set_subject(a, "never confirmed")
    assert subject(a) == subject(b) == "never confirmed"


def test_a_lease_keeps_other_desks_out_and_fences_one_that_was_frozen(a, b, monkeypatch):
    with lock_code_list(a / "letters.csv"), pytest.raises(LocalError) as caught:
        meanwhile(lambda: lock_code_list(b / "letters.csv", 0).__enter__())
    assert code_of(caught) == "code-list-busy"

    killed = leases.holding(connection.connection_of(a), "codes", 0, 60)
    with killed, sharing.lease(a, "codes") as taken, sharing.lease(a, "codes") as second:
        assert (bool(taken), second) == (True, None)

    def take_over():
        with sharing.lease(b, "mail", timeout_s=20) as held:
            set_subject(b, "taken over")
            return held

    monkeypatch.setattr(leases, "_RENEWALS", 1e-4)  # frozen
    with sharing.lease(a, "mail", duration_s=0.3):
        assert meanwhile(take_over)
        with pytest.raises(sharing.LeaseLostError):
            set_subject(a, "too late")
    assert subject(a) == "taken over"


@pytest.mark.parametrize("trick", ["old record", "left out", "swapped", "old head"])
def test_nodes_cannot_bring_back_or_hide_a_record(client, a, b, monkeypatch, trick):
    set_subject(a, "old")
    old = client.read_records()
    set_subject(a, "current")
    assert subject(b) == "current"
    set_subject(a, "new")
    set_subject(a, "other", "second")
    read = AsyncClient.read_records

    async def tampered(self, after=0):
        page = await read(self, after)
        if trick == "old record":
            page.records[0].value = old.records[0].value
        elif trick == "left out":
            del page.records[0]
        elif trick == "swapped":
            page.records[0].value, page.records[1].value = [it.value for it in page.records][::-1]
        return old if trick == "old head" else page

    with monkeypatch.context() as patch:
        patch.setattr(AsyncClient, "read_records", tampered)
        assert sharing.catch_up(b).state == sharing.State.DIVERGED
        assert (subject(b), subject(b, "second")) == ("current", "")
    assert sharing.catch_up(b).state == sharing.State.CURRENT
    assert subject(b) == "new"


def test_erasure_reaches_every_desk_and_the_nodes(cluster, client, a, b):
    member = add(client, a, "Rumpelstilzchen")
    add(client, a, "Stays")
    with MailQueue.open(a) as queue:
        save_batch(queue, [member.login_id])
    assert Directory(client, open_codes(b / "letters.csv")).search("rumpel").total == 1
    before = {each.value for each in client.read_records().records}
    open_codes(Path(shutil.copy(b / "letters.csv", b / "codes.csv")))
    edited = (b / "letters.csv").read_bytes().replace(b"@club.example", b"@elsewhere.example")
    (b / "letters.csv").write_bytes(edited)
    open_codes(b / "letters.csv")
    assert list(b.glob("letters.set-aside-*.csv"))

    with Store(a, copy=True) as copy:
        (a / "copy").mkdir()
        (a / "copy/office.sqlite").write_bytes(copy.content())
    for name in ("letters.csv", "office.key"):
        shutil.copy(a / name, a / "copy")

    erasure = Eraser(client, [a], [a / "letters.csv"]).erase(member.login_id)
    assert "other_desks" in {each.kind for each in erasure.remains}
    sharing.catch_up(b)

    assert not files_with("umpelstilzchen", a, b, cluster.folder)
    assert Directory(client, open_codes(b / "letters.csv")).search("stays@").total == 1
    assert not wait_for_purge(client)
    disk = b"".join(it.read_bytes() for it in cluster.data("n1").rglob("*") if it.is_file())
    after = {each.value for each in client.read_records().records}
    assert before - after
    assert {each for each in before if each and each in disk} <= after


def test_files_edited_by_hand_are_shared_and_deleted_ones_come_back(client, a, b):
    add(client, a, "Kept")
    change_settings(a, lambda it: replace(it, name="Club"))
    sharing.catch_up(b)
    (b / "organisation.toml").write_text('name = "By hand"\n')
    sharing.catch_up(b)
    sharing.catch_up(a)
    assert Organisation.load(a).name == "By hand"

    (b / "organisation.toml").write_text('name = "Overtaken"\n')
    change_settings(a, lambda it: replace(it, name="Newer"))
    before = content(a)
    (b / "letters.csv").unlink()
    sharing.catch_up(b)
    assert "Overtaken" in (b / "organisation.toml.replaced").read_text()
    (b / "organisation.toml").unlink()
    sharing.catch_up(b)
    assert Organisation.load(b).name == "Newer"
    assert (b / "letters.csv").read_bytes() == (a / "letters.csv").read_bytes()
    assert content(a) == before


def test_a_changed_codes_file_changes_no_stored_row_at_any_desk(client, a, b):
    for name in ("Edited", "Lost", "Cut"):
        add(client, a, name)
    open_codes(b / "letters.csv")
    header, edited, _lost, cut = (b / "letters.csv").read_bytes().splitlines(keepends=True)
    add(client, a, "Unseen")
    before = content(a)
    (b / "letters.csv").write_bytes(header + edited.replace(b"edited@", b"typed@") + cut[:40])
    Directory(client, open_codes(b / "letters.csv"))
    assert content(a) == content(b) == before
    assert (b / "letters.csv").read_bytes() == (a / "letters.csv").read_bytes()
    [kept] = b.glob("letters.set-aside-*.csv")
    assert files_with("typed@", a, b) == [kept.name]


def test_a_code_from_one_desks_file_reaches_the_other_if_the_roll_accepts_it(client, a, b):
    add(client, a, "Listed")
    stick = a.with_name("stick")
    stick.mkdir()
    shutil.copy(a / "letters.csv", stick)
    for name in ("Accepted", "Outdated"):
        add(client, stick, name)
    shutil.copy(stick / "letters.csv", b)
    reissue_code(client, open_codes(stick / "letters.csv"), "Outdated")
    Directory(client, open_codes(b / "letters.csv"))
    assert [letter.name for letter in open_codes(a / "letters.csv")] == ["Listed", "Accepted"]


@pytest.mark.parametrize("mishap", first_in_gate(["deleted", "damaged", "restored"]))
def test_a_copy_is_rebuilt(cluster, client, a, b, mishap):
    add(client, b, f"Before{mishap}")
    backup = dict(backup_files(b))
    add(client, a, f"After{mishap}")
    for path in b.glob("office.sqlite*"):
        path.unlink()
    if mishap == "damaged":
        (b / "office.sqlite").write_bytes(b"\xff" * 8192)
        assert not check_folder(b, lambda: Client(cluster.folder), repair=True).problems
    for name, written in backup.items() if mishap == "restored" else ():
        (b / name).write_bytes(written)
    assert sharing.catch_up(b).state == sharing.State.CURRENT
    assert content(b) == content(a)
    assert [*CodeList(b / "letters.csv")] == [*CodeList(a / "letters.csv")]
    assert (b / "letters.csv").read_bytes() == (a / "letters.csv").read_bytes()


def test_share_and_join_refuse_a_folder_or_cluster_whose_data_would_be_lost(
    cluster, client, a, tmp_path
):
    (other := tmp_path / "other").mkdir()
    add(client, other, "Own")
    attempts = {
        "share-exists": lambda: sharing.share(other, cluster.folder),
        "join-not-empty": lambda: sharing.join(other, cluster.folder, sharing.handover(a)),
        "handover-invalid": lambda: sharing.join(tmp_path / "new", cluster.folder, b"[]"),
        "store-foreign": lambda: sharing.join(
            tmp_path / "new", cluster.folder, OfficeKey.generate().written()
        ),
    }
    for code, attempt in attempts.items():
        with pytest.raises(LocalError) as caught:
            attempt()
        assert code_of(caught) == code
    assert not sharing.is_shared(other)
    assert not (tmp_path / "new").exists()

    set_subject(joined(cluster, a), "kept")
    sharing.share(a, cluster.folder, replace=True)
    add_member(client, open_codes(a / "codes.csv"), "Unshared")
    assert sharing.unshared_lists(a) == ["codes.csv"]
    sharing.share(other, cluster.folder, replace=True)
    [problem] = check_folder(a, lambda: Client(cluster.folder)).problems
    assert problem.code == "store-foreign"
    assert sharing.catch_up(a).state == sharing.State.FOREIGN
    assert subject(a) == "kept"


def test_the_newest_backup_key_recovers_the_office_key(client, a, b):
    former, new = age.Identity.generate(), age.Identity.generate()
    for folder, identity in ((a, former), (b, new)):
        (folder / "backup.pub").write_bytes(identity.recipient.written)
        assert sharing.catch_up(folder).is_recoverable
    sharing.catch_up(a)
    kept = client.read_records().recovery_key
    assert sharing.recover_handover(kept, [former, new]) == sharing.handover(a)
    with pytest.raises(LocalError) as caught:
        sharing.recover_handover(kept, [former])
    assert code_of(caught) == "recovery-key-missing"


def test_without_a_majority_only_reading_goes_on(cluster, client, a, monkeypatch):
    add(client, a, "Offline")
    change_settings(a, lambda it: replace(it, name="Before"))
    set_subject(a, "known")
    monkeypatch.setattr(connection, "TIMEOUT_S", 0.5)
    monkeypatch.setattr(database, "READ_TIMEOUT_S", 0.5)
    monkeypatch.setattr(connection, "_connections", {})
    cluster.kill("n1")
    try:
        assert subject(a) == "known"
        listed = a / "letters.csv"
        listed.write_bytes(listed.read_bytes().replace(b"offline@", b"edited@"))
        assert [each.email for each in CodeList(listed)] == ["offline@club.example"]
        assert sharing.status(a).state == sharing.State.UNREACHABLE
        with pytest.raises(sharing.StoreUnavailableError):
            change_settings(a, lambda it: replace(it, name="Refused"), logo=("a.svg", b"<svg/>"))
        assert Organisation.load(a).name == "Before"
        assert not files_with("Refused", a) + files_with("<svg/>", a)
    finally:
        cluster.start("n1")
        cluster.wait_ready()
    eventually(lambda: sharing.catch_up(a).state == sharing.State.CURRENT or None, "it is back")
    addresses = [letter.email for letter in CodeList(joined(cluster, a) / listed.name)]
    assert addresses == ["offline@club.example"]
    [kept] = a.glob("letters.set-aside-*.csv")
    assert files_with("edited@", a) == [kept.name]


@pytest.mark.parametrize("own", [True, False])
def test_after_a_rollback_one_choice_of_copy_applies_to_every_desk(cluster, client, a, b, own):
    set_subject(a, "in the backup")
    login = add(client, a, f"Recoded{own}").login_id
    valid = open_codes(a / "letters.csv")[login].code
    cluster.stop("n1")
    shutil.copytree(cluster.data("n1"), a.parent / "saved")
    cluster.start("n1")
    cluster.wait_ready()
    set_subject(a, "since")
    reissue_code(client, open_codes(a / "letters.csv"), login)
    with Store(a) as store, store.transaction() as changing:
        changing.execute("INSERT INTO openings VALUES (x'01', x'02')")
    draw_passphrase(a, b"since", f"since {own}".encode())
    secrets = {b"since": make_secret(open_codes(a / "letters.csv"), b"since")}
    assert subject(b) == "since"
    cluster.stop("n1")
    shutil.rmtree(cluster.data("n1"))
    shutil.copytree(a.parent / "saved", cluster.data("n1"))
    cluster.start("n1")
    cluster.wait_ready()
    fresh = joined(cluster, a)
    for number in range(3):  # the cluster's revision passes the copies'
        set_subject(fresh, str(number), "second")
    secrets[b"fresh"] = make_secret(open_codes(fresh / "letters.csv"), b"fresh")
    draw_passphrase(fresh, b"fresh", f"fresh {own}".encode())

    assert sharing.catch_up(a).state == sharing.catch_up(b).state == sharing.State.DIVERGED
    with pytest.raises(LocalError) as caught:
        set_subject(a, "refused")
    assert (code_of(caught), subject(a)) == ("store-diverged", "since")

    assert sharing.choose_copy(a, own=own).state == sharing.State.CURRENT
    assert sharing.catch_up(b).state == sharing.State.CURRENT
    assert content(a) == content(b) == content(fresh)
    assert Directory(client, open_codes(b / "letters.csv")).codes[login].code == valid
    assert "openings" in dict(content(fresh)), "a key's recorded input outlives either choice"
    assert kept_passphrase(b, f"since {own}".encode())
    assert kept_passphrase(b, f"fresh {own}".encode())
    assert {
        each: require_secret(open_codes(b / "letters.csv"), each) for each in secrets
    } == secrets
    expected = ("since", "") if own else ("in the backup", "2")
    assert (subject(b), subject(b, "second")) == expected


def test_desks_share_a_sign_in_to_microsoft_and_its_renewals(a, b, tmp_path):
    with Microsoft(tmp_path) as microsoft:
        save_cloud(a, microsoft.cloud)
        PendingSignIn(a, Application(APPLICATION, TENANT)).finish(Event())
        microsoft.access_tokens.clear()
        for folder in (b, a, b):
            Mailer(folder).send_test()
        assert (len(microsoft.smtp.mails), microsoft.renewals) == (3, 1)
        sign_out(b)
        assert Mailer(a).sign_in_problem().code == "microsoft-signed-out"
        assert not any(files_with(token, a, b) for token in microsoft.issued)


@pytest.mark.usefixtures("a")
def test_a_desk_without_settings_publishes_that_it_sends_no_mail(client):
    assert Branding.FromString(client.get_public_record() or b"").lacks_mail
