"""`key_holder = "officer"` on real nodes: two commands, each interrupted after every step."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.main import main
from quorate_client import ActionOutcome, Client, SealedStage, VoterKey
from quorate_client.sync import download_record
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_record.audit.audit import audit
from quorate_record.formats import archive
from quorate_record.trustees import keystore
from support import second_reader
from support.browsers.qr_codes import seen_in
from support.nodes.cluster import LocalCluster, eventually
from support.processes.cli_user import Desk
from support.sealed.frozen_roll import freeze_roll
from support.sealed.on_nodes import enroll, set_peers

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NAMES = [f"member {number}" for number in range(1, 13)]
FILE = """\
name = "{name}"
groups = ["staff"]
key_holder = "officer"
codes = "lasting"  # the members have keys, and no codes
close_by_hand = true
ends = {ends}

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann", "Ben"]
"""


@pytest.fixture(scope="module")
def club(tmp_path_factory):
    voters = {
        name: VoterKey(name, Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate())
        for name in NAMES
    }
    with LocalCluster(tmp_path_factory.mktemp("club") / "cluster", nodes=1) as cluster:
        with Client(cluster.folder) as client:
            enroll(client, voters, {name: number for number, name in enumerate(NAMES, 1)})
        yield cluster, voters


@pytest.fixture
def client(club):
    with Client(club[0].folder) as client:
        yield client


@pytest.fixture
def officer(club, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(club[0].folder))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    return Desk(capsys)


def write(name):
    ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    Path("office").mkdir(exist_ok=True)
    Path("office/board.toml").write_text(FILE.format(name=name, ends=ends.isoformat()))
    return "office/board.toml"


def interrupt(owner, method, *words):
    """Run a command, and stop it right after its first call of a method."""
    original = getattr(owner, method)

    def then_stop(*arguments, **options):
        original(*arguments, **options)
        raise KeyboardInterrupt

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, method, then_stop)
        assert main(["election", *words]) == 130


def seal(client, name, voters):
    election = client.get_sealed_election(name, e=client.get_election(name).sealed)
    for voter in voters:
        client.seal_vote(election, [[0]], Path(f"{voter.name}.ballot"), by=voter)
    return [Path(f"{voter.name}.ballot").absolute() for voter in voters]


def test_every_acknowledged_ballot_is_counted_though_each_step_is_interrupted(
    club, client, officer, capsys
):
    cluster, voters = club
    announce = ("announce", write("board"), "--yes")
    for step in (
        (SetupFolder, "write_draft"),
        (ElectionKey, "create"),
        (Client, "change_electorate"),
        (keystore.KeyFile, "unlock"),
        (Client, "announce_sealed"),
    ):
        interrupt(*step, *announce)
    assert "it has its own list of voters" in capsys.readouterr().out
    assert officer.ask("election", *announce)["outcome"] == "UNCHANGED"
    set_peers(client, "board", SealedStage.OPEN)
    assert "voting ends at" in officer.type("election", "open", "board", "--yes", exit_code=3)

    def cast(file):
        with Client(cluster.folder) as own:
            return own.cast_sealed(file).is_cast

    files = seal(client, "board", list(voters.values()))
    assert all(map(cast, files[:4]))
    with ThreadPoolExecutor(3) as pool:
        racing = pool.map(cast, files[4:-1])
        officer.type("election", "close", "board", "--yes")
        acknowledged = 4 + sum(racing)
    assert client.close_election("board").outcome == ActionOutcome.DONE, "a repeat"
    assert not cast(files[-1])
    assert cast(files[0]), "a stored ballot still gets its receipt"

    for method in ("compare_record", "put_opening", "submit_action_once"):
        interrupt(Client, method, "open", "board", "--yes")
    capsys.readouterr()
    assert officer.ask("election", "open", "board", "--yes")["stage"] == "PROVISIONAL"
    [question] = json.loads(client.get_results("board").result)["questions"]
    assert question["counts"] == [acknowledged, 0]

    [key] = Path("office/keys").glob("*.secret")
    assert "Deleted the key" in officer.type("election", "confirm", "board", "--yes")
    assert not key.exists()
    e = client.get_election("board").sealed
    set_peers(client, "board", SealedStage.FINAL)
    record = download_record(client, e)
    report, _ = audit(archive.read(record), e=e)
    assert (report.findings, second_reader.wrong(record)) == ([], "")
    assert any("ended the voting early" in note for note in report.notes)


def test_the_offered_copy_of_a_key_without_a_passphrase_is_encrypted_and_opens(
    club, client, officer
):
    announce = ("election", "announce", write("clerk"), "--yes")
    assert "--backup FILE" in officer.type(*announce)
    saved = officer.ask(*announce, "--backup", "clerk.key")
    assert keystore.KeyFile.read(Path("clerk.key").read_bytes()).has_passphrase()
    set_peers(client, "clerk", SealedStage.OPEN)
    for file in seal(client, "clerk", list(club[1].values())[:3]):
        assert client.cast_sealed(file).is_cast
    client.close_election("clerk")

    Path(saved["key"]).unlink()
    Path("words").write_text(saved["passphrase"])
    from_copy = ("--key", "clerk.key", "--words-from", "words")
    assert "checked and published" in officer.type("election", "open", "clerk", "--yes", *from_copy)


def test_an_export_is_private_and_replaces_only_a_file_of_its_own_kind(club, client, officer):
    key = officer.ask("election", "announce", write("scribe"), "--yes", "--sheet", "sheet")["key"]
    set_peers(client, "scribe", SealedStage.OPEN)
    ballots = seal(client, "scribe", list(club[1].values()))
    for file in ballots:
        assert client.cast_sealed(file).is_cast
    client.close_election("scribe")
    officer.type("election", "open", "scribe", "--yes")
    officer.type("roll", "export", "roll.csv")
    result = ("election", "result", "scribe", "--format")
    commands_by_kind = {
        "result": [(*result, form, "--output") for form in ("table", "json", "csv", "html")],
        "ballots": [(*result, form, "--output") for form in ("blt", "abif")],
        "certificate": [("election", "certificate", "scribe", "--output")],
        "record": [("record", "fetch", "scribe", "--output")],
        "page": [("page", "trustee", "--save")],
    }
    kinds = dict.fromkeys(map(Path, (key, "sheet", "roll.csv", "office/board.toml", ballots[0])))
    for kind, commands in commands_by_kind.items():
        for command in commands:
            file = Path(f"export-{len(kinds)}")
            officer.type(*command, str(file))
            assert file.stat().st_mode & 0o777 == 0o600, command
            kinds[file] = kind
    assert Path("roll.csv").stat().st_mode & 0o777 == 0o600

    for kind, [command, *_] in commands_by_kind.items():
        for file, kind_of_file in kinds.items():
            if kind == kind_of_file:
                copy = Path(shutil.copy(file, "copy"))
                copy.chmod(0o644)
                officer.type(*command, "copy")
                assert copy.stat().st_mode & 0o777 == 0o600
            else:
                before = file.read_bytes()
                assert "already exists" in officer.type(*command, str(file), exit_code=6)
                assert file.read_bytes() == before


def test_a_copy_of_the_key_opens_on_another_machine(club, client, officer, monkeypatch):
    Path("words").write_text("acid acorn acre acts afar affix\n")
    secret = ("--yes", "--words-from", str(Path("words").absolute()))
    key = Path(officer.ask("election", "announce", write("chair"), *secret)["key"])
    sheet = ("election", "announce", "office/board.toml", "--sheet", "sheet.html")
    assert "passphrase" not in officer.ask(*sheet)
    assert "already exists" in officer.type(*sheet, exit_code=6)
    scanned = seen_in(Path("sheet.html").read_text())
    set_peers(client, "chair", SealedStage.OPEN)
    for file in seal(client, "chair", list(club[1].values())[:3]):
        assert client.cast_sealed(file).is_cast
    client.close_election("chair")
    backup = str(key.rename("backup.secret").absolute())
    Path("laptop").mkdir()
    monkeypatch.chdir("laptop")
    monkeypatch.setenv("XDG_STATE_HOME", str(Path("state").absolute()))

    def opens(*options, exit_code):
        return officer.type("election", "open", "chair", *options, exit_code=exit_code)

    assert "--key" in opens(*secret, exit_code=6)
    assert "not the backup" in opens(*secret, "--key", secret[-1], exit_code=6)
    assert "--words-from" in opens("--yes", "--key", backup, exit_code=2)
    assert "--never-opened" in opens(*secret, "--key", backup, exit_code=6)
    next(Path("keys").glob("*.secret")).unlink()
    Path("typed").write_text(scanned[:-6])
    assert "line 4 of the backup sheet" in opens("--yes", "--key", "typed", exit_code=6)
    Path("typed").write_text(scanned.lower())
    assert "--never-opened" in opens(*secret, "--key", "typed", exit_code=6)
    assert "checked and published" in opens(*secret, "--never-opened", exit_code=0)


def test_a_changed_file_is_not_announced_as_it_was_and_an_empty_election_ends(client, officer):
    file = write("empty")
    interrupt(SetupFolder, "write_draft", "announce", file, "--yes")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Client, "announce_sealed", lambda *_, **__: None)
        interrupt(Client, "announce_sealed", "announce", file, "--yes")
    Path(file).write_text(Path(file).read_text().replace("Ben", "Bea"))
    assert "thaw" in officer.type("election", "announce", file, "--yes", exit_code=6)
    officer.type("election", "thaw", file, "--yes")
    officer.type("election", "announce", file, "--yes")
    eventually(lambda: client.get_sealed_election("empty").stage == SealedStage.OPEN, "it is open")
    client.close_election("empty")
    assert officer.ask("election", "open", "empty", "--yes")["outcome"] == "DONE"
    announced = officer.ask("election", "announce", write("next"), "--yes", "--sheet=sheet.html")
    assert (announced["election"], len(announced["passphrase"].split())) == ("next", 6)
    officer.type("election", "annul", "next", "--reason", "a test", "--yes")


def test_a_code_beyond_the_limit_of_a_frozen_roll_is_refused_with_that_limit(client, officer):
    file = Path(write("limited"))
    file.write_text(file.read_text().replace('codes = "lasting"', "reissues = 1"))
    officer.type("roll", "add", "Cy Late", "--group=guests", "--codes=letters.csv")
    freeze_roll(client, SetupFolder(file))
    officer.type("election", "announce", str(file), "--yes")
    reissue = ("code", "reissue", "Cy Late", "--codes=letters.csv")
    officer.type(*reissue)
    assert "reached its limit of replaced codes (1)" in officer.type(*reissue, exit_code=3)
    officer.type("election", "annul", "limited", "--reason=Test", "--yes")
