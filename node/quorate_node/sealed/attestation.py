"""A node's attestations of a sealed election: announced, board, outcome and final.

Rule 1: a node signs only what it has computed itself, and only one statement of each kind. The
statement goes into the signed log first, so after a crash the same bytes are signed again.
Rule 2: before it signs the board, it compares it with the other nodes' signed logs. It signs
without a node only after a minute of its own failed attempts to reach it, which may have begun
before the close, and after one more brief attempt. It keeps trying until there is an outcome.
Rule 3: it never signs a board that one of its own receipts contradicts.
Rule 4: if a ballot with a receipt is missing from the board, or the last trustee lost many ballots,
it signs no outcome until officers let the election continue.
Rule 5: if it may have lost part of its signed log, it reports `restored` in the audit log.
Rule 6: after a restore from a backup it signs only an outcome and a final statement, with a key of
the old cluster, and only once an officer has resumed the election.
"""

import asyncio
import logging
from collections import Counter, deque
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from functools import partial
from time import monotonic
from typing import NamedTuple, Protocol

from quorate_node.sealed.comparison import BallotIds, BoardComparer
from quorate_node.sealed.receipts import ReceiptSigner
from quorate_node.sealed.record.blobs import StoreError
from quorate_node.timers import wait_for_change
from quorate_proto.internal.command_pb2 import Attest, Command, PutNote
from quorate_proto.signing.encoding import to_base64, to_json
from quorate_record.formats.ballots import BoardRow
from quorate_record.formats.definition import Definition, format_fingerprint
from quorate_record.formats.signed_messages import Head, Signer
from quorate_record.formats.tally import Opening, has_many_losses
from quorate_replication import ClusterError, Elections, Outcome, Replica
from quorate_replication.state.ballot_box.sealed import AcceptedBallot, SealedBox
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.sealed import history_of
from quorate_replication.state.roll.voters import unpack


class NodeInfo(NamedTuple):
    """This node's name and CAs, which a definition must match."""

    name: str
    authorities: Callable[[], Collection[bytes]]
    """The SHA-256 of each CA's SubjectPublicKeyInfo."""


async def definition_problem(
    definition: Definition, own: NodeInfo, key: bytes, replica: Replica
) -> str:
    """Return why this node will not attest a definition, or "". `key` is its receipt key."""
    cluster = await replica.read(lambda state: state.signed.log.cluster)
    if definition.cluster != cluster or definition.ca not in own.authorities():
        return "it names another cluster, or another authority"
    if Signer(own.name, key) not in definition.nodes:
        return "it lists this node with another name or key"
    if definition.meeting or definition.codes:  # the state machine has compared its voters
        return ""
    holders = {each.weight: each.holders for each in definition.classes}
    if await _holders(definition, replica) != holders:
        return "its numbers of voters by weight differ from the roll's"
    return ""


async def _holders(definition: Definition, replica: Replica) -> dict[int, int]:
    """Return the number of voters with each weight when the roll was frozen."""

    def query(state: Elections) -> tuple[SortedView[bytes], Collection[int]]:
        freeze = state.freezes.get(definition.election_id)
        return state.roll.freeze(), frozenset(() if freeze is None else freeze.added)

    roll, added = await replica.read(query)
    return await asyncio.to_thread(_count, definition, roll, added)


def _count(
    definition: Definition, roll: SortedView[bytes], added: Collection[int]
) -> dict[int, int]:
    voters = (unpack(packed) for _, packed in roll.in_order())
    held = Counter(
        definition.class_of(voter.weight)
        for voter in voters
        if voter.registered
        and voter.number
        and voter.number not in added
        and voter.group in definition.groups
    )
    deque(roll.dismantle(), maxlen=0)
    return dict(held)


log = logging.getLogger(__name__)

TIMEOUT_S = 5.0
COMPARE_TIMEOUT_S = 60.0
"""How long a node is asked in vain before the board is signed without it."""
LAST_TRY_S = 0.2
"""How long such a node then has to respond. Any response ends its silence, and it is waited for."""


class DocumentSource(Protocol):
    """Builds and stores the documents to attest (see `DocumentBuilder`)."""

    async def board(self, e: bytes, /) -> Head:
        """Return the head of the board's rows."""
        ...

    async def rows(self, e: bytes, /) -> Iterable[bytes]:
        """Return the board's rows."""
        ...

    async def accounts(self, e: bytes, /) -> Iterable[Opening]:
        """Return the accounts of the last layer that was opened."""
        ...

    async def outcome(self, e: bytes, /) -> bytes:
        """Return the hash of the outcome."""
        ...


def is_dormant(sealed: SealedBox, lost: Collection[bytes]) -> bool:
    """Return whether there is nothing to attest or report, as is normal during voting."""
    is_open = sealed.is_announced and not sealed.closed and sealed.last_actions is None
    return is_open and sealed.e not in lost


class ElectionAttester:
    """Attests the election with the hash `e`."""

    def __init__(  # noqa: PLR0913, PLR0917 - one for each dependency
        self,
        e: bytes,
        own: NodeInfo,
        replica: Replica,
        receipts: ReceiptSigner,
        comparer: BoardComparer,
        documents: DocumentSource,
    ) -> None:
        self._e = e
        self._own = own
        self._replica = replica
        self._receipts = receipts
        self._comparer = comparer
        self._documents = documents
        self.is_over = self.is_dormant = False
        self._reported_loss = False
        self._refused: set[int] = set()  # kinds that it will not sign
        self._board: tuple[Head, BallotIds] | None = None
        self._compared: set[str] = set()
        self._asking: dict[Signer, asyncio.Task[list[PutNote] | None]] = {}
        self._wait_until = 0.0
        self._waits_because = ""

    async def advance(self) -> None:
        """Take the next possible step. Raises ClusterError, StoreError and OSError."""
        sealed, annulled = await self._replica.read(self._read_state)
        definition = sealed.terms
        if sealed.restored is not None:
            await self._advance_restored(sealed)
            return
        await self._report_loss(definition)
        self.is_dormant = is_dormant(sealed, self._receipts.signed_log.lost)
        if sealed.last_actions is not None:
            await self._attest(sealed, Attest.KIND_FINAL, b"")
            self.is_over = Attest.KIND_FINAL in sealed.attested
            self._receipts.signed_log.release(self._e)
            self._comparer.release(self._e)
        elif not annulled and not sealed.is_announced:
            if not self._owes(sealed, Attest.KIND_ANNOUNCED):
                return
            key = self._receipts.public_key
            if problem := await definition_problem(definition, self._own, key, self._replica):
                self._refuse(Attest.KIND_ANNOUNCED, problem)
            await self._attest(sealed, Attest.KIND_ANNOUNCED, b"")
        elif not annulled and sealed.closed and not sealed.outcome:
            await self._attest_board(sealed)
            if self._owes(sealed, Attest.KIND_OUTCOME) and sealed.counted_actions is not None:
                await self._attest_outcome(sealed)

    async def _advance_restored(self, sealed: SealedBox) -> None:
        """Apply rule 6. The old nodes have compared the board, and these signed no receipts."""
        log = await self._replica.read(lambda state: state.audit_log.freeze())
        self.is_over = Attest.KIND_FINAL in sealed.attested or not sealed.may_be_signed(log)
        if self.is_over:
            return
        if sealed.last_actions is not None:
            await self._attest(sealed, Attest.KIND_FINAL, b"")
        elif self._owes(sealed, Attest.KIND_OUTCOME) and sealed.counted_actions is not None:
            await self._attest_outcome(sealed)

    def _read_state(self, state: Elections) -> tuple[SealedBox, bool]:
        election = state.sealed(self._e)
        if election is None:
            raise LookupError("a sealed election has gone")
        return election.box.copy(), bool(election.annulled_because)

    # ------------------------------------------------------------------ signing

    def _number(self, sealed: SealedBox) -> int:
        """Return this node's number in the definition, or 0 if its key is not listed."""
        own = self._receipts.statement_keys if sealed.restored else [self._receipts.public_key]
        return next((at for at, node in enumerate(sealed.terms.nodes, 1) if node.key in own), 0)

    def _owes(self, sealed: SealedBox, kind: int) -> bool:
        """Return whether a statement of this kind is wanted, and this node has not signed one."""
        number = self._number(sealed)
        given = any(number in signed for (of, _), signed in sealed.pending.items() if of == kind)
        return number > 0 and not given and kind not in self._refused | sealed.attested.keys()

    async def _attest(
        self, sealed: SealedBox, kind: "Attest.Kind.ValueType", subject: bytes
    ) -> None:
        """Record a statement in the signed log, sign it, and propose it."""
        message = sealed.message(kind, subject)
        if message is None or not self._owes(sealed, kind):
            return
        terms = sealed.terms
        number = self._number(sealed)
        name = terms.election_id if kind == Attest.KIND_ANNOUNCED else self._e
        key = terms.nodes[number - 1].key
        signature = await self._receipts.sign_statement(kind, name, message, key)
        if signature is None:
            self._refuse(kind, "it has already signed a conflicting statement")
            return
        attest = Attest(
            election=self._e,
            kind=kind,
            node=number,
            subject=subject,
            signature=signature,
        )
        outcome = await self._replica.propose(Command(attest=attest), TIMEOUT_S)
        if outcome is not Outcome.ACCEPTED:
            self._refuse(kind, f"the cluster refused its signature: {outcome.name}")

    def _refuse(self, kind: int, why: str) -> None:
        self._refused.add(kind)
        what = Attest.Kind.Name(kind).removeprefix("KIND_").lower()  # type: ignore[arg-type]
        log.error("election %s: this node signs no %r: %s", format_fingerprint(self._e), what, why)

    # ------------------------------------------------------------------ the board

    async def _attest_board(self, sealed: SealedBox) -> None:
        """Compare the board, and sign it once all nodes have responded or are given up on."""
        nodes = {node.name for node in sealed.terms.nodes}
        if self._compared >= nodes and not self._owes(sealed, Attest.KIND_BOARD):
            return
        head = await self._documents.board(self._e)
        if self._board is None or self._board[0] != head:
            ballots = map(self._cast_in, await self._documents.rows(self._e))
            await self._receipts.seal(self._e, head.count, ballots)
            rows = await self._documents.rows(self._e)
            self._board = head, await asyncio.to_thread(BallotIds.of_board, rows)
            self.stop_asking()
            self._compared, self._wait_until = set(), monotonic() + COMPARE_TIMEOUT_S
        await self._compare(sealed, self._board[1])
        if all(map(self._can_sign_without, self._uncompared(sealed))):
            await self._attest(sealed, Attest.KIND_BOARD, head.written)

    def _uncompared(self, sealed: SealedBox) -> list[Signer]:
        return [node for node in sealed.terms.nodes if node.name not in self._compared]

    def _is_own(self, node: Signer) -> bool:
        return node.key == self._receipts.public_key

    def _is_gone(self, node: Signer) -> bool:
        return not self._is_own(node) and self._comparer.silent_s(node.name) >= COMPARE_TIMEOUT_S

    def _can_sign_without(self, node: Signer) -> bool:
        """Apply rules 2 and 3. A node that responds, but never in full, has a minute per board."""
        return self._is_gone(node) or (not self._is_own(node) and monotonic() > self._wait_until)

    def _cast_in(self, written: bytes) -> AcceptedBallot:
        row = BoardRow.read(written)
        return AcceptedBallot(self._e, row.number, row.key, row.ballot, row.signature)

    async def _compare(self, sealed: SealedBox, board: BallotIds) -> None:
        """Compare the board with every node not yet reached, including this one.

        A request to a node that is gone continues in the background, and a later call takes it up.
        """
        await self._take_comparisons()
        for node in self._uncompared(sealed):
            if node not in self._asking:
                asking = self._comparer.missing(self._e, node, board)
                self._asking[node] = asyncio.create_task(asking)
        if self._asking and self._owes(sealed, Attest.KIND_BOARD):
            await asyncio.wait(self._asking.values(), timeout=LAST_TRY_S)
        while awaited := [
            task for node, task in self._asking.items() if not (task.done() or self._is_gone(node))
        ]:
            await asyncio.wait(awaited, timeout=LAST_TRY_S)
        await self._take_comparisons()

    def stop_asking(self) -> None:
        """Cancel the comparisons that are under way."""
        while self._asking:
            self._asking.popitem()[1].cancel()

    async def _take_comparisons(self) -> None:
        """Report what the finished comparisons have shown."""
        while node := next((node for node, task in self._asking.items() if task.done()), None):
            shown = self._asking.pop(node).result()
            if shown is None:
                continue
            if shown and self._is_own(node):
                self._refuse(Attest.KIND_BOARD, "it lacks a ballot that this node has signed for")
            for row in shown:
                await self._replica.propose(Command(put_note=row), TIMEOUT_S)
            self._compared.add(node.name)

    # ------------------------------------------------------------------ the outcome

    async def _attest_outcome(self, sealed: SealedBox) -> None:
        """Count and sign the outcome, unless officers must decide first (rule 4)."""
        life = await self._replica.read(lambda state: history_of(state, sealed).copy())
        waived = {each for advance in life.overrides for each in advance.evidence}
        after_last = len(sealed.terms.trustees) + 1
        reason = ""
        if set(life.differs) - waived:
            reason = "a ballot with a receipt is not on the board"
        elif not any(each.layer == after_last for each in life.overrides):
            accounts = await self._documents.accounts(self._e)
            if any(map(has_many_losses, accounts)):
                reason = "the last trustee has lost many ballots"
        if not reason:
            counted = await self._documents.outcome(self._e)
            await self._attest(sealed, Attest.KIND_OUTCOME, counted)
        elif reason != self._waits_because:
            what = "%s: officers must let the election %s go on, or annul it"
            log.warning(what, reason, format_fingerprint(self._e))
        self._waits_because = reason

    # ------------------------------------------------------------------ lost signed log

    async def _report_loss(self, definition: Definition) -> None:
        """Report that this node may have signed for ballots that its signed log lacks."""
        names = [node.name for node in definition.nodes]
        lost = self._e in self._receipts.signed_log.lost and self._own.name in names
        if lost and not self._reported_loss:
            fields = {"election": to_base64(self._e), "node": names.index(self._own.name) + 1}
            note = PutNote(what="restored", object=to_json(fields))
            await self._replica.propose(Command(put_note=note), TIMEOUT_S)
            self._reported_loss = True


POLL_S = 1.0
RETRY_S = 0.05


class AttestationService:
    """Runs an `ElectionAttester` for each sealed election that needs one.

    `clock_is_sane` returns whether this machine's clock agrees with the other members'.
    """

    def __init__(  # noqa: PLR0913, PLR0917 - one for each dependency
        self,
        own: NodeInfo,
        replica: Replica,
        receipts: ReceiptSigner,
        comparer: BoardComparer,
        documents: DocumentSource,
        clock_is_sane: Callable[[], bool],
    ) -> None:
        self._replica = replica
        self._receipts = receipts
        self._clock_is_sane = clock_is_sane
        self._attester_for: Callable[[bytes], ElectionAttester] = lambda e: ElectionAttester(
            e, own, replica, receipts, comparer, documents
        )

    async def run(self) -> None:
        """Run one task for each election, since any of them may wait for an unreachable node."""
        await self._begin()
        running = dict[bytes, asyncio.Task[None]]()
        async with asyncio.TaskGroup() as tasks:
            while True:
                since = self._replica.changes
                lost = self._receipts.signed_log.lost
                due = await self._replica.read(partial(_due, lost=lost))
                for e in due:
                    if e not in running or running[e].done():
                        election = self._drive(self._attester_for(e))
                        running[e] = tasks.create_task(election, name="a sealed election")
                await wait_for_change(self._replica, since, POLL_S if due else None)

    async def _begin(self) -> None:
        """If the signed log is new, record which elections were already in progress."""
        signed_log = self._receipts.signed_log
        while not signed_log.has_begun:
            with suppress(ClusterError):
                in_progress = await self._replica.read_latest(_in_progress, TIMEOUT_S)
                await asyncio.to_thread(signed_log.begin, in_progress)
            await asyncio.sleep(RETRY_S)

    async def _drive(self, election: ElectionAttester) -> None:
        logged = ""
        while not (election.is_over or election.is_dormant):
            since = self._replica.changes
            try:
                if self._clock_is_sane():  # every proposal carries a clock reading
                    await election.advance()
            except (StoreError, OSError) as error:
                if str(error) != logged:
                    log.warning("a sealed election has to wait: %s", error)
                logged = str(error)
            except ClusterError as error:
                log.debug("a sealed election has to wait: %s", error)
            await wait_for_change(self._replica, since, POLL_S)
        election.stop_asking()


def _due(state: Elections, lost: Collection[bytes]) -> list[bytes]:
    """Return the elections with something to attest or report. See `SignedLog.lost`."""
    boxes = (election.box for election in state.all_sealed())
    due = (b for b in boxes if Attest.KIND_FINAL not in b.attested and not is_dormant(b, lost))
    return [box.e for box in due if box.may_be_signed(state.audit_log.freeze())]


def _in_progress(state: Elections) -> list[bytes]:
    """Return the elections in which ballots may have been signed for."""
    boxes = (election.box for election in state.all_sealed())
    return [box.e for box in boxes if box.is_announced and box.last_actions is None]
