"""A voter with a browser that has no script: it keeps cookies, follows links, and sends forms.

A `Shown` page never changes. To go back, a test uses an older page. For a second tab it keeps two,
and to switch web servers it passes `at` to `press`.
"""

from dataclasses import dataclass
from http.client import HTTPConnection
from http.cookies import SimpleCookie
from types import MappingProxyType
from urllib.parse import urlencode, urljoin, urlsplit

from support.pages.https import connect
from support.pages.parsing import Form, Given, Reader

TIMEOUT_S = 60.0
# The labels of buttons.
CHECK = "Check my ballot"
CAST = "Cast my ballot"
NOTHING: Given = MappingProxyType({})


@dataclass(frozen=True, slots=True)
class Shown:
    """A page as a browser shows it. `at` is its address."""

    at: str
    status: int
    page: Reader
    headers: dict[str, str]

    @property
    def title(self) -> str:
        """The page's title, without the site's name."""
        return self.page.title.rpartition(" \N{EN DASH} ")[0]

    @property
    def text(self) -> str:
        """The page's text, with single spaces between words."""
        return " ".join(self.page.text.split())

    def form(self, action: str) -> Form:
        """Return the form with this `action`."""
        return next(form for form in self.page.forms if form.action == action)


class Visitor:
    """A voter with a name and a code, who uses one of the web servers."""

    def __init__(self, site_url: str, name: str, code: str) -> None:
        self.site_url = site_url
        self.name = name
        self.code = code
        self.cookies: dict[str, str] = {}
        self.timeout_s = TIMEOUT_S

    def get(self, address: str) -> Shown:
        """Open an address, which may be relative to the web server."""
        return self._ask("GET", urljoin(self.site_url, address), "", {})

    def follow(self, shown: Shown, words: str) -> Shown:
        """Follow the link with this text."""
        return self._ask("GET", urljoin(shown.at, shown.page.links[words]), "", {})

    def press(self, shown: Shown, words: str, given: Given = NOTHING, *, at: str = "") -> Shown:
        """Fill in a button's form, and press it. `at` sends the form to another web server."""
        form = next(form for form in shown.page.forms if words in form.buttons)
        address = urljoin(at or shown.at, form.buttons[words] or shown.at)
        body = urlencode(form.filled(given), doseq=True)
        return self._ask("POST", address, body, origin_of(shown))

    @property
    def letter(self) -> Given:
        """The voter's name and code, as fields of the login form."""
        return {"name": self.name, "code": self.code}

    def log_in(self, election: str = "") -> Shown:
        """Log in, and return that election's ballot, or the list of elections."""
        login_page = self.get(f"/?{urlencode({'next': election})}" if election else "/")
        words = "Go to my ballot" if election else "See what I can vote on"
        return self.press(login_page, words, self.letter)

    def review(self, election: str, given: Given) -> Shown:
        """Log in and fill in a ballot, as far as the page on which it is cast."""
        return self.press(self.log_in(election), CHECK, given)

    def cast(self, election: str, given: Given) -> Shown:
        """Log in, fill in a ballot and cast it. Return the receipt, or the page that refuses."""
        return self.press(self.review(election, given), CAST)

    def _ask(self, method: str, address: str, body: str, headers: dict[str, str]) -> Shown:
        url = urlsplit(address)
        connection = self._connect(address)
        request_headers = headers | {"Accept-Language": "en", "Host": url.netloc}
        if self.cookies:
            request_headers["Cookie"] = "; ".join(
                f"{name}={value}" for name, value in self.cookies.items()
            )
        if body or method == "POST":
            request_headers["Content-Type"] = "application/x-www-form-urlencoded"
        path = url.path + (f"?{url.query}" if url.query else "")
        try:
            connection.request(method, path, body or None, request_headers)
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
    """Return the Origin header that a browser sends with a form of this page."""
    parts = urlsplit(shown.at)
    return {"Origin": f"{parts.scheme}://{parts.netloc}"}
