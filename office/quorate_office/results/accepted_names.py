"""The names that an officer's review has accepted for the spellings of write-ins.

A roll call says how each member voted. It shows these names, and never what the member wrote.
"""

from quorate_client import AuditLog
from quorate_proto.signing.encoding import FieldReader
from quorate_record.write_in_review import Accepted, accepted_in, read_review


def accepted_names(log: AuditLog, election_name: str) -> Accepted:
    """Return the name for each accepted spelling, by question id. It is empty before a review."""
    for row in reversed(log.actions):
        if row.what == "write-ins" and row.object.get("name") == election_name:
            return accepted_in(read_review(FieldReader(row.object)))
    return {}
