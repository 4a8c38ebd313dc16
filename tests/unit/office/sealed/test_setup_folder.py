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
def dossier(tmp_path: Path) -> SetupFolder:
    (tmp_path / "notes.json").write_text("{}")
    (tmp_path / "letters.json").write_bytes(b"\xff")
    return SetupFolder(tmp_path / "board.toml")


def keys(name: str, seed: bytes = b"s" * 32, election_id: bytes = ID) -> bytes:
    return PublicKeys(election_id, derive_keys(seed, election_id).public(name)).written


def test_keys_are_found_under_any_name_and_those_of_others_are_left(dossier: SetupFolder) -> None:
    folder = dossier.file.parent
    (folder / "from ada (1).json").write_bytes(keys("Ada"))
    (folder / "eve.keys.json").write_bytes(keys("Eve"))
    (folder / "old.keys.json").write_bytes(keys("Ben", election_id=b"o" * 16))
    assert list(dossier.keys(DRAFT)) == ["Ada"]
    (folder / "again.json").write_bytes(keys("Ada"))
    assert list(dossier.keys(DRAFT)) == ["Ada"]
    (folder / "other.json").write_bytes(keys("Ada", b"t" * 32))
    with pytest.raises(LocalError, match="ask the trustee which is right"):
        dossier.keys(DRAFT)


def test_only_good_signatures_of_the_trustees_count(dossier: SetupFolder) -> None:
    folder, e = dossier.file.parent, DEFINITION.e
    first, second, *others = ANNOUNCED.accepts
    (folder / "first.json").write_bytes(Accepted(e, first).written)
    forged = Accept(second.trustee, first.signature, second.deposit)
    (folder / "second.json").write_bytes(Accepted(e, forged).written)
    (folder / "elsewhere.json").write_bytes(Accepted(b"x" * 32, second).written)
    assert dossier.accepts(DEFINITION) == (first,)
    for accept in (second, *others):
        (folder / f"{accept.trustee}.json").write_bytes(Accepted(e, accept).written)
    assert dossier.accepts(DEFINITION) == ANNOUNCED.accepts
    for signed in ANNOUNCED.checked:
        (folder / f"checked {signed.by}.json").write_bytes(Checked(e, signed).written)
    assert dossier.checked(DEFINITION, ANNOUNCED.accepts) == ANNOUNCED.checked
    assert dossier.checked(DEFINITION, (first,)) == ()


def test_the_officers_own_files_are_written_once_and_reported_if_they_are_damaged(
    dossier: SetupFolder,
) -> None:
    assert dossier.draft() is None
    assert [dossier.put(dossier.draft_file, DRAFT.written) for _ in range(2)] == [True, False]
    assert dossier.draft() == DRAFT
    assert FieldReader(from_json(dossier.draft_file.read_bytes())).text("title") == "Board"
    dossier.definition_file.write_text("{}")
    with pytest.raises(
        LocalError, match=r"board.definition.json: .*; remove the file to start again"
    ):
        dossier.definition()
