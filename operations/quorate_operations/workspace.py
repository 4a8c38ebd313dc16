"""The folder of `quorate start`: an officer's files, and beside them a cluster on this machine.

With `--lan`, the voting site is also served on the local network, for phones in a meeting hall.

Rule 1: ports are chosen once, when the cluster is made. Mailed links hold the voting site's
address, so a port that is taken later is reported and never replaced.
Rule 2: a new cluster takes one block of consecutive ports, away from those of `quorate init`.
Rule 3: a hall's phones get a web server of their own, with its own settings. So `--lan` changes
nothing that a later start, a backup or a move would read.
Rule 4: a new folder has the portal. One from an earlier release has none until it is switched on.
"""

import errno
import socket
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from quorate_client import LocalError, Profile
from quorate_client.backups.cluster_files import REGISTRAR, SITE, WEB_SETTINGS
from quorate_client.files.io import read_file, write_file
from quorate_common.address import format_address, is_local_url, parse_address
from quorate_common.files.parsing import decode_text, parse_toml
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_office.letters.mailing import parse_root_url
from quorate_office.network.lan import LAN_URL_FILE
from quorate_office.organisation.settings import FILE_NAME as ORGANISATION
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_operations.backups.desk import DESK
from quorate_operations.backups.folder import DEFAULT_NAME
from quorate_operations.cluster_folder import (
    LAN_SETTINGS,
    NODES,
    OFF_SITE,
    PROFILE,
    file_errors,
    read_node_settings,
    read_web_settings,
    to_toml,
)
from quorate_operations.hostnames import LOOPBACK
from quorate_operations.lan import LanSite
from quorate_operations.processes.process_table import WebServer, web_servers
from quorate_operations.provision import Plan, plan_cluster, provision
from quorate_operations.provision.layout import local_web_settings

CLUSTER = "cluster"
HOME_FOLDER = "quorate-elections"
"""The default folder, in the user's home. It is not hidden: officers look for their files there."""
NODE_COUNT = 3
PORT_COUNT = 1 + 4 * NODE_COUNT
"""A block has the site's port, and then the nodes' client, officer, peer and metrics ports."""
SITE_PORTS = range(7900, 9900, 20)
"""The first port of each block that is tried."""
_WITH_PORTAL = b"""
# Members can ask for their link, and give proxies. `quorate start --no-portal` switches that off.
portal = true
"""
_ADDRESS_SETTINGS = {
    "behind_proxy",
    "certificate",
    "cookie_domain",
    "entrances",
    "key",
    "trusted_proxies",
}
"""The settings in `web.toml` that hold only for the site's usual address."""


@dataclass(frozen=True, slots=True)
class Workspace:
    """An officer's `folder`, and the folder of its `cluster`. Neither needs to exist yet."""

    folder: Path
    cluster: Path

    @classmethod
    def at(cls, path: Path | None) -> "Workspace":
        """Return the workspace at `path`, which may also name its cluster.

        The default is the current folder if it has a cluster, and else `HOME_FOLDER`.
        """
        if path is None:
            path = Path() if Path(CLUSTER, PROFILE).exists() else Path.home() / HOME_FOLDER
        path = path.resolve()
        cluster = path.parent if path.name == PROFILE else path
        is_cluster = (cluster / PROFILE).exists()
        return cls(cluster.parent, cluster) if is_cluster else cls(path, path / CLUSTER)

    def make_folder(self) -> None:
        """Create the officer's folder if it is missing. Raises LocalError."""
        with file_errors(f"{self.folder} cannot be used as a folder", "; choose another one"):
            self.folder.mkdir(PRIVATE_FOLDER, parents=True, exist_ok=True)

    def ensure_cluster(self, site_port: int | None = None) -> None:
        """Create the cluster if there is none. Raises LocalError.

        `site_port` is the voting site's port, and the first of `PORT_COUNT`. By default a free
        block is chosen. It cannot change later (rule 1).
        """
        if not (self.cluster / PROFILE).exists():
            provision(self.cluster, _plan_on_free_ports(site_port))
            write_file(self._web_settings, read_file(self._web_settings) + _WITH_PORTAL, mode=None)
        elif site_port not in {None, self.port}:
            raise LocalError(
                f"the voting site is at {self.site_url()}, and invitations may hold that address; "
                f"leave out --port, or change `listen` and `site_urls` in {self._web_settings}"
            )

    @property
    def backups(self) -> Path:
        """The folder of the scheduled backups."""
        return self.folder / DEFAULT_NAME

    def off_site(self) -> str:
        """Return the off-site setting, which is secret, or "". Raises LocalError."""
        file = self.cluster / OFF_SITE
        return read_file(file).decode(errors="replace").strip() if file.exists() else ""

    def set_off_site(self, value: str) -> None:
        """Remember the off-site setting in a private file, or forget it. Raises LocalError."""
        file = self.cluster / OFF_SITE
        if value:
            write_file(file, f"{value}\n".encode())
        else:
            with file_errors(file):
                file.unlink(missing_ok=True)

    @property
    def _web_settings(self) -> Path:
        return self.cluster / WEB_SETTINGS

    def site_url(self) -> str:
        """Return the voting site's address. Raises LocalError."""
        settings = read_web_settings(self.cluster)
        scheme = "https" if "certificate" in settings else "http"
        [server] = web_servers(self.cluster, 1)
        urls = _site_urls(settings)
        url = urls[0] if urls else f"{scheme}://{server.listen}"
        return url.removesuffix("/")

    def web_servers(self) -> list[WebServer]:
        """Return a web server for each local address of the site, and at least one."""
        urls = _site_urls(read_web_settings(self.cluster))
        local_urls = [url for url in urls if is_local_url(url)]
        return [
            replace(server, desk_folder=self.folder)
            for server in web_servers(self.cluster, max(1, len(local_urls)))
        ]

    def set_public_url(self, url: str) -> None:
        """Serve the site at `url`, behind a reverse proxy on this machine. Raises LocalError."""
        settings = read_web_settings(self.cluster)
        organisation = Organisation.load(self.folder)
        if _site_urls(settings) != [url]:
            write_file(self._web_settings, to_toml(_made_public(settings, url)), mode=None)
        if organisation.site:
            change_settings(self.folder, lambda stored: replace(stored, site=url))

    def has_portal(self) -> bool:
        """Return whether to run the portal (rule 4). Raises LocalError."""
        settings = read_web_settings(self.cluster)
        has_another = settings.get("portal_url") or settings.get("portal_upstream")
        return settings.get("portal") is True and not has_another

    def set_portal(self, *, is_on: bool) -> None:
        """Remember whether to run the portal. Raises LocalError."""
        settings = read_web_settings(self.cluster)
        if settings.get("portal") is not is_on:
            write_file(self._web_settings, to_toml(settings | {"portal": is_on}), mode=None)

    def last_lan_site(self) -> tuple[str, str]:
        """Return the IP address and the URL of the last start with `--lan`, or two empty texts."""
        try:
            settings = read_web_settings(self.cluster, LAN_SETTINGS)
            address, _ = parse_address(str(settings["listen"]))
            return address, _site_urls(settings)[0]
        except (LocalError, LookupError, ValueError):
            return "", ""

    @property
    def port(self) -> int:
        """The voting site's port. Raises LocalError."""
        _, port = parse_address(self.web_servers()[0].listen)
        return port

    def add_lan_server(self, site: LanSite) -> WebServer:
        """Write the settings and the address of a hall's site (rule 3). Raises LocalError."""
        listen = format_address(site.address, self.port)
        url = site.url(self.port)
        if _is_taken(listen):
            raise LocalError(f"another program uses {listen}; stop it and start again")
        usual = read_web_settings(self.cluster)
        settings = {name: value for name, value in usual.items() if name not in _ADDRESS_SETTINGS}
        settings |= {"listen": listen, "site_urls": [url], "plain_lan": site.tls is None}
        if site.tls is not None:
            certificate, key = site.tls
            settings |= {"certificate": str(certificate), "key": str(key)}
        write_file(self.cluster / LAN_SETTINGS, to_toml(settings))
        write_file(self.folder / LAN_URL_FILE, f"{url}\n".encode())
        return WebServer(self.cluster, listen, self.folder, LAN_SETTINGS)

    def check_ports(self) -> None:
        """Raise LocalError if other programs have the site's port, or those of most nodes."""
        listen = self.web_servers()[0].listen
        if _is_taken(listen):
            raise LocalError(
                f"another program uses {listen}, the address of your voting site; invitations "
                "may hold that address, so stop that program and start again"
            )
        nodes = Profile.load(self.cluster).nodes
        taken = []  # one address for each node that could not start
        for node in nodes:
            address = _taken_address(self.cluster / NODES / node.name)
            if address:
                taken.append(address)
        can_majority_start = len(nodes) - len(taken) > len(nodes) // 2
        if not can_majority_start:
            raise LocalError(
                f"other programs use {' and '.join(taken)}, which this cluster needs; stop them "
                "and start again"
            )


def parse_public_url(text: str) -> str:
    """Return the origin of a public voting site. Raises LocalError."""
    parts = urlsplit(parse_root_url(text))
    if parts.scheme != "https":
        raise LocalError("it must start with https://, as in https://vote.example.org")
    return f"https://{parts.netloc.lower().removesuffix(':443')}"


def restored_web_settings(archived: Mapping[str, bytes], plan: Plan) -> bytes | None:
    """Return the `web.toml` for a workspace from a backup's files (rule 1), or None for a new one.

    Backups of version 0.3 lack it. There, the port follows from the nodes' block (rule 2).
    """
    if SITE + WEB_SETTINGS in archived:
        return archived[SITE + WEB_SETTINGS]
    try:
        first_node = parse_toml(decode_text(archived[REGISTRAR + PROFILE]))["nodes"][0]
        _, client_port = parse_address(first_node["client"])
        _, officer_port = parse_address(first_node["officer"])
        organisation = parse_toml(decode_text(archived.get(DESK + ORGANISATION, b"")))
    except (LookupError, ValueError):
        return None
    settings = local_web_settings(replace(plan, site_port=client_port - 1))
    has_port_block = officer_port == client_port + NODE_COUNT
    if settings is None or not has_port_block:
        return None
    site = organisation.get("site", "")
    if not site or is_local_url(site):
        return settings
    return to_toml(_made_public(parse_toml(settings.decode()), site.removesuffix("/")))


def _made_public(settings: dict[str, Any], url: str) -> dict[str, Any]:
    """Change web settings in place so that the site is served at `url`, and return them."""
    settings.pop("entrances", None)
    settings["site_urls"] = [url]
    if "certificate" not in settings:
        settings["behind_proxy"] = True
        settings.setdefault("trusted_proxies", [LOOPBACK])
    return settings


def _site_urls(settings: dict[str, Any]) -> list[str]:
    """Return the site's addresses. `entrances` is the setting's older name."""
    urls = settings.get("site_urls") or settings.get("entrances")
    return [str(url) for url in urls] if isinstance(urls, list) else []


def _plan_on_free_ports(site_port: int | None) -> Plan:
    """Plan a cluster in the first free block of ports, or in the one from `site_port`."""
    first_ports = SITE_PORTS if site_port is None else (site_port,)
    taken = None
    for first_port in first_ports:
        plan = plan_cluster(
            nodes=NODE_COUNT,
            client_port=first_port + 1,
            officer_port=first_port + 1 + NODE_COUNT,
            peer_port=first_port + 1 + 2 * NODE_COUNT,
            metrics_port=first_port + 1 + 3 * NODE_COUNT,
        )
        addresses = [f"{LOOPBACK}:{first_port}"]
        for node in plan.nodes:
            addresses += node.listening.values()
        taken = next(filter(_is_taken, addresses), None)
        if taken is None:
            return replace(plan, site_port=first_port)
    raise LocalError(
        f"another program uses {taken}; give --port the first of {PORT_COUNT} free ports"
    )


def _taken_address(node_folder: Path) -> str | None:
    """Return one of a node's addresses that is in use. The node itself reports bad settings."""
    try:
        addresses = read_node_settings(node_folder)["listen"].values()
        return next(filter(_is_taken, addresses), None)
    except (LocalError, KeyError, AttributeError, ValueError):
        return None


def _is_taken(address: str) -> bool:
    host, port = parse_address(address)
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    try:
        socket.create_server((host, port), family=family).close()
    except OSError as error:
        return error.errno == errno.EADDRINUSE
    return False
