"""Fitting a restored desk's files to the server, before they are sent there."""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from zoneinfo import available_timezones

from babel.localtime import LOCALTZ

from quorate_client import Profile
from quorate_client.files.io import read_file, write_file
from quorate_office import sharing
from quorate_office.organisation.mail_account import MailAccount, parse_server
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_operations.deploy.machine import DESK_FILES

MAIL_CA = "mail-ca.pem"


def fit_desk(desk: Path, cluster: Path, site: str, old_folder: Path) -> None:
    """Give a desk the new site, and what it took from this computer. Raises LocalError.

    A shared desk is also put into service, for which the new `cluster` must run.
    """
    account = Organisation.load(desk).mail
    kept = desk.with_name(MAIL_CA)  # no backup has it
    if account.ca and (source := old_folder / account.ca).is_file():
        write_file(kept, read_file(source))
    if account.ca and kept.exists():
        write_file(desk / MAIL_CA, read_file(kept))
        account = replace(account, ca=f"{DESK_FILES}/{MAIL_CA}")
    zone = str(LOCALTZ) if str(LOCALTZ) in available_timezones() else ""
    with sharing.using_cluster(lambda: Profile.load(cluster)):
        if sharing.is_shared(desk):
            sharing.put_into_service(desk)
        change_settings(
            desk, lambda old: replace(old, site=site, time_zone=old.time_zone or zone, mail=account)
        )
    if sharing.is_shared(desk):
        write_file(desk / sharing.KEY_FILE, sharing.handover(desk))  # without this computer's path


def mail_warnings(desk: Path) -> list[str]:
    """Return the mail settings that name something which the server lacks. Raises LocalError."""
    return [
        f"your mail account uses {what} on this computer; change that at the desk, under Settings"
        for what in _local_parts(Organisation.load(desk).mail, desk)
    ]


def _local_parts(account: MailAccount, desk: Path) -> Iterator[str]:
    if account.server and parse_server(account.server).is_loopback:
        yield "a mail server"
    if account.token_command:
        yield "a token command"
    if account.bounces and "://" not in account.bounces:
        yield "a mailbox file"
    if account.ca and not (desk / MAIL_CA).exists():
        yield "a CA certificate"
