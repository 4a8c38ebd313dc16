"""The trustee's page as a file: its texts, and that it stands alone."""

import json
import re

from starlette.applications import Starlette
from starlette.testclient import TestClient

from quorate_record.formats.trustee_page import FILE_NAME, build, read_sources
from quorate_web.site.views.trustee_page import ROUTES
from support.pages.trustee import PACKAGE

SOURCES = {
    name: content.decode()
    for name, content in read_sources(PACKAGE).items()
    if name.startswith("trustee/")
}


def texts(language: str) -> dict[str, str]:
    body = SOURCES[f"trustee/locales/{language}.js"].partition(" = ")[2]
    return json.loads(body.removesuffix(",\n};\n") + "}")


def test_both_languages_have_the_same_texts_with_the_same_placeholders() -> None:
    english, german = (
        {key: set(re.findall(r"\{\w+\}", text)) for key, text in texts(language).items()}
        for language in ("en", "de")
    )
    assert english == german


def test_every_text_and_refusal_that_the_page_names_exists() -> None:
    source = "\n".join(SOURCES.values())
    shown = "say|plain|heading|paragraph|hint|warning|button|plainButton|more|form|waiting|codeBox"
    named = set(re.findall(rf'\b(?:{shown})\(\s*"([^"]+)"', source))
    refusals = re.findall(r'(?:ensure\(.*?, |new Refusal\(|checking\()"([a-z-]+)"[,)]', source)
    assert len(named) > 50
    assert len(refusals) > 50
    assert named | {f"refused.{code}" for code in refusals} <= texts("en").keys()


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
