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
"""How many sending times the queue keeps, so that a daily limit also holds if it is set late."""
# For estimates only: the time for one mail at a provider, and at a server on this machine.
ASSUMED_REMOTE_S = 0.3
ASSUMED_LOCAL_S = 0.005
MAX_TEXT_CHARS = 500
MAX_COUNT = 1_000_000
SMTP_PORTS: Mapping[str, int] = {"smtp": 587, "smtps": 465}
IMAP_PORTS: Mapping[str, int] = {"imaps": 993}
_RESERVED_DOMAINS = (".invalid", ".local", ".test", "@localhost")
_MAX_QUOTED_CHARS = 80
_DAY_S = 86_400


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
        address = email_validator.validate_email(
            typed[:MAX_TEXT_CHARS] + suffix, check_deliverability=False
        )
    except (email_validator.EmailNotValidError, UnicodeError):
        excerpt = typed[:_MAX_QUOTED_CHARS]
        raise local_error(
            f"{quoted(excerpt)} is not an e-mail address such as ann@example.org",
            code="mail-address-invalid",
            address=excerpt,
        ) from None
    return f"{address.local_part}@{address.ascii_domain.removesuffix(suffix)}"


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

    Without a scheme, the port decides, or else it is the first of `ports`. The error does not quote
    the URL, which might contain a password.
    """
    default_scheme = next(iter(ports))
    try:
        parts = urlsplit(typed if "://" in typed else f"//{typed}")
        schemes_by_port = {port: scheme for scheme, port in ports.items()}
        scheme = schemes_by_port.get(parts.port or 0, default_scheme)
        scheme = parts.scheme or scheme
        port = ports.get(scheme, 0) if parts.port is None else parts.port
        server = Server(scheme, parts.hostname or "", port, unquote(parts.path).strip("/"))
    except ValueError:
        server = None
    has_extras = any(char in typed for char in "@?#")  # a login, a query or a fragment
    if server is None or has_extras or not _is_usable(server, ports):
        example = f"{default_scheme}://mail.example.org:{ports[default_scheme]}"
        text = f"write the mail server as {example}, without user or password"
        raise local_error(text, code="mail-server-invalid", example=example)
    return server


def _is_usable(server: Server, ports: Mapping[str, int]) -> bool:
    if server.scheme not in ports or address_problem(format_address(server.host, server.port)):
        return False
    return not server.path or (server.scheme in IMAP_PORTS and server.path.isprintable())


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
        if self.has_imap_mailbox:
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
        """Return the least time in which `later` further mails can follow a first one."""
        interval_s = 60 / self.rate if self.rate else 0.0
        step_s = max(self.one_mail_s, interval_s)
        if not self.daily_limit:
            return later * step_s
        full_days, rest = divmod(later, self.daily_limit)
        day_s = max(_DAY_S, self.daily_limit * step_s)  # a low rate may need more than a day
        return full_days * day_s + rest * step_s

    @property
    def has_imap_mailbox(self) -> bool:
        """Whether bounces are read from a server, and not from a file."""
        return "://" in self.bounces

    @property
    def is_set_up(self) -> bool:
        """Whether the account has a server and a sender, which is the least that sending needs."""
        return bool(self.server and self.sender)

    @property
    def host(self) -> str:
        """The server's host, or empty."""
        return parse_server(self.server).host if self.server else ""
