"""`quorate certificate`: list, renew, issue and revoke the certificates of nodes and officers."""

from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import FolderArgument, JsonOption, file_option
from quorate_cli.output import console
from quorate_cli.output.certificates import (
    change_json,
    change_lines,
    cut_off_lines,
    list_json,
    list_warnings,
    officer_lines,
    print_certificates,
    renewal_json,
    renewal_lines,
    renewal_warnings,
    step_json,
    step_lines,
)
from quorate_client.profile import OFFICER_ROLES, OfficerRole
from quorate_operations.pki.ca_rotation import rotate_ca
from quorate_operations.pki.due import renew_due
from quorate_operations.pki.inventory import list_certificates
from quorate_operations.pki.issue import issue_node, issue_officer
from quorate_operations.pki.issue import renew as renew_certificates
from quorate_operations.pki.revoke import revoke as revoke_certificates
from quorate_operations.pki.store import CertificateStore, FileChanges

app = typer.Typer(help="List, renew, issue and revoke certificates.")

AlsoOption = Annotated[
    list[Path] | None,
    file_option(
        "--also",
        "Include a node's or the officers' folder that is mounted elsewhere, such as a "
        "container volume. Repeatable.",
        "FOLDER",
    ),
]


@app.command("list")
def list_(
    directory: FolderArgument, *, also: AlsoOption = None, as_json: JsonOption = False
) -> None:
    """List the certificates and their expiry dates.

    Example: quorate certificate list cluster
    """
    now = datetime.now(UTC)
    store = CertificateStore.of(directory, also or ())
    certificates = list_certificates(store)
    if as_json:
        console.print_json(list_json(certificates, store.elsewhere, now))
        return
    print_certificates(certificates, now)
    console.warn(*list_warnings(certificates, store.elsewhere, directory, now))


@app.command()
def renew(  # noqa: PLR0913  one argument per option
    directory: FolderArgument,
    names: Annotated[
        list[str] | None,
        typer.Argument(metavar="NAME...", help="Nodes and officers to renew. Default: all."),
    ] = None,
    *,
    authority: Annotated[
        bool,
        typer.Option(
            "--ca",
            help="Replace the CA without downtime. Each run does the next of three steps, once "
            "every node is ready for it.",
        ),
    ] = False,
    stopped: Annotated[
        bool,
        typer.Option(
            "--stopped",
            help="With --ca: confirm that no node is running, and that all will start from these "
            "folders.",
        ),
    ] = False,
    if_due: Annotated[
        bool,
        typer.Option(
            "--if-due",
            help="Do nothing unless a certificate expires within six weeks or has expired. Keys "
            "stay, and so do revocations. No node has to run.",
        ),
    ] = False,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Give nodes and officers new certificates and keys.

    Running nodes load them within a second, without interruption. Old certificates stay valid until
    they expire, unless you run `quorate certificate revoke --replaced`. Revoked holders are
    skipped. Naming one gives them access again.

    Example: quorate certificate renew cluster
    """
    if stopped and not authority:
        raise typer.BadParameter("needs --ca", param_hint="--stopped")
    if authority and names:
        raise typer.BadParameter("a new CA affects everyone, so give no names", param_hint="--ca")
    if authority and if_due:
        raise typer.BadParameter("cannot be used with --ca", param_hint="--if-due")
    now = datetime.now(UTC)
    if authority:
        step = rotate_ca(directory, now, stopped=stopped, also=also or ())
        console.print_result(step_json(step), *step_lines(step, directory), as_json=as_json)
        _warn_of_missing_folders(step.change, as_json=as_json)
        return

    if if_due:
        renewal = renew_due(directory, now, names=names or (), also=also or ())
    else:
        renewal = renew_certificates(directory, names or (), now, also=also or ())
    if renewal is None:
        line = "no certificate expires within six weeks: nothing was changed"
        console.print_result({"renewed": []}, line, as_json=as_json)
        return
    console.print_result(renewal_json(renewal), *renewal_lines(renewal), as_json=as_json)
    console.warn(*renewal_warnings(renewal, directory))
    _warn_of_missing_folders(renewal.change, as_json=as_json)


@app.command()
def issue(  # noqa: PLR0913  one argument per option
    directory: FolderArgument,
    *,
    officer: Annotated[
        str | None,
        typer.Option(
            "--officer",
            metavar="ROLE",
            help="Issue it to an officer with this role: registrar or operator.",
        ),
    ] = None,
    name: Annotated[
        str | None,
        typer.Option(
            "--name",
            metavar="NAME",
            help="With --officer: the officer's name, as the audit log will show it.",
        ),
    ] = None,
    node: Annotated[
        str | None,
        typer.Option(
            "--node",
            metavar="NAME",
            help="Issue it to this node, which is new or has new addresses.",
        ),
    ] = None,
    address: Annotated[
        list[str] | None,
        typer.Option(
            "--address",
            metavar="HOST",
            help="With --node: another address that the certificate must cover. Repeatable.",
        ),
    ] = None,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Issue a certificate to an officer or a node.

    Example: quorate certificate issue cluster --officer operator --name "Ada Lovelace"
    """
    if officer is not None and node is None:
        if officer not in OFFICER_ROLES:
            raise typer.BadParameter(
                f"must be one of {', '.join(OFFICER_ROLES)}", param_hint="--officer"
            )
        if name is None:
            raise typer.BadParameter("give the officer's name with --name", param_hint="--officer")
        if address or also:
            raise typer.BadParameter("--address and --also need --node")
        _issue_to_officer(directory, officer, name, as_json=as_json)
    elif node is not None and officer is None:
        if name is not None:
            raise typer.BadParameter("needs --officer", param_hint="--name")
        if not address:
            raise typer.BadParameter("give the node's address with --address", param_hint="--node")
        _issue_to_node(directory, node, address, also or (), as_json=as_json)
    else:
        raise typer.BadParameter("give either --officer ROLE or --node NAME")


def _issue_to_officer(directory: Path, role: OfficerRole, name: str, *, as_json: bool) -> None:
    folder = issue_officer(directory, role, name, datetime.now(UTC))
    document = {"name": name, "role": role, "folder": str(folder)}
    console.print_result(document, *officer_lines(name, role, folder), as_json=as_json)


def _issue_to_node(
    directory: Path, node: str, addresses: list[str], also: Sequence[Path], *, as_json: bool
) -> None:
    change = issue_node(directory, node, addresses, datetime.now(UTC), also=also)
    document = {"name": node, **change_json(change)}
    message = f"{node} has a certificate that is also valid for {', '.join(addresses)}"
    console.print_result(document, message, *change_lines(change), as_json=as_json)


@app.command()
def revoke(
    directory: FolderArgument,
    names: Annotated[
        list[str],
        typer.Argument(
            metavar="NAME...",
            help="Names of officers or nodes, or serial numbers from `certificate list --json`.",
        ),
    ],
    *,
    replaced: Annotated[
        bool,
        typer.Option(
            "--replaced",
            help="Revoke only old certificates that have been renewed, in case they were copied.",
        ),
    ] = False,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Revoke certificates. Running nodes refuse them within a second.

    Example: quorate certificate revoke cluster "Ada Lovelace"
    """
    now = datetime.now(UTC)
    revocation = revoke_certificates(directory, names, now, replaced_only=replaced, also=also or ())
    document = {
        "revoked": names,
        "cut_off": revocation.cut_off,
        **change_json(revocation.change),
    }
    message = f"revoked: {', '.join(names)}"
    console.print_result(document, message, *change_lines(revocation.change), as_json=as_json)
    for name in revocation.cut_off:
        console.print_note(*cut_off_lines(name, directory))
    _warn_of_missing_folders(revocation.change, as_json=as_json)


def _warn_of_missing_folders(change: FileChanges, *, as_json: bool) -> None:
    if change.elsewhere and not as_json:
        names = ", ".join(change.elsewhere)
        console.warn(f"the folders of {names} are not here: repeat this with them (--also)")
