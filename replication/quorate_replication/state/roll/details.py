"""Voters' details: the display name, and the lookup key by which a code finds its voter.

Details are not signed and decide nothing, so they can change while the roll is frozen. A wrong
lookup key leads to a login id for which the code derives the wrong keys, and the login fails.

Rule 1. A lookup key belongs to one key pair. It is dropped when that pair is replaced or the voter
is removed, and ignored if it arrives later.
Rule 2. A lookup key finds at most one voter: the first who got it.
Rule 3. An entry for a number that nobody has is skipped. A repeated command changes nothing.
"""

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.codes import LOOKUP_BYTES
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signed import SignedVoters


def put_details(voters: SignedVoters, command: pb.PutVoterDetails) -> Outcome:
    """Store the details of up to `limits.MAX_ROLL_BATCH` voters; none if one is malformed."""
    if not 0 < len(command.voters) <= limits.MAX_ROLL_BATCH:
        return Outcome.MALFORMED
    if not all(map(_is_well_formed, command.voters)):
        return Outcome.MALFORMED
    for details in command.voters:
        voter = voters.voter(details.number)
        if voter is None:
            continue
        if name := details.display_name:
            voter = voter._replace(display_name="" if name == voter.name else name)
        is_current = details.key_pairs == voter.pairs and not voter.own_keys
        if details.code_lookup and is_current and not voters.roll.name_by_code(details.code_lookup):
            voter = voter._replace(code_lookup=details.code_lookup)
        voters.roll.put(voter)
    return Outcome.ACCEPTED


def _is_well_formed(details: pb.VoterDetails) -> bool:
    has_name = not details.display_name or limits.is_name(details.display_name)
    return has_name and len(details.code_lookup) in (0, LOOKUP_BYTES)
