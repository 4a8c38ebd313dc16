"""A trustee's key file and signing log."""

from pathlib import Path

import pytest

from quorate_common.files.pinning import DisplacedError
from quorate_record.trustees.keystore import PASSPHRASE_WORDS, WORDS, KeyFile, new_passphrase
from quorate_record.trustees.session import (
    MADE,
    SigningLog,
    TrusteeSession,
    accept,
    open_signing_log,
)
from support.disks.displacing import DISPLACEMENTS
from support.trust.stages import DEFINITION_READ, desk_of

SEED, ID = bytes(range(32)), bytes(16)


def test_the_passphrase_ignores_case_and_separators() -> None:
    words = new_passphrase()
    assert len(words.split()) == PASSPHRASE_WORDS
    assert set(words.split()) <= set(WORDS)
    file = KeyFile.read(KeyFile.lock(SEED, ID, "Board", "Ada", words).written)
    assert file.unlock(f" {words.upper().replace(' ', ' - ')}\n").seed == SEED
    with pytest.raises(ValueError, match="wrong passphrase") as wrong:
        file.unlock("some other words")
    assert "some other" not in str(wrong.value)


def test_the_signing_log_survives_a_torn_write(tmp_path: Path) -> None:
    file = tmp_path / "ada.signed"
    with open_signing_log(file) as memory:
        assert memory.is_key_copy
        memory.record_once(MADE, b"")
        memory.record_once("accepted", b"first")
    with file.open("ab") as torn:
        torn.write(b'{"heading":"check')
    with open_signing_log(file) as memory:
        assert not memory.is_key_copy
        assert memory.record_once("accepted", b"second") == b"first"
        memory.record_once("checked", b"third")
    with open_signing_log(file) as memory:
        assert memory.keys == [MADE, "accepted", "checked"]


def test_the_signing_log_is_locked_against_a_second_command(tmp_path: Path) -> None:
    file = tmp_path / "ada.signed"
    with open_signing_log(file), pytest.raises(BlockingIOError), open_signing_log(file):
        pass


@pytest.mark.parametrize("displace", DISPLACEMENTS)
def test_nothing_is_signed_into_a_displaced_log(tmp_path: Path, displace) -> None:
    file = tmp_path / "ada.signed"
    fresh = desk_of(1, accepted=False)
    with open_signing_log(file) as signing_log:
        displace(file)
        with pytest.raises(DisplacedError):
            accept(TrusteeSession(fresh.keys, fresh.election_id, signing_log), DEFINITION_READ)
        assert signing_log.keys == []


def test_nothing_is_signed_if_the_log_cannot_be_written() -> None:
    def full(_: bytes) -> None:
        raise OSError("no space left")

    fresh, accepted = desk_of(1, accepted=False), desk_of(1)
    unable = SigningLog((), full)
    with pytest.raises(OSError, match="no space"):
        accept(TrusteeSession(fresh.keys, fresh.election_id, unable), DEFINITION_READ)
    assert unable.keys == []
    assert accepted.definition() == DEFINITION_READ
