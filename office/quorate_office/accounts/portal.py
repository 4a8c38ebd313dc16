"""The address of the portal, where members ask for their link or give a proxy.

Rule 1. The portal is on the voting site, unless a hosted desk gives it a host name of its own.
Rule 2. While `quorate start` runs the portal, the officer's folder has `RUNNING_FILE`. It holds no
        address, because the voting site's can differ from one start to the next.
"""

from pathlib import Path

from quorate_office.accounts.address import PORTAL_PATH
from quorate_office.accounts.store import AccountStore

RUNNING_FILE = "portal-running"


def portal_address(folder: Path, site: str) -> str:
    """Return the portal for links to the voting site `site`, or "" if none. Raises LocalError."""
    if site and (folder / RUNNING_FILE).exists():
        return site.rstrip("/") + PORTAL_PATH
    return AccountStore(folder).current().portal_url
