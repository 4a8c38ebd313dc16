"""The meeting demo: a hall of phones votes while the leader and a web server are killed.

The plain demo's checker compares what the phones were told with each node's result. In addition,
every member must have had exactly one ballot, in person or by proxy, and the audit must pass.
"""

import random
import time
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from quorate_client import QuorateError
from quorate_counting.publishing.sections import sections
from quorate_counting.questions import MOTION_CHOICES
from quorate_office.meetings.audit import audit_meeting
from quorate_office.publishing import find_publication
from quorate_operations.demo.checker import (
    DemoReport,
    NodeAnswer,
    VoterOutcomes,
    document,
    problems,
)
from quorate_operations.demo.common import Demo, Display, Ledger, kill_leader
from quorate_operations.demo.hall import MEETING, WEB_SERVERS, Hall, open_hall
from quorate_operations.demo.node_answers import ask_every_node
from quorate_operations.demo.plain import AFTER_END_S
from quorate_operations.supervisor.run import Supervisor

MOTION = "Shall we put solar panels on the roof?"
DECIDING_S = 4.0
"""Members take up to this long to tap, so that the kills fall among the ballots."""


@dataclass(frozen=True, slots=True)
class MeetingReport:
    """The result of the meeting demo.

    Attributes:
        vote: acknowledged against counted ballots. Its `voters` include the represented members.
        killed_web_server: its address.
        failovers: the phones that turned to another web server.
        question_s: from the chair's opening until every phone had the question.
        outcome: the verdict, as the screen shows it.
    """

    vote: DemoReport
    phones: int
    proxies: int
    killed_web_server: str
    failovers: int
    question_s: float
    outcome: str

    @property
    def passed(self) -> bool:
        """Whether every member's ballot was acknowledged, and counted exactly once."""
        return self.vote.passed


def meeting_problems(
    members: int, outcomes: VoterOutcomes, answers: Mapping[str, NodeAnswer]
) -> list[str]:
    """Return the plain demo's problems, and one more unless each member had one ballot."""
    violations = problems(outcomes, answers)
    acknowledged = sum(outcomes.acknowledged.values())
    if acknowledged != members:
        violations.append(f"{acknowledged} ballots were acknowledged for {members} members")
    return violations


async def run_meeting(
    directory: Path, phones: int, seed: int, display: Display, *, is_secret: bool = False
) -> MeetingReport:
    """Create a cluster in the new folder `directory`, hold a meeting, and stop the cluster.

    Raises QuorateError if the demo cannot run.
    """
    demo = _MeetingDemo(directory, display, phones, seed, is_secret=is_secret)
    await demo.run()
    if demo.report is None:
        raise QuorateError("every node is down; the logs say why")
    return demo.report


class _MeetingDemo(Demo):
    def __init__(
        self, directory: Path, display: Display, phones: int, seed: int, *, is_secret: bool
    ) -> None:
        super().__init__(directory, display)
        self.report: MeetingReport | None = None
        self._phones = phones
        self._seed = seed
        self._is_secret = is_secret
        self._ledger = Ledger()
        self._began = time.monotonic()

    async def hold(self, supervisor: Supervisor) -> None:
        """Fill the hall, hold one vote, and compare the phones' answers with the nodes'."""
        await self.until_ready()
        async with open_hall(self._folder) as hall:
            self._display.show(f"starting {WEB_SERVERS} web servers, and importing the members")
            await hall.start_web_servers()
            await hall.convene(self._phones, secret_votes=self._is_secret)
            title = f"checking in {self._phones} phones"
            await self.with_progress(title, self._phones, lambda: hall.arrived, [hall.let_in()])
            self.report = await self._vote(hall, supervisor)

    async def _vote(self, hall: Hall, supervisor: Supervisor) -> MeetingReport:
        ledger = self._ledger
        members = self._phones + hall.proxies
        name = await hall.prepare_vote(MOTION, is_secret=self._is_secret)
        kind = "secret vote" if self._is_secret else "vote"
        self._display.show(f"the chair opens the {kind}: {MOTION}")
        opened = time.monotonic()
        await hall.open_vote(name)
        question_s = await hall.all_show(name, "open") - opened
        killed: list[str] = []

        async def kill_web_server() -> None:
            await ledger.reached(max(1, members // 3))
            url, process = next(iter(hall.web_servers.items()))
            process.kill()
            self._display.show(f"killed the web server at {url} with SIGKILL", style="yellow")

        async def kill_node() -> None:
            killed.append(
                await kill_leader(self.profile, supervisor, ledger, members, self._display)
            )

        rng = random.Random(self._seed)  # noqa: S311  it decides choices, not keys
        jobs = [hall.cast_all(ledger, rng, spread_s=DECIDING_S), kill_web_server(), kill_node()]
        await self.with_progress(
            f"casting {members} ballots", members, lambda: ledger.settled, jobs
        )
        self._display.show("the chair closes the vote")
        await hall.close_vote(name, is_secret=self._is_secret)
        await hall.all_show(name, "result")
        answers = await ask_every_node(self.profile, name, within_s=AFTER_END_S)
        findings = await hall.chair(lambda client: audit_meeting(client, MEETING))
        publication = await hall.chair(lambda client: find_publication(client, name))
        outcomes = VoterOutcomes.of(ledger)
        vote = DemoReport(
            voters=members,
            seed=self._seed,
            choices=MOTION_CHOICES,
            outcomes=outcomes,
            answers=answers,
            problems=(*meeting_problems(members, outcomes, answers), *findings),
            killed=killed[0],
            longest_wait_s=ledger.longest_wait_s,
            took_s=time.monotonic() - self._began,
        )
        return MeetingReport(
            vote=vote,
            phones=self._phones,
            proxies=hall.proxies,
            killed_web_server=next(iter(hall.web_servers)),
            failovers=sum(phone.failovers > 0 for phone in hall.phones),
            question_s=question_s,
            outcome=sections(publication)[0].verdict.headline if publication else "",
        )


def meeting_document(report: MeetingReport) -> dict[str, object]:
    """Return the report as a JSON document."""
    return document(report.vote) | {
        "phones": report.phones,
        "proxies": report.proxies,
        "killed_web_server": report.killed_web_server,
        "failovers": report.failovers,
        "question_s": round(report.question_s, 3),
        "outcome": report.outcome,
    }
