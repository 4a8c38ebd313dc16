"""The browser believes the outcomes and charts that the server draws, and no changed ones."""

import json
from dataclasses import replace
from pathlib import Path

import pytest

from quorate_counting import Context, Headcount, Question, count, pack
from quorate_counting.doubts import Doubts
from quorate_counting.publishing.export import page_environment
from quorate_counting.publishing.parts import Phrasing, label_parts
from quorate_counting.publishing.report import report
from quorate_counting.write_ins import CountInput, recount
from quorate_office.i18n import LANGUAGES, Conventions, number_sample, translations
from support.browsers.booth import serving
from support.samples.double_majority import ABSTAIN, NO, YES, count_both, motion
from support.samples.results import EXAMPLES, HALF, counted, published

pytestmark = pytest.mark.long

BOOTH = Path(__file__).parents[2] / "web/quorate_web/booth"
RESULT = page_environment().from_string(
    '{% import "result_macros.html" as parts %}'
    "{{ parts.outcomes(report) }}{{ parts.figures(report, folded=true) }}"
)
SHOWS_RESULTS = """async ({ html, language, sample, definition, results }) => {
  const { loadCatalogues, setLanguage } = await import("/ui/i18n.js");
  const { showsResults } = await import("/views/picture_check.js");
  setLanguage(language);
  document.documentElement.dataset.numberSample = sample;
  await loadCatalogues();
  return showsResults(new DOMParser().parseFromString(html, "text/html"), definition, results);
}"""


def in_shares(example, unit):
    publication = published(example)
    definition = replace(publication.definition, weighted=True, weight_unit=unit)
    return replace(publication, definition=definition)


def both_majorities(unit):
    question = motion(majority=HALF | {"by": "both"})
    ballots = [(YES, 1_241_250), (NO, 100_000), (NO, 12_550), (ABSTAIN, 5)]
    return in_shares((question, count_both(question, ballots, Headcount(6, 2_000_000))), unit)


def written_in(*, is_reviewed):
    """Return a result with Ann and thirty written names, of which the last has the most votes."""
    fields = {"id": "q", "text": "?", "choices": ["Ann"], "method": "plurality", "write_ins": True}
    question = Question.from_json(fields)
    names = [f"<i>Name {number}" for number in range(30)]
    profile = {pack(question, [name]): votes for votes, name in enumerate(names, 1)}
    count_input = CountInput(question, profile | {pack(question, [0]): 3}, b"", Context())
    accepted = {name: name for name in names[1:]}
    result = recount(count_input, accepted) if is_reviewed else count(*count_input)
    return published((question, result)).doubting(Doubts())


def without_candidate(accepted):
    """Return a cumulative result that has only written names, after a review if there is one."""
    fields = {"id": "q", "text": "?", "method": "cumulative", "seats": 2, "write_ins": True}
    question = Question.from_json(fields)
    count_input = CountInput(question, {pack(question, [("zoe", 2)]): 3}, b"", Context())
    result = count(*count_input) if accepted is None else recount(count_input, accepted)
    return published((question, result)).doubting(Doubts())


ODD_NAMES = ["A\u202eB", "<b>1\n2", "\\u0041  é"]
PUBLICATIONS = {name: published(example) for name, example in EXAMPLES.items()} | {
    "all at once": published(*EXAMPLES.values()),
    "casting vote": published(EXAMPLES["tied"], casting_votes={"q0": True}),
    "undecided": published(EXAMPLES["withdrawn"]).doubting(Doubts(withheld=Headcount(90, 90))),
    "no abstention": published(counted("motion", {"0": 2, "1": 1}, choices=["Aye", "Nay"])),
    "odd names": published(counted("plurality", {"0": 2, "1": 1}, choices=ODD_NAMES)),
    "cumulative": published(counted("cumulative", {"1110": 7, "0003": 3}, seats=3)),
    "unreviewed": written_in(is_reviewed=False),
    "reviewed": written_in(is_reviewed=True),
    "no candidate, unreviewed": without_candidate(None),
    "no candidate, all void": without_candidate({}),
    "no candidate, reviewed": without_candidate({"zoe": "Zoe"}),
    "decimal shares": both_majorities("0.01"),
    "fractions": both_majorities("1/10000"),
    "transferred shares": in_shares(EXAMPLES["meek"], "0.1"),
}


@pytest.fixture(scope="module")
def page(chromium):
    with serving(BOOTH) as address, chromium.new_page(bypass_csp=True) as page:
        page.goto(f"{address}/blank")
        yield page


def draw(publication, language="en", region="", set_title=""):
    gettext = translations(language, Conventions(region)).gettext
    phrasing = Phrasing(gettext)
    parts = label_parts([publication], set_title, phrasing.name)
    return RESULT.render(report=report(publication.title, parts, phrasing))


def is_believed(page, html, publication, language="en", region=""):
    definition = publication.definition
    given = {
        "html": html,
        "language": language,
        "sample": number_sample(language, region),
        "definition": {
            "title": definition.title,
            "groups": definition.groups,
            "questions": [question.as_json() for question in definition.questions],
            "classes": [{"weight": 2 if definition.weighted else 1}],
            "weight_unit": definition.weight_unit,
        },
        "results": json.loads(publication.content)["questions"],
    }
    return page.evaluate(SHOWS_RESULTS, given)


@pytest.mark.parametrize(
    "language",
    [pytest.param(tag, marks=() if tag == "de" else pytest.mark.extended) for tag in LANGUAGES],
)
def test_every_true_picture_is_believed(page, language):
    doubted = [
        name
        for name, publication in PUBLICATIONS.items()
        if not is_believed(page, draw(publication, language), publication, language)
    ]
    assert doubted == []


@pytest.mark.parametrize(
    ("name", "true", "false"),
    [
        ("rejected", ">Rejected<", ">Adopted<"),
        ("rejected", "headline cross", "headline check"),
        ("adopted", ">30<", ">31<"),
        ("adopted", 'width="66.66%"', 'width="76.66%"'),
        ("rejected", 'needed" x1="66.66%"', 'needed" x1="40.00%"'),
        ("adopted", ">Yes<", ">No<"),
        ("quorum", "data-question", "data-nothing"),
        ("decimal shares", ">2<", ">1<"),
        ("quorum", ">Ann<", ">Ben<"),
        ("quorum", '<li data-choice="1">', '<li class="winner" data-choice="1">'),
        ("quorum", '<li data-choice="1">', "<li>"),
        ("reviewed", "Name 29<", "Name 28<"),
        ("irv", ">34<", ">24<"),
        ("schulze", "3 of 3", "2 of 3"),
        ("grades", ">good<", ">best<"),
        ("quorum", "serve on the board", "chair the meeting"),
        ("quorum", "</li>\n</ul>", "</li><li>Treasurer: Ben</li></ul>"),
    ],
)
def test_a_changed_picture_is_not_believed(page, name, true, false):
    html = draw(PUBLICATIONS[name])
    assert true in html
    assert not is_believed(page, html.replace(true, false, 1), PUBLICATIONS[name])


@pytest.mark.parametrize(
    ("locale", "true", "misleading"),
    [
        ("es-MX", "1,241,250", "1.241.250"),
        ("de-CH", "1&#39;241&#39;250", "1&#39;241.250"),
        ("de-AT", "1.241.250", "1.241,250"),
        ("fr-CH", "1&#39;241&#39;250", "1&#39;241,250"),
        ("fr-CA", "1\xa0241\xa0250", "1.241.250"),
        ("pt-PT", "1\xa0241\xa0250", "1\xa0241,250"),
        ("en-IN", "12,41,250", "12,412,50"),
        ("en-ZA", "1\xa0241\xa0250", "1,241,250"),
        ("en-", "1,241,250", "12,412,50"),
    ],
)
def test_figures_are_read_as_the_region_writes_them(page, locale, true, misleading):
    language, region = locale.split("-")
    for name in ("decimal shares", "fractions", "transferred shares"):
        html = draw(PUBLICATIONS[name], language, region)
        assert is_believed(page, html, PUBLICATIONS[name], language, region), name

    publication = both_majorities("")
    html = draw(publication, language, region)
    assert true in html
    assert is_believed(page, html, publication, language, region)
    for false in (misleading, true.replace("250", "251")):
        assert not is_believed(page, html.replace(true, false), publication, language, region)


@pytest.mark.parametrize("label", ["members", "#2"])
def test_outcome_under_another_district_is_not_believed(page, label):
    publication = published(EXAMPLES["quorum"], title=f"Branch ({label})")
    html = draw(publication, set_title="Branch")
    assert is_believed(page, html, publication)
    assert not is_believed(page, html.replace(">members<", ">South<", 1), publication)
