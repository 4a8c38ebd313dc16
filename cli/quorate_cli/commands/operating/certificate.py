"""`quorate certificate`: who has one, and renewing, issuing and revoking them."""

from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.asking.folders import FolderArgument, JsonOption, wants_json
from quorate_cli.asking.options import file_name
from quorate_cli.showing import output
from quorate_cli.showing.operating import certificates as showing
from quorate_client.profile import OFFICER_ROLES
from quorate_operations.certificates import old_copies
from quorate_operations.certificates.issuing import issue_node, issue_officer
from quorate_operations.certificates.listing import list_certificates
from quorate_operations.certificates.new_authority import change_authority
from quorate_operations.certificates.places import Places
from quorate_operations.certificates.renewing import renew as renew_certificates
from quorate_operations.certificates.revoking import revoke as revoke_certificates

app = typer.Typer(help="See, renew, issue and revoke the certificates of nodes and officers.")

AlsoOption = Annotated[
    list[Path] | None,
    typer.Option(
        "--also",
        metavar="FOLDER",
        parser=file_name,
        help="The folder of a node, or of officers, that is mounted elsewhere, such as a "
        "container's volume. Repeatable.",
    ),
]


@app.command("list")
def list_(
    ctx: typer.Context,
    directory: FolderArgument,
    *,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Show who has a certificate, and until when.

    Example: quorate certificate list cluster
    """
    now = datetime.now(UTC)
    places = Places.of(directory, also or ())
    listed = list_certificates(places)
    if wants_json(ctx, as_json):
        output.emit(showing.document(listed, places.elsewhere, now))
        return
    output.table(showing.COLUMNS, [showing.row(each, now) for each in listed], numbers=("days",))
    for warning in showing.warnings(listed, places.elsewhere, directory, now):
        output.note(f"warning: {warning}")


@app.command()
def renew(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    directory: FolderArgument,
    names: Annotated[
        list[str] | None,
        typer.Argument(metavar="NAME...", help="Nodes and officers; without any, all."),
    ] = None,
    *,
    authority: Annotated[
        bool,
        typer.Option(
            "--ca",
            help="A new CA, without an outage: each time this is run it does the next of three "
            "steps, once every node is ready for it.",
        ),
    ] = False,
    stopped: Annotated[
        bool,
        typer.Option(
            "--stopped", help="With --ca: no node runs, and each starts from these folders."
        ),
    ] = False,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Give nodes and officers new certificates and keys.

    Nodes that run take them within a second; nobody is interrupted. The old ones stay good until
    they end: see `quorate certificate revoke --replaced`. Who was revoked is left out, unless
    named: that gives access again.

    Example: quorate certificate renew cluster
    """
    if stopped and not authority:
        raise typer.BadParameter("belongs to --ca", param_hint="--stopped")
    if authority and names:
        raise typer.BadParameter("a new CA is everybody's: name nobody", param_hint="--ca")
    now, in_json = datetime.now(UTC), wants_json(ctx, as_json)
    _check_current(directory, also)
    if authority:
        step = change_authority(directory, now, stopped=stopped, also=also or ())
        document = showing.step_document(step)
        output.tell(document, *showing.step_lines(step, directory), as_json=in_json)
        change = step.change
    else:
        renewal = renew_certificates(directory, names or (), now, also=also or ())
        document = showing.renewal_document(renewal)
        output.tell(document, *showing.renewal_lines(renewal), as_json=in_json)
        for warning in showing.renewal_warnings(renewal, directory):
            output.note(f"warning: {warning}")
        change = renewal.change
    if not in_json:
        _warn(change.elsewhere)


@app.command()
def issue(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    directory: FolderArgument,
    *,
    officer: Annotated[
        str | None,
        typer.Option("--officer", metavar="ROLE", help="For a registrar or an operator."),
    ] = None,
    name: Annotated[
        str | None,
        typer.Option(
            "--name", metavar="NAME", help="With --officer: hers; it is in what she does."
        ),
    ] = None,
    node: Annotated[
        str | None,
        typer.Option(
            "--node", metavar="NAME", help="For a node: a new one, or with new addresses."
        ),
    ] = None,
    address: Annotated[
        list[str] | None,
        typer.Option(
            "--address", metavar="HOST", help="With --node: where it is found, too. Repeatable."
        ),
    ] = None,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Make a certificate for an officer or a node.

    Example: quorate certificate issue cluster --officer operator --name "Ada Lovelace"
    """
    if (officer is None) == (node is None):
        raise typer.BadParameter("give either --officer ROLE or --node NAME")
    now, in_json = datetime.now(UTC), wants_json(ctx, as_json)
    if officer is not None:
        if officer not in OFFICER_ROLES:
            raise typer.BadParameter(
                f"is one of {', '.join(OFFICER_ROLES)}", param_hint="--officer"
            )
        if name is None:
            raise typer.BadParameter("an officer has a name: --name", param_hint="--officer")
        if address or also:
            raise typer.BadParameter("--address and --also belong to --node")
        _check_current(directory, also)
        folder = issue_officer(directory, officer, name, now)
        document: dict[str, object] = {"name": name, "role": officer, "folder": str(folder)}
        output.tell(document, *showing.officer_lines(name, officer, folder), as_json=in_json)
        return
    if name is not None:
        raise typer.BadParameter("belongs to --officer", param_hint="--name")
    if not address:
        raise typer.BadParameter("give the address that it is to be good for", param_hint="--node")
    _check_current(directory, also)
    change = issue_node(directory, str(node), address, now, also=also or ())
    document = {"name": node, **showing.change_document(change)}
    told = f"{node} has a certificate that is good for {', '.join(address)}, too"
    output.tell(document, told, *showing.change_lines(change), as_json=in_json)


@app.command()
def revoke(  # noqa: PLR0913  one argument per option
    ctx: typer.Context,
    directory: FolderArgument,
    names: Annotated[
        list[str],
        typer.Argument(
            metavar="NAME...", help="Officers, nodes, or numbers of certificates (list --json)."
        ),
    ],
    *,
    replaced: Annotated[
        bool,
        typer.Option("--replaced", help="Only what has been renewed since: the copies of a thief."),
    ] = False,
    also: AlsoOption = None,
    as_json: JsonOption = False,
) -> None:
    """Take certificates back: nodes that run refuse them within a second.

    Example: quorate certificate revoke cluster "Ada Lovelace"
    """
    now, in_json = datetime.now(UTC), wants_json(ctx, as_json)
    _check_current(directory, also)
    done = revoke_certificates(directory, names, now, replaced_only=replaced, also=also or ())
    document = {"revoked": names, "cut_off": done.cut_off, **showing.change_document(done.change)}
    told = f"revoked: {', '.join(names)}"
    output.tell(document, told, *showing.change_lines(done.change), as_json=in_json)
    for name in done.cut_off:
        for line in showing.cut_off_lines(name, directory):
            output.note(line)
    if not in_json:
        _warn(done.change.elsewhere)


def _check_current(directory: Path, also: list[Path] | None) -> None:
    if old_copies.can_sign(directory):
        old_copies.check_current(directory, old_copies.trust, old_copies.members, also=also or ())


def _warn(elsewhere: tuple[str, ...]) -> None:
    if elsewhere:
        names = ", ".join(elsewhere)
        output.note(f"warning: {names} are not here: do this with their folders, too (--also)")
