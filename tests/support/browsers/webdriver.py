"""WebKit and Chromium under Selenium, behind one small interface.

Playwright drives only a WebKit of its own, and switches off Chromium's back-forward cache.
Debian's WebKitGTK has Safari's engine, but not its network stack or its interface.
"""

import os
import shutil
import signal
import subprocess
from collections.abc import Generator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any
from urllib.parse import quote
from urllib.request import urlopen

import pytest
from selenium.common.exceptions import WebDriverException
from selenium.webdriver import ChromeOptions, Remote, WebKitGTKOptions
from selenium.webdriver.common.by import By
from selenium.webdriver.common.options import ArgOptions
from selenium.webdriver.common.proxy import Proxy, ProxyType
from selenium.webdriver.remote.client_config import ClientConfig
from selenium.webdriver.remote.remote_connection import RemoteConnection
from selenium.webdriver.remote.webelement import WebElement

from support.nodes.cluster import NeverHappenedError, eventually, free_ports

WITHOUT_CURVES = "--features=-WebCryptoSafeCurves,-WebCryptoX25519"
"""It makes WebKit lack Ed25519 and X25519, as an older iPhone does."""
TIMEOUT_S = 30.0
_UNFOLD = "for (const fold of document.querySelectorAll('details:not(#servers)')) fold.open = true"
_FIND = """
const [selector, words] = arguments;
const wordsOf = (element) => element.getAttribute("aria-label") ?? element.textContent;
const shown = [...document.querySelectorAll(selector)].filter((element) => element.offsetParent);
const found = shown.find((element) => !element.disabled && wordsOf(element).includes(words));
found?.scrollIntoView({ block: "center" });
return found;
"""


class Phone:
    """A browser's window. Each method waits until the page allows it."""

    def __init__(self, driver: Remote) -> None:
        self.driver = driver

    def run(self, script: str, *arguments: object) -> Any:
        """Return what the body of a function returns in the page."""
        return self.driver.execute_script(script, *arguments)

    def wait_for(self, script: str, *arguments: object) -> Any:
        """Run a script until it returns something true, also while pages change."""
        result = None

        def has_result() -> bool:
            nonlocal result
            with suppress(WebDriverException):
                result = self.run(script, *arguments)
            return bool(result)

        try:
            eventually(has_result, "the page is as expected", TIMEOUT_S)
        except NeverHappenedError:
            shown = self.run("return `${location.pathname}: ${document.body.innerText}`")
            pytest.fail(f"waited for {arguments or script}, and the page shows {shown}")
        return result

    def follow(self, link: str, webmail: str) -> None:
        """Follow a link from another site's page, which `support.pages.ballots.webmail` serves."""
        self.driver.get(f"{webmail}/{quote(link, safe='')}")
        self.press("Open your ballot")

    def sees(self, text: str) -> None:
        """Wait until the page shows this text."""
        script = "return document.querySelector('main')?.innerText.includes(arguments[0])"
        self.wait_for(script, text)

    def find(self, selector: str, words: str = "") -> WebElement:
        """Return the first usable element whose label or text has these words."""
        return self.wait_for(_FIND, selector, words)

    def press(self, words: str) -> None:
        """Press a button, a link or the label of a choice."""
        self.find("button, a, label, summary", words).click()

    def type(self, selector: str, text: str) -> None:
        """Type into a field."""
        self.find(selector).send_keys(text)

    def move(self, how: str) -> None:
        """Go "back" or "forward", or "reload", as the browser's buttons do."""
        driver = self.driver
        {"back": driver.back, "forward": driver.forward, "reload": driver.refresh}[how]()

    def visible_links(self) -> list[WebElement]:
        """Unfold the page, and return its links to other pages."""
        self.run(_UNFOLD)
        links = self.driver.find_elements(By.CSS_SELECTOR, "a[href]:not([href^='#'], [download])")
        return [link for link in links if link.is_displayed()]

    @contextmanager
    def new_tab(self) -> Generator[None]:
        """Work in the tab that the page has just opened, and then close it."""
        driver = self.driver
        own = driver.current_window_handle
        eventually(lambda: len(driver.window_handles) > 1, "a new tab opens", TIMEOUT_S)
        [other] = set(driver.window_handles) - {own}
        driver.switch_to.window(other)
        yield
        driver.close()
        driver.switch_to.window(own)


def _program(name: str, package: str) -> str:
    path = shutil.which(name)
    if path is None:
        pytest.skip(f"needs {name}: Debian's package {package}")
    return path


@contextmanager
def process_group(command: Sequence[str], **options: Any) -> Generator[subprocess.Popen[bytes]]:
    """Run a program, and afterwards kill it with all that it has started."""
    quiet: dict[str, Any] = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(command, start_new_session=True, **quiet | options) as process:
        try:
            yield process
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)


@contextmanager
def virtual_screen() -> Generator[str]:
    """Run Xvfb, and yield the name of its display."""
    command = [_program("Xvfb", "xvfb"), "-displayfd", "1", "-nolisten", "tcp"]
    with process_group(command, stdout=subprocess.PIPE) as server:
        assert server.stdout
        number = int(server.stdout.readline())
        try:
            yield f":{number}"
        finally:
            server.terminate()  # it then removes its socket
            server.wait()


@contextmanager
def _driven(program: str, options: ArgOptions, environment: dict[str, str]) -> Generator[Phone]:
    """Start a driver ourselves: Selenium would otherwise look for one on the internet."""
    port = free_ports(1)
    address = f"http://127.0.0.1:{port}"

    def is_listening() -> bool:
        with suppress(OSError), urlopen(f"{address}/status", timeout=5):  # noqa: S310
            return True
        return False

    options.accept_insecure_certs = True
    options.unhandled_prompt_behavior = "accept"
    with process_group([program, f"--port={port}"], env=os.environ | environment):
        eventually(is_listening, f"{program} listens", TIMEOUT_S)
        direct = Proxy({"proxyType": ProxyType.DIRECT})
        connection = RemoteConnection(client_config=ClientConfig(address, proxy=direct))
        with Remote(connection, options=options) as driver:
            yield Phone(driver)


@contextmanager
def webkit(home: Path, *arguments: str) -> Generator[Phone]:
    """Run WebKit's MiniBrowser with these further arguments. `home` is an empty folder."""
    program = _program("WebKitWebDriver", "webkit2gtk-driver")
    options = WebKitGTKOptions()
    options.binary_location = str(max(Path("/usr/lib").glob("*/webkit2gtk-*/MiniBrowser")))
    for argument in ("--automation", *arguments):
        options.add_argument(argument)
    with ExitStack() as stack:
        environment = {
            "DBUS_SESSION_BUS_ADDRESS": "disabled:",  # or GLib starts a bus that outlives the test
            "DISPLAY": stack.enter_context(virtual_screen()),
            "HOME": str(home),
            "LANGUAGE": "en_GB",
            "NO_AT_BRIDGE": "1",
            "WEBKIT_DISABLE_COMPOSITING_MODE": "1",  # without a GPU it takes most of the time
        }
        yield stack.enter_context(_driven(program, options, environment))


@contextmanager
def chromium(home: Path) -> Generator[Phone]:
    """Run the full Chromium, with its back-forward cache. `home` is an empty folder."""
    program = _program("chromedriver", "chromium-driver")
    options = ChromeOptions()
    options.binary_location = _program("chromium", "chromium")
    for argument in ("--headless", "--disable-gpu", "--no-proxy-server", "--window-size=500,900"):
        options.add_argument(argument)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")  # Chromium's sandbox refuses root
    with _driven(program, options, {"HOME": str(home)}) as phone:
        yield phone
