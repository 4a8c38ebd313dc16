"""Extending, closing, publishing, annulling and confirming an election, plain or sealed.

An action on a plain election is safe to repeat under the same `action_id`. One on a sealed election
derives its id from its content, so it is always safe to repeat.
"""

from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate_client import (
    ActionOutcome,
    ActionResult,
    Client,
    ElectionState,
    NotFound,
    SealedElection,
    SealedStage,
    UsageError,
)
from quorate_common.messages import Message
from quorate_office.elections.closing import objection_to_closing
from quorate_office.elections.drafting import draft_or_empty
from quorate_office.elections.status import Status
from quorate_office.refusal import (
    Refused,
    require_no_paper_awaited,
    require_reviewed,
)
from quorate_office.roll.credentials import codes_in
from quorate_office.roll.electorates.secret import delete_secrets
from quorate_office.sealed import actions
from quorate_office.sealed.election_key import ElectionKey
from quorate_office.sealed.key_holder import check_and_publish, is_key_spent, wanted_key
from quorate_office.sealed.setups import require_sealed
from quorate_office.store.database import expect_change
from quorate_office.votes.lookup import election_or_empty, look_up_or_none, read_sealed
from quorate_office.votes.steps import for_each_part, require_announced, require_whole
from quorate_office.votes.vote import Vote
from quorate_proto.v1.election_pb2 import Election
from quorate_record.action_types import MAX_REASON_BYTES

_ANNULLED = {ActionOutcome.DONE, ActionOutcome.ANNULLED, ActionOutcome.ELECTION_ANNULLED}
_VOTING = {SealedStage.ANNOUNCED, SealedStage.READY, SealedStage.OPEN}


class Ended(NamedTuple):
    """The outcome of annulling or confirming.

    Attributes:
        is_key_spent: the officer held the key, and should now delete its copies.
        deleted_key: where the key was, if this folder had it.
    """

    act: ActionResult
    is_key_spent: bool = False
    deleted_key: Path | None = None


def extend(
    client: Client, vote: Vote, ends: datetime, *, action_id: bytes | None = None
) -> ActionResult:
    """Postpone the end. Raises Refused for a part of a set."""
    require_whole(vote)
    require_announced(vote)
    earlier = [part for part in vote.running if part.end_time.ToDatetime(UTC) < ends]
    parts = earlier or vote.running[:1]
    return for_each_part(vote, parts, partial(_extend, client, ends), action_id)


def _extend(
    client: Client, ends: datetime, election: Election, action_id: bytes | None
) -> ActionResult:
    if not election.sealed:
        return client.extend_as_officer(election.name, end_time=ends, act_id=action_id)
    current_end = election.end_time.ToDatetime(UTC)
    if ends > current_end:
        return client.submit_action_once(*actions.extension(election.sealed, ends))
    if ends == current_end and action_id:  # a repeated request finds its own action done
        result = client.submit_action_once(*actions.extension(election.sealed, ends))
        if result.outcome == ActionOutcome.DONE:
            return result
    return ActionResult(ActionOutcome.END_TIME_NOT_LATER)


def close(
    client: Client, vote: Vote, *, despite_objection: bool = False, action_id: bytes | None = None
) -> ActionResult:
    """End voting now. Raises Refused with an objection that `doubt_about_closing` returns."""
    require_whole(vote)
    require_announced(vote)
    if not despite_objection and (objection := objection_to_closing(client, vote)):
        raise Refused("ELECTION_OPEN", objection)

    def close_part(part: Election, own_id: bytes | None) -> ActionResult:
        return client.close_election(part.name, act_id=own_id)

    return for_each_part(vote, vote.running, close_part, action_id)


def publish(client: Client, vote: Vote, *, action_id: bytes | None = None) -> ActionResult:
    """Publish a result. Raises LocalError and NotDone.

    If officers have opened the ballots, they are counted again here first. Trustees do that
    themselves.
    """
    require_announced(vote)
    waiting = [part for part in vote.standing if part.state != ElectionState.PUBLISHED]
    if vote.is_set and not waiting:  # a repeat must not fail on a part that published itself
        return ActionResult(ActionOutcome.DONE)
    return for_each_part(vote, waiting, partial(_publish, client), action_id)


def _publish(client: Client, election: Election, action_id: bytes | None) -> ActionResult:
    require_no_paper_awaited(election)
    sealed = read_sealed(client, election)
    if sealed is None:
        return client.publish_results(election.name, act_id=action_id)
    _require_counted(sealed)
    if sealed.definition.key_holder or sealed.definition.meeting:
        return check_and_publish(client, sealed)
    return client.submit_action_once(*actions.publication(sealed))


def approve_page(client: Client, vote: Vote, page_hash: bytes) -> ActionResult | None:
    """Sign the voting page's hash for a secret ballot. Return None if every part has it already."""
    result = None
    for part in vote.standing:
        signed = actions.approve_page(client, require_sealed(client, part).definition, page_hash)
        if signed is not None:
            result = signed
            if result.outcome != ActionOutcome.DONE:
                break
    return result


def check_reason(reason: str) -> None:
    """Raise UsageError unless this can be the reason for an annulment."""
    size = len(reason.encode(errors="replace"))
    if not 0 < size <= MAX_REASON_BYTES:
        problem = f"has {size} bytes, and 1 to {MAX_REASON_BYTES} are allowed"
        raise UsageError(Message(problem, code="reason-invalid"))


def annul(
    client: Client, folder: Path, vote: Vote, reason: str, *, action_id: bytes | None = None
) -> Ended:
    """Annul a vote, and delete its key in `folder`. Raises LocalError.

    The outcome is ANNULLED, or DONE if it was plain and had no ballots, and so is gone.
    """
    check_reason(reason)
    expect_change(folder)
    if vote.is_removed:  # the nodes still know the id of a repeated request
        return Ended(client.annul_election(vote.name, reason=reason, act_id=action_id))
    if vote.is_part:
        require_announced(vote.with_siblings)
    for part in vote.standing:
        _require_unconfirmed(read_sealed(client, part))
    annul_part = partial(_annul, client, folder, reason)
    result = for_each_part(vote, vote.standing, annul_part, action_id)
    if result.outcome not in _ANNULLED:
        return Ended(result)

    if vote.election_set is not None:
        _give_up_rest(client, folder, vote.whole)
        has_kept_part = look_up_or_none(client, vote.name) is not None
        if result.outcome == ActionOutcome.DONE and has_kept_part:
            result = ActionResult(ActionOutcome.ANNULLED, annulled_because=reason)
    return _with_key_retired(client, folder, vote, result)


def _give_up_rest(client: Client, folder: Path, name: str) -> None:
    """Drop what an interrupted announcement has left of a set, and the set if it is empty."""
    election_set = client.find_set(name)
    if election_set is None or (election_set.parts and not election_set.unannounced):
        return
    terms = election_set.terms
    waiting = [part for part in terms.parts if part.name in election_set.unannounced]
    for part in waiting:
        if draft_or_empty(client, part.name).definition_hash == part.definition_hash:
            client.drop_draft(part.name, replaces=part.definition_hash)
    if client.give_up_set(name, terms.set_id).outcome == ActionOutcome.DONE:
        delete_secrets(codes_in(folder), [part.electorate_id for part in waiting])


def _require_unconfirmed(sealed: SealedElection | None) -> None:
    if sealed is not None and sealed.stage == SealedStage.FINAL:
        problem = "the result is confirmed, so it cannot be annulled any more"
        raise Refused("ACT_REFUSED", Message(problem, code="already-confirmed"))


def _annul(
    client: Client, folder: Path, reason: str, election: Election, action_id: bytes | None
) -> ActionResult:
    """Annul one part. If that removes it, delete the secret of its codes too."""
    if election.sealed:
        result = client.submit_action_once(*actions.annulment(election.sealed, reason))
        if result.outcome == ActionOutcome.DONE:  # a sealed election is never removed
            return ActionResult(ActionOutcome.ANNULLED, annulled_because=reason)
        return result
    result = client.annul_election(election.name, reason=reason, act_id=action_id)
    has_own_electorate = bool(election.electorate) and not election.meeting
    if has_own_electorate and not election_or_empty(client, election.name).name:
        delete_secrets(codes_in(folder), [election.electorate])
    return result


def check_confirmation(status: Status) -> None:
    """Raise what `confirm` would, and Refused while write-ins could change a result."""
    for part in status.standing:
        _require_published(part.election, part.sealed)
        if part.publication is not None and part.stage != SealedStage.FINAL.name:
            require_reviewed(part.publication)


def open_to_complaints_until(client: Client, status: Status) -> datetime | None:
    """Return when a provisional result can be confirmed, if that time is still to come."""
    until = status.complaints_until
    return until if until is not None and client.cluster_clock() < until else None


def confirm(client: Client, folder: Path, vote: Vote) -> Ended:
    """Make a sealed result final, and delete its key in `folder`. Raises LocalError.

    No part is confirmed unless each has its result.
    """
    require_announced(vote.with_siblings)
    published = {
        part.name: _require_published(part, read_sealed(client, part)) for part in vote.standing
    }

    def confirm_part(part: Election, _action_id: bytes | None) -> ActionResult:
        return client.submit_action_once(*actions.confirmation(published[part.name]))

    result = for_each_part(vote, vote.standing, confirm_part)
    if result.outcome != ActionOutcome.DONE:
        return Ended(result)
    return _with_key_retired(client, folder, vote, result)


def _with_key_retired(client: Client, folder: Path, vote: Vote, result: ActionResult) -> Ended:
    """Delete the officer's key, if no part needs it any more. A set without parts keeps it.

    The encrypted ballots stay public, so they are secret only as long as every copy of the key is.
    """
    if not vote.is_sealed or vote.meeting:  # a meeting has one key for all its votes
        return Ended(result)
    whole = look_up_or_none(client, vote.whole)
    if whole is None or not is_key_spent(client, whole):
        return Ended(result)
    definition = require_sealed(client, whole.leading).definition
    if not definition.key_holder:
        return Ended(result)
    key = ElectionKey.find(folder, wanted_key(client, whole).election_id)
    return Ended(result, is_key_spent=True, deleted_key=key.path if key.delete() else None)


def _require_published(election: Election, sealed: SealedElection | None) -> SealedElection:
    """Return a sealed election whose result is published. Raises NotFound or Refused."""
    if sealed is None:
        problem = f"{election.name}: its ballots are not sealed, so nothing has to be confirmed"
        raise NotFound(problem)
    require_no_paper_awaited(election)
    _require_counted(sealed)
    if sealed.stage == SealedStage.COUNTED:
        problem = "publish the result first"
        raise Refused("NOT_PUBLISHED", Message(problem, code="not-published"))
    return sealed


def _require_counted(election: SealedElection) -> None:
    """Raise Refused, naming who must act, if there is no count yet."""
    if election.response.outcome:
        return
    if election.stage in _VOTING:
        reason = "it is not over"
    elif trustee := election.response.waits_for:
        reason = f"{trustee} has to open the ballots"
    else:
        reason = "the nodes have yet to count them"
    raise Refused("ELECTION_OPEN", Message(f"there is no outcome yet: {reason}", code="no-outcome"))
