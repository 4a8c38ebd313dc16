"""The voters' languages: plural forms, formats, the words that decide, and missing texts."""

import re
from dataclasses import replace
from datetime import UTC, datetime
from itertools import count
from pathlib import Path

import pytest

from quorate_counting.publishing.figures import describe_figures
from quorate_counting.publishing.percentages import percentage
from quorate_counting.publishing.sentences import CountWording, decimal, display_names
from quorate_counting.publishing.verdict import quorum_reasons
from quorate_office import i18n
from quorate_office.i18n import (
    DESK_LANGUAGES,
    LANGUAGES,
    load_catalogue,
    read_catalogue,
    translations,
)
from quorate_office.i18n.plurals import PLURAL
from quorate_office.letters.wording import Wording
from quorate_office.paper import typed
from quorate_web.server.i18n import lazy
from quorate_web.server.i18n.locales import Localizer, negotiate_language
from support.samples.results import counted


def placeholders(text):
    positions = map(str, count())
    braces = {name or next(positions) for name in re.findall(r"\{(\w*)(?::,)?\}", text)}
    return braces | set(re.findall(r"%\((\w+)\)s", text))


def polish(question, result):
    return CountWording(question, result, question.choices, gettext=translations("pl").gettext)


@pytest.mark.parametrize("language", sorted({*LANGUAGES} - {"en", "de"}))
def test_a_translation_has_the_placeholders_of_its_text(language):
    for message in read_catalogue(language):
        english = message.id[-1] if message.pluralizable else message.id
        for text in message.string if message.pluralizable else [message.string]:
            if english and text:
                bare = PLURAL.sub("", text)
                assert placeholders(bare) == placeholders(english), text
                assert re.findall("[%<>]", bare) == re.findall("[%<>]", english), text
                assert "plural," not in bare
                assert '"' in english or '"' not in text, "it would end an HTML attribute"
                for name, forms in PLURAL.findall(text):
                    assert name in placeholders(english), text
                    assert " other {" in forms, text


@pytest.mark.parametrize(
    ("number", "votes", "abstained", "people"),
    [
        (1, "głos ważny", "wstrzymujący", "osoba"),
        (2, "głosy ważne", "wstrzymujące", "osoby"),
        (5, "głosów ważnych", "wstrzymujących", "osób"),
        (12, "głosów ważnych", "wstrzymujących", "osób"),
        (22, "głosy ważne", "wstrzymujące", "osoby"),
    ],
)
def test_a_polish_result_agrees_with_its_numbers(number, votes, abstained, people):
    question, result = counted("motion", {"2": number}, quorum={"at_least": number})
    assert polish(question, result).ballots().startswith(f"{number} {votes},")
    assert f"{number} {abstained} się" in describe_figures(polish(question, result))
    candidates = polish(*counted("yes-no-abstain", {"1111": number}))
    assert f"{number} {abstained} się" in describe_figures(candidates)
    in_meeting = replace(question, quorum=replace(question.quorum, counts="present"))
    members = "członek" if number == 1 else "członków"
    for each, word in ((question, people), (in_meeting, members)):
        assert f"kworum: {number} {word}" in next(quorum_reasons(polish(each, result)))


@pytest.mark.parametrize(
    ("language", "written", "words"),
    [
        ("fr", "0", "suffrage exprimé"),
        ("fr", "1,5", "suffrage exprimé"),
        ("fr", "2", "suffrages exprimés"),
        ("pl", "2,5", "głosu ważnego"),
        ("pl", "10\N{NO-BREAK SPACE}022", "głosy ważne"),
        ("pl", "2/1000", "głosu ważnego"),
    ],
)
def test_a_number_chooses_its_form_as_it_is_written(language, written, words):
    assert translations(language).gettext("{} valid votes").format(written) == f"{written} {words}"


@pytest.mark.parametrize(("number", "word"), [(2, "mandaty"), (5, "mandatów"), (22, "mandaty")])
def test_pages_and_papers_choose_plural_forms(number, word):
    text = "There are %(seats)s seats."
    assert f"{number} {word}" in Localizer("pl", UTC).render(lazy(text, seats=number))
    assert f"{number} {word}" in i18n.translate_markup(translations("pl"), text, seats=number)


def test_dates_and_numbers_are_those_of_the_language():
    at = datetime(2027, 1, 2, 20, tzinfo=UTC)
    assert i18n.format_time(at, "pl") == "sobota, 2 stycznia 2027, 20:00 UTC"
    assert i18n.format_time(at, "fr") == "samedi 2 janvier 2027, 20:00 UTC"
    assert i18n.format_time(at, "es", brief=True) == "2 de enero de 2027, 20:00"
    assert percentage(1, 8, (), translations("fr").gettext).split() == ["12,5", "%"]
    assert decimal(1234505, 2, translations("pl").gettext).split() == ["12", "345,05"]
    assert decimal(1234505, 2) == "12345.05"
    assert Wording("it").number(12345) == "12.345"


@pytest.mark.parametrize(
    ("votes", "words"),
    [({"0": 3, "1": 2}, "5 suffrages exprimés"), ({"0": 3, "2": 2}, "5 votes valables")],
)
def test_french_never_counts_an_abstention_among_the_suffrages_exprimes(votes, words):
    question, result = counted("motion", votes)
    french = CountWording(question, result, question.choices, gettext=translations("fr").gettext)
    assert french.ballots().startswith(words)


def test_french_avoids_the_terms_that_a_secretary_would_misread():
    avoided = re.compile(
        r"bureau|attestation|admis à voter|inscri\w+ au vote papier", re.IGNORECASE
    )
    texts = [str(message.string) for message in i18n.read_catalogue("fr")]
    assert [text for text in texts if avoided.search(text)] == []


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_words_for_winners_have_no_alternative_endings(language):
    gettext = translations(language).gettext
    for english in ("Elected", "elected", "{} is elected", "{} are elected"):
        assert not re.search(r"[(/·*]", gettext(english))


def test_a_missing_text_is_english(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(i18n, "VOTERS_FOLDER", tmp_path)
    entries = 'msgid "Yes"\nmsgstr "Pour"\n\nmsgid "No"\nmsgstr ""\n'
    (tmp_path / "fr.po").write_text(entries, "utf-8-sig")
    gettext = load_catalogue("fr").gettext
    assert [*map(gettext, ("Yes", "No", "Abstain"))] == ["Pour", "No", "Abstain"]


@pytest.mark.parametrize(
    ("chosen", "accepted", "voter", "officer"),
    [
        ("", "pl-PL,pl;q=0.9,de;q=0.5", "pl", "de"),
        ("", "pt-BR", "pt", "fr"),
        ("", "es-MX,en;q=0.5", "es", "es"),
        ("nl", "de", "nl", "de"),
        ("", "ja", "fr", "fr"),
    ],
)
def test_the_browser_chooses_among_the_languages_of_a_page(chosen, accepted, voter, officer):
    assert negotiate_language(chosen, accepted, "fr") == voter
    assert negotiate_language(chosen, accepted, "fr", DESK_LANGUAGES) == officer


def test_the_desk_is_english_if_it_lacks_the_browsers_and_the_organisations_language():
    assert negotiate_language("", "ja", "pl", DESK_LANGUAGES) == "en"


@pytest.mark.parametrize("language", LANGUAGES)
def test_words_for_different_answers_differ_in_each_language(language):
    gettext = translations(language).gettext
    kinds = ("yes", "no", "abstained", "blank", "void", "withheld")
    assert len({gettext("{} " + kind).format(5) for kind in kinds}) == len(kinds)


@pytest.mark.parametrize("language", LANGUAGES)
def test_tellers_may_type_the_word_that_a_paper_has(language):
    motion, _ = counted("motion", {})
    printed = display_names(motion, translations(language).gettext)
    assert [typed.read_answer(motion, word) for word in printed] == [(0,), (1,), (2,)]


@pytest.mark.parametrize(
    ("language", "first", "eleventh"),
    [
        ("en", "1 March", "11 March"),
        ("de", "1. März", "11. März"),
        ("es", "1 de marzo", "11 de marzo"),
        ("fr", "1er mars", "11 mars"),
        ("it", "1º marzo", "11 marzo"),
        ("nl", "1 maart", "11 maart"),
        ("pl", "1 marca", "11 marca"),
        ("pt", "1º de março", "11 de março"),
    ],
)
def test_first_of_a_month_is_an_ordinal_where_people_write_one(language, first, eleventh):
    for day, expected in ((1, first), (11, eleventh)):
        at = datetime(2027, 3, day, tzinfo=UTC)
        assert i18n.format_time(at, language, brief=True).startswith(expected)


def test_french_has_a_no_break_space_before_high_punctuation():
    without_space = re.compile(r"(?<!\N{NO-BREAK SPACE})[:;?!](?=\s|$)")
    for message in read_catalogue("fr"):
        forms = message.string if message.pluralizable else [message.string]
        if message.id:
            assert not [form for form in forms if without_space.search(form)]


@pytest.mark.parametrize(
    "pattern",
    [
        "counting/quorate_counting/**/*.html",
        "office/quorate_office/**/*.html",
        "web/quorate_web/site/templates/*.html",
        "web/quorate_web/desk/**/*.html",
    ],
)
def test_templates_translate_the_colon_after_a_label(pattern):
    bare_colon = re.compile(r"[}%]\}(?:</\w+>)*:[\s<{]")
    templates = list(Path(__file__).parents[3].glob(pattern))
    assert templates
    assert not [file.name for file in templates if bare_colon.search(file.read_text("utf-8"))]
