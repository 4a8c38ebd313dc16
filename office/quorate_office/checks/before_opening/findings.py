"""What the check before opening tests, and what it finds."""

from datetime import datetime
from enum import StrEnum, auto
from typing import NamedTuple

CLUSTER_HEADER = "Quorate-Cluster"
"""In a voting site's answer to `/ready`: the id by which the roll names its cluster, in hex."""


class Topic(StrEnum):
    """What is tested."""

    SITE = auto()
    MAIL = auto()
    SIGN_IN = auto()
    BACKUP = auto()


class Verdict(StrEnum):
    """How a test has ended."""

    PASSED = auto()
    LAN_ONLY = auto()
    SKIPPED = auto()
    FAILED = auto()


class Finding(NamedTuple):
    """A verdict and its reason. `copied` is the time of the last backup on another machine."""

    verdict: Verdict
    message: str
    copied: datetime | None = None


def failed(message: str) -> Finding:
    """Return the finding of a test that has failed."""
    return Finding(Verdict.FAILED, message)
