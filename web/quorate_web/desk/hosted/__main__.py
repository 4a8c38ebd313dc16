"""The hosted desk's process: `quorate desk --public-url` starts it."""

import argparse
import asyncio
import json
import logging
import sys
from collections.abc import AsyncGenerator, Mapping
from contextlib import asynccontextmanager, nullcontext, suppress
from dataclasses import dataclass
from pathlib import Path
from socket import socket

import uvicorn
import uvloop
from pydantic import ValidationError
from starlette.applications import Starlette

from quorate_client import LocalError
from quorate_client.errors import UsageError
from quorate_client.files.io import writing
from quorate_client.pool import POOL
from quorate_common.address import parse_address
from quorate_common.memory import reuse_freed_memory
from quorate_common.messages import message_of
from quorate_common.output_queue import queue_output
from quorate_common.process import prepare_process
from quorate_common.watchdog import watched
from quorate_office import sharing
from quorate_office.accounts.address import (
    PORTAL_PATH,
    check_apart,
    parse_origin,
    parse_portal_url,
    parse_public_url,
)
from quorate_office.accounts.model import Accounts
from quorate_office.letters.mailing import parse_root_url
from quorate_office.organisation.operator_site import serving
from quorate_office.organisation.settings import Organisation
from quorate_web.desk import jobs
from quorate_web.desk.__main__ import load_officer_profile, stop_servers
from quorate_web.desk.hosted.access import Access
from quorate_web.desk.hosted.app import make_hosted_desk
from quorate_web.desk.portal.app import close_portal, make_portal, make_site_portal
from quorate_web.desk.state import WRITABLE, DeskSite
from quorate_web.server.cluster import ClusterClient
from quorate_web.server.cluster_watch import reload_profile
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import ServerLimits, Settings, is_loopback
from quorate_web.site.server import make_server, open_listener

log = logging.getLogger(__name__)

LIMITS = ServerLimits(connections=1000, connections_per_address=100)
EXIT_INTERRUPTED = 130
_THIS_MACHINE = ("127.0.0.0/8", "::1")


@dataclass(frozen=True)
class _Listener:
    """A site's public address, and the settings of the listener behind its proxy."""

    url: str
    settings: Settings


@dataclass(frozen=True)
class _Options:
    """The checked command line."""

    desk: _Listener
    portal: _Listener | None
    """The members' public pages, which the same process serves on another listener."""
    sites: tuple[str, ...]
    """The voting site's origins, the main one first."""
    folder: Path
    as_json: bool

    @property
    def site(self) -> str:
        return self.sites[0] if self.sites else ""

    @property
    def portal_url(self) -> str:
        return self.portal.url if self.portal else ""

    @property
    def portal_origin(self) -> str:
        """The portal's origin, or "" unless it has one of its own."""
        return "" if self.portal_url == self.site + PORTAL_PATH else self.portal_url


def main(arguments: list[str] | None = None) -> int:
    """Serve the desk until SIGTERM or Ctrl-C; return the exit status."""
    reuse_freed_memory()
    args = _parser().parse_args(arguments)
    try:
        options = _check_options(args)
        prepare_process()
        with queue_output():
            _start_logging()
            uvloop.run(watched(_serve(options)))
    except LocalError as error:
        print(f"error: {error}", file=sys.stderr)  # noqa: T201 - it is for people
        return error.exit_code
    except KeyboardInterrupt:  # before the server handles signals itself
        return EXIT_INTERRUPTED
    return 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="quorate desk")
    parser.add_argument("--cluster", required=True, type=Path)
    parser.add_argument("--public-url", required=True)
    parser.add_argument("--listen", required=True)
    parser.add_argument("--folder", required=True, type=Path)
    parser.add_argument("--site", action="append", default=[])
    parser.add_argument("--portal-url", default="")
    parser.add_argument("--portal-listen", default="")
    parser.add_argument("--trusted-proxy", action="append", default=[])
    parser.add_argument("--json", action="store_true")
    return parser


def _check_options(args: argparse.Namespace) -> _Options:
    """Check the addresses on the command line. Raises UsageError."""
    origin = parse_public_url(args.public_url)
    sites = tuple(_parse_site(typed, origin) for typed in args.site if typed)
    site = sites[0] if sites else ""
    desk = _Listener(origin, _settings(args.cluster, args.listen, args.trusted_proxy))
    portal = None
    if args.portal_url:
        portal = _Listener(
            parse_portal_url(args.portal_url, desk=origin, site=site),
            _settings(args.cluster, args.portal_listen, args.trusted_proxy, "--portal-listen"),
        )
    return _Options(desk, portal, sites, args.folder, as_json=args.json)


def _parse_site(typed: str, desk: str) -> str:
    """Return the origin of a voting site that links can lead to. Raises UsageError."""
    site = parse_origin(typed, "--site")
    check_apart(desk, site)
    try:
        parse_root_url(site, allow_lan=True)
    except LocalError as error:
        raise UsageError(f"--site: {error}") from None
    return site


def _start_logging() -> None:
    logging.basicConfig(level=logging.WARNING, format="%(levelname)s %(message)s")
    for noisy in ("asyncio", "grpc", "uvicorn", "python_multipart"):  # they log malformed requests
        logging.getLogger(noisy).setLevel(logging.ERROR)


def _settings(cluster: Path, listen: str, proxies: list[str], option: str = "--listen") -> Settings:
    """Return a listener's settings. Raises UsageError, which names the `option`."""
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


async def _serve(options: _Options) -> None:
    settings = options.desk.settings
    async with ClusterClient(load_officer_profile(settings.cluster)) as client:
        desk = DeskSite(
            settings=settings,
            client=client,
            renderer=Renderer(settings),
            folder=options.folder,
            served_site=options.site,
            hosted=True,
            portal_url=options.portal_origin,
            connect=lambda: POOL.client(client.profile),
        )
        app = make_hosted_desk(desk, options.desk.url)
        access: Access = app.state.access
        portal = options.portal
        with (
            serving(options.folder, options.sites),
            open_listener(settings) as desk_socket,
            open_listener(portal.settings) if portal else nullcontext() as portal_socket,
        ):
            _prepare_folder(options.folder, settings.cluster)
            servers = {desk_socket: make_server(app, settings)}
            with jobs.running(desk, lambda: stop_servers(list(servers.values()))):
                await _save_addresses(access, options)
                await _print_addresses(access, options)
                async with _background_tasks(desk, access), _portal_app(desk) as portal_app:
                    if portal and portal_socket:
                        servers[portal_socket] = make_server(portal_app, portal.settings)
                    await _serve_all(servers)


@asynccontextmanager
async def _portal_app(desk: DeskSite) -> AsyncGenerator[Starlette]:
    """Yield the portal's application: for its own origin if it has one, or for the voting site."""
    if not desk.portal_url:
        yield make_site_portal(desk)
        return
    app = make_portal(desk, desk.portal_url)
    yield app
    await close_portal(app)


@asynccontextmanager
async def _background_tasks(desk: DeskSite, access: Access) -> AsyncGenerator[None]:
    """Reload the cluster's files and save the accounts, while the context lasts."""
    async with asyncio.TaskGroup() as group:
        reloading = group.create_task(
            reload_profile(desk.client, desk.settings.cluster, load_officer_profile)
        )
        saving = group.create_task(access.keep_saving())
        yield
        reloading.cancel()
        saving.cancel()


async def _serve_all(servers: Mapping[socket, uvicorn.Server]) -> None:
    """Serve on each listener. A signal reaches only one server, which then stops the others."""

    async def serve(listener: socket) -> None:
        await servers[listener].serve(sockets=[listener])
        stop_servers(servers.values())

    await asyncio.gather(*map(serve, servers))


def _prepare_folder(folder: Path, cluster: Path) -> None:
    """Make the folder, migrate its store, and share it if it is new.

    A damaged store or damaged settings do not stop the desk, since its pages report them.
    """
    with writing(folder):
        folder.mkdir(parents=True, exist_ok=True)
    sharing.migrate_for_desk(folder, cluster, is_hosted=True)
    try:
        sharing.share_if_new(folder, cluster)
    except LocalError as error:
        log.warning("%s", error)
    with suppress(LocalError):
        Organisation.load(folder).publish(folder)


async def _save_addresses(access: Access, options: _Options) -> None:
    """Save the public addresses with the accounts, where commands find them."""

    def set_addresses(accounts: Accounts) -> None:
        accounts.public_url = options.desk.url
        accounts.site_url = options.site
        accounts.further_site_urls = list(options.sites[1:])
        accounts.portal_url = options.portal_url

    access.store.note(set_addresses)
    await access.save()


async def _print_addresses(access: Access, options: _Options) -> None:
    desk = options.desk
    lines = [f"The desk at {desk.url} listens on {desk.settings.listen}."]
    document: dict[str, object] = {"url": desk.url, "listen": desk.settings.listen}
    if portal := options.portal:
        lines.append(f"The portal at {portal.url} listens on {portal.settings.listen}.")
        document["portal"] = {"url": portal.url, "listen": portal.settings.listen}
    if await _lacks_officers(access):
        lines.append("No officer has a passkey for it yet: `quorate desk invite` prints a link.")
    text = json.dumps(document) if options.as_json else "\n".join(lines)
    print(text, flush=True)  # noqa: T201


async def _lacks_officers(access: Access) -> bool:
    """Return whether nobody can sign in. False if the accounts are unreadable or may be stale."""
    try:
        is_current = sharing.status(access.folder).state in WRITABLE
        accounts = await access.accounts()
    except LocalError as error:
        if getattr(message_of(error), "code", "") not in {"store-damaged", "store-full"}:
            raise
        log.warning("%s", error)  # The desk serves again once that is fixed.
        return False
    return is_current and not accounts.officers_with_passkey(access.party.host)


if __name__ == "__main__":
    sys.exit(main())
