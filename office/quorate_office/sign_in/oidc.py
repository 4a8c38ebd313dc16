"""OpenID Connect: discovery, the token request, and the checks of an ID token.

Rule 1. A token counts only if one of the issuer's published keys has signed it with a public-key
        algorithm, for this client alone, with this flow's nonce, and within its time.
Rule 2. A signature that no known key verifies makes us fetch the keys again, a few times a minute.
Rule 3. If the token says when the password was entered, that must be during this flow.
Rule 4. Microsoft Entra's subject is its tenant and object id, and its `email` is never matched.
"""

import json
import time
from base64 import b64encode
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from secrets import token_urlsafe
from typing import Any, NamedTuple
from urllib.parse import quote

from joserfc import jwk, jws, jwt
from joserfc.errors import JoseError

from quorate_common.address import is_local_url
from quorate_office.sign_in import errors
from quorate_office.sign_in.cached import Cached
from quorate_office.sign_in.flow import FLOW_S, Flow
from quorate_office.sign_in.identity import Identity, claim_text
from quorate_office.sign_in.oauth import CHECK_EVERY_S, RelyingParty, bearer, refuses_client
from quorate_office.sign_in.settings import DISCOVERY_PATH, Provider, is_safe_url
from quorate_office.sign_in.transport import Answer, request

ALGORITHMS = (
    *("RS256", "RS384", "RS512"),
    *("PS256", "PS384", "PS512"),
    *("ES256", "ES384", "ES512"),
    *("EdDSA", "Ed25519"),
)
LEEWAY_S = 60
"""By this much, the provider's clock may differ from ours."""
KEYS_S = 600
"""A key that the provider withdraws is accepted for this long."""
REFETCHES_PER_MINUTE = 5
MAX_KEYS = 100
MAX_HEADER_BYTES = 16 << 10  # it may have a certificate chain
_BACKDATED_S = 300  # Entra's `iat` is five minutes early
_ROUNDING_S = 2
_SCOPES = ("openid", "email", "profile")
_PUBLIC_KEY_TYPES = {"RSA", "EC", "OKP"}
_PROTOCOL_CLAIMS = {
    *("iss", "aud", "azp", "exp", "iat", "nbf", "nonce", "auth_time", "at_hash", "c_hash"),
    *("s_hash", "jti", "sid", "acr", "amr", "typ", "ver", "rh", "uti", "aio", "session_state"),
}
"""These claims describe the token and not the person, so officers are not offered them."""
_MAX_CLAIM_NAMES = 30

Claims = dict[str, Any]


class _Metadata(NamedTuple):
    """The contents of a provider's discovery document. Only `userinfo_url` may be empty."""

    issuer: str
    authorization_url: str
    token_url: str
    keys_url: str
    userinfo_url: str
    scope: str
    takes_pkce: bool
    takes_claims: bool
    clock_ahead_s: float


class OpenIdConnect(RelyingParty):
    """Our side of an OpenID provider."""

    def __init__(self, provider: Provider, redirect: str) -> None:
        super().__init__(provider, redirect)
        self._metadata = Cached(self._discover)
        self._keys = Cached(self._fetch_keys)
        self._refetch_times = deque[float](maxlen=REFETCHES_PER_MINUTE)
        self._sends_secret_in_form = False  # the way that has worked last
        self._registry = jws.JWSRegistry(algorithms=ALGORITHMS, strict_check_header=False)
        self._registry.max_header_length = MAX_HEADER_BYTES
        self._registry.max_signature_length = 2048

    def authorization_url(self, flow: Flow) -> str:
        """Return where the browser signs in."""
        metadata = self._metadata.get(CHECK_EVERY_S)
        more = {"scope": metadata.scope, "nonce": flow.nonce}
        if metadata.takes_claims:  # some providers release these only when asked by name
            names = ("email", "email_verified", "name", self.provider.account_claim)
            more["claims"] = json.dumps({"id_token": dict.fromkeys(names)}, separators=(",", ":"))
        if self.provider.is_google:
            more["prompt"] = "select_account"
        elif self.provider.fresh_login:
            # `max_age` asks for `auth_time`. With 0, some providers refuse, loop or expire at once.
            more |= {"prompt": "login", "max_age": str(FLOW_S)}
        return self._authorization_request(metadata.authorization_url, flow, **more)

    def check(self) -> None:
        """Check the issuer, the keys, the clock and the secret."""
        ahead_s = self._metadata.get(0).clock_ahead_s
        self._keys.get(0)
        # A code that is made up tests the secret. No cache answers it, so its date is fresh.
        answer = self._redeem(Flow.begin("", ""), token_urlsafe(24))
        off_s = max(abs(ahead_s), abs(answer.clock_ahead_s))
        if off_s > LEEWAY_S:
            raise errors.clocks_differ(seconds=round(off_s))
        if refuses_client(answer):
            raise errors.wrong_secret()

    def _takes_pkce(self) -> bool:
        # Glewlwyd refuses PKCE while it is off. Entra takes it, but does not say so.
        return self.provider.is_entra or self._metadata.get(KEYS_S).takes_pkce

    def _identify(self, flow: Flow, query: Mapping[str, str]) -> Identity:
        self._check_issuer(query.get("iss", self._metadata.get(KEYS_S).issuer))  # RFC 9207
        answer = self._redeem(flow, query["code"])
        self._require_tokens(answer)
        claims = self._verify_signature(answer.fields.get("id_token"))
        self._check_claims(claims, flow)
        self._check_times(claims, flow)
        if self.provider.is_entra or {"tid", "oid"} <= claims.keys():
            return self._entra_identity(claims)
        claim = self.provider.account_claim
        is_complete = claim in claims and "email" in claims and self._is_verified(claims)
        if not is_complete:
            claims = _merge_claims(claims, self._fetch_userinfo(claims["sub"], bearer(answer)))
        is_verified = self._is_verified(claims)
        is_unverified_address = claim == "email" and not is_verified
        account = "" if is_unverified_address else claim_text(claims.get(claim))
        return self._identity(claims["sub"], account, claims)._replace(is_verified=is_verified)

    def _entra_identity(self, claims: Claims) -> Identity:
        for name in ("tid", "oid"):
            if not claim_text(claims.get(name)):
                raise errors.invalid_token(reason=name)
        usable = {name: value for name, value in claims.items() if name != "email"}
        account = claim_text(usable.get(self.provider.account_claim))
        identity = self._identity(f"{claims['tid']}/{claims['oid']}", account, claims)
        return identity._replace(claims=_claim_names(usable))

    def _identity(self, subject: str, account: str, claims: Claims) -> Identity:
        address = claim_text(claims.get("email"))
        return Identity(
            issuer=self.provider.base,
            subject=subject,
            accounts=(account,) if account else (),
            addresses=(address,) if address else (),
            name=claim_text(claims.get("name")),
            claims=_claim_names(claims),
        )

    def _is_verified(self, claims: Claims) -> bool:
        stated = claims.get("email_verified", self.provider.trusts_addresses)
        return stated is True or stated == "true" or self.provider.trusts_unverified

    # ------------------------------------------------------------------ requests

    def _discover(self) -> _Metadata:
        address = self.provider.base + DISCOVERY_PATH
        answer = request(address, self.provider.ca)
        document = answer.fields if answer.is_ok else {}
        issuer = claim_text(document.get("issuer"))
        if not issuer:
            raise errors.no_configuration(address=address)
        if "{tenantid}" in issuer:
            raise errors.no_tenant()
        if issuer.rstrip("/") != self.provider.base and self.provider.issuer != address:
            raise errors.issuer_differs(issuer=issuer, address=address)
        metadata = _Metadata(
            issuer=issuer,
            authorization_url=str(document.get("authorization_endpoint") or ""),
            token_url=str(document.get("token_endpoint") or ""),
            keys_url=str(document.get("jwks_uri") or ""),
            userinfo_url=str(document.get("userinfo_endpoint") or ""),
            scope=_choose_scope(document.get("scopes_supported")),
            takes_pkce="S256" in str(document.get("code_challenge_methods_supported")),
            takes_claims=document.get("claims_parameter_supported") is True,
            clock_ahead_s=answer.clock_ahead_s,
        )
        urls = [metadata.authorization_url, metadata.token_url, metadata.keys_url]
        if metadata.userinfo_url:
            urls.append(metadata.userinfo_url)
        if not all(is_safe_url(url, may_be_local=is_local_url(address)) for url in urls):
            raise errors.no_configuration(address=address)
        return metadata

    def _fetch_keys(self) -> list[jwk.Key]:
        url = self._metadata.get(KEYS_S).keys_url
        published = request(url, self.provider.ca).fields.get("keys")
        if not isinstance(published, list):
            published = []
        keys: list[jwk.Key] = []
        for entry in published[:MAX_KEYS]:
            with suppress(JoseError, ValueError, TypeError, LookupError):  # others may still serve
                if entry["kty"] in _PUBLIC_KEY_TYPES:
                    keys.append(jwk.import_key(entry))
        if not keys:
            raise errors.invalid_token(reason="no public key")
        return keys

    def _redeem(self, flow: Flow, code: str) -> Answer:
        """Redeem a code. A client may be set up to send its secret in a header, or in the form."""
        url = self._metadata.get(KEYS_S).token_url
        form = self._token_request(flow, code)
        in_form = self._sends_secret_in_form
        first = self._post_with_secret(url, form, in_form=in_form)
        if not _may_refuse_secret(first):
            return first
        second = self._post_with_secret(url, form, in_form=not in_form)
        if not _may_refuse_secret(second):
            self._sends_secret_in_form = not in_form
            return second
        # A provider that first minded something else than the client does not refuse the secret.
        is_about_client = refuses_client(first) or "client" in str(first.content).lower()
        return second if is_about_client else first

    def _post_with_secret(self, url: str, form: dict[str, str], *, in_form: bool) -> Answer:
        provider = self.provider
        if in_form:
            return request(url, provider.ca, form=form | {"client_secret": provider.client_secret})
        pair = f"{quote(provider.client_id, safe='')}:{quote(provider.client_secret, safe='')}"
        basic = f"Basic {b64encode(pair.encode()).decode()}"
        # Okta refuses a client id that is in both the header and the form.
        without_client = {name: value for name, value in form.items() if name != "client_id"}
        return request(url, provider.ca, form=without_client, authorization=basic)

    def _fetch_userinfo(self, subject: str, authorization: str) -> Claims:
        if not authorization:
            return {}
        url = self._metadata.get(KEYS_S).userinfo_url
        if not url:
            return {}
        answer = request(url, self.provider.ca, authorization=authorization)
        userinfo = answer.fields if answer.is_ok else {}
        if userinfo and userinfo.get("sub") != subject:
            raise errors.invalid_token(reason="userinfo")
        return userinfo

    # ------------------------------------------------------------------ the ID token

    def _verify_signature(self, token: object) -> Claims:
        """Return the claims of a token with a valid signature (rules 1 and 2)."""
        if not isinstance(token, str):
            raise errors.invalid_token(reason="id_token")
        try:
            header = jws.extract_compact(token.encode(), registry=self._registry).headers()
            algorithm = header["alg"]
            key_id = header.get("kid")
        except (JoseError, ValueError, TypeError, LookupError, RecursionError):
            raise errors.invalid_token(reason="id_token") from None
        if algorithm not in ALGORITHMS:
            raise errors.invalid_token(reason="alg")
        claims = self._decode(token, key_id, self._keys.get(KEYS_S))
        if claims is None and self._may_refetch():
            claims = self._decode(token, key_id, self._keys.get(0))
        if claims is None:
            claims = self._decode(token, key_id, self._keys.get(KEYS_S))  # another thread's fetch
        if claims is None:
            raise errors.invalid_token(reason="signature")
        return claims

    def _decode(self, token: str, key_id: object, keys: list[jwk.Key]) -> Claims | None:
        for key in keys:
            if key_id is None or key.kid in (None, key_id):
                with suppress(JoseError, ValueError, TypeError, RecursionError):
                    return jwt.decode(token, key, registry=self._registry).claims
        return None

    def _may_refetch(self) -> bool:
        now = time.monotonic()
        is_at_limit = len(self._refetch_times) == REFETCHES_PER_MINUTE
        if is_at_limit and now < self._refetch_times[0] + 60:
            return False
        self._refetch_times.append(now)
        return True

    def _check_issuer(self, stated: object) -> None:
        is_old_google = self.provider.is_google and stated == "accounts.google.com"
        if stated != self._metadata.get(KEYS_S).issuer and not is_old_google:
            raise errors.other_issuer()

    def _check_claims(self, claims: Claims, flow: Flow) -> None:
        self._check_issuer(claims.get("iss"))
        client = self.provider.client_id
        audience = claims.get("aud")
        audiences = audience if isinstance(audience, list) else [audience]
        # `azp` names the client that a token is for. Without it, we must be the only audience.
        is_for_us = claims["azp"] == client if "azp" in claims else audiences == [client]
        checks = {
            "aud": client in audiences,
            "azp": is_for_us,
            "nonce": claims.get("nonce") == flow.nonce,
            "sub": isinstance(claims.get("sub"), str) and claim_text(claims["sub"]),
            "exp": _is_time(claims.get("exp")),
            "iat": _is_time(claims.get("iat")),
            "nbf": _is_time(claims.get("nbf", 0)),
            "auth_time": _is_time(claims.get("auth_time", 0)),
        }
        for name, is_right in checks.items():
            if not is_right:
                raise errors.invalid_token(reason=name)

    def _check_times(self, claims: Claims, flow: Flow) -> None:
        now = time.time()
        issued = claims["iat"]
        early_s = max(issued, claims.get("nbf", 0)) - now
        late_s = max(now - claims["exp"], flow.started - _BACKDATED_S - issued)
        off_s = max(early_s, late_s)
        if off_s > LEEWAY_S:
            raise errors.out_of_time(seconds=round(off_s))
        # Rule 3. Two spans are compared, so that each is measured on one clock.
        login_age_s = issued - (claims.get("auth_time") or issued)  # Glewlwyd sends 0
        flow_age_s = now - flow.started
        needs_fresh_login = self.provider.fresh_login and not self.provider.is_google
        if needs_fresh_login and login_age_s > flow_age_s + _ROUNDING_S:
            raise errors.stale_login()


def _choose_scope(supported: object) -> str:
    """Return those of our scopes that a provider supports. If it does not say, ask for all."""
    if not isinstance(supported, list):
        return " ".join(_SCOPES)
    return " ".join(name for name in _SCOPES if name in supported or name == "openid")


def _may_refuse_secret(answer: Answer) -> bool:
    return refuses_client(answer) or answer.fields.get("error") == "invalid_request"


def _merge_claims(token: Claims, userinfo: Claims) -> Claims:
    """Return the token's claims, completed. `email_verified` stays with its own address."""
    merged = userinfo | token
    merged.pop("email_verified", None)
    for source in (token, userinfo):
        if "email_verified" in source and source.get("email") == merged.get("email"):
            merged["email_verified"] = source["email_verified"]
            break
    return merged


def _claim_names(claims: Claims) -> tuple[str, ...]:
    """Return the names of the claims that could identify a member."""
    candidates = claims.keys() - _PROTOCOL_CLAIMS
    names = [name for name in candidates if claim_text(name) and claim_text(claims[name])]
    return tuple(sorted(names)[:_MAX_CLAIM_NAMES])


def _is_time(value: object) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool) and abs(value) < 2**53
