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
from quorate_office.votes.lookup import names_in_log
from quorate_proto.signing.encoding import to_base64
from quorate_record.action_types import describe_action

_CLUSTER = "(cluster)"  # stands for the officer of an action that the cluster took by itself
_ID_BYTES = 16


def _check_cluster_ids(values: list[str] | None) -> list[str]:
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
            callback=_check_cluster_ids,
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
        audit_log = _read_log(client, former or ())
        names = set[str]() if election is None else names_in_log(client, election)
    actions = list(audit_log.actions)
    if election is not None:
        actions = [action for action in actions if action.object.get("name") in names]
    if last:
        actions = actions[-last:]
    if settings.json:
        console.print_json(log_to_json(audit_log, actions))
    else:
        rows = [
            (format_minute(action.at), action.who or _CLUSTER, _describe(action))
            for action in actions
        ]
        console.print_table(("when", "who", "what"), rows)

    # The verdict covers the whole log, also the actions that are not shown.
    if problems := _problems(audit_log):
        raise _VerificationError(f"{'; '.join(problems)}; the rest is verified")
    signed = sum(1 for action in audit_log.actions if action.signed)
    console.print_note(
        f"{len(audit_log.actions):,} actions, {signed:,} of them signed. All signatures are valid."
    )
    console.print_note(f"The Merkle root is valid: {to_base64(audit_log.root)}")


def _read_log(client: Client, former_ids: Sequence[str]) -> AuditLog:
    """Read the log, and add the names of the sealed elections that it knows only by their hash."""
    audit_log = client.read_audit_log(former_ids=former_ids)
    if not any("election" in action.object for action in audit_log.actions):
        return audit_log
    return with_election_names(audit_log, sealed_names(client.list_elections()))


def _problems(audit_log: AuditLog) -> Sequence[str]:
    problems = [
        f"{format_minute(action.at)}, {action.what} by {action.who or 'nobody'}: {action.error}"
        for action in audit_log.actions
        if action.error
    ]
    if not audit_log.is_complete:
        problems.append(
            "the Merkle root does not match these actions: some were changed or left out"
        )
    return problems


def _describe(action: AuditLogEntry) -> str:
    """Describe an action in words, including one that only a newer cluster knows."""
    text = action.what
    description = describe_action(action.what, action.object)
    if description:
        template, values = description
        text = template % {name: _format_value(value) for name, value in values.items()}
    if action.error:
        text += f"  <- {action.error}"
    return text


def _format_value(value: object) -> object:
    return format_minute(value) if isinstance(value, datetime) else value
