"""A foundation's election on real nodes: two trustees only click, and one uses the command line.

It is for members only, and the officer makes each kind of correction.
"""

import csv
import json
import shutil
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_client import Client, Profile, SealedStage
from quorate_office.relay.officer import TrusteeRelay
from quorate_proto.signing.encoding import from_base64, to_base64
from quorate_record.crypto.trustee_keys import derive_keys
from support import second_reader
from support.browsers.booth import WITHOUT_CURVES
from support.browsers.tweetnacl import needs_library
from support.browsers.web_app import web_app
from support.nodes.cluster import LocalCluster, eventually
from support.pages.trustee import BrowserTrustee, seed_in
from support.processes import programs

pytestmark = [pytest.mark.cluster, pytest.mark.long]

ELECTION = """\
name = "Board"
groups = ["members"]
trustees = ["Ada", "Bea", "Cyn"]
close_by_hand = true
codes = "election"
audience = "members"
latecomers = 1
auditors = [{{ name = "Aude", key = "{auditor}" }}]
min_class = 1
min_cast = 1
wait_board = 0
wait_last = 0
complaints = 0
ends = {ends}

[[questions]]
id = "chair"
text = "Who shall chair the foundation?"
choices = ["Ann Archer", "Ben Bold"]
"""
VOTES = {"ann": "Ann Archer", "bob": "Ben Bold", "cat": "Ben Bold", "dan": "Ben Bold"}
NOTICE = "Ben Bold is spelt Ben Boldt."
CORRECTIONS = "voters added 1, codes replaced 1, ballots disputed 1"


def entries():
    return csv.DictReader(Path("board.csv").read_text("utf-8-sig").splitlines())


class Foundation:
    """The officer, and Cyn at the command line. Both work in the current folder."""

    def __init__(self, cluster_folder, site):
        self._cluster_folder = cluster_folder
        ends = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
        self.type("key", "new", "aude.pem")
        auditor = Path("aude.pem.pub").read_text().splitlines()[1]
        Path("board.toml").write_text(ELECTION.format(ends=ends.isoformat(), auditor=auditor))
        Path("members.csv").write_text("name,group\n" + "ann,members\nbob,members\ncat,members\n")
        Path("public").mkdir()
        for name in ("cluster.toml", "ca.pem"):
            shutil.copy(cluster_folder / name, "public")
        self.type("roll", "import", "members.csv", "--codes", "letters.csv")
        self.relay = TrusteeRelay(Path("board.toml").absolute())
        self.call(self.relay.invite, site, dict.fromkeys(("Ada", "Bea", "Cyn"), ""))
        self.links = self.relay.links()

    def type(self, *words):
        done = programs.run("quorate", *words)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def call(self, function, *arguments):
        def with_client():
            with Client(self._cluster_folder) as client:
                return function(client, *arguments)

        with ThreadPoolExecutor(1) as pool:  # the browser's library has this thread's event loop
            return pool.submit(with_client).result()

    def officer(self, command, *words):
        return self.type("election", command, "board.toml", *words, "--yes")

    def cyn_makes_a_key(self):
        Path("link").write_text(self.links["Cyn"])
        made = self.type("trustee", "next", "--link-from", "link", "--json")
        Path("words").write_text(json.loads(made)["words"])

    def cyn(self):
        done = programs.run("quorate", "trustee", "next", "--words-from", "words", "--yes")
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stderr + done.stdout

    def reaches(self, stage):
        eventually(
            lambda: self.call(Client.get_sealed_election, "Board").stage == stage, stage.name
        )

    def vote_and_close(self):
        self.reaches(SealedStage.OPEN)
        self.type("election", "admit", "Board", "dan", "--new", "--group", "members", "--yes")
        self.type("election", "replace-code", "Board", "bob")
        self.type("election", "notice", "Board", NOTICE, "--yes")
        self.type("election", "codes", "Board", "--output", "board.csv")
        for row in entries():
            Path("code").write_text(row["code"])
            Path("answers.json").write_text(json.dumps({"chair": VOTES[row["name"]]}))
            voter = ("--as", row["name"], "--code-from", "code", "--answers", "answers.json")
            ballot = (
                "--ballot",
                f"{row['name']}.ballot",
                "--fingerprint",
                self.relay.fingerprint(),
            )
            self.type("vote", "Board", *voter, *ballot)
        self.type("election", "dispute", "Board", "cat", "--yes")
        e = self.relay.setup.definition().e
        self.call(Client.submit_action_once, "close-early", {"election": to_base64(e)})
        self.reaches(SealedStage.OPENING)


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with LocalCluster(tmp_path / "cluster", nodes=1) as running:
        monkeypatch.setenv("QUORATE_CLUSTER", str(running.folder))
        yield running


@pytest.fixture
def club(cluster):
    with web_app(Profile.load(cluster.folder)) as site:
        yield Foundation(cluster.folder, site)


def from_disk(browser, link, saved):
    """Return a trustee who has saved the page, and uses only that file."""
    trustee = BrowserTrustee(browser, link)
    trustee.visit("Make your key")
    trustee.page.get_by_text("Can I trust this page?").click()
    with trustee.page.expect_download() as download:
        trustee.page.get_by_role("link", name="Save this page").click()
    download.value.save_as(saved)
    trustee.link = f"{saved.as_uri()}#{link}"
    return trustee


def set_up(club, ada, bea):
    backups = [ada.make_key(), bea.make_key()]
    club.cyn_makes_a_key()
    club.officer("freeze")
    for trustee in (ada, bea):
        trustee.visit("Accept the election")
        assert trustee.code() == club.relay.fingerprint()
        trustee.press("I accept", "You have accepted")
    club.cyn()
    for trustee in (ada, bea):
        trustee.visit("All trustees have accepted")
        trustee.press("Check and confirm", "Everything is in order")
    club.call(club.relay.advance)
    club.cyn()
    club.officer("announce")
    return backups


def audit_as_outsider(club):
    fetch = ("record", "fetch", "Board", "--cluster", "public", "-o")
    refused = programs.run("quorate", *fetch, "none.qrecord")
    assert (bool(refused.returncode), "members only" in refused.stderr) == (True, True)
    club.type(*fetch, "cyn.qrecord", "--key", "cyn.secret", "--words-from", "words")
    club.type(*fetch, "board.qrecord", "--key", "aude.pem")
    record = Path("board.qrecord").read_bytes()
    assert (second_reader.wrong(record), Path("cyn.qrecord").read_bytes()) == ("", record)
    numbers = {row["name"]: row["number"] for row in entries()}
    for name in ("bob", "dan"):  # one has a new code, and the other came late
        given = ("--number", numbers[name], "--cluster", "public")
        assert VOTES[name] in club.type("verify", f"{name}.ballot", *given)
    club.type("election", "electorate", "Board", "--output", "people.csv")
    given = ("--fingerprint", club.relay.fingerprint(), "--roll", "people.csv", "--json")
    report = json.loads(club.type("audit", "board.qrecord", *given))
    counts = {"added": 1, "rekeyed": 1, "disputed": 1, "disputed_weight": 1}
    assert report["corrections"] == counts | {"notices": [NOTICE]}
    assert "Ann Archer 1, Ben Bold 3" in report["results"][0]
    assert {each["what"]: each["count"] for each in report["checks"]}["people"] == len(VOTES)


@needs_library
def test_the_record_passes_the_audit_although_a_key_is_lost(chromium, cluster, club, tmp_path):
    ada = from_disk(chromium, club.links["Ada"], tmp_path / "saved.html")
    ada.context.add_init_script(WITHOUT_CURVES)
    ada.context.add_init_script("delete URL.canParse")
    club.type("page", "trustee", "--save", "published.html")
    assert Path("saved.html").read_bytes() == Path("published.html").read_bytes()
    bea = BrowserTrustee(chromium, club.links["Bea"])
    backups = set_up(club, ada, bea)
    club.vote_and_close()

    club.type("record", "witness", "Board", "--key", "aude.pem", "--cluster", "public")
    ada.visit("It is your turn")
    ada.reads(CORRECTIONS)
    ada.press("Open the ballots", "You have opened your lock")
    bea.context.close()
    bea = BrowserTrustee(chromium, bea.link)
    bea.visit("Your key is not in this browser")
    bea.page.get_by_text("I have lost the backup too").click()
    bea.press("Report my key as lost", "You have reported")
    ada.visit("A key is reported lost")
    ada.press("Offer to stand in for Bea", "Ada has offered")
    club.officer("trustees", "--declare-lost", "Bea")
    club.cyn()
    ada.visit("Open the ballots for Bea")
    ada.press("Open the ballots", "You have opened your lock")
    shown = club.cyn()
    assert shown.index(CORRECTIONS) < shown.index("opened: 4 ballots")

    club.reaches(SealedStage.COUNTED)
    club.type("election", "publish", "Board")
    club.reaches(SealedStage.PROVISIONAL)
    club.type("election", "confirm", "Board", "--yes")
    ada.visit("The result is final")
    ada.press("Delete my key", "Your key is deleted")
    assert (ada.clicks, ada.errors) == (9, [])
    audit_as_outsider(club)

    on_nodes = b"".join(each.read_bytes() for each in cluster.folder.rglob("*") if each.is_file())
    for backup, password in backups:
        seed = seed_in(backup, password.replace("-", ""))
        keys = derive_keys(seed, from_base64(json.loads(backup)["election"]))
        for secret in (seed, keys.opening.private_bytes_raw(), keys.deposit.private_bytes_raw()):
            assert secret not in on_nodes
            assert to_base64(secret).encode() not in on_nodes
