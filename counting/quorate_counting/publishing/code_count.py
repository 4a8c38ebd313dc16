"""A desk's count of the codes that it showed or redirected, and its wording.

The count is the desk's own word. It is in no record, and no outcome depends on it.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, StrEnum, auto
from typing import NamedTuple

from quorate_counting.display import isolated
from quorate_counting.publishing.sentences import Translate


class Way(StrEnum):
    """How an officer can get a member's code. The officers' store has these values."""

    LETTERS = auto()
    SCREEN = auto()
    ADDRESS = auto()
    ACCOUNT = auto()
    MAIL_ACCOUNT = auto()
    PROVIDER = auto()
    SITE = auto()
    OFFICE_KEY = auto()


class NoCount(Enum):
    """Why there is no number."""

    NO_DESK = auto()
    """The voting site, or a command, does not have the desk's data."""
    OWN_COMPUTER = auto()
    LASTING_CODES = auto()
    NOT_KEPT = auto()
    """The election was announced by an earlier version, or before the desk was hosted."""
    RESTORED = auto()


class Recipient(NamedTuple):
    """An officer, and the number of members whose codes they could get in one way."""

    way: Way
    officer: str
    codes: int


@dataclass(frozen=True, slots=True, kw_only=True)
class CodeCount:
    """The number of members whose codes were shown or redirected, or the reason for no number.

    Attributes:
        total: each member counts once, so it may be less than the sum of `recipients`.
        is_hosted: the election's codes are known to have been only at a hosted desk.
    """

    total: int | NoCount
    recipients: Sequence[Recipient] = ()
    is_hosted: bool = False


NO_DESK = CodeCount(total=NoCount.NO_DESK)


def describe_total(count: CodeCount, gettext: Translate) -> str:
    """Return the number of codes, or why there is none."""
    if isinstance(count.total, int):
        singular = gettext("The officers' desk showed or redirected 1 code.")
        plural = gettext("The officers' desk showed or redirected {} codes.")
        return (singular if count.total == 1 else plural).format(count.total)
    reasons = {
        NoCount.NO_DESK: gettext(
            "This copy does not say how many codes officers saw or redirected. If they use a "
            "hosted desk, ask for its certificate."
        ),
        NoCount.OWN_COMPUTER: gettext(
            "A desk on an officer's own computer cannot count the codes that were seen or "
            "redirected."
        ),
        NoCount.LASTING_CODES: gettext(
            "The officers' desk cannot count the codes that it showed or redirected, because they "
            "last for more than one vote."
        ),
        NoCount.NOT_KEPT: gettext(
            "The officers' desk cannot count the codes that it showed or redirected, because it "
            "kept no count when the vote was announced."
        ),
        NoCount.RESTORED: gettext(
            "The officers' desk cannot count the codes that it showed or redirected, because a "
            "restore from a backup may have cut its count short."
        ),
    }
    return reasons[count.total]


def describe_recipient(recipient: Recipient, gettext: Translate, name: Translate = isolated) -> str:
    """Return which officer could get how many codes, and how."""
    sentences = {
        Way.LETTERS: gettext("Given to {officer} as letters or a mail merge: {count}."),
        Way.SCREEN: gettext("Shown to {officer} on the screen: {count}."),
        Way.ADDRESS: gettext("Redirected by {officer} to another e-mail address: {count}."),
        Way.ACCOUNT: gettext("Redirected by {officer} to another account for signing in: {count}."),
        Way.MAIL_ACCOUNT: gettext("Redirected by {officer} through another mail account: {count}."),
        Way.PROVIDER: gettext("Redirected by {officer} to a new sign-in provider: {count}."),
        Way.SITE: gettext("Redirected by {officer} to another voting site: {count}."),
        Way.OFFICE_KEY: gettext("Given to {officer} with the office key: {count}."),
    }
    sentence = sentences[recipient.way]
    return sentence.format(officer=name(recipient.officer), count=recipient.codes)


def describe_holders(count: CodeCount, gettext: Translate) -> str:
    """Return who could know every code without being counted. Somebody always could."""
    if count.total is NoCount.OWN_COMPUTER:
        return gettext(
            "That officer, and anybody who holds the mailbox that sends the invitations, could "
            "know all codes."
        )
    if count.is_hosted:
        return gettext(
            "Anybody who holds the server, the office key or the mailbox that sends the "
            "invitations could know all codes."
        )
    return gettext(
        "The officer at their own computer could know all codes, and so could anybody who holds "
        "a hosted desk's server, the office key or the mailbox that sends the invitations."
    )
