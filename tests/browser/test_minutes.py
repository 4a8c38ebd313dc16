"""The minutes and the audit of a condominium's meeting, in which every way of voting is used."""

import json
import re
import shlex
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, chdir, redirect_stderr, redirect_stdout
from dataclasses import replace
from functools import wraps
from io import BytesIO, TextIOWrapper
from unittest.mock import patch

import pytest

from quorate_cli.main import main
from quorate_client import Client
from quorate_counting.publishing.annulment import AnnulledPart
from quorate_office.meetings import audit, audit_offline, hands, minutes_page
from quorate_office.meetings.door import valid_letter
from quorate_office.meetings.members import MeetingMembers
from quorate_office.meetings.minutes import read_minutes
from quorate_office.publishing import find_publication
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.directory import Directory
from quorate_office.sealed.restored import REASON
from quorate_office.store.database import Store
from quorate_proto.v1.meeting_pb2 import RollCallVote
from quorate_record.offline_votes import Hands, Papers, PaperStack
from support.nodes.cluster import LocalCluster
from support.pages.accessibility import barriers
from support.pages.officer import open_desk
from support.pages.pictures import save_picture
from support.pages.window import DESKTOP, Window
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SHARES = {
    "Ada Abel": "125.50",
    "Ben Bold": "74.50",
    "Cyn Cole": "100.00",
    "Dan Dunn": "50.00",
    "Eva East": "50.00",
    "Fay Ford": "60.00",
    "Gil Gray": "40.00",
    "Hal Hunt": "80.00",
    "Ida Ives": "20.00",
    "Jon Judd": "300.00",
    "Kim Kerr": "100.00",
}
NAMES = list(SHARES)
PRESENT, GUEST = NAMES[:9], "Gus Lawyer"
MOTIONS = (
    ("Approve the accounts for 2039?", ""),
    ("Discharge the manager?", 'excluded = ["Ada Abel"]'),
    (
        "Adopt the budget for 2040?",
        'description = "It has 48,000 euros, and saves 9,000."',
    ),
    ("Install a lift?", 'majority = { at_least = "2/3", by = "both" }'),
    ("Renew the roof?", "roll_call = true"),
    ("Paint the staircase?", ""),
    ("Allow bicycles in the yard?", ""),
)
FILE = """\
name = "agm"
title = "Owners' meeting 2040"
description = "In the common room, 12 Mill Lane."
groups = ["owners"]
codes = "election"
quorum = { more_than = "1/2", by = "weight", counts = "represented" }
max_proxies = 2
paper = true
weighted = true
""" + "".join(f'[[questions]]\ntext = "{a}"\nmethod = "motion"\n{b}\n' for a, b in MOTIONS)
FILE += '[[questions]]\ntext = "Who shall chair the board?"\nchoices = ["Ben Bold", "Cyn Cole"]\n'


def in_thread(function):
    """Playwright keeps an event loop in the main thread, where `Client` cannot be used."""

    @wraps(function)
    def run(*arguments, **keywords):
        with ThreadPoolExecutor(1) as pool:
            return pool.submit(function, *arguments, **keywords).result()

    return run


class Owners:
    """Jon's proxy is held by a guest, and Kim's by Ben."""

    def __init__(self, folder, client):
        self.folder, self.client = folder, client

    @in_thread
    def run(self, line, status=0):
        out = TextIOWrapper(BytesIO(), encoding="utf-8", write_through=True)
        no_handlers = patch("signal.signal")  # only the main thread can set them
        with chdir(self.folder), redirect_stdout(out), redirect_stderr(out), no_handlers:
            code = main([*shlex.split(line), "--cluster", "cluster"])
        text = out.buffer.getvalue().decode()
        assert code == status, text
        return text

    @in_thread
    def meet(self):
        lines = (f"{name},owners,{share}\n" for name, share in SHARES.items())
        (self.folder / "owners.csv").write_text("name,group,weight\n" + "".join(lines))
        (self.folder / "agm.toml").write_text(FILE)
        self.run("roll import owners.csv --codes letters.csv --weight-unit 0.01")
        self.run("meeting create agm.toml")
        self.run("meeting begin agm")
        self.run(f"meeting proxy agm Jon --to '{GUEST}' --guest")
        self.run("meeting proxy agm Kim --to 'Ben Bold'")
        self.run(f"meeting check-in agm {shlex.join([*PRESENT, GUEST])}")
        self.letters = CodeList(self.folder / "letters.csv")
        directory, meeting = Directory(self.client, self.letters), self.client.get_meeting("agm")
        members = MeetingMembers(directory, meeting.terms, guests=True)
        self.people = {name: members.find(name) for name in (*NAMES, GUEST)}
        codes = {it: valid_letter(directory, meeting, self.people[it]).code for it in self.people}
        self.keys = {name: self.client.voter_by_code(code=code) for name, code in codes.items()}
        self.vote(1, "00000001200")
        self.vote(2, "-0000011200")
        self.vote(3, "000000-pp00", [Papers(b"[[1]]", weight=8000)])
        self.vote(4, "00011111100")
        roll_call = Papers(b"[0]", weight=2000, member=self.people["Ida Ives"].number)
        self.vote(5, "0000112-p01", [roll_call])
        self.run("meeting hands agm 6 --for 700.50 --against 100 --abstain 0 --yes")
        self.run("meeting open agm 7")
        self.cast("agm-7", "00---------")
        shown = Hands(weights=(10000, 50000, 0, 0))
        hands.enter_hands(self.client, self.folder, "agm", "7", shown, accepts=lambda _: True)
        self.vote(8, "00001111101")

    def cast(self, vote, choices):
        """`choices` has a character for each owner: a choice, "p" for paper, or "-"."""
        cards = {each.member: each.card for each in self.client.get_entitled("agm", vote).proxies}
        for name, choice in zip(NAMES, choices, strict=True):
            number, holder = self.people[name].number, {"Jon Judd": GUEST, "Kim Kerr": "Ben Bold"}
            by, card = self.keys[holder.get(name, name)], cards.get(number, 0)
            if choice == "p":
                assert self.client.mark_paper(vote, card or number)
            elif choice != "-":
                assert self.client.cast_vote(vote, [[int(choice)]], by=by, card=card)

    def vote(self, number, choices, papers=()):
        name = f"agm-{number}"
        self.run(f"meeting open agm {name} --yes")
        self.cast(name, choices)
        assert self.client.close_election(name)
        if papers:
            self.awaited = self.run(f"election show {name}") + self.run("election list")
            assert self.client.count_papers(name, PaperStack(tuple(papers), bytes(16)), before=0)
            assert self.client.finish_paper(name, marks=choices.count("p"), papers=len(papers))
        self.client.wait_results(name)

    def minutes(self, options=""):
        return words_of(self.run(f"meeting minutes agm {options}"))


def words_of(page):
    text = re.sub("</?(bdi|strong)[^>]*>", "", page.partition("<body>")[2])
    return " ".join(re.sub("<[^>]*>", " ", text).replace("&#39;", "'").split())


@pytest.fixture(scope="module")
def owners(tmp_path_factory):
    folder = tmp_path_factory.mktemp("owners")
    with ExitStack() as started:
        stack = ExitStack()
        started.callback(in_thread(stack.close))
        in_thread(stack.enter_context)(LocalCluster(folder / "cluster", nodes=1))
        client = in_thread(Client)(folder / "cluster")
        owners = Owners(folder, stack.enter_context(client))
        owners.meet()
        owners.run("meeting end agm --yes")
        owners.run(
            "meeting minutes agm --chair 'Ada Abel' --secretary 'Max Manager' --teller 'Tim Tell' "
            "--teller 'Tia Tell' --note 'The meeting was duly called on 1 March.' "
            "--vote-note '4=Mr Dunn asks to record that he finds the <lift> too dear.'"
        )
        yield owners


def test_the_minutes_say_who_ran_the_meeting_and_how_each_vote_was_taken(owners):
    minutes = owners.minutes()
    for words in (
        "Chair of the meeting Ada Abel Taker of the minutes Max Manager Tellers Tim Tell, Tia Tell",
        "Members 11 (1,000 shares) Attended in person 9 Only by proxy 2 Guests with a proxy Gus",
        "The meeting was duly called on 1 March.",
        "The chair's note: Mr Dunn asks to record that he finds the &lt;lift&gt; too dear.",
        "Adopted. Votes by shares: Yes 900 (91.8%), No 80 (8.2%)",
        "Rejected The majority by heads was missed.",
        "Rejected. Votes by shares: Yes 700 (70.0%), No 300 (30.0%)",
        "Votes by heads: Yes 5 (45.5%), No 6 (54.5%)",
        "Item 5: 1 ballot was on paper.",
        "Papers that the tellers report as missing: 1.",
        (
            "Yes: Ada Abel (125.50 shares), Ben Bold (74.50 shares), Cyn Cole (100 shares), "
            "Dan Dunn (50 shares), Jon Judd (300 shares, represented by Gus Lawyer) "
            "No: Eva East (50 shares), Fay Ford (60 shares), "
            "Kim Kerr (100 shares, represented by Ben Bold) Abstain: Gil Gray (40 shares) "
            "Spoilt: Ida Ives (20 shares, on paper) Did not vote: Hal Hunt (80 shares)"
        ),
        "7. Allow bicycles in the yard? Annulled",
        "It replaces vote 7, which was annulled.",
        "Jon Judd 300 Gus Lawyer (guest, no member)",
    ):
        assert words in minutes
    by_hands = minutes.partition("The votes")[2].partition("6. Paint")[2].partition("7. Allow")[0]
    assert "Show of hands at" in by_hands
    assert "Ballots cast" not in by_hands
    assert "afterwards" not in minutes
    assert "Corrections" not in minutes
    assert "700,50" in owners.minutes("--language de")
    assert "closed, awaits paper ballots" in owners.awaited
    assert re.search(r"agm-5 +closed .* awaits paper", owners.awaited)


@in_thread
def test_the_minutes_say_when_hands_were_entered_afterwards(owners):
    found = read_minutes(owners.client, owners.folder, owners.letters, "agm")
    late = replace(found.votes[5].vote, hands_us=found.votes[5].vote.opened_us + 3600 * 10**6)
    votes = [*found.votes[:5], found.votes[5]._replace(vote=late)]
    assert b"were entered afterwards: " in minutes_page.write_minutes(found._replace(votes=votes))


@in_thread
def test_the_minutes_translate_why_a_restore_annulled_a_vote(owners):
    found = read_minutes(owners.client, owners.folder, owners.letters, "agm")
    votes = [found.votes[0]._replace(publication=None, annulment=AnnulledPart("", REASON))]
    assert b"une panne" in minutes_page.write_minutes(found._replace(votes=votes), language="fr")


def test_programs_get_the_names_and_notes_with_whole_weights(owners):
    document = json.loads(owners.run("meeting minutes agm --json"))
    assert (document["chair"], len(document["members"])) == ("Ada Abel", 11)
    assert [each["display_name"] for each in document["guests"]] == [GUEST]
    assert "too dear" in document["votes"][3]["note"]
    assert [each["answers"] for each in document["votes"][4]["roll_call_votes"][6:9]] == [
        [[2]],
        None,
        [0],
    ]
    assert document["votes"][0]["result"]["counts"][0]["count"] == 90_000


@pytest.mark.parametrize(
    ("options", "status", "words"),
    first_in_gate(
        [
            ("--vote-note Amended", 2, "write the vote and its note"),
            ("--vote-note 77=Amended", 6, "no vote '77'"),
            (f"--secretary Else --chair {'x' * 201}", 6, "shorten it to 200"),
            ("--chair 'Ada\u202e'", 6, "invisible"),
        ]
    ),
)
def test_a_refused_note_changes_nothing(owners, options, status, words):
    assert words in owners.run(f"meeting minutes agm {options}", status)
    assert "Max Manager" in owners.minutes()


@pytest.mark.parametrize("language", first_in_gate(["en", "de"]))
def test_nine_votes_take_two_pages_and_an_annex(owners, chromium, pictures, language):
    if shutil.which("pdftotext") is None:
        pytest.skip("needs pdftotext: Debian's package poppler-utils")
    window = Window(chromium, "")
    window.page.set_content(owners.run(f"meeting minutes agm --language {language}"))
    save_picture(window.page, f"phone/minutes {language}")
    assert window.page.evaluate("document.documentElement.scrollWidth <= innerWidth")
    printed = pictures / f"minutes {language}.pdf"
    window.page.pdf(path=printed, format="A4")
    annex = window.page.inner_text("#annex")
    window.context.close()
    pages = subprocess.check_output(["pdftotext", printed, "-"], text=True).split("\f")[:-1]
    assert [each.startswith(annex) for each in pages].index(True) == 2
    assert len(pages) <= 4


@in_thread
def test_the_audit_passes_and_finds_what_differs_from_the_signed_log(owners):
    client = owners.client
    assert "PASS: votes checked in agm: 9" in owners.run("meeting audit agm")
    meeting, log = client.get_meeting("agm"), client.read_audit_log().actions

    def problems(name, what="", changed=None, **shown):
        rows = [
            replace(row, object={**row.object, **changed}) if row.what == what else row
            for row in log
        ]
        vote, entitled = replace(meeting.vote(name), **shown), client.get_entitled("agm", name)
        return " ".join(audit_offline.offline_problems(client, meeting, vote, entitled, rows))

    assert "other totals" in problems("agm-6", "meeting-hands", {"hands": {"weights": [1] * 4}})
    assert "add up to" in problems("agm-6", "meeting-hands", {"hands": {"weights": [10**6]}})
    assert "another time" in problems("agm-6", "meeting-hands", {"held": 5})
    assert "disagree" in problems("agm-6", hands_us=0)
    assert "was not entitled" in problems("agm-3", "paper", {"number": 5})
    assert "officers have signed 2" in problems("agm-3", paper_marks=3)
    assert "3 papers for 2 marks" in problems("agm-3", paper_ballots=3)
    assert "when finishing" in problems("agm-3", "paper-done", {"papers": 2})

    entitled, result = client.get_entitled("agm", "agm-5"), find_publication(client, "agm-5")
    first, *rest = (each for each in client.list_roll_call("agm-5") if not each.on_paper)
    for votes, words in (
        ([first, first, *rest], "twice"),
        ([first, *rest], "do not add up"),
        ([RollCallVote(member=first.member, vote=b"[[9]]", on_paper=True)], "on paper"),
    ):
        assert words in " ".join(audit_offline.roll_call_problems(result, entitled, [], votes))
    guest, member = entitled.guests[0], entitled.present[0]
    swapped = {guest: ("member", 1), member: ("guest", 1)}
    found = " ".join(audit.person_problems(meeting.terms, entitled, swapped))
    assert f"{guest} holds a proxy as a guest" in found
    assert f"{member} is present or represented as a member" in found


def test_the_form_saves_only_what_this_officer_changed(owners, chromium):
    with open_desk(owners.folder) as link:
        desk = Window(chromium, link.partition("/#")[0], viewport=DESKTOP)
        desk.page.goto(link)
        desk.page.wait_for_selector(".sidebar")
        page = desk.open("/meeting/minutes?name=agm")
        assert barriers(page, "desktop/minutes") == []
        desk.press("text=Enter the officers' names and notes")
        assert barriers(page, "desktop/minutes notes") == []
        owners.run("meeting minutes agm --vote-note '1=From another desk.'")
        page.fill("#note-agm-2", "First line.\nSecond line.")
        page.fill("#tellers", "Tim\u200bTell")
        desk.press("text=Save and show the minutes")
        assert "invisible character" in page.inner_text("#flaw-tellers")
        page.fill("#tellers", "")
        desk.press("text=Save and show the minutes")
        text = page.inner_text("main")
        assert "First line.\nSecond line." in text
        assert "From another desk." in text
        assert "Tim" not in text
        page.emulate_media(media="print")
        assert "Save as a file" not in page.inner_text("body")
        page.emulate_media(media="screen")
        page = desk.open("/meeting/minutes?name=agm&language=en")
        assert page.get_attribute("text=Save as a file", "href").endswith("&language=en")
        assert "Ended early" not in desk.open("/election?name=agm-1").inner_text("main")
        assert desk.complaints == []
        desk.context.close()


@in_thread
def test_minutes_show_an_erased_member_by_number_and_lose_their_notes_on_deletion(owners):
    for name in ("Gil Gray", owners.people[GUEST].login_id):
        owners.run(f"roll erase '{name}' --yes")
    minutes, gil = owners.minutes(), owners.people["Gil Gray"].number
    assert f"Abstain: {gil} " in minutes
    assert "Attended in person 9" in minutes
    assert "Gil" not in minutes
    assert "Gus" not in minutes
    for vote in owners.client.get_meeting("agm").votes:
        owners.client.delete_election(vote.name)
    minutes = owners.minutes()
    assert "The names were deleted with the ballots." in minutes
    assert "Mr Dunn" not in minutes
    assert not Store(owners.folder).query("SELECT * FROM meeting_notes")
    assert "notes were deleted" in owners.run("meeting minutes agm --chair Ada", 6)
