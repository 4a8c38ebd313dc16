"""The settings that select a cluster, and the options and arguments that many commands share.

A command with `@with_settings` takes the common options of `root.py`, before or after its name,
and receives them as one `Settings` object.
"""

import functools
import os
from collections.abc import Callable, Generator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field, fields
from datetime import datetime, timedelta
from pathlib import Path
from typing import Annotated, Concatenate, ParamSpec, TypeVar

import typer
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_cli.options.access import Access
from quorate_cli.options.root import (
    CLUSTER_VARIABLE,
    COMMON,
    DEFAULT_TIMEOUT_S,
    add_common_options,
    file_name,
    non_empty,
)
from quorate_cli.options.suggestions import suggesting
from quorate_cli.output.console import warn, with_names
from quorate_cli.output.times import format_time
from quorate_client import Client, LocalError, Profile, VoterKey
from quorate_client.profile import FILE_NAME
from quorate_client.validation import (
    MAX_REQUEST_ID_BYTES,
    REQUEST_ID_BYTES,
    parse_duration,
    parse_time,
)
from quorate_office.folder.cluster_choice import KEY_FILE, using_cluster
from quorate_office.folder.pins import pinning
from quorate_record.formats.definition import parse_fingerprint
from quorate_record.voters.numbers import parse_voter_number

DEFAULT_FOLDER = Path("cluster")
# These two repeat the cluster's limits, which this package may not import. A test compares them.
MAX_NAME_BYTES = 256
MAX_TEXTS = 200  # groups, or choices, of an election
_OFFICE_COMMANDS = {"election", "letters", "mail", "meeting", "paper", "practice"}
"""The commands before which a shared officers' folder is brought up to date."""
_CLUSTER_ONLY_COMMANDS = {("election", "result")}
"""Those among their subcommands that read nothing in an officers' folder."""
_NAME_PREVIEW = 20  # characters that an error shows of a name that is too long

P = ParamSpec("P")
Options = TypeVar("Options")


@dataclass(frozen=True, slots=True)
class Settings:
    """The common options; None or False if not given."""

    cluster: Path | None = None
    endpoints: str | None = None
    ca: Path | None = None
    plaintext: bool = False
    timeout: float | None = None
    json: bool = False
    read_with: Path | None = None
    access: Access = field(default_factory=Access, compare=False)
    kept_clients: list[Client] = field(default_factory=list[Client], compare=False)
    """The client of `query_client`, once there is one."""

    @property
    def readers(self) -> list[VoterKey | Ed25519PrivateKey]:
        """The keys that open members-only elections. Later clients use any that you append."""
        return self.access.readers

    @property
    def timeout_s(self) -> float:
        """The time limit of one call, including its retries."""
        return self.timeout or DEFAULT_TIMEOUT_S

    def profile(self) -> Profile:
        """Return the selected cluster's profile. Raises LocalError if there is none."""
        if self.endpoints is not None:
            if self.cluster is not None:
                raise typer.BadParameter("give --cluster or --endpoints, not both")
            has_ca = self.ca is not None
            if self.plaintext == has_ca:
                raise typer.BadParameter(
                    "--endpoints needs either the CA's certificate (--ca), or --plaintext for a "
                    "lab cluster"
                )
            return Profile.from_endpoints(
                self.endpoints.split(","), ca=self.ca, plaintext=self.plaintext
            )
        if self.ca is not None or self.plaintext:
            raise typer.BadParameter("--ca and --plaintext need --endpoints")
        return Profile.load(self.folder())

    def folder(self) -> Path:
        """Return the selected cluster's folder or profile file. Raises LocalError."""
        if self.cluster is not None:
            return self.cluster
        if folder := os.environ.get(CLUSTER_VARIABLE):
            return Path(folder)
        try:
            if (DEFAULT_FOLDER / FILE_NAME).exists():
                return DEFAULT_FOLDER
        except OSError as error:  # as in root's home, while root acts as a desk's user
            raise LocalError(f"{DEFAULT_FOLDER / FILE_NAME}: {error.strerror}") from None
        raise _no_cluster()

    def flags(self) -> list[str]:
        """Return the flags that select the same cluster in another command."""
        options = {
            "--cluster": self.cluster,
            "--endpoints": self.endpoints,
            "--ca": self.ca,
            "--read-with": self.read_with,
        }
        flags = option_words(options)
        if self.plaintext:
            flags.append("--plaintext")
        return flags

    def election_command(self, command: str, name: str) -> list[str]:
        """Return the arguments of `quorate election COMMAND NAME`, for the same cluster."""
        return ["election", command, *with_names(self.flags(), name)]

    def client(self) -> Client:
        """Return a client for the selected cluster."""
        with ExitStack() as stack:
            client = stack.enter_context(Client(self.profile(), timeout_s=self.timeout_s))
            self.access.grant(client, self.read_with)
            stack.pop_all()  # the client is closed here only if `grant` fails
        return client

    def query_client(self) -> AbstractContextManager[Client]:
        """Return a client that stays connected for the command's next queries.

        A change needs a new one from `client`. If a node has died during a prompt, only a new
        connection shows that the request was definitely not sent.
        """
        if not self.kept_clients:
            self.kept_clients.append(self.client())
        [client] = self.kept_clients
        self.access.grant(client, self.read_with)  # the command may have got a voter's key since
        return nullcontext(client)

    def close(self) -> None:
        """Close the client of `query_client`."""
        while self.kept_clients:
            self.kept_clients.pop().close()


def _no_cluster() -> LocalError:
    """Return the error for a command without a cluster. On a server, it says where to run it."""
    from quorate_operations import packaged  # noqa: PLC0415 - other commands do without it

    if not packaged.is_server():
        return LocalError(
            f"which cluster? give --cluster DIR or --endpoints, or set {CLUSTER_VARIABLE}"
        )
    return LocalError(
        "on a server, run `certificate`, `secret` and `node` in `sudo quorate server shell`, and"
        " restart a node with systemctl. Run an officer's command on a server with a desk: after"
        f" `sudo -i` and `cd {packaged.path(packaged.DESK)}`, begin it with"
        " `runuser -u quorate-office -- quorate --cluster ../cluster`"
    )


def option_words(options: Mapping[str, object]) -> list[str]:
    """Return options and their values as the words of a command. Those without one are left out."""
    words = []
    for option, value in options.items():
        if value:
            words += [option, str(value)]
    return words


def file_option(names: str, description: str, metavar: str = "FILE") -> object:
    """Declare an option whose value is a path. Spaces separate its `names`."""
    return typer.Option(*names.split(), metavar=metavar, parser=file_name, help=description)


def file_argument(metavar: str, description: str) -> object:
    """Declare an argument that is a path."""
    return typer.Argument(metavar=metavar, parser=file_name, help=description)


def check_name(value: str) -> str:
    """Check a name: not empty, not too long, and valid UTF-8."""
    try:
        size = len(non_empty(value).encode())
    except UnicodeEncodeError as error:
        raise typer.BadParameter("not valid UTF-8") from error
    if size > MAX_NAME_BYTES:
        start = f"{value[:_NAME_PREVIEW]}..."
        raise typer.BadParameter(
            f"{start!r} is too long: {size} bytes of UTF-8, and {MAX_NAME_BYTES} are allowed"
        )
    return value


def name_option(name: str, metavar: str, description: str) -> object:
    """Declare an option whose value is a name; see `check_name`."""
    return typer.Option(name, metavar=metavar, callback=_check_given_name, help=description)


def name_argument(metavar: str, description: str) -> object:
    """Declare an argument that is a name; see `check_name`."""
    return typer.Argument(metavar=metavar, callback=_check_given_name, help=description)


def _check_given_name(value: str | None) -> str | None:
    return None if value is None else check_name(value)


def with_settings(command: Callable[Concatenate[Settings, P], None]) -> Callable[..., None]:
    """Add the common options to `command`, and pass them as its first argument."""

    @functools.wraps(command)
    def wrapper(ctx: typer.Context, *args: P.args, **kwargs: P.kwargs) -> None:
        common_options = {name: kwargs.pop(name) for name in COMMON}
        settings = apply_settings(ctx, common_options)
        if _may_read_office(ctx):
            _allow_large_photos(ctx)
            # Any path may be an officers' folder, or a file in one.
            paths = [value for value in kwargs.values() if isinstance(value, Path)]
            parents = [path.parent for path in paths]
            catch_up(Path(), *paths, *parents)
        typed_name = kwargs.get("election") or kwargs.get("name")
        with suggesting(typed_name, settings.profile, settings.access):
            command(settings, *args, **kwargs)

    return add_common_options(wrapper)


def _may_read_office(ctx: typer.Context) -> bool:
    group = ctx.find_root().invoked_subcommand
    return group in _OFFICE_COMMANDS and (group, ctx.command.name) not in _CLUSTER_ONLY_COMMANDS


def _allow_large_photos(ctx: typer.Context) -> None:
    """Lift the desk's memory limits for the commands that read an election's file."""
    if ctx.find_root().invoked_subcommand == "election":
        from quorate_counting import memory_limits  # noqa: PLC0415 - other commands do without it

        ctx.with_resource(memory_limits.lifted(warn))


def apply_settings(ctx: typer.Context, options: Mapping[str, object]) -> Settings:
    """Add common options to those given earlier, and use their cluster until `ctx` closes.

    Until then, the folders that the command uses are pinned.
    """
    new_settings = Settings(**options)  # type: ignore[arg-type] # typer has parsed each value
    settings = with_defaults(new_settings, outer_settings(ctx))
    ctx.find_root().obj = settings
    ctx.call_on_close(settings.close)
    ctx.with_resource(using_cluster(settings.profile))
    ctx.with_resource(pinning(Path()))
    return settings


def catch_up(*folders: Path) -> None:
    """Bring up to date the shared folders that a command may use, since it reads their files."""
    for folder in set(folders):
        if os.path.exists(folder / KEY_FILE):  # noqa: PTH110 - this one never raises
            from quorate_office import sharing  # noqa: PLC0415 - it is slow to load

            with suppress(LocalError):  # the command reports what it cannot do without
                sharing.catch_up(folder)


def with_defaults(options: Options, earlier: Options) -> Options:
    """Complete a dataclass of options by those that were given earlier on the command line."""
    merged = {}
    for option in fields(options):  # type: ignore[arg-type] # it is a dataclass
        merged[option.name] = getattr(options, option.name) or getattr(earlier, option.name)
    return type(options)(**merged)


def check_names(values: list[str] | None) -> list[str]:
    """Check the groups or the choices of an election."""
    values = values or []
    if len(values) > MAX_TEXTS:
        raise typer.BadParameter(f"there are {len(values)}, and {MAX_TEXTS} are allowed")
    for value in values:
        if values.count(value) > 1:
            raise typer.BadParameter(f"{value!r} is given twice")
    return [check_name(value) for value in values]


def request_id(value: str | None) -> bytes | None:
    """Decode --request-id: 16 to 64 bytes in hexadecimal."""
    if value is None:
        return None
    try:
        decoded = bytes.fromhex(value)
    except ValueError as error:
        raise typer.BadParameter("not hexadecimal", param_hint="--request-id") from error
    if not REQUEST_ID_BYTES <= len(decoded) <= MAX_REQUEST_ID_BYTES:
        raise typer.BadParameter("must be 16 to 64 bytes", param_hint="--request-id")
    return decoded


NameArgument = Annotated[str, name_argument("NAME", "The election's name.")]
VoterArgument = Annotated[str, name_argument("NAME", "The voter's name.")]
KeyOption = Annotated[Path, file_option("--key", "Your private key file, from `quorate key new`.")]
RequestIdOption = Annotated[
    str | None,
    typer.Option(
        "--request-id",
        metavar="HEX",
        help="Repeat the request with this id after an unknown outcome. It takes effect at most "
        "once, and you get the original answer.",
    ),
]
ForOption = Annotated[
    str | None,
    typer.Option(
        "--for",
        metavar="DURATION",
        help="End the election this long from now: 90s, 5m, 1h30m, 3d or 1w.",
    ),
]
EndOption = Annotated[
    str | None,
    typer.Option(
        "--end", metavar="TIME", help="End the election at this time, such as 2030-01-31T20:00:00Z."
    ),
]


def folder_of(profile: Path) -> Path:
    """Return a cluster's folder, given the folder or its profile file."""
    return profile.parent if profile.suffix == ".toml" else profile


def check_node_names(cluster: Path, names: list[str], option: str) -> None:
    """Raise a usage error about `option` unless the cluster has a node of each name."""
    node_names = [node.name for node in Profile.load(cluster).nodes]
    unknown = [name for name in names if name not in node_names]
    if unknown:
        message = f"{cluster} has no node {unknown[0]!r}; it has {', '.join(node_names)}"
        raise typer.BadParameter(message, param_hint=option)


def _cluster_folder(value: str) -> Path:
    return folder_of(file_name(value))


NewFolderArgument = Annotated[
    Path, file_argument("DIR", "The folder to create for the new cluster.")
]
FolderArgument = Annotated[
    Path, typer.Argument(metavar="DIR", help="The cluster's folder.", parser=_cluster_folder)
]


def outer_settings(ctx: typer.Context) -> Settings:
    """Return the common options that were given before the command's name."""
    outer: object = ctx.find_root().obj
    return outer if isinstance(outer, Settings) else Settings()


def _wants_json(ctx: typer.Context, value: bool) -> bool:
    return value or outer_settings(ctx).json


JsonOption = Annotated[
    bool, typer.Option("--json", callback=_wants_json, help="Print the result as JSON.")
]
"""True if `--json` was given, before or after the command's name."""


@contextmanager
def as_usage_error() -> Generator[None]:
    """Report a LocalError as a usage error, where only the arguments can cause it."""
    try:
        yield
    except LocalError as error:
        raise typer.BadParameter(str(error)) from error


_YEAR_LIMIT = 2255
"""The year of the latest time that an election's definition can hold (`definition.LATEST_US`)."""


def end_time(end: str | None, duration: str | None, now: datetime) -> datetime:
    """Return `end` (ISO 8601 with a zone), or the time `duration` after `now`."""
    if (end is None) == (duration is None):
        raise typer.BadParameter("give the end of the election: either --for or --end")
    try:
        if duration is not None:
            return now + _parse_for_option(duration)
        return _parse_end_option(end or "")
    except OverflowError as error:
        raise typer.BadParameter("that is after the year 9999") from error


def future_end_time(client: Client, end: str | None, duration: str | None) -> datetime:
    """Return the end time by the cluster's clock. Refuses one in the past or too far ahead."""
    now = client.cluster_clock()
    ends_at = end_time(end, duration, now)
    if ends_at <= now:
        raise typer.BadParameter(
            f"{end!r} has passed, so nobody could vote: it is {format_time(now)}; nothing was sent",
            param_hint="--end",
        )
    if ends_at.year >= _YEAR_LIMIT:
        raise typer.BadParameter(f"elections end before {_YEAR_LIMIT}", param_hint="--end or --for")
    return ends_at


def _parse_for_option(text: str) -> timedelta:
    try:
        length = parse_duration(text)
    except ValueError as problem:
        raise typer.BadParameter(f"{text!r} {problem}", param_hint="--for") from None
    if not length:
        raise typer.BadParameter(
            f"duration must be greater than zero, got {text!r} (examples: 90s, 5m, 3d)",
            param_hint="--for",
        )
    return length


def _parse_end_option(text: str) -> datetime:
    try:
        return parse_time(text)
    except ValueError as problem:
        raise typer.BadParameter(f"{text!r} {problem}", param_hint="--end") from None


def voter_number(value: str) -> int:
    """Parse the value of `--number`."""
    try:
        return parse_voter_number(value)
    except ValueError as error:
        raise typer.BadParameter(str(error)) from None


def check_fingerprint(value: str | None) -> str | None:
    """Validate an election fingerprint as printed on letters."""
    if value is not None:
        try:
            parse_fingerprint(value)
        except ValueError as error:
            raise typer.BadParameter(str(error)) from error
    return value


FingerprintOption = Annotated[
    str | None,
    typer.Option(
        "--fingerprint",
        metavar="FINGERPRINT",
        callback=check_fingerprint,
        help="A sealed election's fingerprint: the 32 characters on the voter's letter.",
    ),
]
