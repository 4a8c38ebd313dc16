"""A sign-in that is under way, and the portal's addresses for it.

The browser keeps the flow in an encrypted cookie, so any desk can finish what another has begun.
"""

import json
import re
import time
from base64 import urlsafe_b64decode, urlsafe_b64encode
from contextlib import suppress
from hashlib import sha256
from secrets import token_urlsafe
from typing import NamedTuple, Self
from urllib.parse import quote

from cryptography.fernet import Fernet, InvalidToken

PAGE_PATH = "/sign-in"
START_PATH = "/sign-in/start"
CALLBACK_PATH = "/sign-in/callback"
FLOW_S = 900
"""How long a member has to sign in at the provider."""
MAX_TARGET_BYTES = 256
ID_CHARS = 22
"""The length of a flow's id: 16 random bytes in base64."""
ALL = "*"
"""The target of a sign-in that leads to the member's list of elections."""
MAX_BALLOTS = 20
"""A sign-in opens this many elections and meetings. Their logins fit into one cookie."""


def redirect_address(portal: str) -> str:
    """Return the address to register with the provider."""
    return f"{portal.rstrip('/')}{CALLBACK_PATH}"


def public_link(portal: str, name: str) -> str:
    """Return the link to an election or a meeting that is the same for all members."""
    return f"{portal.rstrip('/')}{PAGE_PATH}?to={quote(name, safe='')}"


class Flow(NamedTuple):
    """One browser's way to the provider and back.

    Attributes:
        id: ties the provider's answer to this browser's cookie.
        nonce: ties the ID token to this flow.
        verifier: PKCE's secret, without which the authorization code is useless.
        started: the Unix time.
        target: the election or meeting. It is empty in an officer's test.
        language: the language of the member's pages.
    """

    id: str
    nonce: str
    verifier: str
    started: float
    target: str
    language: str

    @classmethod
    def begin(cls, target: str, language: str) -> Self:
        """Return a new flow to the election or meeting `target`."""
        return cls(
            id=token_urlsafe(16),
            nonce=token_urlsafe(24),
            verifier=token_urlsafe(48),
            started=time.time(),
            target=target,
            language=language,
        )

    @classmethod
    def open(cls, key: str, sealed: str, state: str) -> Self | None:
        """Return the flow in a cookie, if it is authentic, is that of `state`, and is not over."""
        padding = "=" * (-len(sealed) % 4)
        with suppress(InvalidToken, ValueError, TypeError):
            fields = json.loads(Fernet(key).decrypt(sealed + padding))
            flow = cls(*fields)
            if flow.state == state and time.time() < flow.started + FLOW_S:
                return flow
        return None

    def seal(self, key: str) -> str:
        """Return the cookie's value."""
        fields = json.dumps(self, ensure_ascii=False).encode()
        return Fernet(key).encrypt(fields).decode().rstrip("=")

    @property
    def state(self) -> str:
        """OAuth's `state`. It names the target, so that a flow without its cookie can restart."""
        return self.id + _base64(self.target.encode())

    @property
    def challenge(self) -> str:
        """PKCE's S256 challenge."""
        return _base64(sha256(self.verifier.encode()).digest())


def is_flow_id(text: str) -> bool:
    """Return whether a text has the form of a flow's id."""
    return bool(re.fullmatch(f"[A-Za-z0-9_-]{{{ID_CHARS}}}", text))


def parse_target(text: str) -> str:
    """Return a text if it can be an election's or a meeting's name, and otherwise ""."""
    for character in text:
        is_control = character < " "
        is_surrogate = "\ud800" <= character <= "\udfff"  # UTF-8 cannot encode it
        if is_control or is_surrogate:
            return ""
    return text if len(text.encode()) <= MAX_TARGET_BYTES else ""


def target_of(state: str) -> str:
    """Return the target that a `state` names, unverified."""
    with suppress(ValueError):
        return parse_target(urlsafe_b64decode(f"{state[ID_CHARS:]}==").decode())
    return ""


def _base64(data: bytes) -> str:
    return urlsafe_b64encode(data).rstrip(b"=").decode()
