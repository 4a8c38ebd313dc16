"""The errors for steps that an election's state or rules do not allow."""

from quorate_client import LocalError
from quorate_office.refusal import Refused as Refused  # noqa: PLC0414


class EndPassedError(LocalError):
    """An election would end before anybody could vote."""
