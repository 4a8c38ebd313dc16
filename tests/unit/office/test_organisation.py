"""The organisation's settings are validated, saved privately, and read back whole."""

from dataclasses import replace

import pytest

from quorate_client import LocalError
from quorate_office.organisation.mail_account import (
    MailAccount,
    SettingError,
    parse_email,
    parse_server,
)
from quorate_office.organisation.settings import Organisation, load_password
from support.clubs.settings import save_password, store_logo

ACCOUNT = MailAccount("smtp://mail.example.org", "vote", "vote@example.org", 30, 500)
CLUB = Organisation('Club "Süd"', "", "Europe/Berlin", "de", "Ada", "https://v.example", ACCOUNT)


def test_settings_are_read_back_and_every_file_is_private(tmp_path):
    assert Organisation.load(tmp_path) == Organisation()
    club = replace(CLUB, logo=store_logo(tmp_path, "../Our Logo.PNG", b"picture"))
    club.save(tmp_path)
    save_password(tmp_path, " open sesame ")
    assert (Organisation.load(tmp_path), load_password(tmp_path)) == (club, " open sesame ")
    assert "sesame" not in (tmp_path / "organisation.toml").read_text()
    assert [file.stat().st_mode & 0o777 for file in tmp_path.iterdir()] == [0o600] * 3


def test_a_password_does_not_follow_the_account_to_another_host(tmp_path):
    CLUB.save(tmp_path)
    save_password(tmp_path, "secret")
    replace(CLUB, mail=replace(ACCOUNT, server="smtps://mail.example.org")).save(tmp_path)
    assert load_password(tmp_path) == "secret"
    replace(CLUB, mail=replace(ACCOUNT, server="smtp://other.example.org")).save(tmp_path)
    assert load_password(tmp_path) == ""


@pytest.mark.parametrize(
    ("settings", "field", "value"),
    [
        (CLUB, "name", "Club\r\nBcc: eve@example.org"),
        (CLUB, "name", "x" * 201),
        (CLUB, "logo", "../secret.png"),
        (CLUB, "time_zone", "Berlin"),
        (CLUB, "language", "xx"),
        (CLUB, "site", "http://vote.example.org"),
        (ACCOUNT, "server", "smtp://vote:secret@mail.example.org"),
        (ACCOUNT, "server", "https://mail.example.org"),
        (ACCOUNT, "server", "smtp://mail.example.org:0"),
        (ACCOUNT, "sender", "vote@gmail,com"),
        (ACCOUNT, "rate", -1),
        (ACCOUNT, "bounces", "imap://mail.example.org"),
        (ACCOUNT, "token_command", "print 'token"),
    ],
)
def test_an_unusable_value_is_refused_with_its_field(settings, field, value):
    with pytest.raises(SettingError) as refused:
        replace(settings, **{field: value})
    assert refused.value.field == field
    assert "secret" not in str(refused.value)


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        ("nmae = 'x'", "nmae: there is no such setting"),
        ("mail = 1", "mail: must be a table"),
        ("[mail]\nrate = '30'", "rate: must be a whole number"),
        ("name = ", "not valid TOML"),
    ],
)
def test_a_damaged_file_is_named_with_its_problem(tmp_path, content, problem):
    (tmp_path / "organisation.toml").write_text(content)
    with pytest.raises(LocalError, match=f"organisation.toml: {problem}"):
        Organisation.load(tmp_path)


@pytest.mark.parametrize(
    ("typed", "url"),
    [
        ("mail.example.org", "smtp://mail.example.org:587"),
        ("mail.example.org:465", "smtps://mail.example.org:465"),
        ("smtps://[::1]/", "smtps://[::1]:465"),
    ],
)
def test_a_server_gets_the_usual_scheme_and_port(typed, url):
    assert str(parse_server(typed)) == url


def test_a_domain_is_encoded_by_the_current_standard():
    assert parse_email("ada@straße.example") == "ada@xn--strae-oqa.example"
