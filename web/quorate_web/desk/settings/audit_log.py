"""The audit log page. Signatures are verified on this machine."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple

from starlette.responses import Response

from quorate_client import AuditLog, AuditLogEntry
from quorate_client.api.audit_log import log_to_json, sealed_names, with_election_names
from quorate_office.votes.lookup import names_in_log
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.action_types import describe_action
from quorate_web.desk.paging import PAGE_SIZE, TablePage, paginate
from quorate_web.desk.request import DeskContext, desk_page
from quorate_web.server.i18n import Text
from quorate_web.server.page import Page


class AuditLogRow(NamedTuple):
    """An action with its description."""

    action: AuditLogEntry
    description: Text


@dataclass(frozen=True, kw_only=True)
class AuditLogPage(Page):
    """One page of the actions, and the verdict on the whole log."""

    template = "desk/settings/log.html"

    audit_log: AuditLog
    fingerprint: str
    election_name: str
    """The election whose actions are shown, or "" for all."""
    rows: Sequence[AuditLogRow]
    page: TablePage[AuditLogEntry]
    invalid_count: int
    signed_count: int


@desk_page
async def log(ctx: DeskContext) -> Response:
    """Show what officers did, the latest first."""
    audit_log = await ctx.client.read_audit_log()
    names = await _sealed_names(ctx)
    election_name = ctx.query("election")
    actions = audit_log.actions
    if election_name:
        wanted = await ctx.desk.run(partial(names_in_log, name=election_name))
        actions = _about(actions, wanted, names)
    table = paginate(ctx, actions[::-1])
    shown = with_election_names(replace(audit_log, actions=table.rows), names)
    page = AuditLogPage(
        audit_log=audit_log,
        fingerprint=to_base64(audit_log.root),
        election_name=election_name,
        rows=[AuditLogRow(action, _describe(action)) for action in shown.actions],
        page=table,
        invalid_count=sum(1 for action in audit_log.actions if action.error),
        signed_count=sum(1 for action in audit_log.actions if action.signed),
    )
    return ctx.render_page(page)


def _about(
    actions: Sequence[AuditLogEntry], names: Collection[str], names_by_hash: Mapping[str, str]
) -> list[AuditLogEntry]:
    """Return the actions on some elections. Those on a sealed one have its hash, and no name."""
    hashes = [election_hash for election_hash, name in names_by_hash.items() if name in names]
    return [
        action
        for action in actions
        if action.object.get("election") in hashes or action.object.get("name") in names
    ]


@desk_page
async def log_file(ctx: DeskContext) -> Response:
    """Download the whole log, as `quorate log --json` prints it."""
    audit_log = with_election_names(await ctx.client.read_audit_log(), await _sealed_names(ctx))
    content = to_json(log_to_json(audit_log, audit_log.actions))
    headers = {"Content-Disposition": 'attachment; filename="log.json"'}
    return Response(content, media_type="application/json", headers=headers)


async def _sealed_names(ctx: DeskContext) -> dict[str, str]:
    elections = ctx.client.list_elections(page_size=PAGE_SIZE, past_decisions=False)
    return sealed_names([election async for election in elections])


def _describe(action: AuditLogEntry) -> Text:
    """Describe an action in words, including one that only a newer cluster knows."""
    described = describe_action(action.what, action.object)
    return Text(*described) if described else Text(action.what)
