"""An organisation's region and word for shares, and times at midnight."""

import re
import tomllib
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import pytest

from quorate_cli.main import main
from quorate_cli.output import times
from quorate_counting.publishing.percentages import percentage
from quorate_counting.shares import WeightUnit
from quorate_office.i18n import (
    LANGUAGES,
    Conventions,
    Edge,
    format_time,
    read_catalogue,
    translations,
)
from quorate_office.i18n.regions import proposed_region
from quorate_office.i18n.shares_word import VARIANTS
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.wording import Wording
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.settings import FILE_NAME, Organisation
from quorate_office.roll.shares.reading import Scale, as_message, read_share
from quorate_web.server.i18n.errors import error_text
from quorate_web.server.i18n.locales import Localizer

EVENING = datetime(2027, 1, 1, 20, tzinfo=UTC)
MIDNIGHT = datetime(2027, 1, 8, tzinfo=ZoneInfo("Europe/Berlin"))
PLACEHOLDER = re.compile(r"%\(\w+\)s|\{\w*\}")
OTHER_MEANINGS = ("no two letters share a sheet", "The lists share", "share place")


@pytest.mark.parametrize(
    ("language", "region", "written"),
    [
        ("en", "", "Friday, 1 January 2027, 20:00 UTC"),
        ("en", "US", "Friday, January 1, 2027, 8:00 PM UTC"),
        ("en", "BR", "Friday, 1 January 2027, 20:00 UTC"),
        ("de", "US", "Freitag, 1. Januar 2027, 20:00 UTC"),
        ("de", "AT", "Freitag, 1. Jänner 2027, 20:00 UTC"),
        ("fr", "FR", "vendredi 1er janvier 2027, 20:00 UTC"),
        ("fr", "CA", "vendredi 1er janvier 2027, 20 h 00 UTC"),
    ],
)
def test_time_follows_the_region_where_cldr_has_the_language_there(language, region, written):
    assert format_time(EVENING, language, region=region) == written


@pytest.mark.parametrize(
    ("language", "region", "share", "percent"),
    [
        ("es", "", "1.234.567,50", "12,5\xa0%"),
        ("es", "MX", "1,234,567.50", "12.5%"),
        ("de", "MX", "1.234.567,50", "12,5\xa0%"),
        ("de", "CH", "1'234'567.50", "12.5%"),
        ("fr", "CH", "1'234'567,50", "12,5%"),
        ("fr", "CA", "1\xa0234\xa0567,50", "12,5\xa0%"),
        ("pt", "PT", "1\xa0234\xa0567,50", "12,5%"),
        ("en", "IN", "12,34,567.50", "12.5%"),
        ("en", "ZA", "1\xa0234\xa0567,50", "12,5%"),
    ],
)
@pytest.mark.parametrize("shares_word", ["", "units"])
def test_numbers_follow_the_region(language, region, share, percent, shares_word):
    conventions = Conventions(region, shares_word)
    page = Localizer(language, UTC, conventions)
    letter = Wording(language, conventions)
    unit = WeightUnit("0.01")
    assert page.format_weight(123_456_750, unit.text) == share
    assert letter.share(123_456_750, unit.text) == share
    assert page.format_number(1_234_567) == share[:-3]
    assert letter.number(1_234_567) == share[:-3]
    assert percentage(1, 8, (), page.catalogue.gettext) == percent
    typed = read_share(share, Scale(unit), page_mark=page.numbers.decimal_mark, is_total=True)
    assert typed == 123_456_750


def test_share_in_a_field_or_an_error_has_the_regions_decimal_mark():
    page = Localizer("es", UTC, Conventions("MX"))
    assert page.format_typed_weight(1125, "0.001") == "1.125"
    in_error = page.render(error_text(as_message(1125, WeightUnit("0.001"))))
    assert re.sub("[\u2068\u2069]", "", in_error) == "1.125"


def test_plural_follows_a_number_as_the_region_writes_it():
    text = translations("es", Conventions("MX")).gettext("{} spoilt")
    assert text.format("1.000").endswith("nulo")
    assert text.format("1,000").endswith("nulos")


def test_brief_time_follows_the_region():
    assert format_time(EVENING, "en", brief=True, region="US") == "January 1, 2027, 8:00 PM"


@pytest.mark.parametrize(
    ("browser", "zone", "region"),
    [
        ("en-US", "America/New_York", "US"),
        ("en-US", "Europe/Berlin", "DE"),
        ("zh-Hant-TW", "UTC", "TW"),
        ("en", "Asia/Kolkata", "IN"),
        ("es-419", "UTC", ""),
        ("", "UTC", ""),
    ],
)
def test_browser_proposes_the_country_of_its_zone_or_else_of_its_language(browser, zone, region):
    assert proposed_region(browser, zone) == region


@pytest.mark.parametrize(
    ("edge", "written"),
    [
        (Edge.UNTIL, "the end of Thursday, 7 January 2027 (CET)"),
        (Edge.ENDED, "Thursday, 7 January 2027, end of day (CET)"),
        (Edge.START, "Friday, 8 January 2027, 00:00 CET (start of day)"),
    ],
)
def test_midnight_names_the_day_that_is_meant(edge, written):
    assert format_time(MIDNIGHT, "en", edge=edge) == written


@pytest.mark.parametrize("language", LANGUAGES)
def test_end_at_midnight_names_the_day_before_in_every_language(language):
    written = format_time(MIDNIGHT, language, edge=Edge.UNTIL)
    assert re.search(r"\b7\b", written)
    assert "00:00" not in written


def test_day_without_a_midnight_begins_at_one():
    first_instant = datetime(2027, 9, 5, 4, tzinfo=UTC).astimezone(ZoneInfo("America/Santiago"))
    assert first_instant.hour == 1
    written = format_time(first_instant, "en", edge=Edge.UNTIL)
    assert written == "the end of Saturday, 4 September 2027 (UTC-04)"


def test_repeated_midnight_ends_no_day():
    second = datetime(2027, 11, 7, fold=1, tzinfo=ZoneInfo("America/Havana"))
    assert format_time(second, "en", edge=Edge.UNTIL) == "Sunday, 7 November 2027, 00:00 CST"


def test_invitation_has_the_region_and_the_end_of_the_day():
    organisation = Organisation(
        site="https://vote.example.org", time_zone="Europe/Berlin", region="US"
    )
    ends_us = int(MIDNIGHT.timestamp()) * 10**6
    ballot = LetterElection("board", "Board", (), opens_us=0, ends_us=ends_us, weighted=False)
    sentence = Wording("en").period(organisation.mailing(ballot))
    assert sentence == "You can vote until the end of Thursday, January 7, 2027 (CET)."


def test_commands_show_the_organisations_zone(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Organisation(time_zone="Pacific/Chatham").save(tmp_path)
    assert "2027-01-02 09:45 +1345" in times.format_time(EVENING)
    assert times.time_columns([EVENING]) == [("2027-01-01T20:00Z", "2027-01-02 09:45 +1345")]
    (tmp_path / FILE_NAME).write_text("time_zone = 3")
    assert times.format_time(EVENING).startswith("2027-01-01T20:00:00Z")


def test_command_stores_region_and_word_and_clears_them(tmp_path):
    command = ["organisation", "set", "--folder", str(tmp_path)]
    assert main([*command, "--region", "us", "--shares-word", " parts  d'immeuble"]) == 0
    public = tomllib.loads(Organisation.load(tmp_path).public_settings.decode())
    assert public["region"] == "US"
    assert public["shares_word"] == "parts d\N{RIGHT SINGLE QUOTATION MARK}immeuble"
    assert main([*command, "--region", "", "--shares-word", ""]) == 0
    assert Organisation.load(tmp_path) == Organisation()


@pytest.mark.parametrize("region", ["UK", "USA", "en_US", "ZZ", "../x"])
def test_mistyped_region_is_refused(region):
    with pytest.raises(SettingError, match="use a country's code, such as US or GB"):
        Organisation(region=region)


@pytest.mark.parametrize("word", ["<b>x", "x{0}", "x%s", "-1", "a\nb", 'a"b', "a\u202eb", "x" * 31])
def test_word_that_could_be_more_than_text_is_refused(word):
    with pytest.raises(SettingError, match="at most 30 letters"):
        Organisation(shares_word=word)


@pytest.mark.parametrize("language", LANGUAGES)
def test_every_variant_has_the_word_and_the_placeholders_of_its_text(language):
    gettext = translations(language, Conventions(shares_word="tantièmes")).gettext
    for english in VARIANTS:
        text = gettext(english)
        assert "tantièmes" in text.lower(), english
        unnumbered = re.sub(r"\{\d\}", "{}", re.sub(r"\{\w+, plural,.*?\}\}", "", text))
        wanted = sorted(PLACEHOLDER.findall(english))
        assert sorted(PLACEHOLDER.findall(unnumbered)) == wanted, text


def test_word_replaces_both_weight_and_shares():
    gettext = translations("fr", Conventions(shares_word="tantièmes")).gettext
    assert gettext("Weight") == gettext("Share") == "Tantièmes"
    turnout = gettext("A weight of {} of {} voted ({}).").format(600, 1000, "60 %")
    assert turnout == "Tantièmes des votants\N{NO-BREAK SPACE}: 600 sur 1000 (60 %)."
    assert Wording("fr", Conventions(shares_word="tantièmes")).plain("letter.weight") == "Tantièmes"
    assert translations("fr").gettext("Weight") == "Poids de vote"


def test_every_text_of_members_about_weights_has_a_variant():
    english_texts = [message.id for message in read_catalogue("it") if isinstance(message.id, str)]
    about_weights = {
        text
        for text in english_texts
        if re.search(r"\b(weights?|shares?)\b", PLACEHOLDER.sub("", text), re.IGNORECASE)
        and "{shares}" not in text
        and not any(phrase in text for phrase in OTHER_MEANINGS)
    }
    assert about_weights - VARIANTS.keys() == set(), "add them to i18n/shares_texts.py"


def test_own_word_for_shares_does_not_replace_a_percentages_label():
    catalogue = translations("en", Conventions(shares_word="tantièmes"))
    assert (catalogue.gettext("Share"), catalogue.pgettext("percentage", "Share")) == (
        "Tantièmes",
        "Share",
    )


def test_every_variant_replaces_a_text_that_exists():
    english_texts = {message.id for message in read_catalogue("de")}
    assert VARIANTS.keys() - english_texts == set(), "correct them in i18n/shares_texts.py"
