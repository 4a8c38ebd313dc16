"""Takes a step on the parts of a vote. docs/internals/election-sets.md has the design.

Rule 1. A step on a vote is that step on each part which still needs it. So repeating a step that
        was interrupted finishes it.
Rule 2. All parts of a set end together, and are deleted together. Anything else may concern one
        part alone.
"""

import shlex
from collections.abc import Callable, Sequence
from hashlib import sha256
from typing import Literal, NamedTuple, TypeVar

from quorate_client import ActionOutcome, ActionResult
from quorate_common.messages import Message
from quorate_office.refusal import Refused
from quorate_office.votes.vote import RUNNING, Vote
from quorate_proto.signing.actions import ID_BYTES
from quorate_proto.v1.election_pb2 import Election

Step = Literal["extend", "close", "count", "confirm", "delete"]
T = TypeVar("T")


class HalfDone(NamedTuple):
    """A step that has reached only `done` of the `total` parts that it is for."""

    step: Step
    done: int
    total: int


def for_each_part(
    vote: Vote,
    parts: Sequence[Election],
    step: Callable[[Election, bytes | None], ActionResult],
    action_id: bytes | None = None,
) -> ActionResult:
    """Take a step on some of a vote's parts, up to the first refusal. Return the last outcome.

    The step gets a part and its action id. If no part needs it, it is tried on the first, so that
    the nodes say why.
    """
    result = ActionResult(ActionOutcome.DONE)
    for part in parts or vote.standing[:1]:
        own_id = action_id
        if action_id is not None and part.name != vote.name:
            own_id = sha256(action_id + part.electorate).digest()[:ID_BYTES]
        result = step(part, own_id)
        if result.outcome not in {ActionOutcome.DONE, ActionOutcome.ANNULLED}:
            break
    return result


def require_whole(vote: Vote) -> None:
    """Raise Refused for one part of a set, before a step of rule 2."""
    if vote.is_part:
        text = f"this is a part of {vote.whole}; do that for the whole election"
        raise Refused("PART_OF_SET", Message(text, code="part-of-set", name=vote.whole))


def require_announced(vote: Vote) -> None:
    """Raise Refused while an interrupted announcement has left some parts."""
    if vote.unannounced:
        raise Refused("NOT_ANNOUNCED", describe_interrupted(vote))


def describe_interrupted(vote: Vote) -> Message:
    """Return what an interrupted announcement has left, and how to finish it."""
    name = vote.name
    missing = len(vote.unannounced)
    total = len(vote.part_names)
    text = (
        f"the announcement of {name} was interrupted, and {missing} of its {total} ballots are "
        f"missing; finish it first: quorate election announce {shlex.quote(name)}"
    )
    return Message(text, code="set-interrupted", name=name, missing=missing, total=total)


def count_done(step: Step, parts: Sequence[T], is_done: Callable[[T], bool]) -> HalfDone | None:
    """Return how far a step has come, unless it is done for all parts or for none."""
    done = sum(map(is_done, parts))
    return HalfDone(step, done, len(parts)) if 0 < done < len(parts) else None


def half_done_while_running(vote: Vote) -> HalfDone | None:
    """Return the close or the extension that has reached only some of the standing parts."""
    ends_us = [part.end_time.ToMicroseconds() for part in vote.running]
    closing = count_done("close", vote.standing, lambda part: part.state not in RUNNING)
    return closing or count_done("extend", ends_us, lambda end_us: end_us == max(ends_us))


def about_part(part_name: str, message: str) -> Message:
    """Return a warning or an error with the name of the part that it is about."""
    return Message(f"{part_name}: {message}", code="about-part", name=part_name, reason=message)
