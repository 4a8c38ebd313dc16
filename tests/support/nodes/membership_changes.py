"""A real cluster whose members come and go, changed as `quorate member` does it."""

from collections.abc import Generator
from contextlib import contextmanager
from functools import partial

from quorate_client import Client, Profile
from quorate_operations.members.change import Membership, MembershipChange
from quorate_operations.members.new_node import METRICS_PORT_OFFSET
from support.nodes.cluster import LocalCluster, eventually, free_ports

CALL_S = 30.0


class GrowingCluster(LocalCluster):
    """See `LocalCluster`."""

    @contextmanager
    def members(self) -> Generator[Membership]:
        """Yield what changes them."""
        profile = Profile.load(self.folder)
        with Client(profile, timeout_s=CALL_S) as client:
            yield Membership(self.folder, profile, client)

    def add(self, name: str, *, votes: bool = True, started: bool = True) -> None:
        """Add a member, have its node `started`, and wait until it `votes`."""
        first = self._ports_for_new_node()
        officer = "" if self.lab else f",officer=127.0.0.1:{first + 1}"
        address = f"127.0.0.1:{first}{officer},peer=127.0.0.1:{first + 2}"
        with self.members() as members:
            self._note(name, members.put("add", name, address))
        if started:
            self.start(name)
        if votes:
            self.wait_counted(name)

    def _ports_for_new_node(self) -> int:
        """Return the first of three free ports, whose metrics port no member uses."""
        nodes = self.plan.nodes
        used = {port for n in nodes for port in (n.client_port, n.officer_port, n.peer_port)}
        while (first := free_ports(3)) + METRICS_PORT_OFFSET in used:
            pass
        return first

    def replace(self, name: str) -> None:
        """Put a new disk in the place of a node's that is down, and start it."""
        with self.members() as members:
            self._note(name, members.put("replace", name, None))
        self.start(name)
        self.wait_counted(name)

    def remove(self, name: str) -> None:
        """Remove a member, whose node may run."""
        with self.members() as members:
            done = members.remove(name)
        assert not done.reason, done.reason
        self.names.remove(name)

    def wait_counted(self, *names: str) -> None:
        """Wait until these members vote, and their nodes are ready."""
        for name in names:
            eventually(partial(self._counts, name), f"{name} votes")
        self.wait_ready(*names)

    def _counts(self, name: str) -> bool:
        with Client(Profile.load(self.folder), timeout_s=CALL_S) as client:
            return any(each.counts for each in client.list_members() if each.name == name)

    def _note(self, name: str, done: MembershipChange) -> None:
        assert not done.reason, done.reason
        [seat] = [member for member in done.members if member.name == name]
        self.endpoints[name] = seat.client_endpoint
        self.officers[name] = seat.officer_endpoint or None
        if name not in self.names:
            self.names.append(name)
