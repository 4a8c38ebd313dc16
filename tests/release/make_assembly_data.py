"""Keep what a shared office stores from 0.5 on, for `test_kept_assembly_data.py`.

    PYTHONPATH=tests .venv/bin/python -m release.make_assembly_data COMMIT

It writes `kept/assembly/COMMIT.tar.gz`. The members have languages, and shares with a decimal
comma. The meeting `general` is under way, with an item without a vote and two proxy forms.
"""

import json
import sys
from datetime import UTC, datetime

from release.make_board_data import at_portal, desk_with_portal
from release.make_data import FAR_END, KEPT, define, keep
from release.make_desk_data import type_in
from release.make_office_data import MEMBER_LIST, cast, make_movable
from release.user import User
from support.pages.scriptless_officer import Officer

KEPT_ASSEMBLIES = KEPT / "assembly"
REPORT_ITEM = "The boatman reports"
FIRST_WORDING = "Buy a wooden pontoon?"
FILES = {
    "members.csv": """\
member number;name;weight;mother tongue
1;Amir;30,50;
2;Bea;15,25;German
3;Cleo;15,25;es
4;Dora;35,75;pt-PT
5;Emil;3,25;nl
""",
    "winter.toml": """\
name = "winter"
groups = ["members"]
codes = "lasting"
weighted = false
questions = [{text = "Heat the shed?", method = "motion"}]
""",
    "general.toml": f"""\
name = "general"
groups = ["members"]
codes = "lasting"
weighted = true
max_proxies = 1
questions = [
  {{text = "{REPORT_ITEM}", vote = false}},
  {{text = "{FIRST_WORDING}", method = "motion"}},
  {{text = "Which flag?", choices = ["stripes", "stars"]}},
]
""",
}
CRANE = """\
title = "Crane"
codes = "lasting"
sealed = false
weighted = true
paper = "1s"
close_by_hand = true
questions = [{text = "Hire a crane?", method = "motion"}]
"""
REGATTA = """\
title = "Regatta"
codes = "lasting"
sealed = false
weighted = false
questions = [{text = "Row in May?", method = "motion"}]
"""
REPORTS = (
    MEMBER_LIST,
    "organisation show",
    "meeting show general",
    "meeting attendance general",
    "election result crane --format json",
    "election result winter-1-hands --format json",
    "election result general-2 --format json",
)


def import_members(user: User) -> None:
    """Import the list, share the office, and correct Emil's language by hand."""
    type_in(
        user,
        "organisation set --name Rowers --contact Ines --url https://vote.example.org"
        " --zone Europe/Oslo --language fr",
        "roll import members.csv --codes letters.csv --weight-unit 0.01"
        " --map 'language=mother tongue'",
        "desk share --output office.handover --yes",
        "roll edit Emil --language pl --codes letters.csv",
    )


def hold_undecided_motion(user: User) -> None:
    """Dora's paper could outweigh Amir's yes, and is never counted. Then delete the ballots."""
    user.run("election", "draft", define(user, "crane", CRANE, FAR_END))
    user.run("election", "announce", "crane", "--yes")
    cast(user, "crane", lasting_codes(user)["Amir"], "Yes")
    type_in(
        user,
        "paper mark crane Dora",
        "election close crane --yes",
        "election result crane --wait",
        "election delete crane --yes",
    )


def lasting_codes(user: User) -> dict[str, str]:
    """Return the members' lasting codes by name."""
    return {row["name"]: row["code"] for row in user.table("letters.csv")}


def print_two_letters(user: User) -> None:
    """Leave `regatta` open, with printed letters for Bea and Emil."""
    user.run("election", "draft", define(user, "regatta", REGATTA, FAR_END))
    type_in(
        user,
        "election announce regatta --yes",
        "letters letters.csv --election regatta --only Bea --only Emil -o post",
    )


def correct_show_of_hands(user: User) -> None:
    """Annul a show of hands after its meeting's end, and enter it again."""
    type_in(
        user,
        "meeting create winter.toml",
        "meeting begin winter",
        "meeting check-in winter Amir Bea Cleo",
        "meeting hands winter 1 --for 0 --against 3 --yes",
    )
    held = datetime.now(UTC)
    type_in(
        user,
        "meeting end winter --yes",
        "meeting annul winter 1 --reason Miscounted --yes",
        f"meeting hands winter 1 --for 3 --against 0 --held {held:%FT%TZ} --yes",
    )


def instructions_on(page: Officer, choices: tuple[str, str]) -> dict[str, str]:
    """Return a proxy form's fields. `choices` has a choice's number, or "none", for each vote."""
    form = next(form for form in page.page.forms if "item" in form.fields)
    votes = form.fields["item"]
    return {f"{vote}q0": choice for vote, choice in zip(votes, choices, strict=True)}


def type_in_proxy_form(desk: Officer, member: str, holder: str, choices: tuple[str, str]) -> None:
    """Save a paper form for `general`, which accepts it."""
    desk.open("/meeting/request?name=general")
    answers = instructions_on(desk, choices)
    desk.press("Save the form", {"member": member, "holder": holder, **answers})


def send_proxy_form(code: str, holder: str, choices: tuple[str, str]) -> None:
    """Send a form for `general` online, where pages are in French. It waits for an officer."""
    with at_portal("/proxy?meeting=general") as member:
        member.press("Continuer", {"code": code})
        answers = instructions_on(member, choices)
        member.press("Envoyer la demande", {"holder": holder, **answers})


def accept_proxy_forms(desk: Officer) -> None:
    """Accept the forms of `general` that wait."""
    desk.open("/meeting/requests?name=general")
    desk.press("Accept")


def begin_meeting(user: User) -> None:
    """Accept Dora's form, leave Emil's waiting, and hold the reworded vote."""
    type_in(user, "meeting create general.toml", "meeting reword general 2 'Buy a steel pontoon?'")
    with desk_with_portal(user) as desk:
        type_in_proxy_form(desk, "Dora", "Amir", ("0", "1"))
        send_proxy_form(lasting_codes(user)["Emil"], "Bea", ("none", "0"))
    type_in(
        user,
        "meeting begin general",
        "meeting check-in general Amir Bea Cleo",
        "meeting hands general 2 --for 66.25 --against 30.50 --yes",
    )


def use(user: User) -> None:
    """Do what the officers of a club with many languages do."""
    for name, content in FILES.items():
        (user.folder / name).write_text(content)
    import_members(user)
    hold_undecided_motion(user)
    print_two_letters(user)
    correct_show_of_hands(user)
    begin_meeting(user)
    expected = {"reports": {command: user.ask(*command.split()) for command in REPORTS}}
    (user.folder / "expected.json").write_text(json.dumps(expected, indent=1))
    type_in(user, "roll export roll-export.csv", "backups run backups --once")
    (user.folder / "backups/quorate-schedule.json").unlink()  # a cache, with absolute paths
    make_movable(user, "cluster")


if __name__ == "__main__":
    keep(sys.argv[1], use, KEPT_ASSEMBLIES)
