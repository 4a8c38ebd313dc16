"""Keep what an office stores from 0.7 on, for `test_kept_board_data.py`.

    PYTHONPATH=tests .venv/bin/python -m release.make_board_data COMMIT

It writes `kept/board/COMMIT.tar.gz`, a shared office with a region and a word for shares. A
committee has one finished and one open decision. Nominations are open for the draft `captain`. Of
the sets of district ballots, the secret `season` is final, the secret `crews` is open, and the
ordinary `dredging` has marks for paper. Two mails wait, because the mail server was down. The
mail about a mark is due again after five minutes, so wait that long before you run the test.
"""

import json
import re
import sys
from collections.abc import Generator
from contextlib import contextmanager
from typing import Any

from release.make_data import FAR_END, KEPT, keep
from release.make_desk_data import type_in
from release.make_office_data import MEMBER_LIST, make_movable
from release.user import KEPT_PORT, TIMEOUT_S, User
from support.nodes.cluster import eventually
from support.pages.scriptless_officer import Officer, browser_at
from support.services.mail_server import MailServer, text_of

KEPT_BOARDS = KEPT / "board"
DESK_PORT = KEPT_PORT + 50
PORTAL_PORT = KEPT_PORT + 51
SMTP_PORT = KEPT_PORT + 52
MEMBERS = """\
name,email,group,weight
Amir,amir@example.org,east,1
Bea,bea@example.org,east,2
Cleo,cleo@example.org,east,4
Dora,dora@example.org,west,8
Emil,emil@example.org,west,16
Finn,finn@former.example.org,west,32
"""
COMMITTEE = ["Amir", "Bea", "Dora"]
FINISHED = "Order new oars?"
UNDER_WAY = "Scrap the launch?"
STATEMENT = "I know every buoy."
REMARK = "Vic serves until June."
NOMINATIONS = "/nominations?kind=draft&name=captain"
UNSENT = "E-mails still to send 1"
DISTRICTS = """\
close_by_hand = true
questions = [
  {id = "all", text = "Who leads?", choices = ["Uma", "Vic"]},
  {id = "east", text = "Who speaks for the east?", choices = ["Eda", "Eli"], groups = ["east"]},
  {id = "west", text = "Who speaks for the west?", choices = ["Wes", "Wyn"], groups = ["west"]},
]
"""
CAPTAIN = """\
title = "Captain"
sealed = false
weighted = false
questions = [{text = "Who is captain?", choices = ["Candidates to be nominated"]}]
"""
ANSWERS = {
    "Amir": {"all": "Vic", "east": "Eda"},
    "Bea": {"all": "Vic", "east": "Eli"},
    "Cleo": {"all": "Uma", "east": "Eli"},
    "Dora": {"all": "Vic", "west": "Wes"},
    "Emil": {"all": "Vic", "west": "Wes"},
    "Finn": {"all": "Vic", "west": "Wyn"},
}
LASTING_REPORTS = (
    MEMBER_LIST,
    "organisation show",
    "election result season --format json",
    "mail status season --all",
    "election show dredging",
    "paper marks dredging",
)


def address(member: str) -> str:
    return f"{member.lower()}@example.org"


def mailed_links(server: MailServer, words: str, member: str) -> list[str]:
    """Return the first link of each mail to a member that has these words."""
    texts = [f"{mail['Subject']}\n{text_of(mail)}" for mail in server.to(address(member))]
    links = [re.search(r"https?://\S+", text) for text in texts if words in text]
    return [link[0] if link else "" for link in links]


def await_link(server: MailServer, words: str, member: str) -> str:
    links = eventually(lambda: mailed_links(server, words, member), f"{member}: {words}", TIMEOUT_S)
    return links[0]


def value_in(link: str, name: str) -> str:
    [value] = re.findall(rf"\b{name}=([^&#]+)", link)
    return value


def desk_with_portal(user: User):
    return user.hosted_desk(DESK_PORT, PORTAL_PORT)


@contextmanager
def at_portal(link: str) -> Generator[Officer]:
    """Open a member's link from a mail about nominations."""
    with browser_at(f"http://127.0.0.1:{PORTAL_PORT}") as browser:
        member = Officer(browser)
        member.open(link)
        yield member


def nominate(link: str, nominee: str) -> None:
    with at_portal(link) as member:
        member.press("Nominate this person", {"written": nominee})


def accept(link: str, statement: str) -> None:
    with at_portal(link) as member:
        member.follow("Accept the nomination")
        [form] = member.page.forms
        fields = {"seen": form.fields["seen"], "statement": statement}
        member.browser.post(form.action, data=fields, files={"photo": ("", b"")}).raise_for_status()


def vote(user: User, election: str, code: str, answers: object, *options: str, status: int = 0):
    (user.folder / "answers.json").write_text(json.dumps(answers))
    given = ("--code-from=-", "--answers=answers.json", *options)
    return user.ask("vote", election, *given, typed=code, status=status)


def vote_in_set(user: User, name: str, held: dict[str, Any], member: str, status: int = 0) -> None:
    """Cast the secret ballots that a member has left. `held` is what `announce_set` returned."""
    options = (f"--fingerprint={held['fingerprint']}", f"--ballot={name}-{member}.ballot")
    vote(user, name, held["codes"][member], ANSWERS[member], *options, status=status)


def count_set(user: User, name: str) -> None:
    type_in(user, *(f"election {step} {name} --yes" for step in ("close", "open", "confirm")))


def define(user: User, name: str, terms: str) -> str:
    head = f'name = "{name}"\ngroups = ["east", "west"]\nends = {FAR_END:%FT%TZ}\n'
    (user.folder / f"{name}.toml").write_text(f'{head}codes = "election"\n{terms}')
    return f"{name}.toml"


def announce_set(user: User, server: MailServer, name: str) -> dict[str, Any]:
    """Announce a secret set, and invite the members. Return its fingerprint and their codes."""
    file = define(user, name, f'key_holder = "officer"\nweighted = false\n{DISTRICTS}')
    fingerprint = user.ask("election", "announce", file, "--yes")["e"]
    server.mails.clear()
    user.run("mail", "invite", name, "--yes")
    codes = {}
    for member, recipient in zip(ANSWERS, sorted(server.recipients), strict=True):
        [invitation] = server.to(recipient)
        codes[member] = re.findall(r"code=([\w-]+)", text_of(invitation))[0]
    return {"fingerprint": fingerprint, "codes": codes}


def hold_sets(user: User, server: MailServer) -> dict[str, Any]:
    """Finish `season`. In `crews`, Bea and Dora vote, and Amir casts one of his two ballots."""
    season = announce_set(user, server, "season")
    for member in ANSWERS:
        vote_in_set(user, "season", season, member)
    count_set(user, "season")
    type_in(
        user,
        f"election remark 'season (common questions)' '{REMARK}' --yes",
        "mail pack season",
        "roll edit Finn --email finn@example.org --codes letters.csv",
    )
    crews = announce_set(user, server, "crews")
    for member in ("Bea", "Dora"):
        vote_in_set(user, "crews", crews, member)
    options = (f"--fingerprint={crews['fingerprint']}", "--ballot=first.ballot")
    vote(user, "crews (common questions)", crews["codes"]["Amir"], {"all": "Uma"}, *options)
    return {"season": season, "crews": crews}


def propose(desk: Officer, server: MailServer, wording: str, rule: str) -> dict[str, Any]:
    """Ask the committee. Return the decision's name, and its members' codes."""
    desk.open("/decision/new")
    [form] = [form for form in desk.page.forms if form.action == "/decision/check"]
    [committee] = form.offered["set"]
    fields = {"wording": wording, "set": committee, "rule": rule, "ends": "2099-12-01T12:00"}
    desk.press("Continue", fields)
    desk.press("Open and send")
    links = {member: await_link(server, wording, member) for member in COMMITTEE}
    codes = {member: value_in(link, "code") for member, link in links.items()}
    return {"name": value_in(links["Amir"], "next"), "codes": codes}


def answer(user: User, decision: dict[str, Any], member: str, choice: str, status: int = 0) -> None:
    vote(user, decision["name"], decision["codes"][member], {"q1": choice}, status=status)


def hold_decisions(user: User, desk: Officer, server: MailServer) -> dict[str, Any]:
    """One is adopted by two to one. The other needs everybody's consent, and has Amir's no."""
    desk.open("/roll/sets")
    desk.press("Choose its members", {"name": "Boat committee"})
    desk.press("Add the ticked members", {"member": COMMITTEE})
    finished = propose(desk, server, FINISHED, "all")
    under_way = propose(desk, server, UNDER_WAY, "consent")
    for member, choice in zip(COMMITTEE, ("Yes", "No", "Yes"), strict=True):
        answer(user, finished, member, choice)
    answer(user, under_way, "Amir", "No")
    eventually(
        lambda: all(len(mailed_links(server, FINISHED, member)) == 2 for member in COMMITTEE),
        "the result is mailed",
        TIMEOUT_S,
    )
    return {"finished": finished, "under_way": under_way}


def call_for_nominations(user: User, desk: Officer, server: MailServer) -> dict[str, str]:
    """Amir and Dora name Bea, who accepts. Return each member's link."""
    user.run("election", "draft", define(user, "captain", CAPTAIN))
    desk.open(NOMINATIONS)
    [form] = [form for form in desk.page.forms if form.action == "/nominations/call"]
    questions = sorted(form.offered["questions"])
    fields = {"questions": questions, "deadline": "2099-11-20T15:00", "seconders": "1"}
    page = desk.press("Send the call", fields)
    assert "Send the call" not in page, page
    links = {member: await_link(server, "Captain", member) for member in ANSWERS}
    for member in ("Amir", "Dora"):
        nominate(links[member], "Bea")
    await_link(server, "accept or decline", "Bea")
    accept(links["Bea"], STATEMENT)
    return links


def use(user: User) -> None:
    """Do what the secretary of a club with two districts does."""
    (user.folder / "members.csv").write_text(MEMBERS)
    type_in(
        user,
        "organisation set --name Rowers --contact Ines --url https://vote.example.org --zone UTC"
        " --region US --shares-word berths --from vote@example.org"
        f" --smtp smtp://127.0.0.1:{SMTP_PORT}",
        "roll import members.csv --codes letters.csv",
        "desk share --output office.handover --yes",
    )
    paper_terms = f'title = "Dredging"\nsealed = false\nweighted = true\npaper = true\n{DISTRICTS}'
    with desk_with_portal(user) as desk:
        with MailServer(SMTP_PORT) as server:
            expected = hold_sets(user, server) | hold_decisions(user, desk, server)
            expected["links"] = call_for_nominations(user, desk, server)
            user.run("election", "announce", define(user, "dredging", paper_terms), "--yes")
            user.run("paper", "mark", "dredging", "Finn")
            await_link(server, "Dredging", "Finn")
        user.run("paper", "mark", "dredging", "Emil")
        nominate(expected["links"]["Emil"], "Cleo")
        eventually(lambda: UNSENT in desk.open(NOMINATIONS), "Cleo's mail waits", TIMEOUT_S)

    reports = (
        *LASTING_REPORTS,
        f"election result {expected['finished']['name']} --format json",
        f"election show {expected['under_way']['name']}",
        f"mail schedule {expected['under_way']['name']}",
    )
    expected["reports"] = {command: user.ask(*command.split()) for command in reports}
    (user.folder / "expected.json").write_text(json.dumps(expected, indent=1))
    user.run("backups", "run", "backups", "--once")
    (user.folder / "backups/quorate-schedule.json").unlink()  # a cache, with absolute paths
    make_movable(user, "cluster")


if __name__ == "__main__":
    KEPT_BOARDS.mkdir(exist_ok=True)
    keep(sys.argv[1], use, KEPT_BOARDS)
