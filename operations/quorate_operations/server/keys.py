"""Work with the CA's key: the recovery file, renewal, a new CA, and the operator's own commands."""

import os
import subprocess
from collections.abc import Collection
from datetime import UTC, datetime, timedelta
from functools import partial

from quorate_client import LocalError, NotDone, Profile, UsageError
from quorate_client.files.io import read_file, write_file
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.cluster_folder import BACKUP_KEY, BACKUP_RECIPIENT, RECOVERY_FILE
from quorate_operations.deploy.health import wait_for_copy
from quorate_operations.pki import issue
from quorate_operations.pki.ca_rotation import begin_forced_rotation, end_forced_rotation
from quorate_operations.pki.due import renew_due
from quorate_operations.pki.inventory import wait_for_nodes
from quorate_operations.pki.store import CertificateStore
from quorate_operations.secret_rotation import rotate_secret
from quorate_operations.server.gathering import KEYS
from quorate_operations.server.installation import Installation
from quorate_operations.server.recovery_file import Recovery
from quorate_operations.server.settings import DESK_NODES, OFF_SITE, PORTABLE
from quorate_operations.server.signers import unfinished_signers

_TO_DELIVER = timedelta(minutes=1)


def issue_recovery_file(servers: Installation) -> None:
    """Show new words, and only then give the desks their file."""
    ca_key, backup_key = (read_file(servers.cluster / name).decode() for name in KEYS)
    settings = {name: value for name, value in servers.settings.items() if name in PORTABLE}
    content, words = Recovery(ca_key, backup_key, settings).lock()
    servers.operator.show_words(words)
    write_file(servers.cluster / RECOVERY_FILE, content)
    servers.deliver()


def renew(servers: Installation) -> list[str]:
    """Renew the certificates that are due, and start what their expiry has stopped."""
    servers.unlock()
    renewal = renew_due(servers.cluster, datetime.now(UTC))
    servers.deliver()
    for action in ("start", "start_office") if renewal else ():
        for node in servers.hosts:
            servers.services(node, action)
    return [name for name, _ in renewal.renewed] if renewal else []


def replace_ca(servers: Installation, without: Collection[str]) -> list[str]:
    """Replace the CA, all certificates, the cluster's secret and the backups' key. Return warnings.

    It needs no former key, so a repeated run simply begins again. The nodes `without` get nothing.
    """
    servers.enter()
    if (
        servers.hosts.keys() & without
        or not servers.logins.keys() >= set(without)
        or 2 * len(without) >= len(servers.logins)
    ):
        raise UsageError(
            f"--without takes a minority of {', '.join(servers.logins)}, but not the server in use"
        )
    servers.complete(without)
    with servers.client() as client:
        if unfinished := list(unfinished_signers(client)):
            raise NotDone(
                f"{' and '.join(unfinished)} cannot go on under a new CA. First have an officer"
                " confirm or annul each ballot, and end or delete each meeting; nothing was changed"
            )
    cluster = servers.cluster
    now = datetime.now(UTC)
    servers.report("Making a new CA")
    new = begin_forced_rotation(cluster, now)
    servers.deliver()
    wait = partial(wait_for_nodes, CertificateStore.of(cluster), stopped=False, without=without)
    wait(lambda node: new in node.authorities, "trust the new CA")
    servers.report("Replacing the certificates")
    issue.renew(cluster, (), now)
    servers.deliver()
    wait(lambda node: node.issuer == new, "use the new CA")
    rotate_secret(cluster, datetime.now(UTC) + _TO_DELIVER, stolen=True)
    end_forced_rotation(cluster, now)
    for name in (BACKUP_KEY, BACKUP_RECIPIENT):
        (cluster / name).unlink(missing_ok=True)
    ensure_backup_key(cluster)
    issue_recovery_file(servers)
    servers.store_keys()
    wait(lambda node: list(node.authorities) == [new], "drop the old CA")
    for node in servers.hosts:  # a certificate's CA is checked only when a connection begins
        servers.report(f"Restarting {node}, to end connections under the former CA")
        servers.restart(node)
    servers.report("Making a backup under the new key")
    since = datetime.now(UTC).replace(microsecond=0)
    for host in servers.hosts.values():
        host.server.run("systemctl restart quorate-backup")
    return wait_for_copy(cluster, since) if servers.settings[OFF_SITE] else []


def run_shell(servers: Installation, command: str | None) -> int:
    """Run a shell beside the cluster's folder, deliver its changes, and return its status."""

    def keys() -> list[bytes]:
        return [read_file(file) for file in sorted(servers.cluster.glob("*.key"))]

    servers.check_version()
    servers.unlock()
    before = keys()
    if command is None:
        servers.report(
            "`cluster` is here until you type `exit`. The servers then get your changes."
        )
    shell = [os.environ.get("SHELL", "/bin/sh")] if command is None else ["/bin/sh", "-c", command]
    status = subprocess.call(shell, cwd=servers.folder)  # noqa: S603 - the operator's own command
    if keys() != before:
        raise LocalError("a key has changed, so nothing was delivered: use `quorate server new-ca`")
    members = {node.name for node in Profile.load(servers.cluster).nodes}
    if members >= servers.hosts.keys():
        servers.deliver()
    else:
        servers.hosts = {name: host for name, host in servers.hosts.items() if name in members}
        servers.settings[DESK_NODES] = [name for name in servers.desks if name in members]
        servers.play("install")
    return status
