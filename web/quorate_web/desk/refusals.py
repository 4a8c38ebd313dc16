"""The desk's wording of refused actions and of errors."""

from collections.abc import Mapping

from quorate_client import (
    ActionOutcome,
    ActionResult,
    LocalError,
    PutRollBatchOutcome,
    QuorateError,
    RollChanged,
)
from quorate_common.messages import message_of
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

UNKNOWN = (
    lazy("We cannot tell yet whether it was done"),
    lazy(
        "Press the button to find out. It completes the action if that is still needed. It "
        "can't be done twice."
    ),
)
NO_MAJORITY = lazy(
    "Too few of the servers answer. Try again in a moment. If it lasts, tell the person who runs "
    "them."
)
_REFUSED = lazy("That was not done")
NO_FILE = lazy("Choose a file first.")
ACTION_ERRORS: Mapping[ActionOutcome, Text] = {
    ActionOutcome.ID_TAKEN: lazy(
        "This form was already sent with different content. Open it again."
    ),
    ActionOutcome.LOG_FULL: lazy(
        "The audit log is full, so officers cannot make any more changes."
    ),
    ActionOutcome.ELECTION_NOT_FOUND: lazy("There is no such election."),
    ActionOutcome.ELECTION_ANNULLED: lazy("The election is annulled."),
    ActionOutcome.ELECTION_CLOSED: lazy("The election is over."),
    ActionOutcome.ELECTION_OPEN: lazy("The ballots are being counted. Try again in a moment."),
    ActionOutcome.NOT_BY_HAND: lazy(
        "This election's rules do not allow that. It happens automatically at the end."
    ),
    ActionOutcome.NAME_TAKEN: lazy("There is an election of that name already."),
    ActionOutcome.DRAFT_NOT_FOUND: lazy("There is no such draft any more."),
    ActionOutcome.DRAFT_CHANGED: lazy(
        "Somebody has changed this since you saw it. Check it again."
    ),
    ActionOutcome.TOO_MANY_DRAFTS: lazy(
        "There are 100 drafts, which is the limit. Announce or discard some."
    ),
    ActionOutcome.END_TIME_INVALID: lazy("That time is too far away."),
    ActionOutcome.END_TIME_PASSED: lazy("The end has passed: nobody could vote."),
    ActionOutcome.END_TIME_NOT_LATER: lazy("The end can only be moved to a later time."),
    ActionOutcome.TOO_MANY_EXTENSIONS: lazy("The end was moved as often as is allowed."),
    ActionOutcome.VOTER_NOT_FOUND: lazy("There is no such member."),
    ActionOutcome.VOTER_IN_ELECTION: lazy("This person cannot be erased yet"),
    ActionOutcome.ON_SIGNED_ROLL: lazy("The member list has just changed. Try again."),
    ActionOutcome.TOO_MANY_ELECTIONS: lazy("The limit on the number of elections is reached."),
    ActionOutcome.TOO_MUCH_TEXT: lazy("The limit on the total text of all elections is reached."),
    ActionOutcome.ROLL_DIFFERS: lazy("The member list has just changed. Try again."),
    ActionOutcome.ACT_REFUSED: lazy("That is against the rules of secret ballots."),
    ActionOutcome.QUESTION_NOT_FOUND: lazy("The election has no such question."),
    ActionOutcome.NOT_A_CANDIDATE: lazy("No candidate on the ballot has this name."),
    ActionOutcome.ALREADY_WITHDRAWN: lazy("The candidate has already withdrawn."),
    ActionOutcome.NOT_TIED: lazy("The motion is not tied, so the chair has no casting vote."),
    ActionOutcome.CASTING_VOTE_GIVEN: lazy("The casting vote has already been given."),
    ActionOutcome.ELECTION_DELETED: lazy(
        "The ballots are deleted, so this cannot change any more."
    ),
    ActionOutcome.NOT_FINAL: lazy("Confirm the result first."),
    ActionOutcome.AWAITS_CASTING_VOTE: lazy("A motion is tied. Record the casting vote first."),
    ActionOutcome.AWAITS_WRITE_INS: lazy("Write-ins could change the result. Review them first."),
    ActionOutcome.NOT_HELD: lazy(
        "Only an election that is held after a restore can be reopened. A meeting's vote never can."
    ),
    ActionOutcome.WRITE_INS_REVIEWED: lazy(
        "The write-ins have been reviewed, and that cannot be changed."
    ),
    ActionOutcome.MEETING_NOT_ENDED: lazy("End the meeting first."),
    ActionOutcome.RESULT_TOO_LARGE: lazy("The result is too large to be kept without the ballots."),
    ActionOutcome.TOO_MANY_NOTICES: lazy("The ballot has as many notices as are allowed."),
    ActionOutcome.NO_RESULT: lazy(
        "There is no result yet. Until voting ends, you can put a notice on the ballot."
    ),
    ActionOutcome.RESULT_NOT_FINAL: lazy(
        "You can add a remark once the result is published and final."
    ),
    ActionOutcome.TOO_MANY_REMARKS: lazy("The result has as many remarks as are allowed."),
    ActionOutcome.DOCUMENT_EXISTS: lazy(
        "A document with this file name or content is attached there. To attach a new version, "
        "withdraw the old one first."
    ),
    ActionOutcome.DOCUMENT_NOT_FOUND: lazy("This document is already withdrawn."),
    ActionOutcome.TOO_MANY_DOCUMENTS: lazy("There are as many documents as are allowed."),
    ActionOutcome.HAS_NOT_CAST: lazy("Nobody has voted with this code. Replace it instead."),
    ActionOutcome.ALREADY_DISPUTED: lazy("This ballot is already disputed."),
    ActionOutcome.ANOTHER_VOTE_OPEN: lazy("Another vote is open. Close it first."),
    ActionOutcome.ATTENDANCE_DIFFERS: lazy("The member list has just changed. Try again."),
    ActionOutcome.CARD_INVALID: lazy("The member list has just changed. Try again."),
    ActionOutcome.MEETING_ENDED: lazy("The meeting has ended."),
    ActionOutcome.MEETING_FULL: lazy(
        "This meeting has reached its limit of votes, proxies or check-ins."
    ),
    ActionOutcome.MEETING_IN_USE: lazy(
        "This cannot change any more, because members have checked in or given proxies."
    ),
    ActionOutcome.MEETING_NOT_FOUND: lazy("This meeting has been deleted."),
    ActionOutcome.MEETING_NOT_OPEN: lazy("Begin the meeting first."),
    ActionOutcome.NOBODY_ENTITLED: lazy("Nobody who may vote is present. Check members in first."),
    ActionOutcome.NOT_A_MEMBER: lazy("This person is in none of the meeting's groups."),
    ActionOutcome.PROXY_CHAIN: lazy("Nobody can both give a proxy and hold one."),
    ActionOutcome.PROXY_EXISTS: lazy("This member has given a proxy already. Revoke it first."),
    ActionOutcome.PROXY_LIMIT: lazy("This member holds as many proxies as the meeting allows."),
    ActionOutcome.PROXY_NOT_FOUND: lazy("This proxy has ended already."),
    ActionOutcome.VOTE_OPENED: lazy("This vote has been opened, so it cannot change any more."),
    ActionOutcome.NO_PAPER: lazy("This election takes no paper ballots."),
    ActionOutcome.HAS_CAST: lazy("The online ballot stands. Set any envelope aside unopened."),
    ActionOutcome.ALREADY_MARKED: lazy("No second paper: already marked"),
    ActionOutcome.HAS_OWN_KEYS: lazy(
        "This member has made their own keys, and can vote only online."
    ),
    ActionOutcome.NOT_ENTITLED: lazy("This member has no ballot in this election."),
    ActionOutcome.TOO_MANY_PAPERS: lazy("There are more papers than marks."),
    ActionOutcome.PAPERS_DIFFER: lazy(
        "A paper or a mark was added or removed meanwhile. Check the summary again."
    ),
    ActionOutcome.VOTE_INVALID: lazy("These numbers or answers do not fit the vote."),
    ActionOutcome.TOO_MANY_HANDS: lazy("There are more hands than votes present."),
    ActionOutcome.ELECTION_NOT_OPEN: lazy("Voting has not opened yet."),
    ActionOutcome.TOO_MANY_MARKS: lazy("At most 10,000 members can vote on paper."),
}
RETRYABLE = frozenset({ActionOutcome.ELECTION_OPEN})
"""Outcomes that may change in a moment: here, a result that is still being counted."""
ROLL_ERRORS: Mapping[PutRollBatchOutcome, Text] = {
    PutRollBatchOutcome.CLUSTER_DIFFERS: lazy("That was signed for another installation."),
    PutRollBatchOutcome.SEQ_TAKEN: lazy("Somebody else is changing the member list. Try again."),
    PutRollBatchOutcome.SIGNATURE_INVALID: lazy("Your certificate does not allow this."),
    PutRollBatchOutcome.ACT_INVALID: lazy(
        "This program's version does not match the servers'. Update both."
    ),
    PutRollBatchOutcome.GROUP_INVALID: lazy("A group's name is too long, or not allowed."),
    PutRollBatchOutcome.WEIGHT_INVALID: lazy("A weight is a whole number from 1 to 1,000,000."),
    PutRollBatchOutcome.NUMBER_TAKEN: lazy("That number has been used before. Try again."),
    PutRollBatchOutcome.NUMBER_UNKNOWN: lazy("There is no such member."),
    PutRollBatchOutcome.NAME_INVALID: lazy("The name is too long, or not allowed."),
    PutRollBatchOutcome.NAME_TAKEN: lazy("There is a voter of that name already."),
    PutRollBatchOutcome.KEYS_ARE_HERS: lazy(
        "This voter has made their own keys, and nobody else can replace them."
    ),
    PutRollBatchOutcome.VERSION_WRONG: lazy(
        "The voter's keys were changed in the meantime. Try again."
    ),
    PutRollBatchOutcome.PUBLIC_KEY_INVALID: lazy("That key is not valid."),
    PutRollBatchOutcome.KEY_TAKEN: lazy(
        "That key has been used before. Each key can be used only once."
    ),
    PutRollBatchOutcome.ROLL_FULL: lazy("The member list is full."),
    PutRollBatchOutcome.ROLL_FROZEN: lazy("The member list is frozen for a secret ballot."),
    PutRollBatchOutcome.TOO_MANY_LATECOMERS: lazy(
        "This election allows no more members to be added. If they must vote, annul it and "
        "announce it again."
    ),
    PutRollBatchOutcome.ELECTION_OVER: lazy("The election is over."),
    PutRollBatchOutcome.HAS_CAST: lazy(
        "This member has voted in a secret ballot. Their code cannot change until it is over."
    ),
}


class DeskError(LocalError):
    """An error with a translatable message."""

    def __init__(self, message: Text) -> None:
        super().__init__(message.text % message.values)
        self.message = message


def describe_error(error: QuorateError) -> Text:
    """Return the desk's wording of an error."""
    return error.message if isinstance(error, DeskError) else error_text(message_of(error))


def action_error(act: ActionResult) -> tuple[Text, ...]:
    """Return why an action was refused: a title, followed by paragraphs."""
    reason = ACTION_ERRORS.get(act.outcome, error_text(act.outcome.name))
    texts = [_REFUSED, reason]
    if act.annulled_because:
        texts.append(Text(act.annulled_because))
    if act.refused_because:
        texts.append(error_text(act.refused_because))
    return tuple(texts)


def roll_error(result: RollChanged) -> tuple[Text, ...]:
    """Return why a change of the roll was refused, in whole or in part: a title and paragraphs."""
    texts = [_REFUSED, ROLL_ERRORS.get(result.outcome, error_text(result.outcome.name))]
    if result.refused is not None:
        texts.append(lazy("This concerns the voter %(name)s", name=result.refused.name))
    if result.refused_because:
        texts.append(error_text(result.refused_because))
    if result.done:
        texts.append(lazy("Changes made before this one: %(count)s", count=result.done))
    return tuple(texts)
