"""This version's manual: its files, their HTML, and the guide of each screen."""

import re
from collections import Counter
from functools import cache, lru_cache
from html import escape
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from quorate_operations.deploy.bootstrap import shipped

CONTENTS = "/help/index.md"
_SCREENS = {
    "guides/absent-members": "/meeting/request /meeting/requests /meeting/instructions",
    "guides/after-a-restore": "/restored",
    "guides/deleting": "/settings/retention /voter/erase /roll/former /election/delete",
    "guides/door": "/door /meeting/door /meeting/find /meeting/check /meeting/add /meeting/code "
    "/meeting/codes /meeting/dispute /meeting/proxies /meeting/proxy",
    "guides/email": "/mail /letters /settings/mail",
    "guides/first-election": "/ /open /welcome /settings /draft /preflight /announcing /election "
    "/turnout /result /certificate",
    "guides/hosted-desk": "/sign-in /invitation /settings/officers /settings/recovery",
    "guides/meeting-votes": "/meeting/hands /meeting/secret",
    "guides/meetings": "/meetings /meeting /projector",
    "guides/member-list": "/roll /voter",
    "guides/mishaps": "/election/voters /election/member /election/admit /election/resend "
    "/election/replace /election/dispute /election/notice /election/withdraw /election/annul",
    "guides/next-year": "/log",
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
    "quickstart": "/practice",
    "reference/cli/election": "/settings/creators",
}
GUIDES = {path: f"/help/{page}.md" for page, paths in _SCREENS.items() for path in paths.split()}


def guide_for(path: str) -> str:
    """Return the address of a screen's guide, or else of its parent's, or else the contents."""
    own, parent = ("/".join(path.split("/")[:depth]) for depth in (3, 2))
    return GUIDES.get(own) or GUIDES.get(parent, CONTENTS)


@cache
def manual_files() -> dict[str, Path]:
    """Return the files by address. Anybody may read them, without signing in."""
    root = shipped() / "docs"
    found = (each for each in root.rglob("*") if each.suffix in {".md", ".png", ".svg", ".json"})
    return {f"/help/{each.relative_to(root).as_posix()}": each for each in found}


@lru_cache(256)
def render_markdown(address: str, text: str) -> str:
    """Return a page's HTML. Raw HTML, and links to files outside the manual, become text."""
    from markdown_it import MarkdownIt  # noqa: PLC0415 - it is slow to load

    parser = MarkdownIt().enable("table")
    seen = Counter[str]()
    blocks = parser.parse(text)
    tokens = [each for block in blocks for each in (block, *(block.children or ()))]
    for at, token in enumerate(tokens):
        if token.type == "heading_open":  # GitHub's anchors
            slug = re.sub(r"[^\w -]", "", tokens[at + 1].content.lower()).replace(" ", "-")
            token.attrs["id"] = f"{slug}-{seen[slug]}" if seen[slug] else slug
            seen[slug] += 1
        elif token.type in {"html_block", "html_inline"}:
            token.content = escape(re.sub(r"(?s)<!--.*?-->", "", token.content))
        elif token.type == "link_open":
            target = urlsplit(urljoin(address, str(token.attrs["href"])))
            if not target.scheme and target.path.endswith(".py"):
                # The desk serves no source, so it names the file after the link's text.
                closing = next(later for later in tokens[at:] if later.type == "link_close")
                token.hidden = True
                closing.type = "text"
                closing.content = f" ({target.path.removeprefix('/')})"
            elif not target.scheme and target.path not in manual_files():
                del token.attrs["href"]
        elif token.type == "table_open":
            token.attrs["tabindex"] = 0  # to scroll it by keyboard
        elif token.attrs.pop("style", "") == "text-align:right":  # the CSP forbids `style`
            token.attrs["class"] = "figure"
    return str(parser.renderer.render(blocks, parser.options, {}))
