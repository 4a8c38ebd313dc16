"""`quorate certificate` and `secret`: a cluster's certificates, and its token secret."""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Annotated

import typer

from quorate_cli.options.common import FolderArgument, JsonOption, end_time, file_option
from quorate_cli.output import console
from quorate_cli.output.console import command_line, with_names
from quorate_cli.output.times import format_time
from quorate_client.profile import OFFICER_ROLES
from quorate_operations.pki.ca_rotation import STEPS, RotationStep, rotate_ca
from quorate_operations.pki.due import renew_due
from quorate_operations.pki.inventory import (
    CA_ROLE,
    CertificateInfo,
    list_certificates,
)
from quorate_operations.pki.issue import Renewal, issue_node, issue_officer
from quorate_operations.pki.issue import renew as renew_certificates
from quorate_operations.pki.revoke import revoke as revoke_certificates
from quorate_operations.pki.store import CertificateStore, FileChanges
from quorate_operations.secret_rotation import rotate_secret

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
    listed = list_certificates(store)
    if as_json:
        console.print_json(list_json(listed, store.elsewhere, now))
        return
    console.print_table(COLUMNS, [row(each, now) for each in listed], numbers=("days",))
    console.warn(*warnings(listed, store.elsewhere, directory, now))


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
        document = step_json(step)
        console.print_result(document, *step_lines(step, directory), as_json=as_json)
        change = step.change
    else:
        renewal = (
            renew_due(directory, now, names=names or (), also=also or ())
            if if_due
            else renew_certificates(directory, names or (), now, also=also or ())
        )
        if renewal is None:
            line = "no certificate expires within six weeks: nothing was changed"
            console.print_result({"renewed": []}, line, as_json=as_json)
            return
        document = renewal_json(renewal)
        console.print_result(document, *renewal_lines(renewal), as_json=as_json)
        console.warn(*renewal_warnings(renewal, directory))
        change = renewal.change
    if not as_json:
        _warn(change.elsewhere)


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
    if (officer is None) == (node is None):
        raise typer.BadParameter("give either --officer ROLE or --node NAME")
    now = datetime.now(UTC)
    if officer is not None:
        if officer not in OFFICER_ROLES:
            raise typer.BadParameter(
                f"must be one of {', '.join(OFFICER_ROLES)}", param_hint="--officer"
            )
        if name is None:
            raise typer.BadParameter("give the officer's name with --name", param_hint="--officer")
        if address or also:
            raise typer.BadParameter("--address and --also need --node")
        folder = issue_officer(directory, officer, name, now)
        document: dict[str, object] = {"name": name, "role": officer, "folder": str(folder)}
        console.print_result(document, *officer_lines(name, officer, folder), as_json=as_json)
        return
    if name is not None:
        raise typer.BadParameter("needs --officer", param_hint="--name")
    if not address:
        raise typer.BadParameter("give the node's address with --address", param_hint="--node")
    change = issue_node(directory, str(node), address, now, also=also or ())
    document = {"name": node, **change_json(change)}
    message = f"{node} has a certificate that is also valid for {', '.join(address)}"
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
    done = revoke_certificates(directory, names, now, replaced_only=replaced, also=also or ())
    document = {
        "revoked": names,
        "cut_off": done.cut_off,
        **change_json(done.change),
    }
    message = f"revoked: {', '.join(names)}"
    console.print_result(document, message, *change_lines(done.change), as_json=as_json)
    for name in done.cut_off:
        console.print_note(*cut_off_lines(name, directory))
    if not as_json:
        _warn(done.change.elsewhere)


def _warn(elsewhere: tuple[str, ...]) -> None:
    if elsewhere:
        names = ", ".join(elsewhere)
        console.warn(f"the folders of {names} are not here: repeat this with them (--also)")


COLUMNS = ("who", "role", "until", "days", "valid for")
_DONE = {
    1: "every folder trusts a new CA beside the old one",
    2: "everybody has a certificate of the new CA",
    3: "the old CA is no longer trusted: this is done",
}
_NEXT = {
    1: "web servers, voters and officers need the new ca.pem before the last step",
    2: "officers need their new files, web servers and voters the new ca.pem, before the last step",
}


def row(each: CertificateInfo, now: datetime) -> list[str]:
    """Return a certificate's line."""
    days = "revoked" if each.revoked else "expired" if each.end <= now else str(each.days_left(now))
    role = "removed" if each.removed else each.role
    return [each.name, role, f"{each.end:%Y-%m-%d}", days, " ".join(each.hosts)]


def list_json(
    listed: Sequence[CertificateInfo], elsewhere: Sequence[str], now: datetime
) -> dict[str, object]:
    """Return the certificates as JSON data."""
    certificates = [
        {
            "name": each.name,
            "role": each.role,
            "good_for": list(each.hosts),
            "end": each.end.isoformat(),
            "days_left": each.days_left(now),
            "needs_renewal": each.needs_renewal(now),
            "revoked": each.revoked,
            "removed": each.removed,
            "number": each.number,
            "files": [str(file) for file in each.files],
        }
        for each in listed
    ]
    return {"certificates": certificates, "elsewhere": list(elsewhere)}


def warnings(
    listed: Sequence[CertificateInfo], elsewhere: Sequence[str], directory: Path, now: datetime
) -> Iterator[str]:
    """Yield warnings about expiring certificates and missing folders."""
    ending = [each for each in listed if each.needs_renewal(now)]
    renew = ["quorate", "certificate", "renew", str(directory)]
    if any(each.role == CA_ROLE for each in ending):
        yield f"the CA expires soon, and every certificate with it: {command_line(*renew, '--ca')}"
    if names := [each.name for each in ending if each.role != CA_ROLE]:
        what = "expires soon" if len(names) == 1 else "expire soon"
        yield (
            f"the certificate of {', '.join(names)} {what}, or has expired: {command_line(*renew)}"
        )
    if elsewhere:
        yield f"the folders of {', '.join(elsewhere)} are not here (--also)"


def renewal_lines(renewal: Renewal) -> Iterator[str]:
    """Yield the renewed names and the remaining steps."""
    yield from renewal.summary()
    if renewal.end == renewal.authority_end:
        yield "no certificate outlives the CA, which expires then; for a new one: renew --ca"
    yield from change_lines(renewal.change)
    if any(role != "node" for _, role in renewal.renewed):
        yield "officers who keep their files elsewhere need the new ones"


def renewal_json(renewal: Renewal) -> dict[str, object]:
    """Return a renewal as JSON data."""
    renewed = [{"name": name, "role": role} for name, role in renewal.renewed]
    end = renewal.end.isoformat()
    again = [{"name": name, "role": role} for name, role in renewal.reinstated]
    return {
        "renewed": renewed,
        "let_in_again": again,
        "end": end,
        **change_json(renewal.change),
    }


def renewal_warnings(renewal: Renewal, directory: Path) -> Iterator[str]:
    """Yield a warning for each revoked holder who has access again."""
    for name in dict.fromkeys(name for name, _ in renewal.reinstated):
        undo = command_line(
            "quorate", "certificate", "revoke", *with_names((), str(directory), name)
        )
        yield f"{name} had been revoked, and has access again with the new key; to undo it: {undo}"


def cut_off_lines(name: str, directory: Path) -> Iterator[str]:
    """Yield the consequences of revoking a member's current key, and how to fix them."""
    yield (
        f"warning: that was the current key of {name}: the other nodes disconnect it, so the "
        "cluster tolerates one failure less"
    )
    renew = command_line("quorate", "certificate", "renew", str(directory), name)
    yield f"if its machine is still yours, give it a new key: {renew}"
    replace = command_line("quorate", "--cluster", str(directory), "member", "replace", name)
    yield f"if it was stolen: {replace}"


def step_lines(step: RotationStep, directory: Path) -> Iterator[str]:
    """Yield the progress of a CA rotation, and its next step."""
    yield f"step {step.number} of {STEPS}: {_DONE[step.number]}"
    yield from change_lines(step.change)
    if step.number in _NEXT:
        yield _NEXT[step.number]
        again = command_line("quorate", "certificate", "renew", str(directory), "--ca")
        yield f"then: {again}"


def step_json(step: RotationStep) -> dict[str, object]:
    """Return a CA rotation step as JSON data."""
    finished = step.number == STEPS
    return {"step": step.number, "finished": finished, **change_json(step.change)}


def officer_lines(name: str, role: str, folder: Path) -> Iterator[str]:
    """Yield where an officer's folder is, and how to use it."""
    yield f"{name} is {role}; their certificate and key are in {folder}"
    yield "give that folder only to them; they use it like this:"
    yield command_line("quorate", "--cluster", str(folder), "status")


def change_lines(change: FileChanges) -> Iterator[str]:
    """Yield the files that must be copied to other machines."""
    for name, files in change.to_copy.items():
        names = ", ".join(file.name for file in files)
        yield f"copy to the folder of {name} on its machine: {names} (from {files[0].parent})"


def change_json(change: FileChanges) -> dict[str, object]:
    """Return the changed files as JSON data."""
    return {
        "files": [str(file) for file in change.files],
        "to_copy": {name: [str(file) for file in files] for name, files in change.to_copy.items()},
        "elsewhere": list(change.elsewhere),
    }


MIN_DELAY = timedelta(seconds=5)

secret_app = typer.Typer(help="Rotate the secret that signs login tokens.")


@secret_app.command()
def rotate(
    directory: FolderArgument,
    *,
    stolen: Annotated[
        bool,
        typer.Option(
            "--stolen",
            help="The old secret may have leaked: its tokens expire at once, not after an hour. "
            "Voters' programs log in again automatically.",
        ),
    ] = False,
    after: Annotated[
        str,
        typer.Option(
            "--in",
            metavar="DURATION",
            help="Delay before the new secret is used, such as 10s, 5m or 2h. Every node must "
            "have it by then.",
        ),
    ] = "10s",
    also: Annotated[
        list[Path] | None,
        file_option(
            "--also",
            "Include a node's folder that is mounted elsewhere, such as a container volume. "
            "Repeatable.",
            "FOLDER",
        ),
    ] = None,
    as_json: JsonOption = False,
) -> None:
    """Give the nodes a new secret, without a restart.

    Anyone who has a node's cluster.secret can vote in any voter's name. Run this with --stolen if a
    node's folder, or a copy of it, was lost.

    Example: quorate secret rotate cluster --stolen
    """
    now = datetime.now(UTC)
    try:
        begins_at = end_time(None, after, now)
    except typer.BadParameter as error:
        raise typer.BadParameter(error.message, param_hint="--in") from None
    if begins_at - now < MIN_DELAY:
        soonest = (
            f"must be at least {MIN_DELAY.seconds}s: the nodes reload their files once a second"
        )
        raise typer.BadParameter(soonest, param_hint="--in")
    done = rotate_secret(directory, begins_at, stolen=stolen, also=also or ())
    begins = done.begins.isoformat()
    old_end = done.old_end.isoformat()
    elsewhere = list(done.elsewhere)
    files = [str(file) for file in done.files]
    lines = [
        *(f"changed: {file}" for file in files),
        f"in use from {format_time(done.begins)} on",
        f"tokens made with the old secret expire at {format_time(done.old_end)}",
    ]
    if not elsewhere:
        lines.append("a node that runs from another folder needs a copy of the file before that")
    document = {"begins": begins, "old_end": old_end, "files": files, "elsewhere": elsewhere}
    console.print_result(document, *lines, as_json=as_json)
    if elsewhere and not as_json:
        names = ", ".join(elsewhere)
        console.warn(f"{names} run elsewhere: give each a copy of the file before that")
