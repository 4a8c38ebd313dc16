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
    *(f"{family}{bits}" for family in ("RS", "PS", "ES") for bits in (256, 384, 512)),
    *("EdDSA", "Ed25519"),
)
LEEWAY_S = 60
KEYS_S = 600
"""A key that the provider withdraws is accepted for this long."""
REFETCHES_PER_MINUTE = 5
MAX_KEYS = 100
MAX_HEADER_BYTES = 16 << 10  # it may have a certificate chain
_BACKDATED_S = 300  # Entra's `iat` is five minutes early
_ROUNDING_S = 2
_SCOPES = ("openid", "email", "profile")
_ENDPOINTS = ("authorization_endpoint", "token_endpoint", "jwks_uri", "userinfo_endpoint")
_PROTOCOL_CLAIMS = {
    *("iss", "aud", "azp", "exp", "iat", "nbf", "nonce", "auth_time", "at_hash", "c_hash"),
    *("s_hash", "jti", "sid", "acr", "amr", "typ", "ver", "rh", "uti", "aio", "session_state"),
}
_MAX_CLAIM_NAMES = 30

Claims = dict[str, Any]


class _Metadata(NamedTuple):
    issuer: str
    authorization: str
    token: str
    keys: str
    userinfo: str
    scope: str
    takes_pkce: bool
    takes_claims: bool
    clock_ahead_s: float


class OpenIdConnect(RelyingParty):
    """Our side of an OpenID provider."""

    def __init__(self, provider: Provider, redirect: str) -> None:
        super().__init__(provider, redirect)
        self._metadata, self._keys = Cached(self._discover), Cached(self._fetch_keys)
        self._refetched = deque[float](maxlen=REFETCHES_PER_MINUTE)
        self._posts_secret = False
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
        return self._url(metadata.authorization, flow, **more)

    def check(self) -> None:
        """Check the issuer, the keys, the clock and the secret."""
        ahead_s = self._metadata.get(0).clock_ahead_s
        self._keys.get(0)
        answer = self._redeem(Flow.begin("", ""), token_urlsafe(24))  # no cache answers this
        if (off_s := max(abs(ahead_s), abs(answer.clock_ahead_s))) > LEEWAY_S:
            raise errors.clocks_differ(seconds=round(off_s))
        if refuses_client(answer):
            raise errors.wrong_secret()

    def _takes_pkce(self) -> bool:
        """Glewlwyd refuses it while it is off. Entra takes it, but does not say so."""
        return self.provider.is_entra or self._metadata.get(KEYS_S).takes_pkce

    def _identify(self, flow: Flow, query: Mapping[str, str]) -> Identity:
        self._check_issuer(query.get("iss", self._metadata.get(KEYS_S).issuer))  # RFC 9207
        answer = self._redeem(flow, query["code"])
        self._require_tokens(answer)
        claims = self._verified(answer.fields.get("id_token"))
        self._check_claims(claims, flow)
        self._check_times(claims, flow)
        if self.provider.is_entra or {"tid", "oid"} <= claims.keys():
            return self._entra_identity(claims)
        claim = self.provider.account_claim
        if not {claim, "email"} <= claims.keys() or not self._is_verified(claims):
            claims = _merged(claims, self._userinfo(claims["sub"], bearer(answer)))
        is_verified = self._is_verified(claims)
        account = claim_text(claims.get(claim)) if is_verified or claim != "email" else ""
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
        return Identity(
            issuer=self.provider.base,
            subject=subject,
            accounts=tuple(filter(None, [account])),
            addresses=tuple(filter(None, [claim_text(claims.get("email"))])),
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
        found = answer.fields if answer.is_ok else {}
        if not (issuer := claim_text(found.get("issuer"))):
            raise errors.no_configuration(address=address)
        if "{tenantid}" in issuer:
            raise errors.no_tenant()
        if issuer.rstrip("/") != self.provider.base and self.provider.issuer != address:
            raise errors.issuer_differs(issuer=issuer, address=address)
        urls = [str(found.get(name) or "") for name in _ENDPOINTS]
        needed = urls if urls[-1] else urls[:-1]
        if not all(is_safe_url(each, may_be_local=is_local_url(address)) for each in needed):
            raise errors.no_configuration(address=address)
        offered = each if isinstance(each := found.get("scopes_supported"), list) else _SCOPES
        scope = " ".join(name for name in _SCOPES if name in offered or name == "openid")
        authorization, token, keys, userinfo = urls
        return _Metadata(
            *(issuer, authorization, token, keys, userinfo, scope),
            takes_pkce="S256" in str(found.get("code_challenge_methods_supported")),
            takes_claims=found.get("claims_parameter_supported") is True,
            clock_ahead_s=answer.clock_ahead_s,
        )

    def _fetch_keys(self) -> list[jwk.Key]:
        address = self._metadata.get(KEYS_S).keys
        keys = list[jwk.Key]()
        listed = request(address, self.provider.ca).fields.get("keys")
        for each in listed[:MAX_KEYS] if isinstance(listed, list) else ():
            with suppress(JoseError, ValueError, TypeError, LookupError):  # others may still serve
                if each["kty"] in {"RSA", "EC", "OKP"}:
                    keys.append(jwk.import_key(each))
        if not keys:
            raise errors.invalid_token(reason="no public key")
        return keys

    def _redeem(self, flow: Flow, code: str) -> Answer:
        """Send the secret in a header, or else in the form: a client may be set up for either."""
        provider = self.provider
        url = self._metadata.get(KEYS_S).token
        pair = f"{quote(provider.client_id, safe='')}:{quote(provider.client_secret, safe='')}"
        form = self._grant(flow, code)
        basic = f"Basic {b64encode(pair.encode()).decode()}"

        def send(*, posts: bool) -> Answer:
            if posts:
                return request(
                    url, provider.ca, form=form | {"client_secret": provider.client_secret}
                )
            rest = {name: it for name, it in form.items() if name != "client_id"}  # Okta refuses it
            return request(url, provider.ca, form=rest, authorization=basic)

        def is_refused(answer: Answer) -> bool:
            return refuses_client(answer) or answer.fields.get("error") == "invalid_request"

        posts = self._posts_secret
        if is_refused(answer := send(posts=posts)):
            other = send(posts=not posts)
            self._posts_secret = posts if is_refused(other) else not posts
            # A provider that minds something else than the client does not refuse the secret.
            is_about_client = refuses_client(answer) or "client" in str(answer.content).lower()
            answer = other if is_about_client or not is_refused(other) else answer
        return answer

    def _userinfo(self, subject: str, authorization: str) -> Claims:
        if not (authorization and (url := self._metadata.get(KEYS_S).userinfo)):
            return {}
        answer = request(url, self.provider.ca, authorization=authorization)
        found = answer.fields if answer.is_ok else {}
        if found and found.get("sub") != subject:
            raise errors.invalid_token(reason="userinfo")
        return found

    # ------------------------------------------------------------------ the ID token

    def _verified(self, token: object) -> Claims:
        """Return the claims of a token with a valid signature."""
        try:
            if not isinstance(token, str):
                raise TypeError  # noqa: TRY301
            header = jws.extract_compact(token.encode(), registry=self._registry).headers()
            algorithm, key_id = header["alg"], header.get("kid")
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
        if len(self._refetched) == REFETCHES_PER_MINUTE and now < self._refetched[0] + 60:
            return False
        self._refetched.append(now)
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
        checks = {
            "aud": client in audiences,
            "azp": claims.get("azp", audiences == [client] and client) == client,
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
        if (off_s := max(early_s, late_s)) > LEEWAY_S:
            raise errors.out_of_time(seconds=round(off_s))
        login_age_s = issued - (claims.get("auth_time") or issued)  # Glewlwyd sends 0
        is_asked = self.provider.fresh_login and not self.provider.is_google
        if is_asked and login_age_s > now - flow.started + _ROUNDING_S:
            raise errors.stale_login()


def _merged(token: Claims, userinfo: Claims) -> Claims:
    """Return the token's claims, completed. `email_verified` stays with its own address."""
    merged = userinfo | token
    sources = [each for each in (token, userinfo) if each.get("email") == merged.get("email")]
    merged.pop("email_verified", None)
    for each in reversed(sources):
        if "email_verified" in each:
            merged["email_verified"] = each["email_verified"]
    return merged


def _claim_names(claims: Claims) -> tuple[str, ...]:
    names = (
        it for it in claims.keys() - _PROTOCOL_CLAIMS if claim_text(it) and claim_text(claims[it])
    )
    return tuple(sorted(names)[:_MAX_CLAIM_NAMES])


def _is_time(value: object) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool) and abs(value) < 2**53
