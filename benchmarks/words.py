"""How much an officer and a member read and click, counted in Chromium.

    PYTHONPATH=tests .venv/bin/python -P benchmarks/words.py [--quorate PROGRAM] [--pictures DIR]
        [--hosted]

A club of 25 runs `quorate start`, and holds a secret board election with a motion, a quorum and
paper. With `--quorate`, the program of another installation does, from version 0.4 on. With
`--hosted`, the officer works at a hosted desk, from her first page after making a passkey.

A screen is a page load. Its words are the whole page's `innerText` as the person leaves it: with
the menu and previews, and without closed folds and unchosen options. A click is a link, a button,
a box, a fold or a file's choice. Typing is none.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Generator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from playwright.sync_api import Page, ViewportSize, sync_playwright

from support.nodes.cluster import eventually, free_ports
from support.pages.chromium import FULL_BROWSER, HEADLESS_SHELL, launch_options
from support.pages.hosted_desk import enrol
from support.pages.window import shown_text
from support.services.mail_server import MailServer, text_of

LAPTOP, PHONE = ViewportSize(width=1366, height=768), ViewportSize(width=375, height=667)
MEMBERS = [
    f"{given} {family}"
    for family in ("Lang", "Keller", "Okafor", "Rossi", "Novak", "Winter")
    for given in ("Ada", "Bruno", "Carla", "David", "Elena")
]
CANDIDATES = ("Ann Archer", "Ben Bold", "Cyn Cole", "Dan Dale", "Eva Eck")
BALLOTS = ((0, 1, 2), (0, 1, 3)) * 4 + ((0, 1, 4),)
"""Just the quorum. A lot decides the last seat."""


def count_words(text: str) -> int:
    """Count what stands between spaces and has a letter or a digit."""
    return sum(any(map(str.isalnum, each)) for each in text.split())


class Reader:
    """A person on one path. `screens` has the words of each, and `pictures` gets a copy."""

    def __init__(self, page: Page, title: str, pictures: Path | None = None) -> None:
        self.page, self.title, self.pictures = page, title, pictures
        self.clicks, self.screens = 0, list[tuple[str, int]]()

    def sees(self, selector: str) -> bool:
        """Return whether the page shows this."""
        return self.page.locator(f"{selector} >> visible=true").count() > 0

    def read(self) -> None:
        """Count the words of the screen, once it is complete."""
        self.page.wait_for_selector("[data-running]", state="detached")
        text = shown_text(self.page)
        unchosen = self.page.locator("select:visible option:not(:checked)").all_text_contents()
        words = count_words(text) - count_words(" ".join(unchosen))
        self.screens.append((urlsplit(self.page.url).path, words))
        if self.pictures:
            name = f"{self.title.split()[0].lower()}-{len(self.screens):02}"
            (self.pictures / f"{name}.txt").write_text(text)
            self.page.screenshot(path=self.pictures / f"{name}.png", full_page=True)

    def click(self, selector: str) -> None:
        """Click something that stays on the screen."""
        self.clicks += 1
        self.page.click(f"{selector} >> visible=true")

    def go(self, selector: str) -> None:
        """Read the screen, and click on to the next."""
        self.page.wait_for_selector(f"{selector} >> visible=true")
        self.read()
        with self.page.expect_event("load"):
            self.click(selector)

    def if_asked(self, selector: str, *, leaves: bool = False) -> None:
        """Take a step that only some versions have."""
        if self.sees(selector):
            (self.go if leaves else self.click)(selector)

    def type(self, fields: Mapping[str, str]) -> None:
        """Fill in fields by their names."""
        for name, text in fields.items():
            self.page.fill(f"[name='{name}']", text)

    def report(self) -> None:
        """Read the last screen, and print the path."""
        self.read()
        words = sum(count for _, count in self.screens)
        print(f"{self.title}: {self.clicks} clicks, {len(self.screens)} screens, {words} words")
        print("  " + ", ".join(f"{path} {count}" for path, count in self.screens), flush=True)


def import_list(officer: Reader, numbers: range) -> None:
    """Import these members, remove the others, and go on to the templates."""
    if not officer.sees("#file"):
        officer.go("a[href='/roll']")
    if not officer.sees("#file"):
        officer.go("a[href='/roll/import']")
    rows = "".join(f"{100 + at},{MEMBERS[at]},m{at}@example.org\n" for at in numbers)
    content = f"Member number,Name,E-mail\n{rows}".encode()
    officer.clicks += 1
    officer.page.set_input_files("#file", {"name": "a.csv", "mimeType": "", "buffer": content})
    officer.go("form:has(#file) button")
    officer.if_asked("[name=strike], [name=absent][value=remove]")
    if not officer.sees("form[action='/roll/begin']"):
        officer.go("#columns button")
    officer.if_asked("[name=sure]")
    officer.go("form[action='/roll/begin'] button")
    officer.page.wait_for_selector("[data-live]", state="detached")
    officer.page.wait_for_load_state()
    if not officer.sees(".templates, a[href='/draft/templates']"):
        officer.go("nav a[href='/']")
    if not officer.sees(".templates"):
        officer.go("a[href='/draft/templates']")


def write_ballot(officer: Reader) -> None:
    """Fill in the form."""
    officer.go("a[href$='template=board']")
    board = {"q0.text": "Who shall be on the board?", "q0.choices": "\n".join(CANDIDATES)}
    officer.type({"title": "Board election 2027", **board})
    (officer.click if officer.sees("#questions") else officer.go)("[value=add-motion]")
    officer.type({"q1.text": "Shall the annual fee rise to 60 euros?"})
    officer.click("[name=paper]")
    officer.if_asked("details:has(#quorum) summary")
    officer.type({"quorum": "1/3"})
    officer.page.wait_for_selector("#ballot-preview >> text=60 euros")


def save_key_and_open(officer: Reader) -> str:
    """Go from the draft to the open election, and return the key's passphrase, if shown."""
    save = "form[action='/secret/backup'] button"
    if not officer.sees("#suggested"):
        with officer.page.expect_download():
            officer.go(save)
        return ""
    passphrase = officer.page.inner_text("#suggested")
    with officer.page.expect_download():
        officer.click(save)
    officer.go("#written-down")
    officer.type({"passphrase": passphrase})
    officer.if_asked("[name=sure]")
    officer.go("form[action='/secret/announce'] button")
    return passphrase


def open_and_invite(officer: Reader, mail: MailServer) -> str:
    """Go from the filled form to sent invitations, and return the key's passphrase, if shown."""
    officer.go("#election .save button")
    passphrase = save_key_and_open(officer)
    if urlsplit(officer.page.url).path == "/election":
        officer.go(".next a[href^='/mail']")
    officer.if_asked("button[value=account]", leaves=True)
    if officer.sees("#account"):
        officer.click("[name=provider][value=other]")
        officer.type({"sender": "vote@example.org", "server": mail.url})
        officer.go("#account button")
    officer.if_asked("[name=sure]")
    officer.go("button[value=send]")
    return passphrase


def mail_to(mail: MailServer, member: int, number: int) -> tuple[str, str]:
    """Wait for a member's mail with this number, from 0, and return its text and its link."""
    address = f"m{member}@example.org"
    eventually(lambda: len(mail.to(address)) > number, f"{address} has mail", 120)
    text = text_of(mail.to(address)[number])
    return text, re.findall(r"http://\S+", text)[0]


def bottom_of(page: Page, text: str) -> int:
    """Return how far down the first element with a text ends, in pixels."""
    found = page.locator(f"text={text} >> visible=true").first
    return round(found.evaluate("(each) => each.getBoundingClientRect().bottom + scrollY"))


def vote(voter: Reader, choices: tuple[int, ...]) -> None:
    """Go from the ballot to the receipt."""
    for choice in (*(CANDIDATES[at] for at in choices), "Yes"):
        voter.click(f"label:has-text('{choice}') input")
    for button in ("Check my ballot", "Cast my ballot"):
        voter.page.wait_for_selector(f"button:has-text('{button}')")
        voter.read()
        voter.click(f"button:has-text('{button}')")
    voter.page.wait_for_selector("text=Save my ballot file", state="attached")


def publish(officer: Reader, passphrase: str) -> None:
    """End the voting, count, and mail the result."""
    officer.go("a[href^='/election?']")
    officer.click("summary:has-text('End voting now')")
    officer.click("[name=sure]")
    officer.go("form[action='/election/close'] button")
    officer.go("form[action='/paper/finish'] button")
    if passphrase:
        officer.type({"passphrase": passphrase})
    officer.go("form[action='/secret/open'] button")
    officer.go("a:has-text('Tell the members')")
    officer.if_asked("[name=sure]")
    officer.go("button[value=send]")


def walk(desk: Page, mail: MailServer, pictures: Path | None) -> None:
    """Hold the election, and begin next year's."""
    officer = Reader(desk, "Start to invitations", pictures)
    if not officer.sees("#name"):
        officer.go("main a[href='/settings']")
    officer.type({"name": "Sailing club", "contact": "Grace Holt, 030 1234567"})
    officer.if_asked("form[action='/settings'] button", leaves=True)
    import_list(officer, range(25))
    write_ballot(officer)
    passphrase = open_and_invite(officer, mail)
    officer.report()

    for member, choices in enumerate(BALLOTS):
        text, link = mail_to(mail, member, 0)
        phone = desk.context.browser.new_page(viewport=PHONE, locale="en-GB")
        phone.set_default_timeout(120_000)
        phone.goto(link)
        voter, first = Reader(phone, "Voter", None if member else pictures), CANDIDATES[0]
        bottom = bottom_of(phone, first)
        vote(voter, choices)
        if not member:
            voter.report()
            print(f"  Invitation: {count_words(text)} words. {first} ends at {bottom} px")

    officer = Reader(desk, "Count and result", pictures)
    publish(officer, passphrase)
    officer.report()
    phone.goto(mail_to(mail, len(BALLOTS) - 1, 1)[1])
    last, height = bottom_of(phone, "/Adopted/"), phone.evaluate("document.body.scrollHeight")
    Reader(phone, "Result", pictures).report()
    print(f"  The last outcome ends at {last} px, of {height}")

    officer.go("nav a[href='/']")
    officer = Reader(desk, "Next year", pictures)
    import_list(officer, range(2, 28))
    officer.go("form:has(#copy) button")
    officer.type({"title": "Board election 2028"})
    open_and_invite(officer, mail)
    officer.report()


@contextmanager
def hosted_desk(program: Path, club: Path, site: str) -> Generator[str]:
    """Run a hosted desk beside the club's own, and yield its first officer's invitation."""
    port = free_ports(1)
    desk = [program, "--cluster", club / "cluster", "desk"]
    folder = ["--folder", club.with_name("hosted")]
    addresses = [f"--public-url=http://localhost:{port}", f"--listen=127.0.0.1:{port}"]
    command = [*desk, *addresses, "--site", site, *folder]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        try:
            process.stdout.readline()  # it listens
            yield subprocess.check_output([*desk, "invite", "Grace", *folder], text=True).strip()
        finally:
            process.terminate()


def main() -> None:
    """Start everything in a temporary folder, and print each path."""
    parser = argparse.ArgumentParser(description="Count the words and clicks of an election.")
    parser.add_argument("--quorate", type=Path, default=Path(sys.executable).with_name("quorate"))
    parser.add_argument("--pictures", type=Path, help="a folder for each screen and its text")
    parser.add_argument("--hosted", action="store_true", help="work at a hosted desk")
    options = parser.parse_args()
    if options.pictures:
        options.pictures.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        home = stack.enter_context(tempfile.TemporaryDirectory())
        start = ["start", "--no-browser", "--json", "--port", str(free_ports(14))]
        quorate = subprocess.Popen(
            [options.quorate.absolute(), *start, f"{home}/club"],
            env=os.environ | {"HOME": home},
            stdout=subprocess.PIPE,
        )
        stack.callback(stack.enter_context(quorate).terminate)
        started = next(event for event in map(json.loads, quorate.stdout) if "link" in event)
        driver = stack.enter_context(sync_playwright())
        browser = driver.chromium.launch(**launch_options(HEADLESS_SHELL or FULL_BROWSER))
        desk = browser.new_page(viewport=LAPTOP, locale="en-GB")
        desk.set_default_timeout(120_000)
        if options.hosted:
            hosting = hosted_desk(options.quorate.absolute(), Path(home, "club"), started["site"])
            enrol(desk, stack.enter_context(hosting))
        else:
            desk.goto(started["link"])
        desk.wait_for_selector(".sidebar nav")
        walk(desk, stack.enter_context(MailServer()), options.pictures)


if __name__ == "__main__":
    main()
