"""The parts of other desk pages about signing in: the public link, and the attempts that wait."""

import asyncio
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from quorate_office import sign_in
from quorate_office.elections import practice
from quorate_office.printing.qr_code import qr_svg
from quorate_web.desk.request import DeskContext
from quorate_web.desk.state import DeskSite

_cached_qr_svg = lru_cache(16)(qr_svg)  # a projector asks several times a second


class PublicLink(NamedTuple):
    """The link of an election or a meeting, and its QR code as SVG."""

    url: str
    picture: str


def public_link(desk: DeskSite, name: str, groups: Sequence[str]) -> PublicLink | None:
    """Return the link, if members can sign in. The sample members of a practice cannot."""
    if not desk.sign_in_with or practice.is_practice(groups):
        return None
    url = sign_in.public_link(desk.portal_url, name)
    return PublicLink(url, _cached_qr_svg(url))


class Waiting(NamedTuple):
    """How many people have signed in and could not vote, and how many under another name."""

    refused: int = 0
    other_names: int = 0


async def count_attempts(ctx: DeskContext) -> Waiting:
    """Count the sign-ins that an officer should look at."""
    if not ctx.desk.organisation.sign_in:
        return Waiting()

    def count() -> Waiting:
        codes = ctx.desk.codes()
        return Waiting(sign_in.count_attempts(codes), sign_in.count_other_names(codes))

    return await asyncio.to_thread(count)
