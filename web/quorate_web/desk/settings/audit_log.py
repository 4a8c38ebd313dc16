"""The audit log page. Signatures are verified on this machine."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import AuditLog, AuditLogEntry
from quorate_client.api.audit_log import log_to_json, sealed_names, with_election_names
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.action_types import describe_action
from quorate_web.desk.paging import PAGE_SIZE
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import Text
from quorate_web.server.page import Page

MAX_SHOWN = 500
"""The page shows only the latest actions. The download has all."""


class AuditLogRow(NamedTuple):
    """An action with its description."""

    action: AuditLogEntry
    description: Text


@dataclass(frozen=True, kw_only=True)
class AuditLogPage(Page):
    """The latest actions, and the verdict on the whole log."""

    template = "desk/settings/log.html"

    audit_log: AuditLog
    fingerprint: str
    election_name: str
    """The election whose actions are shown, or "" for all."""
    rows: Sequence[AuditLogRow]
    max_rows: int


@desk_page
async def log(ctx: DeskContext) -> Response:
    """Show what officers did, the latest first."""
    audit_log = await _read_log(ctx)
    election_name = ctx.query("election")
    actions = [
        action
        for action in audit_log.actions
        if not election_name or action.object.get("name") == election_name
    ]
    page = AuditLogPage(
        audit_log=audit_log,
        fingerprint=to_base64(audit_log.root),
        election_name=election_name,
        rows=[AuditLogRow(action, _describe(action)) for action in reversed(actions[-MAX_SHOWN:])],
        max_rows=MAX_SHOWN,
    )
    return ctx.render_page(page)


@desk_page
async def log_file(ctx: DeskContext) -> Response:
    """Download the whole log, as `quorate log --json` prints it."""
    audit_log = await _read_log(ctx)
    content = to_json(log_to_json(audit_log, audit_log.actions))
    headers = {"Content-Disposition": 'attachment; filename="log.json"'}
    return Response(content, media_type="application/json", headers=headers)


async def _read_log(ctx: DeskContext) -> AuditLog:
    """Return the verified log, with the names of sealed elections filled in."""
    audit_log = await ctx.client.read_audit_log()
    elections = [election async for election in ctx.client.list_elections(page_size=PAGE_SIZE)]
    return with_election_names(audit_log, sealed_names(elections))


def _describe(action: AuditLogEntry) -> Text:
    """Describe an action in words, including one that only a newer cluster knows."""
    described = describe_action(action.what, action.object)
    return Text(*described) if described else Text(action.what)
