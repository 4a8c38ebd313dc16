"""The names of the tellers who have counted an election's paper ballots."""

from hashlib import sha256
from pathlib import Path

from quorate_office.store.database import Store
from quorate_proto.v1.election_pb2 import Election

_SUBJECT_BYTES = 16


def subject_of(election: Election) -> bytes:
    """Return an election's key in the store. An earlier election of that name has another."""
    identity = election.electorate + (election.sealed or election.definition_hash)
    return sha256(identity + election.name.encode()).digest()[:_SUBJECT_BYTES]


def tellers_of(folder: Path, election: Election) -> tuple[str, ...]:
    """Return the tellers, if the papers were counted with this folder. Raises LocalError."""
    if not election.HasField("paper"):
        return ()
    with Store(folder, create=False) as store:
        sql = "SELECT tellers FROM paper_counts WHERE subject = ?"
        rows = store.query(sql, (subject_of(election),))
    return tuple(name for (tellers,) in rows for name in tellers.splitlines())
