"""The folder that moves: what must be finished first, its last backup, and what stays behind."""

import asyncio
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import TypeVar

from quorate_client import Client, ElectionState, MeetingState, NotDone, Profile, event_loop
from quorate_client.profile import BACKUP_RECIPIENT
from quorate_office.elections import practice
from quorate_office.meetings.rehearsal import end_practice
from quorate_office.sealed.election_key import FOLDER as KEYS
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.votes.draft_files import unannounced_files
from quorate_office.votes.lookup import announced_names
from quorate_operations.backups.keys import ensure_backup_key
from quorate_operations.backups.schedule import Schedule
from quorate_operations.backups.scheduler import Scheduler
from quorate_operations.pki.due import renew_due
from quorate_operations.processes.process_table import running_nodes
from quorate_operations.processes.tasks import wait_first
from quorate_operations.supervisor import run_up, shut_down
from quorate_operations.supervisor.events import Event, Ready
from quorate_operations.workspace import Workspace

_MAX_NAMED = 10

T = TypeVar("T")


def check_finished(workspace: Workspace) -> None:
    """Raise NotDone while an election or a meeting is under way.

    Its invitations lead to the old address, and secret ballots depend on the old nodes' keys.
    """
    cluster = workspace.cluster
    has_majority = len(running_nodes(cluster)) > len(Profile.load(cluster).nodes) // 2
    if has_majority:
        _check_finished(workspace)
    else:
        _with_only_nodes(workspace, lambda: _check_finished(workspace))


def _check_finished(workspace: Workspace) -> None:
    with Client(Profile.load(workspace.cluster)) as client:
        unfinished = list(_describe_unfinished(client, workspace.folder))
    if not unfinished:
        return
    named = unfinished[:_MAX_NAMED]
    if len(unfinished) > _MAX_NAMED:
        named.append(f"{len(unfinished) - _MAX_NAMED} more")
    raise NotDone(
        f"cannot move while something is unfinished: {'; '.join(named)}."
        " Do that at your desk, which `quorate start` opens; nothing was changed"
    )


def _describe_unfinished(client: Client, folder: Path) -> Iterator[str]:
    """Yield each unfinished meeting, election and preparation, with what to do about it."""
    meetings = {
        meeting.name: meeting
        for meeting in client.list_meetings()
        if meeting.state != MeetingState.ENDED and not practice.is_practice(meeting.groups)
    }
    for name, meeting in meetings.items():
        advice = "end it" if meeting.state == MeetingState.OPEN else "hold it, or delete it"
        yield f"the meeting {name!r} ({advice})"

    elections = list(client.list_elections())
    for election in elections:
        is_over = (
            election.HasField("finish_time")
            or election.HasField("delete_time")
            or election.state == ElectionState.ANNULLED
        )
        if is_over or election.meeting in meetings or practice.is_practice(election.groups):
            continue
        advice = "publish and confirm" if election.sealed else "publish"
        yield f"the election {election.name!r} (let it end and {advice} its result, or annul it)"

    for file, written in unannounced_files(folder, announced_names(elections)).items():
        name = written.name
        setup = SetupFolder(folder / file)
        if setup.definition() and not practice.is_practice(setup.election()[0].definition.groups):
            yield f"the secret ballot {name!r} (hold it, or give up its preparation)"


def last_backup(workspace: Workspace, report: Callable[[str], None]) -> Path:
    """Stop the site and the desk, end a practice, and make a backup. Raises QuorateError."""
    cluster = workspace.cluster
    schedule = Schedule(desk_folder=workspace.folder)

    def back_up() -> Path:
        _check_finished(workspace)
        if practice.is_running(workspace.folder):
            report("Ending the practice")
            with Client(Profile.load(cluster)) as client:
                end_practice(client, workspace.folder)
        ensure_backup_key(cluster)
        scheduler = Scheduler(cluster, workspace.backups, cluster / BACKUP_RECIPIENT, schedule)
        return asyncio.run(scheduler.once()).backup.path

    return _with_only_nodes(workspace, back_up)


def _with_only_nodes(workspace: Workspace, work: Callable[[], T]) -> T:
    """Stop whatever runs, and run the nodes until `work` is done in another thread."""
    shut_down(workspace.cluster)
    renew_due(workspace.cluster, datetime.now(UTC))
    ready = asyncio.Event()
    results = list[T]()

    def watch(event: Event) -> None:
        if isinstance(event, Ready):
            ready.set()

    async def when_ready() -> None:
        await ready.wait()
        results.append(await asyncio.to_thread(work))

    event_loop.run(wait_first(run_up(workspace.cluster, watch, restart=False), when_ready()))
    if not results:  # `run_up` has caught a signal
        raise KeyboardInterrupt
    return results[0]


def opening_keys(workspace: Workspace) -> list[Path]:
    """Return the keys of secret ballots, which no backup has."""
    return sorted((workspace.folder / KEYS).glob("*.secret"))
