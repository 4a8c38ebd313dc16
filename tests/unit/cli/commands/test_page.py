"""`quorate page` without a cluster."""

import json
from hashlib import sha256
from pathlib import Path

import pytest

from quorate_record.formats.booth_manifest import TWEETNACL, hash_of, write_manifest
from support.browsers.booth_server import FILES, Site, serving
from support.processes.terminal import Terminal

HASH = hash_of(write_manifest(FILES)).hex()


def test_hash_of_a_page_folder_is_that_of_its_manifest(terminal: Terminal) -> None:
    for name, content in FILES.items():
        path = Path("booth", name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
    assert terminal.run("page", "hash", "booth")[0] == f"{HASH}\n"
    Path("booth/index.html").unlink()
    assert "have no index.html" in terminal.run("page", "hash", "booth", exit_code=6)[1]


@pytest.mark.long
def test_a_page_is_compared_with_a_hash_that_somebody_has_written_down(terminal: Terminal) -> None:
    with serving(Site()) as site:
        out, _ = terminal.run("page", "check", site.address, "--hash", HASH)
        assert out.startswith(f"{site.address}booth/ is the page of this hash\n")
        site.answers["/booth/trust/a.js"] = (200, {}, b"spy()")
        out, _ = terminal.run("page", "check", site.address, "--hash", HASH, exit_code=1)
        assert "is NOT the page of this hash\n  trust/a.js  does not match the list of files" in out
        site.put({"index.html": b"another"})
        out, _ = terminal.run("page", "check", site.address, "--hash", HASH, "--json", exit_code=1)
    document = json.loads(out)
    assert (document["same"], document["wanted"], document["differs"]) == (False, HASH, [])


@pytest.mark.long
def test_page_is_genuine_without_the_library_but_not_with_another(terminal: Terminal) -> None:
    files = FILES | {TWEETNACL: b"nacl"}
    page_hash = hash_of(write_manifest(files)).hex()
    with serving(Site()) as site:
        site.put(files)
        del site.answers[f"/booth/{TWEETNACL}"]
        out, err = terminal.run("page", "check", site.address, "--hash", page_hash)
        assert "is the page of this hash" in out
        assert "tweetnacl@1.0.3/nacl-fast.js" in err
        site.answers[f"/booth/{TWEETNACL}"] = (200, {}, b"spy")
        out, _ = terminal.run("page", "check", site.address, "--hash", page_hash, exit_code=1)
        assert f"{TWEETNACL}  does not match the list of files" in out


@pytest.mark.parametrize("given", ["", "00", "x" * 64])
def test_an_invalid_hash_is_refused(terminal: Terminal, given: str) -> None:
    _, err = terminal.run("page", "check", "http://localhost", "--hash", given, exit_code=2)
    assert "must be 64 hexadecimal digits" in err


def test_the_hash_of_the_trustees_page_is_that_of_its_file(terminal: Terminal) -> None:
    out, _ = terminal.run("page", "trustee", "--save", "page.html")
    assert out == f"{sha256(Path('page.html').read_bytes()).hexdigest()}\n"
