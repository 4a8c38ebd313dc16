"""`quorate desk`: the officers' web pages, here or on a server, and sharing their folder."""

# ruff: noqa: PLC0415 - the store and pydantic are slow to import, and `quorate desk` needs neither

import functools
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal

import typer

from quorate_cli.linux_only import require_linux
from quorate_cli.options.common import (
    Settings,
    file_argument,
    file_option,
    non_empty,
    with_settings,
)
from quorate_cli.options.on_server import as_owner_of, uses_server
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.output import console
from quorate_cli.output.times import format_iso, format_time
from quorate_client import LocalError
from quorate_client.files.io import read_file_or_pipe, write_file
from quorate_common.process import replace_process
from quorate_office.accounts.address import host_of, invitation_link, parse_public_url
from quorate_office.cluster_choice import KEY_FILE
from quorate_operations import packaged
from quorate_operations.processes.process_table import desk_command, hosted_desk_command

if TYPE_CHECKING:
    from quorate_office.accounts.model import Invitation, Officer, Rights
    from quorate_office.sharing import Status

DEFAULT_LISTEN = "127.0.0.1:7850"
DEFAULT_PORTAL_LISTEN = "127.0.0.1:7851"
_PORTS = 65_535
_MAX_KEY_BYTES = 64 << 10
_POWERS = "Each machine with this file and a registrar's certificate holds the registrar's powers."
_STATES = {
    "local": "This folder is not shared. `quorate desk share --output FILE` turns sharing on.",
    "current": "This folder is shared, and up to date.",
    "unreachable": "This folder is shared, but no majority of the nodes answers. It may be out of"
    " date, and takes no changes until they are back.",
    "refused": "This folder is shared, but has no registrar's certificate that the cluster accepts."
    " Give a cluster's folder with a valid one with --cluster.",
    "restored": "This office was restored from a backup, and sends no mail until you run"
    " `quorate desk resume`. Mail that was sent since the backup may then be repeated. Officers who"
    " were removed since are back. Codes that were replaced since work again, so replace them.",
    "diverged": "This folder and the cluster have different data, as after a restore. Choose the"
    " copy to keep: `quorate desk resume --keep own`, or `--keep cluster`.",
    "foreign": "The cluster has the store of another office. Check --cluster, or run"
    " `quorate desk join` in an empty folder with that office's file.",
}

FolderOption = Annotated[
    Path | None, file_option("--folder", "The desk's folder. Default: the current one.", "DIR")
]

ServersFolderOption = Annotated[
    Path | None,
    file_option(
        "--folder", "The desk's folder. Default: the current one, or with sudo the server's.", "DIR"
    ),
]

RoleName = Literal["administrator", "officer", "door"]
ShowCodesOption = Annotated[
    bool, typer.Option("--show-codes", help="The door role may also show a member's code.")
]
AddMembersOption = Annotated[
    bool, typer.Option("--add-members", help="The door role may also add a missing member.")
]

app = typer.Typer(invoke_without_command=True, subcommand_metavar="[COMMAND]")


def _hosted_option(name: str, metavar: str, description: str) -> object:
    return typer.Option(
        name, metavar=metavar, parser=non_empty, help=description, rich_help_panel="Hosted desk"
    )


def _unless_subcommand(callback: Callable[..., None]) -> Callable[..., None]:
    @functools.wraps(callback)
    def wrapper(ctx: typer.Context, **options: object) -> None:
        if ctx.invoked_subcommand is None:
            callback(ctx, **options)
        elif any(value for name, value in options.items() if name != "browser"):
            raise typer.BadParameter(f"write the options after `{ctx.invoked_subcommand}`")

    return wrapper


@app.callback()
@_unless_subcommand
@with_settings
def desk(  # noqa: PLR0913  one argument per option
    settings: Settings,
    *,
    port: Annotated[
        int,
        typer.Option(
            "--port",
            metavar="N",
            min=0,
            max=_PORTS,
            help="Local port to listen on. 0 picks a free one.",
        ),
    ] = 0,
    browser: Annotated[
        bool, typer.Option("--browser/--no-browser", help="Open the desk in your browser.")
    ] = True,
    public_url: Annotated[
        str | None,
        _hosted_option(
            "--public-url", "URL", "Host the desk at this address, behind a proxy with HTTPS."
        ),
    ] = None,
    listen: Annotated[
        str | None,
        _hosted_option(
            "--listen", "HOST:PORT", f"Where the proxy reaches the desk. Default: {DEFAULT_LISTEN}."
        ),
    ] = None,
    folder: Annotated[
        str | None,
        _hosted_option(
            "--folder", "DIR", "The folder for accounts, codes and mail. Default: the current one."
        ),
    ] = None,
    site: Annotated[
        str | None, _hosted_option("--site", "URL", "The address of the voting site.")
    ] = None,
    portal_url: Annotated[
        str | None,
        _hosted_option(
            "--portal-url", "URL", 'Also serve members the form "Send my link again", there.'
        ),
    ] = None,
    portal_listen: Annotated[
        str | None,
        _hosted_option(
            "--portal-listen",
            "HOST:PORT",
            f"Where the proxy reaches that form. Default: {DEFAULT_PORTAL_LISTEN}.",
        ),
    ] = None,
    trusted_proxy: Annotated[
        list[str] | None,
        _hosted_option(
            "--trusted-proxy",
            "NET",
            "The proxy's IP address or network, if it is on another machine. Can be repeated.",
        ),
    ] = None,
) -> None:
    """Manage the roll and elections in your browser.

    For the registrar. The desk runs on this machine until Ctrl-C, and only you can use it. If a
    task needs the command line, the desk shows the command. Codes and the files of sealed elections
    are saved in the current folder.

    With --public-url it is a hosted desk: it runs on a server, and officers sign in with passkeys.

    Example: quorate desk
    """
    if public_url is None:
        if listen or folder or site or trusted_proxy or portal_url or portal_listen:
            raise typer.BadParameter("the options of a hosted desk need --public-url")
        command = desk_command(
            _cluster_folder(settings), port, browser=browser, as_json=settings.json
        )
    else:
        require_linux("desk --public-url")
        if port:
            raise typer.BadParameter("a hosted desk takes --listen HOST:PORT, not --port")
        options = [
            ("--cluster", _cluster_folder(settings)),
            ("--public-url", public_url),
            ("--listen", listen or DEFAULT_LISTEN),
            ("--folder", folder or Path.cwd()),
            ("--site", site),
            ("--portal-url", portal_url),
            ("--portal-listen", portal_url and (portal_listen or DEFAULT_PORTAL_LISTEN)),
            *(("--trusted-proxy", each) for each in trusted_proxy or ()),
        ]
        command = hosted_desk_command(options, as_json=settings.json)
    replace_process(command)


@app.command()
@with_settings
def invite(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: Annotated[
        str | None,
        typer.Argument(metavar="NAME", help="The officer's name. Without it, the link asks."),
    ] = None,
    *,
    folder: ServersFolderOption = None,
    first: Annotated[
        bool,
        typer.Option(
            "--first", help="Only while no administrator has a passkey. Else print the address."
        ),
    ] = False,
    public_url: Annotated[
        str | None,
        typer.Option("--public-url", metavar="URL", help="The desk's address, before it has run."),
    ] = None,
    role: Annotated[
        RoleName | None,
        typer.Option(
            "--role",
            metavar="ROLE",
            help="administrator, officer or door. Default: administrator, or the role they have.",
        ),
    ] = None,
    show_codes: ShowCodesOption = False,
    add_members: AddMembersOption = False,
) -> None:
    """Print a one-time link to a hosted desk, with which an officer makes a passkey.

    Run it on the desk's machine. If NAME is an officer already, their passkeys and sessions stop
    working: that is the way back in after a lost passkey.

    Example: quorate desk invite "Ada Lovelace"
    """
    from quorate_office import sharing
    from quorate_office.accounts.store import AccountStore

    rights = _rights(role, codes=show_codes, members=add_members)
    folder = folder or (_default_folder(settings) if public_url is None else Path.cwd())
    store = AccountStore(folder)
    given = public_url is not None and parse_public_url(public_url)

    def issue() -> "tuple[list[Officer], Officer | None, tuple[Invitation, str] | None]":
        with store.changing() as accounts:
            enrolled = accounts.administrators(host_of(url))
            known = None if name is None else accounts.named(name)
            if first and enrolled:
                return enrolled, known, None
            if known and role:
                accounts.set_rights(known, rights, None, host_of(url))
            issued = accounts.reset(known, None) if known else accounts.invite(name, None, rights)
            issued[0].is_first = name is None and not enrolled and rights.is_administrator
            return enrolled, known, issued

    with as_owner_of(folder, settings):  # even reading a shared folder writes to it
        if not (url := given or store.current().public_url):
            raise LocalError(
                f"{folder}: no hosted desk has run in this folder; give its folder with --folder,"
                " or its address with --public-url"
            )
        if folder.is_dir():
            sharing.mark_if_new(folder)
        enrolled, known, issued = sharing.retrying(issue)
    if issued is None:
        console.print_note("An officer has a passkey already. Sign in at the desk:")
        document = {"link": None, "name": None, "expires": None, "url": url}
        console.print_result(document, url, as_json=settings.json)
        return
    invitation, token = issued
    if known:
        console.print_note(f"The passkeys and sessions of {known.name} no longer work.")
    elif enrolled:
        names = ", ".join(each.name for each in enrolled)
        console.print_note(f"This is a new officer. After a lost passkey, give one of: {names}")
    console.print_note(f"Their role: {_describe(invitation.rights)}.")
    console.print_note(f"This link works once, until {format_time(invitation.expires)}:")
    link = invitation_link(url, token)
    expires = format_iso(invitation.expires)
    made = {"link": link, "name": invitation.name or None, "expires": expires, "url": url}
    console.print_result(made, link, as_json=settings.json)


@app.command("role")
@with_settings
def change_role(  # noqa: PLR0913 - one argument per option
    settings: Settings,
    name: Annotated[str, typer.Argument(metavar="NAME", help="The officer's name.")],
    role: Annotated[
        RoleName, typer.Argument(metavar="ROLE", help="administrator, officer or door.")
    ],
    *,
    show_codes: ShowCodesOption = False,
    add_members: AddMembersOption = False,
    folder: ServersFolderOption = None,
) -> None:
    """Change an officer's role at a hosted desk.

    Run it on the desk's machine. It holds at once, at every desk that shares the folder. The last
    administrator keeps that role.

    Example: quorate desk role "Ben Okri" door --show-codes
    """
    from dataclasses import asdict

    from quorate_office import sharing
    from quorate_office.accounts.store import AccountStore

    rights = _rights(role, codes=show_codes, members=add_members)
    folder = folder or _default_folder(settings)
    store = AccountStore(folder)

    def change() -> str:
        with store.changing() as accounts:
            if (officer := accounts.named(name)) is None:
                known = ", ".join(each.name for each in accounts.officers)
                raise LocalError(f"no officer is named {name!r}; give one of: {known}")
            accounts.set_rights(officer, rights, None, host_of(accounts.public_url))
            return officer.name

    _check_exists(folder)
    with as_owner_of(folder, settings):
        if not store.current().officers:
            raise LocalError(
                f"{folder}: has no officers; give a hosted desk's folder with --folder"
            )
        found = sharing.retrying(change)
    line = f"{found}: {_describe(rights)}"
    console.print_result({"name": found, **asdict(rights)}, line, as_json=settings.json)


def _rights(role: RoleName | None, *, codes: bool, members: bool) -> "Rights":
    from quorate_office.accounts.model import Rights, Role

    if (codes or members) and role != "door":
        raise typer.BadParameter("--show-codes and --add-members are only for the role door")
    return Rights(Role(role or Role.ADMINISTRATOR), codes, members)


def _describe(rights: "Rights") -> str:
    more = ["shows codes"] * rights.shows_codes + ["adds members"] * rights.adds_members
    return ", ".join([rights.role, *more])


@app.command()
@with_settings
def share(
    settings: Settings,
    *,
    output: Annotated[
        Path, file_option("--output -o", "Write the handover file here. It has the office key.")
    ],
    replace: Annotated[
        bool,
        typer.Option(
            "--replace",
            help="Discard the office that the cluster has, and share this folder under a new key."
            " Every other desk must then join again.",
        ),
    ] = False,
    yes: YesOption = False,
    folder: FolderOption = None,
) -> None:
    """Share this folder through the cluster, and write the file with which other desks join.

    The nodes keep the codes, mail and settings encrypted, and cannot read them. From then on, every
    change needs a majority of the nodes. Run it again for another copy of the file.

    Example: quorate desk share --output office.handover
    """
    from quorate_office import sharing

    folder = folder or Path.cwd()
    _check_exists(folder)
    is_shared = sharing.is_shared(folder) and not replace
    is_written = output.exists()
    if is_written and not (is_shared and _read_key(output) == sharing.handover(folder)):
        raise LocalError(f"{output}: already exists; choose another name")
    if not output.absolute().parent.is_dir():
        raise LocalError(f"{output}: its folder does not exist")
    cluster = _cluster_folder(settings)
    if replace:
        confirm(
            f"Replace the cluster's office by the data in {folder}, and cut off every other desk?",
            yes=yes,
        )
    with as_owner_of(folder, settings):
        found = sharing.share(folder, cluster, replace=replace)
    write_file(output, sharing.handover(folder), replace=is_written)
    join_command = console.command_line("quorate", "desk", "join", output.name)
    _report(
        settings,
        folder,
        found,
        f"The handover file is {output}. It opens every member's code, so pass it on in person.",
        _POWERS,
        f"On the other machine, run this in an empty folder: {join_command}",
        file=str(output),
    )


@app.command()
@with_settings
def join(
    settings: Settings,
    file: Annotated[
        Path,
        file_argument("FILE", "The file from `quorate desk share`, or the cluster's backup.key."),
    ],
    *,
    folder: FolderOption = None,
) -> None:
    """Fetch a shared office into an empty folder: the code list, mail and settings.

    It needs a registrar's certificate. The folder may hold the cluster's folder and FILE. Keys of
    secret votes are not shared: restore those from their backups.

    Example: quorate desk join office.handover --cluster ada-lovelace
    """
    from quorate_common import age
    from quorate_office import sharing

    folder = folder or Path.cwd()
    cluster = _cluster_folder(settings)
    handover = _read_key(file)
    try:
        identity = age.Identity.parse(handover)
    except age.AgeError:
        after = [f"This folder has the key now, so you can delete {file}."]
    else:
        with settings.client() as client:
            handover = sharing.recover_handover(client.read_records().recovery_key, [identity])
        after = []
    if file.resolve() == (folder / sharing.KEY_FILE).resolve():
        after = []
    with as_owner_of(folder, settings):
        found = sharing.join(folder, cluster, handover)
    powers = "This machine now holds the registrar's powers. `quorate desk` opens your desk."
    _report(settings, folder, found, powers, *after)


@app.command()
@with_settings
def status(settings: Settings, *, folder: ServersFolderOption = None) -> None:
    """Show whether this folder is shared, and bring it up to date.

    The state is local, current, unreachable, refused, restored, diverged or foreign. The exit
    status is 0 for each of them.

    Example: quorate desk status --json
    """
    from quorate_office import sharing

    folder = folder or _default_folder(settings)
    _check_exists(folder)
    with as_owner_of(folder, settings):
        found = sharing.catch_up(folder)
    _report(settings, folder, found)


@app.command()
@with_settings
def resume(
    settings: Settings,
    *,
    keep: Annotated[
        Literal["own", "cluster"] | None,
        typer.Option(
            "--keep",
            metavar="own|cluster",
            help="If this folder and the cluster differ: the copy to keep. The other is discarded.",
        ),
    ] = None,
    folder: ServersFolderOption = None,
) -> None:
    """Put an office into service that was restored from a backup, so that it sends mail again.

    Do it only if the former servers are gone for good. Mail that was sent since the backup may be
    repeated, and officers who were removed since are back. Whichever copy you keep, the roll is as
    in the backup: repeat later changes of members. An office in service stays as it is.

    Example: quorate desk resume
    """
    from quorate_office import sharing

    folder = folder or _default_folder(settings)
    _check_exists(folder)
    with as_owner_of(folder, settings):
        found = sharing.catch_up(folder)
        if found.state is sharing.State.DIVERGED and keep:
            found = sharing.choose_copy(folder, own=keep == "own")
        elif found.state not in {sharing.State.LOCAL, sharing.State.CURRENT}:
            found = sharing.put_into_service(folder)  # or it raises why not
    _report(settings, folder, found)


def _check_exists(folder: Path) -> None:
    if not folder.is_dir():
        raise LocalError(f"{folder}: no such folder")


def _read_key(file: Path) -> bytes:
    return read_file_or_pipe(file, _MAX_KEY_BYTES)


def _cluster_folder(settings: Settings) -> Path:
    if settings.endpoints is not None:
        raise typer.BadParameter("a desk needs a folder with your certificate: give --cluster")
    return settings.folder()


def _report(settings: Settings, folder: Path, found: "Status", *lines: str, **more: str) -> None:
    from quorate_office import sharing

    times = {"this folder's": found.own_changed, "the cluster's": found.cluster_changed}
    document = {
        "folder": str(folder),
        "state": found.state.value,
        "recoverable": found.is_recoverable,
        "own_changed": found.own_changed and format_iso(found.own_changed),
        "cluster_changed": found.cluster_changed and format_iso(found.cluster_changed),
    }
    shown = [
        f"Last change of {whose} copy: {format_time(at)}"
        for whose, at in times.items()
        if at and found.state.value == "diverged"
    ]
    console.print_result(
        document | more, _STATES[found.state.value], *shown, *lines, as_json=settings.json
    )
    if settings.json and _POWERS in lines:
        console.print_note(_POWERS)
    for name in sharing.unshared_lists(folder) if found.state.value != "local" else ():
        console.warn(f"{name} is not shared: only letters.csv is, so rename it to that")
    if found.state.value == "current" and not found.is_recoverable:
        console.warn(
            "there is no backup.pub here or in the cluster's folder, so backup.key cannot recover"
            " this office; copy it here from your operator, or keep the handover file safe"
        )


def _default_folder(settings: Settings) -> Path:
    """Return the current folder, or on a server its desk's, unless the current one has a desk."""
    from quorate_office.accounts.store import FILE_NAME
    from quorate_office.checks.on_demand import is_officers_folder

    with suppress(OSError):
        if is_officers_folder(Path()) or Path(FILE_NAME).exists() or Path(KEY_FILE).exists():
            return Path.cwd()
    if not uses_server(settings):
        return Path.cwd()
    if not packaged.has_desk():
        raise LocalError("this server has no desk; run this on a server that has one")
    return packaged.path(packaged.DESK)
