"""The member file and the bootstrap marker are refused unless every field is valid."""

import json
from pathlib import Path
from typing import Any

import pytest
from google_crc32c import value as crc32c

from quorate_common.data_format import LATEST_FORMAT
from quorate_replication.errors import EngineStartError
from quorate_replication.storage import data_dir
from quorate_replication.storage.data_dir import MemberFileError
from quorate_replication.storage.disk import OsDisk
from support.raft.peers import ALL, roster_of

SEAT = {"name": "n1", "peer": "", "client": "", "officer": "", "votes": True, "since": 0}
CONFIG = {"seats": [SEAT], "number": 1, "format": 3}
FIELDS = {
    "version": 3,
    "cluster_id": "c",
    "name": "n1",
    "incarnation": "ab" * 16,
    "standing": "voter",
    "starts": 1,
    "roster": CONFIG,
    "known": {},
}


def write_member_file(folder: Path, **changes: Any) -> Path:
    """Write a member file with these fields changed, and with a checksum that is right."""
    covered = json.dumps(FIELDS | changes, indent=2).removesuffix("\n}")
    path = folder / "member.json"
    path.write_text(f'{covered},\n  "checksum": "{crc32c(covered.encode()):08x}"\n}}\n')
    return path


def test_a_valid_member_file_is_read(tmp_path: Path) -> None:
    write_member_file(tmp_path)
    member = data_dir.read(OsDisk(tmp_path))
    assert (member.name, member.starts, member.config.voters) == ("n1", 1, ("n1",))


@pytest.mark.parametrize(
    "changes",
    [
        {"version": 3.0},
        {"name": 1},
        {"starts": -1},
        {"starts": 1.5},
        {"incarnation": "ab" * 15},
        {"roster": CONFIG | {"seats": []}},
        {"roster": CONFIG | {"seats": [SEAT | {"votes": 1}]}},
    ],
    ids=str,
)
def test_a_member_file_with_an_invalid_field_is_refused(
    tmp_path: Path, changes: dict[str, Any]
) -> None:
    write_member_file(tmp_path, **changes)
    with pytest.raises(MemberFileError, match=r"member\.json can't be read: it is damaged"):
        data_dir.read(OsDisk(tmp_path))


@pytest.mark.parametrize(
    ("old", "new"), [('"starts": 1', '"starts": 3'), ('"version": 3', '"version": 1')]
)
def test_a_member_file_that_was_changed_after_its_checksum_is_refused(
    tmp_path: Path, old: str, new: str
) -> None:
    path = write_member_file(tmp_path)
    path.write_text(path.read_text().replace(old, new))
    with pytest.raises(MemberFileError, match="it is damaged"):
        data_dir.read(OsDisk(tmp_path))


def test_a_member_file_of_a_later_version_than_the_first_needs_its_checksum(tmp_path: Path) -> None:
    (tmp_path / "member.json").write_text(json.dumps(FIELDS))
    with pytest.raises(MemberFileError, match="it is damaged"):
        data_dir.read(OsDisk(tmp_path))


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"format": LATEST_FORMAT + 1}, "is of a newer version of Quorate than this one"),
        ({"members": ["n1", "n1"]}, "can't be read"),
        ({"members": ["n1", "no host name"]}, "can't be read"),
        ({"members": {"n1": 1}}, "can't be read"),
    ],
)
def test_a_marker_that_cannot_start_a_cluster_is_refused(
    tmp_path: Path, fields: dict[str, Any], message: str
) -> None:
    (tmp_path / "newborn.json").write_text(json.dumps({"cluster_id": "c", "name": "n1", **fields}))
    with pytest.raises(EngineStartError, match=message):
        data_dir.create_member(
            OsDisk(tmp_path),
            {"newborn.json"},
            cluster_id="c",
            name="n1",
            listed=roster_of(ALL),
            incarnation=bytes(16),
            replacing=False,
        )
