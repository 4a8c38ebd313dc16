"""The options that all `quorate mail` commands share. They override the stored settings."""

import functools
import inspect
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Concatenate, ParamSpec

import typer

from quorate_cli.options import mail_account as account
from quorate_cli.options.common import Settings, file_option, with_settings
from quorate_cli.options.mail_account import absolute, with_given
from quorate_cli.options.prompts import ask_secret, in_terminal, read_line
from quorate_common.commands import command_output
from quorate_office.mail import Mailer
from quorate_office.mail.microsoft import sign_in_of
from quorate_office.mail.providers import with_usual_limits
from quorate_office.meetings.minutes_mail import minutes_for_members
from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.operator_site import refuse_other_site
from quorate_office.organisation.settings import Organisation, load_password
from quorate_office.roll.credentials import CODES_FILE

P = ParamSpec("P")


@dataclass(frozen=True, slots=True)
class MailOptions:
    """The shared options. Each is None if it is not given."""

    codes: Annotated[
        Path | None,
        file_option(
            "--codes",
            f"The codes file. The queue and the settings are beside it. Default: {CODES_FILE}.",
            "FILE.csv",
        ),
    ] = None
    url: account.UrlOption = None
    organisation: Annotated[
        str | None, typer.Option("--organisation", metavar="TEXT", help="Your organisation's name.")
    ] = None
    contact: account.ContactOption = None
    language: account.LanguageOption = None
    zone: account.ZoneOption = None
    smtp: account.SmtpOption = None
    sender: account.SenderOption = None
    user: account.UserOption = None
    password_from: account.PasswordFromOption = None
    token_command: account.TokenCommandOption = None
    smtp_ca: account.SmtpCaOption = None
    rate: account.RateOption = None
    daily_limit: account.DailyLimitOption = None
    bounces: account.BouncesOption = None

    @property
    def codes_file(self) -> Path:
        """The codes file."""
        return self.codes or Path(CODES_FILE)

    def mailer(self, *, may_ask: bool = True) -> Mailer:
        """Return the folder's mailer. `may_ask` allows a prompt for a missing password."""
        folder = self.codes_file.parent
        refuse_other_site(folder, self.url)
        stored = Organisation.load(folder)
        is_other_host = self._names_other_host(stored.mail)
        # The stored login and limits belong to the stored server.
        former = MailAccount(sender=stored.mail.sender) if is_other_host else stored.mail
        mail = with_given(
            former,
            server=self.smtp,
            sender=self.sender,
            user=self.user,
            token_command=self.token_command,
            ca=absolute(self.smtp_ca),
            bounces=self.bounces,
        )
        mail = with_usual_limits(former, mail)
        mail = with_given(mail, rate=self.rate, daily_limit=self.daily_limit)
        organisation = with_given(
            stored.with_hosted_site(folder),
            name=self.organisation,
            site=self.url,
            contact=self.contact,
            language=self.language.value if self.language else None,
            time_zone=self.zone,
            mail=mail,
        )
        password = "" if is_other_host else load_password(folder)
        if self.password_from is not None:
            password = read_line(self.password_from, "the mail password")
            mail = with_given(mail, user=mail.user or mail.sender, token_command="")
            organisation = with_given(organisation, mail=mail)
        elif may_ask and in_terminal() and not password and _needs_password(folder, mail):
            password = ask_secret(f"mail password of {mail.user}: ")
        return Mailer(
            folder,
            organisation,
            codes=self.codes_file,
            password=password,
            run_command=command_output,
            write_minutes=minutes_for_members,
        )

    def _names_other_host(self, stored: MailAccount) -> bool:
        """Return whether --smtp names another host than the stored account has."""
        if self.smtp is None:
            return False
        given = with_given(MailAccount(), server=self.smtp)
        return stored.host not in {"", given.host}


def _needs_password(folder: Path, account: MailAccount) -> bool:
    return bool(account.user) and not (account.token_command or sign_in_of(folder, account))


def mailer_beside(file: Path) -> Mailer:
    """Return the mailer of the folder that has an election's file."""
    return MailOptions(codes=file.with_name(CODES_FILE)).mailer()


def with_mail_options(
    command: Callable[Concatenate[Settings, MailOptions, P], None],
) -> Callable[..., None]:
    """Add the common and the mail options to `command`, and pass them as its first arguments."""
    mail_parameters = inspect.signature(MailOptions).parameters

    @functools.wraps(command)
    def wrapper(settings: Settings, /, *args: P.args, **kwargs: P.kwargs) -> None:
        options = MailOptions(**{name: kwargs.pop(name) for name in mail_parameters})  # type: ignore[arg-type] # typer saw to it
        with account.as_option_error():
            command(settings, options, *args, **kwargs)

    # Typer reads a command's options from its signature, so the wrapper gets one that has them all.
    settings_parameter, _, *own_parameters = inspect.signature(command).parameters.values()
    keyword_parameters = [
        parameter.replace(kind=parameter.KEYWORD_ONLY)
        for parameter in (*own_parameters, *mail_parameters.values())
    ]
    vars(wrapper)["__signature__"] = inspect.Signature([settings_parameter, *keyword_parameters])
    return with_settings(wrapper)
