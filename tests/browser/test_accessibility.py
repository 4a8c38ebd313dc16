"""Every page in every state: no barrier, nothing too wide, and pictures for people to look at.

`make pictures` keeps the pictures.
"""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import pytest
from playwright.sync_api import Browser

from quorate_office.i18n import LANGUAGES
from quorate_operations.recovery.recover import restore
from support.nodes.cluster import LocalCluster
from support.pages import Council
from support.pages.accessibility import barriers, too_wide, untranslated
from support.pages.officer import SEALED, open_desk, tour_of_desk
from support.pages.pictures import save_picture
from support.pages.tour import Elections, hold_elections, tour
from support.pages.window import Window
from support.sealed.on_nodes import await_trustees
from support.suite.levels import first_in_gate

pytestmark = [pytest.mark.cluster, pytest.mark.long]

LOCALES = {"en-GB": barriers, "de-DE": too_wide}
"""The check for each language. German has the same markup, and longer words."""
DESK_LOCALES = LOCALES | {"fr-FR": untranslated, "es-ES": untranslated}


@pytest.fixture(scope="module")
def held(council: Council) -> Elections:
    return hold_elections(council)


@pytest.mark.parametrize("locale", first_in_gate([*LOCALES, *LANGUAGES[2:]]))
def test_no_page_keeps_anybody_out(
    council: Council, chromium: Browser, held: Elections, locale: str
) -> None:
    window = Window(chromium, council.site_urls[0], locale=locale)
    titles: dict[str, str] = {}
    for number, name in enumerate(tour(council, window, held), 1):
        page = window.page
        assert not LOCALES.get(locale, too_wide)(page, f"{locale}/{number:02} {name}"), name
        assert page.locator("h1").count() == 1, name
        assert page.get_attribute("html", "lang") == locale[:2]
        titles[name] = page.title()
    steps = [titles[name] for name in ("entrance", "ballot", "ballot, wrong", "review", "receipt")]
    assert len(set(steps)) == len(steps)  # a title says which step it is, and what came of it
    assert not window.complaints
    window.context.close()


@pytest.fixture(scope="module")
def desk(council: Council) -> Iterator[str]:
    """Return the link to an officer's desk, when trustees are to open a sealed election."""
    folder = council.cluster.folder.parent
    council.office(lambda client: await_trustees(client, SEALED, folder))
    with open_desk(folder) as link:
        yield link


@pytest.mark.extended
@pytest.mark.timeout(600)  # the longest tour
@pytest.mark.parametrize("locale", DESK_LOCALES)
def test_no_page_of_the_desk_keeps_an_officer_out(
    council: Council, desk: str, chromium: Browser, held: Elections, locale: str
) -> None:
    here, _, secret = desk.partition("/#")
    window = Window(chromium, here, locale=locale)
    page = window.page
    findings = []
    for number, name in enumerate(tour_of_desk(window, secret, held, council), 1):
        found = DESK_LOCALES[locale](page, f"desk {locale}/{number:02} {name}")
        findings += [f"{name}: {finding}" for finding in found]
        assert page.locator("h1").count() == 1, name
    assert not findings, "\n".join(findings)
    assert not window.complaints
    window.context.close()


@pytest.mark.extended
@pytest.mark.usefixtures("desk")
def test_no_page_after_a_restore_keeps_an_officer_out(
    council: Council, chromium: Browser, held: Elections, tmp_path: Path
) -> None:
    backup = council.office(lambda client: client.backup(tmp_path / "backup"))
    make = partial(restore, backup.path, key=council.cluster.folder / "backup.key")
    cluster = LocalCluster(tmp_path / "cluster", nodes=1, make=make)
    with ExitStack() as stack, ThreadPoolExecutor(1) as thread:  # Playwright has this one's loop
        thread.submit(stack.enter_context, cluster).result()
        here, _, secret = stack.enter_context(open_desk(tmp_path)).partition("/#")
        for locale, check in DESK_LOCALES.items():
            window = Window(chromium, here, locale=locale)
            window.open("/").fill("#secret", secret)
            window.press("#door button")
            window.press("a.button[href='/restored']")
            assert not check(window.page, f"desk {locale}/after a restore")
            window.open(f"/election?name={held.open}")
            assert not check(window.page, f"desk {locale}/election, restored")
            window.context.close()


def test_the_check_finds_english_and_a_button_that_is_cut_off(chromium: Browser) -> None:
    with chromium.new_page() as page:
        page.set_content("""<p>Le scrutin <bdi>The board</bdi> est clos.<p>The vote is over.</p>
            <button style="width: 2rem; overflow: hidden">Enregistrer</button>""")
        assert untranslated(page, "french") == [
            "English: The vote is over.",
            "cut off: Enregistrer",
        ]


def test_the_check_finds_a_barrier_that_only_one_shape_has(chromium: Browser) -> None:
    with chromium.new_page() as page:
        page.set_content("""<html lang=en><title>Barriers</title><style>
            img { display: none } @media (min-width: 60rem) { img { display: block } }
            @media (prefers-color-scheme: dark) { p { color: #ddd } }
            </style><p>Some text</p><img width=50 height=50><div style="width: 25rem">Wide</div>""")
        found = [each.partition(": <")[0] for each in barriers(page, "barriers")]
    assert found == ["dark: color-contrast", "desktop: image-alt", "too wide"]


def test_the_check_finds_a_barrier_that_only_the_layout_of_a_desktop_has(chromium: Browser) -> None:
    with chromium.new_page() as page:
        page.set_content("""<html lang=en><title>Barriers</title><style>
            @media (min-width: 60rem) { div { height: 2rem; overflow: auto } }
            </style><div><p>Some<p>lines<p>of<p>text</div>""")
        found = [each.partition(": <")[0] for each in barriers(page, "layout")]
    assert found == ["desktop: scrollable-region-focusable"]


def test_without_a_script_everything_works_and_a_receipt_prints_without_its_surroundings(
    council: Council, chromium: Browser, held: Elections
) -> None:
    window = Window(chromium, council.site_urls[0], java_script_enabled=False)
    page = window.open(f"/?next={held.open}")
    window.log_in(council.someone())
    page.check("[name=q0][value='1']")
    page.select_option("[name='q2.1']", "1")
    window.press("text=Check my ballot")
    assert "boats" in page.inner_text("main")
    window.press("text=Cast my ballot")
    page.emulate_media(media="print")
    save_picture(page, "print/receipt")
    assert page.is_visible("text=Number of the ballot")
    for rest in ("header", "footer", "text=Log out", "text=Save the receipt"):
        assert not page.is_visible(rest)
    window.context.close()


def test_colours_of_ones_own_leave_buttons_and_choices_as_they_are(
    council: Council, chromium: Browser, held: Elections
) -> None:
    window = Window(chromium, council.site_urls[0], forced_colors="active", reduced_motion="reduce")
    page = window.open(f"/?next={held.open}")
    window.log_in(council.someone())
    page.check("[name=q0][value='1']")
    save_picture(page, "own colours/ballot")
    border, back, moving = page.evaluate(
        """() => {
          const { borderTopColor } = getComputedStyle(document.querySelector("#ballot > button"));
          const { backgroundColor } = getComputedStyle(document.body);
          return [borderTopColor, backgroundColor, document.getAnimations().length];
        }"""
    )
    assert (border != back, moving) == (True, 0)
    window.context.close()
