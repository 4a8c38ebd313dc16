"""A voter and an open election, for tests that only check that a cluster counts a ballot."""

import secrets
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import AsyncClient, CastBallotOutcome, Profile, VoterKey

GROUP = "members"
CHOICE = "Ann"


@dataclass(frozen=True, slots=True)
class OneBallot:
    """A ballot that is yet to be cast."""

    profile: Profile
    election: str
    voter: VoterKey

    async def cast(self, timeout_s: float) -> CastBallotOutcome:
        """Log in and cast it, with a client that knows nothing of the nodes' health yet."""
        async with AsyncClient(self.profile, timeout_s=timeout_s) as client:
            answer = await client.cast_ballot(self.election, CHOICE, by=self.voter)
        return answer.outcome


async def prepare_ballot(profile: Profile) -> OneBallot:
    """Register a new voter, and open a new election. `profile` has the registrar's key."""
    name = secrets.token_hex(4)
    key = Ed25519PrivateKey.generate()
    voter = VoterKey(name, key)
    end_time = datetime.now(UTC) + timedelta(hours=1)
    async with AsyncClient(profile) as client:
        await client.register_voter(name, group=GROUP, key=key.public_key())
        await client.create_election(
            name, groups=[GROUP], choices=[CHOICE, "Ben"], end_time=end_time, by=voter
        )
    return OneBallot(profile, name, voter)
