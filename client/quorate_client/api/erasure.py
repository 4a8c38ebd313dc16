"""Erasing a person's name from the cluster.

The client first asks a node for a plan, which says what is stored about the person, and lists the
obstacles: the elections and meetings that prevent an erasure for now. If there are none, it
removes the person from the signed roll and submits the action `erase`.
"""

import secrets
from collections.abc import Sequence

from quorate_client import validation
from quorate_client.api.admin import AdminApi
from quorate_client.api.roll import ATTEMPT_TIMEOUT_S, RollApi, RollChange
from quorate_client.errors import NotDone
from quorate_client.models import ActionOutcome, ActionResult, PutRollBatchOutcome
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.signing.encoding import to_base64
from quorate_proto.signing.erasure import SALT_BYTES, hash_voter
from quorate_proto.signing.roll import Remove
from quorate_proto.v1.roll_pb2 import Obstacle, PlanErasureRequest, PlanErasureResponse
from quorate_proto.v1.roll_pb2_grpc import RollServiceStub

# The explanation of each obstacle. The placeholder is the name of the election or meeting.
_OBSTACLES = {
    Obstacle.REASON_CAN_VOTE: "they can vote in {}, which is open; wait until it has closed",
    Obstacle.REASON_HAS_VOTED: (
        "they have voted in {}, and could be added again to vote twice; wait until it has closed"
    ),
    Obstacle.REASON_MEETING_OPEN: "they can vote at the meeting {}; wait until it has ended",
    Obstacle.REASON_PROXY: "they give or hold a proxy for the meeting {}; revoke it first",
    Obstacle.REASON_ROLL_FROZEN: "the roll is frozen for {}; wait until it has closed",
}
_MAX_DESCRIBED = 3  # further obstacles are only counted


def describe_obstacles(obstacles: Sequence[Obstacle]) -> str:
    """Return why a person cannot be erased yet, and what to do, in one line."""
    reason_by_name = dict[str, str]()  # the first reason for each election or meeting
    for obstacle in obstacles:
        template = _OBSTACLES.get(obstacle.reason, "{} is in the way")
        reason = template.format(obstacle.name or "a sealed election")
        reason_by_name.setdefault(obstacle.name, reason)

    reasons = list(reason_by_name.values())
    omitted_count = len(reasons) - _MAX_DESCRIBED
    if omitted_count > 0:
        reasons[_MAX_DESCRIBED:] = [f"and {omitted_count} more"]
    return "; ".join(reasons)


class ErasureApi(RollApi, AdminApi):
    """Erases a person from the cluster. `quorate_office.erasure` also cleans officers' files."""

    async def plan_erasure(
        self, name: str, *, spellings: Sequence[str] = (), skip_mentions: bool = False
    ) -> PlanErasureResponse:
        """Return what the cluster stores about the person with this login id (registrar).

        `obstacles` says why they cannot be erased yet. `mentions` lists the texts that would keep
        the name, or one of up to 20 other `spellings`. `skip_mentions` saves that search, which
        reads all texts and the audit log. Nothing changes.
        """
        return await self._plan_erasure(
            PlanErasureRequest(
                name=validation.text(name, "name"),
                spellings=validation.texts(spellings, "spellings"),
                skip_mentions=skip_mentions,
            )
        )

    async def erase_voter(self, name: str, *, act_id: bytes | None = None) -> ActionResult:
        """Replace a person's name by an opaque id on all nodes, for good (registrar).

        `name` is the login id of a voter, or of one who was removed. A voter is removed first.
        Their ballots stay counted. The outcome is DONE, VOTER_NOT_FOUND, or VOTER_IN_ELECTION with
        `refused_because`. After Unknown, call it again.
        """
        if act_id:
            action_id = validation.request_id(act_id, "act_id")
        else:
            action_id = secrets.token_bytes(ID_BYTES)
        request = PlanErasureRequest(name=validation.text(name, "name"), act_id=action_id)
        plan = await self._plan_erasure(request)

        # Only a signed change can remove a voter from the signed roll, so do that first.
        is_on_signed_roll = plan.registered and plan.number > 0
        if is_on_signed_roll and not plan.done and not plan.obstacles:
            removal = await self.change_roll([RollChange(Remove(plan.number), name)])
            plan = await self._plan_erasure(request)
            is_still_registered = removal.outcome != PutRollBatchOutcome.DONE and plan.registered
            if is_still_registered and not plan.obstacles:
                raise NotDone(f"the voter was not removed from the roll: {removal.outcome}")

        if (result := _result_from_plan(plan)) is not None:
            return result

        # The action stays in the audit log, so it names the person only by a salted hash.
        attachment = secrets.token_bytes(SALT_BYTES) + plan.public_key
        fields = {"voter": to_base64(hash_voter(name, attachment))}
        result = await self.submit_action("erase", fields, attachment=attachment, act_id=action_id)
        if result.outcome == ActionOutcome.DONE:
            return result

        # An earlier attempt came first, or something has changed since the plan.
        new_plan = await self._plan_erasure(request)
        return _result_from_plan(new_plan) or result

    async def _plan_erasure(self, request: PlanErasureRequest) -> PlanErasureResponse:
        return await self._new_call(attempt_timeout_s=ATTEMPT_TIMEOUT_S).run(
            self._routes.officers("registrar"),
            lambda channel: RollServiceStub(channel).PlanErasure,
            request,
            mutates=False,
        )


def _result_from_plan(plan: PlanErasureResponse) -> ActionResult | None:
    """Return the erasure's result if the plan already decides it, or None if an action is due."""
    if plan.done:
        return ActionResult(ActionOutcome.DONE)
    if not plan.known:
        return ActionResult(ActionOutcome.VOTER_NOT_FOUND)
    if plan.obstacles:
        reason = describe_obstacles(plan.obstacles)
        return ActionResult(ActionOutcome.VOTER_IN_ELECTION, refused_because=reason)
    return None
