"""A stand-in for a web server that publishes a booth. A test chooses its files and responses."""

import threading
from collections.abc import Generator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from quorate_record.formats import booth_manifest

FILES = {"index.html": b"<!doctype html>", "trust/a.js": b"export {}"}


class Site(ThreadingHTTPServer):
    """The server. `answers` has the status, headers and content for each path."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Visit)
        self.answers: dict[str, tuple[int, dict[str, str], bytes]] = {}
        self.asked: dict[str, dict[str, str]] = {}  # the request's headers, by path
        self.put(files=FILES)

    def put(self, files: dict[str, bytes]) -> None:
        """Publish these files as the booth, with a matching manifest."""
        contents = {
            **files,
            "": files["index.html"],
            booth_manifest.MANIFEST: booth_manifest.write_manifest(files),
        }
        self.answers = {f"/booth/{name}": (200, {}, content) for name, content in contents.items()}

    @property
    def address(self) -> str:
        return f"http://127.0.0.1:{self.server_port}/"


class Visit(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        assert isinstance(self.server, Site)
        self.server.asked[self.path] = dict(self.headers)
        status, headers, content = self.server.answers.get(self.path, (404, {}, b"nothing"))
        self.send_response(status)
        for name, value in {"Content-Length": str(len(content)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - as in the base class
        pass


@contextmanager
def serving(site: Site) -> Generator[Site]:
    """Run a site in a thread for the length of the block."""
    with site:
        threading.Thread(target=site.serve_forever, kwargs={"poll_interval": 0.01}).start()
        try:
            yield site
        finally:
            site.shutdown()
