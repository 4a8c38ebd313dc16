"""OAuth 2.0's code flow with PKCE, which OpenID Connect and GitHub share.

The browser signs in at the provider, and comes back with an authorization code. We, the *relying
party*, redeem that code for tokens at the provider's token endpoint.
"""

import re
from abc import ABC, abstractmethod
from collections.abc import Mapping
from http import HTTPStatus
from urllib.parse import quote, urlencode

from quorate_office.sign_in import errors
from quorate_office.sign_in.errors import NO_CODE, error_word
from quorate_office.sign_in.flow import Flow
from quorate_office.sign_in.identity import Identity
from quorate_office.sign_in.settings import Provider
from quorate_office.sign_in.transport import Answer

MAX_CODE_CHARS = 4096
CHECK_EVERY_S = 5.0
"""Members are sent to a provider only if it has answered this recently."""
_WRONG_CLIENT = {"invalid_client", "unauthorized_client", "incorrect_client_credentials"}
_DOWN = {"server_error", "temporarily_unavailable"}
_ACCESS_TOKEN = re.compile("[!-~]{1,16384}")
_MAX_DESCRIPTION_CHARS = 200


class RelyingParty(ABC):
    """Our side of one provider. Any thread may use it. Everything raises SignInError."""

    def __init__(self, provider: Provider, redirect: str) -> None:
        self.provider = provider
        self.redirect = redirect

    @abstractmethod
    def authorization_url(self, flow: Flow) -> str:
        """Return where the browser signs in."""

    @abstractmethod
    def check(self) -> None:
        """Check all that can be checked without a member."""

    def identify(self, flow: Flow, query: Mapping[str, str]) -> Identity:
        """Return the account that has signed in, from the query of the returning browser."""
        if "error" in query:
            reason = error_word(query["error"])
            self._raise_setup_error(reason)
            raise errors.denied(reason=reason)
        if not 0 < len(query.get("code", "")) <= MAX_CODE_CHARS:
            raise errors.refused_code(reason="missing")
        return self._identify(flow, query)

    @abstractmethod
    def _identify(self, flow: Flow, query: Mapping[str, str]) -> Identity:
        """Redeem the query's code, and return its account."""

    def _takes_pkce(self) -> bool:
        return True

    def _authorization_request(self, endpoint: str, flow: Flow, **more: str) -> str:
        """Return the URL that begins a sign-in. `more` has further parameters."""
        fields = {
            "client_id": self.provider.client_id,
            "redirect_uri": self.redirect,
            "response_type": "code",
            "state": flow.state,
        }
        if self._takes_pkce():
            fields |= {"code_challenge": flow.challenge, "code_challenge_method": "S256"}
        query = urlencode(fields | more, quote_via=quote)
        separator = "&" if "?" in endpoint else "?"
        return f"{endpoint}{separator}{query}"

    def _token_request(self, flow: Flow, code: str) -> dict[str, str]:
        """Return the form that redeems a code, without the client's secret."""
        form = {
            "grant_type": "authorization_code",
            "code": code,
            "redirect_uri": self.redirect,
            "client_id": self.provider.client_id,
        }
        if self._takes_pkce():
            form["code_verifier"] = flow.verifier
        return form

    def _require_tokens(self, answer: Answer) -> None:
        """Raise the error that the token endpoint has answered with, if any."""
        if answer.is_ok and "error" not in answer.fields:
            return
        if refuses_client(answer):
            raise errors.wrong_secret()
        reason = error_word(answer.fields.get("error"))
        self._raise_setup_error(reason)
        description = str(answer.fields.get("error_description")).lower()[:_MAX_DESCRIPTION_CHARS]
        if "redirect" in description:
            raise errors.wrong_redirect(address=self.redirect)
        raise errors.refused_code(reason=f"HTTP {answer.status}" if reason == NO_CODE else reason)

    def _raise_setup_error(self, reason: str) -> None:
        """Raise if an OAuth error lies with the settings or the provider, and not the member."""
        if reason in _WRONG_CLIENT:
            raise errors.wrong_secret()
        if "redirect" in reason:
            raise errors.wrong_redirect(address=self.redirect)
        if reason in _DOWN:
            raise errors.down(host=self.provider.base, reason=reason)


def refuses_client(answer: Answer) -> bool:
    """Return whether a token endpoint has refused the client's id or secret."""
    reason = error_word(answer.fields.get("error"))
    is_plain_401 = reason == NO_CODE and answer.status == HTTPStatus.UNAUTHORIZED
    return reason in _WRONG_CLIENT or is_plain_401


def bearer(answer: Answer) -> str:
    """Return the Authorization header for the access token in an answer, or ""."""
    token = answer.fields.get("access_token")
    return f"Bearer {token}" if isinstance(token, str) and _ACCESS_TOKEN.fullmatch(token) else ""
