"""The organisation's settings, which are asked once and kept in the officer's folder.

Rule 1. Every file is replaced atomically and has mode 0600.
Rule 2. The mail password has a file of its own, so `organisation.toml` can be shown and copied.
Rule 3. Saving another mail host deletes the password, which must not reach a different server.
"""

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field, fields
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import tomli_w

from quorate_client.errors import LocalError
from quorate_client.files.io import read_file, read_toml, write_file, writing
from quorate_common.messages import Message
from quorate_office.i18n import LANGUAGES, SOURCE_LANGUAGE
from quorate_office.letters.mailing import LetterElection, Mailing, parse_root_url
from quorate_office.mail_account import MailAccount, SettingError, check_line, checking

FILE_NAME = "organisation.toml"
PASSWORD_FILE_NAME = "mail-password"  # noqa: S105 - a file's name
MAX_NAME_CHARS = 200
MAX_LOGO_BYTES = 256 << 10
LOGO_SUFFIXES = (".svg", ".png", ".webp", ".jpg", ".jpeg")


@dataclass(frozen=True, slots=True)
class Organisation:
    """Who holds the elections. Empty means not set. Raises SettingError.

    Attributes:
        name: the name on pages, letters and mail.
        logo: the name of the logo's file in the officer's folder; see `store_logo`.
        time_zone: such as `Europe/Berlin`. Empty for this machine's.
        language: the language of letters and mail.
        contact: whom voters can ask for help.
        site: the address of the voting site.
        mail: the account that mail is sent through.
    """

    name: str = ""
    logo: str = ""
    time_zone: str = ""
    language: str = SOURCE_LANGUAGE
    contact: str = ""
    site: str = ""
    mail: MailAccount = field(default_factory=MailAccount)

    def __post_init__(self) -> None:
        check_line("name", self.name, MAX_NAME_CHARS)
        for name in ("logo", "time_zone", "contact", "site"):
            check_line(name, getattr(self, name))
        if self.logo and (Path(self.logo).name != self.logo or not _is_logo(self.logo)):
            raise _logo_error()
        if self.language not in LANGUAGES:
            raise SettingError("language", f"must be {' or '.join(LANGUAGES)}")
        if self.site:
            with checking("site"):
                parse_root_url(self.site)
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
            account = MailAccount(**_typed(mail, MailAccount()))
            return cls(**_typed(table, cls()), mail=account)
        except SettingError as error:
            raise LocalError(f"{path}: {error.field}: {error}") from None

    def save(self, folder: Path) -> None:
        """Write the settings. Raises LocalError.

        To change the mail host and its password, call `save_password` afterwards.
        """
        try:
            former_host = Organisation.load(folder).mail.host
        except LocalError:
            former_host = None
        if former_host not in {"", self.mail.host}:
            save_password(folder, "")
        write_file(folder / FILE_NAME, tomli_w.dumps(asdict(self)).encode())

    @property
    def zone(self) -> ZoneInfo | None:
        """The time zone, or None for this machine's."""
        return ZoneInfo(self.time_zone) if self.time_zone else None

    def mailing(self, ballot: LetterElection | None) -> Mailing:
        """Return the settings of letters or mail for an election. Raises LocalError."""
        if not self.site:
            problem = "the address of the voting site is not set"
            raise SettingError("site", Message(problem, code="setting-no-site"))
        return Mailing(self.name, self.contact, (parse_root_url(self.site),), self.zone, ballot)


def store_logo(folder: Path, file_name: str, content: bytes) -> str:
    """Copy a logo into the folder, and return the value for `logo`. Raises LocalError."""
    if not _is_logo(file_name) or not 0 < len(content) <= MAX_LOGO_BYTES:
        raise _logo_error()
    name = f"organisation-logo{Path(file_name).suffix.lower()}"
    write_file(folder / name, content)
    return name


def load_password(folder: Path) -> str:
    """Return the mail account's password, or an empty string. Raises LocalError."""
    path = folder / PASSWORD_FILE_NAME
    try:
        return read_file(path).decode("utf-8-sig").rstrip("\r\n") if path.exists() else ""
    except UnicodeDecodeError:
        raise LocalError(f"{path}: not valid UTF-8") from None


def save_password(folder: Path, password: str) -> None:
    """Store the mail account's password; an empty one deletes it. Raises LocalError."""
    check_line("password", password)
    path = folder / PASSWORD_FILE_NAME
    if password:
        write_file(path, f"{password}\n".encode())
    else:
        with writing(path):
            path.unlink(missing_ok=True)


def _typed(table: Mapping[str, Any], defaults: Organisation | MailAccount) -> Mapping[str, Any]:
    """Return `table` if its keys are fields of `defaults`, with values of the same types."""
    types = {each.name: type(getattr(defaults, each.name)) for each in fields(defaults)}
    for name, value in table.items():
        if name not in types:
            raise SettingError(name, f"there is no such setting; there are {', '.join(types)}")
        if type(value) is not types[name]:
            expected = "a whole number" if types[name] is int else "a text in quotation marks"
            raise SettingError(name, f"must be {expected}")
    return table


def _is_logo(file_name: str) -> bool:
    return Path(file_name).suffix.lower() in LOGO_SUFFIXES


def _logo_error() -> SettingError:
    most = MAX_LOGO_BYTES >> 10
    problem = f"must be an SVG, PNG, WebP or JPEG file of at most {most} KiB"
    return SettingError("logo", Message(problem, code="setting-logo", most=most))
