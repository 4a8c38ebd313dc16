"""The provider with which members sign in. Everything raises LocalError.

The settings are a document beside the mail password, so all desks have them, and so do backups.
"""

import re
import ssl
from contextlib import suppress
from dataclasses import dataclass, field, replace
from enum import StrEnum, auto
from pathlib import Path
from urllib.parse import urlsplit

from cryptography.fernet import Fernet
from pydantic import TypeAdapter, ValidationError

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_common.address import address_problem, format_address, is_local_url
from quorate_common.messages import Message
from quorate_counting.publishing.code_count import Way
from quorate_office.accounts.disclosures import EVERYBODY, record_disclosure
from quorate_office.organisation.mail_account import SettingError, check_line
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.locks import retrying
from quorate_office.store.schema.documents import MAIL_PASSWORD, SIGN_IN

MAX_NAME_CHARS = 80
MAX_SETTING_CHARS = 500
MAX_CA_CHARS = 32 << 10
DISCOVERY_PATH = "/.well-known/openid-configuration"
GITHUB = "https://github.com"
GOOGLE = "https://accounts.google.com"
_ENTRA_HOSTS = {
    "login.microsoftonline.com",
    "login.microsoftonline.us",
    "sts.windows.net",
    "login.partner.microsoftonline.cn",
    "login.chinacloudapi.cn",
}
_PLAIN_URL = re.compile(r"[!$-\[\]-~]+")
"""Printable ASCII without a space, a quotation mark, `#` or a backslash."""


class Kind(StrEnum):
    """The protocol that a provider speaks."""

    OIDC = auto()
    GITHUB = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Provider:
    """A provider, and this organisation's client there.

    Attributes:
        name: the provider's name, as members know it.
        issuer: its address, or that of its discovery document, which may then name any issuer. For
            GitHub, it is empty or the address of an Enterprise Server.
        claim: the claim that the member list's accounts are. Empty for the provider's usual one.
        ca: the PEM certificate of a private CA, which then replaces the system's.
        trusts_addresses: an address counts as verified if the provider does not say.
        trusts_unverified: every address counts as verified, whatever the provider says.
        fresh_login: the provider must ask for the password again.
    """

    kind: Kind
    name: str
    issuer: str = ""
    client_id: str
    client_secret: str = field(repr=False)
    claim: str = ""
    ca: str = field(default="", repr=False)
    trusts_addresses: bool = False
    trusts_unverified: bool = False
    fresh_login: bool = True

    @property
    def base(self) -> str:
        """The issuer without a final slash. Pins belong to it."""
        return self.issuer.removesuffix(DISCOVERY_PATH).rstrip("/") or GITHUB

    @property
    def is_google(self) -> bool:
        """Whether it is Google, which never asks for the password again."""
        return self.base == GOOGLE

    @property
    def is_entra(self) -> bool:
        """Whether its address is one of Microsoft Entra's."""
        return urlsplit(self.issuer).hostname in _ENTRA_HOSTS

    @property
    def account_claim(self) -> str:
        """The claim that is compared with the member list's accounts."""
        if self.claim:
            return self.claim
        return "email" if self.is_google else "preferred_username"


@dataclass(frozen=True, slots=True)
class Settings:
    """A provider, and the Fernet key of the cookies of sign-ins that are under way."""

    provider: Provider
    key: str = field(repr=False)


_CODEC = TypeAdapter(Settings)


def read_settings(store: Store) -> Settings | None:
    """Return a store's settings, if sign-in is on."""
    content = Documents(store, MAIL_PASSWORD).get(SIGN_IN)
    try:
        return None if content is None else _CODEC.validate_json(content)
    except ValidationError:
        problem = f"{store.folder}: the settings for signing in are damaged; enter them again"
        raise local_error(problem, code="sign-in-damaged") from None


class SettingsReader:
    """Keeps a store open, to read the settings for each request. It never waits for the cluster."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._store: Store | None = None

    def read(self) -> Settings | None:
        """Return the settings, if sign-in is on."""
        if self._store is None or not self._store.is_on_disk:
            self._store = Store(self._folder, create=False, catch_up=False)
        return read_settings(self._store)


def load_provider(folder: Path) -> Provider | None:
    """Return a folder's provider, if sign-in is on."""
    with Store(folder, create=False) as store:
        settings = read_settings(store)
    return settings.provider if settings else None


def save_provider(folder: Path, provider: Provider) -> Provider:
    """Turn sign-in on, and return the provider as saved. Raises SettingError.

    An empty secret keeps the saved one, unless the kind, the issuer or the client has changed.
    """
    typed = _validate(provider)
    Organisation.load(folder)  # damaged settings would leave the ballots without the notice

    def save() -> Provider:
        with Store(folder) as store, store.transaction() as database:
            secret = typed.client_secret
            key = Fernet.generate_key().decode()
            old = None
            with suppress(LocalError):  # damaged settings are replaced
                old = read_settings(store)
                if old and _client_of(old.provider) == _client_of(typed):
                    secret = secret or old.provider.client_secret
                    key = old.key
            if not secret:
                raise _missing("client_secret")
            if old is None or _trust_in(old.provider) != _trust_in(typed):
                record_disclosure(store, Way.PROVIDER, EVERYBODY)
            new = Settings(replace(typed, client_secret=secret), key)
            Documents(store, MAIL_PASSWORD).put(SIGN_IN, _CODEC.dump_json(new))
            database.execute("DELETE FROM sign_in_tests")
        return new.provider

    saved = retrying(save)
    change_settings(folder, lambda old: replace(old, sign_in=saved.name))  # ballots name it
    return saved


def remove_provider(folder: Path) -> None:
    """Turn sign-in off. The pins stay, and count again if the same issuer returns."""

    def remove() -> None:
        with Store(folder) as store, store.transaction() as database:
            Documents(store, MAIL_PASSWORD).delete(SIGN_IN)
            database.execute("DELETE FROM sign_in_tests")
            database.execute("DELETE FROM sign_in_attempts")

    retrying(remove)
    change_settings(folder, lambda old: replace(old, sign_in=""))


def is_safe_url(url: str, *, may_be_local: bool = True) -> bool:
    """Return whether a URL is well-formed, and has HTTPS or stays on this machine."""
    with suppress(ValueError):
        parts = urlsplit(url)
        address = format_address(parts.hostname or "", parts.port or 443)
        is_plain = _PLAIN_URL.fullmatch(url) is not None and "@" not in parts.netloc
        is_local = may_be_local and parts.scheme == "http" and is_local_url(url)
        if is_plain and len(url) <= MAX_SETTING_CHARS and not address_problem(address):
            return parts.scheme == "https" or is_local
    return False


def _client_of(provider: Provider) -> tuple[Kind, str, str]:
    return provider.kind, provider.base, provider.client_id


def _trust_in(provider: Provider) -> Provider:
    """Return only those settings that decide who can sign in as a member."""
    return replace(provider, name="", client_secret="", fresh_login=True)


def _validate(typed: Provider) -> Provider:
    """Return a provider without the spaces around its values. Raises SettingError."""
    is_oidc = typed.kind == Kind.OIDC
    provider = replace(
        typed,
        name=typed.name.strip(),
        issuer=typed.issuer.strip(),
        client_id=typed.client_id.strip(),
        client_secret=typed.client_secret.strip(),
        claim=typed.claim.strip() if is_oidc else "",
        ca=typed.ca.strip(),
    )
    check_line("name", provider.name, MAX_NAME_CHARS)
    for name in ("issuer", "client_id", "client_secret", "claim"):
        check_line(name, getattr(provider, name), MAX_SETTING_CHARS)
    required = ("name", "issuer", "client_id") if is_oidc else ("name", "client_id")
    for name in required:
        if not getattr(provider, name):
            raise _missing(name)
    if provider.issuer and (not is_safe_url(provider.issuer) or "?" in provider.issuer):
        problem = "enter an address that begins with https://, such as https://login.example.org"
        raise SettingError("issuer", Message(problem, code="sign-in-address-invalid"))
    if provider.is_entra and provider.claim == "email":
        problem = "Microsoft Entra does not verify this claim; use preferred_username or oid"
        raise SettingError("claim", Message(problem, code="sign-in-entra-email"))
    if provider.ca and not _is_ca(provider.ca):
        problem = "paste a certificate that begins with -----BEGIN CERTIFICATE-----"
        raise SettingError("ca", Message(problem, code="sign-in-ca-invalid"))
    return provider


def _is_ca(text: str) -> bool:
    if len(text) > MAX_CA_CHARS or "PRIVATE KEY" in text:
        return False
    try:
        ssl.create_default_context(cadata=text)
    except (ssl.SSLError, TypeError, ValueError):
        return False
    return True


def _missing(name: str) -> SettingError:
    return SettingError(name, Message("fill in this field", code="sign-in-setting-missing"))
