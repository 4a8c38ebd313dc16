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

_PAGES = ("/", f"/{PATH}")
_ESCAPED_FRAGMENT = re.compile(r"%(?:25)?23(?=(?:name|code)(?:=|%3[Dd]|%253[Dd]))")
_QUERY_FIELDS = ("link", "next", "meeting")
_FRAGMENT_FIELDS = ("name", "code", "number", "e", "m")
_RESULT_LINK = re.compile(
    r"(/result\?name=[\w.~%+-]+)%(?:25)?23([te][\w=&%-]{44,120}ballot[\w=&%-]{110,130})"
)
_MAX_ESCAPES = 2


class LinkRepairMiddleware:
    """Redirects a request that has a voter's code in its address."""

    def __init__(self, app: ASGIApp) -> None:
        self._app = app

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Redirect a damaged link, and pass on any other request."""
        link = ""
        if scope["type"] == "http" and scope["method"] in ("GET", "HEAD"):
            path = scope.get("raw_path", b"").partition(b"?")[0]
            query = scope["query_string"]
            if b"code" in path or b"code" in query or path == b"/result":
                link = repair_link((path + b"?" + query).decode("latin-1").rstrip("?"))
        await (RedirectResponse(link, 303) if link else self._app)(scope, receive, send)


def repair_link(target: str) -> str:
    """Return the personal link that a request's path and query stand for, or ""."""
    if found := _RESULT_LINK.match(target):
        return f"{found[1]}#{quote(unquote(unquote(found[2])), safe='=&')}"
    address, *rest = _ESCAPED_FRAGMENT.split(target, maxsplit=1)
    page, _, query = address.partition("?")
    fragment = "".join(rest).replace("?", "&")  # a rewriter may append a query of its own
    for _ in range(_MAX_ESCAPES):
        if "code=" not in fragment:
            fragment = unquote(fragment)
    fields = dict(parse_qsl(f"{query}&{fragment}"))
    if page not in _PAGES or "code" not in fields:
        return ""
    public, personal = (
        urlencode({name: fields[name] for name in names if name in fields}, quote_via=quote)
        for names in (_QUERY_FIELDS, _FRAGMENT_FIELDS)
    )
    return f"{page}{public and '?'}{public}#{personal}"
