"""Reads the form field for a member's weight or share, which `weights.html` shows."""

from babel.numbers import get_decimal_symbol

from quorate_client import Client
from quorate_office.roll import members
from quorate_web.desk.request import DeskContext


def decimal_mark(ctx: DeskContext) -> str:
    """Return the decimal mark with which the officer's pages show shares."""
    return get_decimal_symbol(ctx.language)


def typed_weight(ctx: DeskContext, client: Client, login: str = "") -> int:
    """Return the weight in a form's `weight_field`. Call it in a thread. Raises MemberError."""
    text = ctx.form.value("weight")
    codes = ctx.desk.codes()
    return members.read_weight(client, codes, text, page_mark=decimal_mark(ctx), login=login)
