"""Descriptions and statements: text as it was typed, with a few marks of Markdown.

A motion's wording is what members decide on, so CommonMark is the wrong grammar: it renumbers
clauses, joins lines, and takes `2*40` or `> 50` for markup.

Rule 1. Every line stays a line, with its indentation and its own number or sign.
Rule 2. Only these marks are consumed: a pair around whole words in one line, the brackets of a
        link, and a heading's `#` before a capital letter. All else is text, also HTML.
Rule 3. A pair ends at the next mark of its kind, which bounds both nesting and running time.
Rule 4. Tags come from a fixed table, so no input can carry a script or load anything.

`booth/ui/markdown.js` does the same; a test compares them.
"""

import re
import unicodedata
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import groupby

from markupsafe import Markup, escape

from quorate_counting.display import visible

_CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")
_LINE_BREAK = re.compile("\r\n|[\n-\r\x85\u2028\u2029]")
_HEADING = re.compile(r"#{1,6} +(.+)")
_ITEM = re.compile(r" *([-+*\u2022]|[0-9]+[.)]|[a-z]\)| ) ")  # or an indented line
_QUOTATION = re.compile(r"> [^0-9]|>$")
_QUOTES = r"\"'\xab\xbb\u2018-\u201e"
_NOT_URL = r" \xa0<>()"
_URL = (
    rf"(?:https?://[^{_NOT_URL}/\\?#@]+(?=[/?#)>])|mailto:)"
    rf"(?:[^{_NOT_URL}]|\([^{_NOT_URL}]*\))*"
)
_SPAN = re.compile(
    rf"\[(?P<label>[^\[\]<]+)\]\((?P<target>{_URL})\)"
    rf"|<(?P<url>{_URL})>"
    r"|<(?P<mail>[\w.+-]+@[\w.-]+)>"
    rf"|(?P<before>^|[ \xa0(\[{_QUOTES}])(?P<mark>\*{{2,3}}|\*(?![0-9(-])|_{{1,3}}|`)"
    r"(?![ \xa0*_.,:)\]])(?P<words>(?:(?!(?P=mark)).)*?[^ \xa0*_`(\[])(?P=mark)"
    rf"(?=$|[ \xa0.,;:!?)\]{_QUOTES}-])",
    re.ASCII | re.IGNORECASE,
)
_TEMPLATES = {
    "a": Markup('<a href="{1}" rel="noopener noreferrer nofollow" target="_blank">{0}</a>'),
    "br": Markup("<br>"),
    "blockquote": Markup('<blockquote><p dir="auto">{0}</p></blockquote>'),
    **{tag: Markup(f'<{tag} dir="auto">{{0}}</{tag}>') for tag in ("p", "ul")},  # noqa: S704
    **{tag: Markup(f"<{tag}>{{0}}</{tag}>") for tag in ("code", "em", "li", "strong")},  # noqa: S704
}


@dataclass(slots=True)
class Element:
    """A node of a parsed text. `value` is a link's address."""

    tag: str
    value: str = ""
    children: list["Element | str"] = field(default_factory=list["Element | str"])


@lru_cache(1024)
def to_html(text: str) -> Markup:
    """Return a text as HTML, for an element of the class `prose`."""
    return _html(_block(tag, lines) for tag, lines in groupby(_lines(text), _block_tag) if tag)


def to_text(text: str) -> str:
    """Return a text without markup and control characters. A link shows its address."""
    lines = ("".join(map(_plain, _line(line))) for line in _lines(text))
    return visible("\n".join(lines).strip("\n"), keep="\n")


def _lines(text: str) -> list[str]:
    lines = _LINE_BREAK.split(text.replace("\t", "    "))
    return [_CONTROLS.sub("", line).rstrip(" ") for line in lines]


def _block_tag(line: str) -> str:
    if _ITEM.match(line):
        return "ul"
    return "blockquote" if _QUOTATION.match(line) else line and "p"


def _block(tag: str, lines: Iterable[str]) -> Element:
    if tag == "ul":
        return Element(tag, children=[Element("li", children=_line(line)) for line in lines])
    nodes: list[Element | str] = [node for line in lines for node in (Element("br"), *_line(line))]
    return Element(tag, children=nodes[1:])


def _line(line: str) -> list[Element | str]:
    heading = _HEADING.match(line)
    if heading and unicodedata.category(heading[1][0]) == "Lu":
        return [Element("strong", children=list(_spans(heading[1])))]
    return list(_spans(line))


def _spans(text: str) -> Iterator[Element | str]:
    at = 0
    for found in _SPAN.finditer(text):
        yield text[at : found.start()] + (found["before"] or "")
        yield _span(found)
        at = found.end()
    yield text[at:]


def _span(found: re.Match[str]) -> Element:
    label, url, mail, mark, words = found.group("label", "url", "mail", "mark", "words")
    if label:
        return Element("a", found["target"], list(_spans(label)))
    if not mark:
        return Element("a", url or f"mailto:{mail}", [url or mail])
    if mark == "`":
        return Element("code", children=[words])
    inner = Element("strong" if mark[1:] else "em", children=list(_spans(words)))
    return Element("em", children=[inner]) if mark[2:] else inner


def _html(nodes: Iterable[Element | str]) -> Markup:
    return Markup().join(
        escape(node)
        if isinstance(node, str)
        else _TEMPLATES[node.tag].format(_html(node.children), node.value)
        for node in nodes
    )


def _plain(node: Element | str) -> str:
    if isinstance(node, str):
        return node
    text = "".join(map(_plain, node.children))
    is_labelled = node.tag == "a" and node.value not in {text, f"mailto:{text}"}
    return f"{text} ({node.value})" if is_labelled else text
