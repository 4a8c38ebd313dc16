"""Remake the screenshots in docs/images/: all of them, or those of the scenes that are named.

make screenshots
make screenshots SCENES="meeting paper"
"""

import argparse
import os
import shutil
import sys

from playwright.sync_api import sync_playwright

from screenshots.club import new_club
from screenshots.scenes import SCENES


def main() -> None:
    """Play each scene in a club of its own."""
    parser = argparse.ArgumentParser(description="Remake the manual's screenshots.")
    parser.add_argument("scenes", nargs="*", metavar="SCENE", help=", ".join(SCENES))
    names: list[str] = parser.parse_args().scenes or list(SCENES)
    if unknown := [name for name in names if name not in SCENES]:
        parser.error(f"there is no scene {unknown[0]}; choose from {', '.join(SCENES)}")
    chromium = shutil.which("chromium") or shutil.which("google-chrome")
    if chromium is None:
        sys.exit("error: Chromium is not installed (Debian's package is chromium)")
    os.environ.pop("QUORATE_CLUSTER", None)
    os.environ["QUORATE_UNCHECKED_DOMAINS"] = "example.org"
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=chromium)
        for name in names:
            with new_club(browser) as club:
                SCENES[name](club)


if __name__ == "__main__":
    main()
