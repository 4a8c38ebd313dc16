"""The audit log page. Signatures are verified on this machine."""

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple, cast

from starlette.responses import Response

from quorate_client import AuditLog, AuditLogEntry, LocalError
from quorate_client.api.audit_log import log_to_json, sealed_names, with_election_names
from quorate_office.results.login_ids import LoginIdFinder, describe_login_id
from quorate_office.roll.directory import Directory
from quorate_office.roll.former_names import stored_names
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
    members = await _committee_members(ctx, shown.actions)
    page = AuditLogPage(
        audit_log=audit_log,
        fingerprint=to_base64(audit_log.root),
        election_name=election_name,
        rows=[AuditLogRow(action, _describe(action, members)) for action in shown.actions],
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


async def _committee_members(ctx: DeskContext, actions: Sequence[AuditLogEntry]) -> dict[int, str]:
    """Return the names of the members in rows about committees. A row has only their numbers."""
    numbers = {number for action in actions for number in _member_numbers(action)}
    if not numbers:
        return {}

    def read(directory: Directory) -> dict[int, str]:
        named = stored_names(directory.codes, directory.head.cluster, numbers).values()
        finder = LoginIdFinder(directory.client, directory.codes)
        logins = finder.find([(name.login, name.display_name) for name in named])
        names = dict[int, str]()
        for name in named:
            names[name.number] = name.display_name
            if name.login in logins:
                login_id = describe_login_id(logins[name.login], ctx.gettext, quote=str)
                names[name.number] += f" ({login_id})"
        return names

    with suppress(LocalError):  # the log is shown without the store too
        return await ctx.desk.members(read)
    return {}


def _member_numbers(action: AuditLogEntry) -> Sequence[int]:
    if action.what != "committee":
        return ()
    return cast("Sequence[int]", action.object.get("members", ()))


def _describe(action: AuditLogEntry, members: Mapping[int, str]) -> Text:
    """Describe an action in words, including one that only a newer cluster knows."""
    fields = dict(action.object)
    if numbers := _member_numbers(action):
        fields["members"] = ", ".join(members.get(number, f"#{number}") for number in numbers)
    described = describe_action(action.what, fields)
    return Text(*described) if described else Text(action.what)
