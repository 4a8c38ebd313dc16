"""The organisation's settings, which are asked once and kept in the officer's folder.

Rule 1. `organisation.toml` and the logo are carried documents: the store carries them to other
        desks and into backups, but their files are what counts. So reading them needs no store.
        They have mode 0600, except by rule 4.
Rule 2. The mail password is a document of its own, so `organisation.toml` can be shown and copied.
Rule 3. Saving another mail host deletes the password first: it must not reach a different server.
        An account has a password or a sign-in to Microsoft, so saving one deletes the other.
Rule 4. If the folder has a subfolder `public`, saving copies there what the voting site shows, and
        nothing else. Anybody may read that copy, so web servers need no access to the folder.
"""

import re
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, field, fields, replace
from datetime import datetime
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import tomli_w

from quorate_client.acting import acting_officer
from quorate_client.errors import LocalError
from quorate_client.files.io import read_file, read_toml, write_file
from quorate_common.files.parsing import NotTextError, decode_text
from quorate_common.files.writing import PUBLIC
from quorate_common.messages import Message
from quorate_counting.publishing.code_count import Way
from quorate_office.accounts.disclosures import EVERYBODY, record_disclosure
from quorate_office.i18n import (
    DESK_LANGUAGES,
    LANGUAGES,
    SOURCE_LANGUAGE,
    Conventions,
    Edge,
    format_time,
)
from quorate_office.i18n.regions import check_region
from quorate_office.i18n.shares_word import MAX_WORD_CHARS, is_word
from quorate_office.letters.mailing import LetterElection, Mailing, parse_root_url
from quorate_office.network.lan import lan_url
from quorate_office.organisation.colour import COLOUR_PATTERN, MIN_CONTRAST, contrast_with_white
from quorate_office.organisation.mail_account import MailAccount, SettingError, check_line, checking
from quorate_office.organisation.microsoft_account import SignIn, get_sign_in, put_sign_in
from quorate_office.organisation.operator_site import operator_site
from quorate_office.store.database import Store
from quorate_office.store.documents import Documents
from quorate_office.store.schema.documents import (
    MAIL_PASSWORD,
    PUBLIC_SETTINGS,
    SETTINGS,
    SETTINGS_FILE,
)

# Views and commands need this limit too, and may not import the store.
from quorate_office.store.schema.documents import MAX_LOGO_BYTES as MAX_LOGO_BYTES  # noqa: PLC0414

FILE_NAME = SETTINGS_FILE
PASSWORD_FILE_NAME = "mail-password"  # noqa: S105 - a file's name
PUBLIC_FOLDER = "public"
MAX_NAME_CHARS = 200
LOGO_SUFFIXES = (".svg", ".png", ".webp", ".jpg", ".jpeg")


@dataclass(frozen=True, slots=True)
class Organisation:
    """The organisation that holds the elections. Empty means not set. Raises SettingError.

    Attributes:
        name: the name on pages, letters and mail.
        logo: the name of the logo's file in the officer's folder.
        time_zone: such as `Europe/Berlin`. Empty for this machine's.
        language: the language of letters and mail.
        contact: whom voters can ask for help.
        site: the address of the voting site.
        mail: the account that mail is sent through.
        colour: of the header and the buttons of members' pages and mails, as `#rrggbb`.
        sign_in: the provider that members can sign in with. Saving the provider sets it.
        region: the country whose form of dates, times and numbers is used, such as `US`.
        shares_word: the word in place of "weight" and "share", such as `tantièmes`.
    """

    name: str = ""
    logo: str = ""
    time_zone: str = ""
    language: str = SOURCE_LANGUAGE
    contact: str = ""
    site: str = ""
    mail: MailAccount = field(default_factory=MailAccount)
    colour: str = ""
    sign_in: str = ""
    region: str = ""
    shares_word: str = ""

    def __post_init__(self) -> None:
        for name in ("name", "sign_in"):
            check_line(name, getattr(self, name), MAX_NAME_CHARS)
        for name in ("logo", "time_zone", "contact", "site"):
            check_line(name, getattr(self, name))
        if self.logo and (Path(self.logo).name != self.logo or not _is_logo(self.logo)):
            raise _logo_error()
        if self.language not in LANGUAGES:
            raise SettingError("language", f"must be {' or '.join(LANGUAGES)}")
        if self.colour and not _is_legible(self.colour):
            problem = "must be a colour as #rrggbb that is dark enough for white text"
            raise SettingError("colour", Message(problem, code="setting-colour"))
        if self.site:
            with checking("site"):
                parse_root_url(self.site, allow_lan=True)
        _check_conventions(self.conventions)
        try:
            _ = self.zone
        except (KeyError, ValueError, OSError):
            problem = f"unknown time zone {self.time_zone!r}; try Europe/Berlin"
            raise SettingError(
                "time_zone", Message(problem, code="setting-zone", zone=self.time_zone)
            ) from None

    @classmethod
    def load(cls, folder: Path) -> "Organisation":
        """Read a folder's settings; without the file, nothing is set. Raises LocalError."""
        path = folder / FILE_NAME
        table = read_toml(path) if path.exists() else {}
        mail = table.pop("mail", {})
        try:
            if not isinstance(mail, dict):
                raise SettingError("mail", "must be a table: [mail]")  # noqa: TRY301
            _check_types(mail, MailAccount())
            account = MailAccount(**mail)
            _check_types(table, cls())
            return cls(**table, mail=account)
        except SettingError as error:
            raise LocalError(f"{path}: {error.field}: {error}") from None

    def with_hosted_site(self, folder: Path) -> "Organisation":
        """Return the settings with the `site` that links lead to now. Raises LocalError.

        That is the operator's, or else the one on a hall's network, or else this one.
        """
        site = operator_site(folder) or lan_url(folder) or self.site
        return replace(self, site=site)

    def save(self, folder: Path) -> None:
        """Replace all settings. To change some, use `change_settings`. Raises LocalError."""
        _save(folder, lambda: self)

    def document_language(self, officers: str = SOURCE_LANGUAGE) -> str:
        """Return the language of titles and documents.

        It is the organisation's. Only between English and German does the officer's, `officers`,
        decide: scripts rely on English documents from a German organisation's commands.
        """
        return officers if {officers, self.language} <= {SOURCE_LANGUAGE, "de"} else self.language

    @property
    def for_officers(self) -> "Organisation":
        """The settings for writing to officers and trustees: in one of the desk's languages."""
        return self if self.language in DESK_LANGUAGES else replace(self, language=SOURCE_LANGUAGE)

    @property
    def public_settings(self) -> bytes:
        """The content of a settings file that has only what the voting site shows."""
        table = {name: getattr(self, name) for name in PUBLIC_SETTINGS}
        return tomli_w.dumps(table).encode()

    def publish(self, folder: Path) -> None:
        """Bring the public copy up to date, if the folder has one (rule 4). Raises LocalError."""
        if (folder / PUBLIC_FOLDER).is_dir():
            logo_file = folder / self.logo
            logo = read_file(logo_file, limit=MAX_LOGO_BYTES) if logo_file.is_file() else b""
            self.save_public(folder / PUBLIC_FOLDER, logo)

    def save_public(self, copy: Path, logo: bytes) -> None:
        """Write the public settings and the logo's content into `copy`. Raises LocalError."""
        public = self if logo else replace(self, logo="")
        if public.logo:  # first, so that the settings never name a missing file
            _write_if_changed(copy / public.logo, logo)
        _write_if_changed(copy / FILE_NAME, public.public_settings)

    @property
    def zone(self) -> ZoneInfo | None:
        """The time zone, or None for this machine's."""
        return ZoneInfo(self.time_zone) if self.time_zone else None

    @property
    def conventions(self) -> Conventions:
        """How the organisation writes times and shares."""
        return Conventions(self.region, self.shares_word)

    def format_time(
        self, at: datetime, language: str = "", *, brief: bool = False, edge: Edge = Edge.START
    ) -> str:
        """Write a time in the organisation's zone and region, by default in its language."""
        local = at.astimezone(self.zone)
        language = language or self.language
        return format_time(local, language, brief=brief, region=self.region, edge=edge)

    def mailing(self, ballot: LetterElection | None) -> Mailing:
        """Return the settings of letters or mail for an election. Raises LocalError."""
        if not self.site:
            problem = "enter the address of the voting site in the settings first"
            raise SettingError("site", Message(problem, code="setting-no-site"))
        site = parse_root_url(self.site, allow_lan=True)
        return Mailing(
            self.name, self.contact, (site,), self.zone, ballot, conventions=self.conventions
        )


def _check_conventions(conventions: Conventions) -> None:
    try:
        check_region(conventions.region)
    except ValueError as error:
        raise SettingError("region", str(error)) from None
    if conventions.shares_word and not is_word(conventions.shares_word):
        most = MAX_WORD_CHARS
        problem = f"must be at most {most} letters, digits, spaces or hyphens, such as tantièmes"
        raise SettingError("shares_word", Message(problem, code="setting-shares-word", most=most))


def _write_if_changed(path: Path, content: bytes) -> None:
    if not path.exists() or read_file(path, limit=MAX_LOGO_BYTES) != content:
        write_file(path, content, mode=PUBLIC)


def change_settings(
    folder: Path,
    change: Callable[[Organisation], Organisation],
    *,
    logo: tuple[str, bytes] | None = None,
    password: str | None = None,
    sign_in: SignIn | None = None,
) -> Organisation:
    """Change the settings in one transaction, and return them. Raises LocalError.

    Args:
        folder: the officer's folder.
        change: makes the new settings from the stored ones. It may be called twice.
        logo: the name and the content of a new logo's file.
        password: the mail account's new password. An empty one deletes it.
        sign_in: the mail account's new sign-in to Microsoft.
    """
    check_line("password", password or "")
    logo_name = _logo_name(*logo) if logo else ""
    logo_content = logo[1] if logo else None

    def new_settings() -> Organisation:
        new = change(Organisation.load(folder))
        if new.site:
            with checking("site"):
                parse_root_url(new.site)  # a hall's plain address is never stored
        return replace(new, logo=logo_name) if logo_name else new

    new_settings()  # raises before the store is opened, so that a refusal creates none
    if sign_in:
        password = ""  # rule 3
    return _save(folder, new_settings, logo_content, password, sign_in)


def _save(
    folder: Path,
    new_settings: Callable[[], Organisation],
    logo: bytes | None = None,
    password: str | None = None,
    sign_in: SignIn | None = None,
) -> Organisation:
    with Store(folder) as store:
        settings = Documents(store, SETTINGS)
        passwords = Documents(store, MAIL_PASSWORD)
        while True:
            with store.transaction():
                new = new_settings()
                is_stale = _outdates_password(folder, new.mail, is_replaced=password is not None)
                if is_stale and passwords.get(PASSWORD_FILE_NAME) is not None:
                    passwords.delete(PASSWORD_FILE_NAME)
                    continue  # commit that first (rule 3): the settings' file is not rolled back
                for way in _redirections(folder, new):
                    record_disclosure(store, way, EVERYBODY)
                if logo:
                    settings.put(new.logo, logo)
                settings.put(FILE_NAME, _to_toml(new))
                if password is not None:
                    _put_password(passwords, password)
                former_sign_in = get_sign_in(store)
                if sign_in:
                    put_sign_in(store, sign_in)
                elif former_sign_in and (password or not former_sign_in.serves(new.mail)):
                    put_sign_in(store, None)
                new.publish(folder)
                return new


def _redirections(folder: Path, new: Organisation) -> list[Way]:
    """Return how a hosted desk's new settings send codes elsewhere. A first value does not."""
    if not acting_officer():
        return []
    former = Organisation.load(folder)
    ways = list[Way]()
    # Returned mail goes to the sender's address, with its code.
    former_mailbox = (former.mail.server, former.mail.user, former.mail.sender)
    if former.mail.server and former_mailbox != (new.mail.server, new.mail.user, new.mail.sender):
        ways.append(Way.MAIL_ACCOUNT)
    # A site reads the code in each link that leads to it.
    former_site = former.with_hosted_site(folder).site.rstrip("/")
    if former_site and former_site != new.with_hosted_site(folder).site.rstrip("/"):
        ways.append(Way.SITE)
    return ways


def _to_toml(organisation: Organisation) -> bytes:
    return tomli_w.dumps(asdict(organisation)).encode()


def _outdates_password(folder: Path, account: MailAccount, *, is_replaced: bool) -> bool:
    """Return whether the stored password must be gone before this account is saved."""
    try:
        former = Organisation.load(folder).mail
    except LocalError:  # nobody can tell which server it was for
        return True
    has_other_host = former.host not in {"", account.host}
    return has_other_host or (is_replaced and former != account)


def _logo_name(file_name: str, content: bytes) -> str:
    if not _is_logo(file_name) or not 0 < len(content) <= MAX_LOGO_BYTES:
        raise _logo_error()
    return f"organisation-logo{Path(file_name).suffix.lower()}"


def load_password(folder: Path) -> str:
    """Return the mail account's password, or an empty string. Raises LocalError."""
    with Store(folder, create=False) as store:
        content = Documents(store, MAIL_PASSWORD).get(PASSWORD_FILE_NAME) or b""
    try:
        return decode_text(content).rstrip("\r\n")
    except NotTextError as error:
        raise LocalError(f"{folder / PASSWORD_FILE_NAME}: {error}") from None


def _put_password(passwords: Documents, password: str) -> None:
    if password:
        passwords.put(PASSWORD_FILE_NAME, f"{password}\n".encode())
    else:
        passwords.delete(PASSWORD_FILE_NAME)


def _check_types(table: Mapping[str, Any], defaults: Organisation | MailAccount) -> None:
    """Raise SettingError unless each key is a field of `defaults`, with a value of its type."""
    types = {setting.name: type(getattr(defaults, setting.name)) for setting in fields(defaults)}
    for name, value in table.items():
        if name not in types:
            raise SettingError(name, f"there is no such setting; there are {', '.join(types)}")
        if type(value) is not types[name]:
            expected = "a whole number" if types[name] is int else "a text in quotation marks"
            raise SettingError(name, f"must be {expected}")


def _is_legible(colour: str) -> bool:
    is_colour = re.fullmatch(COLOUR_PATTERN, colour) is not None
    return is_colour and contrast_with_white(colour) >= MIN_CONTRAST


def _is_logo(file_name: str) -> bool:
    return Path(file_name).suffix.lower() in LOGO_SUFFIXES


def _logo_error() -> SettingError:
    most = MAX_LOGO_BYTES >> 10
    problem = f"choose an SVG, PNG, WebP or JPEG file of at most {most} KiB"
    return SettingError("logo", Message(problem, code="setting-logo", most=most))
