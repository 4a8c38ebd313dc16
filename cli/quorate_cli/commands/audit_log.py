"""`quorate log`: show and verify the audit log."""

from collections.abc import Sequence
from datetime import datetime
from typing import Annotated

import typer

from quorate_cli.options.common import Settings, with_settings
from quorate_cli.output import console
from quorate_cli.output.times import format_minute
from quorate_client import AuditLog, AuditLogEntry, Client, QuorateError
from quorate_client.api.audit_log import log_to_json, sealed_names, with_election_names
from quorate_proto.signing.encoding import to_base64
from quorate_record.action_types import describe_action

_CLUSTER = "(cluster)"
_ID_BYTES = 16


def _ids(values: list[str] | None) -> list[str]:
    for value in values or ():
        try:
            size = len(bytes.fromhex(value))
        except ValueError:
            size = 0
        if size != _ID_BYTES:
            raise typer.BadParameter(f"{value!r} is not 32 hexadecimal digits")
    return values or []


class _VerificationError(QuorateError):
    """Part of the audit log failed verification."""

    code = "unproven"


@with_settings
def log(
    settings: Settings,
    election: Annotated[
        str | None,
        typer.Option("--election", metavar="NAME", help="Show only actions on this election."),
    ] = None,
    last: Annotated[
        int | None, typer.Option("--last", metavar="N", min=1, help="Show only the last N actions.")
    ] = None,
    former: Annotated[
        list[str] | None,
        typer.Option(
            "--former-id",
            metavar="HEX",
            callback=_ids,
            help="The cluster's id before a restore. Needed to verify actions signed under that "
            "id.",
        ),
    ] = None,
) -> None:
    """Show the audit log: what officers did, oldest first.

    For officers. Every signature and the log's Merkle root are verified on this machine. Exits with
    1 if one of them is wrong.

    Example: quorate log --election board
    """
    with settings.client() as client:
        found = _read(client, former or ())
    shown = [a for a in found.actions if election is None or a.object.get("name") == election]
    shown = shown[-last:] if last else shown
    if settings.json:
        console.print_json(log_to_json(found, shown))
    else:
        rows = [(format_minute(a.at), a.who or _CLUSTER, _describe(a)) for a in shown]
        console.print_table(("when", "who", "what"), rows)
    if problems := _problems(found):
        raise _VerificationError(f"{'; '.join(problems)}; the rest is verified")
    signed = sum(action.signed for action in found.actions)
    console.print_note(
        f"{len(found.actions):,} actions, {signed:,} of them signed. All signatures are valid."
    )
    console.print_note(f"The Merkle root is valid: {to_base64(found.root)}")


def _read(client: Client, former: Sequence[str]) -> AuditLog:
    found = client.read_audit_log(former_ids=former)
    if not any("election" in action.object for action in found.actions):
        return found
    return with_election_names(found, sealed_names(client.list_elections()))


def _problems(found: AuditLog) -> Sequence[str]:
    problems = [
        f"{format_minute(action.at)}, {action.what} by {action.who or 'nobody'}: {action.error}"
        for action in found.actions
        if action.error
    ]
    if not found.is_complete:
        problems.append(
            "the Merkle root does not match these actions: some were changed or left out"
        )
    return problems


def _describe(action: AuditLogEntry) -> str:
    """Describe an action in words, including one that only a newer cluster knows."""
    words = action.what
    if described := describe_action(action.what, action.object):
        template, values = described
        words = template % {
            k: format_minute(v) if isinstance(v, datetime) else v for k, v in values.items()
        }
    return words if not action.error else f"{words}  <- {action.error}"
