"""Electorates: the signed list of voters of one election or meeting, and their codes."""

from quorate_office.electorate.announced import Electorate, Replaced, Synced, open_electorates
from quorate_office.electorate.secret import read_token_of
from quorate_office.electorate.writing import abandon, create

__all__ = [
    "Electorate",
    "Replaced",
    "Synced",
    "abandon",
    "create",
    "open_electorates",
    "read_token_of",
]
