"""Voters' details: the display name, and the lookup key by which a code finds its voter.

Details are not signed and decide nothing, so they can change while the roll is frozen. A wrong
lookup key leads to a login id for which the code derives the wrong keys, and the login fails.

Rule 1. A lookup key belongs to one key pair. It is dropped when that pair is replaced or the voter
is removed, and ignored if it arrives later.
Rule 2. A lookup key finds at most one voter: the first who got it.
Rule 3. An entry for a number that nobody has is skipped. A repeated command changes nothing.
Rule 4. An entry of an electorate keeps its first salt. The roll has no salts.
"""

from collections.abc import Iterable

from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.codes import LOOKUP_BYTES
from quorate_proto.signing.roll import SALT_BYTES
from quorate_replication.state import limits
from quorate_replication.state.outcome import Outcome
from quorate_replication.state.roll.signed import SignedVoters


def put_details(voters: SignedVoters, command: pb.PutVoterDetails) -> Outcome:
    """Store the details of up to `limits.MAX_ROLL_BATCH` voters; none if one is malformed."""
    if not 0 < len(command.voters) <= limits.MAX_ROLL_BATCH:
        return Outcome.MALFORMED
    if not all(map(is_well_formed, command.voters)) or any(of.salt for of in command.voters):
        return Outcome.MALFORMED
    store(voters, command.voters)
    return Outcome.ACCEPTED


def store(voters: SignedVoters, given: Iterable[pb.VoterDetails]) -> None:
    """Store well-formed details."""
    for details in given:
        voter = voters.voter(details.number)
        if voter is None:
            continue
        if name := details.display_name:
            voter = voter._replace(display_name="" if name == voter.name else name)
        is_current = details.key_pairs == voter.pairs and not voter.own_keys
        if details.code_lookup and is_current and not voters.roll.name_by_code(details.code_lookup):
            voter = voter._replace(code_lookup=details.code_lookup)
        if details.salt and not voter.salt:
            voter = voter._replace(salt=details.salt)
        voters.roll.put(voter)


def is_well_formed(details: pb.VoterDetails) -> bool:
    """Return whether each field is empty or has a valid length."""
    has_name = not details.display_name or limits.is_name(details.display_name)
    has_salt = len(details.salt) in (0, SALT_BYTES)
    return has_name and has_salt and len(details.code_lookup) in (0, LOOKUP_BYTES)
