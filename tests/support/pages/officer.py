"""Starts an officer's desk, and tours its pages in every state in a browser.

Each tour is a generator. It yields a page's name while the window shows that page, so the test can
check it or take a screenshot.
"""

import json
import secrets
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import parse_qs, urlsplit

from quorate_office.organisation.microsoft_account import save_cloud
from quorate_office.organisation.settings import Organisation
from quorate_office.roll.credentials import open_codes
from quorate_office.roll.electorates.announced import Electorate
from support.pages.council import Council
from support.pages.tour import Elections
from support.pages.window import Window
from support.processes import programs
from support.services.microsoft import APPLICATION, TENANT, USER, Microsoft

SEALED = "The sealed one"
_MISTAKES = "name,group\nSøren,\nJo,staff\nJo,staff\n"
# The desk does not refresh a hidden page.
_HOLD_STILL = (
    "Object.defineProperty(document, 'hidden', { value: true, configurable: true }) && null"
)
_OPEN_ALL = "for (const details of document.querySelectorAll('details')) details.open = true"


@contextmanager
def open_desk(folder: Path) -> Generator[str]:
    """Run `quorate desk` in `folder`, yield its link, and close it with Ctrl-C.

    The cluster's folder must be `cluster` inside `folder`.
    """
    with programs.desk("--no-browser", "--json", cwd=folder) as (process, line):
        yield json.loads(line)["link"]
    assert process.wait() == 0


def tour_of_desk(window: Window, secret: str, held: Elections, council: Council) -> Iterator[str]:
    """Visit every page of the desk, and yield its name while the window shows it."""
    page = window.page
    name = f"tour {secrets.token_hex(4)}"
    window.open("/")
    yield "door"
    page.fill("#secret", secret)
    window.press("#door button")
    yield "elections"
    yield from _setting_up(window)
    yield from _drafting(window, name)
    states_by_path = {
        f"/election?name={held.open}": "election, open",
        f"/election?name={held.coming}": "election, not open yet",
        f"/election?name={held.over}": "election, over",
        f"/election?name={held.annulled}": "election, annulled",
        f"/election?name={SEALED}": "election, opened by trustees",
        f"/result?name={held.over}": "result",
        f"/certificate?name={held.over}": "certificate",
        "/turnout": "turnout",
        "/caveats": "caveats",
        "/log": "log",
        "/settings/alerts": "alerts",
        "/settings/sign-in": "members' sign-in, without a portal",
        "/settings/check": "check",
        "/settings/sharing": "sharing, off",
        "/settings/shut-out": "shutting out",
        "/roll/progress?plan=gone": "import, lost",
        "/going-public": "going public",
        "/hall": "hall",
        "/off-site-backups": "off-site backups",
        "/members-portal": "portal, off",
        "/preflight": "check before opening",
        "/nothing": "no such page",
    }
    for path, state in states_by_path.items():
        window.open(path)
        page.evaluate(_HOLD_STILL)
        page.evaluate(_OPEN_ALL)
        yield state
    window.open(f"/election?name={SEALED}")
    page.evaluate(_OPEN_ALL)
    window.press("form[action='/sealed/lengthen'] button")
    yield "election, more days for trustees"
    yield from _keeping_the_roll(window, name)
    yield from _signing_in_to_microsoft(window, council.cluster.folder.parent)
    yield from _meeting(window, name, council)
    yield from _correcting(window, f"{name} again", council)


def _setting_up(window: Window) -> Iterator[str]:
    page = window.page
    window.open("/settings")
    page.fill("#name", "Hill Rowing Club")
    # Certificates, mails and the projector use it, and an earlier tour may have chosen another.
    page.select_option("#language", page.get_attribute("html", "lang"))
    page.fill("#site", "ftp://example.org")
    window.press("form[action='/settings'] button")
    yield "settings, wrong"
    page.fill("#site", "")
    window.press("form[action='/settings'] button")


def _drafting(window: Window, name: str) -> Iterator[str]:
    page = window.page
    save = "#election .save button"
    window.open("/draft/templates")
    yield "templates"
    window.press("a[href$='template=ranked']")
    texts = {"title": name, "q0.text": "Who?", "q0.choices": "Ann\nBen\nCyn", "q0.seats": "2"}
    for field, text in texts.items():
        page.fill(f"[name='{field}']", text)
    # The preview follows the typing.
    page.wait_for_selector(
        "#ballot-preview .hint >> text=/\\b2 (seats|Sitze|Plätze|sièges|puestos)/"
    )
    page.click("button[value=add-motion]")
    page.wait_for_selector("[name='q1.text']:focus")  # the focus moves to the new question
    page.fill("[name='q1.text']", "Raise the fee?")
    page.check("[name=sealed][value=no]")
    yield "new election"
    window.press("button[formaction$='options=all']")
    page.evaluate(_OPEN_ALL)
    page.fill("#name", name)
    page.fill("#quorum", "4/3")
    window.press(save)
    page.evaluate(_OPEN_ALL)
    yield "new election, wrong"
    page.fill("#quorum", "1/3")
    window.press(save)
    page.evaluate(_OPEN_ALL)
    yield "draft"
    window.press("a[href^='/ballot']")
    yield "preview"
    window.open(f"/draft/edit?name={name}")
    page.evaluate(_OPEN_ALL)
    page.check("[name=sealed][value=officer]")
    window.press(save)
    page.evaluate(_OPEN_ALL)
    yield "secret ballot"
    window.press("a[href^='/sealed/edit']")
    page.check("[name=sealed][value=yes]")
    page.fill("#trustees", "Ada\nBea\nCyn")
    window.press(save)
    page.evaluate(_OPEN_ALL)
    yield "sealed election"
    window.press("form[action='/sealed/go-on'] button")
    yield "sealed election, waiting for trustees"


def _keeping_the_roll(window: Window, name: str) -> Iterator[str]:
    page = window.page

    def upload(content: str) -> None:
        window.open("/roll/import")
        file = {"name": "list.csv", "mimeType": "text/csv", "buffer": content.encode("cp1252")}
        page.set_input_files("#file", file)  # type: ignore[arg-type] # a dict is a FilePayload
        window.press("form[action='/roll/upload'] button")

    upload(_MISTAKES)
    yield "list, unclear letters"
    window.press("form[action='/roll/look'] button")
    window.open("/roll/columns")
    window.press("#columns button")
    yield "list, with mistakes"
    upload(f"name,group,paid\n{name},staff,yes\nLapsed,staff,no\n")
    window.open("/roll/columns")  # after an earlier tour, the desk would skip this page
    page.uncheck("#filters label:has-text('no') input")
    yield "list, columns"
    window.press("#columns button")
    yield "list"
    window.press("form[action='/roll/begin'] button")
    page.wait_for_selector("main a[href='/roll']")
    window.open("/roll?q=a")
    yield "members"
    window.open(f"/voter?name={name}")
    page.evaluate(_OPEN_ALL)
    yield "member"
    window.press("main a[href^='/voter/erase']")
    yield "member, to be erased"
    window.open("/voter/erase?name=nobody")
    yield "former members"
    window.open("/settings/mail")
    page.check("[name=provider][value=other]")
    page.evaluate(_OPEN_ALL)
    yield "mail account"
    window.open("/letters?options=all")
    page.evaluate(_OPEN_ALL)
    page.select_option("#election", "")
    for field, text in {"organisation": "Club", "contact": "Ida", "entrances": "ftp:x"}.items():
        page.fill(f"#{field}", text)
    window.press("form[action='/letters'] button")
    yield "letters, wrong"
    page.fill("#entrances", "https://vote.example.org")
    window.press("form[action='/letters'] button")
    yield "letters"
    window.open("/mail")
    window.press("main a[href^='/mail?election=']")
    yield "mail"


def _signing_in_to_microsoft(window: Window, folder: Path) -> Iterator[str]:
    page = window.page
    former = Organisation.load(folder)
    with TemporaryDirectory() as scratch, Microsoft(Path(scratch)) as microsoft:
        save_cloud(folder, microsoft.cloud)
        microsoft.answer = None
        window.open("/settings/mail")
        page.check("[name=provider][value=microsoft]")
        window.press("main a[href^='/settings/mail/microsoft']")
        page.fill("#application", APPLICATION)
        page.fill("#tenant", "typo.example.org")
        window.press("main form button")
        yield "Microsoft, wrong tenant"
        page.fill("#tenant", TENANT)
        window.press("main form button")
        yield "Microsoft, code"
        microsoft.answer = USER
        page.wait_for_selector("form[action$='/microsoft/sign-out']")
        yield "Microsoft, signed in"
    former.save(folder)


def _correcting(window: Window, name: str, council: Council) -> Iterator[str]:
    page = window.open("/draft/new?template=motion")
    page.fill("#title", name)
    page.fill("[name='q0.text']", "Raise the fee?")
    page.check("[name=sealed][value=no]")
    window.press("#election .save button")
    page.check("form[action='/draft/announce'] [name=sure]")
    window.press("form[action='/draft/announce'] button")
    window.press("#opened")
    election = page.url
    window.open("/voter/new")
    page.fill("#display_name", f"Late for {name}")
    window.press("form[action='/voter/save'] button")
    yield "member, too late"
    page.goto(election)
    page.evaluate(_OPEN_ALL)
    page.fill("#notice", "The fee is 60 euros.")
    window.press("form[action='/election/notice'] button")
    page.evaluate(_HOLD_STILL)
    page.evaluate(_OPEN_ALL)
    yield "election, with corrections"
    window.press("main a[href^='/election/voters']")
    yield "election's voters"
    page.goto(election)
    page.fill("#q", list(council.codes)[-1])
    window.press(".cures [role=search] button")
    window.press("form[action='/election/replace'] button")
    yield "election's voter, with a new code"
    council.close(parse_qs(urlsplit(election).query)["name"][0])


def _chairing(window: Window, show: Callable[..., None]) -> Iterator[str]:
    show("/projector")
    yield "projector, agenda"
    show("")
    window.press("#upcoming a[href^='/meeting/hands']")
    window.page.fill("#heads0", "1")
    window.press(".hands button")
    window.page.evaluate(_OPEN_ALL)
    yield "show of hands"
    show("")
    window.press("#upcoming button")
    show("", "#missing li")
    yield "meeting, voting"


def _new_meeting(window: Window, title: str) -> Iterator[str]:
    page = window.page
    window.open("/meeting/settings")
    page.check("[name='proxies'][value='yes']")
    for field, text in {"title": title, "quorum": "2", "max_proxies": "many"}.items():
        page.fill(f"#{field}", text)
    window.press("#save")
    yield "meeting's settings, wrong"
    page.fill("#max_proxies", "2")
    window.press("#save")


def _changed_meeting(window: Window, name: str) -> Iterator[str]:
    """Invite by letter, and then change the place and the time."""
    page = window.page
    window.open(f"/letters?election={name}&who=everybody")
    page.evaluate(_OPEN_ALL)
    page.fill("#organisation", "Sailing club")
    page.fill("#entrances", "https://vote.example.org")
    yield "meeting's letters"
    window.press("form[action='/letters'] button[type=submit]")
    window.open(page.get_attribute("a[href^='/letters/print']", "href") or "")
    window.open(f"/meeting/settings?name={name}")
    page.fill("#description", "In the boathouse")
    page.fill("#starts", "2099-03-14T19:00")
    window.press("#save")
    page.evaluate(_HOLD_STILL)
    yield "meeting, changed"
    window.open(f"/mail?election={name}&kind=correction")
    yield "meeting's mail about changes"


def _meeting(window: Window, title: str, council: Council) -> Iterator[str]:
    page = window.page
    name = title.replace(" ", "-")
    holder, member = list(council.codes)[-2:]

    def show(path: str, ready: str = "main") -> None:
        window.open(f"/meeting{path}?name={name}")
        page.wait_for_selector(ready)
        page.evaluate(_HOLD_STILL)
        page.evaluate(_OPEN_ALL)

    yield from _new_meeting(window, title)
    window.press("a[href$='kind=election']")
    page.fill("[name='q0.text']", "Who shall chair?")
    page.fill("[name='q0.choices']", "Ann\nBen")
    page.uncheck("#secret")
    page.evaluate(_OPEN_ALL)
    yield "meeting's vote"
    window.press("#save")
    yield "meeting, planned"
    yield from _changed_meeting(window, name)
    show("")
    window.press("form[action='/meeting/begin'] button")
    yield "meeting, begun early"
    window.press("form[action='/meeting/begin'] button")
    show("/proxies")
    page.fill("#member", member)
    page.fill("#holder", holder)
    window.press("form[action='/meeting/proxy'] button")
    yield "proxies"
    show("/door")
    page.fill("#q", holder)
    window.press("#find [type=submit]")
    window.press(f"[name=arrives]:has-text('{holder}')")
    page.fill("#q", holder)
    window.press("#find [type=submit]")
    yield "meeting's door"
    yield from _chairing(window, show)
    show("/codes")
    yield "meeting's codes"
    file = council.cluster.folder.parent / "letters.csv"
    [letter] = council.office(
        lambda client: Electorate.of(client, open_codes(file), name).letters([holder])
    )
    vote = council.office(lambda client: client.get_meeting(name)).current.name
    assert council.office(
        lambda client: client.cast_vote(vote, [[0]], by=client.voter_by_code(code=letter.code))
    )
    show("/projector", "progress[value='1']")
    yield "projector, voting"
    council.office(lambda client: client.close_election(vote))
    page.evaluate("delete document.hidden")
    page.wait_for_selector(".verdict")  # the projector refreshes by itself
    yield "projector, result"
    show("", ".verdict")
    yield "meeting, result"
