"""The audit log page. Signatures are verified on this machine."""

from typing import NamedTuple

from starlette.responses import Response

from quorate_client import AuditLog, AuditLogEntry
from quorate_client.api.audit_log import log_to_json, sealed_names, with_election_names
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.action_types import describe_action
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import Text

MAX_SHOWN = 500
"""The last ones; the file has all."""


class AuditLogRow(NamedTuple):
    """An action with its description."""

    action: AuditLogEntry
    description: Text


@desk_page
async def log(ctx: DeskContext) -> Response:
    """Show what officers did, the latest first."""
    found = await _read(ctx)
    wanted = ctx.query("election")
    shown = [a for a in found.actions if not wanted or a.object.get("name") == wanted]
    rows = [AuditLogRow(action, _describe(action)) for action in reversed(shown[-MAX_SHOWN:])]
    return ctx.render_desk(
        "settings/log.html",
        bad=sum(bool(action.error) for action in found.actions),
        count=len(found.actions),
        most=MAX_SHOWN,
        root=to_base64(found.root),
        rows=rows,
        signed=sum(action.signed for action in found.actions),
        wanted=wanted,
        whole=found.is_complete,
    )


@desk_page
async def log_file(ctx: DeskContext) -> Response:
    """Download the whole log, as `quorate log --json` prints it."""
    found = await _read(ctx)
    headers = {"Content-Disposition": 'attachment; filename="log.json"'}
    written = to_json(log_to_json(found, found.actions))
    return Response(written, media_type="application/json", headers=headers)


async def _read(ctx: DeskContext) -> AuditLog:
    found = await ctx.client.read_audit_log()
    elections = [each async for each in ctx.client.list_elections(page_size=1000)]
    return with_election_names(found, sealed_names(elections))


def _describe(action: AuditLogEntry) -> Text:
    """Describe an action in words, including one that only a newer cluster knows."""
    described = describe_action(action.what, action.object)
    return Text(*described) if described else Text(action.what)
