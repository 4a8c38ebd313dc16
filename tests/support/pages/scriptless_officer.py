"""An officer whose browser runs no scripts: she reads pages, follows links and presses buttons."""

from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import httpx2

from support.pages.officer import open_desk
from support.pages.parsing import Form, Given, Reader


class DeskPage(Reader):
    """A page of the desk. `buttons` has each one's words, its form, and what it adds to that."""

    def __init__(self, page: str) -> None:
        self.buttons: list[tuple[str, Form, dict[str, list[str]]]] = []
        super().__init__(page)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Skip the parts of pictures."""

    def handle_endtag(self, tag: str) -> None:
        """Also take text areas, and the values of buttons."""
        has = self._open[-1][1]
        said = self._said[len(self._open)]
        if tag == "textarea":
            self.forms[-1].fields[has["name"]] = [said]
            self.forms[-1].offered[has["name"]] = set()
        if has.get("type") == "button" or (tag == "option" and self._open[-2][0] == "datalist"):
            self._open.pop()  # neither is sent
            return
        if tag == "button":
            own = {has["name"]: [has["value"]]} if "name" in has else {}
            self.buttons.append((" ".join(said.split()), self.forms[-1], own))
        super().handle_endtag(tag)


class Officer:
    """`page` is what she has before her."""

    def __init__(self, browser: httpx2.Client) -> None:
        self.browser = browser
        self.url, self.page = "", DeskPage("")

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
        found = [each for each in self.page.buttons if each[0].startswith(button)]
        assert found, f"{button!r} is none of {[each[0] for each in self.page.buttons]}"
        _, form, own = found[0]
        for _ in range(times):
            self._show(self.browser.post(form.action, data=form.filled(given or {}) | own))
        return self.text

    def _show(self, response: httpx2.Response) -> str:
        assert response.status_code < 500, response.text
        self.url, self.page = str(response.url), DeskPage(response.text)
        return self.text


@contextmanager
def officer_at_desk(folder: Path) -> Generator[Officer]:
    """Start a desk in the folder, and log in."""
    with open_desk(folder) as link:
        here, _, secret = link.partition("/#")
        with httpx2.Client(
            base_url=here, headers={"Origin": here}, follow_redirects=True, timeout=60
        ) as browser:
            assert browser.post("/open", data={"secret": secret}).status_code == 200
            yield Officer(browser)
