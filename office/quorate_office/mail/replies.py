"""What an SMTP reply means for a mail, and for the run (RFC 5321 section 4.2, RFC 3463)."""

import re
from enum import Enum, auto
from typing import NamedTuple

from quorate_counting.display import visible

MAX_REPLY_CHARS = 300
_CLOSING, _PERMANENT, _TRANSACTION_FAILED = 421, 500, 554
_ENHANCED = re.compile(r"(?<![\d.])5\.\d{1,3}\.\d{1,3}(?!\.?\d)")
_ABOUT_ADDRESS = re.compile(r"5\.1\.([0-46]|10)|5\.2\.[12]|5\.4\.[14]|5\.6\.7")
"""5.1.7 and 5.1.8 are about the sender's address."""
_ADDRESS_CODES = frozenset({501, 550, 551, 552, 553, 556})
_ABOUT_SENDER = re.compile(
    r"(?i)\b(relay|sender|sending|auth|log ?in|spam|polic|block|limit|rate|too many|daily)"
)
_ADDRESS = re.compile(r"\S+@\S+")
_CODE = re.compile(r"(?i)(code(=|%3D))[\w-]+")


class Outcome(Enum):
    """The outcome of one attempt to send one mail."""

    SENT = auto()
    DEFERRED = auto()
    """Not sent. Try this mail again later, and the others now."""
    UNAVAILABLE = auto()
    """Not sent. The server takes no mail at the moment, or the connection broke."""
    REFUSED = auto()
    """The address is wrong."""
    UNKNOWN = auto()
    BLOCKED = auto()
    """Not sent, and no other mail would be: the login, a policy or a quota is at fault."""


class Attempt(NamedTuple):
    """An outcome, with the server's reply or another reason."""

    outcome: Outcome
    reply: str = ""


class Step(Enum):
    """The SMTP command that a reply answers. SESSION is everything up to MAIL FROM."""

    SESSION = auto()
    RECIPIENT = auto()
    DATA = auto()


def classify(step: Step, code: int, text: str) -> Outcome:
    """Return the meaning of a negative reply. In doubt, the sender is at fault, not the voter."""
    if code < _PERMANENT:
        is_general = code == _CLOSING or step == Step.SESSION
        return Outcome.UNAVAILABLE if is_general else Outcome.DEFERRED
    if step == Step.SESSION:
        return Outcome.BLOCKED
    if enhanced := _ENHANCED.search(text):
        # A mailbox that is full or disabled after the whole transaction may be the sender's own.
        is_unclear = code == _TRANSACTION_FAILED and enhanced[0].startswith("5.2.")
        about_address = _ABOUT_ADDRESS.fullmatch(enhanced[0]) is not None and not is_unclear
    else:
        about_sender = _ABOUT_SENDER.search(_ADDRESS.sub("", text))
        about_address = step == Step.RECIPIENT and code in _ADDRESS_CODES and not about_sender
    return Outcome.REFUSED if about_address else Outcome.BLOCKED


def clean_reply(text: str) -> str:
    """Return a server's text as one short line, without the code of a link that it quotes."""
    line = _CODE.sub(r"\1...", " ".join(text.split()))
    return visible(line[:MAX_REPLY_CHARS])
