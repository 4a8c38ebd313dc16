"""Options that describe the organisation and its mail account."""

from collections.abc import Generator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Annotated, Any, TypeVar

import typer

from quorate_cli.options.common import file_option
from quorate_cli.options.locale import Language
from quorate_office.organisation.mail_account import MailAccount, SettingError
from quorate_office.organisation.settings import Organisation

Settings = TypeVar("Settings", Organisation, MailAccount)

_OPTIONS = {
    "heartbeat": "--heartbeat-from",
    "server": "--smtp",
    "sender": "--from",
    "time_zone": "--zone",
    "site": "--url",
    "ca": "--smtp-ca",
    "text": "--text-from",
}
"""The options that are not named after their setting."""


def _account_option(name: str, metavar: str, description: str) -> object:
    return typer.Option(name, metavar=metavar, help=description, rich_help_panel="Mail account")


def _cloud_option(name: str, metavar: str, description: str) -> object:
    return typer.Option(name, metavar=metavar, help=description, rich_help_panel="Microsoft 365")


SmtpOption = Annotated[
    str | None,
    _account_option(
        "--smtp", "URL", "The mail server: smtp://HOST:587 (STARTTLS) or smtps://HOST:465 (TLS)."
    ),
]
SenderOption = Annotated[
    str | None, _account_option("--from", "ADDRESS", "The address that mail comes from.")
]
UserOption = Annotated[
    str | None, _account_option("--user", "NAME", "The login name at the mail server.")
]
PasswordFromOption = Annotated[
    Path | None,
    file_option(
        "--password-from", "Read the mail password from this file, or from standard input with -."
    ),
]
TokenCommandOption = Annotated[
    str | None,
    _account_option(
        "--token-command", "COMMAND", "A command that prints an XOAUTH2 token to log in with."
    ),
]
SmtpCaOption = Annotated[
    str | None,
    _account_option("--smtp-ca", "FILE", "Verify the mail server with this CA certificate."),
]
RateOption = Annotated[
    int | None, _account_option("--rate", "N", "Send at most N mails a minute. 0: no limit.")
]
DailyLimitOption = Annotated[
    int | None,
    _account_option("--daily-limit", "N", "Send at most N mails in 24 hours. 0: no limit."),
]
BouncesOption = Annotated[
    str | None,
    _account_option(
        "--bounces", "MAILBOX", "Where bounces arrive: imaps://HOST/FOLDER, an mbox or a Maildir."
    ),
]
AuthorityOption = Annotated[
    str | None,
    _cloud_option(
        "--microsoft-authority", "URL", "Sign in at https://HOST, not at the worldwide cloud."
    ),
]
CloudSmtpOption = Annotated[
    str | None, _cloud_option("--microsoft-smtp", "URL", "That cloud's outgoing mail server.")
]
CloudImapOption = Annotated[
    str | None, _cloud_option("--microsoft-imap", "URL", "That cloud's incoming mail server.")
]
CloudCaOption = Annotated[
    str | None,
    _cloud_option("--microsoft-ca", "FILE", "Verify these three with this CA certificate."),
]
UrlOption = Annotated[
    str | None, typer.Option("--url", metavar="URL", help="The address of the voting site.")
]
ContactOption = Annotated[
    str | None, typer.Option("--contact", metavar="TEXT", help="Who voters can ask for help.")
]
LanguageOption = Annotated[
    Language | None, typer.Option("--language", help="Language for members without their own.")
]
ZoneOption = Annotated[
    str | None,
    typer.Option("--zone", metavar="NAME", help="The time zone, such as Europe/Berlin."),
]


@contextmanager
def as_option_error() -> Generator[None]:
    """Report a SettingError as the usage error of its option."""
    try:
        yield
    except SettingError as error:
        option = _OPTIONS.get(error.field, f"--{error.field.replace('_', '-')}")
        raise typer.BadParameter(str(error), param_hint=option) from None


def with_given(settings: Settings, **values: Any) -> Settings:  # noqa: ANN401 - fields' values
    """Return `settings` with those of `values` that are not None."""
    given = {name: value for name, value in values.items() if value is not None}
    with as_option_error():
        return replace(settings, **given)


def absolute(path_or_url: str | None) -> str | None:
    """Make a path independent of the current folder. A URL or an empty value stays as it is."""
    if not path_or_url or "://" in path_or_url:
        return path_or_url
    return str(Path(path_or_url).absolute())
