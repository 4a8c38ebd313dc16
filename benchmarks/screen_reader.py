"""How often Orca speaks each step of a ballot and of a meeting, in Chromium and in Firefox.

    PYTHONPATH=tests dbus-run-session python -P benchmarks/screen_reader.py [--rounds 3] [--verbose]

It needs Debian's packages orca, speech-dispatcher-espeak-ng, xvfb, openbox, xdotool, chromium and
firefox-esr. The keys are real ones, since Orca acts differently after a key. What it says is read
from its log.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Generator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path

from playwright.sync_api import Error, Page, sync_playwright

from quorate_office.meetings import secret
from support.browsers.firefox import Firefox, firefox
from support.browsers.webdriver import process_group, virtual_screen
from support.nodes.cluster import eventually
from support.pages.ballots import Poll
from support.pages.council import KINDS, Council
from support.pages.meeting import ROOF, Assembly

CHAIR, _, REPAIRS, *_ = KINDS
LISTEN_S = 12.0
PAUSE_S = 1.5  # a listener hears a step out before they press the next key
LOG_SETTINGS = """\
import orca.debug
orca.debug.debugFile = open({log!r}, "w", buffering=1, encoding="utf-8")
orca.debug.debugLevel = orca.debug.LEVEL_INFO
"""
SPEECH_SETTINGS = 'AudioOutputMethod "libao"\nAddModule "espeak-ng" "sd_espeak-ng" ""\n'
"""Without a sound card, the default output would block Orca."""
FOCUS = """async (words) => {
  const wordsOf = (element) => element.ariaLabel ?? (element.closest("label") ?? element).innerText;
  const controls = [...document.querySelectorAll("main :is(button, input)")];
  const shown = controls.filter((control) => control.offsetParent);
  const found = shown.find((control) => wordsOf(control).includes(words));
  const hadFocus = found === document.activeElement;
  found?.focus();
  return hadFocus;
}"""


def xdotool(*arguments: str) -> None:
    """Use the screen's keyboard or mouse."""
    subprocess.run(["/usr/bin/xdotool", *arguments], check=True)


class Listener:
    """A member who uses a tab by keyboard. `heard` has, for each step, whether it was spoken."""

    def __init__(self, tab: Page | Firefox, log: Path, *, is_verbose: bool) -> None:
        self.tab = tab
        self.heard = defaultdict[str, list[bool]](list)
        self._log = log
        self._is_verbose = is_verbose

    def enter(self, address: str) -> None:
        """Load a first page, and click its margin: a new window's focus is in the address bar."""
        self.tab.goto(address)
        time.sleep(2 * PAUSE_S)
        xdotool("getactivewindow", "mousemove", "--window", "%1", "20", "400", "click", "1")

    def follow(self, link: str) -> None:
        """Follow a link, which leaves the focus in the page."""
        self.tab.evaluate("async (link) => !setTimeout(() => location.assign(link))", link)

    def focus(self, words: str) -> None:
        """Move to the control with these words. Orca moves the focus while it reads a new page."""

        def has_kept_focus() -> bool:
            time.sleep(PAUSE_S)
            with suppress(Error, AssertionError):  # the page is still changing
                return bool(self.tab.evaluate(FOCUS, words))
            return False

        eventually(has_kept_focus, f"the focus stays on {words}")

    def press(self, words: str) -> None:
        """Press a button, or tick a choice."""
        self.focus(words)
        xdotool("key", "space")

    @contextmanager
    def hears(self, step: str, *phrases: str) -> Generator[None]:
        """Note whether Orca speaks all the phrases after the block has begun."""
        start = self._log.stat().st_size
        yield
        deadline = time.monotonic() + LISTEN_S

        def has_heard() -> bool:
            speech = self._speech_since(start)
            return all(phrase in speech for phrase in phrases)

        while not has_heard() and time.monotonic() < deadline:
            time.sleep(0.2)
        time.sleep(PAUSE_S)
        self.heard[step].append(has_heard())
        if self._is_verbose:
            sys.stderr.write(f"{step}: {has_heard()}: {self._speech_since(start)}\n")

    def _speech_since(self, start: int) -> str:
        with self._log.open("rb") as log:
            log.seek(start)
            lines = log.read().decode(errors="replace")
        return " | ".join(re.findall(r"SPEECH OUTPUT: '(.*?)'\s*(?:\{|voice)", lines))


def cast_ballot(listener: Listener, council: Council, *, is_secret: bool) -> None:
    """Cast a ballot with a choice and a ranking, after one error."""
    kind = "Secret ballot" if is_secret else "Ordinary ballot"
    link = Poll(council, [CHAIR, REPAIRS], is_secret=is_secret).link(council.someone())
    with listener.hears(f"{kind}: the question", CHAIR.text):
        listener.follow(link)
    with listener.hears(f"{kind}: an error", "Something is missing or wrong", "Question 1"):
        listener.press("Check my ballot")
    listener.press("Ben Bold")
    listener.press("Next rank: roof")
    with listener.hears(f"{kind}: a rank", "is number 2"):
        listener.press("Next rank: jetty")
    with listener.hears(f"{kind}: removing a rank", "Remove from the ranking: roof", "no rank"):
        listener.press("Remove from the ranking: roof")
    listener.focus("Check my ballot")
    with listener.hears(f"{kind}: not cast yet, and the answers", "Not cast yet", "Ben Bold"):
        listener.press("Check my ballot")
    with listener.hears(f"{kind}: cast", "ballot is cast" if is_secret else "ballot is counted"):
        listener.press("Cast my ballot")


def attend_meeting(listener: Listener, council: Council, folder: Path, *, is_secret: bool) -> None:
    """Vote on one motion, after one error."""
    kind = "Meeting, secret vote" if is_secret else "Meeting"
    meeting = Assembly(council)
    member, *others = (council.someone() for _ in range(3))
    charter = council.office(lambda client: secret.prepare(client, folder, meeting.name))
    meeting.admit(member, *others)
    fragment = f"code={member.code}&m={charter.fingerprint.replace('-', '')}"
    listener.follow(f"{member.site_url}/?link=1&meeting={meeting.name}#{fragment}")
    time.sleep(4 * PAUSE_S)
    vote = meeting.prepare(secret=is_secret)

    def do(step: Callable[..., object]) -> object:
        return council.office(lambda client: step(client, folder, meeting.name, vote))

    with listener.hears(f"{kind}: the question", "is open", ROOF.text):
        if is_secret:
            do(secret.open_secret_vote)
        else:
            council.office(lambda client: client.open_vote(meeting.name, vote))
    with listener.hears(f"{kind}: an error", "Choose your answer first"):
        listener.press("Cast my ballot")
    listener.press("Yes")
    with listener.hears(f"{kind}: cast", "ballot is cast" if is_secret else "ballot is counted"):
        listener.press("Cast my ballot")
    with listener.hears(f"{kind}: the outcome", ROOF.text, "Adopted"):
        for other in others if is_secret else ():
            meeting.vote_yes_in_secret(vote, other, folder)
        council.office(lambda client: client.close_election(vote))
        if is_secret:
            eventually(lambda: do(secret.advance_secret_vote).done, "the vote is opened")


@contextmanager
def chromium_tab(_: Path) -> Generator[Page]:
    """Run Chromium on the screen."""
    flags = ["--force-renderer-accessibility", "--no-sandbox", "--disable-gpu"]
    with sync_playwright() as playwright:
        launch = playwright.chromium.launch
        with launch(executable_path="/usr/bin/chromium", headless=False, args=flags) as browser:
            yield browser.new_page(locale="en-GB", no_viewport=True)


@contextmanager
def orca(folder: Path) -> Generator[Path]:
    """Run Orca with its default settings, and yield its log."""
    log = folder / "orca.log"
    (folder / "orca").mkdir()
    (folder / "orca/orca-customizations.py").write_text(LOG_SETTINGS.format(log=str(log)))
    (folder / "speechd.conf").write_text(SPEECH_SETTINGS)
    (folder / ".libao").write_text("default_driver=null\n")
    socket = folder / "speechd.sock"
    environment = os.environ | {
        "HOME": str(folder),
        "SPEECHD_ADDRESS": f"unix_socket:{socket}",
        "XDG_DATA_HOME": str(folder),
    }
    speech = ["speech-dispatcher", "--run-single", "--timeout=0", f"--socket-path={socket}"]
    with ExitStack() as stack:
        stack.enter_context(process_group([*speech, f"--config-dir={folder}"], env=environment))
        eventually(socket.exists, "the speech server listens")
        stack.enter_context(process_group(["orca"], env=environment))
        eventually(lambda: log.exists() and b"SPEECH OUTPUT" in log.read_bytes(), "Orca speaks")
        yield log


def main() -> None:
    """Print a table in Markdown."""
    parser = argparse.ArgumentParser(description="How often Orca speaks each step.")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--verbose", action="store_true", help="print what Orca says")
    given = parser.parse_args()
    browsers = {
        "Chromium": chromium_tab,
        "Firefox": partial(firefox, "firefox-esr", is_headless=False),
    }
    heard = {}
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        council = stack.enter_context(Council(folder, voters=20))
        display = stack.enter_context(virtual_screen())
        os.environ.update(DISPLAY=display, ACCESSIBILITY_ENABLED="1", GNOME_ACCESSIBILITY="1")
        stack.enter_context(process_group(["openbox"]))
        log = stack.enter_context(orca(folder))
        for name, start in browsers.items():
            (folder / name).mkdir()
            with start(folder / name) as tab:
                listener = Listener(tab, log, is_verbose=given.verbose)
                listener.enter(council.site_urls[0])
                for is_secret in [False, True] * given.rounds:
                    cast_ballot(listener, council, is_secret=is_secret)
                    attend_meeting(listener, council, folder, is_secret=is_secret)
                heard[name] = listener.heard
    print("| Step | Chromium | Firefox |\n|---|---|---|")
    for step in heard["Chromium"]:
        counts = [f"{sum(steps[step])} of {len(steps[step])}" for steps in heard.values()]
        print(f"| {step} | {' | '.join(counts)} |")


if __name__ == "__main__":
    main()
