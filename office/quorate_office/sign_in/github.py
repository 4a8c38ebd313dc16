"""GitHub, which has OAuth but no ID tokens. The subject is the account's number."""

from collections.abc import Mapping
from http import HTTPStatus
from secrets import token_urlsafe
from urllib.parse import urlsplit

from quorate_office.sign_in import errors
from quorate_office.sign_in.cached import Cached
from quorate_office.sign_in.flow import Flow
from quorate_office.sign_in.identity import Identity, claim_text
from quorate_office.sign_in.oauth import CHECK_EVERY_S, RelyingParty, bearer, refuses_client
from quorate_office.sign_in.settings import GITHUB, Provider
from quorate_office.sign_in.transport import Answer, request

MAX_ADDRESSES = 100


class GitHub(RelyingParty):
    """Our side of GitHub, or of an Enterprise Server."""

    def __init__(self, provider: Provider, redirect: str) -> None:
        super().__init__(provider, redirect)
        base = provider.base
        host = urlsplit(provider.base).netloc
        is_hosted = base == GITHUB or host.endswith(".ghe.com")
        self._api = f"https://api.{host}" if is_hosted else f"{base}/api/v3"
        self._reached = Cached(lambda: request(f"{self._api}/rate_limit", provider.ca))  # is free

    def authorization_url(self, flow: Flow) -> str:
        """Return where the browser signs in. GitHub cannot be made to ask for the password."""
        self._reached.get(CHECK_EVERY_S)
        endpoint = f"{self.provider.base}/login/oauth/authorize"
        more = {"scope": "user:email", "prompt": "select_account", "allow_signup": "false"}
        return self._url(endpoint, flow, **more)

    def check(self) -> None:
        """Check the address and the secret."""
        if refuses_client(self._redeem(Flow.begin("", ""), token_urlsafe(15))):
            raise errors.wrong_secret()

    def _identify(self, flow: Flow, query: Mapping[str, str]) -> Identity:
        answer = self._redeem(flow, query["code"])
        self._require_tokens(answer)
        found = self._get("/user", token := bearer(answer))
        user = found.fields if found.is_ok else {}
        if type(number := user.get("id")) is not int or not claim_text(number):
            raise errors.invalid_token(reason=f"user, HTTP {found.status}")
        listed = self._get(f"/user/emails?per_page={MAX_ADDRESSES}", token)
        verified = [
            claim_text(each.get("email"))
            for each in (listed.content[:MAX_ADDRESSES] if isinstance(listed.content, list) else ())
            if isinstance(each, dict) and each.get("verified") is True
        ]
        name = claim_text(user.get("login"))  # one of digits must not pass for another's number
        return Identity(
            issuer=self.provider.base,
            subject=str(number),
            accounts=(name, str(number)) if name and not name.isdecimal() else (str(number),),
            addresses=tuple(filter(None, verified)),
            is_verified=True,
            name=claim_text(user.get("name")),
            hides_addresses=not listed.is_ok,  # from a GitHub App that lacks the permission
        )

    def _get(self, path: str, token: str) -> Answer:
        """Ask the API, whose 403 may also mean "too many requests"."""
        answer = request(self._api + path, self.provider.ca, authorization=token)
        if not answer.is_ok and "rate limit" in str(answer.fields.get("message")).lower():
            raise errors.down(host=urlsplit(self._api).netloc, reason="rate limit")
        return answer

    def _redeem(self, flow: Flow, code: str) -> Answer:
        provider = self.provider
        form = self._grant(flow, code) | {"client_secret": provider.client_secret}
        answer = request(f"{provider.base}/login/oauth/access_token", provider.ca, form=form)
        if answer.status == HTTPStatus.NOT_FOUND or not answer.fields:  # 404: an unknown client
            raise errors.not_github(address=provider.base)
        return answer
