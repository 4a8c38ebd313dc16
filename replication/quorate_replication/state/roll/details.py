"""Voters' details: the display name, and the lookup key by which a code finds its voter.

A voter logs in with the code from their invitation, from which their keys are derived. The lookup
key is a hash of that code. With it, a node finds the voter's login id without knowing the code.

Details are not signed and decide nothing, so they can change while the roll is frozen. A wrong
lookup key leads to a login id for which the code derives the wrong keys, and the login fails.

Rule 1. A lookup key belongs to one key pair. It is dropped when that pair is replaced or the voter
is removed, and ignored if it arrives later.
Rule 2. A lookup key finds at most one voter: the first who got that key.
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
    if not all(map(is_well_formed, command.voters)):
        return Outcome.MALFORMED
    if any(details.salt for details in command.voters):  # rule 4
        return Outcome.MALFORMED
    store(voters, command.voters)
    return Outcome.ACCEPTED


def store(voters: SignedVoters, all_details: Iterable[pb.VoterDetails]) -> None:
    """Store well-formed details."""
    for details in all_details:
        voter = voters.voter(details.number)
        if voter is None:  # rule 3
            continue

        display_name = voter.display_name
        if details.display_name:
            is_login_id = details.display_name == voter.name
            display_name = "" if is_login_id else details.display_name

        lookup = details.code_lookup
        is_for_current_keys = details.key_pairs == voter.pairs and not voter.own_keys  # rule 1
        if not lookup or not is_for_current_keys or voters.roll.name_by_code(lookup):  # rule 2
            lookup = voter.code_lookup

        salt = voter.salt or details.salt  # rule 4
        voters.roll.put_details(voter, display_name, lookup, salt)


def is_well_formed(details: pb.VoterDetails) -> bool:
    """Return whether each field is empty or has a valid length."""
    if details.display_name and not limits.is_name(details.display_name):
        return False
    return len(details.salt) in (0, SALT_BYTES) and len(details.code_lookup) in (0, LOOKUP_BYTES)
