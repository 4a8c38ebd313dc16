"""This version's manual: its files, their HTML, and the guide of each screen."""

import re
from collections import Counter
from functools import cache, lru_cache
from html import escape
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import urljoin, urlsplit

from quorate_operations.manual import list_manual

if TYPE_CHECKING:
    from markdown_it.token import Token

CONTENTS = "/help/index.md"
_SCREENS = {
    "guides/absent-members": "/meeting/request /meeting/requests /meeting/instructions",
    "guides/after-a-restore": "/restored",
    "guides/board-decisions": "/decision /decisions /decisions.csv /roll/set /roll/sets",
    "guides/bylaws": "/election/write-ins",
    "guides/deleting": "/settings/retention /voter/erase /roll/former /election/delete",
    "guides/districts": "/districts",
    "guides/documents": "/documents",
    "guides/door": "/door /meeting/door /meeting/find /meeting/check /meeting/add /meeting/code "
    "/meeting/codes /meeting/dispute /meeting/proxies /meeting/proxy",
    "guides/email": "/mail /letters /settings/mail",
    "guides/first-election": "/ /open /welcome /settings /draft /preflight /announcing /election "
    "/turnout /result /certificate",
    "guides/hosted-desk": "/sign-in /invitation /settings/officers /settings/recovery",
    "guides/meeting-votes": "/meeting/hands /meeting/secret /meeting/withdraw /paper/planned",
    "guides/meetings": "/meetings /meeting /projector",
    "guides/member-list": "/roll /voter",
    "guides/mishaps": "/election/voters /election/member /election/admit /election/resend "
    "/election/replace /election/dispute /election/notice /election/withdraw /election/annul "
    "/election/remark",
    "guides/next-year": "/log",
    "guides/nominations": "/nominations",
    "guides/offices": "/election/seat /election/seat-remark",
    "guides/paper": "/paper",
    "guides/secret-ballots": "/secret /caveats",
    "guides/secret-ballots-with-trustees": "/sealed /trustees /hand-in",
    "guides/sharing": "/settings/sharing /settings/shut-out /mail/saved",
    "guides/sign-in": "/settings/sign-in /roll/attempt /roll/attempts /roll/other-names",
    "operations/emergencies/lost-desk": "/settings/check",
    "operations/emergencies/wrong-clock": "/clock",
    "operations/going-public": "/going-public",
    "operations/hall": "/hall",
    "operations/monitoring": "/settings/alerts",
    "operations/off-site-backups": "/off-site-backups",
    "operations/portal": "/members-portal",
    "quickstart": "/practice",
    "reference/cli/election": "/settings/creators",
}
"""For each page of the manual, the paths of the screens that it explains, separated by spaces."""
GUIDES = {path: f"/help/{page}.md" for page, paths in _SCREENS.items() for path in paths.split()}
"""The address of each screen's guide, by the screen's path."""


def guide_for(path: str) -> str:
    """Return the address of a screen's guide, or else of its parent's, or else the contents."""
    segments = path.removeprefix("/").split("/")
    screen = "/" + "/".join(segments[:2])
    parent = "/" + segments[0]
    return GUIDES.get(screen) or GUIDES.get(parent, CONTENTS)


@cache
def manual_files() -> dict[str, Path]:
    """Return the files by address. Anybody may read them, without signing in."""
    return {f"/help/{name}": file for name, file in list_manual().items()}


@lru_cache(256)
def render_markdown(address: str, text: str) -> str:
    """Return a page's HTML. Raw HTML, and links to files outside the manual, become text."""
    from markdown_it import MarkdownIt  # noqa: PLC0415 - it is slow to load

    parser = MarkdownIt().enable("table")
    blocks = parser.parse(text)
    tokens: list[Token] = []
    for block in blocks:
        tokens += [block, *(block.children or ())]
    anchor_uses = Counter[str]()
    for index, token in enumerate(tokens):
        if token.type == "heading_open":
            token.attrs["id"] = _make_anchor(tokens[index + 1].content, anchor_uses)
        elif token.type in {"html_block", "html_inline"}:
            without_comments = re.sub(r"(?s)<!--.*?-->", "", token.content)
            token.content = escape(without_comments)
        elif token.type == "link_open":
            closing = next(later for later in tokens[index:] if later.type == "link_close")
            _disable_unserved_link(address, token, closing)
        elif token.type == "table_open":
            token.attrs["tabindex"] = 0  # to scroll it by keyboard
        elif token.attrs.pop("style", "") == "text-align:right":  # the CSP forbids `style`
            token.attrs["class"] = "figure"
    return str(parser.renderer.render(blocks, parser.options, {}))


def _make_anchor(heading: str, uses: Counter[str]) -> str:
    """Return a heading's id as GitHub makes it: a repeated one ends in `-1`, `-2` and so on."""
    slug = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
    earlier_uses = uses[slug]
    uses[slug] += 1
    return f"{slug}-{earlier_uses}" if earlier_uses else slug


def _disable_unserved_link(address: str, opening: "Token", closing: "Token") -> None:
    """Turn a link into text if it leads to a file of the repository that the desk lacks."""
    target = urlsplit(urljoin(address, str(opening.attrs["href"])))
    if target.scheme:
        return
    if target.path.endswith((".py", ".js")):
        # The desk serves no source, so it names the file after the link's text.
        opening.hidden = True
        closing.type = "text"
        closing.content = f" ({target.path.removeprefix('/')})"
    elif target.path not in manual_files():
        del opening.attrs["href"]
