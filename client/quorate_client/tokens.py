"""Voter authentication: signing a login challenge, and caching the token.

A login has two steps. The client asks a node for a challenge, and returns it signed. It gets a
token, which later requests carry.

The client builds the signed message from the purpose, the cluster and the voter's name. The server
contributes only 32 bytes, so a signature given to a false server is useless elsewhere.
"""

import os
import time
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import NamedTuple, Self, TypeVar

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from quorate_client.errors import LocalError, NotDone, QuorateError, Unauthenticated
from quorate_client.keys import load_private_keys
from quorate_client.transport.call import Call
from quorate_client.transport.routes import Route
from quorate_client.validation import path, private_key, text
from quorate_proto.signing.codes import derive_part_code, derive_seeds, normalize_name, read_code
from quorate_proto.signing.login import login_message
from quorate_proto.v1.auth_pb2 import (
    AuthenticateRequest,
    GetChallengeRequest,
    GetChallengeResponse,
)
from quorate_proto.v1.auth_pb2_grpc import AuthServiceStub
from quorate_record.election_sets import Part, SetTerms

RENEW_BEFORE_END_S = 300.0  # a cached token is not used if it expires sooner than this


@dataclass(frozen=True, slots=True)
class VoterKey:
    """A voter's login id, which is their name on the roll, and their private keys.

    `key` logs in. `ballot_key` signs sealed ballots; only voters on the signed roll have one.
    `display_name` is set if the voter was found by their code. `electorate` is set if that code is
    for one election or meeting. A code for a set of elections has other keys in each part:
    `election_set` then has them all, and the client picks the right ones.
    """

    name: str
    key: Ed25519PrivateKey
    ballot_key: Ed25519PrivateKey | None = None
    display_name: str = field(default="", compare=False, kw_only=True)
    electorate: bytes = field(default=b"", kw_only=True)
    election_set: "SetKeys | None" = field(default=None, compare=False, kw_only=True)

    def __post_init__(self) -> None:
        """Raise TypeError for a name or key of the wrong type."""
        text(self.name, "name")
        private_key(self.key, "key")

    @classmethod
    def load(cls, name: str, file: str | os.PathLike[str]) -> Self:
        """Read the keys from a file that `quorate key new` wrote. Raises LocalError."""
        login_key, ballot_key = load_private_keys(path(file, "file"))
        return cls(name, login_key, ballot_key)

    @classmethod
    def from_code(cls, name: str, code: str, cluster: bytes) -> Self:
        """Derive the keys from the code on a voter's letter. Raises ValueError.

        `cluster` is the roll's 16-byte cluster id. `Client.voter_by_code` fetches it for you.
        """
        login_seed, ballot_seed = derive_seeds(read_code(code), cluster, name)
        login_key = Ed25519PrivateKey.from_private_bytes(login_seed)
        ballot_key = Ed25519PrivateKey.from_private_bytes(ballot_seed)
        return cls(normalize_name(name), login_key, ballot_key)

    def for_election(self, election: str | bytes) -> "VoterKey":
        """Return the keys for the election with this name or hash. They differ only in a set."""
        if self.election_set is None:
            return self
        for part, key in self.election_set.keys.items():
            if election in {part.name, part.definition_hash}:
                return key
        return self

    @property
    def public_bytes(self) -> bytes:
        """The raw 32-byte public key."""
        return self.key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)

    @property
    def public_pair(self) -> tuple[bytes, bytes]:
        """The raw public login key and ballot key. Raises ValueError without a ballot key."""
        if self.ballot_key is None:
            raise ValueError("this voter has no ballot key")
        return self.public_bytes, self.ballot_key.public_key().public_bytes_raw()


class SetKeys(NamedTuple):
    """What one code opens in a set of elections.

    `keys` has the parts in which the code works, in the order of the voter's ballots. `terms` are
    a node's word until their hash is compared with the fingerprint on the invitation.
    """

    name: str
    terms: SetTerms
    keys: Mapping[Part, VoterKey]


def keys_of_code(code: str, lookup: GetChallengeResponse) -> VoterKey:
    """Return the keys of a code whose lookup has found its voter. Raises ValueError."""

    def derive(own_code: str, electorate: bytes) -> VoterKey:
        key = VoterKey.from_code(lookup.voter_name, own_code, lookup.cluster)
        return replace(key, display_name=lookup.display_name, electorate=electorate)

    def derive_in_part(electorate: bytes) -> VoterKey:
        return derive(derive_part_code(code, electorate), electorate)

    if not lookup.HasField("my_set"):
        return derive(code, lookup.electorate)
    terms = SetTerms.read(lookup.my_set.terms)
    parts = [part for part in terms.parts if part.electorate_id in lookup.my_set.electorates]
    keys = {part: derive_in_part(part.electorate_id) for part in parts}
    set_keys = SetKeys(lookup.my_set.name, terms, keys)
    return replace(derive_in_part(lookup.electorate), election_set=set_keys)


# A voter's key, which logs in when needed, or a token from an earlier login.
Credential = VoterKey | bytes
T = TypeVar("T")


def credential_for(by: Credential, election: str | bytes) -> Credential:
    """Like `VoterKey.for_election`. A token stays as it is."""
    return by.for_election(election) if isinstance(by, VoterKey) else by


class _CachedToken(NamedTuple):
    token: bytes
    expiry_s: float  # a Unix time


class TokenCache:
    """Voters' tokens. A token is valid on every node, so it survives failover.

    Expiry is set by the nodes' clock and compared with this machine's. If they differ by more than
    RENEW_BEFORE_END_S, tokens are renewed too often, or only after a refusal.

    `logins` is `Routes.logins`.
    """

    def __init__(self, logins: Callable[[], Mapping[bytes | None, Route]]) -> None:
        self._logins = logins
        # By name and public key, so that a wrong key never gets the token of the right one.
        self._tokens: dict[tuple[str, bytes], _CachedToken] = {}

    async def get(self, call: Call, voter: VoterKey) -> bytes:
        """Return the voter's token, logging in within `call` if no valid one is cached."""
        cache_key = (voter.name, voter.public_bytes)
        cached = self._tokens.get(cache_key)
        if cached is not None and time.time() < cached.expiry_s - RENEW_BEFORE_END_S:
            return cached.token
        token, expiry_s = await self.request_new(call, voter)
        self._tokens[cache_key] = _CachedToken(token, expiry_s)
        return token

    def owner(self, token: bytes) -> str:
        """Return the name of the voter who has this token; empty if it is not cached."""
        for (name, _), cached in self._tokens.items():
            if cached.token == token:
                return name
        return ""

    async def request_new(self, call: Call, voter: VoterKey) -> tuple[bytes, float]:
        """Return a new, uncached token and its expiry, by the first route that works.

        If most nodes are up, a route with the wrong CA fails at once with a LocalError.
        """
        errors: list[QuorateError] = []
        for ca_hash, route in self._logins().items():
            try:
                return await _log_in(call, route, ca_hash, voter)
            except (LocalError, Unauthenticated) as error:
                errors.append(error)

        # A node's refusal says more than the LocalError of a route with the wrong CA.
        refusals = [error for error in errors if isinstance(error, Unauthenticated)]
        raise refusals[0] if refusals else errors[0]

    async def send_as(
        self,
        by: Credential,
        call: Call,
        send: Callable[[bytes], Awaitable[T]],
        refused: Callable[[T], bool],
    ) -> T:
        """Call `send(token)`, and once more with a new token if the response is `refused`."""
        if isinstance(by, bytes):
            return await send(by)
        response = await send(await self.get(call, by))
        if refused(response):
            self._tokens.pop((by.name, by.public_bytes), None)
            response = await send(await self.get(call, by))
        return response


async def _log_in(
    call: Call, route: Route, ca_hash: bytes | None, voter: VoterKey
) -> tuple[bytes, float]:
    """Return a token and its expiry as a Unix time."""
    challenge = await request_challenge(call, route, voter.name)
    try:
        message = login_message(ca_hash, voter.name, challenge)
    except ValueError as error:
        reason = f"this server sent an invalid login challenge ({error}); nothing was signed"
        raise call.failed(NotDone(reason)) from None
    signature = voter.key.sign(message)
    return await redeem_challenge(
        call, route, voter.name, challenge, signature, electorate=voter.electorate
    )


async def request_challenge(call: Call, route: Route, voter: str) -> bytes:
    """Return a login challenge from a node."""
    response = await look_up_code(call, route, voter, lookup=b"")
    return response.challenge


async def look_up_code(call: Call, route: Route, voter: str, lookup: bytes) -> GetChallengeResponse:
    """Return a challenge for the voter whose code has this lookup key, or else for `voter`."""
    return await call.run(
        route,
        lambda channel: AuthServiceStub(channel).GetChallenge,
        GetChallengeRequest(voter_name=voter, code_lookup=lookup, knows_electorates=True),
        mutates=False,
    )


async def redeem_challenge(  # noqa: PLR0913 - a login, and how it is sent
    call: Call,
    route: Route,
    voter: str,
    challenge: bytes,
    signature: bytes,
    *,
    electorate: bytes = b"",
) -> tuple[bytes, float]:
    """Exchange a signed challenge for a token and its expiry as a Unix time."""
    proof = AuthenticateRequest(
        voter_name=voter, signature=signature, challenge=challenge, electorate=electorate
    )
    response = await call.run(
        route, lambda channel: AuthServiceStub(channel).Authenticate, proof, mutates=False
    )
    return response.token, response.expire_time.seconds
