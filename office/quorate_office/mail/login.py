"""The mail account's credentials and TLS settings, which SMTP and IMAP share."""

import ssl
from base64 import b64encode
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from quorate_client.errors import LocalError, local_error
from quorate_office.network.tls import system_context


class TokenUnavailableError(LocalError):
    """The issuer of tokens does not answer. A later attempt may succeed."""


@dataclass(frozen=True, slots=True)
class Login:
    """A user with a password, or with a function that returns a valid XOAUTH2 token.

    If that function caches its token, `renew` replaces one that a server has refused. `_used` has
    every secret that was sent, so that `redact` can take it out of replies.
    """

    user: str = ""
    password: str = field(default="", repr=False)
    token: Callable[[], str] | None = None
    _used: set[str] = field(default_factory=set[str], repr=False)
    renew: Callable[[str], str] | None = None

    def sasl(self, offered: Sequence[str], *, is_retry: bool = False) -> tuple[str, list[bytes]]:
        """Choose a SASL mechanism, and return it with its responses. Raises LocalError.

        `offered` has the server's mechanisms. With `is_retry`, it has refused the last token.
        """
        if self.token is not None:
            secret = self.token()
            if is_retry and self.renew is not None and secret in self._used:
                secret = self.renew(secret)
            mechanism = "XOAUTH2"
            responses = [f"user={self.user}\1auth=Bearer {secret}\1\1"]
        elif "PLAIN" not in offered and "LOGIN" in offered:
            secret = self._require_password()
            mechanism = "LOGIN"
            responses = [self.user, secret]
        else:
            secret = self._require_password()
            mechanism = "PLAIN"
            responses = [f"\0{self.user}\0{secret}"]
        self._used.add(secret)
        self._used.add(b64encode(responses[-1].encode()).decode())  # as the server gets it
        return mechanism, [response.encode() for response in responses]

    def _require_password(self) -> str:
        if not self.password:
            raise local_error(
                f"no password is stored for {self.user}; set it with `quorate organisation set "
                "--ask-password`",
                code="mail-no-password",
                user=self.user,
            )
        return self.password

    def redact(self, text: str) -> str:
        """Return a server's text without the secrets that were sent to it."""
        secrets = {*self._used, self.password} - {""}
        for secret in sorted(secrets, key=len, reverse=True):  # one may contain another
            text = text.replace(secret, "...")
        return text


def tls_context(ca: str) -> ssl.SSLContext:
    """Return a context that verifies by a CA's file, or by the system's CAs. Raises LocalError."""
    try:
        return ssl.create_default_context(cafile=ca) if ca else system_context()
    except OSError as error:
        raise LocalError(f"{ca}: not a readable CA certificate: {error.strerror}") from None
