"""The translation catalogues are complete, and the booth's files are generated from them."""

import json
import re
from datetime import UTC, datetime
from pathlib import Path

import pytest
from babel.messages.catalog import Catalog

from quorate_counting.registry import METHODS
from quorate_office import i18n
from quorate_office.i18n import DESK_LANGUAGES, LANGUAGES, load_catalogue, page_form, read_catalogue
from quorate_office.i18n.plurals import PLURAL
from quorate_office.letters.wording import TEXTS, Wording
from quorate_web.i18n import update
from quorate_web.i18n.update import (
    BOOTH,
    booth_files,
    booth_texts,
    is_for_voters,
    source_texts,
    trustee_files,
    trustee_texts,
    untranslated,
    updated_catalogue,
)
from quorate_web.server.i18n.locales import Localizer

TRANSLATED = LANGUAGES[1:]
PLACEHOLDER = re.compile(r"%\(\w+\)s|\{\w*(?=[:}])|</?\w+>")
BOOTH_KEY = re.compile(r'"([a-z]+\.[\w.-]+)"')
TERM_OF_THE_FORMATS = re.compile(
    r"\b(un)?seal|\brolls?\b(?! call)|list of members|siegel|wählerverzeichnis", re.IGNORECASE
)
HINT = "run: python -m quorate_web.i18n.update"


@pytest.fixture(scope="module")
def source() -> Catalog:
    return source_texts()


def ids(catalogue: Catalog) -> set[tuple[object, object]]:
    return {(message.context, message.id) for message in catalogue if message.id}


def test_the_desk_speaks_four_languages() -> None:
    assert {"en", "de", "es", "fr"} <= set(DESK_LANGUAGES)


@pytest.mark.parametrize("language", TRANSLATED)
def test_a_catalogue_has_exactly_the_texts_of_the_source(language: str, source: Catalog) -> None:
    needed = source if language in DESK_LANGUAGES else filter(is_for_voters, source)
    assert ids(read_catalogue(language)) == ids(needed), HINT


@pytest.mark.parametrize("language", TRANSLATED)
def test_every_text_is_translated_in_all_its_plural_forms(language: str) -> None:
    assert [message.id for message in untranslated(read_catalogue(language))] == []


@pytest.mark.parametrize("language", DESK_LANGUAGES[1:])
def test_every_text_is_translated_with_the_same_placeholders(language: str) -> None:
    for message in read_catalogue(language):
        if not message.id:
            continue
        english = message.id[-1] if message.pluralizable else message.id
        wanted = sorted(PLACEHOLDER.findall(english))
        for text in message.string if message.pluralizable else [message.string]:
            assert text, english
            found = sorted(PLACEHOLDER.findall(PLURAL.sub("", text)))
            if (message.context or "").startswith("booth:"):
                assert set(found) <= set(wanted), text
            else:
                assert found == wanted, text


def keyed_texts_with_a_singular() -> set[str]:
    """Return both English forms of each text of a letter or script that depends on a count."""
    forms = set[str]()
    for texts in (TEXTS, booth_texts(), trustee_texts()):
        for key, text in texts.items():
            singular = texts.get(f"{key}.one")
            if singular is not None:
                forms |= {page_form(singular), page_form(text)}
    return forms


@pytest.mark.parametrize("language", TRANSLATED)
def test_no_plural_form_is_empty_or_missing(language: str) -> None:
    keyed_forms = keyed_texts_with_a_singular()
    incomplete = [
        message.id
        for message in untranslated(read_catalogue(language))
        if message.pluralizable or message.string or page_form(message.id) in keyed_forms
    ]
    assert incomplete == []


@pytest.mark.parametrize(
    ("language", "english", "translation"),
    [
        ("fr", ("a vote", "votes"), ("une voix", "de voix", "")),
        ("fr", ("a vote", "votes"), ("une voix", "des voix")),
        ("fr", "{} votes", "{} {0, plural, one {vote} other {}}"),
        ("fr", "{} votes", "{} {0, plural, other {votes}}"),
        ("fr", "{} votes", "{} {0, plural, one{vote} other {votes}}"),
        ("pl", "{} votes", "{} {0, plural, one {głos} many {głosów} other {głosu}}"),
    ],
)
def test_text_that_lacks_a_plural_form_counts_as_untranslated(
    language: str, english: str | tuple[str, str], translation: str | tuple[str, ...]
) -> None:
    catalogue = Catalog(locale=language)
    incomplete = catalogue.add(english, translation)
    catalogue.add("Yes", "Oui")
    assert untranslated(catalogue) == [incomplete]


def test_the_booth_files_are_those_that_the_catalogues_generate() -> None:
    generated = booth_files({language: read_catalogue(language) for language in TRANSLATED})
    assert {path: path.read_text("utf-8") for path in generated} == generated, HINT
    assert {path.stem for path in (BOOTH / "locales").iterdir()} == set(LANGUAGES)
    assert sum(key.startswith("error.") for key in booth_texts()) > 20


def test_the_trustees_texts_are_generated_and_need_no_plural_rules() -> None:
    generated = trustee_files({language: read_catalogue(language) for language in TRANSLATED})
    [(path, content)] = generated.items()
    assert path.read_text("utf-8") == content, HINT
    assert not PLURAL.findall(content), "the trustee's page would show these as they are written"


def test_the_trustees_page_names_every_method_as_the_results_do() -> None:
    for method_id, method in METHODS.items():
        assert trustee_texts()[f"method.{method_id.partition('/')[0]}"] == method.title


def test_a_word_with_two_meanings_has_an_entry_for_each(source: Catalog) -> None:
    assert source.get("Share", "percentage")
    french = i18n.translations("fr")
    assert (french.gettext("Share"), french.pgettext("percentage", "Share")) == (
        "Quote-part",
        "Taux",
    )


def test_a_new_desk_language_is_one_catalogue(source: Catalog, tmp_path, monkeypatch) -> None:
    (tmp_path / "it.po").write_text('msgid "Audit log"\nmsgstr "Registro"\n')
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(i18n, "CATALOGUE_FOLDER", tmp_path)
    for module in (i18n, update):
        monkeypatch.setattr(module, "DESK_LANGUAGES", ("en", "it"))
    italian = updated_catalogue("it", source)
    assert ids(italian) == ids(source)
    assert '"it": "Italiano"' in "".join(trustee_files({"it": italian}).values())
    gettext = load_catalogue("it").gettext
    assert (gettext("Audit log"), gettext("Minutes")) == ("Registro", "Verbale")


@pytest.mark.parametrize("language", DESK_LANGUAGES[1:])
def test_voters_texts_load_none_of_the_officers(language, source: Catalog, monkeypatch) -> None:
    monkeypatch.setattr(i18n, "CATALOGUE_FOLDER", Path("missing"))
    catalogue = load_catalogue(language)
    for message in filter(is_for_voters, source):
        if message.pluralizable:
            catalogue.ngettext(*message.id, 2)
        elif not message.context:
            catalogue.gettext(message.id)
    with pytest.raises(FileNotFoundError):
        catalogue.gettext("Audit log")


def test_a_new_language_starts_as_english_and_is_listed_in_the_booth(source: Catalog) -> None:
    assert "eo" not in LANGUAGES, "this test needs a language without a catalogue"
    esperanto = updated_catalogue("eo", source)
    assert ids(esperanto) == ids(filter(is_for_voters, source))
    esperanto.get("Log out").string = "Elsaluti"
    generated = booth_files({"eo": esperanto})
    texts = json.loads(generated[BOOTH / "locales/eo.json"])
    assert texts.pop("=EEEE, d MMMM yyyy").endswith("MMMM yyyy")
    assert texts.pop("={}%") == "{}%"
    assert texts.pop("=1,234,567.8").split() == ["1", "234", "567,8"]
    assert texts == booth_texts() | {"who.log-out": "Elsaluti"}
    assert '"eo": "Esperanto"' in generated[BOOTH / "ui/i18n.js"]


def test_equal_texts_share_an_entry_unless_they_are_one_word(source: Catalog) -> None:
    assert source.get("Choose exactly %(max)s.")
    assert not source.get("Choose exactly {max}.", "booth:how.exactly")
    booth = json.loads((BOOTH / "locales/de.json").read_bytes())
    assert "genau {max}" in booth["how.exactly"]
    assert Wording("de")("repeat.title", title="X").striptags() == "Wiederholung: X"
    assert booth["none"] != read_catalogue("de")["none"].string


def test_a_text_keeps_its_translation_when_it_is_no_longer_shared() -> None:
    source = Catalog()
    own = source.add("Choose exactly {max}.", context="booth:how.exactly")
    assert "genau {max}" in updated_catalogue("de", source).get(own.id, own.context).string


def test_every_key_that_the_booth_uses_has_a_text() -> None:
    known = booth_texts()
    prefixes = {key.partition(".")[0] for key in known if "." in key}
    scripts = [
        each for part in ("api", "form", "ui", "views") for each in BOOTH.glob(f"{part}/*.js")
    ]
    used = {key for script in scripts for key in BOOTH_KEY.findall(script.read_text())}
    assert len(used) > 100
    assert {key for key in used if key.partition(".")[0] in prefixes} <= known.keys()


def test_a_day_is_written_as_its_language_does() -> None:
    at = datetime(2027, 1, 1, 20, tzinfo=UTC)
    assert Localizer("de", UTC).format_timestamp(at).startswith("Freitag, 1. Januar 2027, ")
    assert Localizer("en", UTC).format_timestamp(at).startswith("Friday, 1 January 2027, ")


@pytest.mark.parametrize("language", TRANSLATED)
def test_people_read_secret_ballot_and_member_list(language: str) -> None:
    texts = [
        text
        for message in read_catalogue(language)
        for forms in (message.id, message.string)
        for text in ([forms] if isinstance(forms, str) else forms)
    ]
    worded = (PLACEHOLDER.sub("", text) for text in texts if "envelope" not in text)
    assert [text for text in worded if TERM_OF_THE_FORMATS.search(text)] == []
