"""Reads the field for a member's weight or share, which `weights.html` shows."""

from babel.numbers import get_decimal_symbol

from quorate_client import Client
from quorate_office.roll import members
from quorate_web.desk.request import DeskContext


def typed_weight(ctx: DeskContext, client: Client, login: str = "") -> int:
    """Return the weight in a form's `weight_field`, in a thread. Raises MemberError."""
    text = ctx.form.value("weight")
    mark = get_decimal_symbol(ctx.language)
    return members.read_weight(client, ctx.desk.codes(), text, page_mark=mark, login=login)
