"""A minimal driver for the installed Firefox, which loads a page and runs scripts in it.

Playwright drives only a Firefox of its own, and Debian has no geckodriver. So this speaks WebDriver
BiDi (https://w3c.github.io/webdriver-bidi/) to it.
"""

import json
import os
import signal
import subprocess
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from websockets.sync.client import ClientConnection, connect

from support.nodes.cluster import eventually

TIMEOUT_S = 120.0


class Firefox:
    """One tab, with the methods of Playwright's `Page` that tests need."""

    def __init__(self, line: ClientConnection) -> None:
        self._line = line
        self._ask("session.new", capabilities={"alwaysMatch": {"acceptInsecureCerts": True}})
        self._tab: str = self._ask("browsingContext.create", type="tab")["context"]

    def goto(self, address: str) -> None:
        """Load a page."""
        self._ask("browsingContext.navigate", context=self._tab, url=address, wait="complete")

    def reload(self) -> None:
        """Load the page again."""
        self._ask("browsingContext.reload", context=self._tab, wait="complete")

    def evaluate(self, function: str, given: object) -> Any:
        """Return what an asynchronous function in the page returns."""
        in_json = f"(given) => ({function})(JSON.parse(given)).then(JSON.stringify)"
        reply = self._ask(
            "script.callFunction",
            functionDeclaration=in_json,
            arguments=[{"type": "string", "value": json.dumps(given)}],
            target={"context": self._tab},
            awaitPromise=True,
        )
        assert reply["type"] == "success", reply
        return json.loads(reply["result"]["value"])

    def _ask(self, method: str, **params: object) -> Any:
        self._line.send(json.dumps({"id": 1, "method": method, "params": params}))
        answer = json.loads(self._line.recv(TIMEOUT_S))
        assert answer["type"] == "success", answer
        return answer["result"]


@contextmanager
def firefox(program: str, profile: Path, *, is_headless: bool = True) -> Generator[Firefox]:
    """Run Firefox, and yield a tab. `profile` is an empty folder."""
    server_file = profile / "WebDriverBiDiServer.json"

    def has_written_address() -> bool:
        return server_file.exists() and "}" in server_file.read_text()

    flags = ["--headless"] if is_headless else []
    with subprocess.Popen(
        [program, *flags, "--remote-debugging-port=0", "--profile", str(profile)],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        env=os.environ | {"HOME": str(profile)},
        start_new_session=True,
    ) as process:
        try:
            eventually(has_written_address, "it listens", TIMEOUT_S)
            server = json.loads(server_file.read_text())
            address = "ws://{ws_host}:{ws_port}/session".format(**server)
            with connect(
                address, proxy=None, max_size=None, open_timeout=TIMEOUT_S, ping_interval=None
            ) as connection:
                yield Firefox(connection)
        finally:
            os.killpg(process.pid, signal.SIGKILL)
