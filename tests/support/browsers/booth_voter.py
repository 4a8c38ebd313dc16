"""A voter in front of the sealed page: what she reads, presses and saves, in a real browser."""

from pathlib import Path
from urllib.parse import urlencode

from playwright.sync_api import Browser, BrowserContext, Page, Request, expect

_OF_LOGINS = ("quorate-booth", "quorate-several")


class Visitor:
    """Her page. `sent`: address and body of each request; `complaints`: of the browser.

    Given a context instead of a browser, she opens another tab in it.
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
        if "ERR_NETWORK_CHANGED" not in complaint:  # containers come and go: the page asks again
            self.complaints.append(complaint)

    def _note(self, request: Request) -> None:
        self.sent.append((request.url, request.post_data or ""))

    def sees(self, text: str) -> None:
        """Wait until the page says something."""
        expect(self.page.locator("main")).to_contain_text(text)

    def press(self, button: str) -> None:
        """Press a button by what it says."""
        self.page.get_by_role("button", name=button, exact=True).click()

    def choose_language(self, name: str) -> None:
        """Open the menu of languages, and choose one."""
        self.page.locator("#language summary").click()
        self.press(name)
        self.page.locator("#language summary", has_text=name).wait_for()

    def unfold(self, summary: str) -> None:
        """Open a folded part of the page, unless it is open."""
        found = self.page.locator("summary", has_text=summary)
        found.evaluate("(each) => each.parentElement.open = true")

    def fill(self, **fields: str) -> None:
        """Type into fields by their names."""
        for name, value in fields.items():
            self.page.locator(f"[name={name}]").fill(value)

    def choose(self, choice: str) -> None:
        """Make a choice, and look at it once more."""
        self.page.get_by_label(choice, exact=True).check()
        self.press("Check my ballot")
        self.sees(choice)

    def save(self, button: str, file: Path) -> Path:
        """Save what a button offers."""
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
        self.page.locator("main details").evaluate_all("all => all.map(each => each.open = true)")
        return self.save("Save my ballot file", file)

    def stored(self) -> dict[str, str]:
        """Return the browser's local storage, without what it knows of logins to the booth."""
        entries: dict[str, str] = self.page.evaluate("() => ({ ...localStorage })")
        return {name: each for name, each in entries.items() if name not in _OF_LOGINS}

    def come_back(self, file: Path, number: int | None = None) -> None:
        """Open a ballot file. Without a link, the page asks for the number on the letter."""
        self.press("Use my ballot file")
        self.page.set_input_files("[name=file]", file)
        if number:
            self.fill(**{"own-number": str(number)})
        self.press("Go on")
