"""The voting site on a hall's local network, as `quorate start --lan` serves it.

Rule 1. While it is served, its address is in a file in the officer's folder, and links lead there.
        No setting and no backup has the address, because it ends with that run.
Rule 2. Browsers encrypt only on pages that they got over HTTPS or from their own machine. So no
        secret vote opens while the address is plain HTTP. A practice stays on this machine.
"""

from collections.abc import Sequence
from ipaddress import IPv4Address
from pathlib import Path

from quorate_client.errors import local_error
from quorate_common.files.reading import read_bytes
from quorate_common.sample_members import is_practice

LAN_URL_FILE = "lan-address"


def is_lan_address(host: str) -> bool:
    """Return whether `host` is an IPv4 address that only a local network leads to."""
    try:
        address = IPv4Address(host)
    except ValueError:
        return False
    is_special = address.is_loopback or address.is_multicast or address.is_unspecified
    return not (address.is_global or address.is_reserved or is_special)


def lan_url(folder: Path) -> str:
    """Return the voting site's address on the local network, or "" if it is not served there."""
    try:
        return read_bytes(folder / LAN_URL_FILE).decode("ascii").strip()
    except (OSError, ValueError):
        return ""


def require_https(folder: Path, groups: Sequence[str]) -> None:
    """Raise LocalError if phones could not cast a secret ballot of these groups (rule 2)."""
    url = lan_url(folder)
    if url.startswith("http://") and not is_practice(groups):
        raise local_error(
            f"secret votes need HTTPS, and phones reach the voting site at {url}; hold an "
            "ordinary vote, or run `quorate start --lan` with --certificate and --key",
            code="secret-needs-https",
        )
