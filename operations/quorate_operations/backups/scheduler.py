"""When backups are made and copied off-site, and what the nodes are told of that.

Rule 1: a backup is made at the start, after each interval, when the forgetting counter has risen,
and when a node has a receipt key that the last backup lacks.
Rule 2: no failure ends the schedule. The cluster's folder is reread for each backup, so renewed
certificates and a new profile need no restart.
Rule 3: making, copying and reporting are separate tasks, so a slow target delays nothing else.
Rule 4: of several schedulers, the one with the greatest name whose copying works does it. The nodes
tell them which that is. Those with the desk's files have the greater names.
Rule 5: a folder that was in use is never made again. Backups fail until it is back, or another
folder of backups is in its place. It is not pinned, so its disk can be unmounted and changed.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from itertools import count
from typing import NoReturn

from quorate_client import AsyncClient, ElectionState, LocalError, Profile, QuorateError
from quorate_office.checks.backup_status import BackupStatus
from quorate_office.checks.disk_space import space_of
from quorate_operations.backups.copier import INTERIM, ClusterView, Copier, CopyMade, Sources
from quorate_operations.backups.maker import BackupMade, BackupMaker, Connection
from quorate_operations.backups.off_site import note_problem
from quorate_operations.backups.schedule import has_schedule_files, scheduler_id
from quorate_operations.backups.target import Target
from quorate_proto.v1.cluster_pb2 import NodeStatus, OffSiteCopy, ReportSchedulerRequest

__all__ = ["BackupMade", "CopyFailed", "CopyMade", "Scheduler"]

POLL_S = 5.0
"""The time between two polls of the cluster. A close is followed by a backup within two polls."""
RETRY_S = 15.0
"""The longest pause before a task that has failed starts again."""
REPORT_POLLS = 6
"""The polls between two reports to the nodes."""
PROBE_POLLS = 8
"""The polls between two listings of the off-site target."""
RETRY_POLLS = 4
"""The polls until a failed copy is tried again."""
VOTING_POLLS = 2
"""The polls between two listings of the elections."""
MAX_PROBLEM_BYTES = 600
ONCE = "0"
"""The id and name of a scheduler that makes one backup. Every other name is greater."""


class CopyFailed(QuorateError):  # noqa: N818 - named as the client's errors are
    """The off-site target was not brought up to date. The local backups are not affected."""


Report = Callable[[BackupMade | CopyMade | QuorateError], None]


@dataclass(frozen=True, slots=True)
class Scheduler(BackupMaker):
    """Makes backups on a schedule, and copies them to the target `off_site`."""

    timeout_s: float = 30.0
    poll_s: float = POLL_S
    off_site: Target | None = None

    async def run(self, report: Report) -> None:
        """Make and copy backups until cancelled. A failure that repeats is reported once."""
        with suppress(LocalError):  # the first backup reports it
            self.prepare()
        run = _Run(self, scheduler_id(self.folder), report)
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._repeat(run.back_up, run.backup_failed))
            tasks.create_task(self._repeat(run.keep_reporting))
            if run.copier is not None:
                tasks.create_task(self._repeat(partial(run.keep_copying, run.copier)))
            else:
                note_problem(self.folder, "")

    async def once(self, report: Report = lambda _: None) -> BackupMade:
        """Make one backup, and raise QuorateError if that fails. `report` learns of its copy."""
        profile = Profile.load(self.cluster)
        async with AsyncClient(profile, timeout_s=self.timeout_s) as client:
            status = await client.cluster_status()
            cluster = Connection(client, profile, status)
            self.prepare()
            made = await self.back_up(cluster)
            run = _Run(self, ONCE, report)
            if run.copier is not None:
                await run.copy(run.copier, cluster)
                await client.report_scheduler(run.status_report())
            return made

    async def _repeat(
        self,
        work: Callable[[Connection], Awaitable[None]],
        on_failure: Callable[[QuorateError], None] = lambda _: None,
    ) -> NoReturn:
        """Run `work` again and again, each time with a new client (rule 2)."""
        while True:
            try:
                profile = Profile.load(self.cluster)
                async with AsyncClient(profile, timeout_s=self.timeout_s) as client:
                    status = await client.cluster_status()
                    await work(Connection(client, profile, status))
            except Exception as error:  # noqa: BLE001 - rule 2
                on_failure(_as_quorate_error(error))
                await asyncio.sleep(min(RETRY_S, self.schedule.every.total_seconds()))


class _Run:
    """The tasks of a running scheduler, and what they share."""

    def __init__(self, scheduler: Scheduler, own_id: str, report: Report) -> None:
        self._scheduler = scheduler
        self._id = own_id
        self._report = report
        schedule = scheduler.schedule
        target = scheduler.off_site
        self._name = _copier_name(own_id, has_desk=schedule.desk_folder is not None)
        self.copier = Copier(target, scheduler.folder, schedule, own_id) if target else None
        self._has_used_folder = has_schedule_files(scheduler.folder)
        self._problem = ""  # why the last local backup failed
        self._copy = OffSiteCopy()  # the state of copying, as the nodes are told it
        self._has_tried = asyncio.Event()  # the first backup has succeeded or failed
        self._has_changed = asyncio.Event()  # the nodes have yet to be told something
        self._is_voting = False
        self._is_restore_settled = False
        self._voting_seen: datetime | None = None

    async def back_up(self, cluster: Connection) -> None:
        """Make a backup, and return when the next is due (rule 1)."""
        if self._has_used_folder:
            self._check_folder()
        else:
            self._scheduler.prepare()
        made = await self._scheduler.back_up(cluster)
        self._has_used_folder = True
        self._set_problem("")
        self._report(made)
        every_s = self._scheduler.schedule.every.total_seconds()
        since = datetime.now(UTC)
        poll_s = self._scheduler.poll_s
        offered = _offered_keys(cluster.status.nodes)
        while True:
            # By the wall clock, which goes on while a laptop sleeps, and may be set back.
            age_s = (datetime.now(UTC) - since).total_seconds()
            if not 0 <= age_s < every_s:
                return
            await asyncio.sleep(min(poll_s, every_s - age_s))
            self._check_folder()
            status = await cluster.client.cluster_status()
            if any(node.forgotten > made.backup.forgotten for node in status.nodes):
                await asyncio.sleep(poll_s)  # an erasure also changes the desk's files
                return
            has_new_key = bool(_offered_keys(status.nodes) - offered)
            if has_new_key:
                return

    def _check_folder(self) -> None:
        """Raise LocalError if the folder is gone (rule 5)."""
        folder = self._scheduler.folder
        if not has_schedule_files(folder):
            raise LocalError(
                f"{folder} was moved, emptied or unmounted, so no backup is made. Put it back or "
                "mount its disk. For a new folder there, restart the program that makes backups"
            )

    def backup_failed(self, error: QuorateError) -> None:
        """Record a failed backup, and report it unless the last one failed in the same way."""
        problem = _shortened(error)
        if problem != self._problem:
            self._report(error)
        self._set_problem(problem)

    def _set_problem(self, problem: str) -> None:
        if problem != self._problem or not self._has_tried.is_set():
            self._has_changed.set()
        self._problem = problem
        self._has_tried.set()

    def status_report(self) -> ReportSchedulerRequest:
        """Return this scheduler's report to the nodes."""
        return ReportSchedulerRequest(
            scheduler=self._id,
            problem=self._problem,
            disk=space_of(self._scheduler.folder),
            off_site=None if self.copier is None else self._copy,
        )

    async def keep_reporting(self, cluster: Connection) -> NoReturn:
        """Report to the nodes after each change, and every REPORT_POLLS without one."""
        await self._has_tried.wait()
        while True:
            self._has_changed.clear()
            await cluster.client.report_scheduler(self.status_report())
            with suppress(TimeoutError):
                async with asyncio.timeout(REPORT_POLLS * self._scheduler.poll_s):
                    await self._has_changed.wait()
            await cluster.client.cluster_status()  # fails if the client must be recreated

    async def keep_copying(self, copier: Copier, cluster: Connection) -> None:
        """Run a round of copying whenever one is due, unless another scheduler copies."""
        await self._has_tried.wait()
        clock = asyncio.get_running_loop().time
        poll_s = self._scheduler.poll_s
        next_round = clock()
        has_failed = False
        for poll in count():
            cluster = replace(cluster, status=await cluster.client.cluster_status())
            if poll % VOTING_POLLS == 0:
                await self._look_for_voting(cluster.client)
                if not self._is_restore_settled:
                    self._is_restore_settled = await cluster.is_restore_settled()
            if self._is_outranked(cluster):
                self._set_copy(OffSiteCopy())
                next_round = clock()
            elif clock() >= next_round or (not has_failed and copier.is_due(self._view(cluster))):
                started = clock()
                has_failed = not await self.copy(copier, cluster)
                polls_to_wait = RETRY_POLLS if has_failed else PROBE_POLLS
                next_round = started + poll_s * polls_to_wait
            elif not has_failed:
                self._set_copy(self._working_copy(copier))
            await asyncio.sleep(poll_s)

    def _is_outranked(self, cluster: Connection) -> bool:
        """Return whether a scheduler with a greater name does the copying (rule 4)."""
        off_site = BackupStatus.of(cluster.status.nodes).off_site
        return off_site is not None and off_site.copier > self._name

    async def copy(self, copier: Copier, cluster: Connection) -> bool:
        """Run a round of copying, and return whether it worked."""
        scheduler = self._scheduler
        pack_desk = partial(scheduler.pack_desk, cluster.profile)
        sources = Sources(
            interim=partial(scheduler.make_interim, cluster),
            desk=pack_desk if scheduler.schedule.desk_cluster else None,
        )
        try:
            made = await copier.run_round(self._view(cluster), sources)
        except Exception as error:  # noqa: BLE001 - rule 2
            failure = CopyFailed(str(_as_quorate_error(error)))
            if _shortened(failure) != self._copy.problem:
                self._report(failure)
            self._set_copy(OffSiteCopy(problem=_shortened(failure)))
            return False
        self._set_copy(self._working_copy(copier))
        if made is not None:
            self._report(made)
        return True

    async def _look_for_voting(self, client: AsyncClient) -> None:
        """Find out whether an election is open, and update `_voting_seen`."""
        with suppress(QuorateError, TimeoutError):  # without a majority, nobody votes
            async with asyncio.timeout(POLL_S):
                elections = client.list_elections(page_size=1000)
                states = {election.state async for election in elections}
            was_voting = self._is_voting
            self._is_voting = ElectionState.OPEN in states
            if was_voting or self._is_voting:
                self._voting_seen = datetime.now(UTC)

    def _view(self, cluster: Connection) -> ClusterView:
        return ClusterView(
            own_ids=cluster.own_ids,
            restored_from=cluster.restored_from,
            forgotten=max(node.forgotten for node in cluster.status.nodes),
            voting_seen=self._voting_seen,
            is_backup_failing=bool(self._problem),
            is_restore_settled=self._is_restore_settled,
        )

    def _working_copy(self, copier: Copier) -> OffSiteCopy:
        """Return the state to report while copying works."""
        copy = OffSiteCopy(copier=self._name)
        every = self._scheduler.schedule.every
        copy.interval.FromTimedelta(min(every, INTERIM) if self._is_voting else every)
        if copier.newest is not None:
            copy.time.FromDatetime(copier.newest.made)
        return copy

    def _set_copy(self, copy: OffSiteCopy) -> None:
        if copy != self._copy:
            self._copy = copy
            self._has_changed.set()
            note_problem(self._scheduler.folder, copy.problem)


def _copier_name(scheduler: str, *, has_desk: bool) -> str:
    """Return the name that ranks the scheduler with this id among the others (rule 4)."""
    if scheduler == ONCE:
        return ONCE
    rank = 2 if has_desk else 1
    return f"{rank}-{scheduler}"


def _as_quorate_error(error: Exception) -> QuorateError:
    return error if isinstance(error, QuorateError) else QuorateError(repr(error))


def _shortened(error: QuorateError) -> str:
    """Return an error's text, cut to MAX_PROBLEM_BYTES without splitting a character."""
    return str(error).encode(errors="replace")[:MAX_PROBLEM_BYTES].decode(errors="ignore")


def _offered_keys(nodes: Sequence[NodeStatus]) -> set[tuple[bytes, str]]:
    """Return the receipt keys that nodes hand out, each with the key it is encrypted to."""
    return {(node.receipt_key, node.backup_recipient) for node in nodes if node.backup_recipient}
