"""The modules of the voting page, called from tests: bytes go in and come out as bytes."""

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

from quorate_record.formats.booth_manifest import read_folder
from support.browsers.firefox import Firefox

MODULES = (
    *("errors", "formats/bytes", "formats/canonical_json", "formats/definition"),
    *("formats/announcement", "formats/questions", "formats/archive", "audit/record"),
    *("crypto/hpke", "crypto/ed25519", "crypto/encoding", "crypto/merkle", "crypto/onion"),
    *("crypto/curves", "voter/codes", "voter/login_message", "voter/ballot_file", "voter/quorum"),
    *("audit/election", "audit/worker_client", "counting/count", "counting/doubts"),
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
_BYTES = "$bytes"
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
    """What a module threw: `code` is for translators."""

    def __init__(self, code: str, sentence: str) -> None:
        super().__init__(f"{code}: {sentence}")
        self.code = code


class Booth:
    """A page with the modules. `complaints`: what Chromium wrote into its console."""

    def __init__(self, page: Page | Firefox, address: str) -> None:
        self.complaints: list[str] = []
        if isinstance(page, Page):
            page.on("console", lambda message: self.complaints.append(message.text))
            page.on("pageerror", lambda error: self.complaints.append(str(error)))
        page.goto(f"{address}/blank")
        self._page = page

    def run(self, body: str, **given: object) -> Any:
        """Return what a function returns. Raises BoothError for what it throws.

        Args:
            body: of the function. It has `t`, all exports of all modules; `given`; and `kept`, an
                object that stays from call to call.
            given: JSON, and bytes.
        """
        script = _RUN % (json.dumps(MODULES), body)
        answer: dict[str, Any] = self._page.evaluate(script, _written(given))
        if "flaw" in answer:
            raise BoothError(*answer["flaw"])
        return _read(answer.get("made"))


@contextmanager
def serving(folder: Path) -> Generator[str]:
    """Serve a folder as strictly as the real page is, and say where."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), partial(_Handler, read_folder(folder)))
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

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - its name there
        """Keep still: the browser says what it did not get."""


def _written(value: object) -> object:
    if isinstance(value, bytes):
        return {_BYTES: value.hex()}
    if isinstance(value, Mapping):
        return {name: _written(each) for name, each in cast("dict[str, object]", value).items()}
    if isinstance(value, list | tuple):
        return [_written(each) for each in cast("list[object]", value)]
    return value


def _read(value: Any) -> Any:
    if isinstance(value, dict):
        members = cast("dict[str, Any]", value)
        if _BYTES in members:
            return bytes.fromhex(members[_BYTES])
        return {name: _read(each) for name, each in members.items()}
    if isinstance(value, list):
        return [_read(each) for each in cast("list[object]", value)]
    return value
