"""The errors of a sign-in. Their messages quote nothing of a token, so they may be logged."""

import re
from enum import StrEnum, auto

from quorate_client import LocalError
from quorate_common.messages import Message

NO_CODE = "?"
"""Stands for an OAuth error code that is missing or malformed."""


class Cause(StrEnum):
    """The part of the sign-in that has failed."""

    DOWN = auto()
    TLS = auto()
    ISSUER = auto()
    SECRET = auto()
    REDIRECT = auto()
    CLOCK = auto()
    CLAIM = auto()
    TOKEN = auto()
    CODE = auto()
    DENIED = auto()
    STALE_LOGIN = auto()


class SignInError(LocalError):
    """A failure at the provider, or of its answer."""

    def __init__(self, cause: Cause, message: Message) -> None:
        super().__init__(message)
        self.cause = cause


def down(host: str, reason: str) -> SignInError:
    """Return the error for a server that fails, or does not answer."""
    text = f"{host} does not answer ({reason}); check the address, or try again later"
    return SignInError(Cause.DOWN, Message(text, code="sign-in-down", host=host, reason=reason))


def untrusted(host: str, reason: str) -> SignInError:
    """Return the error for a certificate that no known CA has signed."""
    text = (
        f"the certificate of {host} is not trusted ({reason}); for a private CA, enter its "
        "certificate"
    )
    return SignInError(Cause.TLS, Message(text, code="sign-in-tls", host=host, reason=reason))


def no_configuration(address: str) -> SignInError:
    """Return the error for an address without a usable discovery document."""
    text = f"there is no usable OpenID Connect configuration at {address}; check the issuer"
    return SignInError(Cause.ISSUER, Message(text, code="sign-in-issuer", address=address))


def issuer_differs(issuer: str, address: str) -> SignInError:
    """Return the error for a discovery document of another issuer."""
    text = (
        f"the provider calls itself {issuer}; enter that as the issuer; if that fails, enter the "
        f"whole address {address}"
    )
    return SignInError(
        Cause.ISSUER, Message(text, code="sign-in-issuer-differs", issuer=issuer, address=address)
    )


def other_issuer() -> SignInError:
    """Return the error for a token or a callback of another issuer."""
    text = "the provider's answer names another issuer; check the issuer here and at the provider"
    return SignInError(Cause.ISSUER, Message(text, code="sign-in-issuer-other"))


def no_tenant() -> SignInError:
    """Return the error for Entra's issuer for all tenants."""
    text = (
        "this issuer is for all tenants; put your directory (tenant) ID in place of “common” or "
        "“organizations”"
    )
    return SignInError(Cause.ISSUER, Message(text, code="sign-in-issuer-tenant"))


def not_github(address: str) -> SignInError:
    """Return the error for a token endpoint that is not GitHub's."""
    text = f"{address} does not answer as GitHub does; check it and the client ID"
    return SignInError(Cause.ISSUER, Message(text, code="sign-in-issuer-github", address=address))


def wrong_secret() -> SignInError:
    """Return the error for a refused client."""
    text = (
        "the provider refuses the client ID or the client secret; copy both again, and check "
        "that the secret has not expired"
    )
    return SignInError(Cause.SECRET, Message(text, code="sign-in-secret"))


def wrong_redirect(address: str) -> SignInError:
    """Return the error for a refused redirect address."""
    text = f"the provider refuses the redirect address; register exactly {address} there"
    return SignInError(Cause.REDIRECT, Message(text, code="sign-in-redirect", address=address))


def out_of_time(seconds: int) -> SignInError:
    """Return the error for a token outside its time."""
    text = (
        f"the token has expired or is not valid yet, by {seconds} seconds; ask your operator to "
        "check the clocks of this server and of the provider"
    )
    return SignInError(Cause.CLOCK, Message(text, code="sign-in-clock", seconds=seconds))


def clocks_differ(seconds: int) -> SignInError:
    """Return the error for a provider with another time."""
    text = (
        f"the clocks of this server and of the provider differ by {seconds} seconds; ask your "
        "operator to check both"
    )
    return SignInError(Cause.CLOCK, Message(text, code="sign-in-clock-differs", seconds=seconds))


def no_claim(claim: str, claims: str) -> SignInError:
    """Return the error for a missing claim."""
    text = (
        f"the provider sends no claim “{claim}”, but only these: {claims}; have it release that "
        "claim or a verified “email”, or choose another claim"
    )
    return SignInError(Cause.CLAIM, Message(text, code="sign-in-claim", claim=claim, claims=claims))


def unverified() -> SignInError:
    """Return the error for an address that is not verified."""
    text = (
        "the provider does not say that your address is verified (the claim email_verified); "
        "verify it there, or choose a claim for a column of accounts; if members cannot change "
        "their addresses there, let the desk trust them under “More settings”"
    )
    return SignInError(Cause.CLAIM, Message(text, code="sign-in-claim-unverified"))


def addresses_hidden() -> SignInError:
    """Return the error for GitHub's refusal to list an account's addresses."""
    text = (
        "GitHub refuses to show e-mail addresses, so only members with an account on the member "
        "list can sign in; register an OAuth app, or let your GitHub App read the account "
        "permission “Email addresses”"
    )
    return SignInError(Cause.CLAIM, Message(text, code="sign-in-addresses-hidden"))


def invalid_token(reason: str) -> SignInError:
    """Return the error for a token that fails a check."""
    text = f"the provider's token is not valid ({reason}); check the client's settings there"
    return SignInError(Cause.TOKEN, Message(text, code="sign-in-token", reason=reason))


def refused_code(reason: str) -> SignInError:
    """Return the error for a refused authorization code."""
    text = f"the provider refuses its own authorization code ({reason}); try again"
    return SignInError(Cause.CODE, Message(text, code="sign-in-code", reason=reason))


def denied(reason: str) -> SignInError:
    """Return the error for a sign-in that the member or the provider has ended."""
    text = (
        f"the provider has ended the sign-in ({reason}); check that this account may use the "
        "application"
    )
    return SignInError(Cause.DENIED, Message(text, code="sign-in-denied", reason=reason))


def stale_login() -> SignInError:
    """Return the error for a login from before the flow."""
    text = (
        "the provider has not asked for the password again; let it honour prompt=login, or choose "
        "not to ask again under “More settings”"
    )
    return SignInError(Cause.STALE_LOGIN, Message(text, code="sign-in-stale-login"))


def error_word(error: object) -> str:
    """Return an OAuth error code. Anything else becomes NO_CODE, so that it is never quoted."""
    if isinstance(error, str) and re.fullmatch("[a-z_]{1,40}", error):
        return error
    return NO_CODE
