"""`quorate meeting` on a real node, as a secretary types it; and the invitations and minutes."""

import json
import re
import shlex
import shutil
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest

from quorate_cli.main import main
from quorate_client import Client, Profile
from quorate_office.roll.credentials import CodeList
from support.browsers.web_app import web_app
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.pages.scriptless_voter import Visitor
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SITE = "https://vote.example.org"
YES, NO = [[0]], [[1]]
FILE = """\
name = "{name}"
title = "General <meeting>"
description = "In the **old** mill."
groups = ["members"]
starts = 2040-03-14T19:00:00Z
quorum = {{ at_least = 20, counts = "represented" }}
max_proxies = 2

[[questions]]
text = "Approve the accounts?"
method = "motion"
excluded = ["Member 02"]

[[questions]]
text = "Amend the statutes?"
method = "motion"
majority = {{ at_least = "2/3", of = "present" }}
"""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("meeting")
    rows = [f"Member {n:02},members,m{n:02}@example.org" for n in range(1, 41)]
    (folder / "members.csv").write_text("\n".join(("name,group,email", *rows, "Gus,guests,")))
    with LocalCluster(folder / "cluster", nodes=1) as running:
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(running.folder)]) == 0
        yield running


class Secretary:
    """Types commands in a folder with the code list, and casts ballots in members' places."""

    def __init__(self, client, capsys):
        self.client, self._capsys = client, capsys
        self.codes = {}  # those of the meeting that was created last

    def __call__(self, line, exit_code=0):
        code, (out, err) = main(shlex.split(line)), self._capsys.readouterr()
        assert code == exit_code, out + err
        self.notes = err
        return err if exit_code else out

    def json(self, line):
        return json.loads(self(f"{line} --json"))

    def create(self, name, present=0):
        Path("meeting.toml").write_text(FILE.format(name=name))
        self("meeting create meeting.toml")
        self.codes = codes_of(self.client, Path(), name)
        if present:
            self(f"meeting begin {name} --yes")
            self(f"meeting check-in {name} " + " ".join(f"m{n:02}@" for n in range(1, present + 1)))

    def key(self, number):
        return self.client.voter_by_code(code=self.codes[f"Member {number:02}"])

    def cast(self, vote, number, answers, card=0):
        return self.client.cast_vote(vote, answers, by=self.key(number), card=card).outcome.name


@pytest.fixture
def run(cluster, tmp_path, monkeypatch, capsys):
    shutil.copy(cluster.folder.parent / "letters.csv", tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_CLUSTER", str(cluster.folder))
    with Client(cluster.folder) as client:
        yield Secretary(client, capsys)


def words_of(page):
    return " ".join(re.sub("<[^>]*>", " ", page.partition("<body>")[2]).split())


def check_sheet_for_auditors(run, first):
    assert main(["meeting", "minutes", "agm", "--for-auditors", "--output", "minutes.html"]) == 6
    run("meeting minutes agm --for-auditors --output auditors.html")
    sheet = words_of(Path("auditors.html").read_text())
    assert "Present in person 17 Represented by proxy 3 Excluded Member 02" in sheet
    assert "at least two thirds of the votes present or represented" in sheet
    assert f"Result hash {first['result']['digest']}" in sheet
    in_german = run("meeting minutes agm --for-auditors --language de")
    assert "Persönlich anwesend 17" in words_of(in_german)


def test_a_meeting_with_proxies_and_a_late_arrival_ends_in_its_minutes(run):
    run.create("agm", present=17)
    run("meeting proxy agm 'Member 21' --to 'Member 01'")
    card = run.json("meeting proxy agm 'Member 22' --to 'Member 01'")["card"]
    assert "PROXY_LIMIT" in run("meeting proxy agm 'Member 23' --to 'Member 01'", 3)
    assert "2 represented: NOT quorate" in run("meeting proxy agm 'Member 25' --to 'Member 40'")
    assert "3 represented: quorate" in run("meeting proxy agm 'Member 24' --to 'Member 03'")

    assert "0 of 19 ballots" in run("meeting open agm")
    assert run.json("meeting open agm")["outcome"] == "UNCHANGED"
    assert run.cast("agm-1", 1, YES) == run.cast("agm-1", 1, YES, card) == "COUNTED"
    assert run.cast("agm-1", 3, NO) == "COUNTED"
    assert run.cast("agm-1", 2, NO) == "NOT_ENTITLED"
    assert "is open, with 3 of 19" in run("meeting result agm", 3)
    assert "close it first" in run("meeting repeat agm 1", 3)
    assert "1 to 500 are allowed" in run("meeting annul agm 1 --reason ' ' --yes", 2)
    assert "Adopted: 2 yes, 1 no" in run("meeting close agm")
    assert "agm-1: this vote is over" in run("meeting open agm 1", 3)

    assert "16 of 40 members present, 2 represented" in run("meeting check-out agm 'Member 03'")
    assert "17 of 40 members present, 1 represented" in run("meeting check-in agm 'Member 22'")
    assert "Member 22: their proxy for Member 01 has ended" in run.notes
    run("meeting open agm")
    assert run.cast("agm-2", 22, YES) == "COUNTED"
    assert run.json("meeting close agm")["outcomes"][0]["decision"] == "no-quorum"
    states = {each["name"]: each["state"] for each in run.json("meeting attendance agm")["members"]}
    expected = {"03": "left", "21": "represented", "22": "present", "24": "absent"}
    assert {number: states[f"Member {number}"] for number in expected} == expected

    assert run.json("meeting repeat agm 2")["vote"] == "agm-2-repeat"
    run.cast("agm-2-repeat", 1, NO)
    run("meeting annul agm 3 --reason 'Too <few>' --yes")
    run("meeting add agm 'Never asked?'")
    assert "not final" in run("meeting minutes agm")
    run("meeting end agm --yes")
    assert run.json("meeting audit agm") == {
        "meeting": "agm",
        "passed": True,
        "votes": 3,
        "findings": [],
        "deleted": [],
    }

    run("roll add 'Newly Joined' --group members --codes letters.csv")
    run("meeting minutes agm --json --output minutes.html")
    run("meeting minutes agm --output minutes.html")  # minutes replace minutes, in either form
    run("meeting minutes agm --output minutes.html")
    assert Path("minutes.html").stat().st_mode & 0o777 == 0o600
    assert main(["meeting", "minutes", "agm", "--output", "letters.csv"]) == 6
    page, first = Path("minutes.html").read_text(), run.json("meeting minutes agm")["votes"][0]
    assert "<meeting>" not in page
    assert "<few>" not in page
    for text in (
        "In the old mill.",
        "Members 40 Attended in person 18 Only by proxy 2",
        "1. Approve the accounts? Adopted",
        "Yes 2 (",
        "Excluded Member 02 Entitled to vote 19",
        "More than half of yes and no votes were needed, that is 2.",
        "Annulled An election officer gave this reason: Too &lt;few&gt;",
        "3. Never asked? Not put to the vote",
    ):
        assert text in words_of(page)
    assert "hash" not in words_of(page)
    assert re.search(r"Member 22 Member 01 \S+ to \S+ Member 24 Member 03 from", words_of(page))
    assert "not final" not in page
    assert "Versammlungsprotokoll" in words_of(run("meeting minutes agm --language de"))
    check_sheet_for_auditors(run, first)


def test_a_lasting_code_is_told_from_an_absence(run):
    run.create("codes", present=3)
    run("meeting open codes")
    Path("lasting").write_text(CodeList(Path("letters.csv"))["Member 01"].code)
    assert "use the one in its own invitation" in run("vote codes-1 Yes --code-from lasting", 3)
    Path("absent").write_text(run.codes["Member 04"])
    assert "who were present" in run("vote codes-1 Yes --code-from absent", 3)


def test_votes_change_until_they_open_and_the_file_overwrites_nothing_unasked(run):
    run.create("spring", present=3)
    assert run.json("meeting create meeting.toml")["outcome"] == "UNCHANGED"
    run("meeting reword spring 2 'Amend section 4?' --exclude m01@")
    assert "another version of spring-2" in run("meeting create meeting.toml", 6)
    [_, second] = run.json("meeting show spring")["votes"]
    assert (second["title"], len(second["excluded"])) == ("Amend section 4?", 1)
    assert second["questions"][0]["majority"] == {"at_least": "2/3", "of": "present"}
    assert "Amend the statutes?" in run("meeting create meeting.toml --replace")

    assert "--majority" in run("meeting add spring 'Why?' --majority 'at least 3/2'", 2)
    assert "several members" in run("meeting add spring 'Why?' --exclude Member", 6)
    assert "no member of the meeting" in run("meeting check-in spring m04@ Gus", 6)
    assert run.json("meeting show spring")["presence"]["present"]["voters"] == 3
    run("meeting remove spring 1")
    run("meeting open spring")
    assert "has been opened" in run("meeting reword spring 1 'Too late?'", 3)
    assert "MEETING_IN_USE" in run("meeting delete spring --yes", 3)


def test_a_file_with_decomposed_letters_is_saved_once_and_a_misspelled_group_is_noted(run):
    text = FILE.format(name="typo").replace("Amend", "Ame\u0301nd").replace('"members"', '"membrs"')
    Path("typo.toml").write_text(text.replace("excluded", "# excluded"), "utf-8")
    assert "membrs" in run.json("meeting create typo.toml")["warnings"][0]
    assert run.json("meeting create typo.toml")["outcome"] == "UNCHANGED"


def test_candidates_who_miss_the_majority_go_to_a_runoff(run):
    run.create("board", present=20)
    names = "--candidate Ann --candidate Ben --candidate Cyn"
    added = run.json(f"meeting add board 'Who?' {names} --majority 'more than 1/2' --position 1")
    run("meeting open board")
    for number, choice in enumerate((0, 0, 1, 1, 2), 1):
        run.cast(added["vote"], number, [[choice]])
    run("meeting close board")
    assert run.json("meeting runoff board 1")["questions"][0]["choices"] == ["Ann", "Ben"]

    assert re.search(r"PLACE +NO .* 3 +2 +board-1", run("meeting show board"), re.DOTALL)
    minutes = run.json("meeting minutes board --vote-note 1a=Close --vote-note board-1=Late")
    assert [each["note"] for each in minutes["votes"]] == [None, "Close", "Late", None]
    for verb in ("remove", "reword", "open", "repeat", "runoff"):
        assert re.search(r"(?s)board-1.*board-2", run(f"meeting {verb} board 3", 6))
    run("meeting minutes board --vote-note 3=Wrong", 6)
    inserted = run.json("meeting add board 'Only the first rule?' --position 4")
    assert "new numbers" in run.notes
    assert "first rule" in run(f"meeting remove board {inserted['vote']}")
    run("meeting remove board board-1")
    assert "new numbers" in run.notes


def test_invitations_lead_to_the_meeting_and_carry_its_fingerprint(run, cluster):
    run.create("autumn")
    fingerprint = run.json("meeting key autumn")["fingerprint"]
    account = f"--from vote@example.org --url {SITE} --zone UTC --rate 10000"
    with MailServer() as server:
        assert run.json(f"mail invite autumn {account} --smtp {server.url} --yes")["sent"] == 40
        refusal = run(f"mail extension autumn {account} --smtp {server.url} --yes", 6)
        assert "no such mail" in refusal
    [mail] = server.to("m07@example.org")
    link = run(f"meeting link autumn m07@ --url {SITE}").strip()
    assert mail["Subject"] == "Invitation: General <meeting>"
    assert f"Open the meeting:\n{link}\n" in text_of(mail)
    assert parse_qs(urlsplit(link).query)["meeting"] == ["autumn"]
    assert parse_qs(urlsplit(link).fragment) == {
        "name": ["Member 07"],
        "code": [run.codes["Member 07"]],
        "m": [fingerprint.replace("-", "")],
    }
    run(f"letters letters.csv --election autumn --site {SITE} --only 'Member 07'")
    for text in ("begins on Wednesday, 14 March 2040", "In the old mill.", fingerprint):
        assert text in text_of(mail)
        assert text in Path("letters/letters.html").read_text()
    assert link in Path("letters/merge.csv").read_text()
    assert f"{SITE}/small-print?name=autumn#t=" in text_of(mail)
    with web_app(Profile.load(cluster.folder)) as site:
        member = Visitor(site, "", run.codes["Member 07"])
        assert "could find out your vote" not in member.get("/small-print?name=autumn").text
        member.press(member.get("/?meeting=autumn"), "Go to the meeting", member.letter)
        assert "could find out your vote" in member.get("/small-print?name=autumn").text


def test_tellers_keep_their_links_and_must_make_keys_first(run):
    run.create("tellers")
    invite = f"meeting key tellers --teller Tess --teller Tom --url {SITE}"
    tellers = run.json(invite)["tellers"]
    assert [(each["name"], each["has_key"]) for each in tellers] == [
        ("Tess", False),
        ("Tom", False),
    ]
    assert run.json(invite)["tellers"] == tellers
    assert "keys yet: Tess, Tom" in run("meeting key tellers", 6)
    assert not list(Path().glob("keys/*.tellers"))


def test_an_interrupted_invitation_of_tellers_is_finished_by_the_next(run):
    run.create("halfway")
    invite = f"meeting key halfway --teller Tess --url {SITE}"
    [teller] = run.json(invite)["tellers"]
    run.client.put_relay(run.client.get_meeting("halfway").terms.meeting_id, [])
    assert run.json(invite)["tellers"] == [teller]
    assert run.client.get_relay(teller["link"].partition("#")[2]).draft


def test_the_tellers_file_of_an_earlier_release_is_read_and_goes_with_the_meeting(run):
    run.create("earlier")
    meeting_id = run.client.get_meeting("earlier").terms.meeting_id.hex()
    file, token = Path(f"keys/{meeting_id}.tellers"), "t" * 43
    file.parent.mkdir()
    kept = {"site": f"{SITE}/", "election_id": meeting_id, "trustees": {"Tess": {"token": token}}}
    file.write_text(json.dumps(kept))
    [teller] = run.json(f"meeting key earlier --teller Tess --url {SITE}")["tellers"]
    assert teller["link"] == f"{SITE}/trustee/#{token}"
    run("meeting delete earlier --yes")
    assert not file.exists()


def test_another_machine_takes_over_a_secret_vote_with_the_backup(run, monkeypatch):
    run.create("winter", present=20)
    Path("words").write_text(run.json("meeting key winter --backup copy.key")["passphrase"])
    vote = run.json("meeting add winter 'Secret?' --secret")["vote"]
    run(f"meeting open winter {vote}")
    election = run.client.get_sealed_election(vote)
    for number, answers in enumerate((YES, YES, NO), 1):
        run.client.seal_vote(election, answers, Path(f"{number}.ballot"), by=run.key(number))
        assert run.client.cast_sealed(Path(f"{number}.ballot")).is_cast
    Path("other").mkdir()
    monkeypatch.chdir("other")
    assert "restore it from its backup" in run("meeting close winter", 6)
    run("meeting key winter --restore ../copy.key --words-from ../words")
    words = run.json("meeting key winter --sheet sheet.html")["passphrase"]
    Path("words").write_text(words)
    shutil.rmtree("keys")
    run("meeting key winter --restore sheet.html --words-from words")
    assert "Adopted: 2 yes, 1 no" in run("meeting close winter")
    run("meeting end winter --yes")
    assert "PASS" in run("meeting audit winter")
    assert "Secret vote" in run("meeting minutes winter")


def test_checklist_counts_members_as_invited_only_once_their_letters_are_printed(run, cluster):
    Path("post.csv").write_text("name,group,email\nPia,post,pia@example.org\nPer,post,")
    run("roll import post.csv --codes letters.csv")
    Path("post.toml").write_text('name = "post"\ngroups = ["post"]')
    run("meeting create post.toml")
    with MailServer() as server:
        run(f"mail invite post --from vote@example.org --url {SITE} --smtp {server.url} --yes")
    Path("cluster").symlink_to(cluster.folder)
    done = "passed><div><h3>Invite"
    with officer_at_desk(Path.cwd()) as desk:
        assert done not in desk.browser.get("/meeting?name=post").text
        run(f"letters letters.csv --election post --not-mailed --site {SITE} --output post")
        assert done in desk.browser.get("/meeting?name=post").text
