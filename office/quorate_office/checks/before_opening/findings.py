"""The topics of the check before opening, and the result for each."""

from datetime import datetime
from enum import StrEnum, auto
from typing import NamedTuple


class Topic(StrEnum):
    """The parts of an installation that are tested."""

    SITE = auto()
    MAIL = auto()
    SIGN_IN = auto()
    PORTAL = auto()
    BACKUP = auto()


class Verdict(StrEnum):
    """How a test has ended."""

    PASSED = auto()
    LAN_ONLY = auto()
    LIMITED = auto()
    """Nothing is broken, but members lack something that the officer can switch on."""
    SKIPPED = auto()
    FAILED = auto()


class Finding(NamedTuple):
    """The result of one test, and its reason. `copied` is the time of the last off-site backup."""

    verdict: Verdict
    message: str
    copied: datetime | None = None
    browser_warning: str = ""
    """For the voting site: which browsers cannot vote there, and what to do."""


def failed(message: str) -> Finding:
    """Return the finding of a test that has failed."""
    return Finding(Verdict.FAILED, message)
