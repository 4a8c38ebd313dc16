"""`quorate start`: `quorate up` for an officer, with the voting site, the desk and backups.

Rule 1: one `start` runs for a cluster. A second one reports the first one's desk and returns.
Rule 2: processes that a killed `start` left behind are stopped, never adopted.
Rule 3: the desk's link holds its secret. It passes through a private file, and never through a
command line or a log.
Rule 4: certificates are renewed before anything connects, because they may have expired.
Rule 5: no off-site target stops a start by failing, and a new one that fails replaces no other.
Only a new one that keeps deleted backups is refused.
Rule 6: everything stops once the officer's folder is moved, deleted, replaced or mounted over.
"""

import asyncio
import tempfile
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from quorate_client import LocalError, NotDone, QuorateError, event_loop
from quorate_client.files.io import write_file
from quorate_client.profile import BACKUP_KEY, BACKUP_RECIPIENT
from quorate_common.address import is_local_url, parse_address
from quorate_office.accounts.portal import RUNNING_FILE
from quorate_office.folder.pins import pinning, pins_of
from quorate_office.network.lan import LAN_URL_FILE, lan_url
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.backups.off_site import KeepsVersionsError, check_target
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.scheduler import BackupMade, CopyFailed, CopyMade, Scheduler
from quorate_operations.backups.target import Target
from quorate_operations.cluster_folder import DESK_LINK, LAN_SETTINGS
from quorate_operations.lan import LanOptions, LanSite, has_address, plan_site
from quorate_operations.moved import check_not_moved
from quorate_operations.pki.due import renew_due
from quorate_operations.processes.own_thread import run_in_own_thread
from quorate_operations.processes.process_table import Desk, Service, WebServer
from quorate_operations.processes.tasks import wait_first
from quorate_operations.supervisor import run_up, stop_leftovers
from quorate_operations.supervisor.before_start import LockHeld, check_owner, file_lock
from quorate_operations.supervisor.events import (
    BackupCopied,
    BackupFailed,
    Event,
    Notice,
    Opened,
    Ready,
    Unfit,
)
from quorate_operations.workspace import Workspace

POLL_S = 0.2
WATCH_S = 2.0
"""How often the date and the hall's address are checked."""
FIRST_START_TIMEOUT_S = 120.0
"""How long a second `start` waits for the first one's desk."""
BROWSER_PAGE = "open-desk.html"
"""The private page in the officer's folder through which a browser gets the desk's link."""


Report = Callable[[Event | Opened], None]


def start(  # noqa: PLR0913 - one for each option
    workspace: Workspace,
    report: Report,
    *,
    port: int | None = None,
    public_url: str | None = None,
    lan: LanOptions | None = None,
    off_site: str | None = None,
    portal: bool | None = None,
) -> None:
    """Make or reopen a workspace, and run it until SIGINT, SIGTERM or SIGHUP.

    For `port` and `public_url` see `Workspace.ensure_cluster` and `Workspace.set_public_url`.
    With `lan`, this run also serves the site on the local network. `off_site` replaces the
    remembered target of backups, and "" removes it. `portal` switches the portal on or off, and is
    remembered too.
    Raises LocalError and NotDone, as `run_up` does.
    """
    check_not_moved(workspace.folder)
    workspace.make_folder()
    check_owner(workspace.cluster)
    link_file = workspace.cluster / DESK_LINK
    deadline = time.monotonic() + FIRST_START_TIMEOUT_S
    with ExitStack() as stack:
        stack.enter_context(pinning(workspace.folder))
        while not _take_lock(stack, workspace):
            if link := _read_link(link_file):
                _check_same_options(workspace, port, public_url, lan, off_site)
                if portal not in {None, workspace.has_portal()}:
                    raise LocalError("Quorate is already running; stop it to switch the portal")
                report(_opened_event(workspace, link, already_running=True))
                return
            if time.monotonic() > deadline:
                raise NotDone(f"another `quorate start` runs in {workspace.folder} and has no desk")
            time.sleep(POLL_S)

        _remove_run_files(workspace)
        stack.callback(_remove_run_files, workspace)
        former_address, former_url = workspace.last_lan_site()
        site = None if lan is None else plan_site(lan, former_address)
        workspace.ensure_cluster(port)
        stop_leftovers(workspace.cluster)
        if notice := _renew(workspace.cluster):
            report(notice)
        workspace.check_ports()
        if public_url is not None:
            workspace.set_public_url(public_url)
        if portal is not None:
            workspace.set_portal(is_on=portal)

        servers = workspace.web_servers()
        if site is not None:
            servers.append(workspace.add_lan_server(site))
        notes = list(_lan_notes(workspace, site, former_url))
        if off_site is not None:
            notes += change_off_site(workspace, off_site)
        portal_socket = _prepare_portal(stack, workspace) if workspace.has_portal() else None
        servers = [replace(server, portal_socket=portal_socket) for server in servers]
        desk = Desk(workspace.cluster, workspace.folder, workspace.site_url(), portal_socket)
        event_loop.run(_run(workspace, report, servers, desk, tuple(notes)))


def _prepare_portal(stack: ExitStack, workspace: Workspace) -> Path:
    """Let invitations link to the portal, and return the path of its socket until `stack` ends."""
    write_file(workspace.folder / RUNNING_FILE, b"")
    # The officer's folder will not do: a socket's path has at most 107 bytes.
    private_folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="quorate-"))
    return Path(private_folder, "portal")


def _check_same_options(
    workspace: Workspace,
    port: int | None,
    public_url: str | None,
    lan: LanOptions | None,
    off_site: str | None,
) -> None:
    """Raise LocalError if a second `start` asks for something that the running one does not do."""
    workspace.ensure_cluster(port)  # the cluster exists, so this only checks the port
    if public_url not in {None, workspace.site_url()} or not _serves_hall(workspace, lan):
        raise LocalError("Quorate is already running; stop it to change its address")
    if off_site is not None and off_site != workspace.off_site():
        raise LocalError("Quorate is already running; stop it to change --off-site")


def change_off_site(workspace: Workspace, value: str) -> list[str]:
    """Check and remember a new target (rule 5), and return notes. Raises LocalError."""
    former = _off_site_name(workspace)
    if former and value == workspace.off_site():
        return []
    notes = list[str]()
    if value:
        target = Target.parse(value)
        key = workspace.cluster / BACKUP_KEY
        try:
            check_target(target, workspace.backups)
        except KeepsVersionsError:
            raise
        except LocalError as error:
            if former:
                return [f"The new off-site target does not work, so the former stays: {error}"]
            notes.append(
                f"The off-site target does not work yet: {error}. Quorate keeps trying. If you "
                "mistyped it, press Ctrl-C and give --off-site again."
            )
        notes.append(
            f"Copy {key} to a safe place away from this computer now, such as a password manager. "
            "Without it, the off-site backups are useless."
        )
    workspace.set_off_site(value)
    if former not in {"", _off_site_name(workspace)}:
        notes.append(f"The backups at {former} stay. Delete them: erasures no longer reach them.")
    return notes


def _off_site(workspace: Workspace) -> Target | None:
    """Return the remembered target. Raises LocalError."""
    value = workspace.off_site()
    return Target.parse(value) if value else None


def _off_site_name(workspace: Workspace) -> str:
    """Return the remembered target without its credentials, or "" if there is no valid one."""
    try:
        target = _off_site(workspace)
    except LocalError:
        return ""
    return "" if target is None else str(target)


def _serves_hall(workspace: Workspace, lan: LanOptions | None) -> bool:
    """Return whether the running `start` does all that a second one asks for a hall."""
    if lan is None:
        return True
    address, _ = workspace.last_lan_site()
    url = lan_url(workspace.folder)
    if not url or lan.address not in {None, address}:
        return False
    if lan.tls is None:
        return True
    wanted = plan_site(replace(lan, address=address))
    return url == wanted.url(workspace.port)


def _lan_notes(workspace: Workspace, site: LanSite | None, former_url: str) -> Iterator[str]:
    """Yield notes for the officer on the hall's `site`, and how it differs from last time's."""
    if site is None:
        if former_url:
            yield f"Phones cannot open {former_url} this time. For that, start with --lan."
        return
    if former_url not in {"", site.url(workspace.port)}:
        yield (
            f"The address has changed: last time it was {former_url}. Links in earlier letters "
            "and e-mails no longer work, but their codes do. Show members the new QR code."
        )
    usual = workspace.site_url()
    if not is_local_url(usual):
        yield f"{usual} is served too, but until you stop, new links lead to the local network."
    if site.host != site.address:
        yield f"Phones must find {site.host} at {site.address}: set that in the router or in DNS."
    if site.others:
        yield (
            f"This computer is also at {', '.join(map(str, site.others))}. If the phones are on "
            "that network, start with --lan-address ADDRESS."
        )


def _take_lock(stack: ExitStack, workspace: Workspace) -> bool:
    """Take the lock of rule 1 until `stack` ends, and return whether it was free."""
    try:
        stack.enter_context(file_lock(workspace.folder / f".{workspace.cluster.name}.start.lock"))
    except LockHeld:
        return False
    return True


def _remove_run_files(workspace: Workspace) -> None:
    """Remove the files that describe a running `start`, such as the desk's link."""
    files = [workspace.folder / name for name in (BROWSER_PAGE, LAN_URL_FILE, RUNNING_FILE)]
    for file in (workspace.cluster / DESK_LINK, *files):
        with suppress(OSError):
            file.unlink()


def _read_link(file: Path) -> str:
    try:
        return file.read_text()
    except OSError:
        return ""


def _opened_event(workspace: Workspace, link: str, *, already_running: bool) -> Opened:
    hall_url = lan_url(workspace.folder)
    site = hall_url or workspace.site_url()
    return Opened(
        link=link,
        site=site,
        local_only=is_local_url(site),
        folder=str(workspace.folder),
        already_running=already_running,
        lan=bool(hall_url),
        off_site=_off_site_name(workspace),
    )


async def _run(
    workspace: Workspace,
    report: Report,
    servers: Sequence[WebServer],
    desk: Desk,
    notes: tuple[str, ...],
) -> None:
    """Run the nodes, the site, the desk and the background tasks, until one of them ends."""
    services: list[Service] = [*servers, desk]
    watcher = _Watcher(report, {service.name for service in services})
    hall_servers = [server for server in servers if server.settings == LAN_SETTINGS]
    await wait_first(
        run_up(workspace.cluster, watcher, restart=True, services=services),
        watcher.report_desk(workspace, servers, notes),
        watcher.make_backups(workspace),
        keep_renewing(workspace.cluster, report),
        _watch_folder(workspace.folder),
        *(_watch_address(server, report) for server in hall_servers),
    )


def _renew(cluster: Path) -> Notice | None:
    """Renew the certificates that are due. A failure stops nothing: they may have weeks left."""
    try:
        renewal = renew_due(cluster, datetime.now(UTC))
    except LocalError as error:
        return Notice(f"Certificates could not be renewed: {error}")
    return Notice(f"Certificates: {'; '.join(renewal.summary())}") if renewal else None


async def keep_renewing(cluster: Path, report: Report) -> None:
    """Renew on each new day, until cancelled. Timers stand still while a laptop sleeps."""
    while True:
        day = datetime.now(UTC).date()
        while datetime.now(UTC).date() == day:  # noqa: ASYNC110 - no event follows the wall clock
            await asyncio.sleep(WATCH_S)
        if notice := await asyncio.to_thread(_renew, cluster):
            report(notice)


async def _watch_folder(folder: Path) -> None:
    """Raise LocalError once the folder is displaced (rule 6)."""
    while True:
        await asyncio.sleep(POLL_S)
        try:
            pins_of(folder).check()
        except LocalError:
            raise LocalError(
                f"{folder} was moved, deleted or replaced, so Quorate has stopped. Put it back and "
                "start again, or name its new place: quorate start FOLDER. If it is lost, see "
                "`quorate help docs/operations/emergencies/this-computer.md`"
            ) from None


async def _watch_address(server: WebServer, report: Report) -> None:
    """Report when this machine loses the hall's address, and gets it back, until cancelled."""
    address, _ = parse_address(server.listen)
    is_reachable = True
    lost = (
        f"This computer has lost the address {address}, so phones cannot vote. Join the network "
        "again. If that does not bring the address back, press Ctrl-C and start again."
    )
    while True:
        await asyncio.sleep(WATCH_S)
        if has_address(address) != is_reachable:
            is_reachable = not is_reachable
            report(Notice(f"Phones can reach {address} again." if is_reachable else lost))


class _Watcher:
    """Passes the supervisor's events on, and adds `Opened`."""

    def __init__(self, report: Report, services: Collection[str]) -> None:
        self._report = report
        self._services = services
        self._ready = asyncio.Event()
        self._unfit: Unfit | None = None

    def __call__(self, event: Event) -> None:
        if isinstance(event, Ready):
            self._ready.set()
        if isinstance(event, Unfit) and event.name in self._services:
            self._unfit = event
        self._report(event)

    async def make_backups(self, workspace: Workspace) -> None:
        """Back up the cluster and the officer's files, from when it is ready until cancelled."""
        is_copying = False  # only the first copy, and the first after a failure, is reported

        def report(event: BackupMade | CopyMade | QuorateError) -> None:
            nonlocal is_copying
            if isinstance(event, CopyFailed):
                is_copying = False
                self._report(Notice(f"No backup was copied off-site: {event}"))
            elif isinstance(event, QuorateError):
                self._report(BackupFailed(str(event)))
            elif isinstance(event, CopyMade) and not is_copying:
                is_copying = True
                self._report(BackupCopied(str(event.target)))

        await self._ready.wait()
        cluster = workspace.cluster
        schedule = Schedule(desk_folder=workspace.folder)
        scheduler = Scheduler(cluster, workspace.backups, cluster / BACKUP_RECIPIENT, schedule)
        try:
            ensure_backup_key(cluster)  # an older version made none
        except LocalError as error:
            report(error)
        try:
            scheduler = replace(scheduler, off_site=_off_site(workspace))
        except LocalError as error:
            report(CopyFailed(f"{error}; start with --off-site again"))
        loop = asyncio.get_running_loop()

        def report_in_loop(event: BackupMade | CopyMade | QuorateError) -> None:
            with suppress(RuntimeError):  # the loop was closed while the disk hung
                loop.call_soon_threadsafe(report, event)

        # This loop restarts the nodes, so it must not wait for the disk of the backups.
        await run_in_own_thread(scheduler.run(report_in_loop), "backups")

    async def report_desk(
        self, workspace: Workspace, servers: Sequence[WebServer], notes: tuple[str, ...]
    ) -> None:
        """Report each new link, until cancelled. Raises LocalError if there never will be one."""
        reported_link = ""
        opened = _opened_event(workspace, "", already_running=False)
        while True:
            await asyncio.sleep(POLL_S)
            if self._unfit is not None and not reported_link:
                raise LocalError(self._unfit.why)
            link = _read_link(workspace.cluster / DESK_LINK)
            if not self._ready.is_set() or link in {"", reported_link}:
                continue
            listening = [await _is_listening(server.listen) for server in servers]
            if all(listening):
                self._report(replace(opened, link=link, notes=notes))
                reported_link = link


async def _is_listening(address: str) -> bool:
    try:
        _, writer = await asyncio.open_connection(*parse_address(address))
    except OSError:
        return False
    writer.close()
    return True
