"""Messages and exceptions for the outcomes in the gRPC API."""

from quorate_cli.output.times import format_time
from quorate_cli.streams import INTERRUPTED
from quorate_client import GetResultsOutcome, Interrupted, QuorateError, Results, Unknown
from quorate_client.models import Outcome
from quorate_client.validation import from_microseconds
from quorate_proto.clock_advice import CLUSTER_CLOCK_AHEAD


class Rejected(QuorateError):  # noqa: N818 - an outcome, shown as one
    """The cluster rejected the request; `outcome` is the reason's name."""

    exit_code = 3
    code = "rejected"

    def __init__(self, outcome: str, message: str) -> None:
        super().__init__(f"rejected ({message})")
        self.outcome = outcome


class NotCounted(Rejected):
    """A check has shown that a ballot is not counted, and never will be."""

    code = "not_counted"

    def __init__(self, outcome: str, message: str) -> None:
        super().__init__(outcome, message)
        self.args = (f"not counted ({message})",)


class Deleted(Rejected):
    """The election's ballots were deleted, so nobody can tell whether one was counted."""

    exit_code = 8
    code = "deleted"

    def __init__(self, hint: str = "") -> None:
        super().__init__("ELECTION_DELETED", "")
        message = f"deleted: {MESSAGES[self.outcome]}"
        if hint:
            message += f". {hint}"
        self.args = (message,)


class CommandInterrupted(QuorateError):  # noqa: N818 - an outcome, shown as one
    """The user pressed Ctrl-C; the message gives the current state."""

    exit_code = INTERRUPTED
    code = "interrupted"


class RetryableError(Unknown):
    """An unknown outcome, with the command that resolves it."""

    def __init__(self, message: str, request_id: bytes, command: str) -> None:
        super().__init__(message, request_id)
        self.command = command


class InterruptedBallot(RetryableError, Interrupted):  # noqa: N818 - named like its base
    """Ctrl-C came while a ballot was under way."""


IF_NOT_YOU = (
    "If you did not cast it, tell the election officers at once, and also somebody independent of "
    "them"
)
"""Whom to tell about a ballot in the voter's name that this command has not cast."""

MESSAGES = {
    "ELECTION_ANNULLED": "an officer has annulled the election, and none of its ballots counts",
    "ELECTION_DELETED": (
        "the election's ballots were deleted after it ended, so no ballot can be looked up any "
        "more. That changes no result"
    ),
    "NOT_FINAL": "it is sealed, and not final yet; see `quorate election status`",
    "AWAITS_CASTING_VOTE": (
        "a motion is tied, and waits for the chair's vote; see `quorate election casting-vote`"
    ),
    "AWAITS_WRITE_INS": "write-ins could change the result; see `quorate election write-ins`",
    "NOT_HELD": (
        "only an election that is held after a restore can be reopened, and a meeting's vote "
        "never can; see `quorate election restored`"
    ),
    "WRITE_INS_REVIEWED": "the write-ins have been reviewed, and that cannot be changed",
    "MEETING_NOT_ENDED": "it is a vote of a meeting that has not ended; see `quorate meeting end`",
    "RESULT_TOO_LARGE": "its result is too large to be kept without the ballots",
    "REASON_INVALID": "the reason is empty, or longer than 500 bytes",
    "WITHDRAWN": "this request created the election, and an officer has annulled it since",
    "REQUEST_ID_REUSED": "this request id was used before, to ask for something else",
    "NOT_A_CREATOR": "your group may not create elections; see `quorate election creators`",
    "BALLOT_PAPER_TOO_LARGE": "its name, groups and choices have more than 16 KiB together",
    "TOO_MANY_OPEN": "this voter has 500 open elections, and more must wait until one is closed",
    "TOO_MANY_OF_CREATOR": (
        "this voter has reached their limit of elections, an eighth of the remaining capacity; "
        "an officer can annul those in which nobody has voted"
    ),
    "TOO_MUCH_TEXT_OF_CREATOR": (
        "this voter's elections have reached their limit of text, an eighth of the remaining "
        "capacity; an officer can annul those in which nobody has voted"
    ),
    "TOO_MUCH_TEXT": "the cluster holds as much text of elections as it can, which is 32 MiB",
    "INVALID_TOKEN": "the cluster refused the voter's token; are they still on the roll?",
    "ELECTION_NOT_FOUND": "there is no such election; see `quorate election list`. If it is for "
    "members only, add --read-with FILE, with your code in that file",
    "GROUP_NOT_ALLOWED": "the voter's group may not vote in this election",
    "ELECTION_CLOSED": "the election is closed",
    "ALREADY_CAST": (
        "this voter has already cast a ballot in this election: by an earlier command, or by "
        f"somebody with your key. {IF_NOT_YOU}"
    ),
    "CHOICE_NOT_FOUND": "there is no such choice on the ballot; see `quorate election show`",
    "GROUPS_OR_CHOICES_MISSING": "an election needs at least one group and one choice",
    "NAME_INVALID": "the name is not allowed; a name has 1 to 256 bytes of UTF-8",
    "GROUPS_INVALID": "groups are 1 to 200, all different, each of 1 to 256 bytes of UTF-8",
    "CHOICES_INVALID": "choices are 1 to 200, all different, each of 1 to 256 bytes of UTF-8",
    "END_TIME_INVALID": "the end time is out of range",
    "NAME_TAKEN": "there is an election of that name already",
    "TOO_MANY_ELECTIONS": "the cluster holds as many elections as it can",
    "NOT_CREATOR": "only the election's creator may extend it",
    "END_TIME_NOT_LATER": "the end may only be moved to a later time",
    "TOO_MANY_EXTENSIONS": "the election was extended as often as is allowed",
    "ELECTION_OPEN": "the election is still open; --wait waits for its end",
    "GROUP_INVALID": "the group is not allowed; its name has 1 to 256 bytes of UTF-8",
    "PUBLIC_KEY_INVALID": "that is not a usable Ed25519 public key",
    "ROLL_FULL": "the roll holds as many voters as it can",
    "NOT_COUNTED": "no ballot has this id, and none will: the election is closed",
    "NOT_COUNTED_YET": "no ballot with this id is counted so far, and the election is open",
    "ON_SIGNED_ROLL": "the voter is on the signed roll, which `quorate roll` changes",
    "VOTER_IN_ELECTION": "this person cannot be erased yet",
    "CLUSTER_DIFFERS": "that was signed for another cluster",
    "SEQ_TAKEN": "another registrar is changing the roll; try again",
    "SIGNATURE_INVALID": "the signature is not valid: is it the right certificate, or key?",
    "ACT_INVALID": "this program and the cluster's are not compatible; update both",
    "WEIGHT_INVALID": "a weight is a whole number from 1 to 1,000,000",
    "NUMBER_TAKEN": "the voter number was used before; repeat the command to get another",
    "NUMBER_UNKNOWN": "there is no such voter on the signed roll; see `quorate roll export`",
    "KEY_TAKEN": "the key was on the roll before, and cannot be used again",
    "KEYS_ARE_HERS": "the voter has made their own keys, and nobody else may replace them",
    "KEY_REPLACED": "your keys were replaced; vote with the new ones",
    "VERSION_WRONG": "the voter's keys were changed meanwhile; look at the roll, and try again",
    "TOO_MANY_KEYS": "these keys were replaced as often as is allowed; ask the registrar",
    "ELECTION_NOT_OPEN": "the election is announced, and not open yet",
    "VOTE_INVALID": "an answer is not valid for its question; nothing of the ballot is counted",
    "REPLACED": f"the voter has cast another ballot in its place. {IF_NOT_YOU}",
    "COUNTING": "the election is over, and being counted; ask again in a moment",
    "NOT_PUBLISHED": "it is counted, and an officer has yet to publish it",
    "AWAITS_PAPER": (
        "online voting is over, and the count waits for the paper ballots; see "
        "`quorate paper enter`"
    ),
    "ON_PAPER": (
        "an officer has noted that you vote on paper, so no online ballot counts. If that is "
        "wrong, tell the election officers at once"
    ),
    "BEING_OPENED": "its ballots are sealed",
    "ID_TAKEN": "this id was used before, for something else",
    "LOG_FULL": "the audit log is full: officers can do no more in this cluster",
    "NOT_BY_HAND": "this election's definition does not let officers do that by hand",
    "DRAFT_NOT_FOUND": "there is no such draft",
    "DRAFT_CHANGED": "the draft is not the one that you have seen; look at it again",
    "TOO_MANY_DRAFTS": "there are 100 drafts already; announce some, or discard them",
    "END_TIME_PASSED": "its end has passed: nobody could vote",
    "ROLL_DIFFERS": "somebody changed the roll meanwhile; try again",
    "ACT_REFUSED": "that is against the rules of sealed elections",
    "QUESTION_NOT_FOUND": "the election has no such question; see `quorate election show`",
    "NOT_A_CANDIDATE": "no candidate on the ballot has this name",
    "ALREADY_WITHDRAWN": "the candidate has already withdrawn",
    "NOT_TIED": "the motion is not tied, so the chair has no casting vote",
    "CASTING_VOTE_GIVEN": "the casting vote has already been given, and it stands",
    "NOT_ENTITLED": "only members who were present when the vote opened can cast a ballot in it",
    "ROLL_FROZEN": "the roll is frozen for a sealed election (see `quorate election freezes`)",
    "HAS_CAST": "the voter has voted in a sealed election, and keeps their keys until it is over",
    "TOO_MANY_NOTICES": "the ballot has 20 notices, and no more are allowed",
    "NO_RESULT": (
        "voting has not ended, so there is no result to add a remark to; to put a text on the "
        "ballot, see `quorate election notice`"
    ),
    "RESULT_NOT_FINAL": (
        "the result takes a remark once it is counted and published, and that of a secret ballot "
        "once it is confirmed; see `quorate election show`"
    ),
    "TOO_MANY_REMARKS": "the result has 20 remarks, and no more are allowed",
    "DOCUMENT_EXISTS": (
        "a document with this file name or content is attached there; none is ever replaced, so "
        "withdraw it first, with `quorate document withdraw`"
    ),
    "DOCUMENT_NOT_FOUND": "there is no such document, or it is withdrawn already",
    "TOO_MANY_DOCUMENTS": "100 documents are allowed, withdrawn ones included",
    "HAS_NOT_CAST": "nobody has voted with this code; see `quorate election replace-code`",
    "ALREADY_DISPUTED": "this ballot is disputed already",
    "TOO_MANY_LATECOMERS": "the election allows no more members to be added",
    "ELECTION_OVER": "voting has ended, so its voters cannot change",
    "VOTER_NOT_FOUND": "there is no such voter on the roll; see `quorate voter list`",
}
"""The message for each outcome, by the outcome's name."""

VOTER_MESSAGES = {"NAME_TAKEN": "there is a voter of that name already"}
"""Messages for outcomes that mean something else when the subject is a voter."""


def outcome_message(name: str, reason: str = "", *, of_voter: bool = False) -> str:
    """Return an outcome's message, with an officer's reason if there is one."""
    if reason == CLUSTER_CLOCK_AHEAD:  # the outcome's own message would blame the officer's time
        return reason
    message = MESSAGES.get(name, name)
    if of_voter:
        message = VOTER_MESSAGES.get(name, message)
    return f"{message}: {reason}" if reason else message


def rejected(name: str, reason: str = "") -> Rejected:
    """Return the error for an outcome, with its usual message."""
    if name == "ELECTION_DELETED":
        return Deleted()
    return Rejected(name, outcome_message(name, reason))


def require_outcome(outcome: Outcome, *accepted: Outcome, reason: str = "") -> str:
    """Return the outcome's name if it is among `accepted`; else raise Rejected."""
    if outcome not in accepted:
        raise rejected(outcome.name, reason)
    return outcome.name


def require_available(results: Results) -> None:
    """Raise Rejected if there is no result yet."""
    if results.outcome == GetResultsOutcome.NOT_PUBLISHED and results.waits_for:  # it is held
        raise Rejected("NOT_PUBLISHED", f"{results.waits_for}; see `quorate election restored`")
    reason = results.annulled_because or results.waits_for
    require_outcome(results.outcome, GetResultsOutcome.AVAILABLE, reason=reason)


def annulled_count_lines(results: Results) -> list[str]:
    """Return who annulled an election after its count, and the outcome; usually nothing."""
    if results.annulment is None or not results.annulment.counted:
        return []
    # These are slow to load, and seldom needed.
    from quorate_counting.publishing.sentences import untranslated  # noqa: PLC0415
    from quorate_office.results.annulments import read_annulment  # noqa: PLC0415

    def format_us(microseconds: int) -> str:
        return format_time(from_microseconds(microseconds))

    return read_annulment("", results).describe_count(untranslated, format_us, name=str)
