"""The WebAuthn relying party: challenges, and the two ceremonies, by the `webauthn` library.

Passkeys are discoverable, so signing in needs no name, and always verify the user.

A challenge is its expiry and a nonce, with a MAC that also covers its purpose. Issuing one stores
nothing, so a flood of requests can neither fill memory nor evict an officer's challenge. Only those
that a passkey has answered are remembered, until they expire.
"""

import hmac
import secrets
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime

import webauthn
from webauthn import helpers
from webauthn.helpers import structs

from quorate_office.accounts.address import host_of
from quorate_office.accounts.model import Accounts, Officer, Passkey
from quorate_web.desk.refusals import DeskError
from quorate_web.server.i18n import lazy

CHALLENGE_S = 600
MAX_CREDENTIAL_CHARS = 16 << 10
_EXPIRY_BYTES, _NONCE_BYTES = 8, 16
_REQUIRED = structs.UserVerificationRequirement.REQUIRED

REFUSED = lazy("The passkey's answer was not accepted. Please try again.")
UNKNOWN = lazy(
    "This passkey does not work here any more. Use another one, or ask another officer for a new "
    "link."
)


class RelyingParty:
    """Registers and verifies passkeys for one origin.

    `purpose` ties a challenge to one use. `credential` is the browser's answer, as JSON. Verify
    only inside `AccountStore.changing`, whose lock also guards the answered challenges.
    """

    def __init__(self, origin: str, clock: Callable[[], float] = time.time) -> None:
        self.origin = origin
        self.host = host_of(origin)
        self._clock = clock
        self._key = secrets.token_bytes()
        self._answered = set[bytes]()

    def creation_options(
        self, purpose: str, officer: Officer, organisation: str, known: Sequence[Passkey] = ()
    ) -> str:
        """Return the JSON for `navigator.credentials.create`. No `known` passkey is overwritten."""
        options = webauthn.generate_registration_options(
            rp_id=self.host,
            rp_name=organisation,
            user_id=officer.id.encode(),
            user_name=officer.name,
            challenge=self._challenge(purpose),
            timeout=1000 * CHALLENGE_S // 2,
            authenticator_selection=structs.AuthenticatorSelectionCriteria(
                resident_key=structs.ResidentKeyRequirement.REQUIRED, user_verification=_REQUIRED
            ),
            exclude_credentials=_descriptors(known),
        )
        return webauthn.options_to_json(options)

    def request_options(self, purpose: str, allowed: Sequence[Passkey] = ()) -> str:
        """Return the JSON for `navigator.credentials.get`."""
        options = webauthn.generate_authentication_options(
            rp_id=self.host,
            challenge=self._challenge(purpose),
            timeout=1000 * CHALLENGE_S // 2,
            allow_credentials=_descriptors(allowed),
            user_verification=_REQUIRED,
        )
        return webauthn.options_to_json(options)

    def register(self, purpose: str, credential: str) -> Passkey:
        """Return a new passkey. Raises DeskError."""
        with _refusing():
            answer = helpers.parse_registration_credential_json(credential[:MAX_CREDENTIAL_CHARS])
            with self._answering(purpose, answer.response.client_data_json) as challenge:
                verified = webauthn.verify_registration_response(
                    credential=answer,
                    expected_challenge=challenge,
                    expected_rp_id=self.host,
                    expected_origin=self.origin,
                    require_user_verification=True,
                )
        return Passkey(
            id=helpers.bytes_to_base64url(verified.credential_id),
            public_key=helpers.bytes_to_base64url(verified.credential_public_key),
            host=self.host,
            sign_count=verified.sign_count,
        )

    def authenticate(
        self, purpose: str, credential: str, accounts: Accounts
    ) -> tuple[Officer, Passkey]:
        """Return who has answered with which passkey, and note its use. Raises DeskError."""
        found = accounts.owner_of(passkey_id(credential))
        if found is None:
            raise DeskError(UNKNOWN)
        officer, passkey = found
        with _refusing():
            answer = helpers.parse_authentication_credential_json(credential)
            if answer.response.user_handle not in {None, b"", officer.id.encode()}:
                raise ValueError("another user's handle")
            with self._answering(purpose, answer.response.client_data_json) as challenge:
                verified = webauthn.verify_authentication_response(
                    credential=answer,
                    expected_challenge=challenge,
                    expected_rp_id=self.host,
                    expected_origin=self.origin,
                    credential_public_key=helpers.base64url_to_bytes(passkey.public_key),
                    credential_current_sign_count=passkey.sign_count,
                    require_user_verification=True,
                )
        passkey.sign_count = verified.new_sign_count
        passkey.used = datetime.fromtimestamp(int(self._clock()), UTC)
        return found

    def _challenge(self, purpose: str) -> bytes:
        expiry = int(self._clock() + CHALLENGE_S).to_bytes(_EXPIRY_BYTES)
        return self._with_mac(expiry + secrets.token_bytes(_NONCE_BYTES), purpose)

    def _with_mac(self, head: bytes, purpose: str) -> bytes:
        return head + hmac.digest(self._key, head + purpose.encode(errors="replace"), "sha256")

    def _is_fresh(self, challenge: bytes) -> bool:
        return self._clock() < int.from_bytes(challenge[:_EXPIRY_BYTES])

    @contextmanager
    def _answering(self, purpose: str, client_data: bytes) -> Generator[bytes]:
        """Yield the challenge of an answer if it is open, and close it unless the block raises."""
        challenge = helpers.parse_client_data_json(client_data).challenge
        expected = self._with_mac(challenge[: _EXPIRY_BYTES + _NONCE_BYTES], purpose)
        is_ours = hmac.compare_digest(challenge, expected)
        if not is_ours or not self._is_fresh(challenge) or challenge in self._answered:
            raise ValueError("the challenge is not open")
        yield challenge
        self._answered = {challenge, *filter(self._is_fresh, self._answered)}


def passkey_id(credential: str) -> str:
    """Return the id of the passkey that an unverified answer names, or ""."""
    try:
        with _refusing():
            return helpers.parse_authentication_credential_json(
                credential[:MAX_CREDENTIAL_CHARS]
            ).id
    except DeskError:
        return ""


@contextmanager
def _refusing() -> Generator[None]:
    """Turn any failure to verify into one refusal. Malformed input raises more than one type."""
    try:
        yield
    except Exception as error:
        raise DeskError(REFUSED) from error


def _descriptors(passkeys: Sequence[Passkey]) -> list[structs.PublicKeyCredentialDescriptor]:
    ids = (helpers.base64url_to_bytes(each.id) for each in passkeys)
    return [structs.PublicKeyCredentialDescriptor(id=each) for each in ids]
