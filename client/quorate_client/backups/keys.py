"""The key pair of backups: `backup.key` opens them, and `backup.pub` encrypts them."""

from pathlib import Path

from quorate_client.errors import LocalError
from quorate_client.files.io import read_file
from quorate_client.profile import BACKUP_KEY, BACKUP_RECIPIENT
from quorate_common import age


def load_recipient(file: Path) -> age.Recipient:
    """Read a public key. Raises LocalError."""
    content = read_file(file, missing="no such file; `quorate backups keygen` makes it")
    try:
        recipient = age.Recipient.parse(content)
        age.encrypt(recipient, b"")  # refuses a weak key
    except age.AgeError as error:
        raise LocalError(f"{file}: {error}; name the cluster's {BACKUP_RECIPIENT}") from None
    return recipient


def load_identity(file: Path) -> age.Identity:
    """Read a private key. Raises LocalError."""
    content = read_file(file, missing=f"no such file; name the cluster's {BACKUP_KEY} with --key")
    try:
        return age.Identity.parse(content)
    except age.AgeError as error:
        raise LocalError(f"{file}: {error}; name the cluster's {BACKUP_KEY}") from None
