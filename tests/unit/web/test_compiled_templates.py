"""A start compiles only the templates and catalogues that have changed since the last."""

from pathlib import Path

import jinja2
import pytest

from quorate_office import i18n
from quorate_office.i18n import load_catalogue
from quorate_web.server import rendering
from quorate_web.server.i18n import locales
from quorate_web.server.settings import Settings
from quorate_web.server.static_files import StaticFile, static_files

SOURCE = '{{ _("Yes") }} "/looks/colours.css" "/looks/login.js"'


@pytest.fixture
def compiled(tmp_path, monkeypatch):
    """What was compiled, with an empty cache and a catalogue of one text."""
    names, compile_, read = [], jinja2.Environment.compile, i18n.read_po
    i18n.translations("de")  # dates use the process's cache, which must keep the real catalogue
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(i18n, "VOTERS_FOLDER", tmp_path)
    monkeypatch.setattr(
        i18n, "read_po", lambda file, locale: names.append(locale) or read(file, locale)
    )
    monkeypatch.setattr(locales, "translations", lambda language, _: load_catalogue(language))
    monkeypatch.setattr(rendering, "LANGUAGES", ("de",))
    monkeypatch.setattr(rendering, "_compiled_templates", rendering._CompiledTemplates)  # noqa: SLF001
    monkeypatch.setattr(rendering, "_read_template", lambda _: SOURCE)
    monkeypatch.setattr(
        jinja2.Environment, "compile", lambda *given: names.append(given[2]) or compile_(*given)
    )
    translate("Ja")
    return names


def translate(yes):
    (i18n.VOTERS_FOLDER / "de.po").write_text(f'msgid "Yes"\nmsgstr "{yes}"\n')


def start(**settings):
    return rendering.Renderer(Settings(cluster=Path(), **settings)).render("page", "de", {})


def test_the_second_start_compiles_nothing(compiled):
    assert start() == start()
    assert compiled == ["de", "page"]


def test_without_a_cache_each_start_compiles(compiled, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", "/dev/null")
    assert [start()[:2], start()[:2]] == ["Ja", "Ja"]
    assert compiled == ["de", "page"] * 2


@pytest.mark.long
@pytest.mark.usefixtures("compiled")
def test_a_page_follows_its_colour_translation_scripts_and_source(monkeypatch):
    assert start() != start(colour="#123456")
    translate("Jawohl")
    assert start().startswith("Jawohl ")
    monkeypatch.setitem(static_files(), "/looks/login.js", script := StaticFile("login.js", b""))
    assert script.version in start()
    monkeypatch.setattr(rendering, "_read_template", lambda _: "new")
    assert start() == "new"
