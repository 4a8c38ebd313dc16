"""The voting page as a list of files: one way to write it, and one hash over it."""

from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from typing import cast

import pytest

from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.formats import booth_manifest

FILES = {"index.html": b"<!doctype html>", "trust/bytes.js": b"export {}", "Booth.css": b""}


def test_the_manifest_lists_every_file_in_order_and_its_hash_is_the_page_hash() -> None:
    written = booth_manifest.write_manifest(FILES)
    assert written.startswith(b'{"files":[{"name":"Booth.css","sha256":"47DEQpj8HBSa-_TImW-5')
    assert written.endswith(b'"size":9}],"version":1}')
    assert [file.name for file in booth_manifest.read_manifest(written)] == sorted(FILES)
    assert booth_manifest.hash_of(written) == sha256(written).digest()


def test_a_folder_is_read_recursively_without_its_manifest(tmp_path: Path) -> None:
    (tmp_path / "trust").mkdir()
    for name, content in FILES.items():
        (tmp_path / name).write_bytes(content)
    (tmp_path / booth_manifest.MANIFEST).write_bytes(booth_manifest.write_manifest(FILES))
    assert booth_manifest.read_folder(tmp_path) == FILES


def test_differences_between_manifests_are_named_by_file() -> None:
    served = {"index.html": b"another", "trust/bytes.js": b"export {}", "spy.js": b"fetch()"}
    wanted, found = (
        booth_manifest.read_manifest(booth_manifest.write_manifest(files))
        for files in (FILES, served)
    )
    assert list(booth_manifest.differences(wanted, wanted)) == []
    assert list(booth_manifest.differences(wanted, found)) == [
        ("Booth.css", "is missing"),
        ("index.html", "has other bytes"),
        ("spy.js", "is not a part of the page"),
    ]


@pytest.mark.parametrize(
    "name",
    ["../index.html", "/etc/passwd", "a//b", ".git", "a/..", "a b", "a?b", "ä", "files.json"],
)
def test_a_name_cannot_leave_the_folder_or_need_escaping(name: str) -> None:
    with pytest.raises(ValueError, match="can't be that of a file"):
        booth_manifest.write_manifest(FILES | {name: b""})


def changed(change: Callable[[dict[str, list[dict[str, object]]]], object]) -> bytes:
    value = cast(
        "dict[str, list[dict[str, object]]]", from_json(booth_manifest.write_manifest(FILES))
    )
    change(value)
    return to_json(value)


@pytest.mark.parametrize(
    "written",
    [
        booth_manifest.write_manifest(FILES) + b"\n",
        changed(lambda of: of["files"].reverse()),
        changed(lambda of: of["files"].append(of["files"][-1])),
        changed(lambda of: of["files"].pop(1)),
        changed(lambda of: of["files"][0].update(size=booth_manifest.MAX_BYTES)),
        changed(lambda of: of["files"][0].update(size=-1)),
        changed(lambda of: of["files"][0].update(more=1)),
        changed(lambda of: of.update(version=[])),
        b" " * (booth_manifest.MAX_MANIFEST_BYTES + 1),
        b"[]",
    ],
)
def test_a_non_canonical_manifest_is_refused(written: bytes) -> None:
    with pytest.raises(ValueError, match=r"."):
        booth_manifest.read_manifest(written)


def test_manifest_over_the_size_limit_is_refused_unread() -> None:
    with pytest.raises(ValueError, match="the list of files has more than 64 KiB"):
        booth_manifest.read_manifest(bytes(booth_manifest.MAX_MANIFEST_BYTES + 1))
