"""Template filters for names in HTML.

A name gets an element of its own, so that a browser does not translate it, and so that a name that
runs from right to left cannot reorder its sentence.
"""

import re

from markupsafe import Markup, escape

from quorate_counting.display import isolated, visible
from quorate_counting.publishing.markdown import to_html, with_links

_ISOLATED = re.compile("\u2068([^\u2068\u2069]*)\u2069")
"""A name between the two marks that `display.isolated` puts around it."""
_DECIMALS = re.compile(r"(?<=[0-9])[.,][0-9]{5,}$")
"""The decimals of a transfer: five under the Scottish rules, and nine under Meek's."""


def names(sentence: str) -> Markup:
    """Return a sentence as HTML, with each `isolated` name in an element of its own."""
    html = _ISOLATED.sub(r'<bdi translate="no">\1</bdi>', str(escape(sentence)))
    return Markup(html)  # noqa: S704 - escaped above


def name(text: str) -> Markup:
    """Return one name as HTML."""
    return names(isolated(text))


def harmless(text: str) -> str:
    """Return a text with its control and bidi-override characters escaped, and no element."""
    return visible(text, keep="\t\r\n")


def amount(figure: str) -> Markup:
    """Return a figure as HTML, with the many decimals of a transfer in an element of their own."""
    html = _DECIMALS.sub(r'<span class="decimals">\g<0></span>', str(names(figure)))
    return Markup(html)  # noqa: S704 - escaped by `names`


FILTERS = {
    "amount": amount,
    "harmless": harmless,
    "markdown": to_html,
    "with_links": with_links,
    "name": name,
    "names": names,
}
