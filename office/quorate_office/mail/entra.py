"""Gets tokens from Microsoft Entra with `msal`: by device code (RFC 8628), and by refresh token.

Rule 1. Requests go only to the authority's host, with verified TLS and a timeout.
Rule 2. An error has Microsoft's error code, and nothing else of its answer, so never a token.
"""

import json
import re
import time
from collections.abc import Generator, Mapping
from contextlib import contextmanager
from http import HTTPStatus
from threading import Event
from typing import Any, NamedTuple
from urllib.parse import urlencode, urlsplit

from quorate_client.errors import LocalError
from quorate_common.messages import Message
from quorate_office.mail.login import TokenUnavailableError, tls_context
from quorate_office.mail.refusals import SECURITY_DEFAULTS
from quorate_office.mail.replies import clean_reply
from quorate_office.network import http_client
from quorate_office.organisation.mail_account import parse_email
from quorate_office.organisation.microsoft_account import Application, Cloud, Tokens

TIMEOUT_S = 15
"""How long Microsoft's server may be silent."""
DEADLINE_S = 60
MAX_ANSWER_BYTES = 256 << 10
MAX_FAILED_POLLS = 5
"""A sign-in ends after this many failed polls in a row."""
_USABLE_LIFETIME = 0.8
"""The share of its life in which an access token is used. The rest is for its last connection."""
_PERMISSIONS = ("SMTP.Send", "IMAP.AccessAsUser.All")
_NATIONAL_RESOURCES = {
    "login.microsoftonline.us": "outlook.office365.us",
    "login.partner.microsoftonline.cn": "partner.outlook.cn",
    "login.chinacloudapi.cn": "partner.outlook.cn",
}
"""The mail service of each national cloud, by the host of its authority."""
_ANSWER_STATUSES = {HTTPStatus.OK, HTTPStatus.BAD_REQUEST, HTTPStatus.UNAUTHORIZED}
"""The statuses of OAuth's own answers, including its refusals."""
_PENDING = {"authorization_pending", "slow_down"}
_REFUSALS = {
    Message(
        "Microsoft does not know this tenant; copy the “Directory (tenant) ID” again",
        code="microsoft-no-tenant",
    ): "90002 900023 50059 invalid_tenant",
    Message(
        "the application may not sign in with a code yet; under its “Authentication”, turn on "
        "“Allow public client flows”",
        code="microsoft-not-public",
    ): "7000218 70002 invalid_client",
    Message(
        "Microsoft finds no active application with this ID in this tenant; copy both IDs again "
        "from the application's overview",
        code="microsoft-no-application",
    ): "700016 700038 7000112 unauthorized_client",
    Message(
        "the application may not use the mailbox yet; under its “API permissions”, your "
        "administrator must add those of step 3, and choose “Grant admin consent”",
        code="microsoft-no-consent",
    ): "65001 650057 90008 90094 90095 consent_required invalid_scope",
    Message(
        "your organisation's security settings forbid this sign-in; ask your administrator to "
        "allow “device code flow” for this account, or use another provider",
        code="microsoft-blocked",
    ): "53000 53001 53003 530032 530036",
    SECURITY_DEFAULTS: "530035",
    Message(
        "this account may not use the application; sign in with an account of your organisation, "
        "or ask your administrator to assign it to the application",
        code="microsoft-wrong-user",
    ): "50020 50105 90072",
    Message(
        "the sign-in was declined at Microsoft; get a new code, and accept what Microsoft asks",
        code="microsoft-declined",
    ): "65004 authorization_declined access_denied",
    Message(
        "the code has expired; get a new one, and enter it at once", code="microsoft-code-expired"
    ): "70019 70020 expired_token code_expired bad_verification_code",
}
"""Our explanations, each with the AADSTS numbers and the OAuth errors that lead to it."""

Answer = Mapping[str, Any]


class RefusedError(LocalError):
    """Microsoft has refused a request. `error` is its code, such as AADSTS700082."""

    def __init__(self, answer: Answer) -> None:
        details = f"{answer.get('error_codes')} {answer.get('error_description')}"
        number_match = re.search(r"(?:^\[|AADSTS)(\d{1,9})", details)
        number = number_match[1] if number_match else ""
        is_plain_word = re.fullmatch(r"[a-z_]{1,40}", answer["error"])  # rule 2
        oauth_error = answer["error"] if is_plain_word else "?"
        self.error = f"AADSTS{number}" if number else oauth_error
        problem = (
            "Microsoft has refused the sign-in; try again, or give your administrator this error "
            f"code: {self.error}"
        )
        unexplained = Message(problem, code="microsoft-refused", error=self.error)
        # The number is more precise than the OAuth error.
        super().__init__(_explain(number) or _explain(oauth_error) or unexplained)


def _explain(error_code: str) -> Message | None:
    for explanation, error_codes in _REFUSALS.items():
        if error_code in error_codes.split():
            return explanation
    return None


class DeviceCode(NamedTuple):
    """The code that the user enters at `address`, until the Unix time `expires_at`."""

    code: str
    address: str
    expires_at: float


class Entra:
    """One application at one authority. Raises RefusedError and TokenUnavailableError."""

    def __init__(self, cloud: Cloud, application: Application) -> None:
        import msal  # type: ignore[import-untyped] # noqa: PLC0415 - slow to import

        self._https = _Https(cloud)
        resource = _NATIONAL_RESOURCES.get(self._https.host, "outlook.office.com")
        self._scopes = [f"https://{resource}/{name}" for name in _PERMISSIONS]
        self._flow = dict[str, Any]()
        with self._https.errors():
            self._msal = msal.PublicClientApplication(
                application.id,
                authority=f"{cloud.authority}/{application.tenant}",
                http_client=self._https,
                instance_discovery=False,  # it would ask the worldwide cloud
            )

    def request_code(self) -> DeviceCode:
        """Begin a sign-in."""
        with self._https.errors():
            flow = dict(_require_granted(self._msal.initiate_device_flow(self._scopes)))
            self._flow = flow
            if urlsplit(flow["verification_uri"]).scheme != "https":
                raise unreachable(self._https.host, "the address for the code is not HTTPS")
            return DeviceCode(str(flow["user_code"]), flow["verification_uri"], flow["expires_at"])

    def wait_for_user(self, stop: Event) -> tuple[str, Tokens] | None:
        """Return the user's address and tokens once they enter the code; None if `stop` is set."""
        failures = 0
        while not stop.wait(max(self._flow["interval"], 1)):
            try:
                if signed_in := self._poll():
                    return signed_in
                failures = 0
            except TokenUnavailableError:
                failures += 1
                if failures >= MAX_FAILED_POLLS:
                    raise
        return None

    def renew(self, tokens: Tokens) -> Tokens:
        """Return new tokens. Microsoft goes on accepting the old ones."""
        with self._https.errors():
            answer = self._msal.acquire_token_by_refresh_token(tokens.refresh, self._scopes)
            # The old refresh token stays in use unless the answer has a new one.
            return _parse_tokens({"refresh_token": tokens.refresh, **_require_granted(answer)})

    def _poll(self) -> tuple[str, Tokens] | None:
        with self._https.errors():
            answer = self._msal.acquire_token_by_device_flow(self._flow, exit_condition=_poll_once)
            if answer.get("error") in _PENDING:
                if time.time() < self._flow["expires_at"]:
                    return None
                answer = {"error": "expired_token"}
            if "refresh_token" not in _require_granted(answer):  # offline_access was not granted
                raise RefusedError({"error": "consent_required"})
            address = parse_email(answer["id_token_claims"]["preferred_username"])
            return address, _parse_tokens(answer)


def unreachable(host: str, cause: str | OSError) -> TokenUnavailableError:
    """Return the error for one of Microsoft's servers that gives no usable answer."""
    details = getattr(cause, "verify_message", "") or getattr(cause, "strerror", "") or str(cause)
    reason = clean_reply(details)
    problem = (
        f"Microsoft cannot be reached at {host} ({reason}); check the internet connection, and "
        "try again"
    )
    return TokenUnavailableError(
        Message(problem, code="microsoft-unreachable", host=host, reason=reason)
    )


def _poll_once(_: Answer) -> bool:
    """Make msal return after one request. Its own polling loop would not notice `stop`."""
    return True


def _require_granted(answer: Answer) -> Answer:
    if "error" in answer:
        raise RefusedError(answer)
    return answer


def _parse_tokens(answer: Answer) -> Tokens:
    now = time.time()
    usable_s = _USABLE_LIFETIME * float(answer["expires_in"])
    return Tokens(str(answer["refresh_token"]), str(answer["access_token"]), now, now + usable_s)


class _Response(NamedTuple):
    status_code: int
    text: str


class _Https:
    """The HTTP client that msal calls. Its own would not use the system's CAs."""

    def __init__(self, cloud: Cloud) -> None:
        authority = urlsplit(cloud.authority)
        self.host = authority.hostname or ""
        self._port = authority.port or 443
        self._context = tls_context(cloud.ca)

    def get(self, url: str, **_: object) -> _Response:
        with self.errors():  # msal would drop the reason of a failure
            response = self._request(url, None, {})
            _require_granted(json.loads(response.text))
        return response

    def post(
        self, url: str, data: Mapping[str, str | None], headers: Mapping[str, str], **_: object
    ) -> _Response:
        form = urlencode({name: value for name, value in data.items() if value is not None})
        content_type = {"Content-Type": "application/x-www-form-urlencoded"}
        return self._request(url, form.encode(), {**headers, **content_type})

    def _request(self, url: str, body: bytes | None, headers: Mapping[str, str]) -> _Response:
        parts = urlsplit(url)
        server = (parts.scheme, parts.hostname, parts.port or 443)
        if server != ("https", self.host, self._port):  # rule 1
            raise unreachable(self.host, f"it refers to another server, {parts.netloc}")
        with http_client.connect(
            url, deadline_s=DEADLINE_S, timeout_s=TIMEOUT_S, tls=lambda: self._context
        ) as connection:
            response = connection.request(
                url, max_bytes=MAX_ANSWER_BYTES, headers=headers, body=body
            )
        status = response.status
        text = response.body.decode()
        if status not in _ANSWER_STATUSES:
            raise unreachable(self.host, f"HTTP status {status}")
        answer = json.loads(text)  # msal would log a text that is not JSON
        if answer.get("error") == "temporarily_unavailable":
            raise unreachable(self.host, "temporarily unavailable")
        return _Response(status, text)

    @contextmanager
    def errors(self) -> Generator[None]:
        """Report a failed request, or an answer that is not Microsoft's."""
        try:
            yield
        except OSError as error:
            raise unreachable(self.host, error) from None
        except (http_client.ProtocolError, ValueError, KeyError, TypeError, AttributeError):
            raise unreachable(self.host, "unexpected answer") from None
