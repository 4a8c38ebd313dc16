"""Reads the form field for a member's weight or share, which `weights.html` shows."""

from quorate_client import Client
from quorate_office.roll import members
from quorate_web.desk.request import DeskContext


def decimal_mark(ctx: DeskContext) -> str:
    """Return the decimal mark with which the officer's pages show shares."""
    return ctx.site.renderer.localizers[ctx.language].numbers.decimal_mark


def typed_weight(ctx: DeskContext, client: Client, login: str = "") -> int:
    """Return the weight in a form's `weight_field`. Call it in a thread. Raises MemberError."""
    text = ctx.form.value("weight")
    codes = ctx.desk.codes()
    return members.read_weight(client, codes, text, page_mark=decimal_mark(ctx), login=login)
