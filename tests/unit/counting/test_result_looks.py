"""The questions of a page share one style of chart, which has the ballot's photos."""

import re

import pytest

from quorate_counting.publishing.export import page_environment, write_page
from quorate_counting.publishing.parts import Part, Phrasing
from quorate_counting.publishing.report import report
from support.samples.results import EXAMPLES, counted, published

PHOTO = "a" * 64
PLAIN = counted("plurality", {"0": 5, "1": 3})


def phone_page(publication):
    macros = page_environment().get_template("result_macros.html").module
    shown = report(publication.title, [Part(publication=publication)], Phrasing())
    return str(macros.figures(shown, folded=True, with_photos=True))


@pytest.mark.parametrize("name", EXAMPLES)
def test_ranked_bars_of_two_questions_have_one_style(name):
    page = phone_page(published(PLAIN, EXAMPLES[name]))
    figures = re.findall(r'<figure class="(chart totals(?: bare)?)"(.*?)</figure>', page, re.DOTALL)
    styles = {(classes, 'class="track"' in content) for classes, content in figures}
    assert len(styles) == 1


@pytest.mark.parametrize("method", ["plurality", "irv"])
def test_served_result_has_each_photo_beside_its_candidate(method):
    example = counted(method, {"0": 4, "1": 3, "2": 2}, details={"Ben": {"photo": PHOTO}})
    rows = re.findall(r"<li[^>]*>\s*<img.*?</li>", phone_page(published(example)), re.DOTALL)
    [row] = rows
    assert f'src="/attachments/{PHOTO}"' in row
    assert "Ben" in row


def test_result_file_loads_no_photo():
    example = counted("plurality", {"0": 4}, details={"Ann": {"photo": PHOTO}})
    assert b"<img" not in write_page(published(example))
