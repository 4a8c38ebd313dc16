"""An officer at the desk without scripts, who reads pages, follows links and presses buttons."""

from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import httpx2

from support.browsers.passkeys import SoftPasskey
from support.pages.officer import open_desk
from support.pages.parsing import Form, Given, Reader


class DeskPage(Reader):
    """A page of the desk. `buttons` has each button's label, form, and own name and value."""

    def __init__(self, page: str) -> None:
        self.buttons: list[tuple[str, Form, dict[str, list[str]]]] = []
        super().__init__(page)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Skip self-closing tags, which are the shapes of inline images."""

    def handle_endtag(self, tag: str) -> None:
        """Also take text areas, and the values of buttons."""
        _, attributes = self._open[-1]
        text = self._text_by_depth[len(self._open)]
        if tag == "textarea":
            self.forms[-1].fields[attributes["name"]] = [text]
            self.forms[-1].offered[attributes["name"]] = set()
        if attributes.get("type") == "button" or (
            tag == "option" and self._open[-2][0] == "datalist"
        ):
            self._open.pop()  # neither is sent
            return
        if tag == "button":
            button_fields = (
                {attributes["name"]: [attributes["value"]]} if "name" in attributes else {}
            )
            self.buttons.append((" ".join(text.split()), self.forms[-1], button_fields))
        super().handle_endtag(tag)


class Officer:
    """Uses the desk through an HTTP client. `page` is the page that it shows now."""

    def __init__(self, browser: httpx2.Client) -> None:
        self.browser = browser
        self.url = ""
        self.page = DeskPage("")

    @property
    def text(self) -> str:
        """The page's words."""
        return " ".join(self.page.text.split())

    def open(self, path: str) -> str:
        """Open a page, and return its words."""
        return self._show(self.browser.get(path))

    def follow(self, link: str) -> str:
        """Follow the link with these words."""
        return self.open(self.page.links[link])

    def press(self, button: str, given: Given | None = None, *, times: int = 1) -> str:
        """Fill in the form of the first button that begins with these words, and send it."""
        matches = [
            (form, fields) for label, form, fields in self.page.buttons if label.startswith(button)
        ]
        assert matches, f"{button!r} is none of {[label for label, _, _ in self.page.buttons]}"
        form, button_fields = matches[0]
        for _ in range(times):
            data = form.filled(given or {}) | button_fields
            self._show(self.browser.post(form.action, data=data))
        return self.text

    def end_voting(self) -> str:
        """End the voting of the election on this page, even if members are not invited."""
        self.press("End voting now", {"sure": "yes"})
        is_asked_again = any(label == "End voting anyway" for label, _, _ in self.page.buttons)
        return self.press("End voting anyway") if is_asked_again else self.text

    def close_vote(self, *, times: int = 1) -> None:
        """Close a meeting's open vote, even if ballots are still missing."""
        if "still missing" in self.press("Close the vote", times=times):
            self.press("Close the vote anyway", times=times)

    def _show(self, response: httpx2.Response) -> str:
        assert response.status_code < 500, response.text
        self.url = str(response.url)
        self.page = DeskPage(response.text)
        return self.text


def browser_at(origin: str) -> httpx2.Client:
    """Return a browser that is on a page of this origin."""
    return httpx2.Client(
        base_url=origin, headers={"Origin": origin}, follow_redirects=True, timeout=60
    )


@contextmanager
def officer_at_desk(folder: Path) -> Generator[Officer]:
    """Start a desk in the folder, and log in."""
    with open_desk(folder) as link:
        origin, _, secret = link.partition("/#")
        with browser_at(origin) as browser:
            assert browser.post("/open", data={"secret": secret}).status_code == 200
            yield Officer(browser)


@contextmanager
def officer_at_hosted_desk(link: str) -> Generator[Officer]:
    """Accept an invitation with a new passkey. The link must name the officer."""
    origin, _, token = link.partition("/invitation#")
    with browser_at(origin) as browser:
        fields = {"token": token}
        options = browser.post("/invitation/options", data=fields).raise_for_status().json()
        fields["credential"] = SoftPasskey(origin).create(options)
        browser.post("/invitation", data=fields).raise_for_status()
        yield Officer(browser)
