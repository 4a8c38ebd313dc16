"""The provider's side of signing in, against stand-ins: settings, flows and tokens."""

import hmac
import json
import ssl
import time
from dataclasses import replace
from http.client import HTTPConnection
from urllib.parse import parse_qsl, urlsplit

import pytest
from joserfc import jwk
from joserfc.util import urlsafe_b64encode

from quorate_office import sign_in
from quorate_office.organisation.mail_account import SettingError
from quorate_office.organisation.settings import Organisation
from quorate_office.sign_in import Cause, Kind, Provider, SignInError, flow, oidc, transport
from quorate_office.sign_in.flow import Flow
from quorate_office.sign_in.relying_party import relying_party
from quorate_office.sign_in.settings import DISCOVERY_PATH, SettingsReader
from quorate_office.sign_in.trial import claim_problem
from support.pages.https import write_certificate
from support.services.sign_in_stand_in import CLIENT, SECRET, GitHubStandIn, StandIn

# ruff: noqa: S106 - wrong secrets

BACK = "https://members.example.org/sign-in/callback"
UNI = Provider(
    kind=Kind.OIDC, name="Uni", issuer="https://id.example.org", client_id="a", client_secret="b"
)


@pytest.fixture
def uni():
    with StandIn() as running:
        yield running


def authorize(party):
    """Return a flow, and the query with which the browser comes back."""
    url = urlsplit(party.authorization_url(begun := Flow.begin("council", "en")))
    browser = HTTPConnection(url.netloc)
    browser.request("GET", f"{url.path}?{url.query}")
    location = browser.getresponse().getheader("Location")
    browser.close()
    return begun, dict(parse_qsl(urlsplit(location).query))


def identify(party):
    party = relying_party(party, BACK) if isinstance(party, Provider) else party
    return party.identify(*authorize(party))


def failure(work, *arguments):
    with pytest.raises(SignInError) as raised:
        work(*arguments)
    assert SECRET not in str(raised.value)
    assert "eyJ" not in str(raised.value), "it quotes a token"
    return raised.value.cause, raised.value.args[0].params.get("reason")


def test_a_sign_in_asks_for_a_fresh_login_and_gives_the_account(uni):
    found = identify(uni.provider())
    assert found[:5] == (uni.url, "1", ("ada",), ("ada@example.org",), True)
    assert (uni.asked["prompt"], uni.asked["code_challenge_method"]) == ("login", "S256")
    assert not uni.requests["/userinfo"]
    uni.takes_basic = False
    assert identify(uni.provider()) == found
    uni.metadata = {"claims_parameter_supported": True}
    authorize(relying_party(uni.provider(), BACK))
    assert "email" in json.loads(uni.asked["claims"])["id_token"]
    assert "code_challenge" not in uni.asked, "a provider that does not offer PKCE may refuse it"


def test_each_wrong_claim_of_a_token_is_refused(uni):
    party, now = relying_party(uni.provider(), BACK), int(time.time())
    for claims, expected in (
        ({"iss": "https://other.example.org"}, (Cause.ISSUER, None)),
        ({"aud": "other"}, (Cause.TOKEN, "aud")),
        ({"aud": f"{CLIENT}-2"}, (Cause.TOKEN, "aud")),
        ({"aud": [CLIENT, "other"]}, (Cause.TOKEN, "azp")),
        ({"azp": "other"}, (Cause.TOKEN, "azp")),
        ({"nonce": None}, (Cause.TOKEN, "nonce")),
        ({"sub": ""}, (Cause.TOKEN, "sub")),
        ({"exp": None}, (Cause.TOKEN, "exp")),
        ({"exp": float("inf")}, (Cause.TOKEN, "exp")),
        ({"iat": "now"}, (Cause.TOKEN, "iat")),
        ({"exp": now - 100}, (Cause.CLOCK, None)),
        ({"iat": now + 3600}, (Cause.CLOCK, None)),
        ({"nbf": now + 3600}, (Cause.CLOCK, None)),
        ({"iat": now - 3600}, (Cause.CLOCK, None)),
        ({"auth_time": now - 100}, (Cause.STALE_LOGIN, None)),
    ):
        uni.claims = claims
        assert failure(identify, party) == expected, claims
    assert identify(uni.provider(fresh_login=False))
    for claims in ({"auth_time": 0}, {"iat": now - 300}, {"aud": [CLIENT, "b"], "azp": CLIENT}):
        uni.claims = claims
        assert identify(party).subject == "1"


@pytest.mark.long
def test_forged_and_replayed_tokens_are_refused(uni):
    uni.rotate("RSA")
    party = relying_party(uni.provider(), BACK)
    begun, query = authorize(party)
    party.identify(begun, query)
    assert failure(party.identify, begun, query) == (Cause.CODE, "invalid_grant")
    assert failure(party.identify, begun, authorize(party)[1]) == (Cause.CODE, "invalid_grant")
    earlier, header = uni.last_token, {"alg": "HS256", "kid": uni.key.kid}
    stranger = jwk.generate_key("RSA", 2048, {"kid": uni.key.kid})

    def keyed_by(secret, header=header):
        def forge(claims):
            signed = b".".join(
                urlsafe_b64encode(json.dumps(it).encode()) for it in (header, claims)
            )
            mac = secret and hmac.digest(secret, signed, "sha256")
            return b".".join((signed, urlsafe_b64encode(mac))).decode()

        return forge

    for forge, reason in (
        (lambda _: earlier, "nonce"),
        (keyed_by(b"", {"alg": "none"}), "alg"),
        (keyed_by(SECRET.encode()), "alg"),
        (keyed_by(uni.key.as_pem(private=False)), "alg"),
        (lambda claims: uni.sign(claims, stranger), "signature"),
        (lambda _: "a.b.c", "id_token"),
        (lambda _: None, "id_token"),
    ):
        uni.forge = forge
        assert failure(identify, party) == (Cause.TOKEN, reason)


def test_rotated_keys_are_followed_within_a_limit(uni):
    party, withdrawn = relying_party(uni.provider(), BACK), uni.key
    for fetches in (1, 2, 3):
        assert identify(party) == identify(party)
        assert uni.requests["/keys"] == fetches
        uni.rotate()
    uni.forge = lambda claims: uni.sign(claims, withdrawn)
    for _ in range(oidc.REFETCHES_PER_MINUTE + 2):
        assert failure(identify, party) == (Cause.TOKEN, "signature")
    assert uni.requests["/keys"] == 1 + oidc.REFETCHES_PER_MINUTE


def test_userinfo_completes_the_claims_of_the_same_subject(uni):
    uni.claims = dict.fromkeys(("preferred_username", "email", "email_verified"))
    assert identify(uni.provider())[2:5] == (("ada",), ("ada@example.org",), True)
    uni.claims = {"email": "ben@example.org", "email_verified": None}
    assert not identify(uni.provider()).is_verified, "another address is the verified one"
    uni.userinfo = {"sub": "2"}
    assert failure(identify, uni.provider()) == (Cause.TOKEN, "userinfo")


def test_an_address_counts_only_if_it_is_verified(uni):
    del uni.user["email_verified"], uni.user["preferred_username"]
    plain, trusting = (
        uni.provider(claim="email"),
        uni.provider(claim="email", trusts_addresses=True),
    )
    assert (identify(plain).accounts, identify(trusting).is_verified) == ((), True)
    assert claim_problem(plain, identify(plain)).code == "sign-in-claim-unverified"
    other = uni.provider(claim="uid")
    assert "“uid”, but only these: email, name, sub" in claim_problem(other, identify(other))
    uni.user["email_verified"] = False
    assert not identify(trusting).is_verified
    uni.user |= {"tid": "tenant", "oid": "object", "email_verified": True}  # Entra's
    entra = identify(trusting)
    assert (entra.subject, entra.accounts, entra.is_verified) == ("tenant/object", (), False)


def test_provider_check_names_the_cause_of_each_failure(uni, monkeypatch):
    check = sign_in.check_provider
    check(uni.provider(issuer=f"{uni.url}/"))
    assert failure(check, uni.provider(client_secret="other"))[0] == Cause.SECRET
    assert failure(identify, uni.provider(client_secret="other"))[0] == Cause.SECRET
    assert failure(check, uni.provider(issuer=f"{uni.url}/realm"))[0] == Cause.ISSUER
    for wrong in ({"token_endpoint": "file:///token"}, {"issuer": "https://id.example.org"}):
        uni.metadata = wrong
        assert failure(check, uni.provider())[0] == Cause.ISSUER
    check(uni.provider(issuer=uni.url + DISCOVERY_PATH))
    uni.metadata = {"padding": "x" * transport.MAX_ANSWER_BYTES}
    assert failure(check, uni.provider()) == (Cause.DOWN, "> 512 KiB")
    uni.metadata, uni.is_down = {}, True
    assert failure(check, uni.provider()) == (Cause.DOWN, "HTTP 503")
    uni.is_down = False
    monkeypatch.setattr(transport.Answer, "clock_ahead_s", 600)
    assert failure(check, uni.provider())[0] == Cause.CLOCK


def test_old_date_of_a_cached_configuration_is_not_taken_for_a_wrong_clock(uni):
    for date_s in (-900, 0):  # some caches keep the first Date, and some write their own
        uni.dates = {DISCOVERY_PATH: (date_s, 900)}
        sign_in.check_provider(uni.provider())
    for dates in (
        {DISCOVERY_PATH: (-900, 600)},
        {DISCOVERY_PATH: (-900, 900), "/token": (-300, 0)},
    ):
        uni.dates = dates
        assert failure(sign_in.check_provider, uni.provider())[0] == Cause.CLOCK


def test_the_client_is_named_once_in_the_header_or_else_in_the_form(uni):
    assert identify(uni.provider()).subject == "1"
    assert uni.requests["/token"] == 1
    uni.needs_client_id = True
    assert identify(uni.provider()).subject == "1"
    assert failure(sign_in.check_provider, uni.provider(client_secret="other"))[0] == Cause.SECRET


def test_address_marked_unverified_counts_only_with_trusts_unverified(uni, tmp_path):
    uni.user["email_verified"] = False
    sign_in.save_provider(tmp_path, uni.provider(trusts_addresses=True))
    assert not identify(sign_in.load_provider(tmp_path)).is_verified
    sign_in.save_provider(tmp_path, uni.provider(trusts_unverified=True))
    assert identify(sign_in.load_provider(tmp_path)).is_verified


def test_github_that_forbids_a_request_is_named_as_the_cause():
    with GitHubStandIn() as github:
        github.forbidden = {"/api/v3/user/emails": "Resource not accessible by integration"}
        found = identify(github.provider())
        assert (found.accounts, found.hides_addresses) == (("ada", "7"), True)
        assert claim_problem(github.provider(), found).code == "sign-in-addresses-hidden"
        for path in ("/api/v3/user", "/api/v3/user/emails"):
            github.forbidden = {path: "API rate limit exceeded for user ID 7."}
            assert failure(identify, github.provider()) == (Cause.DOWN, "rate limit")


def test_provider_with_a_private_ca_is_trusted_only_once_that_ca_is_entered(tmp_path):
    write_certificate(tmp_path, ["localhost"])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "web.pem", tmp_path / "web.key")
    with StandIn(tls) as uni:
        assert failure(sign_in.check_provider, uni.provider())[0] == Cause.TLS
        sign_in.check_provider(uni.provider(ca=(tmp_path / "web.pem").read_text()))
        assert uni.requests["/keys"] == 1


def test_github_gives_its_number_and_verified_addresses():
    with GitHubStandIn() as github:
        github.emails += [{"email": "ben@example.org", "verified": False}]
        assert identify(github.provider())[1:4] == ("7", ("ada", "7"), ("ada@example.org",))
        github.user = {"id": 8, "login": "7"}
        assert identify(github.provider()).accounts == ("8",)
        sign_in.check_provider(github.provider())
        for work in (sign_in.check_provider, identify):
            assert failure(work, github.provider(client_secret="other"))[0] == Cause.SECRET


def test_settings_are_checked_and_keep_their_secret_for_the_same_client(tmp_path):
    entra = "https://login.microsoftonline.com/t/v2.0"
    for field, wrong in (
        ("issuer", {"issuer": "http://id.example.org"}),
        ("issuer", {"issuer": "https://user@id.example.org"}),
        ("issuer", {"issuer": ""}),
        ("name", {"name": "a\nb"}),
        ("ca", {"ca": "a certificate"}),
        ("claim", {"issuer": entra, "claim": "email"}),
        ("client_secret", {"client_secret": " "}),
    ):
        with pytest.raises(SettingError) as raised:
            sign_in.save_provider(tmp_path, replace(UNI, **wrong))
        assert raised.value.field == field
    assert sign_in.load_provider(tmp_path) is None
    sign_in.save_provider(tmp_path, UNI)
    sign_in.save_provider(tmp_path, replace(UNI, name="Campus", client_secret=""))
    assert sign_in.load_provider(tmp_path) == replace(UNI, name="Campus")
    assert Organisation.load(tmp_path).sign_in == "Campus"
    with pytest.raises(SettingError):
        sign_in.save_provider(tmp_path, replace(UNI, issuer=entra, client_secret=""))
    sign_in.remove_provider(tmp_path)
    assert (sign_in.load_provider(tmp_path), Organisation.load(tmp_path).sign_in) == (None, "")


def test_a_flow_opens_only_with_its_key_its_state_and_in_time(tmp_path):
    keys = []
    for client in "ab":
        sign_in.save_provider(tmp_path, replace(UNI, client_id=client))
        keys.append(SettingsReader(tmp_path).read().key)
    begun = Flow.begin("Räte/2027 & more", "de")
    sealed, late = begun.seal(keys[0]), begun._replace(started=begun.started - flow.FLOW_S)
    assert Flow.open(keys[0], sealed, begun.state) == begun
    assert flow.target_of(begun.state) == begun.target
    assert Flow.open(keys[1], sealed, begun.state) is None
    assert Flow.open(keys[0], sealed, begun._replace(target="other").state) is None
    assert Flow.open(keys[0], late.seal(keys[0]), begun.state) is None
    assert Flow.open(keys[0], "ü", begun.state) is None
