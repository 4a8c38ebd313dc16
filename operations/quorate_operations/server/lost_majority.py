"""Continuing with the one server that is left of three, by the rules of `quorate recover`."""

import shutil
from collections.abc import Callable, Generator
from contextlib import contextmanager

from quorate_client import NotDone, Profile
from quorate_common.address import parse_address
from quorate_operations import packaged
from quorate_operations.cluster_folder import DATA, NODES
from quorate_operations.deploy.machine import closed_ports
from quorate_operations.members.change import update_profile
from quorate_operations.recovery.inspect import Survey, survey
from quorate_operations.recovery.recover import recover_cluster
from quorate_operations.server.gathering import Host
from quorate_operations.server.install import Installed, finish, this_server
from quorate_operations.server.installation import Installation
from quorate_operations.server.settings import DESK_NODES, OWN_NAMES, public_names
from quorate_proto.v1.members_pb2 import Member

# Keeps the node $1 stopped until its input ends, which it does however this process exits.
_KEEP_STOPPED = """
trap '' PIPE
systemctl stop "quorate-node@$1" && echo stopped && cat >/dev/null
systemctl start "quorate-node@$1"
"""
# Replaces the folder of the node $1 by a copy of $2, and keeps the old one as $1.former.
_SWAP = """
set -e; cd /var/lib/quorate; rm -rf .new
cp -r "$2" .new; chown -R quorate: .new; sync
mv --no-target-directory --backup=numbered "$1" "$1.former"; mv .new "$1"; sync
"""


def recover(servers: Installation, confirm: Callable[[Survey], None]) -> Installed:
    """Go on with this machine's data alone. Nothing changes before `confirm` returns."""
    host = this_server(servers)
    servers.include(host)
    servers.complete(without=servers.logins)
    servers.unlock()
    [node] = servers.hosts
    servers.learn_addresses(working=[node])
    node_folder = packaged.path(packaged.NODES) / node
    if not servers.is_single:  # otherwise an interrupted run has recovered the node already
        _check_others_are_down(servers, host, node)
        update_profile(servers.cluster, [Member(name=node)])
        gathered = servers.cluster / NODES / node
        with _stopped(host, node):
            shutil.copytree(node_folder / DATA, gathered / DATA, symlinks=True)
            disks = survey(servers.cluster)
            confirm(disks)
            recover_cluster(servers.cluster, disks)
            host.server.run(_SWAP, node, str(gathered))
            servers.deliver()

    servers.settings[DESK_NODES] = [node] if servers.desks else []
    servers.settings[OWN_NAMES] = False
    servers.store_keys()
    servers.wait_for_dns(dict.fromkeys(public_names(servers.settings), (host,)))
    installed = finish(servers)
    reminder = f"{node_folder}.former has names and ballots; delete it once all is well"
    return Installed(installed.link, (reminder, *installed.warnings))


@contextmanager
def _stopped(host: Host, node: str) -> Generator[None]:
    """Stop a node for the block. It starts again even if this process is killed."""
    with host.server.start(_KEEP_STOPPED, node) as keeper:
        if keeper.stdout is None or "stopped\n" not in keeper.stdout:
            raise NotDone(f"{node} cannot be stopped; see journalctl -u quorate-node@{node}")
        yield


def _check_others_are_down(servers: Installation, host: Host, node: str) -> None:
    """Raise NotDone if another node answers. `survey` finds out only after this one has stopped."""
    for other in Profile.load(servers.cluster).nodes:
        if other.name == node:
            continue
        address, port = parse_address(other.client)
        if not closed_ports(host.server, address, [port]):
            raise NotDone(
                f"{other.name} answers, so a majority is left: use `quorate server replace`"
            )
