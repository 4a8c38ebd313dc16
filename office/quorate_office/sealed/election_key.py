"""The key of an election whose only trustee is its officer, and where it is stored.

It is an ordinary trustee's key file with its signing log: `keys/ID.secret` and `keys/ID.signed`
beside the election's file, where ID is the election id. Neither is ever sent to a node. A copy of
the key file is the backup, and so is its printed sheet. The signing log records what the key has
signed and opened, so that it never opens two different lists of ballots.

A key that was made without a passphrase has the empty one. At a hosted desk, `keys/ID.maker` names
the officer who made or restored the key.

A key is *kept* if the store has its passphrase: see `kept_passphrases`. That one then takes the
place of any typed words. The empty file `keys/ID.kept` tells its loss from a key with typed words.
"""

import os
import re
import secrets
from collections.abc import Generator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple, Self

from quorate_client import LocalError
from quorate_client.acting import acting_officer
from quorate_client.errors import local_error
from quorate_client.files.io import read_file, write_file, writing
from quorate_common.files.pinning import DisplacedError
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_common.files.writing import sync_folder
from quorate_office.folder.pins import FolderDisplacedError, pins_of
from quorate_office.sealed.kept_passphrases import (
    delete_kept_passphrases,
    draw_passphrase,
    kept_passphrase,
    knows_every_opening,
)
from quorate_office.sealed.key_sheet import KeySheet
from quorate_office.store.locks import is_shared
from quorate_record.crypto.onion import SEED_BYTES
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.formats.definition import ID_BYTES, Definition
from quorate_record.trustees.files import MAX_BYTES, Draft
from quorate_record.trustees.keystore import KeyFile, new_passphrase, unlock_seed
from quorate_record.trustees.session import (
    MADE,
    MAX_LOG_BYTES,
    RefusedError,
    SigningLog,
    TrusteeSession,
    open_signing_log,
)

FOLDER = "keys"
_SUFFIXES = (".secret", ".backup", ".signed", ".maker", ".kept")
MIN_PASSPHRASE_LETTERS = 18
"""As in six of the shortest words. The key file's encryption ignores all but a to z."""


class KeyMaker(NamedTuple):
    """The officer of a hosted desk who made or restored a key, and when."""

    name: str
    at: datetime


Backup = KeyFile | KeySheet


class WantedKey(NamedTuple):
    """The key that a backup must hold. `title` and `name` label a file made from a sheet."""

    election_id: bytes
    signing_key: bytes
    title: str
    name: str

    @classmethod
    def of(cls, definition: Definition) -> Self:
        """Return the key of an election's only trustee."""
        [trustee] = definition.trustees
        return cls(definition.election_id, trustee.signing_key, definition.title, trustee.name)


@dataclass(frozen=True, slots=True)
class ElectionKey:
    """One election's key file, which need not exist.

    A set has one file. Its seed gives each part other keys, and its log has a section for each.
    """

    path: Path
    part_id: bytes = b""

    @classmethod
    def at(cls, folder: Path, election_id: bytes) -> Self:
        """Return the key's place in the folder of the election's file."""
        return cls(folder.absolute() / FOLDER / f"{election_id.hex()}.secret")

    @classmethod
    def find(cls, folder: Path, election_id: bytes) -> Self:
        """Return the key in `folder`, or else in a folder that `remember_folder` has noted."""
        local = cls.at(folder, election_id)
        with suppress(LocalError, RuntimeError):  # no note, or no home
            noted_folder = Path(os.fsdecode(read_file(_note(election_id))))
            noted = cls.at(noted_folder, election_id)
            is_other_desk = is_shared(folder) and is_shared(noted.folder)
            if not local.exists and noted.path.parent.is_dir() and not is_other_desk:
                return noted
        return local

    def for_part(self, election_id: bytes) -> Self:
        """Return a set's key as that of one part."""
        return replace(self, part_id=election_id)

    @property
    def exists(self) -> bool:
        """Whether the file is there."""
        return self.path.exists()

    @property
    def folder(self) -> Path:
        """The officer's folder that the key belongs to."""
        return self.path.parent.parent

    @property
    def backup_path(self) -> Path:
        """Where the desk keeps the backup that it has made of a key without typed words."""
        return self.path.with_suffix(".backup")

    @property
    def _log(self) -> Path:
        return self.path.with_suffix(".signed")

    @property
    def is_copy(self) -> bool:
        """Whether the key came here without its log, so that another copy may have been used."""
        try:
            first_line = read_file(self._log, limit=MAX_LOG_BYTES).splitlines()[:1]
            return SigningLog(first_line).is_key_copy
        except (LocalError, ValueError):
            return True

    @property
    def is_tracked(self) -> bool:
        """Whether the store knows what every copy of the key has opened. Raises LocalError."""
        return knows_every_opening(self.folder, self.read().trustee.signing_key)

    @property
    def is_kept(self) -> bool:
        """Whether the key is here, and the store has its passphrase. Raises LocalError."""
        try:
            signing_key = self.read().trustee.signing_key
        except LocalError:
            return False
        return self.has_passphrase_for(signing_key)

    @property
    def is_passphrase_lost(self) -> bool:
        """Whether the key was kept, and the store has lost its passphrase. Raises LocalError."""
        return self._kept_mark.exists() and self.exists and not self.is_kept

    @property
    def _kept_mark(self) -> Path:
        return self.path.with_suffix(".kept")

    def has_passphrase_for(self, signing_key: bytes) -> bool:
        """Return whether the store has the passphrase of a key, which need not be here."""
        return bool(kept_passphrase(self.folder, signing_key))

    def needs_words(self, backup: Backup | None = None) -> bool:
        """Return whether somebody must type the passphrase of the key's file, or of `backup`.

        Raises LocalError, also if the key is missing.
        """
        file = backup or self.read()
        if not isinstance(file, KeyFile):
            return True
        if self.has_passphrase_for(file.trustee.signing_key):
            return False
        if self.is_passphrase_lost:
            return False
        if backup is not None:
            return file.has_passphrase()
        return _has_passphrase(self.path, self.path.stat().st_mtime_ns)

    @property
    def _maker_file(self) -> Path:
        return self.path.with_suffix(".maker")

    def read_maker(self) -> KeyMaker | None:
        """Return the key's maker, if one was recorded."""
        try:
            made_at, name = read_file(self._maker_file).decode().split(" ", 1)
            return KeyMaker(name, datetime.fromisoformat(made_at))
        except (LocalError, ValueError):
            return None

    def write(self, content: bytes) -> None:
        """Store the key, with the acting officer as its maker. Raises LocalError."""
        write_file(self.path, content)
        if self.is_kept:
            write_file(self._kept_mark, b"")
        else:  # a key that lost a race for the meeting's charter may have left one
            with writing(self._kept_mark):
                self._kept_mark.unlink(missing_ok=True)
        if officer := acting_officer():
            write_file(self._maker_file, f"{datetime.now(UTC).isoformat()} {officer}".encode())

    def read(self) -> KeyFile:
        """Return the encrypted key. Raises LocalError."""
        try:
            return KeyFile.read(read_file(self.path, limit=MAX_BYTES))
        except (LocalError, ValueError):
            text = f"the election's key is missing or damaged: {self.path}"
            raise local_error(text, code="key-missing", file=self.path) from None

    def create(self, draft: Draft, passphrase: str) -> None:
        """Make the key for a draft's only trustee, unless it exists. Raises LocalError."""
        if passphrase:
            check_passphrase(passphrase)
        with self._signing_log() as signing_log:
            if not self.exists:
                signing_log.record_once(MADE, b"")
                seed = secrets.token_bytes(SEED_BYTES)
                [name] = draft.trustees
                file = KeyFile.lock(seed, draft.election_id, draft.title, name, passphrase)
                self.write(file.written)

    def create_kept(self, draft: Draft) -> None:
        """Make a kept key, unless it exists. It replaces any other. Raises LocalError."""
        with self._signing_log() as signing_log:
            if self.is_kept:
                return
            seed = secrets.token_bytes(SEED_BYTES)
            [name] = draft.trustees
            signing_key = derive_keys(seed, draft.election_id).public(name).signing_key
            passphrase = draw_passphrase(self.folder, draft.election_id, signing_key)
            signing_log.record_once(MADE, b"")
            file = KeyFile.lock(seed, draft.election_id, draft.title, name, passphrase)
            self.write(file.written)

    def holds(self, signing_key: bytes) -> bool:
        """Return whether the file is there, can be read, and has this key."""
        with suppress(LocalError):
            return self.read().trustee.signing_key == signing_key
        return False

    def restore(self, backup: Backup, wanted: WantedKey, passphrase: str = "") -> None:
        """Put a backup in place, if it has the wanted key and unlocks. Raises LocalError."""
        file, _ = self.unlock_copy(backup, wanted, passphrase)
        self.make_folder(is_restore=True)
        with self._signing_log():
            self.write(file.written)

    def unlock_copy(
        self, backup: Backup, wanted: WantedKey, passphrase: str = ""
    ) -> tuple[KeyFile, bytes]:
        """Call `unlock_backup`, with the store's passphrase if it has one. Raises LocalError."""
        passphrase = kept_passphrase(self.folder, wanted.signing_key) or passphrase
        return unlock_backup(backup, wanted, passphrase)

    def private_keys(self, passphrase: str = "") -> TrusteeKeys:
        """Return the file's private keys. To sign or decrypt, use `unlock`. Raises LocalError."""
        file = self.read()
        kept = kept_passphrase(self.folder, file.trustee.signing_key)
        if not kept and self._kept_mark.exists():
            raise local_error(
                "the desk's data has lost the passphrase of this key, so it opens nothing; ask "
                "the operator for a newer backup, or annul the vote and hold it again",
                code="passphrase-lost",
            )
        return unlock_file(file, kept or passphrase)

    @contextmanager
    def unlock(self, passphrase: str = "") -> Generator[TrusteeSession]:
        """Yield the private keys, with the signing log locked. Raises LocalError."""
        file = self.read()
        with self._signing_log() as signing_log:
            keys = self.private_keys(passphrase)
            if self.part_id:
                part_log = signing_log.section(self.part_id.hex())
                yield TrusteeSession(derive_keys(keys.seed, self.part_id), self.part_id, part_log)
            else:
                yield TrusteeSession(keys, file.election_id, signing_log)

    def delete(self) -> bool:
        """Delete a spent key, all beside it, and any kept passphrase. Raises LocalError.

        Returns whether there was a key.
        """
        existed = self.exists
        with writing(self.path):
            for suffix in _SUFFIXES:
                self.path.with_suffix(suffix).unlink(missing_ok=True)
        with suppress(LocalError):  # the desks' job tries again
            delete_kept_passphrases(self.folder, [bytes.fromhex(self.path.stem)])
        return existed

    def make_folder(self, *, is_restore: bool = False) -> None:
        """Call `make_key_folder` for this key. Raises LocalError."""
        make_key_folder(self.folder, is_restore=is_restore)

    @contextmanager
    def _signing_log(self) -> Generator[SigningLog]:
        """Yield the key's signing log, locked. Its errors and refusals become LocalError."""
        self.make_folder()
        with ExitStack() as stack:
            try:
                signing_log = stack.enter_context(open_signing_log(self._log))
            except BlockingIOError:
                raise local_error(
                    f"{self.path}: the key is in use; try again in a moment", code="key-busy"
                ) from None
            except (OSError, ValueError):
                raise local_error(
                    f"{self._log}: cannot be read or written; move it away, and try again",
                    code="key-log-unusable",
                    file=self._log,
                ) from None
            try:
                yield signing_log
            except RefusedError as refused:
                raise local_error(str(refused), code="key-refused", reason=str(refused)) from None
            except DisplacedError as error:
                raise FolderDisplacedError.of_entry(error) from None


def make_key_folder(folder: Path, *, is_restore: bool = False) -> None:
    """Create the private folder for keys in an officer's folder, unless it exists.

    Only the restore of a key may replace one that this process has seen. Raises LocalError.
    """
    pins = pins_of(folder)
    pins.check()
    if is_restore:
        pins.unpin(FOLDER)
    pins.check(FOLDER)
    with writing(folder / FOLDER):
        (folder / FOLDER).mkdir(PRIVATE_FOLDER, exist_ok=True)
        sync_folder(folder)
    pins.pin(FOLDER)


def stored_ids(folder: Path) -> set[bytes]:
    """Return the ids of the elections and meetings of whose keys a folder has any file."""
    id_digits = 2 * ID_BYTES
    files = (folder / FOLDER).glob("[0-9a-f]" * id_digits + ".*")
    return {bytes.fromhex(file.name[:id_digits]) for file in files if file.suffix in _SUFFIXES}


def check_passphrase(passphrase: str) -> None:
    """Raise LocalError if a passphrase is too short."""
    if len(re.findall("[a-z]", passphrase.lower())) < MIN_PASSPHRASE_LETTERS:
        raise local_error(
            f"a passphrase needs at least {MIN_PASSPHRASE_LETTERS} letters from a to z",
            code="passphrase-short",
            least=MIN_PASSPHRASE_LETTERS,
        )


@lru_cache(maxsize=64)
def _has_passphrase(path: Path, _modified_ns: int) -> bool:
    """Test a key's file once, since that is slow, and an election's page refreshes itself."""
    return read_backup(read_file(path, limit=MAX_BYTES)).has_passphrase()


def read_backup(content: bytes) -> KeyFile:
    """Parse a copy of a key file. Raises LocalError."""
    try:
        return KeyFile.read(content.strip())
    except ValueError:
        raise local_error("this is not the backup of a key", code="backup-invalid") from None


def parse_backup(content: bytes) -> Backup:
    """Parse a copy of a key file, or the text of its sheet. Raises LocalError."""
    text = content.decode(errors="ignore")  # which also leaves the letters of UTF-16
    return read_backup(content) if text.lstrip().startswith("{") else KeySheet.read(text)


def unlock_backup(backup: Backup, wanted: WantedKey, passphrase: str) -> tuple[KeyFile, bytes]:
    """Return a backup as a key file with the same passphrase, and its seed. Raises LocalError."""
    if isinstance(backup, KeyFile):
        is_for_election = backup.election_id == wanted.election_id
        if not is_for_election or backup.trustee.signing_key != wanted.signing_key:
            raise foreign_backup()
        return backup, unlock_file(backup, passphrase).seed
    if not wanted.signing_key.startswith(backup.hint):
        raise foreign_backup()
    # A sheet unlocks with any passphrase. Only the resulting key shows whether it was right.
    seed = unlock_seed(backup.locked_seed, passphrase)
    if derive_keys(seed, wanted.election_id).public("").signing_key != wanted.signing_key:
        raise local_error("wrong passphrase", code="passphrase-wrong")
    return KeyFile.lock(seed, wanted.election_id, wanted.title, wanted.name, passphrase), seed


def foreign_backup() -> LocalError:
    """Return the error for a backup that does not hold the wanted key."""
    text = "this is the backup of another key; choose this election's"
    return local_error(text, code="backup-foreign")


def with_passphrase(file: KeyFile, words: str = "") -> tuple[KeyFile, str]:
    """Encrypt a key that has no passphrase under `words`, or new ones. Raises LocalError."""
    words = words or new_passphrase()
    check_passphrase(words)
    seed = unlock_file(file, "").seed
    return relocked(file, seed, words), words


def relocked(file: KeyFile, seed: bytes, passphrase: str) -> KeyFile:
    """Return a key file with another passphrase."""
    return KeyFile.lock(seed, file.election_id, file.title, file.trustee.name, passphrase)


def unlock_file(file: KeyFile, passphrase: str) -> TrusteeKeys:
    """Return the private keys, if they are those that the file names. Raises LocalError."""
    try:
        keys = file.unlock(passphrase)
    except ValueError as error:
        raise local_error(str(error), code="passphrase-wrong") from None
    if keys.public(file.trustee.name) != file.trustee:
        raise foreign_backup()
    return keys


def remember_folder(folder: Path, election_id: bytes) -> None:
    """Note in the user's home where a key is, so that `find` works from any folder.

    The note is only a convenience, so a home that cannot be written is no error.
    """
    with suppress(LocalError, OSError, RuntimeError):
        note = _note(election_id)
        note.parent.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)
        write_file(note, os.fsencode(folder.absolute()))


def _note(election_id: bytes) -> Path:
    state = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state"
    return Path(state, "quorate", "key-folders", election_id.hex())
