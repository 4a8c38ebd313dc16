"""Fault injection for a cluster that `quorate up` runs, with signals and firewall rules.

Each node has its own loopback address for peer traffic, on which it listens and from which it
connects. A link is therefore identified by both addresses and the listener's port.
"""

import contextlib
import ipaddress
import os
import shlex
import signal
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import combinations
from pathlib import Path

from quorate_client import LocalError, NotDone, Profile
from quorate_common.address import split_address
from quorate_operations.chaos.iptables import Chain, has_iptables
from quorate_operations.chaos.model import (
    Fault,
    NodeState,
    Pair,
    Repair,
    Restart,
    State,
    partners,
)
from quorate_operations.cluster_folder import read_node_settings
from quorate_operations.processes.process_table import is_stopped, quorate_command, running_nodes
from quorate_operations.supervisor.start_requests import start_nodes

CHAIN = "QUORATE-CHAOS"


@dataclass(frozen=True, slots=True)
class Peer:
    """A node's peer address."""

    host: str
    port: int


def read_peers(config: Path) -> dict[str, Peer]:
    """Read all members' peer addresses from one node's `node.toml`. Raises LocalError."""
    try:
        peers = {}
        for node in read_node_settings(config.parent)["members"]:
            host, port = split_address(str(node["peer"]))
            peers[str(node["name"])] = Peer(host, port)
    except (ValueError, KeyError, TypeError) as error:
        raise LocalError(f"{config} does not list the members' peer addresses") from error
    return peers


def check_distinct(peers: Mapping[str, Peer], folder: Path) -> None:
    """Raise LocalError unless each node has its own loopback address."""
    hosts = {peer.host for peer in peers.values()}
    if all(_is_loopback(host) for host in hosts) and len(hosts) == len(peers):
        return
    listed = ", ".join(sorted(hosts))
    raise LocalError(
        f"{folder}: its nodes have no loopback addresses of their own for one another ({listed}),"
        " so a firewall rule cannot select one link; `quorate init` creates clusters with such"
        " addresses unless --host is given"
    )


def drop_rules(first: Peer, second: Peer) -> frozenset[str]:
    """Return the rules that drop all traffic between two nodes; see `iptables.Chain`."""
    rules = set()
    # Either node may have opened the connection, and packets go both ways on it.
    for caller, called in ((first, second), (second, first)):
        rules.add(f"-s {caller.host}/32 -d {called.host}/32 -p tcp -m tcp --dport {called.port}")
        rules.add(f"-s {called.host}/32 -d {caller.host}/32 -p tcp -m tcp --sport {called.port}")
    return frozenset(rules)


def cut_pairs(rules: Collection[str], possible: Mapping[Pair, frozenset[str]]) -> list[Pair]:
    """Return the pairs in `possible` for which any of `rules` is in place."""
    return [pair for pair, pair_rules in possible.items() if not pair_rules.isdisjoint(rules)]


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.IPv4Address(host).is_loopback
    except ValueError:
        return False


def _process_state(pid: int | None) -> State:
    if pid is None:
        return "down"
    return "paused" if is_stopped(pid) else "running"


def send_signal(name: str, pid: int, number: signal.Signals) -> None:
    """Send a signal to a node and its child processes. Raises NotDone or LocalError."""
    try:
        if os.getpgid(pid) == pid:
            os.killpg(pid, number)
        else:
            os.kill(pid, number)
    except ProcessLookupError as error:
        raise NotDone(f"{name} (pid {pid}) has just ended; nothing was done") from error
    except PermissionError as error:
        raise LocalError(
            f"{name} (pid {pid}) is another user's process; run this as that user or as root"
        ) from error


class LocalTarget:
    """A `ChaosTarget` of local processes. `heal_command` is quoted in messages."""

    def __init__(self, folder: Path, profile: Profile, heal_command: str) -> None:
        if not (folder / "nodes").is_dir():  # as in the container `cli`, or on an officer's laptop
            raise LocalError(
                f"{folder} has the nodes' addresses, but the nodes run elsewhere; under Docker"
                " Compose, run `quorate chaos --compose` outside the containers, or `docker compose"
                " kill n1` and `docker compose start n1`"
            )
        self._folder = folder
        self._profile = profile
        self._heal_command = heal_command
        self._chain = Chain(CHAIN, "INPUT")
        self.names = [node.name for node in profile.nodes]

    def check_running(self) -> None:
        if not running_nodes(self._folder):
            folder = shlex.quote(str(self._folder))
            raise LocalError(f"no node of {folder} runs; start them with `quorate up {folder}`")

    def kill(self, *names: str) -> Fault:
        pids = {name: self._pid(name) for name in names}
        for name, pid in pids.items():
            send_signal(name, pid, signal.SIGKILL)
        killed = ", ".join(f"{name} (pid {pid})" for name, pid in pids.items())
        start = shlex.join(["quorate", "chaos", "start", "--cluster", str(self._folder)])
        follows = f"to undo that: {start}"
        return Fault("kill", tuple(pids), f"killed {killed}", follows)

    def start(self, *names: str) -> Restart:
        """Start nodes through `quorate up`. Nothing tells a killed process from a stopped one."""
        pids = running_nodes(self._folder)
        down = [name for name in names or self.names if name not in pids]
        if not down:
            return Restart()
        is_new_supervisor = start_nodes(self._folder, self._profile, down)
        if not is_new_supervisor:
            return Restart(tuple(down))
        stop = quorate_command("down", self._folder)
        return Restart(tuple(down), f"a new `quorate up` runs in the background; to stop: {stop}")

    def pause(self, name: str) -> Fault:
        pid = self._pid(name)
        send_signal(name, pid, signal.SIGSTOP)
        follows = f"it answers nothing and keeps its connections until: {self._heal_command}"
        return Fault("pause", (name,), f"paused {name} (pid {pid})", follows)

    def cut(self, first: str, second: str) -> Fault:
        pair = next(pair for pair in self._rules if {first, second} == set(pair))
        return self._drop([pair], (first, second), f"cut {first} off from {second}")

    def cut_off(self, name: str) -> Fault:
        pairs = [pair for pair in self._rules if name in pair]
        return self._drop(pairs, (name,), f"cut {name} off from all the others")

    def heal(self) -> Repair:
        """Resume paused nodes, and remove the firewall rules."""
        pids = running_nodes(self._folder)
        paused = [name for name in self.names if name in pids and is_stopped(pids[name])]
        for name in paused:
            with contextlib.suppress(NotDone):  # it has exited meanwhile
                send_signal(name, pids[name], signal.SIGCONT)
        try:
            cut = self._cut_now()
        except LocalError as error:
            unknown = f"partitions were not checked: {error}"
            return Repair(resumed=tuple(paused), unknown=unknown)
        if cut:
            self._chain.remove({rule for rules in self._rules.values() for rule in rules})
        return Repair(resumed=tuple(paused), joined=tuple(cut))

    def states(self) -> Sequence[NodeState]:
        pids = running_nodes(self._folder)
        try:
            cut = self._cut_now()
        except LocalError:
            cut = None
        states = []
        for name in self.names:
            cut_off_from = None if cut is None else partners(name, cut)
            states.append(NodeState(name, _process_state(pids.get(name)), cut_off_from))
        return states

    def _pid(self, name: str) -> int:
        self.check_running()
        pid = running_nodes(self._folder).get(name)
        if pid is None:
            raise NotDone(f"{name} is down already; nothing was done")
        return pid

    @cached_property
    def _peers(self) -> dict[str, Peer]:
        peers = read_peers(self._folder / "nodes" / self.names[0] / "node.toml")
        if missing := [name for name in self.names if name not in peers]:
            raise LocalError(f"{self._folder}: its node.toml files do not list {missing[0]}")
        return peers

    @cached_property
    def _rules(self) -> dict[Pair, frozenset[str]]:
        return {
            (first, second): drop_rules(self._peers[first], self._peers[second])
            for first, second in combinations(self.names, 2)
        }

    def _drop(self, pairs: Sequence[Pair], nodes: tuple[str, ...], what: str) -> Fault:
        check_distinct(self._peers, self._folder)
        self._chain.add(rule for pair in pairs for rule in sorted(self._rules[pair]))
        follows = f"clients reach all nodes as before; the cut stays until: {self._heal_command}"
        return Fault("partition", nodes, what, follows)

    def _cut_now(self) -> list[Pair]:
        """Return the pairs that are cut off from each other. Raises LocalError."""
        if not has_iptables():
            return []
        return cut_pairs(self._chain.rules(), self._rules)
