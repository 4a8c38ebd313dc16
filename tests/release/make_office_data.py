"""Keep a shared office of a release from 0.4 on, for `test_kept_office_data.py`.

    PYTHONPATH=tests .venv/bin/python -m release.make_office_data COMMIT

It writes `kept/office/COMMIT.tar.gz`. The members have shares. The motion `jetty`, the secret
ballot `skipper` and the meeting `autumn` are under way, each with its own codes. None is left
waiting for paper ballots, because that wait would run out.
"""

import json
import sys
from typing import Any

from release.make_data import FAR_END, KEPT, define, keep
from release.make_desk_data import OWN_WORDS, type_in
from release.user import User
from support.services.mail_server import MailServer

KEPT_OFFICES = KEPT / "office"
GUEST, NOTICE = "Quentin Quay", "Vic is short for Victoria."
OWN_CODES = 'codes = "election"\naudience = "members"\nofficers_see_voters = true\npaper = true\n'
FILES = {
    "members.csv": """\
member number,name,email,shares,account
1,Amir,amir@example.org,40.25,amir-rows
2,Bea,bea@example.org,12.50,bea-rows
3,Cleo,cleo@example.org,12.50,cleo-rows
4,Dora,dora@example.org,8.75,dora-rows
5,Emil,emil@example.org,26.00,
""",
    "words.txt": "amber birch cedar dune elm fern\n",
    "invitation.txt": OWN_WORDS,
    "autumn.toml": f"""\
name = "autumn"
groups = ["members"]
{OWN_CODES}weighted = true
max_proxies = 1
questions = [
  {{text = "Sell the old eight?", method = "motion", roll_call = true}},
  {{text = "Tar the slipway?", method = "motion"}},
  {{text = "Hire a coach?", method = "motion"}},
]
""",
}
JETTY = f"""\
{OWN_CODES}title = "Jetty"
sealed = false
weighted = true
close_by_hand = true
[[questions]]
text = "Extend it?"
method = "motion"
majority = {{more_than = "1/2", by = "both"}}
"""
SKIPPER = f"""\
{OWN_CODES}key_holder = "officer"
weighted = false
close_by_hand = true
latecomers = 2
questions = [{{text = "Who steers?", choices = ["Uma", "Vic"]}}]
"""
MEMBER_LIST = "roll list --codes letters.csv"
LASTING_REPORTS = (
    MEMBER_LIST,
    "organisation show",
    "election show jetty",
    "election voters jetty",
    "paper marks jetty",
    "meeting attendance autumn",
    "election result autumn-1 --format json",
    "election result autumn-2 --format json",
)
"""A restore leaves these as they are. It annuls `skipper`, and adds to the log."""
REPORTS = (
    *LASTING_REPORTS,
    "election show skipper",
    "election voters skipper",
    "paper marks skipper",
    "mail status skipper --all",
    "log",
)


def codes(user: User, election: str, *options: str) -> dict[str, str]:
    """Return the codes that this user's desk has for an election or meeting, by name."""
    user.run("election", "codes", election, "--output=export.csv", *options)
    found = {row["name"]: row["code"] for row in user.table("export.csv")}
    (user.folder / "export.csv").unlink()
    return found


def cast(user: User, election: str, code: str, choice: str, *options: str, status: int = 0) -> Any:
    """Vote with a code alone."""
    (user.folder / "answers.json").write_text(json.dumps({"q1": choice}))
    given = ("--code-from=-", "--answers=answers.json", *options)
    return user.ask("vote", election, *given, typed=code, status=status)


def share_office(user: User) -> None:
    """Share the office with the desk in `laptop`, which misses everything after its joining."""
    type_in(
        user,
        "organisation set --name Rowers --contact Ines --url https://vote.example.org"
        " --from vote@example.org --zone Europe/Oslo",
        "roll import members.csv --codes letters.csv --weight-unit 0.01",
        "desk share --output office.handover --yes",
    )
    type_in(user.at("laptop"), "desk join ../office.handover --cluster ../cluster")
    type_in(
        user,
        "roll edit Cleo --name 'Cleo Marsh' --codes letters.csv",
        "desk invite Jo --role door --show-codes --public-url https://desk.example.org",
    )


def begin_meeting(user: User) -> dict[str, str]:
    """Hold a roll call and a show of hands, and leave the third vote. Return the codes."""
    type_in(
        user,
        "meeting create autumn.toml",
        "meeting begin autumn",
        f"meeting proxy autumn Emil --to '{GUEST}' --guest",
        f"meeting check-in autumn Amir Bea Dora '{GUEST}'",
        "meeting open autumn",
    )
    given = codes(user, "autumn")
    cast(user, "autumn-1", given["Amir"], "No")
    cast(user, "autumn-1", given["Dora"], "Yes")
    type_in(user, "meeting close autumn", "meeting hands autumn 2 --for 66.25 --against 8.75 --yes")
    return given


def begin_motion(user: User) -> dict[str, str]:
    """Cast a yes and a disputed no, and mark Emil for paper. Return the codes."""
    user.run("election", "draft", define(user, "jetty", JETTY, FAR_END))
    user.run("election", "announce", "jetty", "--yes")
    given = codes(user, "jetty")
    cast(user, "jetty", given["Amir"], "Yes", "--ballot=jetty-Amir.ballot")
    cast(user, "jetty", given["Bea"], "No")
    type_in(user, "election dispute jetty Bea --yes", "paper mark jetty Emil")
    return given


def begin_secret_ballot(user: User) -> dict[str, Any]:
    """Make corrections, invite two members and cast two votes. Return what people hold."""
    file = define(user, "skipper", SKIPPER, FAR_END)
    fingerprint = user.ask("election", "announce", file, "--words-from=words.txt", "--yes")["e"]
    replaced = codes(user, "skipper")["Dora"]
    type_in(
        user,
        "election replace-code skipper Dora",
        "election admit skipper Finn --new --email finn@example.org --weight 3.10 --yes",
        f"election notice skipper '{NOTICE}' --yes",
    )
    (user.folder / "auditor.link").write_text(user.run("election", "link", "skipper").stdout)
    with MailServer() as server:
        two = ("--daily-limit=2", "--text-from=invitation.txt", f"--smtp={server.url}")
        user.run("mail", "invite", "skipper", *two, "--yes", status=4)
    given = codes(user, "skipper")
    for voter, choice in (("Amir", "Uma"), ("Bea", "Vic")):
        options = (f"--fingerprint={fingerprint}", f"--ballot=skipper-{voter}.ballot")
        cast(user, "skipper", given[voter], choice, *options)
    user.run("paper", "mark", "skipper", "Emil")
    return {
        "fingerprint": fingerprint,
        "invited": server.recipients,
        "replaced": replaced,
        "skipper": given,
    }


def make_movable(desk: User, cluster: str) -> None:
    """Let `office.key` name the cluster by a relative path. The release writes an absolute one."""
    key = desk.folder / "office.key"
    key.write_text(json.dumps(json.loads(key.read_text()) | {"cluster": cluster}, indent=1))


def use(user: User) -> None:
    """Do what the officers of a club with shares do."""
    for name, content in FILES.items():
        (user.folder / name).write_text(content)
    share_office(user)
    expected = {
        "autumn": begin_meeting(user),
        "jetty": begin_motion(user),
        **begin_secret_ballot(user),
        "reports": {command: user.ask(*command.split()) for command in REPORTS},
    }
    (user.folder / "expected.json").write_text(json.dumps(expected, indent=1))
    type_in(user, "roll export roll-export.csv", "backups run backups --once")
    (user.folder / "backups/quorate-schedule.json").unlink()  # a cache, with absolute paths
    make_movable(user, "cluster")
    make_movable(user.at("laptop"), "../cluster")


if __name__ == "__main__":
    keep(sys.argv[1], use, KEPT_OFFICES)
