"""The warning about few online voters, for the tellers' summary."""

from quorate_common.messages import Message
from quorate_office.elections.closing import warnings_of
from quorate_proto.v1.election_pb2 import Election
from quorate_record.anonymity import ONLINE_CODES


def few_online_warning(election: Election) -> Message | None:
    """Return a warning if the tellers of a secret ballot could tell the online votes."""
    return next(iter(warnings_of(election, ONLINE_CODES)), None)
