"""TweetNaCl.js is a pinned dependency: where it is found, and what happens without it."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from starlette.applications import Starlette
from starlette.routing import Mount
from starlette.testclient import TestClient

from quorate_office.checks.page_check import folder_manifest, installed_manifest
from quorate_record.formats.booth_manifest import (
    DEPENDENCIES,
    INSTALL_TWEETNACL,
    TWEETNACL,
    PageFile,
    read_dependencies,
    read_folder,
    read_manifest,
)
from quorate_web.server import tweetnacl
from quorate_web.server.static_files import StaticFilesApp, library_file
from support.browsers.tweetnacl import LIBRARY, needs_library

ROOT = Path(__file__).parents[3]
BOOTH = ROOT / "web/quorate_web/booth"
PINNED = read_dependencies((BOOTH / DEPENDENCIES).read_bytes())[TWEETNACL]
FILE = "share/nodejs/tweetnacl/nacl-fast.js"
FETCH = ROOT / "deploy/fetch-tweetnacl"


@pytest.fixture
def prefixes(tmp_path, monkeypatch):
    """Two empty folders, which are the only places where the library is looked for."""
    folders = (tmp_path / "first", tmp_path / "second")
    monkeypatch.setattr(tweetnacl, "PREFIXES", folders)
    library_file.cache_clear()
    yield folders
    library_file.cache_clear()


@pytest.fixture
def browser():
    return TestClient(Starlette(routes=[Mount("/booth", StaticFilesApp())]))


def install(prefix, content):
    (prefix / FILE).parent.mkdir(parents=True)
    (prefix / FILE).write_bytes(content)


@pytest.mark.parametrize("other", [b"nacl = 2", b"nacl = 1; spy()", b""])
def test_copy_with_other_bytes_is_passed_over(prefixes, other):
    pinned = PageFile.of(TWEETNACL, b"nacl = 1")
    install(prefixes[0], other)
    with pytest.raises(FileNotFoundError):
        tweetnacl.read_library(pinned)
    install(prefixes[1], b"nacl = 1")
    assert tweetnacl.read_library(pinned) == b"nacl = 1"


@pytest.mark.usefixtures("prefixes")
def test_server_without_the_library_has_the_same_page_hash(browser):
    assert browser.get(f"/booth/{TWEETNACL}").status_code == 404
    manifest = browser.get("/booth/files.json").content
    assert manifest == installed_manifest()
    assert PINNED in read_manifest(manifest)


@needs_library
def test_library_is_served_to_any_page_as_soon_as_it_is_installed(prefixes, browser):
    assert browser.get(f"/booth/{TWEETNACL}").status_code == 404
    install(prefixes[1], LIBRARY)
    response = browser.get(f"/booth/{TWEETNACL}")
    assert PageFile.of(TWEETNACL, response.content) == PINNED
    assert response.headers["Content-Type"].startswith("text/javascript")
    assert response.headers["Access-Control-Allow-Origin"] == "*"


@needs_library
def test_downloaded_booth_has_the_page_hash_only_with_the_pinned_library(tmp_path):
    for name, content in (read_folder(BOOTH) | {TWEETNACL: LIBRARY}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    assert folder_manifest(tmp_path) == installed_manifest()
    (tmp_path / TWEETNACL).write_bytes(LIBRARY + b"spy()")
    assert folder_manifest(tmp_path) != installed_manifest()


def test_no_page_contains_the_library():
    assert [name for name, text in read_folder(BOOTH).items() if b"crypto_scalarmult" in text] == []


@pytest.mark.parametrize("written", [b"", b"[]", b'{"a.js": 1}', b'{"a.js": {"sha256": "x"}}'])
def test_unreadable_dependencies_are_refused(written):
    with pytest.raises(ValueError, match="must give each file's sha256 and size"):
        read_dependencies(written)


def test_build_script_pins_the_hash_that_the_booth_pins():
    assert f"\nsha256={PINNED.sha256.hex()} " in FETCH.read_text()


@needs_library
def test_build_script_puts_the_library_where_the_server_looks(prefixes):
    subprocess.run(["/bin/sh", FETCH, prefixes[0]], check=True)
    assert tweetnacl.read_library(PINNED) == LIBRARY


def test_build_script_without_a_matching_copy_warns_and_installs_nothing(tmp_path):
    for program in ("sha256sum", "apt-get", "curl"):
        (tmp_path / program).write_text("#!/bin/sh\nexit 1\n")
        (tmp_path / program).chmod(0o755)
    fetched = subprocess.run(
        ["/bin/sh", FETCH, tmp_path / "installation"],
        env={"PATH": f"{tmp_path}:{os.defpath}"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert fetched.returncode == 6
    assert "older browsers cannot cast secret ballots" in fetched.stderr
    assert not (tmp_path / "installation").exists()


@needs_library
@pytest.mark.parametrize(("served", "status"), [(LIBRARY, 0), (b"spy()", 6)], ids=["same", "other"])
def test_build_script_without_apt_downloads_the_pinned_file(served, status, tmp_path, prefixes):
    (tmp_path / "served.js").write_bytes(served)
    (tmp_path / "apt-get").write_text("#!/bin/sh\nexit 127\n")
    (tmp_path / "apt-get").chmod(0o755)
    script = FETCH.read_text().replace("/opt/quorate /usr/local /usr", "/nonexistent")
    script = re.sub(r"(?m)^url=.*", f"url=file://{tmp_path}/served.js", script)
    fetched = subprocess.run(
        ["/bin/sh", "-c", script, FETCH, prefixes[0]],
        env={"PATH": f"{tmp_path}:{os.defpath}"},
        check=False,
    )
    assert fetched.returncode == status
    assert (prefixes[0] / FILE).exists() == (status == 0)


def test_advice_names_the_build_scripts_source_and_a_folder_where_the_server_looks():
    url, folder = re.search(r"save (\S+) in the folder (\S+)", INSTALL_TWEETNACL).groups()
    assert f"\nurl={url}\n" in FETCH.read_text()
    saved = Path(folder, url.rpartition("/")[2])
    assert saved in [prefix / FILE for prefix in tweetnacl.PREFIXES]
