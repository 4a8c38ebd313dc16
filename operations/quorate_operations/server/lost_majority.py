"""Making the last server a single one, by the rules of `quorate recover`."""

import shutil
from collections.abc import Callable

from quorate_client import NotDone, Profile
from quorate_common.address import parse_address
from quorate_operations import packaged
from quorate_operations.cluster_folder import DATA, NODES
from quorate_operations.deploy.machine import closed_ports
from quorate_operations.members.change import update_profile
from quorate_operations.recovery.inspect import Survey, survey
from quorate_operations.recovery.recover import recover_cluster
from quorate_operations.server import dns
from quorate_operations.server.install import Installed, finish, this_server
from quorate_operations.server.installation import Installation
from quorate_operations.server.settings import DESK_NODES, OWN_NAMES, public_names
from quorate_proto.v1.members_pb2 import Member

_SWAP = """
set -e; cd /var/lib/quorate; rm -rf .new
cp -r "$2" .new; chown -R quorate: .new; sync
mv --no-target-directory --backup=numbered "$1" "$1.former"; mv .new "$1"; sync
"""


def recover(servers: Installation, confirm: Callable[[Survey], None]) -> Installed:
    """Go on with this machine's data alone. Nothing changes before `confirm` returns."""
    servers.include(host := this_server(servers))
    servers.complete(without=servers.logins)
    servers.unlock()
    [node] = servers.hosts
    own = packaged.path(packaged.NODES) / node
    gathered = servers.cluster / NODES / node
    if not servers.is_single:  # else an interrupted run has done this
        others = (it for it in Profile.load(servers.cluster).nodes if it.name != node)
        for each in others:  # `survey` checks that too, but only once this node has stopped
            address, port = parse_address(each.client)
            if not closed_ports(host.server, address, [port]):
                raise NotDone(
                    f"{each.name} answers, so a majority is left: use `quorate server replace`"
                )
        update_profile(servers.cluster, [Member(name=node)])
        try:
            host.server.run('systemctl stop "quorate-node@$1"', node)
            shutil.copytree(own / DATA, gathered / DATA, symlinks=True)
            confirm(found := survey(servers.cluster))
            recover_cluster(servers.cluster, found)
            host.server.run(_SWAP, node, str(gathered))
            servers.deliver()
        finally:
            host.server.run('systemctl start "quorate-node@$1"', node)
    servers.settings |= {DESK_NODES: [node] if servers.desks else [], OWN_NAMES: False}
    servers.store_keys()
    dns.wait_for(dict.fromkeys(public_names(servers.settings), (host,)), servers.report)
    done = finish(servers)
    left = f"{own}.former has names and ballots; delete it once all is well"
    return Installed(done.link, (left, *done.warnings))
