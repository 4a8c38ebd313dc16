"""A large result is whole in every form: on a desktop, on a phone, on paper and in files."""

import csv
import io
import random
import re
import shutil
import subprocess
from collections import Counter
from dataclasses import replace
from pathlib import Path

import pytest
import rfc8785
from playwright.sync_api import expect

from quorate_cli.output.results import result_lines
from quorate_counting import Question, count, pack
from quorate_counting.definition import Definition
from quorate_counting.display import isolated
from quorate_counting.publishing.desk_facts import DeskFacts, Invitations
from quorate_counting.publishing.export import write_csv, write_page
from quorate_counting.publishing.parts import Phrasing, label_parts
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.report import report
from quorate_counting.publishing.sentences import CountWording
from quorate_office.publishing import write_certificate
from quorate_proto.v1.election_pb2 import Election
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings
from quorate_web.site.views.results import ResultView
from support.pages.accessibility import barriers
from support.pages.pictures import save_picture
from support.pages.window import DESKTOP, PHONE
from support.samples.results import EXAMPLES, counted, published

pytestmark = pytest.mark.long

ROOT = Path(__file__).parents[2]
BOOTH = ROOT / "web/quorate_web/booth"
LONG = "Maximiliane Freifrau von und zu Hohenlohe-Schillingsfuerst"
NAMES = (LONG, *(f"Candidate {letter}" for letter in "BCDEFGHIJKL"))
GRADES = (
    "to reject",
    "insufficient",
    "poor",
    "acceptable",
    "fair",
    "good",
    "very good",
    "best",
    "ideal",
)
QUESTIONS = (
    Question("board", "Who?", NAMES, "scottish-stv", seats=4, max=12),
    Question("order", "In which order?", NAMES, "schulze", max=12),
    Question("grade", "How good?", NAMES, "majority-judgment", grades=GRADES),
)
OUT_OF_SIGHT = """() => [...document.querySelectorAll("td, th, .chart li > *")]
    .filter(cell => cell.getBoundingClientRect().right > document.documentElement.clientWidth
        || (cell.scrollWidth > cell.clientWidth && !cell.matches("svg"))
        || cell.closest("table, figure").offsetWidth > cell.closest("section").offsetWidth)
    .map(cell => cell.textContent)"""


@pytest.fixture(scope="module")
def publication():
    rng, results = random.Random(1), []  # noqa: S311 - not for secrets
    for question in QUESTIONS:
        profile = Counter()
        for _ in range(60):
            ranks = tuple((choice,) for choice in rng.sample(range(12), 6))
            grades = tuple(rng.randrange(len(GRADES)) for _ in NAMES)
            profile[pack(question, grades if question.grades else ranks)] += rng.randint(1, 99)
        results.append(count(question, profile, b"lot").as_json(question))
    content = rfc8785.dumps({"definition": "x", "questions": results, "voted": 60})
    definition = Definition("Board", QUESTIONS, ("staff",), 2**50)
    return Publication.read("board", definition, content, committed=True)


def figures(publication):
    """Return every figure of the rounds, comparisons and grades, as often as it occurs."""
    stv, schulze, judged = publication.results
    words = CountWording(QUESTIONS[0], stv, NAMES)
    votes = [amount for each in stv.rounds for amount in (*each.votes, each.lost, each.cut)]
    assert stv.rounds[-1].cut
    return Counter(
        [words.figure(amount, stv.unit) for amount in votes if amount]
        + [str(amount) for row in (*schulze.pairs, *judged.grades) for amount in row if amount]
    )


def missing(publication, text):
    ungrouped = re.sub(r"(?<=\d),(?=\d{3})", "", text)
    return figures(publication) - Counter(re.findall(r"\d+(?:\.\d+)?", ungrouped))


def view_of(publication):
    election = Election(name=publication.name)
    return ResultView(
        publication=publication, election=election, election_hash="", read_token="", restored=None
    )


def show_on_site(page, template, publications, set_title="", **given):
    parts = label_parts(publications, set_title, isolated)
    given["report"] = report(set_title or publications[0].title, parts, Phrasing())
    given |= {"session": None, "is_form": False, "path": "/result", "asked_for": {}}
    page.set_content(Renderer(Settings(cluster=BOOTH)).render(template, "en", given))
    page.add_style_tag(path=BOOTH / "style.css")
    page.add_style_tag(path=ROOT / "counting/quorate_counting/publishing/templates/result.css")


@pytest.fixture(params=["file", "page"])
def page(request, chromium, publication):
    context = chromium.new_context()
    page = context.new_page()
    if request.param == "file":
        page.set_content(write_page(publication).decode())
    else:
        show_on_site(page, "result.html", [publication], result=view_of(publication))
    yield page
    context.close()


def test_every_figure_is_in_sight_and_on_paper(page, publication, pictures, request):
    form = request.node.callspec.id
    folds = page.locator(".count")
    folds.evaluate_all("all => all.map(each => each.open = true)")
    for shape, size in (("phone", PHONE), ("desktop", DESKTOP)):
        page.set_viewport_size(size)
        save_picture(page, f"{shape}/result {form}")
        assert page.evaluate(OUT_OF_SIGHT) == []
        assert not missing(publication, page.inner_text("main"))
    translatable = page.evaluate("""() => {
        const copy = document.querySelector("main").cloneNode(true);
        copy.querySelectorAll("[translate=no]").forEach(each => each.remove());
        return copy.textContent;
    }""")
    assert [name for name in NAMES if name in translatable] == []
    if shutil.which("pdftotext") is None:
        pytest.skip("needs pdftotext: Debian's package poppler-utils")
    folds.evaluate_all("all => all.map(each => each.open = false)")  # paper has them all the same
    printed = pictures / f"result {form}.pdf"
    page.pdf(path=printed, format="A4", margin=dict.fromkeys(("left", "right"), "15mm"))
    command = ["pdftotext", "-layout", printed, "-"]
    assert not missing(publication, subprocess.check_output(command, text=True))


@pytest.mark.parametrize("write", [write_page, write_certificate])
def test_outcomes_in_any_script_are_accessible(chromium, write):
    names = ["فاطمة الزهراء", "田中 太郎", LONG]
    foreign = counted("meek", {"01": 50, "1": 20, "21": 24}, choices=names, seats=2)
    kinds = ("adopted", "rejected", "run-off", "yes or no", "ratio", "grades")
    with chromium.new_context() as context:
        page = context.new_page()
        page.set_content(write(published(foreign, *map(EXAMPLES.get, kinds))).decode())
        assert barriers(page, write.__name__, "phone", "dark") == []


def test_phone_shows_the_winners_of_four_offices_of_a_set_without_scrolling(chromium):
    title = "Elections of the Riverside branch 2031"
    names = ["Alexandra Archer-Smith", "Benjamin Bold", "Cynthia Clay", "Daniel Dunn"]
    chair = counted(
        "plurality", {"0": 5, "1": 3}, choices=names, text="Who shall chair the branch?"
    )
    fields = {"choices": names, "seats": 2, "max": 2, "text": "Who shall be our two delegates?"}
    delegates = counted("plurality", {"01": 5, "02": 3}, **fields)
    publications = [published(chair, chair, title=f"{title} (common questions)")]
    for district in ("North", "South", "West"):
        part = published(delegates, title=f"{title} ({district})")
        publications.append(replace(part, definition=replace(part.definition, groups=(district,))))
    views = dict(enumerate(map(view_of, publications)))
    with chromium.new_page(viewport={"width": 375, "height": 667}) as page:
        given = {"name": "branch", "results": views, "is_complete": True}
        show_on_site(page, "set_result.html", publications, title, **given)
        save_picture(page, "phone/result of a set")
        expect(page.locator(".winners").nth(3)).to_be_in_viewport(ratio=1)


@pytest.mark.parametrize("language", ["en", "de", "fr"])
@pytest.mark.parametrize("paper", ["A4", "Letter"])
def test_certificate_with_two_questions_fits_one_page(chromium, language, paper):
    quorum = {"at_least": "1/3"}
    choices = ["Ann Archer", "Ben Bold", "Cyn Cole", "Dan Dale", "Eva Eck", "Fay Fox"]
    votes = {"012": 30, "013": 20, "145": 10}
    board = counted("plurality", votes, choices=choices, seats=3, max=3, quorum=quorum)
    fee = counted("motion", {"0": 30, "1": 15, "2": 15}, quorum=quorum)
    facts = DeskFacts(invitations=Invitations(60, 35, 5, 1_929_400_000_000_000))
    certificate = write_certificate(published(board, fee), language=language, facts=facts)
    with chromium.new_page() as page:
        page.set_content(certificate.decode())
        assert len(re.findall(rb"/Type /Page\b", page.pdf(format=paper))) == 1


def test_the_terminal_has_every_figure_and_whole_names(publication):
    lines = list(result_lines(publication))
    assert not missing(publication, "\n".join(lines))
    assert LONG in lines


def test_the_sheet_has_every_figure_and_the_quota_the_steps_and_the_digest(publication):
    text = write_csv(publication).decode("utf-8-sig")
    rows = list(csv.DictReader(io.StringIO(text)))
    assert not missing(publication, " ".join(row["amount"] for row in rows))
    stv, amounts = publication.results[0], {row["what"]: row["amount"] for row in rows}
    assert (amounts["quota"], amounts["ballots"]) == (str(stv.quota // stv.unit), "60")
    assert sum(row["what"].startswith("step: ") for row in rows) == len(stv.rounds) - 1
    assert publication.digest in text
