"""An officer, a trustee and some jurors hold sealed elections, one after another, under all faults.

Rule 1. Every step may be done again, and is, until it is known to be done.
Rule 2. Of a definition whose nodes have left, or got new keys, no majority may ever sign: such an
election is annulled.
Rule 3. One at least is held: after the load where the roll has grown faster than it was frozen.
Rule 4. Every other one has an electorate and is for members only. Some of its codes are replaced
while their holders vote. Other jurors are marked for paper meanwhile, and an officer casts that.
Rule 5. Two of three also have cumulative votes and write-ins, once the cluster has data format 9.
The officer reviews the write-ins, and then tries to confirm until the time for complaints is over.
What stays is for the checker: everybody's ballot files, and the record whenever it was fetched.
"""

import asyncio
import random
import secrets
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from chaos.full_records import SealedElection
from chaos.load.importing import enroll
from chaos.load.leavers import insist
from chaos.load.officer import (
    BYLAWS,
    FEE,
    MEANT,
    OPEN_SEATS,
    SPELLINGS,
    answer_to,
    answer_to_open_seats,
    answers_to_bylaws,
)
from chaos.load.paper import PAPER_S, RETURNED
from chaos.load.rekeying import rekey, write_electorate
from quorate_client import ActionOutcome, AsyncClient, QuorateError, SealedStage, VoterKey
from quorate_client.models import CastSealedBallotOutcome, SealedTerms, Vote, WrittenElection
from quorate_counting.definition import Definition as Request
from quorate_operations.chaos.run.waiting import sleep_unless
from quorate_operations.chaos.run.workload.recorder import RETRY_DELAY_S, Recorder
from quorate_proto.signing.encoding import digest, to_base64
from quorate_record.crypto.onion import SEED_BYTES, seal_ballot
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.formats import signed_messages
from quorate_record.formats.definition import Definition
from quorate_record.trustees.session import RefusedError
from quorate_record.voters.ballot_file import BallotFile
from support.clubs.entries import Entries
from support.sealed.on_nodes import CHAIR, accepted, opened

JURORS, FIRST_NUMBER = 8, 1_000_001  # the importer's are lower
GROUP, TRUSTEE = "jurors", "tess"
TERMS = SealedTerms((TRUSTEE,), min_cast=1, min_class=1, wait_board=0, wait_last=0, complaints=0)
COMPLAINTS_S = 1  # with write-ins
OPEN_S = (3.5, 6.0)
TWO_BALLOTS = 0.25  # how often a juror seals a second one, and sends both
REKEYED, RACE_S = 0.5, 0.5  # how often a code is replaced, and how long after voting with it began
MARKED = 0.4  # how often an officer tries to mark a juror instead
PAUSE_S, LONGER = 12.0, 1.5  # in which the roll goes on; each record has all acts before it
FIRST_S = 30.0  # after the load, for one to begin in which most vote: a busy machine lets few
MAX_STRETCH = 4
POLL_S = 0.3


@dataclass(eq=False, slots=True)
class Held:
    """One election. `last`: how far it was when somebody looked, and what went wrong then.

    `timeout_s`: how long after its end somebody still works for its outcome.
    `marks`: the keys of those that were acknowledged; `papers`: how many of them have cast.
    """

    definition: Definition
    keys: TrusteeKeys
    timeout_s: float
    entries: Entries | None = None
    files: list[Path] = field(default_factory=list[Path])
    records: dict[str, bytes] = field(default_factory=dict[str, bytes])
    opened: dict[str, bytes] = field(default_factory=dict[str, bytes])
    is_handed_in: bool = False
    last: str = ""
    cast: int = 0
    marks: dict[int, bytes] = field(default_factory=dict[int, bytes])
    papers: int = 0
    is_voting_done: bool = False
    is_paper_done: bool = False
    is_reviewed: bool = False

    @property
    def has_write_ins(self) -> bool:
        """Whether it has the questions of rule 5."""
        return any(question.write_ins for question in self.definition.questions)

    @property
    def is_lively(self) -> bool:
        """Whether most jurors have cast a ballot: of an empty board little can be judged."""
        return 2 * self.cast > JURORS

    @property
    def ends_s(self) -> float:
        """When it ends, on the wall clock."""
        return self.definition.ends_us / 1e6

    @property
    def is_over(self) -> bool:
        """Whether nothing more can come of it."""
        return self.last == "ANNULLED" or time.time() > self.ends_s + self.timeout_s

    def left(self, finals: Mapping[str, bytes]) -> SealedElection:
        """Return what the checker gets. `finals`: the record as each node has it in the end."""
        return SealedElection(
            name=self.definition.title,
            e=self.definition.e,
            stage=self.last,
            ballots=tuple(file.read_bytes() for file in self.files),
            records=self.records,
            finals=finals,
            marks=self.marks,
        )


class SealedHolding:
    """Holds them. `connect` makes a client of the cluster as it is now; `folder` is for files.

    `timeout_s` is that of each `Held`.
    """

    def __init__(
        self,
        recorder: Recorder,
        connect: Callable[[], AsyncClient],
        folder: Path,
        rng: random.Random,
        timeout_s: float,
    ) -> None:
        self.held: list[Held] = []
        self._timeout_s = timeout_s
        self._recorder, self._connect, self._folder, self._rng = recorder, connect, folder, rng
        self._jurors: list[VoterKey] = []
        self._made = 0
        self._refusal = "no reason was given"  # why the last one could not be defined
        self._with_electorate = rng.randrange(2)  # the odd ones, or the even ones

    async def keep_holding(self, stopping: asyncio.Event) -> None:
        """Hold elections until it is time to stop; the last one is held to its end."""
        pause_s = PAUSE_S
        while not stopping.is_set():
            if await self._hold():
                await sleep_unless(stopping, pause_s)
                pause_s *= LONGER
            else:
                await sleep_unless(stopping, POLL_S)
        if self._jurors and not any(each.is_lively for each in self.held):
            await self.hold_one()

    async def hold_one(self) -> str:
        """Hold elections until most jurors have voted in one. Return what went wrong, if any."""
        give_up = time.monotonic() + FIRST_S
        stretch = 1
        problem = ""
        while time.monotonic() < give_up:
            if not await self._hold(stretch):
                problem = f"none could begin: {self._refusal}"
                await asyncio.sleep(POLL_S)
                continue
            held = self.held[-1]
            is_final = held.last == "FINAL"
            problem = f"{held.definition.title} came to {held.last}, with {held.cast} ballots"
            if held.is_lively:
                return "" if is_final else problem
            if is_final and stretch < MAX_STRETCH:  # the nodes work, but voting was too short
                give_up = time.monotonic() + FIRST_S
                stretch *= 2
        return problem

    async def _hold(self, stretch: int = 1) -> bool:
        """Hold an election, `stretch` times as long as usual; tell whether it could begin."""
        held = await self._begin(stretch) if await self._are_enrolled() else None
        if held is None:  # a node was down whose key is needed, or the roll had grown meanwhile
            return False
        self.held.append(held)
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._see_through(held))
            tasks.create_task(self._withdraw(held))
            await asyncio.gather(*(self._vote(held, juror) for juror in self._jurors))
            held.is_voting_done = True
        return True

    async def _are_enrolled(self) -> bool:
        """Put the jurors on the roll, once; tell whether they are. Not before an upgrade."""
        if not self._jurors:
            new = Ed25519PrivateKey.generate
            numbers = range(FIRST_NUMBER, FIRST_NUMBER + JURORS)
            jurors = [VoterKey(f"juror-{number}", new(), new()) for number in numbers]
            async with self._connect() as client:
                if await enroll(self._recorder, client, jurors, GROUP) == "REGISTERED":
                    self._jurors = jurors
        return bool(self._jurors)

    # ------------------------------------------------------------------ the officer and the trustee

    async def _begin(self, stretch: int) -> Held | None:
        """Define and announce an election; None if that was not possible now."""
        self._made += 1
        name, election_id = f"sealed-{self._made:04}", secrets.token_bytes(16)
        keys = derive_keys(secrets.token_bytes(32), election_id)
        ends_us = int((time.time() + stretch * self._rng.uniform(*OPEN_S)) * 1e6)
        async with self._connect() as client:
            with suppress(QuorateError):  # as a desk does; the client then keeps to that node
                await client.cluster_status()
            written = self._write(name, ends_us)
            if len(self.held) % 2 == self._with_electorate and (
                held := await self._begin_for_members(client, written)
            ):
                return held
            try:
                definition = await client.define_sealed(
                    written, election_id, {TRUSTEE: keys.public(TRUSTEE)}
                )
            except QuorateError as error:
                self._refusal = str(error)
                return None
            if self._made % 2 == 0:
                questions = tuple(replace(each, weighted=False) for each in definition.questions)
                definition = replace(definition, by_heads=True, questions=questions)
            frozen = await answer_to(partial(client.freeze_roll, definition))
            if frozen is None or frozen.outcome != ActionOutcome.DONE:
                return None
            papers = accepted(definition, [keys])
            announced = await answer_to(partial(client.announce_sealed, definition, *papers))
            if announced is not None and announced.outcome == ActionOutcome.DONE:
                return Held(definition, keys, self._timeout_s)
            thaw = partial(client.unfreeze_roll, election_id)
            while await answer_to(thaw) is None:
                pass  # it took as long as a call may
            return None

    def _write(self, name: str, ends_us: int) -> WrittenElection:
        """Return the next election's questions and terms, by rule 5."""
        questions = (CHAIR, FEE)
        terms = TERMS
        lively_count = sum(held.is_lively for held in self.held)
        if lively_count % 3 != 2:
            questions += (*BYLAWS, OPEN_SEATS)
            terms = replace(TERMS, complaints=COMPLAINTS_S)
        return WrittenElection(name, Request(name, questions, (GROUP,), ends_us=ends_us), terms)

    async def _begin_for_members(
        self, client: AsyncClient, written: WrittenElection
    ) -> Held | None:
        if (found := await write_electorate(client, [each.name for each in self._jurors])) is None:
            return None
        (entries, head), read_token = found, secrets.token_bytes(32)
        keys = derive_keys(secrets.token_bytes(32), entries.id)
        asked = replace(written.definition, codes="election", audience="members", paper_s=PAPER_S)
        with suppress(QuorateError):
            preview = await client.define_sealed(
                replace(written, definition=asked),
                entries.id,
                {TRUSTEE: keys.public(TRUSTEE)},
                voters={(GROUP, 1): JURORS},
                read_token=read_token,
            )
            definition = replace(preview, roll=head)
            announce = partial(client.announce_sealed, definition, *accepted(definition, [keys]))
            if await answer_to(partial(announce, read_token=read_token)):
                return Held(definition, keys, self._timeout_s, entries)
        await answer_to(partial(client.drop_electorate, entries.id))
        return None

    async def _withdraw(self, held: Held) -> None:
        """Let a candidate withdraw, perhaps too late. The audit sees what came of it."""
        await asyncio.sleep(self._rng.uniform(0.0, 1.2) * (held.ends_s - time.time()))
        async with self._connect() as client:
            with suppress(QuorateError):
                await client.withdraw_candidate(held.definition.title, CHAIR.id, CHAIR.choices[0])

    async def _see_through(self, held: Held) -> None:
        """Do whatever is to be done next, until the election is over for good."""
        while not held.is_over:
            try:
                async with self._connect() as client:
                    if await self._go_on(client, held):
                        return
            except (QuorateError, RefusedError) as flaw:
                held.last = f"{held.last.partition(':')[0]}: {flaw}"
            await asyncio.sleep(POLL_S)

    async def _go_on(self, client: AsyncClient, held: Held) -> bool:
        """Do the next step; tell whether none is left."""
        definition = held.definition
        election = await client.get_sealed_election(definition.title, e=definition.e)
        held.last = election.stage.name
        about: dict[str, object] = {"election": to_base64(definition.e)}
        match election.stage:
            case SealedStage.FINAL | SealedStage.ANNULLED:
                return True
            case SealedStage.OPENING if not held.is_handed_in:
                if not held.opened:
                    record = await self._fetch(client, held)
                    held.opened = await asyncio.to_thread(opened, definition, held.keys, 1, record)
                await client.put_opening(definition.e, held.opened)
                held.is_handed_in = True
            case SealedStage.COUNTED | SealedStage.PROVISIONAL:
                is_counted = election.stage == SealedStage.COUNTED
                about["hash"] = to_base64(digest(election.response.outcome))
                if is_counted:
                    await self._fetch(client, held)
                else:  # refused unless it is tied, or the audit will say so
                    await client.give_casting_vote(definition.title, FEE.id, yes=True)
                    await self._review(client, held)
                await client.submit_action_once("outcome" if is_counted else "confirm", about)
            case _ if await _have_left(client, definition):
                await client.submit_action_once("annul", about | {"reason": "its nodes have gone"})
            case SealedStage.CLOSED if held.entries and held.is_voting_done:
                await self._finish_paper(client, held)
            case _:
                pass
        return False

    async def _review(self, client: AsyncClient, held: Held) -> None:
        """Review the write-ins, if there are any. The checker sees what came of it."""
        if not held.has_write_ins or held.is_reviewed:
            return
        name = held.definition.title
        names_by_question: dict[str, dict[str, str]] = {}
        async for write_in in client.list_write_ins(name):
            names = names_by_question.setdefault(write_in.question_id, {})
            if write_in.spelling in MEANT:
                names[write_in.spelling] = MEANT[write_in.spelling]
        if names_by_question:
            outcome = (await client.review_write_ins(name, names_by_question)).outcome
            held.is_reviewed = outcome in (ActionOutcome.DONE, ActionOutcome.WRITE_INS_REVIEWED)

    async def _finish_paper(self, client: AsyncClient, held: Held) -> None:
        if not held.is_paper_done:
            name = held.definition.title
            told = await client.finish_paper(name, marks=len(held.marks), papers=held.papers)
            held.is_paper_done = told.outcome != ActionOutcome.ELECTION_OPEN
            if told.outcome == ActionOutcome.PAPERS_DIFFER:
                self._recorder.unexpected.append(f"{name} has other marks or papers than were told")

    async def _fetch(self, client: AsyncClient, held: Held) -> bytes:
        """Return the record as some node has it now, and keep it."""
        file = self._folder / f"{held.definition.title}.qrecord"
        await client.fetch_record(held.definition.e, file)
        held.records[f"{held.last} at {self._recorder.now():.1f} s"] = file.read_bytes()
        return file.read_bytes()

    # ------------------------------------------------------------------ the jurors

    async def _vote(self, held: Held, juror: VoterKey) -> None:
        await asyncio.sleep(self._rng.uniform(0.0, held.ends_s - time.time()))
        count = 2 if self._rng.random() < TWO_BALLOTS else 1
        by = juror if held.entries is None else held.entries.key(juror.name)
        ballots = (self._cast(held, by, number) for number in range(count))
        rival = self._mark if held.entries and self._rng.random() < MARKED else self._rekey
        has_won, *cast = await asyncio.gather(rival(held, juror.name), *ballots)
        if has_won and any(cast):
            self._recorder.unexpected.append(f"{juror.name} has a ballot despite {rival.__name__}")

    async def _mark(self, held: Held, name: str) -> bool:
        """Try to mark a juror, and then mostly cast their paper. Return whether they are marked."""
        definition, number = held.definition, held.entries.numbers[name]
        key = Ed25519PrivateKey.generate()
        public = key.public_key().public_bytes_raw()
        await asyncio.sleep(self._rng.uniform(0.0, RACE_S / 2))
        async with self._connect() as client:
            mark = partial(client.mark_paper, definition.title, number, key=public)
            told = await insist(partial(mark, act_id=secrets.token_bytes(16)))
        if told.outcome != ActionOutcome.DONE:
            return False
        held.marks[number] = public
        if self._rng.random() < RETURNED:
            vote = ([0], [self._rng.randrange(2)], *self._draw_further_answers(held))
            seed = secrets.token_bytes(SEED_BYTES)
            ballot = seal_ballot(definition, 1, public, vote, seed).cast
            signature = key.sign(signed_messages.ballot(definition.e, public, ballot))
            file = self._folder / f"{definition.title}-{name}-paper.ballot"
            paper = BallotFile(definition, number, 1, public, vote, seed, signature)
            file.write_bytes(paper.written)
            held.files.append(file)
            is_cast = await self._send(held, file)
            held.papers += is_cast
        return True

    async def _rekey(self, held: Held, name: str) -> bool:
        """Perhaps replace a juror's code, and vote with the new one. Return whether it was."""
        if held.entries is None or self._rng.random() >= REKEYED:
            return False
        await asyncio.sleep(self._rng.uniform(0.0, RACE_S))
        async with self._connect() as client:
            if not await rekey(client, held.entries, name):
                return False
        await self._cast(held, held.entries.key(name, 2), 2)
        return True

    async def _cast(self, held: Held, juror: VoterKey, number: int) -> bool:
        """Seal a ballot, and send it until it is refused for good or cast. Return which."""
        file = self._folder / f"{held.definition.title}-{juror.name}-{number}.ballot"
        vote = [[self._rng.randrange(len(CHAIR.choices))], [self._rng.randrange(2)]]
        vote += self._draw_further_answers(held)

        async def seal(client: AsyncClient) -> None:
            election = await client.get_sealed_election(held.definition.title, e=held.definition.e)
            await client.seal_vote(election, vote, file, by=juror)

        return await self._send(held, file, seal)

    def _draw_further_answers(self, held: Held) -> Vote:
        """Return a juror's answers to the questions of rule 5, if the election has them."""
        if not held.has_write_ins:
            return []
        choice = self._rng.randrange(len(SPELLINGS))
        return [*answers_to_bylaws(choice), answer_to_open_seats(choice)]

    async def _send(
        self, held: Held, file: Path, seal: Callable[[AsyncClient], Awaitable[None]] | None = None
    ) -> bool:
        """Send a ballot's file, which `seal` first writes. Return whether it is cast."""
        async with self._connect() as client:
            while not held.is_over:
                try:
                    if seal and file not in held.files:
                        if time.time() > held.ends_s:
                            return False
                        await seal(client)
                        held.files.append(file)
                    told = await client.cast_sealed(file)
                    held.cast += told.is_cast
                    if told.is_cast or told.outcome != CastSealedBallotOutcome.ACCEPTED:
                        return told.is_cast
                except QuorateError:
                    await asyncio.sleep(RETRY_DELAY_S)
        return False


async def _have_left(client: AsyncClient, definition: Definition) -> bool:
    """Tell whether nodes of a definition are no members any more, or have other keys."""
    known = {node.name: node.receipt_key for node in (await client.cluster_status()).nodes}
    return any(known.get(node.name, b"gone") not in (b"", node.key) for node in definition.nodes)
