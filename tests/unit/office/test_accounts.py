"""The hosted desk's address, officers' names, and the limits of the accounts."""

import pytest

from quorate_client import LocalError
from quorate_client.errors import UsageError
from quorate_office.accounts import model
from quorate_office.accounts.address import check_apart, parse_portal_url, parse_public_url
from quorate_office.accounts.model import Accounts, EventKind, Officer, Passkey
from quorate_office.accounts.names import parse_name


@pytest.mark.parametrize(
    ("typed", "origin"),
    [
        ("https://Desk.Example.org:443/", "https://desk.example.org"),
        ("https://büro.example.org:8443", "https://xn--bro-hoa.example.org:8443"),
        ("http://localhost:7850", "http://localhost:7850"),
    ],
)
def test_the_public_url_is_written_as_browsers_write_their_origin(typed: str, origin: str):
    assert parse_public_url(typed) == origin


@pytest.mark.parametrize(
    ("typed", "problem"),
    [
        ("http://desk.example.org", "need HTTPS"),
        ("http://127.0.0.1:7850", "need a host name"),
        ("https://[::1]", "need a host name"),
        ("desk.example.org", "is not an address"),
        ("https://example.org/desk", "is not an address"),
        ("https://ada@example.org", "is not an address"),
        ("https://example.org:99999", "is not an address"),
        ("https://", "is not an address"),
    ],
)
def test_an_address_without_passkeys_is_refused(typed: str, problem: str):
    with pytest.raises(LocalError, match=problem):
        parse_public_url(typed)


def test_another_port_keeps_the_desk_apart_only_on_localhost():
    check_apart("http://localhost:7850", "http://localhost:7800")
    for desk, site in [("https://a.example:8443", "https://a.example"), ("http://localhost",) * 2]:
        with pytest.raises(LocalError, match="is the voting site"):
            check_apart(desk, site)


@pytest.mark.parametrize("name", ["Zoë O'Neil-Ünsal Jr.", "Ада", "李 明", "Bill Cox 2", "अनु"])
def test_ordinary_names_are_accepted(name: str):
    assert parse_name(f"  {name} ", ["Bill Cox"]) == name


@pytest.mark.parametrize(
    ("name", "problem"),
    [
        *((each, "enter a name") for each in ("", "...", "x" * 61, "Eve (via Ada)", "E\u202eve")),
        *((each, "enter a name") for each in ("Bill C\u043ex", "E\u200dve", "Eve\ud800", "=1+A1")),
        *((each, "reserved") for each in ("Registrar", "0perator", "operator.", "The System")),
        *(
            (each, "already")
            for each in ("BILL COX", "BiII Cox", "Cox, Bill", "BillCox", "Bíll Cox")
        ),
        ("\u0410\u041d\u0410", "already"),
    ],
    ids=ascii,
)
def test_a_name_cannot_pass_for_another_or_for_a_role(name: str, problem: str):
    with pytest.raises(LocalError, match=problem):
        parse_name(name, ["Bill Cox", "AHA"])


def test_officers_and_passkeys_are_limited():
    ada = Officer("id", "Ada")
    accounts = Accounts(officers=[ada])
    for number in range(model.MAX_PASSKEYS):
        accounts.add_passkey(ada, Passkey(str(number), "", "desk"))
    with pytest.raises(LocalError, match="at most 10 passkeys"):
        accounts.add_passkey(ada, Passkey("more", "", "desk"))
    accounts.officers += [Officer("", f"Officer {n}") for n in range(1, model.MAX_OFFICERS)]
    with pytest.raises(LocalError, match="at most 50 officers"):
        accounts.invite("Ben", ada)


def test_sign_ins_and_downloads_push_nothing_else_out_of_the_log(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(model, "MAX_EVENTS", 2)
    accounts, ada = Accounts(), Officer("id", "Ada")
    accounts.invite("Eve", ada)
    for _ in range(5):
        accounts.record(EventKind.CODES_DOWNLOADED, "Ada", "Ada")
    for _ in range(5):
        accounts.record_sign_in(ada)
    assert [each.kind for each in accounts.events] == [
        EventKind.INVITED,
        *[EventKind.CODES_DOWNLOADED] * 2,
        *[EventKind.SIGNED_IN] * 2,
    ]


@pytest.mark.parametrize(
    "url", ["http://m.example.org", "https://desk.example.org:8443", "https://vote.example.org:1"]
)
def test_the_portal_is_on_the_voting_site_or_has_https_and_a_name_of_its_own(url):
    others = {"desk": "https://desk.example.org", "site": "https://vote.example.org"}
    assert parse_portal_url("https://M.example.org/", **others) == "https://m.example.org"
    on_the_site = "https://vote.example.org/portal"
    assert parse_portal_url(on_the_site, **others) == on_the_site
    with pytest.raises(UsageError, match=r"^--portal-url: "):
        parse_portal_url(url, **others)
