"""Sign-in with GitHub, which has OAuth but no ID tokens. The subject is the account's number."""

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
        host = urlsplit(base).netloc
        is_hosted = base == GITHUB or host.endswith(".ghe.com")
        self._api = f"https://api.{host}" if is_hosted else f"{base}/api/v3"
        # This request shows that GitHub answers, and does not count against its rate limit.
        self._ping = Cached(lambda: request(f"{self._api}/rate_limit", provider.ca))

    def authorization_url(self, flow: Flow) -> str:
        """Return where the browser signs in. GitHub cannot be made to ask for the password."""
        self._ping.get(CHECK_EVERY_S)
        endpoint = f"{self.provider.base}/login/oauth/authorize"
        return self._authorization_request(
            endpoint, flow, scope="user:email", prompt="select_account", allow_signup="false"
        )

    def check(self) -> None:
        """Check the address and the secret, by redeeming a code that is made up."""
        if refuses_client(self._redeem(Flow.begin("", ""), token_urlsafe(15))):
            raise errors.wrong_secret()

    def _identify(self, flow: Flow, query: Mapping[str, str]) -> Identity:
        answer = self._redeem(flow, query["code"])
        self._require_tokens(answer)
        token = bearer(answer)
        user_answer = self._get("/user", token)
        user = user_answer.fields if user_answer.is_ok else {}
        number = user.get("id")
        if type(number) is not int or not claim_text(number):
            raise errors.invalid_token(reason=f"user, HTTP {user_answer.status}")
        emails_answer = self._get(f"/user/emails?per_page={MAX_ADDRESSES}", token)
        user_name = claim_text(user.get("login"))
        # A user name of digits must not pass for another account's number.
        is_usable = bool(user_name) and not user_name.isdecimal()
        return Identity(
            issuer=self.provider.base,
            subject=str(number),
            accounts=(user_name, str(number)) if is_usable else (str(number),),
            addresses=_verified_addresses(emails_answer.content),
            is_verified=True,
            name=claim_text(user.get("name")),
            hides_addresses=not emails_answer.is_ok,  # from a GitHub App that lacks the permission
        )

    def _get(self, path: str, token: str) -> Answer:
        """Ask the API, whose 403 may also mean "too many requests"."""
        answer = request(self._api + path, self.provider.ca, authorization=token)
        if not answer.is_ok and "rate limit" in str(answer.fields.get("message")).lower():
            raise errors.down(host=urlsplit(self._api).netloc, reason="rate limit")
        return answer

    def _redeem(self, flow: Flow, code: str) -> Answer:
        provider = self.provider
        form = self._token_request(flow, code) | {"client_secret": provider.client_secret}
        answer = request(f"{provider.base}/login/oauth/access_token", provider.ca, form=form)
        if answer.status == HTTPStatus.NOT_FOUND or not answer.fields:  # 404: an unknown client
            raise errors.not_github(address=provider.base)
        return answer


def _verified_addresses(entries: object) -> tuple[str, ...]:
    """Return the verified addresses in the answer of `/user/emails`."""
    if not isinstance(entries, list):
        return ()
    addresses = [
        claim_text(entry.get("email"))
        for entry in entries[:MAX_ADDRESSES]
        if isinstance(entry, dict) and entry.get("verified") is True
    ]
    return tuple(address for address in addresses if address)
