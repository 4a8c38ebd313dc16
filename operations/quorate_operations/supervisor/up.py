"""`quorate up`: running the nodes and web servers of a cluster's folder until a signal comes."""

import asyncio
from collections.abc import Callable, Collection, Sequence
from pathlib import Path

from quorate_client import NotDone, Profile
from quorate_operations.processes.process_table import Service, web_servers
from quorate_operations.processes.tasks import handle_signals, wait_first
from quorate_operations.supervisor.before_start import check_all_local, check_owner, exclusive_run
from quorate_operations.supervisor.events import Event, Stopping
from quorate_operations.supervisor.leader import watch_leader
from quorate_operations.supervisor.new_nodes import start_new_nodes
from quorate_operations.supervisor.run import Command, Supervisor
from quorate_operations.supervisor.services import supervise_web_servers
from quorate_operations.supervisor.start_requests import record_web, serve_start_requests


async def run_up(  # noqa: PLR0913  one argument per option
    directory: Path,
    report: Callable[[Event], None],
    *,
    restart: bool,
    replace: Collection[str] = (),
    without: Collection[str] = (),
    web: bool = False,
    services: Sequence[Service] = (),
    command: Command | None = None,
) -> None:
    """Run the cluster in `directory` until SIGINT, SIGTERM or SIGHUP, then stop its nodes.

    `restart` restarts processes that die. `replace` names the nodes whose disks were lost, and
    `without` those that stay down for now. `web` also runs one web server for each node, and
    `services` are run too. `command` overrides a node's command line, for tests.

    Raises LocalError if a node or the folder is misconfigured, or nodes belong on other machines.
    Raises NotDone if every node is down, or too many cannot start yet. No node is left running.
    """
    check_owner(directory)
    profile = Profile.load(directory)
    check_all_local(directory, profile)
    servers = list(services)
    if web:
        servers += web_servers(directory, len(profile.nodes))
    stop = asyncio.Event()
    signal_names: list[str] = []
    with exclusive_run(directory):
        supervisor = Supervisor(
            directory,
            profile,
            report,
            restart=restart,
            replace=replace,
            without=without,
            command=command,
        )

        def on_signal(name: str) -> None:
            if signal_names:
                supervisor.hurry()  # a second signal skips the grace period
            signal_names.append(name)
            stop.set()

        with handle_signals(on_signal):
            async with supervisor:
                record_web(directory, web=web)
                await wait_first(
                    stop.wait(),
                    watch_leader(profile, report, supervisor.running),
                    start_new_nodes(directory, supervisor, report),
                    serve_start_requests(directory, supervisor, report),
                    supervise_web_servers(servers, report, restart=restart),
                    _raise_when_all_down(supervisor),
                )
                report(Stopping(signal_names[0]))


async def _raise_when_all_down(supervisor: Supervisor) -> None:
    await supervisor.failed()
    raise NotDone(
        "every node is down; the logs say why, and `quorate chaos start` starts killed ones"
    )
