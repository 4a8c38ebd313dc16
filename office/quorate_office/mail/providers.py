"""The servers and usual limits of common mail providers, so that an officer need not know them."""

from collections.abc import Mapping
from typing import NamedTuple

from quorate_office.organisation.mail_account import MailAccount
from quorate_office.organisation.microsoft_account import Cloud


class Provider(NamedTuple):
    """A provider whose login name is the address. The rest is as in `MailAccount`."""

    name: str
    server: str
    bounces: str
    rate: int = 0
    daily_limit: int = 0


MICROSOFT = "microsoft"
_GOOGLE = ("smtp://smtp.gmail.com", "imaps://imap.gmail.com")
PROVIDERS: Mapping[str, Provider] = {
    "gmail": Provider("Gmail", *_GOOGLE, daily_limit=500),
    "workspace": Provider("Google Workspace", *_GOOGLE, daily_limit=2000),
    MICROSOFT: Provider("Microsoft 365", Cloud().smtp, Cloud().imap, rate=30, daily_limit=10_000),
    "icloud": Provider("iCloud", "smtp://smtp.mail.me.com", "imaps://imap.mail.me.com"),
    "gmx": Provider("GMX", "smtp://mail.gmx.net", "imaps://imap.gmx.net"),
    "webde": Provider("WEB.DE", "smtp://smtp.web.de", "imaps://imap.web.de"),
}

_DOMAINS_THAT_KEEP_SENT_MAIL = (
    "gmail.com",
    "googlemail.com",
    "office365.com",
    "office365.us",
    "outlook.com",
    "outlook.cn",
)


def keeps_sent_mail(account: MailAccount) -> bool:
    """Return whether the account's server puts each mail, with its code, into the Sent folder."""
    host = account.host.lower()
    if not host.startswith(("smtp.", "smtp-mail.")):
        return False
    return any(host.endswith(f".{domain}") for domain in _DOMAINS_THAT_KEEP_SENT_MAIL)


def provider_in(cloud: Cloud) -> Provider:
    """Return Microsoft 365 with the servers of one of its clouds."""
    return PROVIDERS[MICROSOFT]._replace(server=cloud.smtp, bounces=cloud.imap)


def provider_of(account: MailAccount) -> str:
    """Return the key of the provider that an account is with, or "" for any other."""
    if account.user != account.sender:
        return ""
    keys = [key for key, provider in PROVIDERS.items() if provider.server == account.server]
    for key in keys:  # Gmail and Google Workspace differ only in their limit
        if PROVIDERS[key].daily_limit == account.daily_limit:
            return key
    return keys[0] if keys else ""
