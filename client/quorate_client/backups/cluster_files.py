"""The files of a cluster's folder that every backup has: the registrar's key, and settings."""

from collections.abc import Iterator

import tomli_w

from quorate_client.files.io import read_file
from quorate_client.keys import FORMER_REGISTRAR_KEY
from quorate_client.profile import FILE_NAME as PROFILE
from quorate_client.profile import FORMER_CAS, Profile

# The folders in an archive.
REGISTRAR = "registrar/"
SITE = "site/"

WEB_SETTINGS = "web.toml"
"""The voting site's settings. Mailed links depend on its address."""
SERVER_SETTINGS = "server.json"
"""The settings of the installation, which the playbooks and Docker Compose leave for backups."""
REGISTRAR_FILES = (
    PROFILE,
    "ca.pem",
    FORMER_CAS,
    "registrar.pem",
    "registrar.key",
    FORMER_REGISTRAR_KEY,
)


def site_files(profile: Profile) -> Iterator[tuple[str, bytes]]:
    """Yield the settings beside a profile, by their names in an archive. Raises LocalError."""
    if profile.folder is None:
        return
    for name in (WEB_SETTINGS, SERVER_SETTINGS):
        if (profile.folder / name).is_file():
            yield SITE + name, read_file(profile.folder / name)


def registrar_files(profile: Profile) -> Iterator[tuple[str, bytes]]:
    """Yield a folder with only the registrar's credentials, if there are any. Raises LocalError."""
    registrar = profile.officers.get("registrar")
    if registrar is None or profile.ca is None or not registrar.key.exists():
        return
    table = {
        "cluster_id": profile.cluster_id,
        "former_ids": list(profile.former_ids),
        "ca": "ca.pem",
        "nodes": _node_entries(profile),
        "officers": {"registrar": {"certificate": "registrar.pem", "key": "registrar.key"}},
    }
    former_key = registrar.key.with_name(FORMER_REGISTRAR_KEY)
    contents = {
        PROFILE: tomli_w.dumps(table).encode(),
        "ca.pem": profile.ca,
        FORMER_CAS: profile.former_cas,
        "registrar.pem": read_file(registrar.certificate),
        "registrar.key": read_file(registrar.key),
        FORMER_REGISTRAR_KEY: read_file(former_key) if former_key.exists() else b"",
    }
    for name in REGISTRAR_FILES:
        if contents[name]:
            yield REGISTRAR + name, contents[name]


def _node_entries(profile: Profile) -> list[dict[str, str]]:
    """Return the nodes' addresses as `cluster.toml` lists them."""
    entries = []
    for node in profile.nodes:
        entry = {"name": node.name, "client": node.client}
        if node.officer:
            entry["officer"] = node.officer
        entries.append(entry)
    return entries
