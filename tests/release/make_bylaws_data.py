"""Keep the kinds of ballot that 0.6 brought, for `test_kept_bylaws_data.py`.

    PYTHONPATH=tests .venv/bin/python -m release.make_bylaws_data COMMIT

It writes `kept/bylaws/COMMIT.tar.gz`. Each election has cumulative votes, a limit on yes votes and
write-ins. `running` is open, `reviewed` is final, and the secret `due` waits for its review.
"""

import json
import sys

from release.make_data import FAR_END, KEPT, define, keep
from release.make_desk_data import type_in
from release.user import User

KEPT_BYLAWS = KEPT / "bylaws"
MEMBERS = "name\nAda\nBob\nCyn\nDan\n"
TERMS = """\
codes = "lasting"
close_by_hand = true

[[questions]]
id = "board"
text = "Who joins the board?"
choices = ["Uma", "Vic", "Wyn"]
method = "cumulative"
seats = 2
votes = 3
max_per_candidate = 2

[[questions]]
id = "audit"
text = "Who audits?"
choices = ["Dee", "Fay"]
method = "yes-no-abstain"
max_yes = 1

[[questions]]
id = "chair"
text = "Who chairs?"
choices = ["Gil"]
write_ins = true
"""
ANSWERS = {
    "Ada": {"board": {"Uma": 2, "Vic": 1}, "audit": {"Dee": "Yes", "Fay": "No"}, "chair": "Gil"},
    "Bob": {"board": {"Vic": 2}, "audit": {"Dee": "Yes"}, "chair": {"write_in": "Hana Holm"}},
    "Cyn": {"board": {"Wyn": 1}, "audit": {"Fay": "Yes"}, "chair": {"write_in": "hana hölm"}},
}
REVIEW = {"chair": {"Hana Holm": "Hana Holm", "hana hölm": "Hana Holm"}}
REPORTS = (
    "election show running",
    "election result reviewed --format json",
    "election result due --format json",
    "election write-ins reviewed",
    "election write-ins due",
)


def review(user: User, election: str) -> None:
    """Count both spellings for one person."""
    (user.folder / "review.json").write_text(json.dumps(REVIEW))
    user.run("election", "write-ins", election, "--decisions", "review.json", "--yes")


def use(user: User) -> None:
    """Hold the three elections."""
    (user.folder / "members.csv").write_text(MEMBERS)
    type_in(user, "roll import members.csv --codes codes.csv")
    for name, voters in (("running", ("Ada", "Bob")), ("reviewed", ANSWERS)):
        file = define(user, name, f'title = "{name}"\nsealed = false\n{TERMS}', FAR_END)
        type_in(user, f"election draft {file}", f"election announce {name} --yes")
        for voter in voters:
            user.vote(name, voter, ANSWERS[voter])
    type_in(user, "election close reviewed --yes", "election result reviewed --wait")
    review(user, "reviewed")

    file = define(user, "due", f'key_holder = "officer"\n{TERMS}', FAR_END)
    fingerprint = user.ask("election", "announce", file, "--yes")["e"]
    for voter, answers in ANSWERS.items():
        user.vote("due", voter, answers, "--fingerprint", fingerprint)
    type_in(user, "election close due --yes", "election open due --yes")

    reports = {command: user.ask(*command.split()) for command in REPORTS}
    expected = {"fingerprint": fingerprint, "reports": reports}
    (user.folder / "expected.json").write_text(json.dumps(expected, indent=1))


if __name__ == "__main__":
    KEPT_BYLAWS.mkdir(exist_ok=True)
    keep(sys.argv[1], use, KEPT_BYLAWS)
