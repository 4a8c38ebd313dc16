"""The key of a secret election that has opened with a meeting's notice, and its backup.

Like the meeting's own key, it lies here without a passphrase, or else is a kept key. So its backup
is made afterwards, under six words or as the spare. Every function raises LocalError.
"""

from pathlib import Path

from quorate_client import Client, MeetingVote, VoteState
from quorate_client.files.io import read_file, write_file
from quorate_office.sealed.election_key import (
    ElectionKey,
    read_backup,
    unlock_file,
    with_passphrase,
)
from quorate_office.sealed.passphrase import forget_passphrases
from quorate_record.trustees.keystore import KeyFile


def key_of(client: Client, folder: Path, vote: MeetingVote) -> ElectionKey:
    """Return the place of the key, for an item that is `sealed`."""
    definition = client.get_sealed_election(vote.election, e=vote.sealed).definition
    return ElectionKey.at(folder, definition.election_id)


def lacks_backup(client: Client, folder: Path, vote: MeetingVote) -> bool:
    """Return whether ballots depend on a key that is here, and of which no backup was saved."""
    if not vote.sealed or vote.state != VoteState.OPEN:
        return False
    key = key_of(client, folder, vote)
    # A key with typed words has come from its backup.
    return key.exists and not key.backup_path.exists() and not key.needs_words()


def keep_backup(key: ElectionKey, words: str) -> KeyFile:
    """Return the key's backup. The first is made under `words`, which fit every later one."""
    if key.is_kept:
        backup = key.read()
    elif key.backup_path.exists():
        backup = read_backup(read_file(key.backup_path))
        if words:  # another officer may have been shown other words
            unlock_file(backup, words)
    elif words:
        backup, _ = with_passphrase(key.read(), words)
    else:
        return key.read()
    write_file(key.backup_path, backup.written)
    forget_passphrases(key.folder, key.path.stem)
    return backup
