"""The desk serves its manual to anybody, and each screen links to its guide."""

import re
from dataclasses import replace
from pathlib import Path
from urllib.parse import unquote, urljoin

import pytest
from starlette.routing import Route
from starlette.testclient import TestClient

import quorate_web
from quorate_office import sharing
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.manual import CONTENTS, GUIDES, guide_for, manual_files, render_markdown
from support.browsers.passkeys import DeskBrowser, signed_in_client
from support.fakes.fake_admin_cluster import OfficeStandIn

NOT_SCREENS = {
    *(
        "/about",
        "/ballot",
        "/cast",
        "/check",
        "/review",
        "/small-print",
    ),  # the preview of the voters' pages
    *("/attachments/{digest}", "/log.json", "/record", "/result.{form:str}", "/roll.csv"),
    "/record/parts",
    *("/looks/colours.css", "/looks/logo", "/looks/organisation.toml"),
    *("/help/{file:path}", "/session", "/sign-out"),
    "/answer",  # has the guide of the form that it answers
}


@pytest.fixture
def hosted(tmp_path):
    desk = replace(OfficeStandIn().office(tmp_path), hosted=True)
    return DeskBrowser(make_hosted_desk(desk, "https://desk.vote.example.org"))


@pytest.fixture
def local(tmp_path):
    app = make_desk(OfficeStandIn().office(tmp_path), DeskSecret())
    return TestClient(app, "http://127.0.0.1", headers={"Origin": "http://127.0.0.1"})


def help_link(page):
    [link] = re.findall(r'class="help-link" href="(.*?)"', page.text)
    return link


def test_every_screen_has_a_guide_that_exists(hosted, local):
    paths = {it.path for it in hosted.app.routes + local.app.routes if isinstance(it, Route)}
    assert {path for path in paths if guide_for(path) == CONTENTS} == NOT_SCREENS
    assert {CONTENTS, *GUIDES.values()} <= manual_files().keys()
    assert GUIDES.keys() <= paths | {path.rpartition("/")[0] for path in paths}


@pytest.mark.long
def test_a_screen_links_to_its_own_guide(hosted):
    ada = signed_in_client(hosted.app, "Ada")
    assert help_link(ada.get("/voter/new")) == "/help/guides/member-list.md"
    assert help_link(ada.get("/settings/mail")) == "/help/guides/email.md"
    assert help_link(ada.post("/settings/mail")) == "/help/guides/email.md"
    assert ada.get("/help/missing.md").status_code == 404


@pytest.mark.parametrize(("kind", "name"), [("hosted", "hosted-desk"), ("local", "first-election")])
def test_only_the_manual_is_read_without_signing_in(request, kind, name):
    browser = request.getfixturevalue(kind)
    link = help_link(browser.get("/roll"))
    assert link == f"/help/guides/{name}.md"
    page = browser.get(link, params={"language": "de"})
    assert re.search(r'(?s)<html lang="de">.*<article [^>]*lang="en"><h1', page.text)
    assert browser.get("/help/images/ballot.png").headers["content-type"] == "image/png"
    assert browser.post(link).status_code == 403
    for path in ("/help/%2e%2e/README.md", "/help/guides", "/help/missing.md"):
        assert browser.get(path).status_code == 403


def test_help_does_not_wait_for_a_shared_store(hosted, monkeypatch):
    monkeypatch.setattr(sharing, "is_shared", lambda _: True)
    monkeypatch.delattr(sharing, "refresh")
    assert hosted.get(CONTENTS).status_code == 200


@pytest.mark.long
def test_every_link_and_image_of_the_manual_is_served(local):
    answers = [local.get(path).raise_for_status() for path in manual_files()]
    pages = {answer.url.path: answer.text for answer in answers}  # a former name redirects
    for path in (each for each in pages if each.endswith(".md")):
        [article] = re.findall(r"(?s)<article.*</article>", pages[path])
        assert not re.search(r'<a>| style="', article), path
        for link in re.findall(r'(?:href|src)="(?!https?:|mailto:)(.*?)"', article):
            target, _, anchor = unquote(urljoin(path, link)).partition("#")
            assert (f'id="{anchor}"' if anchor else "") in pages[target], (path, link)


@pytest.mark.parametrize(
    ("text", "html"),
    [
        ("<!-- a\n\nb -->", ""),
        ("a<!-- b --> <i> `<!--c-->`", "<p>a &lt;i&gt; <code>&lt;!--c--&gt;</code></p>"),
        ("<script>", "&lt;script&gt;"),
        ("[a](../README.md)", "<p><a>a</a></p>"),
        ("[a](../node/b.py) c", "<p>a (node/b.py) c</p>"),
        ("# A b?\n# A b", '<h1 id="a-b">A b?</h1>\n<h1 id="a-b-1">A b</h1>'),
    ],
)
def test_a_page_has_no_comment_raw_html_dead_link_or_repeated_anchor(text, html):
    assert render_markdown(CONTENTS, text).strip() == html


def test_screens_link_to_pages_that_exist_and_name_no_file():
    templates = Path(quorate_web.__file__).parent.rglob("*.html")
    text = "".join(each.read_text("utf-8") for each in templates)
    assert "docs/" not in text
    calls = re.findall(r'manual\("([\w-]+)"(?:, "(\w+)")?', text)
    linked = {f"/help/{folder or 'operations'}/{page}.md" for page, folder in calls}
    assert set() < linked <= manual_files().keys()
