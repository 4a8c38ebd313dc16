"""`quorate vote` in a plain election: casting a ballot, and checking whether it was counted.

A ballot has an id, under which the cluster counts it at most once. So after an unknown outcome it
is safe to send it again. A ballot is `repeated` if an earlier command may have sent it.

With `--ballot FILE`, the ballot is saved before it is sent, and its receipt afterwards.
"""

from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from quorate_cli.commands import vote_sealed
from quorate_cli.options.ballot import choice_by_number
from quorate_cli.options.common import Settings
from quorate_cli.output.ballots import FollowUpCommands, show_receipt
from quorate_cli.output.outcomes import (
    MESSAGES,
    Deleted,
    InterruptedBallot,
    NotCounted,
    Rejected,
    RetryableError,
    outcome_message,
    require_outcome,
)
from quorate_client import (
    CastBallot,
    CastBallotOutcome,
    CheckBallotOutcome,
    CheckedBallot,
    Client,
    LocalError,
    NotDone,
    QuorateError,
    Unknown,
    VoterKey,
)
from quorate_client.files.ballot_file import LockedBallot, SavedBallot, lock_ballot
from quorate_counting.naming import find_choice
from quorate_proto.signing.encoding import from_base64, to_base64

_OUTSIDER_OUTCOMES = {
    CastBallotOutcome.GROUP_NOT_ALLOWED,
    CastBallotOutcome.ELECTION_NOT_FOUND,
    CastBallotOutcome.NOT_ENTITLED,  # in a meeting's vote
}
"""The outcomes that a voter gets who is not in an election's electorate."""


def is_settled(settings: Settings, ballot: SavedBallot) -> bool:
    """Return whether it is pointless to ask for a ballot's answers again: its outcome is final.

    A ballot that still has its answers is simply sent again, so the cluster is not asked about it.
    """
    if ballot.filled:
        return False
    return _look_up(settings, ballot).outcome != CheckBallotOutcome.NOT_COUNTED_YET


def _look_up(settings: Settings, ballot: SavedBallot) -> CheckedBallot:
    with settings.client() as client:
        if ballot.read_token:
            client.use_read_token(from_base64(ballot.read_token))
        return client.check_ballot(ballot.election, voter=ballot.voter, ballot_id=ballot.ballot_id)


def fetch_read_token(settings: Settings, election: str, by: VoterKey) -> str | None:
    """Return the token with which a ballot file can check a members-only election.

    Errors are ignored here, because casting reports them.
    """
    with suppress(QuorateError), settings.query_client() as client:
        if client.get_election(election).members_only:
            return to_base64(client.get_read_token(election, by=by))
    return None


@dataclass(frozen=True, slots=True)
class Caster:
    """Casts a voter's plain ballot, and prints the outcome."""

    settings: Settings
    by: VoterKey
    follow_up: FollowUpCommands

    def cast(self, ballot: SavedBallot, *, repeated: bool) -> None:
        """Cast a ballot, through its ballot file if it has one."""
        if self.follow_up.file is None:
            answer = self._send(ballot, repeated=repeated)
            self._print_receipt(ballot, answer, repeated=repeated)
            return
        with lock_ballot(self.follow_up.file, ballot) as locked:
            if locked.saved.counted:
                check_ballot(self.settings, locked.saved, self.follow_up)
            else:
                self._cast_from_file(locked)

    def _cast_from_file(self, locked: LockedBallot) -> None:
        """Cast the ballot in the file, and save the outcome before printing anything."""
        try:
            answer = self._send(locked.saved, repeated=not locked.new)
        except Unknown:
            raise  # the file stays: the retry needs its id
        except QuorateError as error:
            # Keep the file if an earlier command may have cast it, and this one got no verdict.
            is_verdict = isinstance(error, Rejected) and not isinstance(error, Deleted)
            if locked.new or is_verdict:
                locked.discard()
            raise
        try:
            locked.save_receipt(answer.receipt.cluster_time.ToJsonString())
        except LocalError as error:  # the file is unchanged, and still has the ballot's id
            message = f"the ballot is counted, but its receipt was not kept ({error})"
            raise LocalError(f"{message}; repeat the command to get it") from error
        self._print_receipt(locked.saved, answer, repeated=not locked.new)

    def _print_receipt(self, ballot: SavedBallot, answer: CastBallot, *, repeated: bool) -> None:
        advice = f"ask any time: {self.follow_up.check(ballot)}"
        if repeated:  # the choice of this request may not be the one that was counted
            advice = "the choice that counts is that of the first request with this id"
        show_receipt(ballot, answer.receipt, advice, repeated=repeated, as_json=self.settings.json)

    def _send(self, ballot: SavedBallot, *, repeated: bool) -> CastBallot:
        """Cast the ballot, and return the answer with its receipt. Raises unless it is counted."""
        try:
            with self.settings.client() as client:
                if ballot.vote is None:
                    answer = _cast_choice(client, self.by, ballot, repeated=repeated)
                else:
                    answer = client.cast_vote(
                        ballot.election,
                        ballot.vote,
                        by=self.by,
                        request_id=ballot.ballot_id,
                        repeated=repeated,
                    )
        except NotDone as error:
            raise NotDone(f"not cast (definite): {error}") from error
        except Unknown as error:
            message = f"unknown (safe to repeat): {error}"
            raise RetryableError(message, error.request_id, self.follow_up.cast(ballot)) from error
        except KeyboardInterrupt:
            message = "interrupted: unknown (safe to repeat); to find out the outcome"
            raise InterruptedBallot(
                message, ballot.ballot_id, self.follow_up.cast(ballot)
            ) from None
        if answer.outcome in _OUTSIDER_OUTCOMES:
            vote_sealed.refuse_outsider(
                self.settings, ballot.election, self.by, answer.outcome.name
            )
        require_outcome(
            answer.outcome,
            CastBallotOutcome.COUNTED,
            reason=answer.annulled_because or answer.error,
        )
        return answer


def _cast_choice(
    client: Client, by: VoterKey, ballot: SavedBallot, *, repeated: bool
) -> CastBallot:
    """Cast a choice as typed. If the ballot has no such choice, try again in its spelling.

    A rejection changes nothing, so the second request has the same id.
    """
    typed_choice = ballot.choice or ""
    send = partial(
        client.cast_ballot, ballot.election, by=by, request_id=ballot.ballot_id, repeated=repeated
    )
    answer = send(typed_choice)
    if answer.outcome != CastBallotOutcome.CHOICE_NOT_FOUND:
        return answer
    try:
        ballot_spelling = _as_on_the_ballot(client, ballot.election, typed_choice)
    except NotDone as error:
        if repeated:  # an earlier command may have cast it in the right spelling
            raise Unknown(str(error), ballot.ballot_id) from error
        raise
    if ballot_spelling == typed_choice:
        return answer
    return send(ballot_spelling)


def _as_on_the_ballot(client: Client, election: str, typed_choice: str) -> str:
    """Return the ballot's spelling of a typed choice, or the text itself if none matches.

    Raises Rejected if the ballot needs more than one choice.
    """
    details = client.get_election_details(election)
    question, *other_questions = details.definition.questions
    if other_questions or question.kind != "choosing" or question.min > 1:
        message = (
            "this ballot asks for more than one choice: leave out the choice to be asked, or use "
            "--answers"
        )
        raise Rejected("CHOICE_NOT_FOUND", message)
    index = find_choice(question, typed_choice)
    if index is not None:
        return question.choices[index]
    return choice_by_number(question, typed_choice, details.withdrawn.get(question.id, ()))


def check_ballot(settings: Settings, ballot: SavedBallot, follow_up: FollowUpCommands) -> None:
    """Ask whether the ballot was counted, and print the answer.

    Raises NotCounted if it never will be, and Unknown if a request may still be in flight.
    """
    answer = _look_up(settings, ballot)
    outcome = answer.outcome.name
    match answer.outcome:
        case CheckBallotOutcome.COUNTED:
            show_receipt(ballot, answer.receipt, repeated=True, as_json=settings.json)
        case CheckBallotOutcome.NOT_COUNTED_YET:
            message = (
                f"unknown: {MESSAGES[outcome]}; to cast it under this id, which counts it once"
            )
            raise RetryableError(message, ballot.ballot_id, follow_up.cast(ballot))
        case CheckBallotOutcome.ELECTION_DELETED:
            raise Deleted
        case _:
            raise NotCounted(outcome, outcome_message(outcome, answer.annulled_because))
