"""A real browser. Tests that need one are skipped by name where there is none."""

import shutil
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from functools import cache
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect, sync_playwright

from support.browsers import webdriver
from support.browsers.booth import Booth, serving
from support.browsers.firefox import Firefox, firefox
from support.pages import ballots
from support.pages.chromium import FULL_BROWSER, HEADLESS_SHELL, launch_options
from support.pages.fixtures import council, https_council
from support.pages.pictures import FOLDER
from support.pages.window import TIMEOUT_MS

__all__ = ["council", "https_council"]  # fixtures

FIREFOX = shutil.which("firefox-esr") or shutil.which("firefox")
BOOTH = Path(__file__).parents[2] / "web/quorate_web/booth"

expect.set_options(timeout=TIMEOUT_MS)  # its own five seconds are a measurement on a busy machine


@pytest.fixture(scope="module")
def chromium_program() -> str | None:
    """The headless shell, if it is installed. A file that needs the full browser overrides this."""
    return HEADLESS_SHELL or FULL_BROWSER


@pytest.fixture(scope="package")
def launch() -> Iterator[Callable[[str | None], Browser]]:
    """Start each browser once for all files of this folder.

    Meanwhile Playwright keeps an event loop in this thread, so no test here may run another.
    """
    with sync_playwright() as playwright:
        yield cache(lambda program: playwright.chromium.launch(**launch_options(program)))


@pytest.fixture(scope="module")
def chromium(
    launch: Callable[[str | None], Browser], chromium_program: str | None
) -> Iterator[Browser]:
    """Debian's Chromium; make a context for each test."""
    browser = launch(chromium_program)
    yield browser
    for context in browser.contexts:
        context.close()


@pytest.fixture
def pictures(tmp_path: Path) -> Path:
    """Return where printed pages go: `make pictures` keeps them."""
    return Path(FOLDER or tmp_path)


@pytest.fixture(scope="package")
def firefox_tab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Firefox]:
    """One for all files: its start costs more than its tests. They run in one worker."""
    if FIREFOX is None:
        pytest.skip("needs Firefox: Debian's package firefox-esr")
    with firefox(FIREFOX, tmp_path_factory.mktemp("firefox")) as tab:
        yield tab


@pytest.fixture(scope="module")
def webkit(tmp_path_factory: pytest.TempPathFactory) -> Iterator[webdriver.Phone]:
    """Debian's WebKit. A file's tests share its cookies, as members share a phone."""
    with webdriver.webkit(tmp_path_factory.mktemp("webkit")) as phone:
        yield phone


@pytest.fixture(scope="module")
def webmail() -> Iterator[str]:
    with ballots.webmail() as address:
        yield address


@pytest.fixture(
    scope="module", params=["chromium", pytest.param("firefox", marks=pytest.mark.extended)]
)
def booth(request: pytest.FixtureRequest) -> Iterator[Booth]:
    """A page that has the booth's modules, and is served as strictly as the real one."""
    window: AbstractContextManager[Page | Firefox]
    if request.param == "chromium":
        browser: Browser = request.getfixturevalue("chromium")
        window = browser.new_page()
    else:
        window = nullcontext(request.getfixturevalue("firefox_tab"))
    with serving(BOOTH) as address, window as page:
        booth = Booth(page, address)
        yield booth
    assert not booth.complaints
