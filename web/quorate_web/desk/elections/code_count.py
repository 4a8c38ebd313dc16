"""The card of an election's page that says how many codes this desk showed or redirected."""

from collections.abc import Sequence
from dataclasses import dataclass

from quorate_counting.publishing.code_count import (
    describe_holders,
    describe_recipient,
    describe_total,
)
from quorate_office.results.code_count import Disclosed, count_at_desk
from quorate_web.desk.request import DeskContext


@dataclass(frozen=True)
class RecipientRow:
    """An officer who could get codes, and the members whose codes those are."""

    sentence: str
    members: Sequence[str]
    has_more: bool


@dataclass(frozen=True)
class CodeCountCard:
    """The sentences of the certificate, with the members' names."""

    total: str
    recipients: Sequence[RecipientRow]
    holders: str


async def read_disclosed(ctx: DeskContext, name: str) -> Disclosed:
    """Return this desk's count for an election. Raises LocalError."""
    desk = ctx.desk
    return await desk.run(
        lambda client: count_at_desk(client, desk.folder, name, is_hosted=desk.hosted)
    )


async def code_count_card(ctx: DeskContext, name: str) -> CodeCountCard:
    """Return an election's card. Raises LocalError."""
    count, names = await read_disclosed(ctx, name)
    recipients = [
        RecipientRow(
            sentence=describe_recipient(recipient, ctx.gettext),
            members=members,
            has_more=len(members) < recipient.codes,
        )
        for recipient, members in names.items()
    ]
    return CodeCountCard(
        total=describe_total(count, ctx.gettext),
        recipients=recipients,
        holders=describe_holders(count, ctx.gettext),
    )
