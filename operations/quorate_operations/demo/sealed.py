"""The sealed demo and the rehearsal.

In the demo, the leader is killed while ballots are cast, a trustee loses a key, and then the record
is tampered with. The rehearsal only runs a cluster and prepares sample files. People then type the
commands of officers, trustees and voters in a second terminal, with all waiting periods set to
zero.

The demo can also try seven attacks on the record of the finished election, each signed with the
keys that it needs.

The nodes would refuse most of them. The audit detects them without the nodes, and names the
signers. An altered copy without signatures blames nobody.
"""

import asyncio
import random
import secrets
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from quorate_client import (
    ActionOutcome,
    ActionResult,
    AsyncClient,
    Profile,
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
from quorate_counting.definition import Definition as Asked
from quorate_counting.questions import Question
from quorate_operations.demo.common import (
    ELECTION,
    NODES,
    Demo,
    Display,
    Ledger,
    kill_leader,
    plan_on_free_ports,
)
from quorate_operations.processes.spawn import wait_all, wait_first
from quorate_operations.provision import provision
from quorate_operations.supervisor.events import Event, wait_until_ready
from quorate_operations.supervisor.run import Supervisor
from quorate_proto.signing.encoding import digest, to_base64
from quorate_proto.signing.roll import Add, hash_name
from quorate_record import evidence
from quorate_record.audit.audit import audit
from quorate_record.audit.reader import read_record as parse_record
from quorate_record.audit.report import Report
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.crypto.trustee_keys import TrusteeKeys, derive_keys
from quorate_record.evidence import Evidence
from quorate_record.formats import archive, signed_messages
from quorate_record.formats.ballots import Board, BoardRow
from quorate_record.formats.definition import ID_BYTES, Definition, format_fingerprint
from quorate_record.formats.signed_messages import Head, Signed
from quorate_record.formats.tally import Attestation, Opening, Outcome
from quorate_record.trustees import decrypt, key_recovery, session
from quorate_record.trustees.decrypt import AuditedRecord, DecryptionContext, require_ready
from quorate_record.trustees.files import AllAccepted, RecoveryShares
from quorate_record.trustees.session import MADE, SigningLog, TrusteeSession
from quorate_record.voters.ballot_file import BallotFile
from quorate_record.voters.verify import complaint, verify

Files = Mapping[str, bytes]
Change = Callable[[Sequence[bytes]], Iterable[bytes]]
_LATE = (archive.OUTCOME, archive.OUTCOME_SIGNED, archive.FINAL)
_COLLUDING_NODES = (1, 2)
"""A majority of the three nodes."""


@dataclass(frozen=True, slots=True)
class Attempt:
    """One attack. The audit must blame the parties in `expected`, and blamed those in `found`."""

    what: str
    expected: tuple[str, ...]
    found: tuple[str, ...]
    reason: str

    @property
    def is_detected(self) -> bool:
        """Whether the audit noticed it and blamed exactly the right parties."""
        return bool(self.reason) and self.found == self.expected


@dataclass(frozen=True, slots=True)
class Tampering:
    """A finished election, the `files` of its record, and everybody's keys."""

    definition: Definition
    files: Files
    trustees: Sequence[Ed25519PrivateKey]
    nodes: Sequence[Ed25519PrivateKey]
    ballots: Sequence[BallotFile]

    def attempts(self) -> Iterator[Attempt]:
        """Run each attack in turn."""
        first = self.definition.trustees[0].name
        both = tuple(f"node {self.definition.nodes[node - 1].name}" for node in _COLLUDING_NODES)
        yield _attempt("a trustee drops a ballot", (f"trustee {first}",), self._miscounted())
        yield _attempt("a trustee swaps a ballot", (f"trustee {first}",), self._swapped())
        ballot, signers = self._receipted()
        signed = tuple(f"node {self.definition.nodes[node - 1].name}" for node in signers)
        yield _attempt("most nodes lose a ballot that was signed for", signed, self._lost(ballot))
        yield _attempt("most nodes add a ballot for somebody", both, self._stuffed())
        yield _attempt("most nodes count wrongly", both, self._wrongly_counted())
        yield _attempt("a node tells two stories", both[1:], self._equivocation())
        yield _attempt("somebody alters a copy of the record", (), self._altered())

    def _miscounted(self) -> Report:
        """Drop a ballot from the first layer without accounting for it."""
        return self._audit(self._first_layer(lambda entries: entries[1:]))

    def _swapped(self) -> Report:
        """Replace a ballot. Only its voter can notice and prove that."""
        ballot = self.ballots[0]
        dropped = ballot.sealed().layers[1]
        size = self.definition.entry_bytes(1)
        files = self._first_layer(
            lambda entries: sorted([*(each for each in entries if each != dropped), bytes(size)])
        )
        found = self._audit(files)
        record = parse_record(dict(files), Report())
        made = None if record is None else complaint(ballot, record)
        if made is None or not found.is_good:
            return found
        written = evidence.write(made.evidence)
        return self._audit(files, complaints={"the complaint": written})

    def _receipted(self) -> tuple[BallotFile, list[int]]:
        """Return the ballot with the most receipts from colluding nodes, and those nodes.

        One of them may have been down when it was cast.
        """
        signers = [
            (ballot, sorted(ballot.receipt.signers(self.definition) & set(_COLLUDING_NODES)))
            for ballot in self.ballots
            if ballot.receipt is not None
        ]
        return max(signers, key=lambda found: len(found[1]))

    def _lost(self, ballot: BallotFile) -> Report:
        """Drop a ballot from the board although its voter has a receipt."""
        rows = [row for row in self._rows() if row.key != ballot.key]
        files = self._closed(rows, _COLLUDING_NODES)
        receipt = b"" if ballot.receipt is None else ballot.receipt.written
        return self._audit(files, receipts={"the receipt": receipt})

    def _stuffed(self) -> Report:
        """Add a ballot for somebody who did not vote, without their key."""
        rows = self._rows()
        false = rows[0]._replace(number=rows[-1].number + 1, key=bytes([7]) * 32)
        return self._audit(self._closed([*rows, false], _COLLUDING_NODES))

    def _wrongly_counted(self) -> Report:
        outcome = Outcome.read(self.files[archive.OUTCOME])
        first, *others = outcome.questions
        blank = first.get("blank")
        more = {**first, "blank": (blank if isinstance(blank, int) else 0) + 5}
        wrong = replace(outcome, questions=(more, *others))
        message = signed_messages.outcome(self.definition.e, wrong.hash)
        act = Attestation.read(self.files[archive.OUTCOME_SIGNED]).act
        signed = Attestation(act, self._signed(message, _COLLUDING_NODES))
        return self._audit(
            {
                **self.files,
                archive.OUTCOME: wrong.written,
                archive.OUTCOME_SIGNED: signed.written,
            }
        )

    def _equivocation(self) -> Report:
        """Have one node sign two different boards, each with a different second signer."""
        rows = self._rows()
        one = self._closed(rows, (1, 2))
        other = self._closed(rows[1:], (2, 3))
        return self._audit(one, others={"another copy": other})

    def _altered(self) -> Report:
        last = archive.list_name(len(self.definition.trustees), 1)
        return self._audit({**self.files, last: self.files[last][self.definition.padded :]})

    # ------------------------------------------------------------------ forging

    def _rows(self) -> list[BoardRow]:
        return [BoardRow.read(row) for row in self.files[archive.BOARD_ROWS].splitlines()]

    def _closed(self, rows: Sequence[BoardRow], nodes: Sequence[int]) -> Files:
        """Return the record at the close of voting, with a board of these rows."""
        files = {name: content for name, content in self._up_to(0).items() if name != archive.BOARD}
        files[archive.BOARD_ROWS] = b"".join(row.written + b"\n" for row in rows)
        listed = (archive.BOARD_ROWS, archive.ROLL, archive.ACTIONS)
        ballots, roll, actions = (Head.of(files[name].splitlines()) for name in listed)
        board = Board(actions, ballots, roll)
        message = board.message(self.definition.e)
        board = replace(board, signatures=self._signed(message, nodes))
        return files | {archive.BOARD: board.written}

    def _first_layer(self, change: Change) -> Files:
        """Return the record after the first layer, with a changed list that the trustee signs."""
        files = self._up_to(1)
        size = self.definition.entry_bytes(1)
        listed = archive.list_name(1, 1)
        account = archive.account_name(1, 1)
        entries = [files[listed][at : at + size] for at in range(0, len(files[listed]), size)]
        others = list(change(entries))
        opening = replace(Opening.read(files[account]), after=Head.of(others).root)
        opening = replace(opening, kept=len(others))
        board = Board.read(files[archive.BOARD]).message(self.definition.e)
        signature = self.trustees[0].sign(opening.message(self.definition.e, board))
        return files | {
            listed: b"".join(others),
            account: replace(opening, signature=signature).written,
        }

    def _up_to(self, layer: int) -> dict[str, bytes]:
        """Return the record as it was after `layer` layers were decrypted."""
        later = tuple(f"layer-{number}/" for number in range(layer + 1, 8))
        files = {
            name: content
            for name, content in self.files.items()
            if name not in _LATE and not name.startswith(later)
        }
        rows = files[archive.ACTIONS].splitlines(keepends=True)
        closed = next(at for at, row in enumerate(rows, 1) if b'"what":"close"' in row)
        return files | {archive.ACTIONS: b"".join(rows[:closed])}

    def _signed(self, message: bytes, nodes: Iterable[int]) -> tuple[Signed, ...]:
        return tuple(Signed(node, self.nodes[node - 1].sign(message)) for node in nodes)

    def _audit(
        self,
        files: Files,
        *,
        others: Mapping[str, Files] | None = None,
        complaints: Mapping[str, bytes] | None = None,
        receipts: Mapping[str, bytes] | None = None,
    ) -> Report:
        records = {"the record": files, **(others or {})}
        return run_audit(
            AuditRequest(
                records={name: self._packed(each) for name, each in records.items()},
                e=self.definition.e,
                evidence=complaints or {},
                receipts=receipts or {},
            )
        )

    def _packed(self, files: Files) -> bytes:
        kept = {name: content for name, content in files.items() if name != archive.CONTENTS}
        return b"".join(archive.write(self.definition.e, kept))


def _attempt(what: str, expected: tuple[str, ...], report: Report) -> Attempt:
    reason = ""
    if report.findings:
        first = next((each for each in report.findings if each.parties), report.findings[0])
        reason = f"{first.where}: {first.what}"
    return Attempt(what, tuple(sorted(expected)), tuple(sorted(report.parties)), reason)


GROUP = "members"
SEED_BYTES = 32
SALT_BYTES = 16
NUMBERS = 10**12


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
            secrets.randbelow(NUMBERS) + 1,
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
        self.desk = TrusteeSession(self.keys, election_id, log)

    def open(
        self, files: Mapping[str, bytes], helps: Sequence[RecoveryShares] = ()
    ) -> dict[str, bytes]:
        """Decrypt this trustee's layer or, given `helps`, that of a trustee who lost a key."""
        visit = self.visit(files)
        if helps:
            means = key_recovery.recover_key(visit, helps)
        else:
            require_ready(visit, self.desk.number)
            means = decrypt.LayerKey(self.desk.number, self.keys.opening)
        decrypt.begin(visit, means.layer)
        return decrypt.open_ballots(visit, means)

    def visit(
        self, files: Mapping[str, bytes], known: Sequence[Evidence] = ()
    ) -> DecryptionContext:
        """Audit a record, and return the context for working on it."""
        case = AuditedRecord.read(files, self.desk.definition())
        return DecryptionContext(self.desk, case, time.time_ns() // 1000, known)


TRUSTEES = ("Ada", "Bea", "Cyn")
CHOICES = ("red", "green", "blue")
SIGNED_WITHIN_S = 120.0
VOTING_TIME = timedelta(days=1)
"""Voting is closed by hand after the last ballot, however slow the machine is."""
MAX_CONCURRENT_VOTERS = 4
POLL_INTERVAL_S = 0.2
RECEIPT_KEY = "data/receipts/key.pem"
"""The path of the receipt key in a node's folder."""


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
        found_out = bool(self.attempts) and all(each.is_detected for each in self.attempts)
        return found_out and not self.findings and not self.lost and self.cast == self.voters


async def run_sealed(directory: Path, voters: int, seed: int, stage: Display) -> SealedReport:
    """Hold a sealed election in a new cluster. Raises QuorateError if it can't be carried out."""
    began = time.monotonic()
    demo = _Demo(directory, voters, seed, stage)
    await demo.run()
    demo.tamper()
    demo.report.took_s = time.monotonic() - began
    return demo.report


class _Demo(Demo):
    def __init__(self, directory: Path, voters: int, seed: int, stage: Display) -> None:
        super().__init__(directory, stage)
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
            self._stage.show(
                f"{', '.join(TRUSTEES)} have accepted. Every letter has this fingerprint:"
            )
            self._stage.show(f"  {self.report.e}", style="bold")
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
        asked = Asked(ELECTION, (question,), (GROUP,), ends_us=ends_us, close_by_hand=True)
        terms = SealedTerms(
            TRUSTEES, min_cast=1, min_class=1, wait_board=0, wait_last=0, complaints=0
        )
        public = {each.name: each.keys.public(each.name) for each in self._trustees}
        written = WrittenElection(ELECTION, asked, terms)
        definition = await client.define_sealed(written, self._id, public)
        _check_done(await client.freeze_roll(definition))
        accepts = tuple(session.accept(each.desk, definition).accept for each in self._trustees)
        everything = AllAccepted(definition.e, accepts)
        checked = tuple(session.check(each.desk, everything).checked for each in self._trustees)
        _check_done(await client.announce_sealed(definition, accepts, checked))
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
                self.profile, supervisor, ledger, len(self._voters), self._stage
            )

        title = f"casting {len(self._voters)} sealed ballots"
        async with AsyncClient(self.profile) as client:
            with self._stage.part(title, len(self._voters)) as show:
                voting = [vote(client, voter) for voter in self._voters]
                await wait_first(
                    wait_all([*voting, kill()]), self._stage.follow(lambda: ledger.settled, show)
                )
                show(ledger.settled)
        self.report.cast = ledger.settled

    async def _open(self, client: AsyncClient, definition: Definition) -> None:
        """Decrypt the layers. Ada and Cyn rebuild the key that Bea has lost."""
        ada, bea, cyn = self._trustees
        e = definition.e
        await client.put_opening(e, ada.open(await self._record(client, e)))
        self._stage.show(
            f"{ada.name} has opened her layer; {bea.name} has lost her key", style="yellow"
        )
        files = await self._record(client, e)
        takes = key_recovery.offer_takeover(cyn.desk, cyn.visit(files).audited, 2)
        _check_done(await client.submit_action("lost", takes.payload, act_id=takes.action_id))
        files = await self._record(client, e)
        help_of_ada = key_recovery.release_shares(ada.visit(files))
        await client.put_opening(e, cyn.open(files, [help_of_ada]))
        self._stage.show(f"{ada.name} and {cyn.name} have rebuilt it, and decrypted with it")
        await client.put_opening(e, cyn.open(await self._record(client, e)))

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
        self.report.findings = [f"{found.where}: {found.what}" for found in report.findings]
        if record is None:
            return
        self.report.lost = [
            voter.by.name
            for voter in self._voters
            if not verify(
                read_sealed_ballot(self._ballot(voter)), voter.number, record, report
            ).is_good
        ]

    def tamper(self) -> None:
        """Tamper with copies of the record, and note what the audit finds."""
        ballots = [read_sealed_ballot(self._ballot(voter)) for voter in self._voters]
        definition = ballots[0].definition
        files = {name: data for name, data in self._files.items() if name != archive.CONTENTS}
        nodes = [_receipt_key(self._folder, node.name) for node in definition.nodes]
        signing = [trustee.keys.signing for trustee in self._trustees]
        self.report.attempts += Tampering(definition, files, signing, nodes, ballots).attempts()

    async def _record(self, client: AsyncClient, e: bytes) -> dict[str, bytes]:
        path = self._folder / f"{ELECTION}{archive.SUFFIX}"
        await client.fetch_record(e, path)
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


def _check_done(act: ActionResult) -> None:
    if act.outcome != ActionOutcome.DONE:
        raise QuorateError(f"an action was refused: {act.outcome} {act.refused_because}".strip())


def _receipt_key(folder: Path, node: str) -> Ed25519PrivateKey:
    """Read a node's receipt key from its data folder."""
    key = load_pem_private_key((folder / "nodes" / node / RECEIPT_KEY).read_bytes(), None)
    if not isinstance(key, Ed25519PrivateKey):
        raise QuorateError(f"{node} has no key for receipts")
    return key


OPEN_MINUTES = 20
MEMBERS = ("Dee Dunn", "Eli East", "Fay Fox", "Gus Gold", "Hal Hill", "Ida Ives", "Jon Jay")
_BOARD = """\
name = "board"
groups = ["members"]
trustees = ["Ada", "Bea", "Cyn"]       # play each in turn, or ask two friends
ends = {ends}     # change it before `freeze`, if you need longer

min_class = 1                          # a real election has none of these lines
min_cast = 1
wait_board = 0
wait_last = 0
complaints = 0

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann Archer", "Ben Bold"]
"""


class Rehearsed:
    """The result of a rehearsal, which has no checks."""

    passed = True


async def rehearse(directory: Path, stage: Display) -> Rehearsed:
    """Run a new cluster in `directory`, with sample files beside it, until cancelled."""
    provision(directory, plan_on_free_ports(NODES))
    profile = Profile.load(directory)

    def note(event: Event) -> None:
        stage.show(event.line, style=event.style)

    async with Supervisor(directory, profile, note, restart=True, needed=NODES) as supervisor:
        await wait_first(_prepare_rehearsal(profile, directory, stage), supervisor.failed())
    return Rehearsed()


async def _prepare_rehearsal(profile: Profile, directory: Path, stage: Display) -> None:
    await wait_until_ready(profile, lambda _: None)
    office = directory.parent / "office"
    office.mkdir()
    ends = datetime.now().astimezone().replace(microsecond=0) + timedelta(minutes=OPEN_MINUTES)
    (office / "board.toml").write_text(_BOARD.format(ends=ends.isoformat()))
    listed = "".join(f"{name},members\n" for name in MEMBERS)
    (office / "members.csv").write_text(f"name,group\n{listed}")
    for name in ("ada", "bea", "cyn"):
        (directory.parent / name).mkdir()
    stage.show("")
    stage.show("The cluster runs until you press Ctrl-C. In a second terminal:", style="bold")
    for line in (
        f"cd {office}",
        f"export QUORATE_CLUSTER={directory}",
        "quorate roll import members.csv --codes letters.csv",
        "quorate election draft board.toml",
    ):
        stage.show(f"  {line}")
    stage.show("Each command says what comes next, as does quorate election status board.toml")
    stage.show("The trustees have folders of their own: ../ada, ../bea and ../cyn.")
    await asyncio.Event().wait()
