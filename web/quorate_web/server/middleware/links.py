"""Repairs a personal link that a mail program has damaged.

Link rewriters turn `#` into `%23`, and the voter's code then arrives in the path or the query. No
view sees such a request, so no page repeats the code. The browser is redirected to the link as it
was meant.
"""

import re
from urllib.parse import parse_qsl, quote, unquote, urlencode

from starlette.responses import RedirectResponse
from starlette.types import ASGIApp, Receive, Scope, Send

from quorate_record.formats.booth_manifest import PATH

_LOGIN_PAGES = ("/", f"/{PATH}")
"""The pages that a personal link opens: the login form, and the booth."""
_ESCAPED_HASH = re.compile(r"%(?:25)?23(?=(?:name|code)(?:=|%3[Dd]|%253[Dd]))")
"""A `#` that was escaped once (`%23`) or twice (`%2523`), before `name=` or `code=`."""
_QUERY_FIELDS = ("link", "next", "meeting")
_FRAGMENT_FIELDS = ("name", "code", "number", "e", "m")
_RESULT_LINK = re.compile(
    r"(?P<address>/result\?name=[\w.~%+-]+)%(?:25)?23"
    r"(?P<fragment>[te][\w=&%-]{44,120}ballot[\w=&%-]{110,130})"
)
"""A voter's link to a result, with an escaped `#`. Its fragment identifies their ballot."""
_MAX_ESCAPES = 2


class LinkRepairMiddleware:
    """Redirects a request that has a voter's code in its address."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Redirect a damaged link, and pass on any other request."""
        link = _repaired_link_of(scope)
        app = RedirectResponse(link, 303) if link else self._app
        await app(scope, receive, send)


def _repaired_link_of(scope: Scope) -> str:
    """Return where a request must be redirected to, or "" if it is not a damaged link."""
    if scope["type"] != "http" or scope["method"] not in ("GET", "HEAD"):
        return ""
    path = scope.get("raw_path", b"").partition(b"?")[0]
    query = scope["query_string"]
    may_be_damaged = b"code" in path or b"code" in query or path == b"/result"
    if not may_be_damaged:
        return ""
    target = (path + b"?" + query).decode("latin-1").rstrip("?")
    return repair_link(target)


def repair_link(target: str) -> str:
    """Return the personal link that a request's path and query stand for, or ""."""
    if result_link := _RESULT_LINK.match(target):
        fragment = unquote(unquote(result_link["fragment"]))
        return f"{result_link['address']}#{quote(fragment, safe='=&')}"
    address, *after_hash = _ESCAPED_HASH.split(target, maxsplit=1)
    page, _, query = address.partition("?")
    fragment = "".join(after_hash).replace("?", "&")  # A rewriter may append a query of its own.
    for _ in range(_MAX_ESCAPES):
        if "code=" not in fragment:
            fragment = unquote(fragment)
    fields = dict(parse_qsl(f"{query}&{fragment}"))
    if page not in _LOGIN_PAGES or "code" not in fields:
        return ""
    public = _encode(fields, _QUERY_FIELDS)
    personal = _encode(fields, _FRAGMENT_FIELDS)
    return f"{page}?{public}#{personal}" if public else f"{page}#{personal}"


def _encode(fields: dict[str, str], names: tuple[str, ...]) -> str:
    """Return the fields of these names in the form of a query string."""
    return urlencode({name: fields[name] for name in names if name in fields}, quote_via=quote)
