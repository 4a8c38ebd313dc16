"""Descriptions and statements: text as it was typed, with a few marks of Markdown.

The marks are `*emphasis*`, `**bold**` (both also with underscores), code in backticks, links and
headings. A motion's wording is what members decide on, so CommonMark is the wrong grammar: it
renumbers clauses, joins lines, and takes `2*40` or `> 50` for markup.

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
_ITEM = re.compile(r" *([-+*\u2022]|[0-9]+[.)]|[a-z]\)| ) ")
"""The start of a list's item: a bullet, "1.", "1)", "a)", or an indentation."""
_QUOTATION = re.compile(r"> [^0-9]|>$")
"""The start of a quoted line. "> 50" is a comparison, and no quotation."""
_QUOTES = r"\"'\xab\xbb\u2018-\u201e"
_NOT_URL = r" \xa0<>()"
_URL = (
    # A host without a user's name, or "mailto:".
    rf"(?:https?://[^{_NOT_URL}/\\?#@]+(?=[/?#)>])|mailto:)"
    # The rest, in which round brackets come only in pairs.
    rf"(?:[^{_NOT_URL}]|\([^{_NOT_URL}]*\))*"
)
_SPAN = re.compile(
    rf"\[(?P<label>[^\[\]<]+)\]\((?P<target>{_URL})\)"
    rf"|<(?P<url>{_URL})>"
    r"|<(?P<mail>[\w.+-]+@[\w.-]+)>"
    # An opening mark at the start of a word. One `*` before a digit, "(" or "-" is arithmetic.
    rf"|(?P<before>^|[ \xa0(\[{_QUOTES}])(?P<mark>\*{{2,3}}|\*(?![0-9(-])|_{{1,3}}|`)"
    # The words, which neither begin nor end with a space, up to the next mark of that kind.
    r"(?![ \xa0*_.,:)\]])(?P<words>(?:(?!(?P=mark)).)*?[^ \xa0*_`(\[])(?P=mark)"
    # The closing mark must be at the end of a word.
    rf"(?=$|[ \xa0.,;:!?)\]{_QUOTES}-])",
    re.ASCII | re.IGNORECASE,
)
"""A link with a label, an address in angle brackets, or words between a pair of marks."""
_BARE_URL = re.compile(
    # A host without a user's name, and then the rest, in which round brackets come only in pairs.
    rf"https?://[^\s{_NOT_URL}{_QUOTES}/\\?#@]+"
    rf"(?:[/?#](?:[^\s{_NOT_URL}{_QUOTES}]|\([^\s{_NOT_URL}]*\))*)?"
    r"(?<![.,;:!?\]])",  # that belongs to the sentence
    re.ASCII | re.IGNORECASE,
)
_TEMPLATES = {
    "a": Markup('<a href="{1}" rel="noopener noreferrer nofollow" target="_blank">{0}</a>'),
    "br": Markup("<br>"),
    "blockquote": Markup('<blockquote><p dir="auto">{0}</p></blockquote>'),
    "p": Markup('<p dir="auto">{0}</p>'),
    "ul": Markup('<ul dir="auto">{0}</ul>'),
    "code": Markup("<code>{0}</code>"),
    "em": Markup("<em>{0}</em>"),
    "li": Markup("<li>{0}</li>"),
    "strong": Markup("<strong>{0}</strong>"),
}
"""The HTML of each tag (rule 4). `{0}` is the content, and `{1}` a link's address."""


@dataclass(slots=True)
class Element:
    """A node of a parsed text. `value` is a link's address."""

    tag: str
    value: str = ""
    children: list["Element | str"] = field(default_factory=list["Element | str"])


@lru_cache(1024)
def to_html(text: str) -> Markup:
    """Return a text as HTML, for an element of the class `prose`."""
    blocks = [
        _parse_block(tag, lines)
        for tag, lines in groupby(_split_lines(text), _choose_block_tag)
        if tag
    ]
    return _render_html(blocks)


@lru_cache(1024)
def with_links(text: str) -> Markup:
    """Return a question's wording as HTML. Every character stays. A web address is a link."""
    nodes = list[Element | str]()
    offset = 0
    for match in _BARE_URL.finditer(text):
        nodes += [text[offset : match.start()], Element("a", match[0], [match[0]])]
        offset = match.end()
    return _render_html([*nodes, text[offset:]])


def to_text(text: str) -> str:
    """Return a text without markup and control characters. A link shows its address."""
    parsed_lines = [_parse_line(line) for line in _split_lines(text)]
    lines = ["".join(map(_render_text, nodes)) for nodes in parsed_lines]
    return visible("\n".join(lines).strip("\n"), keep="\n")


def _split_lines(text: str) -> list[str]:
    lines = _LINE_BREAK.split(text.replace("\t", "    "))
    return [_CONTROLS.sub("", line).rstrip(" ") for line in lines]


def _choose_block_tag(line: str) -> str:
    """Return the tag of the block that a line belongs to; "" for an empty line between blocks."""
    if _ITEM.match(line):
        return "ul"
    if _QUOTATION.match(line):
        return "blockquote"
    return "p" if line else ""


def _parse_block(tag: str, lines: Iterable[str]) -> Element:
    if tag == "ul":
        return Element(tag, children=[Element("li", children=_parse_line(line)) for line in lines])
    children: list[Element | str] = []
    for index, line in enumerate(lines):
        if index > 0:
            children.append(Element("br"))
        children += _parse_line(line)
    return Element(tag, children=children)


def _parse_line(line: str) -> list[Element | str]:
    heading = _HEADING.match(line)
    if heading and unicodedata.category(heading[1][0]) == "Lu":  # it begins with a capital
        return [Element("strong", children=list(_parse_spans(heading[1])))]
    return list(_parse_spans(line))


def _parse_spans(text: str) -> Iterator[Element | str]:
    offset = 0
    for match in _SPAN.finditer(text):
        yield text[offset : match.start()] + (match["before"] or "")
        yield _parse_span(match)
        offset = match.end()
    yield text[offset:]


def _parse_span(match: re.Match[str]) -> Element:
    """Return the element for one match of `_SPAN`."""
    if match["label"]:
        return Element("a", match["target"], list(_parse_spans(match["label"])))
    if match["url"]:
        return Element("a", match["url"], [match["url"]])
    if match["mail"]:
        return Element("a", f"mailto:{match['mail']}", [match["mail"]])

    mark = match["mark"]
    if mark == "`":
        return Element("code", children=[match["words"]])
    children = list(_parse_spans(match["words"]))
    if mark in ("*", "_"):
        return Element("em", children=children)
    strong = Element("strong", children=children)
    if mark in ("**", "__"):
        return strong
    return Element("em", children=[strong])


def _render_html(nodes: Iterable[Element | str]) -> Markup:
    pieces = list[Markup]()
    for node in nodes:
        if isinstance(node, str):
            pieces.append(escape(node))
        else:  # `Markup.format` escapes the address
            pieces.append(_TEMPLATES[node.tag].format(_render_html(node.children), node.value))
    return Markup().join(pieces)


def _render_text(node: Element | str) -> str:
    if isinstance(node, str):
        return node
    text = "".join(map(_render_text, node.children))
    is_labelled = node.tag == "a" and node.value not in {text, f"mailto:{text}"}
    return f"{text} ({node.value})" if is_labelled else text
