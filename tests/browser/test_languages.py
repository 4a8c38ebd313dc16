"""The booth in the browser's language."""

import pytest
from babel import Locale
from playwright.sync_api import expect

from quorate_office.i18n import LANGUAGES
from quorate_office.i18n.plurals import PluralText
from support.browsers.booth_voter import Visitor
from support.browsers.web_app import web_app
from support.fakes.client_fakes import FakeCluster

pytestmark = pytest.mark.long


def test_a_voter_downloads_one_language_and_a_chosen_one_stays(chromium):
    with FakeCluster() as nodes, web_app(nodes.profile) as site:
        voter = Visitor(chromium.new_context(locale="pl-PL"), site)
        voter.sees("Twój kod")
        assert [url for url, _ in voter.sent] == [f"{site}/booth/", f"{site}/sealed/site?texts=1"]
        voter.fill(code="ABC")
        with voter.page.expect_response("**/sealed/site?language=fr"):
            voter.choose_language("Français")
        voter.sees("Votre code")
        expect(voter.page.locator("[name=code]")).to_have_value("ABC")
        voter.page.goto(f"{site}/about")
        expect(voter.page.locator("html")).to_have_attribute("lang", "fr")
        voter.page.context.close()


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_booth_and_the_server_choose_the_same_plural_forms(booth, language):
    text = "{0, plural, one {one} few {few} many {many} other {other}}"
    numbers = [0, 1, 2, 5, 12, 22, 1001, 10_022, "1,5", "1.5", "2,00", "3/1000", "at least 2"]
    chosen = booth.run(
        """const { inflect, loadCatalogues, setLanguage } = await import("/ui/i18n.js");
        setLanguage(given.language);
        await loadCatalogues();
        const chosen = given.numbers.map((each) => inflect(given.text, each));
        setLanguage("en");
        return chosen;""",
        language=language,
        numbers=numbers,
        text=text,
    )
    assert chosen == [PluralText(text, Locale(language)).format(each) for each in numbers]
