"""What an SMTP reply means for a mail, and for the run (RFC 5321 section 4.2, RFC 3463)."""

import re
from enum import Enum, auto
from typing import NamedTuple

from quorate_common.messages import Message
from quorate_counting.display import visible

MAX_REPLY_CHARS = 300
_MAX_BOUNCE_CHARS = 3000
_MAILBOX_FULL = "5.2.2"
_CLOSING = 421
_PERMANENT = 500
_TRANSACTION_FAILED = 554
_ENHANCED = re.compile(r"(?<![\d.])5\.\d{1,3}\.\d{1,3}(?!\.?\d)")
_ABOUT_ADDRESS = re.compile(r"5\.1\.([1-46]|10)|5\.2\.[12]|5\.4\.[14]|5\.6\.7")
_ADDRESS_CODES = frozenset({501, 550, 551, 552, 553, 556})
_ABOUT_SENDER = re.compile(r"(?i)\b(sender|from address|mail from)\b|[ #][45]\.1\.[78]\b")
_ABOUT_ACCOUNT = re.compile(
    r"(?i)\b(authenticat|auth\b|log ?in|limit|rate|too many|daily|client host|sending quota)"
    r"|[ #]5\.4\.5\b"
)
_ABOUT_RELAYING = re.compile(r"(?i)\b(relay|sending)")
_ABOUT_POLICY = re.compile(r"(?i)\b(spam|polic|block|authori|denied)")
_NO_SUCH_ADDRESS = re.compile(
    r"(?i)[ #]4\.(1\.[1-3]|4\.4)\b|\b(no such|unknown|unroute?able) (domain|host|user|address)"
    r"|\b(domain|host|user) (name )?(not found|unknown|does not exist)"
)
_STATUS = re.compile(r"(?<![\d.])[45]\.\d{1,3}\.\d{1,3}(?!\.?\d)")
_VAGUE_STATUS = re.compile(r"5\.\d\.0")
_FULL = re.compile(r"(?i)\b(quota|full(?! (message|header))|storage|voll)\b|overquota")
_MAY_PASS = re.compile(
    r"(?i)\b(spam|polic(y|ies)|block|(black|deny)list|reputation|dmarc|spf\b|virus|too (large|big)"
    r"|expired|time(d |)out|retry time|try again later|temporar)|\bsmtp; *4\d\d\b"
)
_LOCAL_CHARACTER = r"""[^\s<>()\[\]"=:;,]"""
_ADDRESS = re.compile(rf"(?<!{_LOCAL_CHARACTER}){_LOCAL_CHARACTER}+@[\w.-]*\w")
_SMTP_AUTH_OFF = re.compile(r"(?i)SmtpClientAuthentication is disabled")
_SEND_AS_DENIED = re.compile(r"(?i)SendAsDenied|[ #]5\.7\.60\b")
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
    REJECTED = auto()
    """Not sent, for good. How other mails fare shows whether the address or the sender is why."""


class Attempt(NamedTuple):
    """An outcome, with the server's reply or another reason."""

    outcome: Outcome
    reply: str = ""


class Step(Enum):
    """The SMTP command that a reply answers. SESSION is everything up to MAIL FROM."""

    SESSION = auto()
    RECIPIENT = auto()
    DATA = auto()


def classify(step: Step, code: int, text: str, sender: str = "", recipient: str = "") -> Outcome:
    """Return the meaning of a negative reply. Whom it names counts for more than its status.

    Many servers object to the sender only after RCPT, with a status for addresses.
    """
    if code < _PERMANENT:
        is_general = code == _CLOSING or step == Step.SESSION
        return Outcome.UNAVAILABLE if is_general else Outcome.DEFERRED
    if step == Step.SESSION:
        return Outcome.BLOCKED
    words = _ADDRESS.sub("", text)
    blames_sender = _ABOUT_SENDER.search(words) or (sender != recipient and names(text, sender))
    if blames_sender and not (names(text, recipient) or "recipient" in words.lower()):
        return Outcome.BLOCKED
    if not blames_sender and _is_about_address(step, code, words):
        return Outcome.REFUSED
    is_general = denies_relaying(text) and not names(text, recipient)
    return Outcome.BLOCKED if is_general or _ABOUT_ACCOUNT.search(words) else Outcome.REJECTED


def exchange_problem(reply: str, sender: str) -> Message | None:
    """Return the cure, if a reply is one with which Microsoft Exchange refuses the account."""
    if _SMTP_AUTH_OFF.search(reply):
        problem = (
            "Microsoft 365 lets no program send from this mailbox yet; in the Microsoft 365 admin "
            "center, your administrator opens the user, “Mail”, “Manage email apps”, and ticks "
            f"“Authenticated SMTP”; Microsoft's reply: {reply}"
        )
        return Message(problem, code="microsoft-smtp-off", reply=reply)
    if _SEND_AS_DENIED.search(_ADDRESS.sub("", reply)):
        problem = (
            f"your account may not send as {sender}; enter its own address in the mail settings, "
            f"or ask your administrator for the permission “Send as”; Microsoft's reply: {reply}"
        )
        return Message(problem, code="microsoft-send-as", sender=sender, reply=reply)
    return None


def _is_about_address(step: Step, code: int, words: str) -> bool:
    if enhanced := _ENHANCED.search(words):
        # A mailbox that is full or disabled after the whole transaction may be the sender's own.
        is_unclear = code == _TRANSACTION_FAILED and enhanced[0].startswith("5.2.")
        return _ABOUT_ADDRESS.fullmatch(enhanced[0]) is not None and not is_unclear
    has_other_cause = any(
        each.search(words) for each in (_ABOUT_ACCOUNT, _ABOUT_RELAYING, _ABOUT_POLICY)
    )
    return step == Step.RECIPIENT and code in _ADDRESS_CODES and not has_other_cause


def is_wrong_address(bounce: str) -> bool:
    """Return whether a bounce's text reports a permanent failure of the address (RFC 3463).

    The first precise status decides. Without one it does, unless it names another cause.
    """
    words = _ADDRESS.sub("", bounce[:_MAX_BOUNCE_CHARS])
    precise = (each for each in _STATUS.findall(words) if not _VAGUE_STATUS.fullmatch(each))
    if status := next(precise, ""):
        return status != _MAILBOX_FULL and _ABOUT_ADDRESS.fullmatch(status) is not None
    return not (_FULL.search(words) or _MAY_PASS.search(words))


def names(reply: str, address: str) -> bool:
    """Return whether a reply quotes an address."""
    return address.lower() in (each.lstrip("'") for each in _ADDRESS.findall(reply.lower()))


def denies_relaying(reply: str) -> bool:
    """Return whether a server declines to pass a mail on, as it also does without a login."""
    return _ABOUT_RELAYING.search(_ADDRESS.sub("", reply)) is not None


def finds_no_recipient(reply: str) -> bool:
    """Return whether a 4xx reply says that the recipient's domain or mailbox does not exist."""
    words = _ADDRESS.sub("", reply)
    return _NO_SUCH_ADDRESS.search(words) is not None and not _ABOUT_SENDER.search(words)


def clean_reply(text: str) -> str:
    """Return a server's text as one short line, without the code of a link that it quotes."""
    line = _CODE.sub(r"\1...", " ".join(text.split()))
    return visible(line[:MAX_REPLY_CHARS])
