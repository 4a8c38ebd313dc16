"""What the store records about opening keys, for the other desks. All here raises LocalError.

A key's signing log stays beside it, so a copy at another desk knows nothing of it. Therefore:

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

    def record() -> None:
        store.catch_up()  # a transaction that changes nothing does not need the cluster
        with store.transaction() as database:
            sql = "SELECT input FROM openings WHERE subject = ?"
            recorded = [each for (each,) in database.execute(sql, (subject,))]
            if recorded not in ([], [ballots]):
                raise local_error(
                    "a copy of this key has begun to count other ballots, so these stay closed; "
                    "if these are the right ones, annul the vote and hold it again",
                    code="key-opened-other",
                )
            log()
            if not recorded:
                database.execute("INSERT INTO openings VALUES (?, ?)", (subject, ballots))

    with Store(folder, create=is_shared(folder)) as store:
        retrying(record)


def record_abandoned(folder: Path, election_id: bytes) -> None:
    """Let the other desks delete their keys of a discarded draft or a deleted meeting."""

    def record() -> None:
        with store.transaction() as database:
            database.execute("INSERT OR IGNORE INTO abandoned_keys VALUES (?)", (election_id,))

    if is_shared(folder):
        with Store(folder) as store:
            retrying(record)


def abandoned_ids(folder: Path) -> set[bytes]:
    """Return the ids that `record_abandoned` was given, at any desk."""
    with Store(folder, create=False) as store:
        return {each for (each,) in store.query("SELECT id FROM abandoned_keys")}
