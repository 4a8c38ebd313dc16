"""The desk's process: `quorate desk` starts it."""

import argparse
import asyncio
import gc
import json
import logging
import os
import socket
import sys
from collections.abc import AsyncGenerator, Generator, Iterable
from contextlib import asynccontextmanager, contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path

import uvicorn

from quorate_client import LocalError, Profile
from quorate_client.files.io import write_file
from quorate_client.pool import POOL
from quorate_common.browser import open_privately
from quorate_common.memory import reuse_freed_memory
from quorate_common.output_queue import queue_output
from quorate_common.watchdog import watchdog
from quorate_office import sharing
from quorate_office.organisation.operator_site import forget_operator_site
from quorate_web.desk import jobs
from quorate_web.desk.app import make_desk
from quorate_web.desk.auth import DeskSecret
from quorate_web.desk.portal.local import listen_at, serving_portal
from quorate_web.desk.state import DeskSite, local_zone
from quorate_web.server.cluster import TIMEOUT_S, ClusterClient
from quorate_web.server.cluster_watch import reload_profile
from quorate_web.server.rendering import Renderer
from quorate_web.server.settings import Settings

LOOPBACK = "127.0.0.1"


def main(arguments: list[str] | None = None) -> int:
    """Serve the desk until Ctrl-C; return the exit status."""
    reuse_freed_memory()
    args = _parser().parse_args(arguments)
    with queue_output():
        try:
            _run(args)
        except LocalError as error:
            print(f"error: {error}", file=sys.stderr)  # noqa: T201 - it is for people
            return error.exit_code
    return 0


def _run(args: argparse.Namespace) -> None:
    logging.basicConfig(level=logging.WARNING, format="%(levelname)s %(message)s")
    profile = load_officer_profile(args.cluster)
    listener = _listen(args.port)
    portal = listen_at(args.portal_socket) if args.portal_socket else None
    sharing.migrate_for_desk(args.folder, args.cluster, is_hosted=False)
    key = DeskSecret()
    port = listener.getsockname()[1]
    link = f"http://{LOOPBACK}:{port}/#{key.secret}"
    if args.link_file is None:
        _print_link(link, as_json=args.json)
    else:  # the output goes to a log, which holds no secret
        write_file(args.link_file, link.encode())
    settings = Settings(cluster=args.cluster, organisation="Quorate", time_zone=local_zone())
    client = ClusterClient(profile, timeout_s=TIMEOUT_S)
    desk = DeskSite(
        settings=settings,
        client=client,
        renderer=Renderer(settings),
        folder=args.folder,
        served_site=args.site,
        connect=lambda: POOL.client(client.profile),
    )
    config = uvicorn.Config(
        make_desk(desk, key, lambda _: _background_tasks(desk, portal)),
        ws="none",
        lifespan="on",
        log_config=None,
        access_log=False,
        proxy_headers=False,
    )
    server = uvicorn.Server(config)
    with (
        _browser(link, wanted=not args.no_browser),
        jobs.running(desk, partial(stop_servers, [server])),
        suppress(KeyboardInterrupt),
    ):
        if desk.served_site:
            with suppress(LocalError):  # the pages report a store that cannot be changed
                forget_operator_site(desk.folder)
        server.run(sockets=[listener])


def stop_servers(servers: Iterable[uvicorn.Server]) -> None:
    """Ask servers to close their listeners, and to end. Any thread may call it."""
    for server in servers:
        server.should_exit = True


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="quorate desk")
    parser.add_argument("--cluster", required=True, type=Path)
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--no-browser", action="store_true")
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--site", default="", help="the voting site that runs beside the desk")
    parser.add_argument("--folder", type=Path, default=Path.cwd(), help="for the officer's files")
    parser.add_argument("--portal-socket", type=Path, help="serve the portal on this Unix socket")
    parser.add_argument("--link-file", type=Path, help="write the link there instead of showing it")
    return parser


@asynccontextmanager
async def _background_tasks(desk: DeskSite, portal: socket.socket | None) -> AsyncGenerator[None]:
    """Serve any portal, watch the loop, and reload the desk's profile after a renewal."""
    reloading = asyncio.create_task(
        reload_profile(desk.client, desk.settings.cluster, load_officer_profile)
    )
    try:
        with watchdog("the event loop", asyncio.get_running_loop().call_soon_threadsafe):
            async with serving_portal(desk, portal) if portal else nullcontext():
                yield
    finally:
        reloading.cancel()


def load_officer_profile(folder: Path) -> Profile:
    """Read a cluster's files, which must have a registrar's certificate. Raises LocalError."""
    profile = Profile.load(folder)
    if not profile.lab and "registrar" not in profile.officers:
        raise LocalError(
            f"{folder}: has no registrar's certificate; "
            "see `quorate help docs/guides/first-election.md`"
        )
    return profile


def _listen(port: int) -> socket.socket:
    try:
        return socket.create_server((LOOPBACK, port))
    except (OSError, OverflowError) as error:
        raise LocalError(f"port {port}: {error}; choose another one") from error


def _print_link(link: str, *, as_json: bool) -> None:
    if as_json:
        print(json.dumps({"link": link}), flush=True)  # noqa: T201
        return
    print(f"Your desk is open, for you alone: {link}")  # noqa: T201
    print("Ctrl-C closes it.", flush=True)  # noqa: T201


@contextmanager
def _browser(link: str, *, wanted: bool) -> Generator[None]:
    """Open the link in a browser, through a private file that lasts as long as the desk."""
    file = Path.cwd() / f"open-desk-{os.getpid()}.html"
    try:
        if wanted:
            open_privately(link, file)
        yield
    finally:
        file.unlink(missing_ok=True)


if __name__ == "__main__":
    gc.freeze()  # so that no collection during an import or a mailing searches the modules
    sys.exit(main())
