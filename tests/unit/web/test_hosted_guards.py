"""The hosted desk refuses unconfirmed changes, foreign passkeys and unknown links."""

import json
from dataclasses import replace

import pytest
from starlette.responses import PlainTextResponse
from webauthn.helpers import bytes_to_base64url

from quorate_office.accounts.model import Role
from quorate_web.desk.hosted import sign_in
from quorate_web.desk.hosted.access import Access
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.request import DeskContext
from quorate_web.server.middleware.rate_limit import Rate
from support.browsers.passkeys import OFFICERS, DeskBrowser, SoftPasskey, invite, signed_in_client
from support.fakes.fake_admin_cluster import OfficeStandIn

DESK = "https://desk.example.org"
NOT_ACCEPTED = "The passkey's answer was not accepted"


@pytest.fixture
def app(tmp_path, monkeypatch):
    """Return a desk whose messages are plain text, which spares compiling its templates."""

    def show_message(_ctx, *texts, status=200, **_):
        return PlainTextResponse(" ".join(text.text for text in texts), status)

    monkeypatch.setattr(DeskContext, "show_message", show_message)
    return make_hosted_desk(replace(OfficeStandIn().office(tmp_path), hosted=True), DESK)


def account_of(app, name):
    return app.state.access.store.current().named(name)


def test_change_needs_the_passkey_of_the_officer_who_is_signed_in(app):
    ada = signed_in_client(app, "Ada")
    ben = signed_in_client(app, "Ben")
    path = f"{OFFICERS}/remove"
    challenge = ada.post(f"{OFFICERS}/options", data={"path": path}).json()
    for credential, refusal in [
        ("", NOT_ACCEPTED),
        (ben.passkey.get(challenge), NOT_ACCEPTED),
        (SoftPasskey(DESK).get(challenge), "This passkey does not work here"),
    ]:
        form = {"officer": account_of(app, "Ben").id, "credential": credential}
        assert refusal in ada.post(path, data=form).text
    assert ben.is_signed_in


def test_missing_or_unknown_role_makes_nobody_an_administrator(app):
    ada = signed_in_client(app, "Ada")
    signed_in_client(app, "Ben")
    with app.state.access.store.changing() as accounts:
        ben = accounts.named("Ben")
        ben.rights = replace(ben.rights, role=Role.DOOR)
    for role in ("", "owner"):
        assert ada.confirm("role", officer=ben.id, role=role).status_code == 400
    assert account_of(app, "Ben").rights.role is Role.DOOR


def test_passkey_that_is_revoked_during_the_request_adds_no_other(app, monkeypatch):
    ada = signed_in_client(app, "Ada")
    officer = account_of(app, "Ada")
    options = app.state.access.party.creation_options(f"add {officer.id}", officer, "Club")
    change = Access.change

    async def change_after_a_reset(access, apply):
        await change(access, lambda accounts: accounts.reset(accounts.named("Ada"), None))
        return await change(access, apply)

    monkeypatch.setattr(Access, "change", change_after_a_reset)
    form = {"credential": SoftPasskey(DESK).create(json.loads(options))}
    assert NOT_ACCEPTED in ada.post(f"{OFFICERS}/passkey/add", data=form).text
    assert account_of(app, "Ada").passkeys == []


def test_answer_with_another_users_handle_signs_nobody_in(app):
    ada = signed_in_client(app, "Ada")
    answer = json.loads(ada.sign_in_form()["credential"])
    answer["response"]["userHandle"] = bytes_to_base64url(b"another officer")
    refusal = ada.post("/sign-in", data={"credential": json.dumps(answer)})
    assert NOT_ACCEPTED in refusal.json()["error"]


def test_invitation_is_not_used_while_the_cluster_has_no_majority(app, monkeypatch):
    browser = DeskBrowser(app)
    form = browser.enrolment(invite(app, "Ada"))
    monkeypatch.setattr(DeskContext, "is_unreachable", True)
    assert "Too few of the servers" in browser.post("/invitation", data=form).json()["error"]
    assert account_of(app, "Ada") is None


def test_attempts_beyond_the_rate_limit_are_refused(app, monkeypatch):
    monkeypatch.setattr(sign_in, "ATTEMPTS", Rate(burst=1, per_minute=0))
    browser = DeskBrowser(app)
    assert [browser.post("/sign-in").status_code for _ in range(2)] == [403, 429]


def test_unknown_projector_token_gets_no_cookie(app):
    refusal = DeskBrowser(app).post("/projector/open", data={"token": "unknown"})
    assert refusal.status_code == 403
    assert "set-cookie" not in refusal.headers
