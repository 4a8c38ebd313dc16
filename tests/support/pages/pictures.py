"""Screenshots for people to look at. Only `make pictures` takes them: no test reads one."""

import os
from pathlib import Path

from playwright.sync_api import Page

FOLDER = os.environ.get("QUORATE_PICTURES")


def save_picture(page: Page, name: str) -> None:
    """Save the whole page as NAME.png. Slashes in the name make folders."""
    if FOLDER:
        page.screenshot(path=Path(FOLDER, f"{name}.png"), full_page=True)
