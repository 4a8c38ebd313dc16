"""Answers of sign-in providers, Microsoft and the trustees' relay that must not be believed.

No test opens a connection: each replaces the requests with prepared answers.
"""

import json
from contextlib import nullcontext
from unittest.mock import Mock

import pytest
from joserfc import jwk, jwt

from quorate_client import InvalidRequest, LocalError, Untrusted
from quorate_office.checks.browser_disguise import decode
from quorate_office.mail import entra
from quorate_office.mail.login import TokenUnavailableError
from quorate_office.network import http_client
from quorate_office.relay.links import Contacts
from quorate_office.relay.trustee import RelayLink
from quorate_office.sign_in import Kind, Provider, SignInError, github, oidc
from quorate_office.sign_in.flow import Flow
from quorate_office.sign_in.settings import DISCOVERY_PATH
from quorate_office.sign_in.transport import Answer

ISSUER = "https://id.example.org"
BACK = "https://members.example.org/sign-in/callback"
FLOW = Flow.begin("council", "en")
SIGNING_KEY = jwk.generate_key("EC", "P-256")
RELAY = RelayLink("https://vote.example.org/", "t" * 43)


def provider(kind):
    return Provider(kind=kind, name="Uni", issuer=ISSUER, client_id="a", client_secret="b")  # noqa: S106


def answer_by_path(monkeypatch, module, contents):
    def request(url, _ca, **_):
        return Answer(200, contents[url.removeprefix(ISSUER)], "")

    monkeypatch.setattr(module, "request", request)


def id_token(**claims):
    times = {"iat": FLOW.started, "exp": FLOW.started + 86400}
    usual = {"iss": ISSUER, "aud": "a", "sub": "1", "nonce": FLOW.nonce}
    return jwt.encode({"alg": "ES256"}, times | usual | claims, SIGNING_KEY)


def openid_provider(monkeypatch, changes):
    contents = {
        DISCOVERY_PATH: {
            "issuer": ISSUER,
            "authorization_endpoint": f"{ISSUER}/authorize",
            "token_endpoint": f"{ISSUER}/token",
            "jwks_uri": f"{ISSUER}/keys",
        },
        "/keys": {"keys": [SIGNING_KEY.as_dict(private=False)]},
        "/token": {"id_token": id_token()},
    }
    answer_by_path(monkeypatch, oidc, contents | changes)
    return oidc.OpenIdConnect(provider(Kind.OIDC), BACK)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"/token": {}}, r"not valid \(id_token\)"),
        ({"/token": {"id_token": "a.b.c"}}, r"not valid \(id_token\)"),
        ({"/token": {"id_token": "eyJhbGciOiJub25lIn0.e30."}}, r"not valid \(alg\)"),  # "none"
        ({"/token": {"id_token": id_token(tid="", oid="1")}}, r"not valid \(tid\)"),
        ({"/token": {"error": "invalid_grant"}}, "refuses its own authorization code"),
        ({"/keys": {"keys": [{"kty": "oct", "k": "c2VjcmV0"}]}}, r"not valid \(no public key\)"),
        ({DISCOVERY_PATH: {"issuer": f"{ISSUER}/{{tenantid}}"}}, "for all tenants"),
    ],
    ids=["no token", "no JWT", "unsigned", "no tenant", "error", "shared key", "all tenants"],
)
def test_openid_provider_without_a_valid_token_signs_nobody_in(monkeypatch, changes, message):
    with pytest.raises(SignInError, match=message):
        openid_provider(monkeypatch, changes).identify(FLOW, {"code": "c"})


@pytest.mark.parametrize(
    ("query", "message"),
    [({"code": "c", "error": "access_denied"}, "has ended the sign-in"), ({}, r"code \(missing\)")],
)
def test_callback_with_an_error_or_no_code_signs_nobody_in(monkeypatch, query, message):
    with pytest.raises(SignInError, match=message):
        openid_provider(monkeypatch, {}).identify(FLOW, query)


def test_github_account_without_a_number_signs_nobody_in(monkeypatch):
    contents = {"/login/oauth/access_token": {"access_token": "t"}, "/api/v3/user": {"id": "7"}}
    answer_by_path(monkeypatch, github, contents)
    with pytest.raises(SignInError, match=r"not valid \(user, HTTP 200\)"):
        github.GitHub(provider(Kind.GITHUB), BACK).identify(FLOW, {"code": "c"})


def respond(monkeypatch, body, status=200, *, is_too_long=False):
    """Answer every request of `http_client` alike. Return the mock that counts the requests."""
    request = Mock(return_value=http_client.Response(status, {}, body, is_too_long))
    monkeypatch.setattr(http_client, "connect", lambda *_, **__: nullcontext(Mock(request=request)))
    return request


@pytest.mark.parametrize("url", ["https://other.example.org/token", f"{ISSUER}:8443/token"])
def test_microsoft_token_goes_to_no_other_server_than_the_authority(monkeypatch, url):
    request = respond(monkeypatch, b"{}")
    monkeypatch.setattr(entra, "tls_context", Mock())
    https = entra._Https(Mock(authority=ISSUER))  # noqa: SLF001
    with pytest.raises(TokenUnavailableError, match="refers to another server"):
        https.post(url, {"refresh_token": "secret"}, {})
    request.assert_not_called()


def test_relay_that_sends_too_much_is_not_trusted(monkeypatch):
    respond(monkeypatch, b"cut off", is_too_long=True)
    with pytest.raises(Untrusted, match="sent more than"):
        RELAY.record()


@pytest.mark.parametrize("listing", [b"<html>", b'{"files": []}'])
def test_listing_without_a_draft_is_not_trusted(monkeypatch, listing):
    respond(monkeypatch, listing)
    with pytest.raises(Untrusted, match="does not answer like a relay"):
        RELAY.view()


def test_file_that_the_relay_refuses_does_not_count_as_sent(monkeypatch):
    respond(monkeypatch, json.dumps({"error": "the link was replaced"}).encode(), 401)
    with pytest.raises(InvalidRequest, match="the link was replaced"):
        RELAY.send(b"{}")


def test_malformed_trustee_link_is_refused_without_being_quoted():
    with pytest.raises(LocalError, match="not a trustee's link") as raised:
        RelayLink.parse(f"https://vote.example.org/other#{RELAY.token}")
    assert RELAY.token not in str(raised.value)


def test_damaged_file_of_links_is_not_taken_for_an_empty_one(tmp_path):
    with pytest.raises(LocalError, match="is damaged"):
        Contacts.read(b"[]", tmp_path / "links.json")


def test_page_in_an_unknown_encoding_is_not_compared_as_it_is():
    with pytest.raises(ValueError, match="unknown encoding"):
        decode(b"content", "gzip, br", 100)
