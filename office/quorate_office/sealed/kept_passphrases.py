"""The passphrases that a hosted desk draws for its keys, and keeps in the store.

An officer gets only the *spare*, which is the key's file under such a passphrase. So neither the
spare nor the store opens a ballot alone. Every function here raises LocalError.

Rule 1. From data format 10 on, every key that an officer makes at a hosted desk has one.
Rule 2. The cluster has the passphrase before the key is written. So no passphrase is lost if only
        the desk is lost or restored. The caller therefore shares the store first: see
        `sharing.share_for_kept_key`.
Rule 3. It is stored under the public key that it protects. So it is never taken for the passphrase
        of a key that an officer has locked with words of their own, and two desks that make a key
        at once do not disturb each other.
Rule 4. It is deleted with its key, for all desks. A restore may be a drill, so that waits until the
        store is in service.
Rule 5. Its row stays, empty, until the copies in logs and unused space are scrubbed.
"""

import secrets
from collections.abc import Collection
from pathlib import Path
from string import ascii_lowercase

from quorate_client import Client
from quorate_client.acting import acting_officer
from quorate_client.errors import local_error
from quorate_common.data_format import DataFormat
from quorate_office.store.database import Store
from quorate_office.store.locks import is_shared, retrying
from quorate_office.store.replication.connection import State, connection_of

LETTERS = 32
"""They make 150 bits. The key file's encryption ignores all but a to z."""


def keeps_passphrases(client: Client) -> bool:
    """Return whether a key that is made now gets its passphrase from the desk (rule 1)."""
    return bool(acting_officer()) and client.get_roll_head().data_format >= DataFormat.V10


def draw_passphrase(folder: Path, key_id: bytes, signing_key: bytes) -> str:
    """Commit a passphrase for a key that is not written yet, and return it (rule 2)."""
    if not is_shared(folder):
        raise local_error(
            "no key was made, because the servers hold the data of another desk; ask the operator "
            "to let this desk join that one, or replace it",
            code="key-not-shared",
        )
    passphrase = "".join(secrets.choice(ascii_lowercase) for _ in range(LETTERS))
    with Store(folder) as store:
        store.catch_up()
        if connection_of(folder).state != State.CURRENT:
            raise local_error(
                "no key was made, because the cluster was restored; first put the desk into "
                "service on its first page",
                code="key-not-in-service",
            )
        row = (signing_key, key_id, passphrase, connection_of(folder).cluster_id)
        retrying(lambda: store.query("INSERT INTO kept_passphrases VALUES (?, ?, ?, ?)", row))
    return passphrase


def kept_passphrase(folder: Path, signing_key: bytes) -> str:
    """Return the passphrase that a folder's store has for a key, or ""."""
    with Store(folder, create=False) as store:
        sql = "SELECT passphrase FROM kept_passphrases WHERE signing_key = ?"
        rows = store.query(sql, (signing_key,))
    return str(rows[0][0]) if rows else ""


def knows_every_opening(folder: Path, signing_key: bytes) -> bool:
    """Return whether the store has recorded every use of every copy of a key.

    A copy needs the store's passphrase, so it records its ballots there first: see `key_records`.
    But a restored cluster lacks what happened after its backup.
    """
    if not is_shared(folder):
        return False
    with Store(folder, create=False) as store:
        sql = "SELECT cluster FROM kept_passphrases WHERE signing_key = ?"
        rows = store.query(sql, (signing_key,))
    return rows == [(connection_of(folder).cluster_id,)]


def kept_ids(folder: Path) -> set[bytes]:
    """Return the ids of the elections, sets and meetings that have a row."""
    if not is_shared(folder):
        return set()
    with Store(folder, create=False) as store:
        return {key_id for (key_id,) in store.query("SELECT id FROM kept_passphrases")}


def delete_kept_passphrases(folder: Path, key_ids: Collection[bytes]) -> None:
    """Delete and scrub the passphrases of keys that the cluster shows to be spent (rules 4, 5)."""
    rows = [(key_id,) for key_id in kept_ids(folder).intersection(key_ids)]
    if not rows:
        return

    def change_rows(store: Store, sql: str) -> None:
        with store.transaction() as database:
            database.executemany(sql, rows)

    with Store(folder) as store:
        store.catch_up()
        if connection_of(folder).state != State.CURRENT:
            return
        emptying = "UPDATE kept_passphrases SET passphrase = '' WHERE id = ?"
        retrying(lambda: change_rows(store, emptying))
        retrying(store.scrub)
        retrying(lambda: change_rows(store, "DELETE FROM kept_passphrases WHERE id = ?"))
