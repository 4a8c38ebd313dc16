"""A browser window on one of the web servers, which records console messages and requests."""

from collections.abc import Generator
from contextlib import contextmanager
from typing import Any

from playwright.sync_api import Browser, Page, Request, ViewportSize

from support.pages.scriptless_voter import Visitor

TIMEOUT_MS = 30_000
PHONE = ViewportSize(width=390, height=800)
DESKTOP = ViewportSize(width=1280, height=900)
_STATUS = "Failed to load resource: the server responded with a status of 4"
"""How Chromium logs a 4xx response. Tests provoke those, so they are not the page's fault."""


@contextmanager
def next_page(page: Page) -> Generator[None]:
    """Wait after the block until another document has loaded.

    `expect_navigation` would also end at `history.replaceState`, which pages call after loading.
    The receipt takes the place of the review page within one document.
    """
    page.wait_for_load_state()
    if not page.evaluate("document.getElementById('cast')?.toggleAttribute('data-left', true)"):
        with page.expect_event("load"):
            yield
        return
    yield
    page.locator("body:not(:has(#cast[data-left])) h1").first.wait_for()
    page.wait_for_load_state()


def shown_text(page: Page) -> str:
    """Return the page's text, without the live region that repeats some of it for a while."""
    return page.evaluate(
        """() => {
          const spoken = document.getElementById("announcement")?.innerText ?? "";
          const text = document.body.innerText;
          const start = text.lastIndexOf(spoken);
          return text.slice(0, start) + text.slice(start + spoken.length);
        }"""
    )


class Window:
    """One page in its own browser context. `shape` overrides Playwright's context options.

    `complaints` has the console's messages and the page's errors, and `sent` all requests.
    """

    def __init__(self, browser: Browser, site_url: str, **shape: Any) -> None:
        self.site_url = site_url
        defaults: dict[str, Any] = {
            "viewport": PHONE,
            "locale": "en-GB",
            "ignore_https_errors": True,
        }
        self.context = browser.new_context(**defaults | shape)
        self.context.set_default_timeout(TIMEOUT_MS)
        self.page = self.context.new_page()
        self.complaints: list[str] = []
        self.sent: list[Request] = []
        self.page.on("console", lambda message: self._hear(message.text))
        self.page.on("pageerror", lambda error: self._hear(str(error)))
        self.page.on("request", self.sent.append)

    def _hear(self, complaint: str) -> None:
        if not complaint.startswith(_STATUS):
            self.complaints.append(complaint)

    def open(self, path: str) -> Page:
        """Open a page of the web server."""
        self.page.goto(self.site_url + path)
        return self.page

    def log_in(self, voter: Visitor) -> None:
        """Submit the login form with a voter's name and code."""
        if not self.page.is_visible("#name"):
            self.page.click("#older-letter summary")
        self.page.fill("#name", voter.name)
        self.page.fill("#code", voter.code)
        self.press("form[action='/login'] button")

    def end_voting(self) -> None:
        """End the voting of the election on the desk's page, even if members are not invited."""
        self.page.click("summary:has-text('End voting now')")
        self.page.check("form[action='/election/close'] [name=sure]")
        self.press("form[action='/election/close'] button")
        if self.page.get_by_role("button", name="End voting anyway").count():
            self.press("button:has-text('End voting anyway')")

    def press(self, button: str) -> None:
        """Press a button that leads to another page, and wait for that."""
        self.page.locator(button).first.wait_for()  # its own page may still be on the way
        with next_page(self.page):
            self.page.click(button)
