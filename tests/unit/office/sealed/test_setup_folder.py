"""The setup folder recognises trustees' files by content, not by name."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_proto.signing.encoding import FieldReader, from_json
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import Accept, Announcement
from quorate_record.trustees.files import Accepted, Checked, Draft, PublicKeys
from support import trust

DEFINITION = Definition.read(trust.member("definition.json"))
ANNOUNCED = Announcement.read(trust.member("announcement.json"))
ID = b"e" * 16
DRAFT = Draft(ID, "Board", ("Ada", "Ben"))


@pytest.fixture
def setup(tmp_path: Path) -> SetupFolder:
    (tmp_path / "notes.json").write_text("{}")
    (tmp_path / "letters.json").write_bytes(b"\xff")
    return SetupFolder(tmp_path / "board.toml")


def keys(name: str, seed: bytes = b"s" * 32, election_id: bytes = ID) -> bytes:
    return PublicKeys(election_id, derive_keys(seed, election_id).public(name)).written


def test_keys_are_found_under_any_file_name_and_foreign_keys_are_ignored(
    setup: SetupFolder,
) -> None:
    folder = setup.file.parent
    (folder / "from ada (1).json").write_bytes(keys("Ada"))
    (folder / "eve.keys.json").write_bytes(keys("Eve"))
    (folder / "old.keys.json").write_bytes(keys("Ben", election_id=b"o" * 16))
    assert list(setup.keys(DRAFT)) == ["Ada"]
    (folder / "again.json").write_bytes(keys("Ada"))
    assert list(setup.keys(DRAFT)) == ["Ada"]
    (folder / "other.json").write_bytes(keys("Ada", b"t" * 32))
    with pytest.raises(LocalError, match="ask the trustee which is right"):
        setup.keys(DRAFT)


def test_only_good_signatures_of_the_trustees_count(setup: SetupFolder) -> None:
    folder, e = setup.file.parent, DEFINITION.e
    first, second, *others = ANNOUNCED.accepts
    (folder / "first.json").write_bytes(Accepted(e, first).written)
    forged = Accept(second.trustee, first.signature, second.deposit)
    (folder / "second.json").write_bytes(Accepted(e, forged).written)
    (folder / "elsewhere.json").write_bytes(Accepted(b"x" * 32, second).written)
    assert setup.accepts(DEFINITION) == (first,)
    for accept in (second, *others):
        (folder / f"{accept.trustee}.json").write_bytes(Accepted(e, accept).written)
    assert setup.accepts(DEFINITION) == ANNOUNCED.accepts
    for signed in ANNOUNCED.checked:
        (folder / f"checked {signed.by}.json").write_bytes(Checked(e, signed).written)
    assert setup.checked(DEFINITION, ANNOUNCED.accepts) == ANNOUNCED.checked
    assert setup.checked(DEFINITION, (first,)) == ()


def test_the_officers_own_files_are_written_once_and_reported_if_they_are_damaged(
    setup: SetupFolder,
) -> None:
    assert setup.draft() is None
    assert [setup.put(setup.draft_file, DRAFT.written) for _ in range(2)] == [True, False]
    assert setup.draft() == DRAFT
    assert FieldReader(from_json(setup.draft_file.read_bytes())).text("title") == "Board"
    setup.definition_file.write_text("{}")
    with pytest.raises(
        LocalError, match=r"board.definition.json: .*; remove the file to start again"
    ):
        setup.definition()
