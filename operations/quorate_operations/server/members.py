"""Adding servers, and replacing a dead one.

Rule 1: the recovery file, DNS and the ports are checked before the members change.
Rule 2: the first server gets lasting certificates, and loses the two keys, before another joins.
Rule 3: a listed server without a node gets a new one, as if its disk were lost. So no archive has
to outlive an interrupted command.
"""

import base64
from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from itertools import count

from quorate_client import LocalError, NotDone, Profile, UsageError
from quorate_common.address import parse_address
from quorate_operations.backups.receipt_keys import KeySource
from quorate_operations.cluster_folder import BACKUP_KEY, NODES, SETTINGS, read_node_settings
from quorate_operations.deploy.machine import (
    NODE_PORTS,
    WEB_PORTS,
    addresses_of,
    answering,
    closed_ports,
)
from quorate_operations.deploy.ssh import Login
from quorate_operations.hostnames import is_loopback
from quorate_operations.members.change import Membership, update_moved_node, update_profile
from quorate_operations.pki.ca import LEAF_LIFETIME
from quorate_operations.pki.revoke import revoke
from quorate_operations.provision.plan import Ports, plan_machine
from quorate_operations.server import dns
from quorate_operations.server.gathering import HOME, KEYS
from quorate_operations.server.installation import Installation
from quorate_operations.server.settings import DAYS, DESK_NODES, OWN_NAMES, public_names
from quorate_operations.server.signers import unfinished_signers
from quorate_proto.v1.members_pb2 import Member

_SERVERS = 3
_PORTS = (*WEB_PORTS, *NODE_PORTS, 7601)
_SET_NODE = """
set -e; cd /var/lib/quorate/$1
runuser -u quorate -- sh -ec 'cat >.new; cmp -s .new node.toml && exec rm .new
    quorate-node --config .new --check; sync .new; mv .new node.toml'
"""
_DELETE_KEYS = (
    f'cd {HOME}; for key; do [ ! -e "$key" ] || {{ mv "$key" .new; shred -u .new; }}; done'
)
_NEWEST_BACKUP = 'echo; base64 -w0 "$(ls /var/lib/quorate-backup/backups/*.zip.age | tail -n 1)"'


def add(servers: Installation, logins: Sequence[Login]) -> list[str]:
    """Make servers members, with a second desk. Return what still depends on the former ones."""
    servers.open(like=logins[0])
    servers.unlock(from_file=True)
    servers.check_version()
    new = list(dict.fromkeys(_enlist(servers, login) for login in logins))
    old = [name for name in servers.hosts if name not in new]
    if len(new) < len(logins) or not old:
        raise UsageError("name each new server once, and not the one that you have")
    if len(servers.hosts) != _SERVERS:
        raise UsageError(
            f"that would make {len(servers.hosts)} servers; this command makes {_SERVERS}"
        )
    dns.wait_for(servers.own_records(), servers.report)
    servers.report("Checking the ports")
    for name in new:
        _check_ports(servers, name)
    address = parse_address(Profile.load(servers.cluster).nodes[0].client)[0]
    if is_loopback(address) or address in public_names(servers.settings):
        _move_to_own_name(servers, old[0])

    if servers.is_single and servers.settings[DAYS] == LEAF_LIFETIME.days:
        servers.settings[DAYS] = 0
    servers.settings[OWN_NAMES] = True
    if len(servers.desks) == 1:
        servers.settings[DESK_NODES] = list(dict.fromkeys([*servers.desks, *new]))[:2]
    servers.deliver()
    servers.report(
        "Deleting the CA's key and the backups' key: only your recovery file has them now"
    )
    for name in old:
        servers.hosts[name].server.run(_DELETE_KEYS, *KEYS)
    _admit(
        servers, [name for name, host in servers.hosts.items() if not host.has_node(name)], old[0]
    )
    servers.report(f"Setting up {' and '.join(new)}")
    servers.play("install")
    return list(_dependents(servers, old, new[0]))


def replace(servers: Installation, node: str, login: Login) -> list[str]:
    """Put a server in the place of a dead one. Return what could not be brought back."""
    servers.enter(without=[node], like=login)
    if node not in servers.logins or len(servers.logins) == 1:
        raise UsageError(
            f"{node!r} is not one of several servers; you have {', '.join(servers.logins)}"
        )
    host = servers.log_in(login)
    if host.machine.cluster_ids and not host.has_node(node):
        raise LocalError(f"{login.host} has a node already: name a bare server")
    servers.hosts[node], servers.logins[node] = host, login
    servers.complete([node], like=login)
    servers.unlock()
    servers.check_version()
    with servers.client() as client:
        if not host.has_node(node) and any(
            it.name == node and it.reachable for it in client.list_members()
        ):
            raise NotDone(f"{node} is running. Name the dead server, or switch this one off first")
    records = {name: list(servers.hosts.values()) for name in public_names(servers.settings)}
    dns.wait_for({servers.own_name(node): [host]} | records, servers.report)
    servers.report("Checking the ports")
    _check_ports(servers, node)
    has_key = any(_backed_up_keys(servers, it, [node]) for it in servers.hosts if it != node)
    with servers.client() as client:
        for what, keys in unfinished_signers(client).items():
            if list(keys) == [node] and not has_key:
                raise NotDone(
                    f"{what} needs the receipt key of {node}, which no backup has. Bring that"
                    " server back, or have an officer annul or end it first"
                )
    servers.report(f"Setting up {node}")
    servers.play(
        "replace", moved=node, node=node, **({} if has_key else {"key_source": "/dev/null"})
    )
    servers.reread()
    for name in (node, f"backups on {node}"):
        with suppress(UsageError):  # it had none yet
            revoke(servers.cluster, [name], datetime.now(UTC), replaced_only=True)
    servers.deliver()
    with servers.client() as client:
        [key] = (each.receipt_key for each in client.cluster_status().nodes if each.name == node)
        return [
            f"{node} can no longer sign for {what}, because no backup had its receipt key"
            for what, keys in unfinished_signers(client).items()
            if keys.get(node, key) != key
        ]


def missing_records(servers: Installation) -> list[str]:
    """Return the table of the public names' records, unless each has every server."""
    hosts = list(servers.hosts.values())
    names = public_names(servers.settings)
    lacking = [name for name in names if len(addresses_of(name)) < len(hosts)]
    return list(dns.describe(dict.fromkeys(lacking, hosts))) if lacking else []


def _enlist(servers: Installation, login: Login) -> str:
    """Return the node of a new server, which an interrupted run may have named already."""
    host = servers.log_in(login)
    if not (name := next((it for it, known in servers.hosts.items() if known is host), "")):
        if host.machine.cluster_ids or host.machine.has_desk:
            raise LocalError(f"{login.host} has another installation: name a bare server")
        name = next(it for it in map("n{}".format, count(1)) if it not in servers.hosts)
    servers.hosts[name], servers.logins[name] = host, login
    return name


def _check_ports(servers: Installation, node: str) -> None:
    host = servers.hosts[node]
    name = servers.own_name(node)
    with answering(host.server, host.machine, _PORTS) as leads_there:
        closed = {it: closed_ports(each.server, name, _PORTS) for it, each in servers.hosts.items()}
        closed["this computer"] = [port for port in NODE_PORTS if not leads_there(name, port)]
    for origin, ports in closed.items():
        if ports:
            raise NotDone(
                f"{origin} cannot reach {name}: open TCP {', '.join(map(str, ports))} in the"
                " firewalls of that server and its provider, or wait for DNS. Then repeat this"
            )


def _move_to_own_name(servers: Installation, node: str) -> None:
    """Have a single node listen for the others. The profile changes last, and marks it done."""
    plan = plan_machine(f"{node}={servers.own_name(node)}", Ports(), lab=False)
    server = servers.hosts[node].server
    member = Member(
        name=node,
        client_endpoint=plan.client,
        officer_endpoint=plan.officer or "",
        peer_endpoint=plan.peer,
    )
    folder = servers.cluster / NODES / node
    update_moved_node(servers.cluster, plan, read_node_settings(folder), [member])
    servers.deliver()
    server.run(_SET_NODE, node, given=(folder / SETTINGS).read_text())
    if servers.services(node, "outdated"):
        servers.report(f"Restarting {node} at {plan.host}")
        servers.restart(node)
    _check_ports(servers, node)
    update_profile(servers.cluster, [member], moved=node)
    with servers.client() as client:
        moved = client.put_member(
            node, "move", client=plan.client, officer=member.officer_endpoint, peer=plan.peer
        )
    if moved.reason:
        raise NotDone(moved.reason)


def _admit(servers: Installation, nodes: Sequence[str], old: str) -> None:
    """After a recovery, the backups of `old` have the receipt keys of these nodes' namesakes."""
    keys = _backed_up_keys(servers, old, nodes)
    with servers.client() as client:
        known = {member.name for member in client.list_members()}
        for node in nodes:
            members = Membership(servers.cluster, Profile.load(servers.cluster), client)
            done = members.put(
                "replace" if node in known else "add",
                node,
                servers.own_name(node),
                receipt_key=keys.get(node),
            )
            if done.reason:
                raise NotDone(f"{node} cannot join: {done.reason}")


def _backed_up_keys(servers: Installation, holder: str, nodes: Sequence[str]) -> dict[str, bytes]:
    servers.back_up(holder)
    file = servers.folder / "newest.zip.age"
    output = servers.hosts[holder].server.run(_NEWEST_BACKUP)
    file.write_bytes(base64.b64decode(output.rpartition("\n")[2]))
    try:
        return KeySource(file, servers.cluster / BACKUP_KEY).read(
            Profile.load(servers.cluster), nodes
        )
    except LocalError:  # the node has been away since before the backups' key changed
        return {}


def _dependents(servers: Installation, old: Sequence[str], new: str) -> Iterator[str]:
    if lacking := set(old) - set(_backed_up_keys(servers, new, old)):
        raise NotDone(
            f"the servers are added, but the backups on {new} lack the receipt key of"
            f" {min(lacking)}. Run `sudo quorate doctor` there, and repeat this command"
        )
    servers.report(f"The receipt key of {' and '.join(old)} is backed up on {new}.")
    with servers.client() as client:
        for what, keys in unfinished_signers(client).items():
            if new not in keys:
                yield (
                    f"{what} still depends on {', '.join(keys)}"
                    ": if that is lost, it waits until you replace it"
                )
