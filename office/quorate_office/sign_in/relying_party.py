"""Chooses the protocol for a provider."""

from quorate_office.sign_in.oauth import RelyingParty
from quorate_office.sign_in.settings import Kind, Provider

_NO_PORTAL = "https://portal.invalid/sign-in/callback"


def relying_party(provider: Provider, redirect: str) -> RelyingParty:
    """Return our side of a provider, which sends browsers back to `redirect`."""
    from quorate_office.sign_in import github, oidc  # noqa: PLC0415 - joserfc is slow to import

    if provider.kind == Kind.GITHUB:
        return github.GitHub(provider, redirect)
    return oidc.OpenIdConnect(provider, redirect)


def check_provider(provider: Provider, redirect: str = _NO_PORTAL) -> None:
    """Check all that needs no member: issuer, keys, clock and secret. Raises SignInError."""
    relying_party(provider, redirect).check()
