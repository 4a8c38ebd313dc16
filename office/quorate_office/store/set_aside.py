"""The files into which hand edits of the codes file are moved, since such edits do not apply.

Such a file may be in any encoding, or be cut short, so one person's row cannot be removed from it
reliably. Erasing anybody therefore deletes the whole file.
"""

from hashlib import sha256
from pathlib import Path

from quorate_client.files.io import write_file, writing

_HASH_DIGITS = 8
_PATTERN = f"*.set-aside-{'[0-9a-f]' * _HASH_DIGITS}.csv"


def set_aside(code_list: Path, content: bytes) -> Path:
    """Write a file beside a code list, and return its path. Raises LocalError."""
    # With a name that follows from the content, a repeated attempt makes no second file.
    digits = sha256(content).hexdigest()[:_HASH_DIGITS]
    path = code_list.with_name(f"{code_list.stem}.set-aside-{digits}.csv")
    write_file(path, content)
    return path


def find_set_aside(folder: Path) -> list[Path]:
    """Return the files that were set aside in a folder."""
    return sorted(folder.glob(_PATTERN))


def delete_set_aside(folder: Path) -> None:
    """Delete the files that were set aside in a folder. Raises LocalError."""
    for path in find_set_aside(folder):
        with writing(path):
            path.unlink(missing_ok=True)
