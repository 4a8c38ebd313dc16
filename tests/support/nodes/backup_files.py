"""Backups as tests need them: opened for a search, or as releases up to 0.7 wrote them."""

from pathlib import Path

from quorate_client import Client
from quorate_client.backups.keys import load_identity
from quorate_client.files.backup import MemoryEncoder
from quorate_common import age


def decrypted(backup: Path, cluster: Path) -> bytes:
    """Return all that a backup holds. Its archive is not compressed, so it can be searched."""
    with backup.open("rb") as file:
        return b"".join(age.decrypt(load_identity(cluster / "backup.key"), file))


def write_unencrypted(client: Client, file: Path) -> Path:
    """Write what `quorate backup` wrote up to version 0.7: the state, without keys or settings."""
    encoder = MemoryEncoder()
    client.stream_backup(encoder)
    file.write_bytes(encoder.finish(file).content)
    return file
