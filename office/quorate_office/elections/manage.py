"""What officers do with an announced election, plain or sealed.

A plain action is safe to repeat under the same `act_id`. A sealed one derives its own id.
"""

from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    NotFound,
    SealedElection,
    SealedStage,
    UsageError,
)
from quorate_common.messages import Message
from quorate_counting.decision import awaits_casting_vote
from quorate_office.elections.closing import objection_to_closing
from quorate_office.elections.drafting import election_or_empty
from quorate_office.elections.refusals import Refused
from quorate_office.publishing import find_publication
from quorate_office.refusal import describe_awaited_paper, require_no_paper_awaited
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.secret import delete_secrets
from quorate_office.sealed import actions
from quorate_office.sealed.election_key import retire_key
from quorate_office.sealed.key_holder import check_and_publish
from quorate_record.action_types import MAX_REASON_BYTES

_VOTING = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}


class Ended(NamedTuple):
    """The outcome of annulling or confirming.

    `is_key_spent`: the officer held the key, and should delete its copies. `deleted_key` is where
    the key was, if this folder had it.
    """

    act: ActionResult
    is_key_spent: bool = False
    deleted_key: Path | None = None


def extend(
    client: Client, name: str, ends: datetime, *, act_id: bytes | None = None
) -> ActionResult:
    """Postpone the end. Raises NotFound."""
    election = client.get_election(name)
    if not election.sealed:
        return client.extend_as_officer(name, end_time=ends, act_id=act_id)
    before = election.end_time.ToDatetime(UTC)
    if ends > before or (ends == before and act_id):  # a repeated request finds it done
        act = client.submit_action_once(*actions.extension(election.sealed, ends))
        if ends > before or act.outcome == ActionOutcome.DONE:
            return act
    return ActionResult(ActionOutcome.END_TIME_NOT_LATER)


def close(
    client: Client, name: str, *, despite_objection: bool = False, act_id: bytes | None = None
) -> ActionResult:
    """End voting now. Raises Refused with an objection that `doubt_about_closing` returns."""
    if not despite_objection and (objection := objection_to_closing(client, name)):
        raise Refused("ELECTION_OPEN", objection)
    return client.close_election(name, act_id=act_id)


def publish(client: Client, name: str, *, act_id: bytes | None = None) -> ActionResult:
    """Publish a result. Raises LocalError and NotDone.

    If officers have opened the ballots, they are counted again here first. Trustees do that
    themselves.
    """
    if (election := election_or_empty(client, name)).paper.awaited:
        raise Refused("AWAITS_PAPER", describe_awaited_paper(election))
    if (sealed := _find_sealed(client, name)) is None:
        return client.publish_results(name, act_id=act_id)
    _require_counted(sealed)
    if sealed.definition.key_holder or sealed.definition.meeting:
        return check_and_publish(client, sealed)
    return client.submit_action_once(*actions.publication(sealed))


def check_reason(reason: str) -> None:
    """Raise UsageError unless this can be the reason for an annulment."""
    size = len(reason.encode(errors="replace"))
    if not 0 < size <= MAX_REASON_BYTES:
        problem = f"has {size} bytes, and 1 to {MAX_REASON_BYTES} are allowed"
        raise UsageError(Message(problem, code="reason-invalid"))


def annul(
    client: Client, folder: Path, name: str, reason: str, *, act_id: bytes | None = None
) -> Ended:
    """Annul an election, and delete its key in `folder`. Raises LocalError.

    The outcome is ANNULLED, or DONE if a plain election had no ballots and is gone.
    """
    check_reason(reason)
    if (sealed := _find_sealed(client, name)) is None:
        before = election_or_empty(client, name)
        act = client.annul_election(name, reason=reason, act_id=act_id)
        if before.electorate and not before.meeting and not election_or_empty(client, name).name:
            delete_secrets(codes_in(folder), [before.electorate])
        return Ended(act)
    if sealed.stage == SealedStage.FINAL:
        problem = "the result is confirmed, so it cannot be annulled any more"
        raise Refused("ACT_REFUSED", Message(problem, code="already-confirmed"))
    act = client.submit_action_once(*actions.annulment(sealed.definition.e, reason))
    if act.outcome == ActionOutcome.DONE:
        act = ActionResult(ActionOutcome.ANNULLED, annulled_because=reason)
    elif sealed.stage != SealedStage.ANNULLED:
        return Ended(act)
    return _with_key_retired(act, folder, sealed)


def plan_confirmation(client: Client, name: str) -> list[str]:
    """Return the ids of the motions that `confirm` would leave tied. Raises as that does."""
    if _published(client, name).stage == SealedStage.FINAL:
        return []
    publication = find_publication(client, name)
    counted = publication.counted if publication else ()
    return [question.id for question, result in counted if awaits_casting_vote(question, result)]


def confirm(client: Client, folder: Path, name: str) -> Ended:
    """Make a sealed election's result final, and delete its key in `folder`. Raises LocalError."""
    sealed = _published(client, name)
    act = client.submit_action_once(*actions.confirmation(sealed))
    is_done = act.outcome == ActionOutcome.DONE
    return _with_key_retired(act, folder, sealed) if is_done else Ended(act)


def _with_key_retired(act: ActionResult, folder: Path, sealed: SealedElection) -> Ended:
    return Ended(act, bool(sealed.definition.key_holder), retire_key(folder, sealed.definition))


def _find_sealed(client: Client, name: str) -> SealedElection | None:
    e = election_or_empty(client, name).sealed
    return client.get_sealed_election(name, e=e) if e else None


def _published(client: Client, name: str) -> SealedElection:
    if not (e := client.get_election(name).sealed):
        problem = f"{name}: its ballots are not sealed, so nothing has to be confirmed"
        raise NotFound(problem)
    require_no_paper_awaited(client, name)
    sealed = client.get_sealed_election(name, e=e)
    _require_counted(sealed)
    if sealed.stage == SealedStage.COUNTED:
        problem = "publish the result first"
        raise Refused("NOT_PUBLISHED", Message(problem, code="not-published"))
    return sealed


def _require_counted(election: SealedElection) -> None:
    """Raise Refused, naming who must act, if there is no count yet."""
    if not election.response.outcome:
        waits = election.response.waits_for
        whom = f"{waits} has to open the ballots" if waits else "the nodes have yet to count them"
        why = "it is not over" if election.stage in _VOTING else whom
        raise Refused(
            "ELECTION_OPEN", Message(f"there is no outcome yet: {why}", code="no-outcome")
        )
