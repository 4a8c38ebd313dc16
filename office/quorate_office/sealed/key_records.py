"""The store's records of which ballots a key has opened, and of which keys are abandoned.

Every function here raises LocalError. A key's signing log stays beside the key, so a copy of the
key at another desk knows nothing of it. Therefore:

Rule 1. The hash of the ballots is in the signing log and in the store, before any is decrypted.
        Another hash in either refuses, and is then written to neither.
Rule 2. In a shared folder that takes a majority of the nodes, also if the hash is there already.
Rule 3. A recorded hash is never changed or deleted.
"""

from collections.abc import Callable
from pathlib import Path

from quorate_client.errors import local_error
from quorate_office.store.database import Store
from quorate_office.store.locks import is_shared, retrying
from quorate_record.formats.definition import Definition


def record_opening(
    folder: Path, definition: Definition, ballots: bytes, log: Callable[[], object]
) -> None:
    """Record the hash of the ballots to decrypt. `log` puts it into the signing log, or raises.

    An election's key serves one definition, and a meeting's key one for each vote.
    """
    subject = definition.e if definition.meeting else definition.election_id

    def record(store: Store) -> None:
        store.catch_up()  # a transaction that changes nothing does not need the cluster
        with store.transaction() as database:
            rows = database.execute("SELECT input FROM openings WHERE subject = ?", (subject,))
            recorded = [ballots_hash for (ballots_hash,) in rows]
            if recorded and recorded != [ballots]:
                raise local_error(
                    "a copy of this key has begun to count other ballots, so these stay closed; "
                    "if these are the right ones, annul the vote and hold it again",
                    code="key-opened-other",
                )
            log()
            if not recorded:
                database.execute("INSERT INTO openings VALUES (?, ?)", (subject, ballots))

    with Store(folder, create=is_shared(folder)) as store:
        retrying(lambda: record(store))


def record_abandoned(folder: Path, election_id: bytes) -> None:
    """Let the other desks delete their keys of a discarded draft or a deleted meeting."""

    def record(store: Store) -> None:
        with store.transaction() as database:
            database.execute("INSERT OR IGNORE INTO abandoned_keys VALUES (?)", (election_id,))

    if is_shared(folder):
        with Store(folder) as store:
            retrying(lambda: record(store))


def abandoned_ids(folder: Path) -> set[bytes]:
    """Return the ids that `record_abandoned` was given, at any desk."""
    with Store(folder, create=False) as store:
        return {election_id for (election_id,) in store.query("SELECT id FROM abandoned_keys")}
