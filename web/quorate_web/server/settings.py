"""`web.toml`: the web server's settings.

Rule 1. Without a certificate the server listens on loopback only, so that codes never cross the
        network in plaintext. `behind_proxy` declares that a proxy provides TLS, and
        `plain_lan` accepts plaintext at one address of a local network.
Rule 2. Relative paths start at the folder of `web.toml`.
"""

from ipaddress import IPv4Network, IPv6Network, ip_address, ip_network
from pathlib import Path
from typing import Annotated, Self, cast
from urllib.parse import urlsplit
from zoneinfo import ZoneInfo

from pydantic import (
    BaseModel,
    ConfigDict,
    Field,
    ValidationError,
    ValidationInfo,
    field_validator,
    model_validator,
)

from quorate_client import LocalError
from quorate_client.files.io import read_toml
from quorate_common.address import parse_address
from quorate_common.logs import LogFormat
from quorate_common.messages import describe_setting_error
from quorate_office.accounts.address import PORTAL_PATH
from quorate_office.i18n import LANGUAGES, Conventions
from quorate_office.i18n.regions import check_region
from quorate_office.i18n.shares_word import MAX_WORD_CHARS, is_word
from quorate_office.network.lan import is_lan_address
from quorate_office.organisation.colour import (
    COLOUR_PATTERN,
    MIN_CONTRAST,
    USUAL_COLOUR,
    contrast_with_white,
)
from quorate_web.server.middleware.rate_limit import Rate

Network = IPv4Network | IPv6Network
Language = str
"""One of `quorate_office.i18n.LANGUAGES`."""
LOGO_TYPES = {
    ".jpeg": "image/jpeg",
    ".jpg": "image/jpeg",
    ".png": "image/png",
    ".svg": "image/svg+xml",
    ".webp": "image/webp",
}
"""The media type of each allowed logo file suffix."""
MAX_LOGO_BYTES = 256 << 10
_DESK_URL = r"^(https://[^/?#@\s]+/?|http://(localhost|127\.0\.0\.1)(:[0-9]+)?/?)?$"
"""An HTTPS origin, an HTTP origin on this machine, or nothing."""
_DOMAIN = r"^([a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)+)?$"
"""A domain of at least two labels, or nothing."""
IPV4_MAPPED_PREFIX_BITS = 96
"""The length of `::ffff:`, which comes before an IPv4 address that is written as IPv6."""


_Limit = Annotated[int, Field(ge=1, le=1_000_000)]


class ServerLimits(BaseModel):
    """`[limits]`. The defaults are sized for a hall of 5,000 phones behind one address.

    Rates count for each client address and minute. A minute's worth may come at once.
    """

    model_config = ConfigDict(extra="forbid", frozen=True)

    connections: _Limit = 8000
    """The most open connections. At the limit, idle ones are closed first."""
    connections_per_address: _Limit = 7500
    """The most open connections from one client address. Trusted proxies are exempt."""
    requests_per_minute: _Limit = 60_000
    """The rate limit on pages and calls. Static files do not count."""
    logins_per_minute: _Limit = 15_000
    """The rate limit on login attempts. A login with JavaScript counts twice."""
    records_per_minute: _Limit = 1500
    """The rate limit on downloads of sealed elections' records."""

    @property
    def requests(self) -> Rate:
        """The rate limit on pages and calls; static files do not count."""
        return _rate("requests_per_minute", self.requests_per_minute)

    @property
    def logins(self) -> Rate:
        """The rate limit on login attempts."""
        return _rate("logins_per_minute", self.logins_per_minute)

    @property
    def records(self) -> Rate:
        """The rate limit on downloads of sealed elections' records."""
        return _rate("records_per_minute", self.records_per_minute)


def _rate(setting: str, per_minute: int) -> Rate:
    return Rate(per_minute, per_minute, f"limits.{setting}")


class Settings(BaseModel):
    """The settings of one web server."""

    model_config = ConfigDict(extra="forbid", frozen=True)

    cluster: Path
    """The path of the cluster's `cluster.toml`. Officers' certificates in it are not used."""
    listen: str = "127.0.0.1:7800"
    """`HOST:PORT` to listen on. Beyond loopback it needs `certificate` or `behind_proxy`."""
    certificate: Path | None = None
    """The TLS certificate with its intermediates, in PEM. It is reloaded when it changes."""
    key: Path | None = None
    """The certificate's private key, in PEM and without a passphrase."""
    behind_proxy: bool = False
    """Serve plain HTTP beyond loopback, because a reverse proxy terminates TLS."""
    plain_lan: bool = False
    """Serve plain HTTP at a private address, as `quorate start --lan` does. It exposes codes."""
    trusted_proxies: tuple[str, ...] = ()
    """Addresses or networks whose X-Forwarded-For and X-Forwarded-Proto headers are trusted."""
    site_urls: tuple[str, ...] = ()
    """Every address of the voting site, including this server's: `https://vote1.example.org`."""
    entrances: tuple[str, ...] = ()
    """The earlier name of `site_urls`. Set only one of the two."""
    cookie_domain: Annotated[str, Field(pattern=_DOMAIN)] = ""
    """The parent domain of all `site_urls`. With it, a login at one address is valid at all."""
    organisation: Annotated[str, Field(min_length=1, max_length=200)] = "Quorate"
    """The name at the top of every page."""
    contact: Annotated[str, Field(max_length=500)] = ""
    """Whom voters can ask for help, shown at the foot of every page."""
    language: Language = "en"
    """The language for browsers that ask for none of the available ones, such as `en` or `de`."""
    time_zone: str = "UTC"
    """The time zone for certificates and for browsers without JavaScript: `Europe/Berlin`."""
    region: str = ""
    """The country whose form of dates and times is used, such as `US`."""
    shares_word: str = ""
    """The word in place of "weight" and "share", such as `tantièmes`."""
    logo: Path | None = None
    """The logo at the top of every page: SVG, PNG, WebP or JPEG, at most 256 KiB."""
    colour: Annotated[str, Field(pattern=COLOUR_PATTERN)] = USUAL_COLOUR
    """The colour of the header and buttons, as `#rrggbb`. It must be dark enough for white."""
    desk_folder: Path | None = None
    """A desk's folder. Its settings override those from `organisation` to `colour`.

    Once a desk is shared, they come from the cluster instead.
    """
    desk_url: Annotated[str, Field(pattern=_DESK_URL)] = ""
    """A hosted desk on another machine. Those settings are copied from it into `desk_folder`."""
    portal: bool = False
    """Whether `quorate start` runs the portal. Its `--portal` and `--no-portal` set this."""
    portal_upstream: str = ""
    """A desk's `--portal-listen`, or a Unix socket. This server then has its portal at /portal."""
    portal_url: Annotated[str, Field(pattern=_DESK_URL, validate_default=True)] = ""
    """In place of `portal_upstream`: the address of a portal that has a host name of its own."""
    portal_mails: bool = True
    """If false, pages do not offer "Send my link again". A desk without a mail account sets it."""
    sign_in: Annotated[str, Field(max_length=200)] = ""
    """The members' sign-in provider, which ballots name. The desk's setting overrides it."""
    workers: Annotated[int, Field(ge=1, le=64)] = 1
    """How many processes serve the pages. Each uses one core, and has its own `limits`."""
    log_format: LogFormat = "text"
    """`text` for readable lines, or `json` for one object a line."""
    limits: ServerLimits = ServerLimits()
    """Connection limits and rate limits."""

    @field_validator("listen")
    @classmethod
    def _is_address(cls, value: str) -> str:
        parse_address(value)
        return value

    @field_validator("trusted_proxies")
    @classmethod
    def _are_networks(cls, value: tuple[str, ...]) -> tuple[str, ...]:
        for network in value:
            try:
                ip_network(network)
            except ValueError:
                raise ValueError(
                    f"{network!a:.80} is not an IP address or network, "
                    "such as 10.0.0.1 or 10.0.0.0/8"
                ) from None
        return value

    @field_validator("portal_upstream")
    @classmethod
    def _is_upstream(cls, value: str) -> str:
        if value and not value.startswith("/"):
            parse_address(value)
        return value

    @field_validator("portal_url")
    @classmethod
    def _as_start_of_links(cls, value: str, info: ValidationInfo) -> str:
        """Return how pages begin a link to the portal: with its origin, or with its path here."""
        if not info.data.get("portal_upstream"):
            return value.removesuffix("/")
        if value:
            raise ValueError("set either this or portal_upstream")
        return PORTAL_PATH

    @field_validator("language")
    @classmethod
    def _is_language(cls, value: str) -> str:
        if value not in LANGUAGES:
            raise ValueError(f"must be {' or '.join(map(repr, LANGUAGES))}")
        return value

    @field_validator("time_zone")
    @classmethod
    def _is_zone(cls, value: str) -> str:
        try:
            ZoneInfo(value)
        except (KeyError, ValueError, OSError):
            raise ValueError("there is no such time zone; write it as Europe/Berlin") from None
        return value

    @field_validator("region")
    @classmethod
    def _is_region(cls, value: str) -> str:
        check_region(value)
        return value

    @field_validator("shares_word")
    @classmethod
    def _is_word(cls, value: str) -> str:
        if value and not is_word(value):
            raise ValueError(f"must be at most {MAX_WORD_CHARS} letters, digits, spaces or hyphens")
        return value

    @field_validator("colour")
    @classmethod
    def _is_legible(cls, value: str) -> str:
        contrast = contrast_with_white(value)
        if contrast < MIN_CONTRAST:
            raise ValueError(
                f"is too light for white text ({contrast:.1f}:1, {MIN_CONTRAST} is the minimum)"
            )
        return value

    @field_validator("logo")
    @classmethod
    def _is_picture(cls, value: Path | None) -> Path | None:
        if value is None:
            return None
        if value.suffix.lower() not in LOGO_TYPES:
            raise ValueError(f"must end in {', '.join(LOGO_TYPES)}")
        if not value.is_file() or value.stat().st_size > MAX_LOGO_BYTES:
            raise ValueError(
                f"{value}: is not a file, or is larger than {MAX_LOGO_BYTES >> 10} KiB"
            )
        return value

    @field_validator("site_urls", "entrances")
    @classmethod
    def _are_origins(cls, value: tuple[str, ...]) -> tuple[str, ...]:
        urls = tuple(url.removesuffix("/") for url in value)  # letters have the slash
        for url in urls:
            parts = urlsplit(url)
            has_host = parts.scheme in {"http", "https"} and bool(parts.hostname)
            if not has_host or parts.path or parts.query:
                raise ValueError(
                    f"{url!a:.80} is not a site address, such as https://vote.example.org"
                )
        return urls

    @model_validator(mode="after")
    def _is_safe(self) -> Self:
        if (self.certificate is None) != (self.key is None):
            raise ValueError("certificate and key must be set together")
        host, _ = self.address
        allows_plaintext = is_loopback(self.listen) or (self.plain_lan and is_lan_address(host))
        if self.certificate is None and not self.behind_proxy and not allows_plaintext:
            raise ValueError(
                "listen: other machines need a certificate (certificate, key), or a proxy that has "
                "one (behind_proxy = true)"
            )
        if self.desk_url and self.desk_folder is None:
            raise ValueError("desk_url needs a desk_folder that this server may write to")
        if self.site_urls and self.entrances:
            raise ValueError("entrances is the earlier name of site_urls; set only site_urls")
        if self.cookie_domain and not all(
            _is_within_domain(site_host, self.cookie_domain) for site_host in self._site_hosts
        ):
            raise ValueError(f"cookie_domain: a site address is not within {self.cookie_domain}")
        return self

    @property
    def conventions(self) -> Conventions:
        """The organisation's region and its word for shares."""
        return Conventions(self.region, self.shares_word)

    @property
    def urls(self) -> tuple[str, ...]:
        """Every address of the voting site, under whichever name the file sets them."""
        return self.site_urls or self.entrances

    @property
    def _site_hosts(self) -> list[str]:
        return [str(urlsplit(url).hostname) for url in self.urls]

    @property
    def moves_logins(self) -> bool:
        """Whether a page's script takes the login along to another server (`session`, rule 7).

        It does if the other addresses are names below the first, with cookies of their own.
        """
        if len(self.urls) <= 1 or self.cookie_domain:
            return False
        first_host, *other_hosts = self._site_hosts
        return all(host.endswith(f".{first_host}") for host in other_hosts)

    @property
    def address(self) -> tuple[str, int]:
        """The host and port to listen on."""
        return parse_address(self.listen)

    @property
    def proxies(self) -> tuple[Network, ...]:
        """The networks of the trusted proxies."""
        return tuple(_unmapped(ip_network(network)) for network in self.trusted_proxies)


def load_settings(
    path: Path,
    *,
    listen: str | None = None,
    desk_folder: Path | None = None,
    portal_url: str = "",
    portal_upstream: str = "",
) -> Settings:
    """Read `web.toml`. Raises LocalError."""
    table = read_toml(path)
    if listen is not None:
        table["listen"] = listen
    if desk_folder is not None:
        table["desk_folder"] = desk_folder
    if portal_url:
        table["portal_url"] = portal_url
    if portal_upstream:
        table["portal_upstream"] = portal_upstream
    for name in ("cluster", "certificate", "key", "logo", "desk_folder"):
        if isinstance(table.get(name), str):
            table[name] = path.parent / cast("str", table[name])
    try:
        return Settings.model_validate(table)
    except ValidationError as errors:
        raise LocalError(f"{path}: {_first_error(errors)}") from None


def _first_error(errors: ValidationError) -> str:
    """Return the first validation error as one line."""
    error = errors.errors(include_url=False, include_input=False)[0]
    setting = ".".join(map(str, error["loc"]))
    problem = describe_setting_error(error["type"], error["msg"], error.get("ctx", {}))
    more = errors.error_count() - 1
    rest = f" (and {more} more)" if more else ""
    return f"{setting}: {problem}{rest}" if setting else f"{problem}{rest}"


def _unmapped(network: Network) -> Network:
    """Return an IPv4-mapped network (::ffff:10.0.0.0/104) as IPv4, and any other as it is."""
    if isinstance(network, IPv6Network) and network.network_address.ipv4_mapped:
        prefix_length = network.prefixlen - IPV4_MAPPED_PREFIX_BITS
        return IPv4Network((network.network_address.ipv4_mapped, prefix_length))
    return network


def _is_within_domain(host: str, domain: str) -> bool:
    return host == domain or host.endswith(f".{domain}")


def is_loopback(listen: str) -> bool:
    """Return whether only this machine can reach `HOST:PORT`."""
    host, _ = parse_address(listen)
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
