"""Issuing the recovery file, and renewing certificates."""

from datetime import UTC, datetime

from quorate_client.files.io import read_file, write_file
from quorate_operations.cluster_folder import RECOVERY_FILE
from quorate_operations.pki.due import renew_due
from quorate_operations.server.gathering import KEYS
from quorate_operations.server.installation import Installation
from quorate_operations.server.recovery_file import Recovery
from quorate_operations.server.settings import PORTABLE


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
