"""Saves the mail account with its password, and tests its mailbox.

The officers of a hosted desk may not know its password, and have no access to its server. So they
cannot point a stored login at another server, nor name a mailbox on the server's disk.
"""

from collections.abc import Callable
from pathlib import Path

from quorate_client import LocalError
from quorate_common.messages import Message, message_of
from quorate_office.mail.mailer import Mailer
from quorate_office.mail.microsoft import sign_in_of
from quorate_office.mail.providers import PROVIDERS
from quorate_office.organisation.mail_account import (
    IMAP_PORTS,
    MailAccount,
    SettingError,
    parse_server,
)
from quorate_office.organisation.settings import Organisation, change_settings, load_password

OPERATORS_ACCOUNT = Message(
    "your operator has set up this account; ask them to change its servers",
    code="mail-operator-account",
)


def save_account(  # noqa: PLR0913 - those of `change_settings`, and the rules
    folder: Path,
    change: Callable[[Organisation], Organisation],
    *,
    password: str | None = None,
    logo: tuple[str, bytes] | None = None,
    needs_password: bool = False,
    is_hosted: bool = False,
    run_command: Callable[[str], str] | None = None,
) -> str | None:
    """Change the settings as `change_settings` does, and then test an IMAP mailbox.

    Returns why the mailbox cannot be read, if so. It is not tested if only other settings than the
    account have changed. Raises SettingError and LocalError, and has then saved nothing.

    Args:
        folder: the officer's.
        change: makes the new settings from the stored ones.
        password: the new password. An empty one deletes it, and None keeps it.
        logo: the name and the content of a new logo's file.
        needs_password: refuse a login without one. Commands can ask for it at each run instead.
        is_hosted: the officer is at a hosted desk.
        run_command: as for `Mailer`.
    """

    def checked(stored: Organisation) -> Organisation:
        new = change(stored)
        is_moved = is_hosted and _check_hosted_change(stored.mail, new.mail)
        keeps = password is None and new.mail.host == stored.mail.host and not is_moved
        has_secret = password or new.mail.token_command or (keeps and load_password(folder))
        has_login = has_secret or sign_in_of(folder, new.mail)
        if (needs_password or is_hosted) and new.mail.user and not has_login:
            problem = "enter the password"
            raise SettingError("password", Message(problem, code="mail-password-missing"))
        return new

    former = Organisation.load(folder)
    if is_hosted and _check_hosted_change(former.mail, change(former).mail):
        password = password or ""
    saved = change_settings(folder, checked, logo=logo, password=password)
    mailer = Mailer(folder, saved, run_command=run_command)
    is_other_change = saved != former and saved.mail == former.mail and password is None
    try:
        if "://" in saved.mail.bounces and not is_other_change:
            mailer.check_mailbox()
    except LocalError as error:
        return message_of(error)
    return None


def _check_hosted_change(former: MailAccount, account: MailAccount) -> bool:
    """Return whether the login would go to a new server. Raises SettingError."""
    if account.bounces not in {"", former.bounces} and "://" not in account.bounces:
        raise SettingError("bounces", Message("must be an IMAP server", code="mail-not-imap"))
    is_moved = not _servers(account) <= _servers(former)
    if is_moved and account.token_command:
        raise SettingError("provider", OPERATORS_ACCOUNT)
    return is_moved


def _servers(account: MailAccount) -> set[tuple[str, int]]:
    """Return the hosts and ports that get the login. A known provider's count as one."""
    outgoing = [parse_server(account.server)] if account.server else []
    is_preset = any(
        (each.server, each.bounces) == (account.server, account.bounces)
        for each in PROVIDERS.values()
    )
    has_own = "://" in account.bounces and not is_preset
    incoming = [parse_server(account.bounces, IMAP_PORTS)] if has_own else []
    return {(each.host, each.port) for each in (*outgoing, *incoming)}
