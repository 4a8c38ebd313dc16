"""Follows a cluster for `quorate status --watch`: its nodes, its turnout, and what changes.

Rule 1: events come from pure functions, which see only two successive observations.
Rule 2: watching goes on whatever the nodes do. Only a wrong profile ends it, at the first poll.
Rule 3: a snapshot is a survey of all nodes, so it does not change with the node that is asked
first. A node looks cut off for a moment as it starts or stops, so that is checked twice.
Rule 4: indices and turnout are what the nodes give this caller, and nothing is estimated.
"""

import asyncio
import math
import time
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Literal

from quorate_client import (
    AsyncClient,
    LocalError,
    NodeCondition,
    NotDone,
    NotFound,
    Profile,
    QuorateError,
)
from quorate_operations.processes.spawn import wait_first
from quorate_proto.v1.cluster_pb2 import NodeStatus, Role
from quorate_proto.v1.election_pb2 import ELECTION_STATE_OPEN, Election

State = Literal["serving", "waiting", "no_majority"]
_ROLES = {
    Role.ROLE_LEADER: "leader",
    Role.ROLE_FOLLOWER: "follower",
    Role.ROLE_CANDIDATE: "candidate",
}
_NO_ROLE = {
    NodeCondition.STARTING: "starting",
    NodeCondition.CUT_OFF: "cut off",
    NodeCondition.DOWN: "no answer",
}


def role_name(node: NodeStatus) -> str:
    """Return the role of a reachable node."""
    return "learner" if node.learner else _ROLES.get(node.role, "unknown")


def describe_role(node: NodeStatus, condition: NodeCondition) -> str:
    """Return a node's role for a table, or what keeps it from having one."""
    return _NO_ROLE.get(condition) or role_name(node)


def has_officer_details(node: NodeStatus) -> bool:
    """Return whether the status has the fields that only officers get.

    Those fields change with each ballot, so they would reveal turnout.
    """
    return node.HasField("clock_offset") or bool(node.digest)


@dataclass(frozen=True, slots=True)
class Snapshot:
    """The members at one poll, as a node of the majority sees them, and their conditions."""

    nodes: Sequence[NodeStatus]
    conditions: Mapping[str, NodeCondition] = field(default_factory=dict[str, NodeCondition])

    def condition(self, node: NodeStatus) -> NodeCondition:
        """Return whether a member is up, starting, cut off or down."""
        seen = NodeCondition.UP if node.reachable else NodeCondition.DOWN
        return self.conditions.get(node.name, seen)

    def names_in(self, condition: NodeCondition) -> set[str]:
        """Return the names of the members in a condition."""
        return {node.name for node in self.nodes if self.condition(node) is condition}

    @property
    def voters(self) -> list[NodeStatus]:
        """The voting members, without learners."""
        return [node for node in self.nodes if not node.learner]

    @property
    def leader(self) -> NodeStatus | None:
        """The leader. A deposed one may claim the role for a moment, in an older term."""
        claims = [node for node in self.nodes if node.reachable and node.role == Role.ROLE_LEADER]
        newest = max(claims, key=lambda node: (node.term, node.ready), default=None)
        return newest if self.has_majority else None

    @property
    def answering(self) -> int:
        """The number of voting members that answer."""
        return sum(node.reachable for node in self.voters)

    @property
    def ready(self) -> int:
        """The number of voting members that take ballots."""
        return sum(node.reachable and node.ready for node in self.voters)

    @property
    def has_majority(self) -> bool:
        """Whether a majority answers."""
        return 2 * self.answering > len(self.voters)

    @property
    def state(self) -> State:
        """Whether the cluster takes ballots. It is "waiting" if a majority answers, but cannot."""
        if not self.has_majority:
            return "no_majority"
        return "serving" if self.leader and 2 * self.ready > len(self.voters) else "waiting"

    @property
    def summary(self) -> str:
        """The state in words."""
        of = f"of {len(self.voters)} nodes"
        if self.state == "no_majority" and self.names_in(NodeCondition.CUT_OFF):
            return "no majority: nodes are cut off from one another, so voting has stopped"
        if self.state == "no_majority":
            return f"no majority: {self.answering} {of} answering, so voting has stopped"
        if self.state == "serving":
            return f"majority: {self.ready} {of} ready, so ballots are accepted"
        if self.leader is None:
            return "no leader: ballots wait until one is elected"
        return f"no majority is ready: {self.ready} {of} ready, so ballots may wait"

    def lag(self, node: NodeStatus) -> int:
        """Return how many committed entries the node has yet to apply."""
        return max(0, max(each.commit_index for each in self.nodes) - node.applied_index)


@dataclass(frozen=True, slots=True)
class Event:
    """A change. `kind` is for programs, `text` for people, and `node` is empty for the cluster."""

    time: datetime
    kind: str
    text: str
    node: str = ""


def events_between(before: Snapshot | None, after: Snapshot, at: datetime) -> list[Event]:
    """Return what has changed, causes first. Without `before`, describe the state."""
    found = [Event(at, *change) for change in _node_changes(before, after)]
    old = before and before.leader
    new = after.leader
    if new and (not old or (old.name, old.term) != (new.name, new.term)):
        term = f" (term {new.term})" if new.term else ""
        found.append(Event(at, "leads", f"{new.name} leads{term}", new.name))
    if before is None or before.state != after.state:
        found.append(Event(at, after.state, after.summary))
    return found


def _node_changes(before: Snapshot | None, after: Snapshot) -> Iterator[tuple[str, str, str]]:
    known = {node.name: before.condition(node) for node in before.nodes} if before else {}
    for node in after.nodes:
        name = node.name
        old = known.pop(name, None)
        new = after.condition(node)
        if before and not old:
            yield "joined", f"{name} joined the cluster", name
        if new is old:
            continue
        if new is NodeCondition.DOWN:
            yield "down", f"{name} stopped answering" if old else f"{name} does not answer", name
        elif new is NodeCondition.CUT_OFF:
            yield "cut_off", f"{name} runs, but is cut off from the other nodes", name
        elif old is NodeCondition.DOWN:
            yield "up", f"{name} answers again", name
        elif old is NodeCondition.CUT_OFF:
            change = "is connected again" if new is NodeCondition.UP else "is starting again"
            yield "up", f"{name} {change}", name
    for name in known:
        yield "left", f"{name} left the cluster", name


def election_events(
    before: Sequence[Election], after: Sequence[Election], at: datetime
) -> Iterator[Event]:
    """Yield an event for each election of `after` that is newly seen open, or has just ended."""
    was_open = {each.name for each in before if each.state == ELECTION_STATE_OPEN}
    for each in after:
        turnout = each.turnout
        voted = f": {turnout.voted} of {turnout.eligible} voted" if each.HasField("turnout") else ""
        is_open = each.state == ELECTION_STATE_OPEN
        if is_open and each.name not in was_open:
            yield Event(at, "open", f"election {each.name} is open{voted}")
        elif not is_open and each.name in was_open:
            yield Event(at, "ended", f"election {each.name} has ended{voted}")


POLL_S = 0.25
TURNOUT_POLL_S = 1.0
LIST_POLL_S = 5.0
TIMEOUT_S = 3.0
RECHECK_S = 1.5  # longer than a node takes to connect, and to poll its peers
MAX_ELECTIONS = 3
MAX_EVENTS = 200


class Watcher:
    """Polls a cluster while `run` runs.

    Attributes:
        snapshot: the latest, or None before the first.
        elections: the open elections that end first, as last seen.
        open_elections: the number of all open ones, or None before it is known.
        events: the latest, oldest first.
        on_event: is called with each new event.
    """

    def __init__(self, profile: Profile) -> None:
        self._profile = profile
        self._knows_members = False
        self.snapshot: Snapshot | None = None
        self.elections: list[Election] = []
        self.open_elections: int | None = None
        self.events: deque[Event] = deque(maxlen=MAX_EVENTS)
        self.on_event: Callable[[Event], None] = lambda _: None

    def note(self, kind: str, text: str, node: str = "") -> None:
        """Add an event that no status shows, such as a pressed key."""
        self._add(Event(datetime.now(UTC), kind, text, node))

    async def run(self) -> None:
        """Poll until cancelled. Raises QuorateError by rule 2."""
        async with AsyncClient(self._profile, timeout_s=TIMEOUT_S) as client:
            await wait_first(self._follow_nodes(client), self._follow_turnout(client))

    async def _follow_nodes(self, client: AsyncClient) -> None:
        while True:
            await self.poll(client)
            await asyncio.sleep(POLL_S)

    def _add(self, event: Event) -> None:
        self.events.append(event)
        self.on_event(event)

    async def poll(self, client: AsyncClient) -> None:
        """Take one snapshot, and add its events. Raises QuorateError by rule 2."""
        before = self.snapshot
        try:
            after = await self._confirmed_snapshot(client)
        except QuorateError as error:
            if before is None and not isinstance(error, NotDone):
                raise
            names = [NodeStatus(name=node.name) for node in self._profile.nodes]
            last = before.nodes if before else names
            after = Snapshot([NodeStatus(name=node.name, learner=node.learner) for node in last])
        else:
            if not self._knows_members:  # the profile may be outdated, or have only addresses
                before = None
                self._knows_members = True
        self.snapshot = after
        for event in events_between(before, after, datetime.now(UTC)):
            self._add(event)

    async def _confirmed_snapshot(self, client: AsyncClient) -> Snapshot:
        """Take a snapshot, and a second one if a node is newly cut off or no longer (rule 3)."""
        before = self.snapshot or Snapshot(())
        after = await _take_snapshot(client, before)
        if after.names_in(NodeCondition.CUT_OFF) == before.names_in(NodeCondition.CUT_OFF):
            return after
        await asyncio.sleep(RECHECK_S)
        return await _take_snapshot(client, before)

    async def _follow_turnout(self, client: AsyncClient) -> None:
        current: list[Election] = []
        listed_at = -math.inf
        while True:
            with suppress(QuorateError):  # reads need a majority: the last turnout stays
                if time.monotonic() > listed_at + LIST_POLL_S:
                    listed = await client.list_elections()
                    current = [each for each in listed if each.state == ELECTION_STATE_OPEN]
                    current.sort(key=lambda each: each.end_time.seconds)
                    listed_at = time.monotonic()
                # Also those that have left the list, to learn how they ended.
                names = dict.fromkeys(e.name for e in (*current[:MAX_ELECTIONS], *self.elections))
                seen = [await _get(client, name) for name in names]
                ended = {each.name for each in seen if each.state != ELECTION_STATE_OPEN}
                current = [each for each in current if each.name not in ended]
                before = self.elections
                still_open = [e for e in seen if e.name not in ended]
                self.elections, self.open_elections = still_open[:MAX_ELECTIONS], len(current)
                for event in election_events(before, seen, datetime.now(UTC)):
                    self._add(event)
            await asyncio.sleep(TURNOUT_POLL_S)


async def _take_snapshot(client: AsyncClient, before: Snapshot) -> Snapshot:
    status = await client.cluster_status()
    survey = await client.survey_nodes(status, expected_down=before.names_in(NodeCondition.DOWN))
    return Snapshot(survey.status.nodes, survey.conditions)


async def _get(client: AsyncClient, name: str) -> Election:
    try:
        with suppress(LocalError):  # the caller has no officer's certificate
            return await client.get_election(name, as_officer=True)
        return await client.get_election(name)
    except NotFound:  # it was withdrawn
        return Election(name=name)
