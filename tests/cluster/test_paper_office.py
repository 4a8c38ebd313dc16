"""Paper ballots as officers handle them: by command, at the desk, and with two desks."""

import json
import re
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate_cli.main import main
from quorate_client import Client, LocalError, Papers, Unknown
from quorate_office import sharing
from quorate_office.mail import Kind, Mailer, Request
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import Poll, counting, marking, notices
from quorate_office.refusal import Refused
from quorate_office.results.tellers import tellers_of
from quorate_record.offline_votes import SALT_BYTES, PaperStack
from support.browsers.qr_codes import seen_in
from support.clubs import paper_club as club
from support.clubs.electorates import HELD, codes_of
from support.clubs.paper_club import ADA, BEN, CYN, DEE, ELI, FAY, GUS, HERE
from support.clubs.single_mail import follow_up_paper
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk
from support.samples.paper_polls import read_sheet
from support.samples.workbooks import xlsx
from support.services.mail_server import MailServer, text_of

pytestmark = [pytest.mark.cluster, pytest.mark.long]

TELLERS = ("--teller", "Tia", "--teller", "Tom")
YES, NO = b"[[0]]", b"[[1]]"


@pytest.fixture(scope="module")
def server():
    with MailServer() as running:
        yield running


@pytest.fixture(scope="module")
def folder(tmp_path_factory, server):
    folder = tmp_path_factory.mktemp("paper")
    with LocalCluster(folder / "cluster", nodes=1), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        club.import_club()
        account = MailAccount(server.url, sender="vote@example.org")
        Organisation("Club", site="https://vote.example.org", mail=account).save(folder)
        yield folder


@pytest.fixture
def client(folder, monkeypatch):
    monkeypatch.chdir(folder)
    monkeypatch.setenv("XDG_STATE_HOME", str(folder / "state"))
    with Client(folder / "cluster") as connected:
        yield connected


@pytest.fixture
def officer(capsys, client):  # noqa: ARG001 - it changes the folder
    return Desk(capsys)


def counts(client, name):
    result = club.result_of(client, name)
    return {each["id"]: each.get("counts") for each in result["questions"]}, result["paper"]


def subjects(server, address):
    return [mail["Subject"] for mail in server.to(address)]


def test_a_script_marks_members_and_enters_totals_of_each_weight(client, officer, server, capsys):
    club.announce(client, "roof", kind="sealed = false\nweighted = true")
    assert club.vote_online(client, "roof", BEN, [[1]])
    mark = ("paper", "mark", "roof")
    assert "has no 'Nobody'" in officer.type(*mark, ADA, "Nobody", exit_code=3)
    assert not officer.ask("paper", "marks", "roof")["marks"]
    for _ in range(2):  # a repeated request gets the same answer
        assert "hand out or accept one" in officer.type(*mark, ADA, "--request-id", "ab" * 16)
    assert main([*mark, ADA, BEN, DEE, "fay@example.org", "--json"]) == 3
    answers = [each["outcome"] for each in json.loads(capsys.readouterr().out)["members"]]
    assert answers == ["ALREADY_MARKED", "HAS_CAST", "DONE", "DONE"]
    assert not club.vote_online(client, "roof", ADA, [[1]])
    assert subjects(server, "ada@example.org") == [f"{ADA} votes on paper: roof"]
    assert "the tellers can tell how you voted" in " ".join(
        text_of(server.to("ada@example.org")[0]).split()
    )
    reminder = Mailer(HERE).plan(client, Request("roof", Kind.REMINDER))
    assert {each.voter for each in reminder.pending} == {CYN, ELI}
    assert Mailer(HERE).summary(client, Request("roof", Kind.REMINDER)).to_send == 2

    enter = ("paper", "enter", "roof", *TELLERS, "--total", "No=1@5")
    assert "still open" in officer.type(*enter, "--yes", exit_code=3)
    assert "waits for paper ballots" in officer.type("election", "close", "roof", "--yes")
    assert "paper" in officer.type("mail", "results", "roof", "--yes", exit_code=3)
    for _ in range(2):
        follow_up_paper(client, HERE, lambda: Mailer(HERE))
    [mail] = server.to("vote@example.org")
    assert "Mark the last envelopes" in text_of(mail)

    assert "3 papers of 2 for 2" in officer.type(*enter, "--total", "yes=3@2", "--yes", exit_code=3)
    assert "are 2, 5" in officer.type(*enter, "--total", "yes=2", "--yes", exit_code=2)
    assert "--missing 1" in officer.type(*enter, "--total", "yes=1@2", "--yes", exit_code=3)
    enter += ("--total", "yes=1@2", "--total", "spoilt=1@2")
    assert "marks: 3, papers: 3" in officer.type(*enter, exit_code=2)  # a summary, and no --yes
    assert client.get_election("roof", as_officer=True).paper.ballots == 0
    assert officer.ask(*enter, "--yes")["outcome"] == "DONE"
    assert officer.ask("paper", "finish", "roof")["outcome"] == "UNCHANGED"
    officer.type(*enter, "--yes", exit_code=3)
    assert counts(client, "roof") == (
        {"roof": [2, 7, 0]},
        {"ballots": 3, "late_marks": 0, "marks": 3},
    )
    assert tellers_of(HERE, client.get_election("roof")) == ("Tia", "Tom")


@pytest.mark.extended
def test_tellers_type_a_secret_ballot_at_the_desk(client, officer, folder):  # noqa: PLR0915
    club.announce(client, "post", club.EVERY_KIND, f"{HELD}\nweighted = false")
    assert club.vote_online(client, "post", BEN, [[0], [[0]], [5, 0], [2, 0]])
    with officer_at_desk(folder) as her:
        her.open("/election?name=post")
        assert "2 members" in her.follow("Print ballot papers")
        ballot = her.browser.get("/paper/ballots?name=post").text
        assert ballot.count("<article>") == 1
        assert "up to 2 boxes" in ballot
        slips = her.browser.get("/paper/slips?name=post&who=no-mail").text
        dee, _ = map(seen_in, re.findall("<svg.*?</svg>", slips, re.DOTALL))
        assert DEE in slips
        assert dee.startswith("quorate-slip:")

        her.follow("Mark members")
        assert f"accept the envelope, or hand out one paper {DEE}" in her.press(
            "Search", {"q": dee}, times=2
        )
        assert "accept the envelope" not in her.open(her.url)  # a reload allows no second paper
        assert "already marked" in her.press("Search", {"q": dee})
        assert "none of these voters" in her.press("Search", {"q": "quorate-slip:00000000:1"})
        link = f"https://vote.example.org/#code={codes_of(client, HERE, 'post')[BEN]}"
        assert f"has voted online {BEN}" in her.press("Search", {"q": link})
        for text in ("mueller", "clay"):
            her.press("Search", {"q": text})
            assert "Marked: accept" in her.press("Mark for paper")
        assert ADA in her.browser.get("/paper/marks?name=post").text
        assert "Online voting is not over" in her.follow("Count the papers")

        assert "Only 1 voted online" in her.open("/election?name=post")
        assert "waits for the paper ballots until" in her.end_voting()
        assert "Waiting for paper ballots" in her.open("/")
        assert "waits for paper" in officer.type("election", "open", "post", "--yes", exit_code=3)
        her.open("/paper/count?name=post")

        def add(*answers, times=1):
            typed = {f"answer{at}": text for at, text in enumerate(answers)}
            return her.press("Add this paper", typed, times=times)

        refused = add("1 2 3", "1 3 -", "5", "")
        for words in ("1 to 2 choices", "skips a number", "Type 2 entries", "Type the answer"):
            assert words in refused
        assert "Paper 2 of 3" in add("3", "1 - -", "0 0", "1 1", times=2)
        assert "Paper 1 of 3" in her.press("Remove")
        add("2 3", "2 - 1", "1 4", "3 -")
    with officer_at_desk(folder) as her:  # a restart loses nothing
        assert "1. Flo, 2. Dan" in her.open("/paper/count?name=post")
        add("/", "- 2 1", "-", "/")
        assert "Only 1 voted online" in her.follow("Check the summary")
        signed = {"teller1": "Tia", "teller2": "tia", "sure": "yes"}
        assert "Marks without a paper: 1" in her.press("Confirm and finish", signed)
        signed["missing"] = "yes"
        assert "two different tellers" in her.press("Confirm and finish", signed)
        her.press("Confirm and finish", signed | {"teller2": "Tom"}, times=2)
        assert "/election" in her.url
    # Another process reads: closing these files here would drop this one's locks on the store.
    search = ["grep", "--quiet", '"vote"', *folder.glob("office.sqlite*")]
    assert subprocess.run(search, check=False).returncode == 1
    officer.type("election", "open", "post", "--yes")
    found, paper = counts(client, "post")
    assert (found["board"], found["trip"]) == ([1, 1, 1], [6, 4])
    assert paper == {"ballots": 2, "late_marks": 0, "marks": 3}
    officer.type("record", "fetch", "post", "--output", "post.qrecord")
    fingerprint = client.get_sealed_election("post").fingerprint
    assert "paper ballots 2" in officer.type("audit", "post.qrecord", "--fingerprint", fingerprint)


def test_a_sheet_has_names_numbers_or_a_column_for_each_choice(client):
    club.announce(client, "sheet", club.EVERY_KIND)
    poll = club.mark_and_close(client, "sheet", ADA, BEN)

    def read(text):
        return [it[:2] for it in read_sheet(poll, text.encode(), "a.csv").papers]

    wanted = [(b"[[0,2],[[2],[0]],[5,-1],[2,0]]", 1), (b"[0,[],[],[]]", 1)]
    assert read("board,chair,trip,cook\n1 3,2 - 1,5 -,3 1\n/,,-,blank\n") == wanted
    assert read('Board,Chair,Trip,Cook\n"cy; Ann",Flo > Dan,5 -,3 1\nspoilt,,,\n') == wanted
    header = ["No.", "Ann", "Bo", "Cy", "chair: Dan", "Eve", "Flo", "Lake", "Hills", "Hal", "Ida"]
    rows = [["Papers"], header, [1, "x", "", 1, 2, "", 1, 5, "", "good", "Poor"], [2, "spoilt"]]
    assert [it[:2] for it in read_sheet(poll, xlsx({"a": rows}), "a.xlsx").papers] == wanted
    for text, problem in {
        "board,chair,trip\n1,,\n": "line 1: cook needs",
        "board,chair,trip,cook,name\n1,,,,Ada\n": "must have no names",
        "board,chair,trip,cook\nAnne,,,\n": "line 2: board: it names something",
        "board,chair,trip,cook\n2.1,,,\n": "decimal",
        "board,chair,trip,cook\n1,,,,2\n": "more cells",
        "x,y\n1,2\n": "no header",
    }.items():
        with pytest.raises(LocalError, match=problem):
            read(text)


def test_a_roll_call_takes_a_represented_members_paper_by_name(client, officer):
    Path("agm.toml").write_text(
        'name = "agm"\ntitle = "AGM"\ngroups = ["members"]\npaper = true\nweighted = true\n'
        "max_proxies = 1\n"
        '[[questions]]\nid = "roof"\ntext = "Renew the roof?"\nmethod = "motion"\nroll_call = true'
    )
    officer.type("meeting", "create", "agm.toml")
    [vote] = (each.name for each in client.get_meeting("agm").votes)
    assert "has not opened" in officer.type("paper", "mark", vote, ADA, exit_code=3)
    officer.type("meeting", "begin", "agm")
    officer.type("meeting", "check-in", "agm", ADA)
    officer.type("meeting", "proxy", "agm", GUS, "--to", ADA)
    officer.type("meeting", "open", "agm", vote)
    told = officer.type("paper", "mark", vote, ADA, GUS, BEN, exit_code=3)
    assert f"paper of 5 (proxy: {ADA})" in told
    assert f"{BEN} has no ballot" in told
    assert "waits for paper" in officer.type("election", "close", vote, "--yes")
    enter = ("paper", "enter", vote, "call.csv", *TELLERS, "--yes")
    Path("call.csv").write_text(f"member,roof\n{ADA},no\n{ADA},yes\n", "utf-8")
    assert "has a paper already" in officer.type(*enter, exit_code=3)
    Path("call.csv").write_text(f"member,roof\n{ADA},no\n{GUS},yes\n", "utf-16-le")
    assert "if it is UTF-16, name its --encoding (often utf-16-le)" in officer.type(
        *enter, exit_code=6
    )
    entered = officer.type(*enter, "--encoding", "utf-16-le")
    assert "quorate meeting close agm" in entered
    assert re.search("COLUMN +VALUE +READ AS +COUNT", entered)
    assert ADA not in entered
    assert counts(client, vote)[0] == {"roof": [5, 2, 0]}
    gus = client.get_voter(GUS).number
    assert [each.vote for each in client.list_roll_call(vote) if each.member == gus] == [YES]


def test_late_mark_or_restore_requires_a_new_confirmation(client, officer, monkeypatch):
    club.announce(client, "late")
    poll = club.mark_and_close(client, "late", ADA)
    counting.confirm(poll, counting.summarize(poll, [Papers(YES)]), tellers=["Tia", "Tom"])
    assert "have confirmed" in officer.type("paper", "mark", "late", BEN, exit_code=3)
    client.mark_paper("late", marking.by_login(poll, BEN).number)  # not through this folder
    with pytest.raises(Refused, match="added elsewhere"):
        counting.send(poll)
    monkeypatch.setattr(Poll, "cluster_id", lambda _: "restored")
    enter = ("paper", "enter", "late", "--total", "No=1", *TELLERS, "--yes")
    assert "--compared" in officer.type(*enter, exit_code=3)
    assert officer.ask(*enter, "--compared")["papers"] == 2
    assert counts(client, "late")[0] == {"roof": [1, 1, 0]}


def test_the_officer_hears_of_the_deadline_before_and_after(client, officer, server, monkeypatch):
    def mails():
        for _ in range(2):
            follow_up_paper(client, HERE, lambda: Mailer(HERE))
        return [it for it in subjects(server, "vote@example.org") if it.endswith("overdue")]

    club.announce(client, "overdue")
    poll = club.mark_and_close(client, "overdue", ADA)
    counting.add(poll, b"1", [Papers(YES)])
    assert len(mails()) == 1
    day_before = poll.deadline.timestamp() - 86_400
    monkeypatch.setattr(notices, "time", SimpleNamespace(time=lambda: day_before))
    assert mails()[1:] == ["Count the paper ballots now, or they are lost: overdue"]
    assert not counting.may_lack_marks(poll.again())
    with officer_at_desk(HERE.absolute()) as her:
        assert "Mark only envelopes that have come in time" in her.open("/paper?name=overdue")
        her.open("/paper/summary?name=overdue")
        client.finish_paper("overdue", marks=1, papers=0)  # as the deadline does
        signed = {"teller1": "Tia", "teller2": "Tom", "sure": "yes"}
        assert "only 0 of the 1 papers" in her.press("Confirm and finish", signed)
        for page in ("/election", "/paper/count"):
            assert "Marks: 1. Papers counted: 0. The other" in her.open(f"{page}?name=overdue")
    assert "only 0 of the 1 papers" in officer.type("paper", "finish", "overdue", exit_code=3)
    assert mails()[2:] == ["Paper ballots were not counted in time: overdue"]
    assert not poll.store.query("SELECT 1 FROM paper_entries")


def test_a_restore_to_before_the_first_mark_asks_for_the_comparison(client, officer, monkeypatch):
    club.announce(client, "early")
    client.close_election("early")
    for module in ("paper.poll", "results.tellers"):
        monkeypatch.setattr(f"quorate_office.{module}.cluster_id", lambda _: "restored")
    assert "--compared" in officer.type("paper", "finish", "early", "--yes", exit_code=3)
    officer.type("paper", "finish", "early", "--yes", "--compared")


def test_count_that_the_deadline_interrupts_is_reported(client, officer):
    club.announce(client, "half")
    poll = club.mark_and_close(client, "half", ADA, BEN)
    counting.confirm(poll, counting.summarize(poll, [Papers(YES, 2)]), tellers=["Tia", "Tom"])
    client.count_papers("half", PaperStack((Papers(YES),), bytes(SALT_BYTES)), before=0)
    client.finish_paper("half", marks=2, papers=1)
    assert "only 1 of the 2 papers" in officer.type("paper", "finish", "half", exit_code=3)


def test_officers_see_shares_heads_marks_and_a_restore(client, officer):
    both = 'majority = { more_than = "1/2", of = "yes+no", by = "both" }'
    club.announce(
        client, "both", club.MOTION + both, "sealed = false\nweight_unit = '0.01'\nweighted = true"
    )
    assert club.vote_online(client, "both", BEN, [[1]])
    poll = club.mark_and_close(client, "both", ADA)
    assert "with 0.02 of 0.20 shares" in officer.type("election", "watch", "both")
    assert re.search(f"{ADA} .* on paper", officer.type("election", "voters", "both"))
    with officer_at_desk(HERE.absolute()) as her:
        poll.store.query("UPDATE paper_counts SET cluster = 'former' WHERE name = 'both'")
        assert "Marks may be lost" in her.open("/paper?name=both")
        officer.type("paper", "enter", "both", "--total", "Yes=1", *TELLERS, "--yes", "--compared")
        club.result_of(client, poll.name)
        page = her.open("/election?name=both")
        assert "Votes by heads" in page
        assert "Papers counted" not in page


def test_finishing_without_marks_needs_no_tellers(client, officer):
    club.announce(client, "none")
    club.mark_and_close(client, "none")
    assert officer.ask("paper", "finish", "none", "--yes")["marks"] == 0
    assert counts(client, "none")[1]["ballots"] == 0


def test_another_desk_finishes_with_the_bytes_that_were_confirmed(client, folder, monkeypatch):
    club.announce(client, "two", kind=f"{HELD}\nweighted = false")
    other, cluster = folder / "other", folder / "cluster"
    other.mkdir()
    sharing.share(folder, cluster)
    sharing.join(other, cluster, (folder / "office.key").read_bytes())
    first = club.mark_and_close(client, "two", ADA, BEN, FAY)
    second = club.poll_of(client, "two", other)
    counting.add(first, b"1", [Papers(YES, 2)])
    stale = counting.summarize(first)
    with pytest.raises(Refused, match="4 papers for 3 marks"):
        counting.add(second, b"2", [Papers(NO, 2)])
    counting.add(second, b"2", [Papers(NO)])
    with pytest.raises(Refused, match="meanwhile"):
        counting.confirm(first, stale, tellers=["Tia", "Tom"], accepts_missing=True)
    seen = counting.summarize(first)
    counting.confirm(first, seen, tellers=["Tia", "Tom"])
    with pytest.raises(Refused, match="have confirmed"):
        counting.confirm(second, seen, tellers=["Una", "Uwe"])

    sent, cast = list[bytes](), Client.cast_sealed_ballots

    def dying(self, ballots, **options):
        sent.extend(each.ballot for each in ballots)
        results = cast(self, ballots, **options)
        if len(sent) == 1:
            raise Unknown("the desk has died", b"")
        return results

    monkeypatch.setattr(Client, "cast_sealed_ballots", dying)
    with pytest.raises(Unknown):
        counting.send(first)
    follow_up_paper(client, other, lambda: Mailer(other))
    assert (len(sent), len(set(sent))) == (4, 3)
    assert counting.send(first)[:2] == (3, 3)
    assert not second.store.query("SELECT 1 FROM paper_outbox UNION SELECT 1 FROM paper_entries")
