"""Whether an officer has saved the recovery file from the desk.

The account log records each download as the download of a key, with the file's hash. So shared
desks agree on whether the file was saved, and earlier releases can read the entry.
"""

from hashlib import sha256
from pathlib import Path

from quorate_office.accounts.model import EventKind
from quorate_office.accounts.store import AccountStore
from quorate_operations.cluster_folder import RECOVERY_FILE


def log_subject(content: bytes) -> str:
    """Return how the account log names this version of the file."""
    return f"{RECOVERY_FILE} ({sha256(content).hexdigest()[:16]})"


def is_saved(content: bytes, desk_folder: Path) -> bool:
    """Return whether this version of the file was downloaded. Raises LocalError."""
    subject = log_subject(content)
    events = AccountStore(desk_folder).current().events
    return any(
        event.kind == EventKind.KEY_DOWNLOADED and event.subject == subject for event in events
    )
