"""Descriptions and statements: a subset of Markdown that cannot carry a script or load anything.

The library only parses. The output is built from `Element`s, whose tags come from a fixed table, so
no input can produce another tag or attribute. Raw HTML stays text, an image becomes a link, and a
heading becomes a bold paragraph. `booth/ui/markdown.js` does the same; a test compares them.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache, lru_cache
from typing import TYPE_CHECKING

from markupsafe import Markup, escape

from quorate_counting.display import visible

if TYPE_CHECKING:
    from markdown_it import MarkdownIt
    from markdown_it.token import Token

_RULES = ["autolink", "backticks", "blockquote", "emphasis", "entity", "escape", "heading"]
_RULES += ["link", "list", "newline"]
_TAGS = {
    "blockquote": "blockquote",
    "bullet_list": "ul",
    "em": "em",
    "heading": "heading",
    "link": "a",
    "list_item": "li",
    "ordered_list": "ol",
    "paragraph": "p",
    "strong": "strong",
}
_SPACES = r"\x00-\x20\x7f-\xa0"
_LINK = re.compile(rf"(?ai)(https?://[^{_SPACES}/\\?#@]+([/?#]|$)|mailto:)[^{_SPACES}]*")
_CONTROLS = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")
_TEMPLATES = {
    "a": Markup('<a href="{1}" rel="noopener noreferrer nofollow" target="_blank">{0}</a>'),
    "br": Markup("<br>"),
    "heading": Markup('<p dir="auto"><strong>{0}</strong></p>'),
    "ol": Markup('<ol dir="auto" start="{1}">{0}</ol>'),
    **{tag: Markup(f'<{tag} dir="auto">{{0}}</{tag}>') for tag in ("p", "ul")},  # noqa: S704
    **{
        tag: Markup(f"<{tag}>{{0}}</{tag}>")  # noqa: S704 - constants
        for tag in ("blockquote", "code", "em", "li", "span", "strong")
    },
}


@dataclass(slots=True)
class Element:
    """A node of a parsed text. `value` is a link's address, or a list's first number."""

    tag: str
    value: str = ""
    children: list["Element | str"] = field(default_factory=list["Element | str"])


@lru_cache(1024)
def to_html(text: str) -> Markup:
    """Return a text as HTML."""
    return _html(_parse(text))


def to_text(text: str) -> str:
    """Return a text without markup and control characters. A link shows its address."""
    return visible("\n\n".join(_blocks(_parse(text))), keep="\n")


@cache
def _parser() -> "MarkdownIt":
    from markdown_it import MarkdownIt  # noqa: PLC0415 - most elections have no such text

    class Parser(MarkdownIt):
        def validateLink(self, url: str) -> bool:  # noqa: N802 - the library's name
            return _LINK.fullmatch(url) is not None

        def normalizeLink(self, url: str) -> str:  # noqa: N802 - browsers do that
            return url

        def normalizeLinkText(self, link: str) -> str:  # noqa: N802
            return link

    return Parser("zero").enable(_RULES)


def _parse(text: str) -> list[Element | str]:
    path = [Element("")]
    for token in _flattened(_parser().parse(text)):
        siblings, content = path[-1].children, _CONTROLS.sub("", token.content.replace("\t", " "))
        if token.nesting > 0:
            tag = _TAGS[token.type.removesuffix("_open")]
            value = str(token.attrs.get("href", token.attrs.get("start", 1)))
            if tag == "a" and not _LINK.fullmatch(value):  # the library lets an empty one pass
                tag = "span"
            path.append(Element(tag, value))
            siblings.append(path[-1])
        elif token.nesting < 0:
            path.pop()
        elif token.type == "hardbreak":
            siblings.append(Element("br"))
        elif token.type == "code_inline":
            siblings.append(Element("code", children=[" ".join(content.split())]))
        else:
            siblings.append(" " if token.type == "softbreak" else content)
    return path[0].children


def _flattened(tokens: Iterable["Token"]) -> Iterator["Token"]:
    for token in tokens:
        yield from (token.children or ()) if token.type == "inline" else (token,)


def _html(nodes: Sequence[Element | str]) -> Markup:
    return Markup().join(
        escape(node)
        if isinstance(node, str)
        else _TEMPLATES[node.tag].format(_html(node.children), node.value)
        for node in nodes
    )


def _blocks(nodes: Sequence[Element | str]) -> Iterator[str]:
    for node in nodes:
        if isinstance(node, str) or node.tag in {"p", "heading"}:
            yield _inline(node)
        elif node.tag == "blockquote":
            yield "  " + "\n\n".join(_blocks(node.children)).replace("\n", "\n  ")
        elif node.tag == "li":
            yield "\n".join(_blocks(node.children)).replace("\n", "\n  ")
        else:
            items = enumerate(_blocks(node.children), int(node.value))
            yield "\n".join(
                f"{n}. {item}" if node.tag == "ol" else f"- {item}" for n, item in items
            )


def _inline(node: Element | str) -> str:
    if isinstance(node, str):
        return node
    text = "\n" if node.tag == "br" else "".join(map(_inline, node.children))
    is_labelled = node.tag == "a" and node.value.removeprefix("mailto:") != text
    return f"{text} ({node.value})" if is_labelled else text
