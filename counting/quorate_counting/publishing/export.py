"""Writers for a result as standalone HTML, and as JSON and CSV from `data_export.py`.

The page needs no scripts or network, and its template escapes everything.
"""

from functools import cache
from gettext import NullTranslations

import jinja2

from quorate_counting.publishing.certificate import Certificate
from quorate_counting.publishing.data_export import write_csv, write_json
from quorate_counting.publishing.markup import FILTERS
from quorate_counting.publishing.parts import PartResult, Phrasing, label_parts
from quorate_counting.publishing.report import report

__all__ = [
    "TEMPLATES",
    "page_environment",
    "write_certificate_page",
    "write_csv",
    "write_json",
    "write_page",
]

TEMPLATES = jinja2.PackageLoader("quorate_counting.publishing")
"""The macros and styles of results, which the voting site shares."""


def write_page(*results: PartResult, set_title: str = "") -> bytes:
    """Return the page of one result in UTF-8, or with `set_title` that of a set's parts."""
    phrasing = Phrasing(NullTranslations().gettext)  # English, with people's numbers
    parts = label_parts(results, set_title, phrasing.name)
    shown = report(set_title or results[0].title, parts, phrasing)
    return _render(it=shown, certificate=None, language="en")


def write_certificate_page(certificate: Certificate, language: str = "en") -> bytes:
    """Return a certificate as a page in UTF-8. `language` is the tag of its texts."""
    return _render(it=certificate, certificate=certificate, language=language)


def page_environment() -> jinja2.Environment:
    """Return the environment of `page.html`, and of templates that extend it."""
    environment = jinja2.Environment(
        loader=TEMPLATES,
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters.update(FILTERS)
    return environment


@cache
def _page_template() -> jinja2.Template:
    return page_environment().get_template("page.html")


def _render(**variables: object) -> bytes:
    return _page_template().render(variables).encode()
