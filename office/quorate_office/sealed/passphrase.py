"""The passphrase that the desk suggests for a key's backup.

Rule 1: it stays the same until the backup is saved, because the officer may have written it down.
Rule 2: it is then deleted, so it is never kept beside what it encrypts.
Rule 3: each officer of a hosted desk gets their own.

`subject` names the draft or the meeting. All functions raise LocalError.
"""

from hashlib import sha256
from pathlib import Path

from quorate_client.acting import acting_officer
from quorate_client.files.io import read_file, write_file, writing
from quorate_office.sealed.election_key import FOLDER, make_key_folder
from quorate_record.trustees.keystore import new_passphrase


def suggest_passphrase(folder: Path, subject: str) -> str:
    """Return the acting officer's words, which are drawn at the first call."""
    file = folder / FOLDER / f"{_hash(subject)}.{_hash(acting_officer())}.words"
    if not file.exists():
        make_key_folder(folder)
        write_file(file, new_passphrase().encode())
    return read_file(file).decode(errors="replace")


def has_passphrases(folder: Path, subject: str) -> bool:
    """Return whether words are kept for any officer."""
    return any((folder / FOLDER).glob(f"{_hash(subject)}.*.words"))


def forget_passphrases(folder: Path, subject: str) -> None:
    """Delete the words that were suggested to any officer."""
    for file in (folder / FOLDER).glob(f"{_hash(subject)}.*.words"):
        with writing(file):
            file.unlink(missing_ok=True)


def _hash(name: str) -> str:
    return sha256(name.encode()).hexdigest()[:32]
