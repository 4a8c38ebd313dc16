"""The hosted desk's process: `quorate desk --public-url` starts it."""

import argparse
import asyncio
import json
import logging
import sys
from collections.abc import Mapping
from contextlib import nullcontext, suppress
from pathlib import Path
from socket import socket
from typing import NamedTuple

import uvicorn
import uvloop
from pydantic import ValidationError

from quorate_client import LocalError
from quorate_client.errors import UsageError
from quorate_client.files.io import writing
from quorate_client.pool import POOL
from quorate_common.address import parse_address
from quorate_common.memory import reuse_freed_memory
from quorate_common.messages import message_of
from quorate_common.process import prepare_process
from quorate_office import sharing
from quorate_office.accounts.address import (
    check_apart,
    host_of,
    parse_origin,
    parse_portal_url,
    parse_public_url,
)
from quorate_office.accounts.model import Accounts
from quorate_office.organisation.settings import Organisation
from quorate_web.desk import jobs
from quorate_web.desk.__main__ import load_officer_profile
from quorate_web.desk.hosted.access import Access
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.portal.app import close_portal, make_portal
from quorate_web.desk.state import WRITABLE, DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.cluster_watch import reload_profile
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import ServerLimits, Settings, is_loopback
from quorate_web.site.server import make_server, open_listener

LIMITS = ServerLimits(connections=1000, connections_per_address=100)
_THIS_MACHINE = ("127.0.0.0/8", "::1")


class _Portal(NamedTuple):
    """The portal's public address, and the settings of its listener."""

    origin: str
    settings: Settings


def main(arguments: list[str] | None = None) -> int:
    """Serve the desk until SIGTERM or Ctrl-C; return the exit status."""
    reuse_freed_memory()
    parser = argparse.ArgumentParser(prog="quorate desk")
    parser.add_argument("--cluster", required=True, type=Path)
    parser.add_argument("--public-url", required=True)
    parser.add_argument("--listen", required=True)
    parser.add_argument("--folder", required=True, type=Path)
    parser.add_argument("--site", default="")
    parser.add_argument("--portal-url", default="")
    parser.add_argument("--portal-listen", default="")
    parser.add_argument("--trusted-proxy", action="append", default=[])
    parser.add_argument("--json", action="store_true")
    args = parser.parse_args(arguments)
    try:
        origin = parse_public_url(args.public_url)
        site = args.site and parse_origin(args.site, "--site")
        check_apart(origin, site)
        settings = _settings(args.cluster, args.listen, args.trusted_proxy)
        portal = None
        if args.portal_url:
            portal = _Portal(
                parse_portal_url(args.portal_url, desk=origin, site=site),
                _settings(args.cluster, args.portal_listen, args.trusted_proxy, "--portal-listen"),
            )
        _start_logging()
        prepare_process()
        uvloop.run(_serve(settings, args.folder, origin, site, portal, as_json=args.json))
    except LocalError as error:
        print(f"error: {error}", file=sys.stderr)  # noqa: T201 - it is for people
        return error.exit_code
    except KeyboardInterrupt:  # before the server handles signals itself
        return 130
    return 0


def _start_logging() -> None:
    logging.basicConfig(level=logging.WARNING, format="%(levelname)s %(message)s")
    for noisy in ("asyncio", "grpc", "uvicorn", "python_multipart"):  # they log malformed requests
        logging.getLogger(noisy).setLevel(logging.ERROR)


def _settings(cluster: Path, listen: str, proxies: list[str], option: str = "--listen") -> Settings:
    try:
        parse_address(listen)
    except ValueError as error:
        raise UsageError(f"{option}: {error}") from None
    if not proxies and not is_loopback(listen):
        raise UsageError(
            f"{option}: the desk speaks plain HTTP, and other machines can reach {listen}; name"
            " the proxy that provides HTTPS with --trusted-proxy, or listen on 127.0.0.1"
        )
    try:
        return Settings(
            cluster=cluster,
            listen=listen,
            behind_proxy=True,
            trusted_proxies=tuple(proxies) or _THIS_MACHINE,
            limits=LIMITS,
        )
    except ValidationError as errors:
        reason = errors.errors()[0]["msg"].removeprefix("Value error, ")
        raise UsageError(f"--trusted-proxy: {reason}") from None


async def _serve(  # noqa: PLR0913 - its options
    settings: Settings,
    folder: Path,
    origin: str,
    site: str,
    portal: _Portal | None,
    *,
    as_json: bool,
) -> None:
    async with ClusterClient(load_officer_profile(settings.cluster)) as client:
        desk = DeskSite(
            settings=settings,
            client=client,
            renderer=Renderer(settings),
            folder=folder,
            served_site=site,
            hosted=True,
            portal_url=portal.origin if portal else "",
            connect=lambda: POOL.client(client.profile),
        )
        app = make_hosted_desk(desk, origin)
        access: Access = app.state.access
        with (
            open_listener(settings) as listener,
            open_listener(portal.settings) if portal else nullcontext() as public,
        ):
            _prepare(folder, settings.cluster)
            with jobs.running(desk):
                await _announce(access, site, settings.listen, portal, as_json=as_json)
                async with asyncio.TaskGroup() as group:
                    reloading = reload_profile(client, settings.cluster, load_officer_profile)
                    tasks = [*map(group.create_task, (reloading, access.keep_saving()))]
                    servers = {listener: make_server(app, settings)}
                    pages = portal and make_portal(desk, portal.origin)
                    if portal and public and pages:
                        servers[public] = make_server(pages, portal.settings)
                    await _serve_all(servers)
                    if pages:
                        await close_portal(pages)
                    for task in tasks:
                        task.cancel()


async def _serve_all(servers: Mapping[socket, uvicorn.Server]) -> None:
    """Serve on each listener. A signal reaches only one server, which then stops the others."""

    async def serve(listener: socket) -> None:
        await servers[listener].serve(sockets=[listener])
        for each in servers.values():
            each.should_exit = True

    await asyncio.gather(*map(serve, servers))


def _prepare(folder: Path, cluster: Path) -> None:
    """Make the folder, and share it if it is new."""
    with writing(folder):
        folder.mkdir(parents=True, exist_ok=True)
    try:
        sharing.share_if_new(folder, cluster)
    except LocalError as error:  # its pages report a store that cannot be used
        logging.getLogger(__name__).warning("%s", error)
    with suppress(LocalError):  # and damaged settings
        Organisation.load(folder).publish(folder)


async def _announce(
    access: Access, site: str, listen: str, portal: _Portal | None, *, as_json: bool
) -> None:
    """Save the addresses in the folder for commands, and print the desk's."""
    origin = access.party.origin

    def set_addresses(accounts: Accounts) -> None:
        accounts.public_url = origin
        accounts.site_url = site
        accounts.portal_url = portal.origin if portal else ""

    access.store.note(set_addresses)
    await access.save()
    lines = [f"The desk at {origin} listens on {listen}."]
    document: dict[str, object] = {"url": origin, "listen": listen}
    if portal:
        lines.append(f"The portal at {portal.origin} listens on {portal.settings.listen}.")
        document["portal"] = {"url": portal.origin, "listen": portal.settings.listen}
    try:
        is_current = sharing.status(access.folder).state in WRITABLE
        enrolled = (await access.accounts()).who_can_sign_in(host_of(origin))
        can_sign_in = bool(enrolled) or not is_current
    except LocalError as error:
        if getattr(message_of(error), "code", "") not in {"store-damaged", "store-full"}:
            raise
        logging.getLogger(__name__).warning("%s", error)  # it serves again once that is fixed
        can_sign_in = True
    if not can_sign_in:
        lines.append("No officer has a passkey for it yet: `quorate desk invite` prints a link.")
    text = json.dumps(document) if as_json else "\n".join(lines)
    print(text, flush=True)  # noqa: T201


if __name__ == "__main__":
    sys.exit(main())
