"""Markdown keeps the wording, and cannot carry a script, load anything or control a terminal."""

import re
from html import unescape

import pytest

from quorate_counting.publishing.markdown import to_html, to_text
from support.samples.informed import HOSTILE, ORDINARY, VERBATIM

ALLOWED = re.compile(
    r"</?(a|blockquote|br|code|em|li|p|strong|ul)>|<(p|ul) dir=\"auto\">"
    r'|<a href="(https?://[\w.]+([/?#][^"<>\s]*)?|mailto:[^"<>\s]+)" '
    r'rel="noopener noreferrer nofollow" target="_blank">'
)


@pytest.mark.parametrize("text", HOSTILE + ORDINARY, ids=lambda text: ascii(text[:20]))
def test_any_text_renders_as_harmless_elements_and_printable_characters(text: str) -> None:
    assert not set(ALLOWED.sub("", to_html(text))) & set('<>"')
    assert to_text(text).replace("\n", "").isprintable()


def test_raw_html_stays_text_and_an_image_becomes_a_link() -> None:
    assert to_html("<b>x</b>") == '<p dir="auto">&lt;b&gt;x&lt;/b&gt;</p>'
    assert to_text("![me](https://example.org/a.png)") == "!me (https://example.org/a.png)"


def test_the_terminal_gets_the_structure_without_markup() -> None:
    text = "# Plan\n\n**Mend** it:\n\n3. jetty\n4. roof\n   - tiles\n\n<https://example.org>"
    assert to_text(text) == (
        "Plan\n\nMend it:\n\n3. jetty\n4. roof\n   - tiles\n\nhttps://example.org"
    )


@pytest.mark.parametrize("text", VERBATIM)
def test_numbers_signs_and_lines_stay_as_typed(text: str) -> None:
    assert to_text(text) == text
    shown = map(unescape, re.split("<[^>]*>", to_html(text)))
    assert list(filter(None, shown)) == list(filter(None, text.splitlines()))


def test_marks_around_whole_words_are_emphasis() -> None:
    assert to_html("(**2*40**), **a *b* c** _d_.") == (
        '<p dir="auto">(<strong>2*40</strong>), <strong>a <em>b</em> c</strong> <em>d</em>.</p>'
    )
