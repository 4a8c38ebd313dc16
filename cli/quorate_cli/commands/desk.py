"""`quorate desk`: the officers' web pages, here or on a server, and sharing their folder.

A local desk serves one person on this machine. A hosted desk runs behind a proxy, and its officers
sign in with passkeys. The office is the data in a desk's folder: codes, mail and settings. Several
desks can share one office through the cluster, which stores it encrypted with the office key.
"""

# ruff: noqa: PLC0415 - the store is slow to import, and `quorate desk` does not need it

import functools
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal

import typer

from quorate_cli.linux_only import require_linux
from quorate_cli.options.common import Settings, file_argument, file_option, with_settings
from quorate_cli.options.on_server import as_owner_of, uses_server
from quorate_cli.options.prompts import YesOption, confirm
from quorate_cli.options.root import non_empty
from quorate_cli.output import console
from quorate_cli.output.times import format_iso, format_time
from quorate_client import LocalError
from quorate_client.files.io import read_file_or_pipe
from quorate_client.files.output import check_output, write_output
from quorate_common.address import MAX_PORT
from quorate_common.process import replace_process
from quorate_office.accounts.address import invitation_link, parse_public_url
from quorate_office.folder.cluster_choice import KEY_FILE
from quorate_operations import packaged
from quorate_operations.processes.process_table import desk_command, hosted_desk_command

if TYPE_CHECKING:
    from quorate_office.accounts.model import Rights
    from quorate_office.desk_admin import IssuedInvitation
    from quorate_office.sharing import Status

DEFAULT_LISTEN = "127.0.0.1:7850"
DEFAULT_PORTAL_LISTEN = "127.0.0.1:7851"
_MAX_KEY_BYTES = 64 << 10
_POWERS = "Each machine with this file and a registrar's certificate holds the registrar's powers."
_STATE_MESSAGES = {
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
    """Run a group's callback only without a subcommand. Typer calls it before those too."""

    @functools.wraps(callback)
    def wrapper(ctx: typer.Context, **options: object) -> None:
        if ctx.invoked_subcommand is None:
            callback(ctx, **options)
            return
        # `browser` is true by default, and every other option is empty.
        if any(value for name, value in options.items() if name != "browser"):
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
            max=MAX_PORT,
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
        list[str] | None,
        _hosted_option(
            "--site",
            "URL",
            "The voting site, to which all links lead. Repeat it for further addresses on letters.",
        ),
    ] = None,
    portal_url: Annotated[
        str | None,
        _hosted_option(
            "--portal-url",
            "URL",
            "Also serve the portal there: at SITE/portal, or under a name of its own.",
        ),
    ] = None,
    portal_listen: Annotated[
        str | None,
        _hosted_option(
            "--portal-listen",
            "HOST:PORT",
            f"Where the portal listens. Default: {DEFAULT_PORTAL_LISTEN}.",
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
        portal_address = (portal_listen or DEFAULT_PORTAL_LISTEN) if portal_url else None
        options = [
            ("--cluster", _cluster_folder(settings)),
            ("--public-url", public_url),
            ("--listen", listen or DEFAULT_LISTEN),
            ("--folder", folder or Path.cwd()),
            *(("--site", address) for address in site or ()),
            ("--portal-url", portal_url),
            ("--portal-listen", portal_address),
            *(("--trusted-proxy", proxy) for proxy in trusted_proxy or ()),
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
    from quorate_office import desk_admin

    rights = _parse_rights(role, codes=show_codes, members=add_members)
    if folder is None:
        folder = _default_folder(settings) if public_url is None else Path.cwd()
    url = None if public_url is None else parse_public_url(public_url)
    with as_owner_of(folder, settings):  # even reading a shared folder writes to it
        url = url or desk_admin.public_url_of(folder)
        issued = desk_admin.invite_officer(
            folder, url, name, rights if role else None, only_first=first
        )
    if issued is None:
        console.print_note("An officer has a passkey already. Sign in at the desk:")
        document = {"link": None, "name": None, "expires": None, "url": url}
        console.print_result(document, url, as_json=settings.json)
    else:
        _print_invitation(issued, url, as_json=settings.json)


def _print_invitation(issued: "IssuedInvitation", url: str, *, as_json: bool) -> None:
    """Print the link on standard output, and its explanation on standard error."""
    invitation = issued.invitation
    if issued.reset_officer is not None:
        console.print_note(f"The passkeys and sessions of {issued.reset_officer} no longer work.")
    elif issued.administrators:
        names = ", ".join(issued.administrators)
        console.print_note(f"This is a new officer. After a lost passkey, give one of: {names}")
    console.print_note(f"Their role: {_describe_rights(invitation.rights)}.")
    console.print_note(f"This link works once, until {format_time(invitation.expires)}:")
    link = invitation_link(url, issued.token)
    document = {
        "link": link,
        "name": invitation.name or None,
        "expires": format_iso(invitation.expires),
        "url": url,
    }
    console.print_result(document, link, as_json=as_json)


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
    from quorate_office import desk_admin

    rights = _parse_rights(role, codes=show_codes, members=add_members)
    folder = folder or _default_folder(settings)
    _check_exists(folder)
    with as_owner_of(folder, settings):
        officer_name = desk_admin.set_officer_rights(folder, name, rights)
    line = f"{officer_name}: {_describe_rights(rights)}"
    console.print_result({"name": officer_name, **asdict(rights)}, line, as_json=settings.json)


def _parse_rights(role: RoleName | None, *, codes: bool, members: bool) -> "Rights":
    from quorate_office.accounts.model import Rights, Role

    if (codes or members) and role != "door":
        raise typer.BadParameter("--show-codes and --add-members are only for the role door")
    return Rights(Role(role or Role.ADMINISTRATOR), codes, members)


def _describe_rights(rights: "Rights") -> str:
    parts: list[str] = [rights.role]
    if rights.shows_codes:
        parts.append("shows codes")
    if rights.adds_members:
        parts.append("adds members")
    return ", ".join(parts)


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
    keeps_key = sharing.is_shared(folder) and not replace
    is_written = keeps_key and output.is_file() and _read_key(output) == sharing.handover(folder)
    if not is_written:
        check_output(output)
    if not output.absolute().parent.is_dir():
        raise LocalError(f"{output}: its folder does not exist")
    cluster = _cluster_folder(settings)
    if replace:
        confirm(
            f"Replace the cluster's office by the data in {folder}, and cut off every other desk?",
            yes=yes,
        )
    with as_owner_of(folder, settings):
        sharing_status = sharing.share(folder, cluster, replace=replace)
    if not is_written:
        write_output(output, sharing.handover(folder))
    join_command = console.command_line("quorate", "desk", "join", output.name)
    _print_status(
        settings,
        folder,
        sharing_status,
        f"The handover file is {output}. It opens every member's code, so pass it on in person.",
        _POWERS,
        f"On the other machine, run this in an empty folder: {join_command}",
        file=str(output),
    )
    if settings.json:
        console.print_note(_POWERS)  # JSON leaves the lines above out, but this one must be seen
    _warn_about_sharing(folder, sharing_status)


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
    content = _read_key(file)
    lines = ["This machine now holds the registrar's powers. `quorate desk` opens your desk."]
    try:
        backup_key = age.Identity.parse(content)
    except age.AgeError:  # so it is the handover file itself
        handover = content
        is_folders_own_key = file.resolve() == (folder / KEY_FILE).resolve()
        if not is_folders_own_key:
            lines.append(f"This folder has the key now, so you can delete {file}.")
    else:
        with settings.client() as client:
            handover = sharing.recover_handover(client.read_records().recovery_key, [backup_key])
    with as_owner_of(folder, settings):
        sharing_status = sharing.join(folder, cluster, handover)
    _print_status(settings, folder, sharing_status, *lines)
    _warn_about_sharing(folder, sharing_status)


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
        sharing_status = sharing.catch_up(folder)
    _print_status(settings, folder, sharing_status)
    _warn_about_sharing(folder, sharing_status)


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
        sharing_status = sharing.catch_up(folder)
        if sharing_status.state is sharing.State.DIVERGED and keep:
            sharing_status = sharing.choose_copy(folder, own=keep == "own")
        elif sharing_status.state not in {sharing.State.LOCAL, sharing.State.CURRENT}:
            # This raises the reason for any state in which that is impossible.
            sharing_status = sharing.put_into_service(folder)
    _print_status(settings, folder, sharing_status)
    _warn_about_sharing(folder, sharing_status)


def _check_exists(folder: Path) -> None:
    if not folder.is_dir():
        raise LocalError(f"{folder}: no such folder")


def _read_key(file: Path) -> bytes:
    return read_file_or_pipe(file, _MAX_KEY_BYTES)


def _cluster_folder(settings: Settings) -> Path:
    if settings.endpoints is not None:
        raise typer.BadParameter("a desk needs a folder with your certificate: give --cluster")
    return settings.folder()


def _print_status(
    settings: Settings, folder: Path, sharing_status: "Status", *more_lines: str, **fields: str
) -> None:
    """Print whether a folder is shared, followed by `more_lines`, or in JSON by `fields`."""
    state = sharing_status.state.value
    own_changed = sharing_status.own_changed
    cluster_changed = sharing_status.cluster_changed
    document = {
        "folder": str(folder),
        "state": state,
        "recoverable": sharing_status.is_recoverable,
        "own_changed": None if own_changed is None else format_iso(own_changed),
        "cluster_changed": None if cluster_changed is None else format_iso(cluster_changed),
        **fields,
    }
    lines = [_STATE_MESSAGES[state]]
    if state == "diverged" and own_changed:
        lines.append(f"Last change of this folder's copy: {format_time(own_changed)}")
    if state == "diverged" and cluster_changed:
        lines.append(f"Last change of the cluster's copy: {format_time(cluster_changed)}")
    console.print_result(document, *lines, *more_lines, as_json=settings.json)


def _warn_about_sharing(folder: Path, sharing_status: "Status") -> None:
    """Warn of code lists that are not shared, and of an office that backup.key cannot recover."""
    from quorate_office import sharing

    if sharing_status.state is sharing.State.LOCAL:
        return
    for name in sharing.unshared_lists(folder):
        console.warn(f"{name} is not shared: only letters.csv is, so rename it to that")
    if sharing_status.state is sharing.State.CURRENT and not sharing_status.is_recoverable:
        console.warn(
            "there is no backup.pub here or in the cluster's folder, so backup.key cannot recover"
            " this office; copy it here from your operator, or keep the handover file safe"
        )


def _default_folder(settings: Settings) -> Path:
    """Return the current folder, or on a server its desk's, unless the current one has a desk."""
    from quorate_office.accounts.store import FILE_NAME
    from quorate_office.roll.credentials import is_officers_folder

    with suppress(OSError):
        if is_officers_folder(Path()) or Path(FILE_NAME).exists() or Path(KEY_FILE).exists():
            return Path.cwd()
    if not uses_server(settings):
        return Path.cwd()
    if not packaged.has_desk():
        raise LocalError("this server has no desk; run this on a server that has one")
    return packaged.path(packaged.DESK)
