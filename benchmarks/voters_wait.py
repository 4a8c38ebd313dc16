"""How long a voter waits between "Cast my ballot" and the receipt while a server fails.

    PYTHONPATH=tests python -P benchmarks/voters_wait.py [--rounds 7]

Three nodes and three web servers on this machine, and a real Chromium with the pages' script. Each
time it happens right before the voter presses the button, and is repaired before the next votes.
"""

import argparse
import os
import platform
import shutil
import statistics
import sys
import tempfile
import time
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright

from quorate_counting import Question
from support.pages import Council
from support.pages.faults import DEATHS, Death
from support.pages.window import Window

CHAIR = Question("chair", "Who shall chair?", ("Ann", "Ben"), "plurality")
_HAS_RECEIPT = "() => document.querySelector('h1')?.textContent === 'Your ballot is counted'"


def main() -> None:
    """Print a table in Markdown."""
    parser = argparse.ArgumentParser(description="How long a voter waits.")
    parser.add_argument("--rounds", type=int, default=7)
    rounds = parser.parse_args().rounds
    program = shutil.which("chromium")
    if program is None:
        sys.exit("needs Debian's package chromium")
    print(
        f"{platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}: "
        f"`{' '.join(sys.argv)}`; medians of {rounds} (range)\n"
    )
    print("| under her | she waits |\n|---|---|")
    with (
        tempfile.TemporaryDirectory() as folder,
        Council(Path(folder), voters=(len(DEATHS) + 1) * rounds) as council,
        sync_playwright() as playwright,
    ):
        args = [] if os.geteuid() else ["--no-sandbox"]
        browser = playwright.chromium.launch(executable_path=program, args=args)
        election = council.announce(CHAIR)
        for name, death in {"nothing happens": nothing, **DEATHS}.items():
            waits = [wait(council, browser, election, death) for _ in range(rounds)]
            seconds = f"{statistics.median(waits):.1f} s ({min(waits):.1f} to {max(waits):.1f})"
            print(f"| {name} | {seconds} |", flush=True)
        browser.close()


def nothing(_: Council) -> AbstractContextManager[None]:
    """Let all be well."""
    return nullcontext()


def wait(council: Council, browser: Browser, election: str, death: Death) -> float:
    """Return the seconds until a new voter has a receipt."""
    window = Window(browser, council.site_urls[0])
    window.open(f"/?next={election}")
    window.log_in(council.someone())
    window.press("text=Check my ballot")
    with death(council):
        began = time.monotonic()
        window.page.click("text=Cast my ballot")
        window.page.wait_for_function(_HAS_RECEIPT)  # `press` polls in steps of up to 0.5 s
        took = time.monotonic() - began
    window.context.close()
    council.cluster.wait_ready()
    return took


if __name__ == "__main__":
    main()
