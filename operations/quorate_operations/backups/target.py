"""The off-site setting: one value that names a target and its credentials.

Rule 1: no error, `str` or `repr` has a part of the value that could be a credential.
Rule 2: a value that can be read in two ways is refused, since a guess could send the password to
another host.
"""

import base64
import os
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Self
from urllib.parse import quote, unquote

from quorate_client import LocalError
from quorate_common.files.reading import KIB, read_bytes
from quorate_operations.hostnames import is_loopback

ENVIRONMENT = "QUORATE_BACKUP_OFF_SITE"
MAX_LENGTH = 16 * KIB
OWN_REMOTE = "rclone"
"""The scheme of a remote in the operator's own rclone configuration."""
_OPTIONS = {  # the options after the ? that each scheme takes
    "s3": ("region", "versioned"),
    "s3+http": ("region", "plaintext", "versioned"),
    "sftp": ("key", "known_hosts"),
    "webdav": (),
    "webdav+http": ("plaintext",),
}
_FORMS = (
    "write s3://KEY:SECRET@HOST/BUCKET, sftp://USER:PASSWORD@HOST/FOLDER,"
    " webdav://USER:PASSWORD@HOST/FOLDER or rclone:REMOTE:FOLDER"
)
_SERVER = re.compile(
    r"@(?P<host>\w[\w.-]*|\[[0-9A-Fa-f:.]+\])(?::(?P<port>\d{1,5}))?(?=[/?]|$)", re.ASCII
)
_ADDRESS = re.compile(r"(?:(?P<scheme>\w+)://)?(?P<server>[\w.:\[\]-]+)(?P<path>/.*|)", re.ASCII)
_REMOTE = re.compile(r"\w[\w.+@ -]*:.*")
_MAX_PORT = 65535


@dataclass(frozen=True, slots=True, repr=False)
class Target:
    """A folder on another machine, and how to sign in there."""

    value: str
    """The setting as it was written. It is secret."""
    scheme: str
    path: str
    """The folder, without a slash at either end. For OWN_REMOTE, it begins with `REMOTE:`."""
    host: str = ""
    port: int | None = None
    user: str = ""
    password: str = ""
    options: Mapping[str, str] = field(default_factory=dict[str, str])

    @classmethod
    def from_environment(cls) -> Self | None:
        """Return the target that the environment names, if any. Raises LocalError."""
        value = os.environ.get(ENVIRONMENT, "").strip()
        return cls.parse(value) if value else None

    @classmethod
    def parse(cls, value: str) -> Self:
        """Parse the setting. Raises LocalError."""
        value = value.strip()
        if len(value) > MAX_LENGTH or not unquote(value).isprintable():
            raise _invalid(f"must be one line of at most {MAX_LENGTH} printable characters")
        scheme, _, rest = value.partition(":")
        if scheme == OWN_REMOTE and _REMOTE.fullmatch(rest):
            remote = rest.removesuffix("?versioned=yes")  # any other ? belongs to the folder
            options = {} if remote == rest else {"versioned": "yes"}
            return cls(value, scheme, remote, options=options)
        if scheme not in _OPTIONS or not rest.startswith("//"):
            raise _invalid(f"has an unknown form; {_FORMS}")
        servers = list(_SERVER.finditer(rest))
        if not servers:
            raise _invalid(f"lacks the user or the host; {_FORMS}")
        if len(servers) > 1:
            raise _invalid("has an @ in its password or folder; write that one as %40")
        [server] = servers
        user, _, password = rest[len("//") : server.start()].partition(":")
        path, _, query = rest[server.end() :].partition("?")
        target = cls(
            value=value,
            scheme=scheme,
            path=unquote(path).strip("/"),
            host=server["host"].strip("[]"),
            port=int(server["port"]) if server["port"] else None,
            user=unquote(user),
            password=unquote(password),
            options=_parse_options(query),
        )
        target._check()
        return target

    @classmethod
    def from_parts(
        cls, kind: str, address: str, user: str, password: str, folder: str, **options: str
    ) -> Self:
        """Return the target of these answers, which need no escapes. Raises LocalError.

        `address` is a host, or a URL as providers show it. `folder` is inside its path, if any.
        """
        parts = _ADDRESS.fullmatch(address)
        if parts is None:
            raise _invalid("needs a host such as storage.example.org, without a user or password")
        if not all(text.isprintable() for text in (address, user, password, folder)):
            raise _invalid("has an invisible character; type it instead of pasting it")
        scheme = f"{kind}+http" if parts["scheme"] == "http" else kind
        path = f"{unquote(parts['path']).strip('/')}/{folder.strip('/')}".strip("/")
        given = {name: option for name, option in options.items() if option}
        return cls.parse(_url(scheme, (user, password), parts["server"], path, given))

    def _check(self) -> None:
        """Raise LocalError if a part is missing or unknown, or credentials would travel openly."""
        allowed = _OPTIONS[self.scheme]
        if not self.options.keys() <= set(allowed):
            known = " and ".join(allowed) or "none"
            raise _invalid(f"has an unknown option after its ?; {self.scheme} takes {known}")
        if not self.user or not (self.password or self.options.get("key")):
            by_key = ", or add ?key=FILE" if "key" in allowed else ""
            raise _invalid(f"lacks the user or the password; write USER:PASSWORD@HOST{by_key}")
        if self.port is not None and not 0 < self.port <= _MAX_PORT:
            raise _invalid(f"must have a port from 1 to {_MAX_PORT}")
        if not self.path:
            raise _invalid(f"lacks its {'bucket' if self.kind == 's3' else 'folder'}; {_FORMS}")
        is_exposed = self.is_plaintext and not is_loopback(self.host)
        if is_exposed and self.options.get("plaintext") != "yes":
            raise _invalid(
                f"would be reached without encryption; write {self.kind}://, or add ?plaintext=yes"
                " on a network that you trust"
            )

    def __str__(self) -> str:
        if self.scheme == OWN_REMOTE:
            return f"{OWN_REMOTE}:{self.path}"
        return f"{self.scheme}://{self.address}/{self.path}"

    def __repr__(self) -> str:
        return f"<Target {self}>"

    @property
    def kind(self) -> str:
        """The protocol: `s3`, `sftp`, `webdav` or OWN_REMOTE."""
        return self.scheme.partition("+")[0]

    @property
    def is_plaintext(self) -> bool:
        """Whether it is reached by HTTP without TLS."""
        return self.scheme.endswith("+http")

    @property
    def may_keep_versions(self) -> bool:
        """Whether the operator has accepted that it keeps old versions of deleted files."""
        return self.options.get("versioned") == "yes"

    @property
    def address(self) -> str:
        """The host and any port, as in a URL."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port is None else f"{host}:{self.port}"

    def private_key(self) -> str:
        """Return the SFTP key from its file or from the value, or "". Raises LocalError."""
        key = self.options.get("key", "")
        try:
            if key.startswith(("/", "~")):
                pem = read_bytes(Path(key).expanduser(), MAX_LENGTH // 2, regular_only=True)
            else:
                pem = base64.b64decode(key, validate=True)
        except OSError as error:
            raise _invalid(f"names a key file that cannot be read: {error.strerror}") from None
        except (ValueError, RuntimeError):  # not base64, or an unknown user after the ~
            pem = b""
        is_private_key = b"PRIVATE KEY-----" in pem and pem.isascii()
        if key and not is_private_key:
            raise _invalid("needs a private key after key=: its full path, or the file in base64")
        return pem.decode()

    def portable(self) -> str:
        """Return an equal value that needs no quoting and no file. Raises LocalError."""
        if self.scheme == OWN_REMOTE or "known_hosts" in self.options:
            raise _invalid(
                "depends on a file of this machine; for another machine, write a URL without"
                " known_hosts"
            )
        options = dict(self.options)
        if key := self.private_key():
            options["key"] = base64.b64encode(key.encode()).decode()
        return _url(self.scheme, (self.user, self.password), self.address, self.path, options)

    def redact(self, text: str) -> str:
        """Return another program's message without the credentials."""
        secrets = [self.password, self.options.get("key")]
        if self.kind == "s3":
            secrets.append(self.user)  # the access key's id
        for secret in filter(None, secrets):
            text = text.replace(secret, "***").replace(quote(secret, safe=""), "***")
        return text


def is_target(text: str) -> bool:
    """Return whether an argument is meant as a target, and not as a path."""
    return re.match(rf"[\w+]+://|{OWN_REMOTE}:", text) is not None


def _url(
    scheme: str, login: tuple[str, str], address: str, path: str, options: Mapping[str, str]
) -> str:
    """Return a setting with every part escaped. `login` is the user, and the password or ""."""
    credentials = ":".join(quote(part, safe="") for part in login if part)
    query = "&".join(f"{name}={quote(option)}" for name, option in options.items())
    url = f"{scheme}://{credentials}@{address}/{quote(path)}"
    return f"{url}?{query}" if query else url


def _parse_options(query: str) -> dict[str, str]:
    options = {}
    for pair in query.split("&"):
        if pair:
            name, _, value = pair.partition("=")
            options[name] = unquote(value)
    return options


def _invalid(problem: str) -> LocalError:
    return LocalError(f"the off-site target {problem}")
