"""The page check finds every difference between a served page and its manifest."""

import gzip
import socket
import ssl
import threading
import zlib
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import brotli
import pytest
import zstandard

from quorate_client.errors import NotDone
from quorate_office.checks.page_check import fetch_page
from quorate_operations.pki.ca import CertificateAuthority
from quorate_record.formats import booth_manifest
from support.browsers.booth_server import FILES, Site, serving

NONE = dict[str, str]()  # no headers besides


@pytest.fixture
def site() -> Iterator[Site]:
    with serving(Site()) as served:
        yield served


def test_page_that_matches_its_manifest_has_a_hash_and_no_problems(site: Site) -> None:
    served = fetch_page(site.address, 10)
    assert served.problems == ()
    assert served.hash == booth_manifest.hash_of(booth_manifest.write_manifest(FILES))


@pytest.mark.parametrize(
    ("path", "answer", "flaw"),
    [
        ("trust/a.js", (200, NONE, b"exporT {}"), "does not match the list of files"),
        ("trust/a.js", (200, NONE, b"export {}; spy()"), "is longer than allowed"),
        ("trust/a.js", (404, NONE, b""), "is not there: the answer is 404"),
        ("index.html", (302, {"Location": "https://evil.example/"}, b""), "https://evil.example/"),
        ("index.html", (200, {"Refresh": "0; url=/other"}, FILES["index.html"]), "header Refresh"),
        ("", (200, NONE, b"<!doctype HTML>"), "does not match the list of files"),
        ("files.json", (302, {"Location": "/other.json"}, b""), "sends browsers to /other.json"),
        ("files.json", (200, NONE, b"{}"), "can't be read"),
        ("files.json", (200, NONE, b" " * 70_000), "is longer than allowed"),
    ],
)
def test_file_that_differs_from_the_manifest_is_reported(
    site: Site, path: str, answer: tuple[int, dict[str, str], bytes], flaw: str
) -> None:
    site.answers[f"/booth/{path}"] = answer
    [(name, what)] = fetch_page(site.address, 10).problems
    assert name == (path or "(the page itself)")
    assert flaw in what


@pytest.mark.parametrize(
    ("encoding", "compress"),
    [
        ("gzip", gzip.compress),
        ("deflate", zlib.compress),
        ("br", brotli.compress),
        ("zstd", zstandard.compress),
    ],
)
def test_a_compressed_file_is_judged_by_its_content(site: Site, encoding: str, compress) -> None:
    def flaws(body: bytes) -> str:
        site.answers["/booth/trust/a.js"] = (200, {"Content-Encoding": encoding}, body)
        return "".join(what for _, what in fetch_page(site.address, 10).problems)

    right = compress(FILES["trust/a.js"])
    assert flaws(right) == ""
    assert flaws(compress(b"exporT {}")) == "does not match the list of files"
    assert flaws(compress(bytes(500_000))) == "is longer than allowed"
    assert flaws(right + compress(b"; spy()"))
    assert flaws(b"\xff" * 20).startswith("can't be decompressed")


def test_slow_server_is_cut_off_at_the_deadline() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listening:

        def drip() -> None:
            peer, _ = listening.accept()
            with peer:
                try:
                    peer.sendall(b"HTTP/1.1 200 OK\r\nX: ")
                    while True:
                        peer.sendall(b"x")
                        threading.Event().wait(0.02)
                except OSError:
                    return

        thread = threading.Thread(target=drip)
        thread.start()
        with pytest.raises(NotDone, match=r"it takes longer than 0\.3 seconds"):
            fetch_page(f"http://127.0.0.1:{listening.getsockname()[1]}/", 0.3)
        thread.join()


@pytest.mark.long
def test_site_with_an_untrusted_certificate_is_refused(tmp_path: Path) -> None:
    own = CertificateAuthority("c" * 32, datetime.now(UTC)).issue_node("n1", "localhost")
    (tmp_path / "both.pem").write_bytes(own.certificate + own.key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "both.pem")
    site = Site()
    site.socket = context.wrap_socket(site.socket, server_side=True)
    with serving(site), pytest.raises(NotDone, match="certificate verify failed"):
        fetch_page(f"https://localhost:{site.server_port}/", 10)
