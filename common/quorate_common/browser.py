"""Opening a link that holds a secret in the user's browser."""

import os
import webbrowser
from html import escape
from pathlib import Path

from quorate_common.files.writing import atomic_write
from quorate_common.system import MACOS, WINDOWS

_REDIRECT_PAGE = '<!doctype html><meta http-equiv=refresh content="0;url={}">'


def open_privately(link: str, file: Path) -> bool:
    """Open `link` through the private page `file`, and return whether a browser was started.

    Other users of the machine can read command lines, so the browser is given only the file's name.
    Some browsers cannot read hidden files. The caller removes the file once the link has expired.
    """
    if not _has_screen():
        return False
    try:
        atomic_write(file, _REDIRECT_PAGE.format(escape(link)).encode())
    except OSError:
        return False
    return webbrowser.open(file.absolute().as_uri())


def _has_screen() -> bool:
    """Return whether there is a display. A text browser would take over the terminal."""
    if MACOS or WINDOWS:
        return True
    return bool(os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY"))
