"""Taking over servers that `quorate move` or the playbooks have installed.

The workstation gives only the logins, the settings and the two keys. So its folder may be outdated.
"""

from pathlib import Path

from quorate_client import LocalError
from quorate_client.files.io import read_file
from quorate_operations.deploy.ssh import Login
from quorate_operations.move import HOST_LIST, SERVER_FOLDER
from quorate_operations.server.gathering import KEYS, issued_certificates, note_issued
from quorate_operations.server.install import Installed, finish
from quorate_operations.server.installation import Installation
from quorate_operations.server.keys import renew
from quorate_operations.server.settings import DESK_NODES, DOMAIN
from quorate_operations.server.upgrade import upgrade


def adopt(servers: Installation, path: Path) -> Installed:
    """Upgrade the servers of a host list or a moved folder, and issue their recovery file."""
    files = (path, path / HOST_LIST, path / SERVER_FOLDER / HOST_LIST)
    file = next(filter(Path.is_file, files), path / HOST_LIST).absolute()
    nodes = servers.tools.read_host_list(file)
    if DOMAIN not in (variables := next(iter(nodes.values()), {})):
        raise LocalError(f"{path} is neither the playbooks' host list, nor a folder that has moved")
    for name, own in nodes.items():
        login = Login(
            own.get("ansible_host", name), own.get("ansible_user"), own.get("ansible_port")
        )
        servers.logins[name], servers.hosts[name] = login, servers.log_in(login)
        if not servers.hosts[name].has_node(name):
            raise LocalError(f"{login.host} has no node {name}; correct {file}")
    first = next(iter(servers.hosts.values()))
    desks = [name for name, host in servers.hosts.items() if host.has_registrar]
    servers.settings = first.settings(servers.folder, {DESK_NODES: desks} | variables)
    servers.complete()
    folder = file.parent / Path(variables.get("quorate_cluster", "cluster")).expanduser()
    if has_keys := all((folder / name).exists() for name in KEYS):
        if not servers.take_keys(*(read_file(folder / name) for name in KEYS)):
            raise LocalError(f"{folder} does not have these servers' keys; use the newest copy")
        note_issued(servers.cluster, issued_certificates(folder))
        renew(servers)
    notes = upgrade(servers)
    if has_keys:
        servers.store_keys()
    else:
        notes.append(
            f"there is no recovery file, as {folder} lacks {' or '.join(KEYS)}. Put them back and"
            " repeat this, or run `quorate server new-ca`"
        )
    done = finish(servers)
    return Installed(done.link, (*notes, *done.warnings))
