"""Caddy with the settings for several servers closes idle connections, and loses no form by it."""

import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from threading import Event, Thread

import pytest
from playwright.sync_api import Error

from support.hosts.role_files import DEPLOY
from support.nodes.cluster import eventually, free_ports
from support.pages.https import write_certificate

pytestmark = [
    pytest.mark.long,
    pytest.mark.extended,
    pytest.mark.skipif(not shutil.which("caddy"), reason="needs Debian's package caddy"),
]

CADDYFILE = """\
import snippets
{
	admin off
	auto_https off
	import quorate_options
	import quorate_short_idle
}
https://localhost:PORT {
	bind 127.0.0.1
	tls web.pem web.key {
		alpn PROTOCOL
	}
	header Content-Type text/html
	respond "<link rel=icon href=data:,><p>{method} {http.request.body}</p><form method=post><input name=ballot value=yes></form>"
}
"""  # noqa: E501
SEND = "async () => { setTimeout(() => document.forms[0].submit()); return true; }"
READ = "async () => document.querySelector('p')?.textContent ?? ''"


class SlowLine:
    """A relay on which Caddy's goodbye can stay on its way until the browser has sent something."""

    def __init__(self, stack: ExitStack, caddy_port: int) -> None:
        self.is_holding = False
        self.has_goodbye = Event()
        self.has_crossed = Event()
        self._stack = stack
        self._caddy_port = caddy_port
        self._listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        _, self.port = self._listener.getsockname()
        stack.callback(self.has_crossed.set)
        stack.callback(self._listener.shutdown, socket.SHUT_RDWR)
        Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                browser = self._stack.enter_context(self._listener.accept()[0])
                caddy = socket.create_connection(("127.0.0.1", self._caddy_port))
                self._stack.enter_context(caddy)
                is_held = Event()
                Thread(target=self._to_caddy, args=(browser, caddy, is_held), daemon=True).start()
                Thread(target=self._to_browser, args=(caddy, browser, is_held), daemon=True).start()

    def _to_caddy(self, browser: socket.socket, caddy: socket.socket, is_held: Event) -> None:
        with suppress(OSError):
            while data := browser.recv(65536):
                if is_held.is_set():
                    self.has_crossed.set()
                caddy.sendall(data)

    def _to_browser(self, caddy: socket.socket, browser: socket.socket, is_held: Event) -> None:
        with suppress(OSError):
            while data := caddy.recv(65536):
                if self.is_holding and not self.has_goodbye.is_set():
                    is_held.set()
                    self.has_goodbye.set()
                    self.has_crossed.wait()
                browser.sendall(data)
        with suppress(OSError):
            browser.shutdown(socket.SHUT_RDWR)


@pytest.fixture(params=["h2", "http/1.1"])
def line(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[SlowLine]:
    port = free_ports(1)
    write_certificate(tmp_path, ["localhost"])
    snippets = (DEPLOY / "caddy/snippets").read_text()
    (tmp_path / "snippets").write_text(snippets.replace(" :443", f" 127.0.0.1:{port}"))
    caddyfile = CADDYFILE.replace("PORT", str(port)).replace("PROTOCOL", request.param)
    (tmp_path / "Caddyfile").write_text(caddyfile)

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with ExitStack() as stack:
        environment = {"HOME": str(tmp_path), "PATH": os.environ["PATH"]}
        caddy = subprocess.Popen(["caddy", "run"], cwd=tmp_path, env=environment)
        stack.enter_context(caddy)
        stack.callback(caddy.kill)
        eventually(listens, "Caddy listens")
        yield SlowLine(stack, port)


@pytest.fixture(params=["chromium", "firefox_tab"])
def tab(request: pytest.FixtureRequest):
    browser = request.getfixturevalue(request.param)
    return browser.new_page(ignore_https_errors=True) if request.param == "chromium" else browser


def test_a_form_that_crosses_the_end_of_an_idle_connection_arrives(line: SlowLine, tab) -> None:
    tab.goto(f"https://localhost:{line.port}/")
    line.is_holding = True
    eventually(line.has_goodbye.is_set, "Caddy closes the idle connection")
    tab.evaluate(SEND, None)

    def is_answered() -> bool:
        with suppress(AssertionError, Error):  # between two pages
            return tab.evaluate(READ, None) == "POST ballot=yes"
        return False

    eventually(is_answered, "the form is answered")
    assert line.has_crossed.is_set()
