"""Keep the officers' folder of a release from 0.3 on, for `test_kept_desk_data.py`.

    PYTHONPATH=tests .venv/bin/python -m release.make_desk_data COMMIT

It writes `kept/desk/COMMIT.tar.gz`, with a mailing, a secret ballot and a meeting under way.
"""

import json
import shlex
import shutil
import sys

from release.make_data import FAR_END, KEPT, define, keep
from release.user import User
from support.services.mail_server import MailServer

KEPT_DESKS = KEPT / "desk"
MEMBERS = ("Amir", "Bea", "Cleo", "Dora", "Xanthippe")
OWN_WORDS = "The oars are counting on you."
FILES = {
    "members.csv": "member number,name,email\n"
    + "".join(f"{n},{name},{name.lower()}@example.org\n" for n, name in enumerate(MEMBERS, 1)),
    "words.txt": "amber birch cedar dune elm fern\n",
    "invitation.txt": OWN_WORDS,
    "spring.toml": """\
name = "spring"
groups = ["members"]
max_proxies = 1
questions = [
  {text = "Paint the shed?", method = "motion"},
  {text = "Who is captain?", choices = ["Uma", "Vic"], secret = true},
]
""",
}
CHOICE = 'close_by_hand = true\nquestions = [{text = "Who?", choices = ["Uma", "Vic", "Wyn"]}]\n'
PLAIN = f'title = "Office"\nsealed = false\n{CHOICE}'
REPORTS = (
    "organisation show",
    "roll list --codes letters.csv",
    "mail status steward --all",
    "election result warden --format json",
    "election result spring-1 --format json",
    "meeting attendance spring",
)


def type_in(user: User, *lines: str) -> None:
    """Run commands that must succeed."""
    for line in lines:
        user.run(*shlex.split(line))


def use(user: User) -> None:
    """Do what a secretary does."""
    for name, content in FILES.items():
        (user.folder / name).write_text(content)
    type_in(
        user,
        "organisation set --name Rowers --contact Ines --url https://vote.example.org"
        " --from vote@example.org --zone Europe/Oslo",
        "roll import members.csv --codes letters.csv",
        "roll erase Xanthippe --codes letters.csv --yes",
        "desk invite Ines --public-url https://desk.example.org",
    )
    shutil.copy(user.folder / "letters.csv", user.folder / "codes.csv")  # what the members hold
    for name in ("warden", "steward"):
        user.run("election", "draft", define(user, name, PLAIN, FAR_END))
        user.run("election", "announce", name, "--yes")
        user.vote(name, "Amir", {"q1": "Uma"})
    type_in(
        user,
        "election close warden --yes",
        "election result warden --wait",
        "election delete warden --yes",
        "election withdraw-candidate steward Wyn --yes",
        "meeting create spring.toml",
        "meeting key spring",
        "meeting begin spring",
        "meeting check-in spring Amir Bea Cleo",
        "meeting proxy spring Dora --to Amir",
        "meeting open spring",
    )
    user.vote("spring-1", "Bea", {"q1": "Yes"})
    user.run("meeting", "close", "spring")
    with MailServer() as server:
        half = ("--daily-limit=2", "--text-from=invitation.txt", f"--smtp={server.url}")
        user.run("mail", "invite", "steward", *half, "--yes", status=4)
    file = define(user, "bursar", f'key_holder = "officer"\n{CHOICE}', FAR_END)
    fingerprint = user.ask("election", "announce", file, "--words-from=words.txt", "--yes")["e"]
    for voter in ("Amir", "Bea"):
        user.vote("bursar", voter, {"q1": "Vic"}, "--fingerprint", fingerprint)
    expected = {
        "fingerprint": fingerprint,
        "invited": server.recipients,
        "reports": {command: user.ask(*command.split()) for command in REPORTS},
    }
    (user.folder / "expected.json").write_text(json.dumps(expected, indent=1))
    user.run("backups", "run", "backups", "--once", "--desk-folder", ".")
    (user.folder / "backups/quorate-schedule.json").unlink()  # a cache, with absolute paths


if __name__ == "__main__":
    keep(sys.argv[1], use, KEPT_DESKS)
