"""The trustee's page as a file: its texts, and that it stands alone."""

import re

import pytest
from starlette.applications import Starlette
from starlette.testclient import TestClient

from quorate_office.i18n import DESK_LANGUAGES, read_catalogue
from quorate_record.formats.trustee_page import FILE_NAME, build, read_sources
from quorate_web.i18n.update import trustee_files, trustee_texts
from quorate_web.site.views.trustee_page import ROUTES
from support.pages.trustee import PACKAGE

SOURCES = {
    name: content.decode()
    for name, content in read_sources(PACKAGE).items()
    if name.startswith("trustee/")
}


def test_the_translations_are_those_that_the_catalogues_generate() -> None:
    generated = trustee_files(
        {language: read_catalogue(language) for language in DESK_LANGUAGES[1:]}
    )
    assert {path: path.read_text("utf-8") for path in generated} == generated
    assert "Seite für Vertrauenspersonen".encode() in build(PACKAGE).content


def test_every_text_and_refusal_that_the_page_names_exists() -> None:
    source = "\n".join(SOURCES.values())
    shown = "say|plain|heading|paragraph|hint|warning|button|plainButton|more|form|waiting|codeBox"
    named = set(re.findall(rf'\b(?:{shown})\(\s*"([^"]+)"', source))
    refusals = re.findall(r'(?:ensure\(.*?, |new Refusal\(|checking\()"([a-z-]+)"[,)]', source)
    assert len(named) > 50
    assert len(refusals) > 50
    assert named | {f"refused.{code}" for code in refusals} <= trustee_texts().keys()


@pytest.mark.long
def test_both_addresses_serve_the_one_file_which_loads_nothing() -> None:
    page, client = build(PACKAGE), TestClient(Starlette(routes=ROUTES))
    for path in ("/trustee/", f"/trustee/{FILE_NAME}"):
        response = client.get(path)
        assert response.content == page.content
        assert response.headers["content-security-policy"].endswith("frame-ancestors 'none'")
    assert page.policy.startswith("default-src 'none'; script-src 'sha256-")
    assert not re.search(
        rb"^import |<script src|<link rel=\"stylesheet", page.content, re.MULTILINE
    )


def test_no_script_calls_what_the_oldest_named_browsers_lack() -> None:
    """Those are Chrome 103, Firefox 115 and Safari 16, or 15.5 for the booth."""
    newer = (
        r"URL\.(canParse|parse)|AbortSignal\.any|Response\.json|Array\.fromAsync|RegExp\.escape"
        r"|(Object|Map)\.groupBy|Promise\.(withResolvers|try)|(Dec|C)ompressionStream|\(\?<[=!]"
        r"|Uint8Array\.from(Base64|Hex)|\.(to(Sorted|Reversed|Spliced)|(is|to)WellFormed)\("
    )
    scripts = (*PACKAGE.glob("booth/**/*.js"), *PACKAGE.glob("trustee/**/*.js"))
    assert len(scripts) > 50
    assert [path.name for path in scripts if re.search(newer, path.read_text("utf-8"))] == []
