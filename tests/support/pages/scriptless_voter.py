"""A voter with a browser that has no script: it keeps cookies, follows links, and sends forms.

A page stays as it was when it was shown. So the button "back" is to use an older one, a second tab
is to keep two, and another web server is to send a form there.
"""

from dataclasses import dataclass
from http.client import HTTPConnection
from http.cookies import SimpleCookie
from types import MappingProxyType
from urllib.parse import urlencode, urljoin, urlsplit

from support.pages.https import connect
from support.pages.parsing import Form, Given, Reader

TIMEOUT_S = 60.0
CHECK = "Check my ballot"
CAST = "Cast my ballot"
"""Buttons."""
NOTHING: Given = MappingProxyType({})


@dataclass(frozen=True, slots=True)
class Shown:
    """A page as a browser shows it. `at`: its address."""

    at: str
    status: int
    page: Reader
    headers: dict[str, str]

    @property
    def title(self) -> str:
        """What the tab says, without whose page it is."""
        return self.page.title.rpartition(" \N{EN DASH} ")[0]

    @property
    def text(self) -> str:
        """All its words, a blank between two."""
        return " ".join(self.page.text.split())

    def form(self, action: str) -> Form:
        """Return the form that is sent there."""
        return next(form for form in self.page.forms if form.action == action)


class Visitor:
    """Somebody before a browser, at one of the web servers, with her letter."""

    def __init__(self, site_url: str, name: str, code: str) -> None:
        self.site_url = site_url
        self.name = name
        self.code = code
        self.cookies: dict[str, str] = {}
        self.timeout_s = TIMEOUT_S

    def get(self, address: str) -> Shown:
        """Open an address, as seen from the web server."""
        return self._ask("GET", urljoin(self.site_url, address), "", {})

    def follow(self, shown: Shown, words: str) -> Shown:
        """Follow the link of these words."""
        return self._ask("GET", urljoin(shown.at, shown.page.links[words]), "", {})

    def press(self, shown: Shown, words: str, given: Given = NOTHING, *, at: str = "") -> Shown:
        """Press a button, after filling in its form. `at`: another web server to send it to."""
        form = next(form for form in shown.page.forms if words in form.buttons)
        to = urljoin(at or shown.at, form.buttons[words] or shown.at)
        return self._ask("POST", to, urlencode(form.filled(given), doseq=True), origin_of(shown))

    @property
    def letter(self) -> Given:
        """What is on it."""
        return {"name": self.name, "code": self.code}

    def log_in(self, election: str = "") -> Shown:
        """Type what is on the letter; go to that election's ballot, or to the list of them."""
        asked = self.get(f"/?{urlencode({'next': election})}" if election else "/")
        words = "Go to my ballot" if election else "See what I can vote on"
        return self.press(asked, words, self.letter)

    def review(self, election: str, given: Given) -> Shown:
        """Log in and fill in a ballot, as far as the page on which it is cast."""
        return self.press(self.log_in(election), CHECK, given)

    def cast(self, election: str, given: Given) -> Shown:
        """Do all of it; return the receipt, or why there is none."""
        return self.press(self.review(election, given), CAST)

    def _ask(self, method: str, address: str, body: str, headers: dict[str, str]) -> Shown:
        to = urlsplit(address)
        connection = self._connect(address)
        sent = headers | {"Accept-Language": "en", "Host": to.netloc}
        if self.cookies:
            sent["Cookie"] = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        if body or method == "POST":
            sent["Content-Type"] = "application/x-www-form-urlencoded"
        path = to.path + (f"?{to.query}" if to.query else "")
        try:
            connection.request(method, path, body or None, sent)
            answer = connection.getresponse()
            page = answer.read().decode()
        finally:
            connection.close()
        for line in answer.headers.get_all("Set-Cookie", []):
            self._keep(line)
        if answer.status == 303:
            return self._ask("GET", urljoin(address, answer.headers["Location"]), "", {})
        return Shown(address, answer.status, Reader(page), dict(answer.headers))

    def _connect(self, address: str) -> HTTPConnection:
        return connect(address, self.timeout_s)

    def _keep(self, line: str) -> None:
        for name, morsel in SimpleCookie(line).items():
            if morsel["max-age"] == "0":
                self.cookies.pop(name, None)
            else:
                self.cookies[name] = morsel.value


def origin_of(shown: Shown) -> dict[str, str]:
    """Return what a browser says of the page that a form was on."""
    parts = urlsplit(shown.at)
    return {"Origin": f"{parts.scheme}://{parts.netloc}"}
