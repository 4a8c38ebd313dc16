"""The folder of `quorate start`: an officer's files, and beside them a cluster on this machine.

Rule 1: ports are chosen once, when the cluster is made. Mailed links hold the voting site's
address, so a port that is taken later is reported and never replaced.
Rule 2: a new cluster takes one block of consecutive ports, away from those of `quorate init`.
Rule 3: a hall's phones get a web server of their own, with its own settings. So `--lan` changes
nothing that a later start, a backup or a move would read.
"""

import errno
import socket
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from quorate_client import LocalError, Profile
from quorate_client.files.io import read_file, write_file
from quorate_common.address import format_address, is_local_url, parse_address
from quorate_common.files.parsing import decode_text, parse_toml
from quorate_common.files.staging import PRIVATE_FOLDER
from quorate_office.lan import LAN_URL_FILE
from quorate_office.letters.mailing import parse_root_url
from quorate_office.organisation.settings import FILE_NAME as ORGANISATION
from quorate_office.organisation.settings import Organisation, change_settings
from quorate_operations.backups.desk import DESK, REGISTRAR, SITE_SETTINGS
from quorate_operations.backups.folder import DEFAULT_NAME
from quorate_operations.cluster_folder import (
    LAN_SETTINGS,
    NODES,
    OFF_SITE,
    PROFILE,
    WEB_SETTINGS,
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
"""The default, in the user's home. It is not hidden, since officers look for their files there."""
NODE_COUNT = 3
PORT_COUNT = 1 + 4 * NODE_COUNT
SITE_PORTS = range(7900, 9900, 20)
"""The first port of each block that is tried."""
_REACH = {"behind_proxy", "certificate", "cookie_domain", "entrances", "key", "trusted_proxies"}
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
        own = f"{scheme}://{web_servers(self.cluster, 1)[0].listen}"
        return [*_site_urls(settings), own][0].removesuffix("/")

    def web_servers(self) -> list[WebServer]:
        """Return a web server for each local address of the site, and at least one."""
        local = sum(map(is_local_url, _site_urls(read_web_settings(self.cluster))))
        return [
            replace(server, desk_folder=self.folder)
            for server in web_servers(self.cluster, max(1, local))
        ]

    def set_public_url(self, url: str) -> None:
        """Serve the site at `url`, behind a reverse proxy on this machine. Raises LocalError."""
        settings = read_web_settings(self.cluster)
        organisation = Organisation.load(self.folder)
        if _site_urls(settings) != [url]:
            write_file(self._web_settings, to_toml(_made_public(settings, url)), mode=None)
        if organisation.site:
            change_settings(self.folder, lambda stored: replace(stored, site=url))

    def last_lan_site(self) -> tuple[str, str]:
        """Return the IP address and the URL of the last start for a hall, or empty texts."""
        try:
            settings = read_web_settings(self.cluster, LAN_SETTINGS)
            return parse_address(str(settings["listen"]))[0], _site_urls(settings)[0]
        except (LocalError, LookupError, ValueError):
            return "", ""

    @property
    def port(self) -> int:
        """The voting site's port. Raises LocalError."""
        return parse_address(self.web_servers()[0].listen)[1]

    def add_lan_server(self, site: LanSite) -> WebServer:
        """Write the settings and the address of a hall's site (rule 3). Raises LocalError."""
        listen = format_address(site.address, self.port)
        url = site.url(self.port)
        if _is_taken(listen):
            raise LocalError(f"another program uses {listen}; stop it and start again")
        usual = read_web_settings(self.cluster)
        settings = {name: value for name, value in usual.items() if name not in _REACH}
        settings |= {"listen": listen, "site_urls": [url], "plain_lan": site.tls is None}
        if site.tls is not None:
            settings |= {"certificate": str(site.tls[0]), "key": str(site.tls[1])}
        write_file(self.cluster / LAN_SETTINGS, to_toml(settings))
        write_file(self.folder / LAN_URL_FILE, f"{url}\n".encode())
        return WebServer(self.cluster, listen, self.folder, LAN_SETTINGS)

    def check_ports(self) -> None:
        """Raise LocalError if other programs have the site's port, or those of most nodes."""
        if _is_taken(listen := self.web_servers()[0].listen):
            raise LocalError(
                f"another program uses {listen}, the address of your voting site; invitations "
                "may hold that address, so stop that program and start again"
            )
        nodes = Profile.load(self.cluster).nodes
        folders = (self.cluster / NODES / node.name for node in nodes)
        taken = [address for folder in folders if (address := _taken_address(folder))]
        if len(nodes) - len(taken) <= len(nodes) // 2:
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
    if SITE_SETTINGS in archived:
        return archived[SITE_SETTINGS]
    try:
        node = parse_toml(decode_text(archived[REGISTRAR + PROFILE]))["nodes"][0]
        client, officer = (parse_address(node[kind])[1] for kind in ("client", "officer"))
        site = parse_toml(decode_text(archived.get(DESK + ORGANISATION, b""))).get("site", "")
    except (LookupError, ValueError):
        return None
    settings = local_web_settings(replace(plan, site_port=client - 1))
    if settings is None or officer != client + NODE_COUNT:
        return None
    if not site or is_local_url(site):
        return settings
    return to_toml(_made_public(parse_toml(settings.decode()), site.removesuffix("/")))


def _made_public(settings: dict[str, Any], url: str) -> dict[str, Any]:
    settings.pop("entrances", None)
    settings["site_urls"] = [url]
    if "certificate" not in settings:
        settings["behind_proxy"] = True
        settings.setdefault("trusted_proxies", [LOOPBACK])
    return settings


def _site_urls(settings: dict[str, Any]) -> list[str]:
    urls = settings.get("site_urls") or settings.get("entrances")
    return [str(url) for url in urls] if isinstance(urls, list) else []


def _plan_on_free_ports(site_port: int | None) -> Plan:
    taken = None
    for first in SITE_PORTS if site_port is None else (site_port,):
        ports = range(first + 1, first + PORT_COUNT, NODE_COUNT)
        plan = plan_cluster(
            nodes=NODE_COUNT,
            client_port=ports[0],
            officer_port=ports[1],
            peer_port=ports[2],
            metrics_port=ports[3],
        )
        addresses = [f"{LOOPBACK}:{first}", *(a for n in plan.nodes for a in n.listening.values())]
        taken = next(filter(_is_taken, addresses), None)
        if taken is None:
            return replace(plan, site_port=first)
    raise LocalError(
        f"another program uses {taken}; give --port the first of {PORT_COUNT} free ports"
    )


def _taken_address(node_folder: Path) -> str | None:
    """Return one of a node's addresses that is in use. The node itself reports bad settings."""
    try:
        return next(filter(_is_taken, read_node_settings(node_folder)["listen"].values()), None)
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
