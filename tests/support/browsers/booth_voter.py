"""Drives the booth, the voting page for sealed ballots, as a voter in a real browser."""

from pathlib import Path
from urllib.parse import urlencode

from playwright.sync_api import Browser, BrowserContext, Page, Request, expect

_LOGIN_KEYS = ("quorate-booth", "quorate-several")


class Visitor:
    """A voter's tab. Given a browser context, it opens as a further tab of that context.

    `sent` has the address and body of each request, and `complaints` the console's messages.
    """

    def __init__(self, browser: Browser | BrowserContext, address: str, **letter: str) -> None:
        if isinstance(browser, Browser):
            browser = browser.new_context(locale="en", ignore_https_errors=True)
        self.page: Page = browser.new_page()
        self._address = address
        self.sent: list[tuple[str, str]] = []
        self.complaints: list[str] = []
        self.page.on("request", self._note)
        self.page.on("pageerror", lambda error: self.complaints.append(str(error)))
        self.page.on("console", lambda message: self._hear(message.text))
        self.follow_link(**letter)

    def follow_link(self, **letter: str) -> None:
        """Open the link of a letter in this tab."""
        self.page.goto(f"{self._address}/booth/" + (f"#{urlencode(letter)}" if letter else ""))

    def follow_personal_link(self, **letter: str) -> None:
        """Open the link of an invitation, which logs in at once."""
        self.page.goto(f"{self._address}/booth/?link=1#{urlencode(letter)}")

    def _hear(self, complaint: str) -> None:
        # Other tests start containers, which changes the network. The page then retries.
        if "ERR_NETWORK_CHANGED" not in complaint:
            self.complaints.append(complaint)

    def _note(self, request: Request) -> None:
        self.sent.append((request.url, request.post_data or ""))

    def sees(self, text: str) -> None:
        """Wait until the page shows this text."""
        expect(self.page.locator("main")).to_contain_text(text)

    def press(self, button: str) -> None:
        """Press the button with this label."""
        self.page.get_by_role("button", name=button, exact=True).click()

    def choose_language(self, name: str) -> None:
        """Open the menu of languages, and choose one."""
        self.page.locator("#language summary").click()
        self.press(name)
        self.page.locator("#language summary", has_text=name).wait_for()

    def unfold(self, summary: str) -> None:
        """Open a folded part of the page, unless it is open."""
        element = self.page.locator("summary", has_text=summary)
        element.evaluate("(summary) => summary.parentElement.open = true")

    def fill(self, **fields: str) -> None:
        """Type into fields by their names."""
        for name, value in fields.items():
            self.page.locator(f"[name={name}]").fill(value)

    def choose(self, choice: str) -> None:
        """Select a choice, and go on to the review."""
        self.page.get_by_label(choice, exact=True).check()
        self.press("Check my ballot")
        self.sees(choice)

    def save(self, button: str, file: Path) -> Path:
        """Press a download button, and save the file."""
        with self.page.expect_download() as saved:
            self.press(button)
        saved.value.save_as(file)
        return file

    def cast_on_shared_device(self) -> None:
        """Cast the ballot under review, and let the browser keep nothing."""
        self.page.get_by_label("This is a shared device").check()
        self.press("Cast my ballot")

    def save_ballot(self, file: Path) -> Path:
        """Save the ballot file, which is folded away if the browser keeps the ballot."""
        self.sees("Save my ballot file")
        folded = self.page.locator("main details")
        folded.evaluate_all("all => all.map(details => details.open = true)")
        return self.save("Save my ballot file", file)

    def stored(self) -> dict[str, str]:
        """Return the browser's local storage, without the booth's entries about logins."""
        entries: dict[str, str] = self.page.evaluate("() => ({ ...localStorage })")
        return {name: value for name, value in entries.items() if name not in _LOGIN_KEYS}

    def come_back(self, file: Path, number: int | None = None) -> None:
        """Open a ballot file. Without a link, the page asks for the number on the letter."""
        self.press("Use my ballot file")
        self.page.set_input_files("[name=file]", file)
        if number:
            self.fill(**{"own-number": str(number)})
        self.press("Go on")
