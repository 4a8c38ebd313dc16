"""The organisation's mail account, and the parsing of e-mail addresses and mail servers' URLs."""

from collections.abc import Generator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import ip_address
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

from quorate_client.errors import LocalError, local_error
from quorate_common.address import address_problem, format_address
from quorate_common.messages import Message, message_of
from quorate_common.system import split_command
from quorate_counting.display import quoted

KEPT_HANDOVERS = 10_000
"""The times of so many mails are kept, so that a daily limit also holds if it is entered late."""
ASSUMED_REMOTE_S = 0.3
ASSUMED_LOCAL_S = 0.005
"""For estimates only: the time for one mail at a provider, and at a server on this machine."""
MAX_TEXT_CHARS = 500
MAX_COUNT = 1_000_000
SMTP_PORTS: Mapping[str, int] = {"smtp": 587, "smtps": 465}
IMAP_PORTS: Mapping[str, int] = {"imaps": 993}
_RESERVED_DOMAINS = (".invalid", ".local", ".test", "@localhost")


class SettingError(LocalError):
    """A setting has an unusable value. `field` names it, and the message says why."""

    def __init__(self, field: str, problem: str) -> None:
        super().__init__(problem)
        self.field = field


@contextmanager
def checking(field: str) -> Generator[None]:
    """Report a LocalError as the SettingError of `field`."""
    try:
        yield
    except LocalError as error:
        raise SettingError(field, message_of(error)) from None


def check_line(field: str, text: str, most: int = MAX_TEXT_CHARS) -> None:
    """Raise SettingError unless `text` is one line of at most `most` characters."""
    has_control = any(char < " " or "\x7f" <= char <= "\x9f" for char in text)
    has_surrogate = any("\ud800" <= char <= "\udfff" for char in text)
    if len(text) > most or has_control or has_surrogate or len(text.splitlines()) > 1:
        problem = f"enter one line of text, with at most {most} characters"
        raise SettingError(field, Message(problem, code="setting-not-a-line", most=most))


@lru_cache(1 << 17)  # a run looks at each address several times
def parse_email(typed: str) -> str:
    """Return one bare e-mail address, with its domain in ASCII. Raises LocalError."""
    import email_validator  # noqa: PLC0415 - slow to import

    # The library refuses reserved domains, which an internal server or a practice may well use.
    suffix = ".org" if typed.lower().endswith(_RESERVED_DOMAINS) else ""
    try:
        found = email_validator.validate_email(
            typed[:MAX_TEXT_CHARS] + suffix, check_deliverability=False
        )
    except (email_validator.EmailNotValidError, UnicodeError):
        raise local_error(
            f"{quoted(typed[:80])} is not an e-mail address such as ann@example.org",
            code="mail-address-invalid",
            address=typed[:80],
        ) from None
    return f"{found.local_part}@{found.ascii_domain.removesuffix(suffix)}"


class Server(NamedTuple):
    """A mail server. `path` is an IMAP server's folder."""

    scheme: str
    host: str
    port: int
    path: str = ""

    def __str__(self) -> str:
        return f"{self.scheme}://{format_address(self.host, self.port)}"

    @property
    def is_loopback(self) -> bool:
        """Whether a connection to it stays on this machine."""
        try:
            return ip_address(self.host).is_loopback
        except ValueError:
            return self.host == "localhost"


def parse_server(typed: str, ports: Mapping[str, int] = SMTP_PORTS) -> Server:
    """Parse a URL with a scheme of `ports`, or `HOST[:PORT]`. Raises LocalError.

    The error does not quote the URL, which might contain a password.
    """
    usual = next(iter(ports))
    try:
        parts = urlsplit(typed if "://" in typed else f"//{typed}")
        by_port = (name for name, port in ports.items() if port == parts.port)
        scheme = parts.scheme or next(by_port, usual)
        port = ports.get(scheme, 0) if parts.port is None else parts.port
        server = Server(scheme, parts.hostname or "", port, unquote(parts.path).strip("/"))
    except ValueError:
        server = Server("", "", 0)
    has_extras = set(typed) & set("@?#") or (server.path and server.scheme not in IMAP_PORTS)
    is_valid = server.scheme in ports and not address_problem(str(server).partition("://")[2])
    if has_extras or not is_valid or not server.path.isprintable():
        example = f"{usual}://mail.example.org:{ports[usual]}"
        text = f"write the mail server as {example}, without user or password"
        raise local_error(text, code="mail-server-invalid", example=example)
    return server


@dataclass(frozen=True, slots=True)
class MailAccount:
    """The account that mail is sent through. Empty means not set. Raises SettingError.

    Attributes:
        server: `smtp://HOST[:587]` for STARTTLS, or `smtps://HOST[:465]` for TLS from the start.
        user: the login name. Empty if the server needs no login.
        sender: the address that mail comes from, and that replies and bounces go to.
        rate: the most mails in a minute, or 0 for no limit.
        daily_limit: the most mails in 24 hours, or 0 for no limit.
        token_command: a command that prints an XOAUTH2 access token, instead of a password.
        bounces: the mailbox that bounces arrive in: `imaps://HOST[:993][/FOLDER]` with the same
            login, or the path of an mbox file or a Maildir.
        ca: the path of a CA certificate to verify the servers with, instead of the system's.
    """

    server: str = ""
    user: str = ""
    sender: str = ""
    rate: int = 0
    daily_limit: int = 0
    token_command: str = ""
    bounces: str = ""
    ca: str = ""

    def __post_init__(self) -> None:
        for field in ("server", "user", "sender", "token_command", "bounces", "ca"):
            check_line(field, getattr(self, field))
        for field in ("rate", "daily_limit"):
            if not 0 <= getattr(self, field) <= MAX_COUNT:
                problem = f"enter a whole number from 0 to {MAX_COUNT}"
                raise SettingError(field, Message(problem, code="setting-count", most=MAX_COUNT))
        if self.server:
            with checking("server"):
                parse_server(self.server)
        if self.sender:
            with checking("sender"):
                parse_email(self.sender)
        if "://" in self.bounces:
            with checking("bounces"):
                parse_server(self.bounces, IMAP_PORTS)
        try:
            split_command(self.token_command)
        except ValueError as error:
            raise SettingError("token_command", f"is not a command: {error}") from None

    @property
    def one_mail_s(self) -> float:
        """How long the server is assumed to take for a mail."""
        is_local = bool(self.server) and parse_server(self.server).is_loopback
        return ASSUMED_LOCAL_S if is_local else ASSUMED_REMOTE_S

    def span_s(self, later: int) -> float:
        """Return the least time from one mail to that so many places behind it."""
        step_s = max(self.one_mail_s, 60 / self.rate if self.rate else 0.0)
        days, rest = divmod(later, self.daily_limit) if self.daily_limit else (0, later)
        return days * max(86_400, self.daily_limit * step_s) + rest * step_s

    @property
    def is_set_up(self) -> bool:
        """Whether it has what sending needs at least."""
        return bool(self.server and self.sender)

    @property
    def host(self) -> str:
        """The server's host, or empty."""
        return parse_server(self.server).host if self.server else ""
