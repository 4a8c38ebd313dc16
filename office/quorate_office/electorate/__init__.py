"""Electorates: the signed list of voters of one election or meeting, and their codes."""

from quorate_office.roll.electorates.announced import Electorate, Replaced, Synced, open_electorates
from quorate_office.roll.electorates.secret import read_token_of
from quorate_office.roll.electorates.upkeep import Renewal, follow_roll, replacing_codes
from quorate_office.roll.electorates.writing import Progress, abandon, create

__all__ = [
    "Electorate",
    "Progress",
    "Renewal",
    "Replaced",
    "Synced",
    "abandon",
    "create",
    "follow_roll",
    "open_electorates",
    "read_token_of",
    "replacing_codes",
]
