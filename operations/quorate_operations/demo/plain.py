"""The plain demo: register voters, cast ballots, kill the leader, and check the result.

Rule 1: each voter has a real key, a client and one request id, and retries until there is an
answer.
Rule 2: the ledger records exactly what the voters were told.
"""

import asyncio
import random
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import (
    AsyncClient,
    CastBallotOutcome,
    CreateElectionOutcome,
    NotDone,
    Profile,
    QuorateError,
    RegisterVoterOutcome,
    Unknown,
    VoterKey,
    new_request_id,
)
from quorate_operations.demo.checker import DemoReport, NodeAnswer, VoterOutcomes, problems
from quorate_operations.demo.common import (
    ELECTION,
    Demo,
    Display,
    Ledger,
    kill_leader,
)
from quorate_operations.demo.node_answers import ask_every_node
from quorate_operations.processes.tasks import wait_all, wait_first
from quorate_operations.supervisor.run import Supervisor

GROUP = "citizens"
CHOICES = ("Ada", "Barbara", "Grace", "Radia")
REGISTRATIONS_AT_ONCE = 32
AFTER_END_S = 30.0  # for ballots without an answer, and for the results
STRAGGLERS_S = 7.0  # between the last voter's start and the end, but at most half of it all
VOTERS_PER_S = 50  # two cores carry that, with a TLS connection for each
MIN_OPEN_S = 15.0


@dataclass(frozen=True, slots=True)
class Voter:
    """A voter and their choice, which is never printed."""

    name: str
    key: Ed25519PrivateKey = field(repr=False)
    choice: str = field(repr=False)


def make_voters(count: int, rng: random.Random) -> list[Voter]:
    """Create `count` voters. `rng` decides their choices, not their keys."""
    return [
        Voter(f"voter-{number:05}", Ed25519PrivateKey.generate(), rng.choice(CHOICES))
        for number in range(count)
    ]


async def register(profile: Profile, voters: Sequence[Voter], done: Callable[[], None]) -> None:
    """Put the voters on the roll as the registrar; `done()` after each. Raises QuorateError."""
    slots = asyncio.Semaphore(REGISTRATIONS_AT_ONCE)
    async with AsyncClient(profile) as client:

        async def register_one(voter: Voter) -> None:
            async with slots:
                outcome = await client.register_voter(
                    voter.name, group=GROUP, key=voter.key.public_key()
                )
            if outcome != RegisterVoterOutcome.REGISTERED:
                raise QuorateError(f"a voter was not registered: {outcome}")
            done()

        await wait_all(register_one(voter) for voter in voters)


async def cast_all(  # noqa: PLR0913
    profile: Profile,
    election: str,
    voters: Sequence[Voter],
    ledger: Ledger,
    *,
    spread_s: float,
    give_up_at: float,
) -> None:
    """Let the voters cast at even intervals over `spread_s` seconds, however long each takes.

    Those without an answer at `give_up_at` (on the monotonic clock) give up.
    """
    began = time.monotonic()

    async def cast_in_turn(index: int, voter: Voter) -> None:
        await asyncio.sleep(began + spread_s * index / len(voters) - time.monotonic())
        await cast(profile, election, voter, ledger, give_up_at)

    await wait_all(cast_in_turn(index, voter) for index, voter in enumerate(voters))


async def cast(
    profile: Profile, election: str, voter: Voter, ledger: Ledger, give_up_at: float
) -> None:
    """Cast one ballot, with retries until `give_up_at`, and record the outcome."""
    request_id = new_request_id()
    voter_key = VoterKey(voter.name, voter.key)
    began = time.monotonic()
    indefinite = False  # whether an earlier try may have been counted
    # Each voter has a client, which picks its own first node.
    async with AsyncClient(profile) as client:
        while True:
            try:
                answer = await client.cast_ballot(
                    election, voter.choice, by=voter_key, request_id=request_id, repeated=indefinite
                )
            except QuorateError as error:
                indefinite = indefinite or isinstance(error, Unknown)
                if isinstance(error, NotDone | Unknown) and time.monotonic() < give_up_at:
                    continue
                ledger.no_answer(error.code, indefinite=indefinite)
            else:
                if answer.outcome == CastBallotOutcome.COUNTED:
                    ledger.acknowledged[voter.choice] += 1
                else:
                    ledger.rejected[answer.outcome.name] += 1
            ledger.settle(time.monotonic() - began)
            return


@dataclass(frozen=True, slots=True)
class DemoOptions:
    """The demo's parameters. `seconds` is the election's length, or None to fit the voters."""

    voters: int
    seconds: float | None
    seed: int

    @property
    def open_s(self) -> float:
        """How many seconds the election is open."""
        return self.seconds or max(MIN_OPEN_S, self.voters / VOTERS_PER_S + STRAGGLERS_S)

    @property
    def casting_s(self) -> float:
        """The seconds over which the voters arrive."""
        return max(self.open_s / 2, self.open_s - STRAGGLERS_S)


async def run_demo(directory: Path, options: DemoOptions, display: Display) -> DemoReport:
    """Create a cluster in the new folder `directory`, hold an election, and stop the cluster.

    Raises QuorateError if the demo cannot run.
    """
    began = time.monotonic()
    demo = PlainDemo(directory, options, display)
    await demo.run()
    return demo.report(time.monotonic() - began)


class PlainDemo(Demo):
    """An election whose leader is killed after a third of the ballots."""

    def __init__(self, directory: Path, options: DemoOptions, display: Display) -> None:
        super().__init__(directory, display)
        self._options = options
        self._ledger = Ledger()
        self._answers: dict[str, NodeAnswer] = {}
        self._killed = ""

    async def hold(self, supervisor: Supervisor) -> None:
        """Hold the election, from the roll to the results of every node."""
        await self.until_ready()
        voters = await self._register_voters()
        open_s = self._options.open_s
        end = time.monotonic() + open_s
        await self._open_election(voters[0], datetime.now(UTC) + timedelta(seconds=open_s))
        await self._cast(supervisor, voters, end)
        await self._ask(end)

    def report(self, took_s: float) -> DemoReport:
        """Compare what the voters were told with what the nodes answered."""
        ledger = self._ledger
        outcomes = VoterOutcomes.of(ledger)
        return DemoReport(
            voters=self._options.voters,
            seed=self._options.seed,
            choices=CHOICES,
            outcomes=outcomes,
            answers=self._answers,
            problems=tuple(problems(outcomes, self._answers)),
            killed=self._killed,
            longest_wait_s=ledger.longest_wait_s,
            took_s=took_s,
        )

    async def _register_voters(self) -> list[Voter]:
        count = self._options.voters
        rng = random.Random(self._options.seed)  # noqa: S311  it decides choices, not keys
        voters = make_voters(count, rng)
        registered = 0

        def one_more() -> None:
            nonlocal registered
            registered += 1

        job = register(self.profile, voters, one_more)
        await self.with_progress(f"registering {count} voters", count, lambda: registered, [job])
        return voters

    async def _open_election(self, creator: Voter, end_time: datetime) -> None:
        async with AsyncClient(self.profile) as client:
            outcome = await client.create_election(
                ELECTION,
                groups=[GROUP],
                choices=CHOICES,
                end_time=end_time,
                by=VoterKey(creator.name, creator.key),
            )
        if outcome != CreateElectionOutcome.CREATED:
            raise QuorateError(f"the election was not created: {outcome}")

    async def _cast(self, supervisor: Supervisor, voters: Sequence[Voter], end: float) -> None:
        casting = cast_all(
            self.profile,
            ELECTION,
            voters,
            self._ledger,
            spread_s=self._options.casting_s,
            give_up_at=end + AFTER_END_S,
        )
        title = f"casting {len(voters)} ballots"
        await self.with_progress(
            title,
            len(voters),
            lambda: self._ledger.settled,
            [casting, self._kill_leader(supervisor, len(voters))],
        )

    async def _ask(self, end: float) -> None:
        """Wait for the election's `end` (on the monotonic clock) and get every node's answers."""
        began = time.monotonic()
        left_s = max(0.0, end - began)

        async def ask() -> None:
            within_s = left_s + AFTER_END_S
            self._answers = await ask_every_node(self.profile, ELECTION, within_s=within_s)

        def waited() -> int:
            return min(total, int(time.monotonic() - began))

        total = max(1, round(left_s))
        with self._display.part(f"waiting {total} s for the end of the election", total) as show:
            await wait_first(ask(), self._display.follow(waited, show))
            show(total)

    async def _kill_leader(self, supervisor: Supervisor, voters: int) -> None:
        self._killed = await kill_leader(
            self.profile, supervisor, self._ledger, voters, self._display
        )
