"""The real driver, looked on as it works, and the engine that stands in for the raft thread.

The checker hears what each node applies and in which terms it leads; nothing is changed by that.
In production the engine hands calls over to the raft loop; here that loop is the only one.
"""

from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial

from quorate_replication import EngineStatus
from quorate_replication.cluster_config import ClusterConfig, decode_config
from quorate_replication.engine import ProposalResult
from quorate_replication.raft.driver import Driver
from quorate_replication.raft.membership import CONFIG_ENTRY
from quorate_replication.state.machine import Elections
from quorate_replication.state.outcome import Outcome
from quorate_replication.transport.messages import Entry, Hello, Rejected, Welcome
from simulation.checker import Applied
from simulation.config_rules import against_appending, against_following
from simulation.forgetting import remembered
from simulation.loop import VirtualLoop
from simulation.trace import Trace

SEARCH_EVERY_S = 1.0


class WatchedDriver(Driver[Elections]):
    """The real driver; the checker hears what it applies, and where it leads."""

    def watch(self, name: str, applied: Applied, trace: Trace) -> None:
        """Say to whom it belongs, and who wants to know."""
        self._owner, self._applied, self._trace = name, applied, trace
        self._forces = False
        self._searched_at = 0.0
        self._stopping_term: int | None = None

    def _open(self) -> None:
        super()._open()
        machine, raft = self._machine, self._node.raft
        really_apply = machine.apply

        def apply(entry: bytes) -> list[Outcome]:
            index = raft.applied_index + 1
            term = raft.log[index - raft.log[0].index].term
            self._applied.apply(self._owner, index, term, entry)
            return really_apply(entry)

        machine.apply = apply  # type: ignore[method-assign]  # to look on, not to change it
        real_member = machine.apply_config

        def set_cluster_config(configuration: ClusterConfig) -> None:
            index = raft.applied_index + 1
            term = raft.log[index - raft.log[0].index].term
            self._applied.apply(self._owner, index, term, configuration)
            real_member(configuration)

        machine.apply_config = set_cluster_config  # type: ignore[method-assign]
        really_append = raft.append

        def append(command: bytes) -> Entry:
            if command.startswith(CONFIG_ENTRY):
                configuration = decode_config(command[1:])
                needs = (
                    not self._forces
                    and configuration.members != self._node.status.configuration.members
                )
                self._note(against_appending(raft, configuration, needs_majority=needs))
            return really_append(command)

        raft.append = append  # type: ignore[method-assign]

    def hurry(self, *, forced: bool) -> None:
        """As leader, be asked for a harmless change by somebody who waits for no other."""
        configuration = self._node.status.configuration
        if self._node.raft.is_leader:
            member = replace(
                configuration.members[0], client=f"{self._owner}:{configuration.number}"
            )
            self._forces = forced
            self.propose_config(configuration.with_member(member), lambda _: None, forced=forced)
            self._forces = False

    def on_hello(self, hello: Hello) -> Welcome | Rejected:
        """Answer a caller; a non-member that knows no newer config is refused."""
        answer, configuration = super().on_hello(hello), self._node.status.configuration
        is_out = (
            configuration.get(hello.name) is None and hello.config_number <= configuration.number
        )
        if is_out and configuration == self.state.cluster_config and isinstance(answer, Welcome):
            self._note([f"let {hello.name} in, who is no member"])
        return answer

    async def stop(self) -> None:
        """Stop, and lead no later term meanwhile."""
        self._stopping_term = self._node.raft.term
        await super().stop()

    def _note(self, errors: Iterable[str]) -> None:
        for error in errors:
            if f"{self._owner} {error}" not in self._applied.violations:
                self._applied.violations.append(f"{self._owner} {error}")

    @property
    def state(self) -> Elections:
        """The state as it is."""
        return self._machine.state

    def _search_disk(self) -> None:
        self._searched_at, raft = self._loop.time(), self._node.raft
        unapplied = [entry.command for entry in raft.log if entry.index > raft.applied_index]
        self._note(remembered(self._disk.platter, self.state, unapplied))

    def _publish(self) -> None:
        was_pending = self.status.purge_pending
        super()._publish()
        is_due = was_pending or self._loop.time() > self._searched_at + SEARCH_EVERY_S
        if is_due and not self.status.purge_pending:
            self._search_disk()
        if self.status.configuration is not self.state.cluster_config:
            self._note(against_following(self._node.raft, self.status.configuration, self._applied))
        if self._node.raft.is_leader:
            self._applied.leads(self._owner, self._node.raft.term)
            if self._stopping_term is not None and self._node.raft.term > self._stopping_term:
                self._note(["took the leadership while it was stopping"])


class Engine:
    """What `RaftEngine` is in production: calls go over to the raft loop, which is this one."""

    def __init__(self, loop: VirtualLoop, driver: Driver) -> None:
        self._loop, self._driver = loop, driver

    @property
    def status(self) -> EngineStatus:
        """What the driver says of itself."""
        return self._driver.status

    @property
    def state(self) -> Elections:
        """What the driver has applied."""
        return self._driver.state

    async def start(self) -> None:
        """Open what is on disk, and take part."""
        await self._driver.start()

    def submit(self, entry: bytes, done: Callable[[ProposalResult], None]) -> None:
        """Propose an entry."""
        self._loop.call_soon(self._driver.submit, entry, done)

    def propose_config(
        self, config: ClusterConfig, done: Callable[[ProposalResult], None], *, forced: bool
    ) -> None:
        """Propose who the members are next."""
        propose = partial(self._driver.propose_config, config, done, forced=forced)
        self._loop.call_soon(propose)

    def read_index(self, ready: Callable[[bool], None]) -> None:
        """Ask to be told when the state is recent enough for a read."""
        self._loop.call_soon(self._driver.read_index, ready)

    def hand_over(self) -> None:
        """Ask another member to lead."""
        self._loop.call_soon(self._driver.hand_over)

    def inspect(self, job: Callable[[Elections], None]) -> None:
        """Have the state shown to `job`."""
        self._loop.call_soon(self._driver.inspect, job)

    async def stop(self) -> None:
        """Take part no more."""
        await self._driver.stop()
