"""The store's row for each election with paper ballots, which names its cluster and its tellers.

The row is in `paper_counts`. Its key is called the election's subject. `paper.counting` compares
the stored cluster id with the present one, and so notices a restore that may have lost marks.
"""

from hashlib import sha256
from pathlib import Path

from quorate_client import Client
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_office.votes.cluster_id import cluster_id
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election

_SUBJECT_BYTES = 16


def subject_of(election: Election) -> bytes:
    """Return an election's key in the store. An earlier election of that name has another."""
    identity = election.electorate + (election.sealed or election.definition_hash)
    return sha256(identity + election.name.encode()).digest()[:_SUBJECT_BYTES]


def subject_of_set(whole: Vote) -> bytes:
    """Like `subject_of`, for a set."""
    return sha256(whole.identity + whole.name.encode()).digest()[:_SUBJECT_BYTES]


def register_paper(client: Client, codes: CodeList, election: Election) -> None:
    """Give an election its row, by which the desk's job follows it up. Safe to repeat.

    Do it at the announcement. A backup without the row hides the restore from the tellers.
    """
    subject = subject_of(election)
    if codes.store.query("SELECT 1 FROM paper_counts WHERE subject = ?", (subject,)):
        return
    sql = "INSERT OR IGNORE INTO paper_counts (subject, name, cluster) VALUES (?, ?, ?)"
    row = (subject, election.name, cluster_id(client))

    def insert() -> None:
        with codes.saving():
            codes.store.query(sql, row)

    retrying(insert)


def tellers_of(folder: Path, election: Election) -> tuple[str, ...]:
    """Return the tellers, if the papers were counted with this folder. Raises LocalError."""
    if not election.HasField("paper"):
        return ()
    with Store(folder, create=False) as store:
        sql = "SELECT tellers FROM paper_counts WHERE subject = ?"
        rows = store.query(sql, (subject_of(election),))
    return tuple(rows[0][0].splitlines()) if rows else ()
