"""The sealed demo: a secret ballot that loses its leader and a trustee's key.

The leader is killed while ballots are cast, and two trustees rebuild the key that the third has
lost. Afterwards `tampering` attacks copies of the record.
"""

import asyncio
import random
import secrets
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from quorate_client import (
    ActionOutcome,
    ActionResult,
    AsyncClient,
    PutRollBatchOutcome,
    QuorateError,
    RollChange,
    SealedStage,
    SealedTerms,
    VoterKey,
    WrittenElection,
    validation,
)
from quorate_client.sealed.files import read_record, read_sealed_ballot
from quorate_counting.definition import Definition as PlainDefinition
from quorate_counting.questions import Question
from quorate_operations.demo.common import (
    ELECTION,
    Demo,
    Display,
    Ledger,
    kill_leader,
)
from quorate_operations.demo.tampering import Attempt, Tampering
from quorate_operations.processes.tasks import wait_all, wait_first
from quorate_operations.supervisor.run import Supervisor
from quorate_proto.signing.encoding import digest, to_base64
from quorate_proto.signing.roll import Add, hash_name
from quorate_record.audit.audit import audit
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.formats import archive
from quorate_record.formats.definition import ID_BYTES, Definition, format_fingerprint
from quorate_record.trustees import decrypt, key_recovery, session
from quorate_record.trustees.decrypt import AuditedRecord, DecryptionContext, require_ready
from quorate_record.trustees.files import AllAccepted, RecoveryShares
from quorate_record.trustees.session import MADE, SigningLog, TrusteeSession
from quorate_record.voters.verify import verify

GROUP = "members"
SEED_BYTES = 32
SALT_BYTES = 16
MAX_VOTER_NUMBER = 10**12
TRUSTEES = ("Ada", "Bea", "Cyn")
CHOICES = ("red", "green", "blue")
SIGNED_WITHIN_S = 120.0
VOTING_TIME = timedelta(days=1)
"""Voting is closed by hand after the last ballot, however slow the machine is."""
MAX_CONCURRENT_VOTERS = 4
POLL_INTERVAL_S = 0.2
RECEIPT_KEY = "data/receipts/key.pem"
"""The path of the receipt key in a node's folder."""


@dataclass(frozen=True, slots=True)
class SealedVoter:
    """A voter on the signed roll. `choice` is a position on the ballot."""

    by: VoterKey
    number: int
    choice: int


def make_voters(choices: Sequence[int]) -> list[SealedVoter]:
    """Return one voter with new keys for each choice."""
    return [
        SealedVoter(
            VoterKey(f"voter {index}", Ed25519PrivateKey.generate(), Ed25519PrivateKey.generate()),
            secrets.randbelow(MAX_VOTER_NUMBER) + 1,
            choice,
        )
        for index, choice in enumerate(choices, 1)
    ]


async def enroll(client: AsyncClient, voters: Sequence[SealedVoter]) -> None:
    """Add the voters to the signed roll. Raises QuorateError."""
    changes: list[RollChange] = []
    for voter in voters:
        name = voter.by.name
        number = voter.number
        hashed = hash_name(name, number, secrets.token_bytes(SALT_BYTES))
        add = Add(number, GROUP, 1, *voter.by.public_pair, hashed)
        changes.append(RollChange(add, name))
    result = await client.change_roll(changes)
    if result.outcome != PutRollBatchOutcome.DONE:
        raise QuorateError(f"the roll was not accepted: {result.outcome}")


class Trustee:
    """A simulated trustee with separate keys and storage."""

    def __init__(self, name: str, election_id: bytes) -> None:
        self.name = name
        self.keys: TrusteeKeys = derive_keys(secrets.token_bytes(SEED_BYTES), election_id)
        log = SigningLog()
        log.record_once(MADE, b"here")
        self.session = TrusteeSession(self.keys, election_id, log)

    def open(
        self, files: Mapping[str, bytes], shares: Sequence[RecoveryShares] = ()
    ) -> dict[str, bytes]:
        """Decrypt this trustee's layer or, given `shares`, that of a trustee who lost a key."""
        context = self.audit(files)
        if shares:
            layer_key = key_recovery.recover_key(context, shares)
        else:
            require_ready(context, self.session.number)
            layer_key = decrypt.LayerKey(self.session.number, self.keys.opening)
        decrypt.begin(context, layer_key.layer)
        return decrypt.open_ballots(context, layer_key)

    def audit(self, files: Mapping[str, bytes]) -> DecryptionContext:
        """Audit a record, and return the context for working on it."""
        audited = AuditedRecord.read(files, self.session.definition())
        return DecryptionContext(self.session, audited, time.time_ns() // 1000, ())


@dataclass(slots=True)
class SealedReport:
    """The result of the sealed demo. `lost` names voters whose ballots are missing or changed."""

    voters: int
    killed: str = ""
    cast: int = 0
    e: str = ""
    results: Sequence[str] = ()
    findings: Sequence[str] = ()
    lost: Sequence[str] = ()
    attempts: list[Attempt] = field(default_factory=list[Attempt])
    took_s: float = 0.0

    @property
    def passed(self) -> bool:
        """Whether every ballot is in the record, and all tampering was attributed."""
        if not self.attempts or not all(attempt.is_detected for attempt in self.attempts):
            return False
        return not self.findings and not self.lost and self.cast == self.voters


async def run_sealed(directory: Path, voters: int, seed: int, display: Display) -> SealedReport:
    """Hold a sealed election in a new cluster. Raises QuorateError if it can't be carried out."""
    began = time.monotonic()
    demo = _Demo(directory, voters, seed, display)
    await demo.run()
    demo.tamper()
    demo.report.took_s = time.monotonic() - began
    return demo.report


class _Demo(Demo):
    def __init__(self, directory: Path, voters: int, seed: int, display: Display) -> None:
        super().__init__(directory, display)
        self.report = SealedReport(voters)
        rng = random.Random(seed)  # noqa: S311 - it decides choices, not keys
        self._voters = make_voters([rng.randrange(len(CHOICES)) for _ in range(voters)])
        self._id = secrets.token_bytes(ID_BYTES)
        self._trustees = [Trustee(name, self._id) for name in TRUSTEES]
        self._files: Mapping[str, bytes] = {}

    async def hold(self, supervisor: Supervisor) -> None:
        """Hold the election, from the roll to the final record."""
        await self.until_ready()
        async with AsyncClient(self.profile) as client:
            await enroll(client, self._voters)
            definition = await self._announce(client)
            self.report.e = format_fingerprint(definition.e)
            self._display.show(
                f"{', '.join(TRUSTEES)} have accepted. Every letter has this fingerprint:"
            )
            self._display.show(f"  {self.report.e}", style="bold")
            await self._cast(supervisor, definition)
            _check_done(await client.close_election(ELECTION))
            await self._until(client, SealedStage.OPENING, definition)
            await self._open(client, definition)
            await self._until(client, SealedStage.COUNTED, definition)
            await self._end(client, definition)

    async def _announce(self, client: AsyncClient) -> Definition:
        """Define, freeze and announce the election, as officers and trustees do."""
        ends = await client.cluster_clock() + VOTING_TIME
        ends_us = validation.timestamp(ends, "ends").ToMicroseconds()
        question = Question("colour", "Which colour?", CHOICES, "plurality")
        plain = PlainDefinition(
            ELECTION, (question,), (GROUP,), ends_us=ends_us, close_by_hand=True
        )
        terms = SealedTerms(
            TRUSTEES, min_cast=1, min_class=1, wait_board=0, wait_last=0, complaints=0
        )
        trustees = self._trustees
        public_keys = {trustee.name: trustee.keys.public(trustee.name) for trustee in trustees}
        election = WrittenElection(ELECTION, plain, terms)
        definition = await client.define_sealed(election, self._id, public_keys)
        _check_done(await client.freeze_roll(definition))
        # Each trustee accepts the definition, and then checks that all the others have.
        accepts = tuple(session.accept(trustee.session, definition).accept for trustee in trustees)
        all_accepted = AllAccepted(definition.e, accepts)
        checks = tuple(session.check(trustee.session, all_accepted).checked for trustee in trustees)
        _check_done(await client.announce_sealed(definition, accepts, checks))
        await self._until(client, SealedStage.OPEN, definition)
        return definition

    async def _cast(self, supervisor: Supervisor, definition: Definition) -> None:
        """Let everybody vote, and kill the leader meanwhile."""
        ledger = Ledger()
        slots = asyncio.Semaphore(MAX_CONCURRENT_VOTERS)

        async def vote(client: AsyncClient, voter: SealedVoter) -> None:
            async with slots:
                began = time.monotonic()
                election = await client.get_sealed_election(ELECTION, e=definition.e)
                file = self._ballot(voter)
                await client.seal_vote(election, [[voter.choice]], file, by=voter.by)
                cast = await client.cast_sealed(file, repeated=False)
                while not cast.is_cast:
                    if time.monotonic() - began > SIGNED_WITHIN_S:
                        raise QuorateError(f"the ballot of {voter.by.name} was not accepted")
                    cast = await client.cast_sealed(file)
                ledger.acknowledged[CHOICES[voter.choice]] += 1
                ledger.settle(time.monotonic() - began)

        async def kill() -> None:
            self.report.killed = await kill_leader(
                self.profile, supervisor, ledger, len(self._voters), self._display
            )

        title = f"casting {len(self._voters)} sealed ballots"
        async with AsyncClient(self.profile) as client:
            with self._display.part(title, len(self._voters)) as show:
                voting = [vote(client, voter) for voter in self._voters]
                await wait_first(
                    wait_all([*voting, kill()]), self._display.follow(lambda: ledger.settled, show)
                )
                show(ledger.settled)
        self.report.cast = ledger.settled

    async def _open(self, client: AsyncClient, definition: Definition) -> None:
        """Decrypt the layers. Ada and Cyn rebuild the key that Bea has lost."""
        ada, bea, cyn = self._trustees
        election_hash = definition.e
        await client.put_opening(election_hash, ada.open(await self._record(client, election_hash)))
        self._display.show(
            f"{ada.name} has opened her layer; {bea.name} has lost her key", style="yellow"
        )
        files = await self._record(client, election_hash)
        takeover = key_recovery.offer_takeover(cyn.session, cyn.audit(files).audited, 2)
        _check_done(await client.submit_action("lost", takeover.payload, act_id=takeover.action_id))
        files = await self._record(client, election_hash)
        adas_shares = key_recovery.release_shares(ada.audit(files))
        await client.put_opening(election_hash, cyn.open(files, [adas_shares]))
        self._display.show(f"{ada.name} and {cyn.name} have rebuilt it, and decrypted with it")
        await client.put_opening(election_hash, cyn.open(await self._record(client, election_hash)))

    async def _end(self, client: AsyncClient, definition: Definition) -> None:
        """Publish and confirm the result, and verify the record."""
        response = (await client.get_sealed_election(ELECTION, e=definition.e)).response
        fields = {"election": to_base64(definition.e), "hash": to_base64(digest(response.outcome))}
        _check_done(await client.submit_action_once("outcome", fields))
        _check_done(await client.submit_action_once("confirm", fields))
        async with asyncio.timeout(SIGNED_WITHIN_S):
            while archive.FINAL not in self._files:
                self._files = await self._record(client, definition.e)
        self._audit_and_verify(definition)

    def _audit_and_verify(self, definition: Definition) -> None:
        """Audit the record, and verify every voter's ballot in it."""
        report, record = audit(self._files, e=definition.e)
        self.report.results = report.results
        self.report.findings = [f"{finding.where}: {finding.what}" for finding in report.findings]
        if record is None:
            return
        lost = []
        for voter in self._voters:
            ballot = read_sealed_ballot(self._ballot(voter))
            if not verify(ballot, voter.number, record, report).is_good:
                lost.append(voter.by.name)
        self.report.lost = lost

    def tamper(self) -> None:
        """Tamper with copies of the record, and note what the audit finds."""
        ballots = [read_sealed_ballot(self._ballot(voter)) for voter in self._voters]
        definition = ballots[0].definition
        files = {name: data for name, data in self._files.items() if name != archive.CONTENTS}
        nodes = [_receipt_key(self._folder, node.name) for node in definition.nodes]
        signing = [trustee.keys.signing for trustee in self._trustees]
        self.report.attempts += Tampering(definition, files, signing, nodes, ballots).attempts()

    async def _record(self, client: AsyncClient, election_hash: bytes) -> dict[str, bytes]:
        path = self._folder / f"{ELECTION}{archive.SUFFIX}"
        await client.fetch_record(election_hash, path)
        return archive.read(read_record(path))

    async def _until(self, client: AsyncClient, stage: SealedStage, definition: Definition) -> None:
        """Wait until the election reaches `stage`."""
        try:
            async with asyncio.timeout(SIGNED_WITHIN_S):
                while True:
                    election = await client.get_sealed_election(ELECTION, e=definition.e)
                    if election.stage >= stage:
                        return
                    await asyncio.sleep(POLL_INTERVAL_S)
        except TimeoutError:
            raise QuorateError(
                f"the election did not reach the stage {stage.name.lower()}"
            ) from None

    def _ballot(self, voter: SealedVoter) -> Path:
        return self._folder / f"{voter.by.name.replace(' ', '-')}.ballot"


def _check_done(result: ActionResult) -> None:
    if result.outcome != ActionOutcome.DONE:
        raise QuorateError(
            f"an action was refused: {result.outcome} {result.refused_because}".strip()
        )


def _receipt_key(folder: Path, node: str) -> Ed25519PrivateKey:
    """Read a node's receipt key from its data folder."""
    key = load_pem_private_key((folder / "nodes" / node / RECEIPT_KEY).read_bytes(), None)
    if not isinstance(key, Ed25519PrivateKey):
        raise QuorateError(f"{node} has no key for receipts")
    return key
