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
from quorate_operations.processes.tasks import wait_first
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
        default = NodeCondition.UP if node.reachable else NodeCondition.DOWN
        return self.conditions.get(node.name, default)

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
        return len([node for node in self.voters if node.reachable])

    @property
    def ready(self) -> int:
        """The number of voting members that take ballots."""
        return len([node for node in self.voters if node.reachable and node.ready])

    @property
    def has_majority(self) -> bool:
        """Whether a majority answers."""
        return 2 * self.answering > len(self.voters)

    @property
    def state(self) -> State:
        """Whether the cluster takes ballots. It is "waiting" if a majority answers, but cannot."""
        if not self.has_majority:
            return "no_majority"
        is_majority_ready = 2 * self.ready > len(self.voters)
        return "serving" if self.leader and is_majority_ready else "waiting"

    @property
    def summary(self) -> str:
        """The state in words."""
        of_all = f"of {len(self.voters)} nodes"
        if self.state == "no_majority" and self.names_in(NodeCondition.CUT_OFF):
            return "no majority: nodes are cut off from one another, so voting has stopped"
        if self.state == "no_majority":
            return f"no majority: {self.answering} {of_all} answering, so voting has stopped"
        if self.state == "serving":
            return f"majority: {self.ready} {of_all} ready, so ballots are accepted"
        if self.leader is None:
            return "no leader: ballots wait until one is elected"
        return f"no majority is ready: {self.ready} {of_all} ready, so ballots may wait"

    def lag(self, node: NodeStatus) -> int:
        """Return how many committed entries the node has yet to apply."""
        commit_index = max(other.commit_index for other in self.nodes)
        return max(0, commit_index - node.applied_index)


@dataclass(frozen=True, slots=True)
class Event:
    """A change. `kind` is for programs, `text` for people, and `node` is empty for the cluster."""

    time: datetime
    kind: str
    text: str
    node: str = ""


def events_between(before: Snapshot | None, after: Snapshot, now: datetime) -> list[Event]:
    """Return the changes as events, causes first. Without `before`, describe the state."""
    events = [Event(now, kind, text, name) for kind, text, name in _node_changes(before, after)]
    leader = after.leader
    if leader is not None and not _was_leading(before, leader):
        term = f" (term {leader.term})" if leader.term else ""
        events.append(Event(now, "leads", f"{leader.name} leads{term}", leader.name))
    if before is None or before.state != after.state:
        events.append(Event(now, after.state, after.summary))
    return events


def _was_leading(before: Snapshot | None, leader: NodeStatus) -> bool:
    """Return whether `leader` led already in the snapshot `before`, and in the same term."""
    former = None if before is None else before.leader
    return former is not None and former.name == leader.name and former.term == leader.term


def _node_changes(before: Snapshot | None, after: Snapshot) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the text and the node's name for each change in a node's condition."""
    old_conditions = {node.name: before.condition(node) for node in before.nodes} if before else {}
    for node in after.nodes:
        name = node.name
        old = old_conditions.pop(name, None)
        new = after.condition(node)
        if before and not old:
            yield "joined", f"{name} joined the cluster", name
        if new is old:
            continue
        if new is NodeCondition.DOWN:
            change = "stopped answering" if old else "does not answer"
            yield "down", f"{name} {change}", name
        elif new is NodeCondition.CUT_OFF:
            yield "cut_off", f"{name} runs, but is cut off from the other nodes", name
        elif old is NodeCondition.DOWN:
            yield "up", f"{name} answers again", name
        elif old is NodeCondition.CUT_OFF:
            change = "is connected again" if new is NodeCondition.UP else "is starting again"
            yield "up", f"{name} {change}", name
    for name in old_conditions:  # those that `after` lacks
        yield "left", f"{name} left the cluster", name


def election_events(
    before: Sequence[Election], after: Sequence[Election], now: datetime
) -> Iterator[Event]:
    """Yield an event for each election of `after` that is newly seen open, or has just ended."""
    was_open = {election.name for election in before if _is_open(election)}
    for election in after:
        voted = ""
        if election.HasField("turnout"):
            voted = f": {election.turnout.voted} of {election.turnout.eligible} voted"
        if _is_open(election) and election.name not in was_open:
            yield Event(now, "open", f"election {election.name} is open{voted}")
        elif not _is_open(election) and election.name in was_open:
            yield Event(now, "ended", f"election {election.name} has ended{voted}")


def _is_open(election: Election) -> bool:
    return election.state == ELECTION_STATE_OPEN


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
            after = self._snapshot_without_answers()
        else:
            if not self._knows_members:  # the profile may be outdated, or have only addresses
                before = None
                self._knows_members = True
        self.snapshot = after
        for event in events_between(before, after, datetime.now(UTC)):
            self._add(event)

    def _snapshot_without_answers(self) -> Snapshot:
        """Return a snapshot in which all nodes are down: the last seen, or else the profile's."""
        if self.snapshot is None:
            return Snapshot([NodeStatus(name=node.name) for node in self._profile.nodes])
        nodes = self.snapshot.nodes
        return Snapshot([NodeStatus(name=node.name, learner=node.learner) for node in nodes])

    async def _confirmed_snapshot(self, client: AsyncClient) -> Snapshot:
        """Take a snapshot, and a second one if a node is newly cut off or no longer (rule 3)."""
        before = self.snapshot or Snapshot(())
        after = await _take_snapshot(client, before)
        if after.names_in(NodeCondition.CUT_OFF) == before.names_in(NodeCondition.CUT_OFF):
            return after
        await asyncio.sleep(RECHECK_S)
        return await _take_snapshot(client, before)

    async def _follow_turnout(self, client: AsyncClient) -> None:
        """Poll the turnout of the elections that end first. All are listed less often."""
        all_open: list[Election] = []
        listed_at = -math.inf
        while True:
            with suppress(QuorateError):  # reads need a majority: the last turnout stays
                if time.monotonic() > listed_at + LIST_POLL_S:
                    listed = await client.list_elections()
                    all_open = [election for election in listed if _is_open(election)]
                    all_open.sort(key=lambda election: election.end_time.seconds)
                    listed_at = time.monotonic()
                all_open = await self._poll_turnout(client, all_open)
            await asyncio.sleep(TURNOUT_POLL_S)

    async def _poll_turnout(self, client: AsyncClient, all_open: list[Election]) -> list[Election]:
        """Update `elections`, add their events, and return `all_open` without the ended ones."""
        before = self.elections
        # Those shown before are fetched even if they have left the list, to learn how they ended.
        names = dict.fromkeys(election.name for election in (*all_open[:MAX_ELECTIONS], *before))
        fetched = [await _get_election(client, name) for name in names]
        ended = {election.name for election in fetched if not _is_open(election)}
        all_open = [election for election in all_open if election.name not in ended]
        still_open = [election for election in fetched if _is_open(election)]
        self.elections = still_open[:MAX_ELECTIONS]
        self.open_elections = len(all_open)
        for event in election_events(before, fetched, datetime.now(UTC)):
            self._add(event)
        return all_open


async def _take_snapshot(client: AsyncClient, before: Snapshot) -> Snapshot:
    status = await client.cluster_status()
    survey = await client.survey_nodes(status, expected_down=before.names_in(NodeCondition.DOWN))
    return Snapshot(survey.status.nodes, survey.conditions)


async def _get_election(client: AsyncClient, name: str) -> Election:
    """Return an election, as an officer sees it if possible."""
    try:
        with suppress(LocalError):  # the caller has no officer's certificate
            return await client.get_election(name, as_officer=True)
        return await client.get_election(name)
    except NotFound:  # it was withdrawn
        return Election(name=name)
