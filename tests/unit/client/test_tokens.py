"""A voter's keys."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import VoterKey


def test_voter_without_a_ballot_key_has_no_public_pair():
    voter = VoterKey("ada", Ed25519PrivateKey.generate())
    with pytest.raises(ValueError, match="this voter has no ballot key"):
        _ = voter.public_pair
