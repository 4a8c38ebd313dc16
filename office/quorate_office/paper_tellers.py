"""What the store keeps of each election with paper ballots: its cluster, and its tellers."""

from hashlib import sha256
from pathlib import Path

from quorate_client import Client
from quorate_office.roll.credentials import CodeList
from quorate_office.store.database import Store
from quorate_office.store.locks import retrying
from quorate_proto.v1.election_pb2 import Election

_SUBJECT_BYTES = 16
_NO_RECORDS = 2**63  # no revision of the cluster's store is higher


def subject_of(election: Election) -> bytes:
    """Return an election's key in the store. An earlier election of that name has another."""
    identity = election.electorate + (election.sealed or election.definition_hash)
    return sha256(identity + election.name.encode()).digest()[:_SUBJECT_BYTES]


def cluster_id(client: Client) -> str:
    """Return the cluster's id, which changes with a restore."""
    return client.read_records(_NO_RECORDS).cluster_id


def register_paper(client: Client, codes: CodeList, election: Election) -> None:
    """Give an election its row, by which the desk's job follows it up. Safe to repeat.

    Do it at the announcement. A backup without the row hides the restore from the tellers.
    """
    subject = subject_of(election)
    if not codes.store.query("SELECT 1 FROM paper_counts WHERE subject = ?", (subject,)):
        sql = "INSERT OR IGNORE INTO paper_counts (subject, name, cluster) VALUES (?, ?, ?)"
        row = subject, election.name, cluster_id(client)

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
    return tuple(name for (tellers,) in rows for name in tellers.splitlines())
