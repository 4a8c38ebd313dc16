"""The WebAuthn relying party: it issues challenges, and verifies passkeys' answers to them.

Passkeys are discoverable, so signing in needs no name, and always verify the user.

A challenge is its expiry and a nonce, with a MAC that also covers its purpose. Issuing one stores
nothing, so a flood of requests can neither fill memory nor evict an officer's challenge. Only those
that a passkey has answered are kept in the accounts, until they expire. Desks that share a store
derive the same MAC key, so one accepts the answer to another's challenge.
"""

import hmac
import secrets
import time
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from pathlib import Path

import webauthn
from webauthn import helpers
from webauthn.helpers import structs

from quorate_office import sharing
from quorate_office.accounts.address import host_of
from quorate_office.accounts.model import Accounts, Officer, Passkey, PasskeyUse
from quorate_web.desk.refusals import DeskError
from quorate_web.server.i18n import lazy

CHALLENGE_S = 600
_BROWSER_TIMEOUT_MS = 1000 * CHALLENGE_S // 2
MAX_CREDENTIAL_CHARS = 16 << 10
_EXPIRY_BYTES = 8
_NONCE_BYTES = 16
_REQUIRED = structs.UserVerificationRequirement.REQUIRED

REFUSED = lazy("The passkey's answer was not accepted. Please try again.")
UNKNOWN = lazy(
    "This passkey does not work here any more. Use another one, or ask another officer for a new "
    "link."
)


class RelyingParty:
    """Registers and verifies passkeys for one origin.

    `purpose` ties a challenge to one use. `credential` is the browser's answer, as JSON.
    """

    def __init__(self, origin: str, folder: Path, clock: Callable[[], float] = time.time) -> None:
        self.origin = origin
        self.host = host_of(origin)
        self._clock = clock
        self._folder = folder
        self._own_key = secrets.token_bytes()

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
            timeout=_BROWSER_TIMEOUT_MS,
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
            timeout=_BROWSER_TIMEOUT_MS,
            allow_credentials=_descriptors(allowed),
            user_verification=_REQUIRED,
        )
        return webauthn.options_to_json(options)

    def register(self, purpose: str, credential: str, accounts: Accounts) -> Passkey:
        """Return a new passkey, and close its challenge in the accounts. Raises DeskError."""
        with _refusing():
            answer = helpers.parse_registration_credential_json(credential[:MAX_CREDENTIAL_CHARS])
            challenge = self._open_challenge(purpose, answer.response.client_data_json, accounts)
            verified = webauthn.verify_registration_response(
                credential=answer,
                expected_challenge=challenge,
                expected_rp_id=self.host,
                expected_origin=self.origin,
                require_user_verification=True,
            )
        accounts.record_use(self._use(used_id="", sign_count=0, challenge=challenge))
        return Passkey(
            id=helpers.bytes_to_base64url(verified.credential_id),
            public_key=helpers.bytes_to_base64url(verified.credential_public_key),
            host=self.host,
            sign_count=verified.sign_count,
        )

    def authenticate(
        self, purpose: str, credential: str, accounts: Accounts
    ) -> tuple[Officer, PasskeyUse]:
        """Return the passkey's officer, and the use that the caller must record.

        Raises DeskError.
        """
        owned = accounts.owner_of(passkey_id(credential))
        if owned is None:
            raise DeskError(UNKNOWN)
        officer, passkey = owned
        with _refusing():
            answer = helpers.parse_authentication_credential_json(credential)
            if answer.response.user_handle not in {None, b"", officer.id.encode()}:
                raise ValueError("another user's handle")
            challenge = self._open_challenge(purpose, answer.response.client_data_json, accounts)
            verified = webauthn.verify_authentication_response(
                credential=answer,
                expected_challenge=challenge,
                expected_rp_id=self.host,
                expected_origin=self.origin,
                credential_public_key=helpers.base64url_to_bytes(passkey.public_key),
                credential_current_sign_count=passkey.sign_count,
                require_user_verification=True,
            )
        return officer, self._use(passkey.id, verified.new_sign_count, challenge)

    def _use(self, used_id: str, sign_count: int, challenge: bytes) -> PasskeyUse:
        return PasskeyUse(
            passkey_id=used_id,
            sign_count=sign_count,
            challenge=_nonce(challenge),
            expires_s=_expiry(challenge),
            at_s=self._clock(),
        )

    def _challenge(self, purpose: str) -> bytes:
        expiry = int(self._clock() + CHALLENGE_S).to_bytes(_EXPIRY_BYTES)
        return self._with_mac(expiry + secrets.token_bytes(_NONCE_BYTES), purpose)

    def _with_mac(self, head: bytes, purpose: str) -> bytes:
        """Return the challenge that begins with `head`, which is its expiry and its nonce."""
        is_shared = sharing.is_shared(self._folder)
        key = sharing.derive_secret(self._folder, "challenges") if is_shared else self._own_key
        return head + hmac.digest(key, head + purpose.encode(errors="replace"), "sha256")

    def _open_challenge(self, purpose: str, client_data: bytes, accounts: Accounts) -> bytes:
        """Return the challenge that an answer is for.

        Raises ValueError unless it is ours, for this purpose, unexpired and unanswered.
        """
        challenge = helpers.parse_client_data_json(client_data).challenge
        expected = self._with_mac(challenge[: _EXPIRY_BYTES + _NONCE_BYTES], purpose)
        is_open = self._clock() < _expiry(challenge) and _nonce(challenge) not in accounts.answered
        if not hmac.compare_digest(challenge, expected) or not is_open:
            raise ValueError("the challenge is not open")
        return challenge


def _expiry(challenge: bytes) -> int:
    return int.from_bytes(challenge[:_EXPIRY_BYTES])


def _nonce(challenge: bytes) -> str:
    return challenge[_EXPIRY_BYTES : _EXPIRY_BYTES + _NONCE_BYTES].hex()


def passkey_id(credential: str) -> str:
    """Return the id of the passkey that an unverified answer names, or ""."""
    try:
        with _refusing():
            answer = helpers.parse_authentication_credential_json(credential[:MAX_CREDENTIAL_CHARS])
    except DeskError:
        return ""
    return answer.id


@contextmanager
def _refusing() -> Generator[None]:
    """Turn any failure to verify into one refusal. Malformed input raises more than one type."""
    try:
        yield
    except Exception as error:
        raise DeskError(REFUSED) from error


def _descriptors(passkeys: Sequence[Passkey]) -> list[structs.PublicKeyCredentialDescriptor]:
    return [
        structs.PublicKeyCredentialDescriptor(id=helpers.base64url_to_bytes(passkey.id))
        for passkey in passkeys
    ]
