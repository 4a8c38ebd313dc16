"""Gives an election's definition the unit of the member list's weights."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from quorate_client import LocalError, WrittenElection
from quorate_office.roll.credentials import CodeList
from quorate_office.roll.shares.units import with_unit


def with_list_unit(written: WrittenElection, open_list: Callable[[], CodeList]) -> WrittenElection:
    """Return the election with the member list's unit, if it uses weights. Raises LocalError."""
    codes = None
    if written.definition.uses_weights:
        with suppress(LocalError):  # a damaged code list is no reason to hold up an election
            codes = open_list()
    return replace(written, definition=with_unit(written.definition, codes))
