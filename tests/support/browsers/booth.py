"""Calls the booth's JavaScript modules in a browser, converting bytes in both directions."""

import json
from collections.abc import Generator, Mapping
from contextlib import contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from mimetypes import guess_type
from pathlib import Path
from threading import Thread
from typing import Any, cast

from playwright.sync_api import Page

from quorate_record.formats.booth_manifest import TWEETNACL, read_folder
from support.browsers.firefox import Firefox
from support.browsers.tweetnacl import LIBRARY

MODULES = (
    "errors",
    "formats/bytes",
    "formats/canonical_json",
    "formats/definition",
    "formats/election_set",
    "formats/announcement",
    "formats/questions",
    "formats/archive",
    "audit/record",
    "crypto/hpke",
    "crypto/ed25519",
    "crypto/encoding",
    "crypto/merkle",
    "crypto/onion",
    "crypto/curves",
    "voter/codes",
    "voter/login_message",
    "voter/ballot_file",
    "voter/quorum",
    "audit/election",
    "audit/worker_client",
    "counting/count",
    "counting/doubts",
    "counting/signed_result",
)
WITHOUT_CURVES = """
for (const method of crypto.subtle ? ["importKey", "generateKey"] : []) { // not on about:blank
  crypto.subtle[method] = (...given) => given.some((it) => /^(Ed|X)25519$/.test(it.name ?? it))
    ? Promise.reject(new DOMException("unknown algorithm", "NotSupportedError"))
    : SubtleCrypto.prototype[method].apply(crypto.subtle, given);
}"""
"""A script that takes Ed25519 and X25519 out of a page's WebCrypto."""
_POLICY = (
    "default-src 'none'; script-src 'self'; worker-src 'self'; connect-src 'self'; "
    "trusted-types quorate; require-trusted-types-for 'script'"
)
_BLANK = b"<!doctype html><title>Nothing but a place for modules</title>"
_BYTES = "$bytes"  # JSON has no bytes, so they travel as {"$bytes": HEX}
_RUN = """async (given) => {
  const isObject = (value) => typeof value === "object" && value !== null;
  const each = (value, change) => Array.isArray(value)
    ? value.map(change)
    : Object.fromEntries(Object.entries(value).map(([name, one]) => [name, change(one)]));
  const read = (value) =>
    !isObject(value) ? value : "$bytes" in value ? t.fromHex(value.$bytes) : each(value, read);
  const written = (value) =>
    value instanceof Uint8Array ? { $bytes: t.toHex(value) }
    : isObject(value) ? each(value, written)
    : typeof value === "function" ? "a function" : value;
  const modules = %s.map((name) => import(`/${name}.js`));
  const t = Object.assign({}, ...(await Promise.all(modules)));
  const kept = (globalThis.kept ??= {});
  try {
    return { made: written(await (async (given) => { %s })(read(given))) };
  } catch (error) {
    if (error instanceof t.CodedError) return { flaw: [error.code, error.message] };
    throw error;
  }
}"""


class BoothError(Exception):
    """A `CodedError` that a module threw. `code` selects its translated message."""

    def __init__(self, code: str, sentence: str) -> None:
        super().__init__(f"{code}: {sentence}")
        self.code = code


class Booth:
    """A blank page that loads the modules. `complaints` has Chromium's console messages."""

    def __init__(self, page: Page | Firefox, address: str) -> None:
        self.complaints: list[str] = []
        if isinstance(page, Page):
            page.on("console", lambda message: self.complaints.append(message.text))
            page.on("pageerror", lambda error: self.complaints.append(str(error)))
        page.goto(f"{address}/blank")
        self._page = page

    def run(self, body: str, **given: object) -> Any:
        """Run JavaScript, and return its result. Raise `BoothError` if it throws a `CodedError`.

        Args:
            body: The body of an async function. It can use `t` (all exports of all modules),
                `given`, and `kept` (an object that lasts from call to call).
            given: The arguments, which may be JSON values or bytes.
        """
        script = _RUN % (json.dumps(MODULES), body)
        answer: dict[str, Any] = self._page.evaluate(script, _written(given))
        if "flaw" in answer:
            raise BoothError(*answer["flaw"])
        return _read(answer.get("made"))


@contextmanager
def serving(folder: Path) -> Generator[str]:
    """Serve a folder under a strict content security policy, and yield its address."""
    files = read_folder(folder) | {TWEETNACL: LIBRARY}
    server = ThreadingHTTPServer(("127.0.0.1", 0), partial(_Handler, files))
    thread = Thread(target=server.serve_forever, args=(0.05,))
    thread.start()
    try:
        yield f"http://127.0.0.1:{server.server_port}"
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


class _Handler(BaseHTTPRequestHandler):
    def __init__(self, files: Mapping[str, bytes], *request: Any) -> None:
        self._files = files
        super().__init__(*request)

    def do_GET(self) -> None:
        content = _BLANK if self.path == "/blank" else self._files.get(self.path[1:])
        if content is None:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Type", guess_type(self.path)[0] or "text/html")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def end_headers(self) -> None:
        self.send_header("Content-Security-Policy", _POLICY)
        super().end_headers()

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - as in the base class
        """Log nothing. The browser reports failed requests."""


def _written(value: object) -> object:
    """Encode a value as JSON for the page."""
    if isinstance(value, bytes):
        return {_BYTES: value.hex()}
    if isinstance(value, Mapping):
        return {name: _written(item) for name, item in cast("dict[str, object]", value).items()}
    if isinstance(value, list | tuple):
        return [_written(item) for item in cast("list[object]", value)]
    return value


def _read(value: Any) -> Any:
    """Decode a JSON value from the page."""
    if isinstance(value, dict):
        fields = cast("dict[str, Any]", value)
        if _BYTES in fields:
            return bytes.fromhex(fields[_BYTES])
        return {name: _read(item) for name, item in fields.items()}
    if isinstance(value, list):
        return [_read(item) for item in cast("list[object]", value)]
    return value
