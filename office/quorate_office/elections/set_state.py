"""An announced set's state, and the actions that it allows. Both follow from its parts."""

from collections.abc import Sequence
from datetime import UTC, datetime
from typing import TypeVar

from quorate_client import ElectionDetails, ElectionSet, SealedStage
from quorate_office.election_sets import HalfDone, count_done, half_done_while_running
from quorate_office.elections.set_drafts import join_definitions
from quorate_office.elections.state import AnnouncedElection
from quorate_proto.v1.election_pb2 import Election, Turnout

Part = TypeVar("Part", bound=AnnouncedElection)

WHOLE_ACTIONS = frozenset({"extend", "close", "publish", "delete"})
"""The actions that officers take for all parts at once."""
_STATES = ("OPEN", "ANNOUNCED", "CLOSED", "COUNTING", "PUBLISHED", "ANNULLED")


def standing(parts: Sequence[Part]) -> list[Part]:
    """Return the parts that are not annulled."""
    return [part for part in parts if part.state != "ANNULLED"]


def removed_parts(election_set: ElectionSet) -> list[str]:
    """Return the names of the parts that were annulled and left no election behind."""
    present = {part.name for part in election_set.parts}.union(election_set.unannounced)
    return [part.name for part in election_set.terms.parts if part.name not in present]


def slowest(parts: Sequence[Part]) -> Part:
    """Return the part that has most steps left. Its state is the set's."""

    def progress(part: Part) -> tuple[int, int]:
        return _STATES.index(part.state), part.sealed.stage.value if part.sealed else 0

    return min(parts, key=progress)


def allowed_actions(parts: Sequence[AnnouncedElection]) -> set[str]:
    """Return the actions that officers can take on the whole set."""
    if any(part.sealed is not None and part.sealed.is_on_hold for part in parts):
        return set()
    allowed = {action for part in parts for action in part.allowed}
    if not all("annul" in part.allowed for part in standing(parts)):
        allowed.discard("annul")
    if not all(part.is_deleted or "delete" in part.allowed for part in parts):
        allowed.discard("delete")
    return allowed


def latest_end(parts: Sequence[AnnouncedElection]) -> datetime:
    """Return the latest end of a part that is not annulled, or else of any."""
    return max(_end_of(part) for part in standing(parts) or parts)


def _end_of(part: AnnouncedElection) -> datetime:
    return part.details.election.end_time.ToDatetime(UTC)


def half_done(parts: Sequence[AnnouncedElection]) -> HalfDone | None:
    """Return the step that was interrupted, or was taken for some parts alone."""
    live_parts = standing(parts)
    if any(part.is_running for part in live_parts):
        return half_done_while_running([part.details.election for part in live_parts])

    # Without a key or an officer's word, each part gets its result by itself.
    waits_for_officer = any(part.needs_key or "publish" in part.allowed for part in live_parts)
    counting = count_done("count", live_parts, lambda part: part.state == "PUBLISHED")
    if counting and waits_for_officer:
        return counting
    confirming = count_done(
        "confirm", live_parts, lambda part: part.stage == SealedStage.FINAL.name
    )
    if confirming:
        return confirming
    if "delete" in allowed_actions(parts):
        return count_done("delete", live_parts, lambda part: part.is_deleted)
    return None


def whole_details(election_set: ElectionSet, parts: Sequence[AnnouncedElection]) -> ElectionDetails:
    """Return a set in the form of one election's details."""
    election = election_set.as_election()
    counted = [part.details.election for part in standing(parts)]
    if turnout := _members_turnout(counted):
        election.turnout.CopyFrom(turnout)
    definitions = [part.details.definition for part in parts]
    whole = join_definitions(election_set.terms.title, definitions)
    return ElectionDetails(election, whole.definition, parts[0].details.cluster_time)


def _members_turnout(parts: Sequence[Election]) -> Turnout | None:
    """Add up the turnout of parts that have each member once, the widest first, if there are such.

    With common questions, that is their turnout.
    """
    total = Turnout()
    covered = set[str]()
    for part in sorted(parts, key=lambda part: -len(part.groups)):
        if part.HasField("turnout") and covered.isdisjoint(part.groups):
            covered.update(part.groups)
            total.voted += part.turnout.voted
            total.eligible += part.turnout.eligible
    is_complete = bool(parts) and all(covered.issuperset(part.groups) for part in parts)
    return total if is_complete else None
