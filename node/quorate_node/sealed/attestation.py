"""A node's attestations of a sealed election: announced, board, outcome and final.

An attestation is a statement about the election that the node signs with its receipt key. The
election moves on to its next stage once a majority of the nodes has signed the same statement. The
four kinds, in their order, say:

- announced: the definition agrees with this node's state. Voting can then begin.
- board: these are all the ballots that were cast. The trustees can then decrypt them.
- outcome: this is the count of the decrypted ballots.
- final: the election's audit log ends here, after officers have confirmed or annulled it.

`AttestationService` runs in the background on every node. `sealed/__init__.py` defines the terms.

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
Rule 7: before it signs a confirmation as final, it recounts the review of write-ins, if there is
one. Readers of a members' copy cannot, and rely on this signature. Without the ballots it waits.
"""

import asyncio
import logging
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import suppress
from functools import partial
from time import monotonic
from typing import Any, NamedTuple, Protocol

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
from quorate_record.write_in_review import Accepted, accepted_in, write_review
from quorate_replication import ClusterError, Elections, Outcome, Replica
from quorate_replication.state.ballot_box.sealed import AcceptedBallot, SealedBox
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.roll.voters import unpack

log = logging.getLogger(__name__)


class NodeInfo(NamedTuple):
    """This node's name and CAs, which a definition must match."""

    name: str
    authorities: Callable[[], Collection[bytes]]
    """Returns the SHA-256 of each CA's SubjectPublicKeyInfo."""


async def definition_problem(
    definition: Definition, node_info: NodeInfo, key: bytes, replica: Replica
) -> str:
    """Return why this node will not attest a definition, or "". `key` is its receipt key."""
    cluster = await replica.read(lambda state: state.signed.log.cluster)
    if definition.cluster != cluster or definition.ca not in node_info.authorities():
        return "it names another cluster, or another authority"
    if Signer(node_info.name, key) not in definition.nodes:
        return "it lists this node with another name or key"
    # With a meeting or its own codes, the state machine has already compared the numbers of voters.
    if definition.meeting or definition.codes:
        return ""

    # The definition states how many voters have each weight, and calls them the weight's holders.
    declared_holders = {
        weight_class.weight: weight_class.holders for weight_class in definition.classes
    }
    if await _read_holders(definition, replica) != declared_holders:
        return "its numbers of voters by weight differ from the roll's"
    return ""


async def _read_holders(definition: Definition, replica: Replica) -> dict[int, int]:
    """Return the number of voters with each weight when the roll was frozen for the election."""

    def query(state: Elections) -> tuple[SortedView[bytes], Collection[int]]:
        freeze = state.freezes.get(definition.election_id)
        added_numbers = frozenset(() if freeze is None else freeze.added)
        return state.roll.freeze(), added_numbers

    roll, added_numbers = await replica.read(query)
    return await asyncio.to_thread(_count_holders, definition, roll, added_numbers)


def _count_holders(
    definition: Definition, roll: SortedView[bytes], added_numbers: Collection[int]
) -> dict[int, int]:
    """Count the election's voters by weight class, except those added since the freeze."""
    holders = Counter[int]()
    for _, packed_voter in roll.in_order():
        voter = unpack(packed_voter)
        if not voter.registered or not voter.number:  # removed, or not on the signed roll
            continue
        if voter.number not in added_numbers and voter.group in definition.groups:
            holders[definition.class_of(voter.weight)] += 1

    for _ in roll.dismantle():  # freeing a large roll at once would hold the interpreter lock
        pass
    return dict(holders)


TIMEOUT_S = 5.0
"""The timeout for a proposal or a read barrier."""
COMPARE_TIMEOUT_S = 60.0
"""How long a node is asked in vain before the board is signed without it."""
LAST_TRY_S = 0.2
"""How long such a node has to answer one last request. After any response it is awaited again."""


class DocumentSource(Protocol):
    """Builds and stores the documents to attest (see `DocumentBuilder`)."""

    async def board(self, election_hash: bytes, /) -> Head:
        """Return the head of the board: the number of its rows, and their Merkle root."""
        ...

    async def rows(self, election_hash: bytes, /) -> Iterable[bytes]:
        """Return the board's rows."""
        ...

    async def accounts(self, election_hash: bytes, /) -> Iterable[Opening]:
        """Return the trustee's accounts of the last decrypted layer: ballots kept and dropped."""
        ...

    async def outcome(self, election_hash: bytes, /) -> bytes:
        """Return the hash of the outcome."""
        ...

    async def review_write_ins(
        self, election_hash: bytes, accepted: Accepted | None, /
    ) -> Mapping[str, Any]:
        """Return the `review` that accepts these spellings, or an `error`."""
        ...


def is_dormant(sealed: SealedBox, lost: Collection[bytes]) -> bool:
    """Return whether there is nothing to attest or report, as is normal during voting.

    `lost` has the hashes of the elections for which this node has a loss to report (rule 5).
    """
    has_ended = sealed.closed or sealed.last_actions is not None  # closed, confirmed or annulled
    is_open = sealed.is_announced and not has_ended
    return is_open and sealed.e not in lost


class ElectionAttester:
    """Signs this node's attestations of one sealed election, as each becomes due."""

    def __init__(  # noqa: PLR0913, PLR0917 - one for each dependency
        self,
        election_hash: bytes,
        node_info: NodeInfo,
        replica: Replica,
        receipts: ReceiptSigner,
        comparer: BoardComparer,
        documents: DocumentSource,
    ) -> None:
        self._election_hash = election_hash
        self._node_info = node_info
        self._replica = replica
        self._receipts = receipts
        self._comparer = comparer
        self._documents = documents
        self.is_over = False
        """Whether nothing is left to sign for this election."""
        self.is_dormant = False
        """Whether voting is under way, with nothing to sign or report until it ends."""
        self._reported_loss = False
        self._refused_kinds: set[int] = set()  # the kinds of statement that it will not sign
        self._hold_reason = ""  # why the outcome waits for officers, as last logged

        # The comparison of rule 2. It begins again if the board changes.
        self._board: tuple[Head, BallotIds] | None = None
        self._compared_names: set[str] = set()  # the nodes whose signed logs were compared with it
        # The comparisons that are not collected yet. Each runs `BoardComparer.missing`.
        self._comparisons: dict[Signer, asyncio.Task[list[PutNote] | None]] = {}
        self._compare_deadline = 0.0  # a monotonic time; see `_can_sign_without`

    async def advance(self) -> None:
        """Take the next possible step. Raises ClusterError, StoreError and OSError."""
        sealed, is_annulled = await self._replica.read(self._read_state)
        if sealed.restored is not None:
            await self._advance_restored(sealed, is_annulled=is_annulled)
            return

        await self._report_loss(sealed.terms)
        self.is_dormant = is_dormant(sealed, self._receipts.signed_log.lost)

        if sealed.last_actions is not None:  # officers have confirmed or annulled the election
            await self._attest_final(sealed, is_annulled=is_annulled)
            self.is_over = Attest.KIND_FINAL in sealed.attested
            self._receipts.signed_log.release(self._election_hash)
            self._comparer.release(self._election_hash)
        elif is_annulled:
            return
        elif not sealed.is_announced:
            await self._attest_announcement(sealed)
        elif sealed.closed and not sealed.outcome:
            await self._attest_board(sealed)
            if self._is_outcome_due(sealed):
                await self._attest_outcome(sealed)

    async def _advance_restored(self, sealed: SealedBox, *, is_annulled: bool) -> None:
        """Take the next step in an election that was restored from a backup (rule 6).

        The old nodes have compared the board. The new ones signed no receipts to compare it with.
        """
        audit_log = await self._replica.read(lambda state: state.audit_log.freeze())
        self.is_over = Attest.KIND_FINAL in sealed.attested or not sealed.may_be_signed(audit_log)
        if self.is_over:
            return
        if sealed.last_actions is not None:
            await self._attest_final(sealed, is_annulled=is_annulled)
        elif self._is_outcome_due(sealed):
            await self._attest_outcome(sealed)

    def _read_state(self, state: Elections) -> tuple[SealedBox, bool]:
        """Return a copy of the election's ballot box, and whether the election is annulled."""
        election = state.sealed(self._election_hash)
        if election is None:
            raise LookupError("a sealed election has gone")
        return election.box.copy(), bool(election.annulled_because)

    # ------------------------------------------------------------------ signing

    def _own_number(self, sealed: SealedBox) -> int:
        """Return this node's number in the definition, or 0 if its key is not listed."""
        own_keys: Collection[bytes] = [self._receipts.public_key]
        if sealed.restored:  # its definition lists the old cluster's keys
            own_keys = self._receipts.statement_keys
        for number, node in enumerate(sealed.terms.nodes, 1):
            if node.key in own_keys:
                return number
        return 0

    def _owes(self, sealed: SealedBox, kind: int) -> bool:
        """Return whether a statement of this kind is wanted, and this node has not signed one."""
        number = self._own_number(sealed)
        if number == 0 or kind in self._refused_kinds or kind in sealed.attested:
            return False
        # `pending` has the signatures that are in the state, but are not a majority yet.
        for (pending_kind, _subject), signatures in sealed.pending.items():
            if pending_kind == kind and number in signatures:
                return False
        return True

    async def _attest(
        self, sealed: SealedBox, kind: "Attest.Kind.ValueType", subject: bytes
    ) -> None:
        """Record a statement in the signed log, sign it, and propose it, if this node owes it.

        `subject` is the board's head or the outcome's hash. The other two kinds have none.
        """
        message = sealed.message(kind, subject)
        if message is None or not self._owes(sealed, kind):  # None: the election is not that far
            return
        definition = sealed.terms
        number = self._own_number(sealed)
        # An announcement is logged under the election's id, so that the node never signs two
        # definitions with the same id.
        name = definition.election_id if kind == Attest.KIND_ANNOUNCED else self._election_hash
        key = definition.nodes[number - 1].key
        signature = await self._receipts.sign_statement(kind, name, message, key)
        if signature is None:
            self._refuse(kind, "it has already signed a conflicting statement")
            return

        attest = Attest(
            election=self._election_hash,
            kind=kind,
            node=number,
            subject=subject,
            signature=signature,
        )
        outcome = await self._replica.propose(Command(attest=attest), TIMEOUT_S)
        if outcome is not Outcome.ACCEPTED:
            self._refuse(kind, f"the cluster refused its signature: {outcome.name}")

    def _refuse(self, kind: int, reason: str) -> None:
        """Decide not to sign a kind of statement, and log the reason."""
        self._refused_kinds.add(kind)
        enum_name = Attest.Kind.Name(kind)  # type: ignore[arg-type]
        kind_name = enum_name.removeprefix("KIND_").lower()
        fingerprint = format_fingerprint(self._election_hash)
        log.error("election %s: this node signs no %r: %s", fingerprint, kind_name, reason)

    # ------------------------------------------------------------------ the announcement

    async def _attest_announcement(self, sealed: SealedBox) -> None:
        """Check the definition against this node's own state, and sign it if it agrees."""
        if not self._owes(sealed, Attest.KIND_ANNOUNCED):
            return
        key = self._receipts.public_key
        problem = await definition_problem(sealed.terms, self._node_info, key, self._replica)
        if problem:
            self._refuse(Attest.KIND_ANNOUNCED, problem)
            return
        await self._attest(sealed, Attest.KIND_ANNOUNCED, b"")

    # ------------------------------------------------------------------ the board

    async def _attest_board(self, sealed: SealedBox) -> None:
        """Compare the board, and sign it once all nodes have responded or are given up on."""
        if not self._uncompared_nodes(sealed) and not self._owes(sealed, Attest.KIND_BOARD):
            return

        head = await self._documents.board(self._election_hash)
        if self._board is None or self._board[0] != head:
            self._board = head, await self._begin_comparison(head)
        _, board_ids = self._board
        await self._compare(sealed, board_ids)

        if all(self._can_sign_without(node) for node in self._uncompared_nodes(sealed)):
            await self._attest(sealed, Attest.KIND_BOARD, head.written)

    async def _begin_comparison(self, head: Head) -> BallotIds:
        """Seal the signed log, forget any earlier comparison, and return the board's ids."""
        rows = await self._documents.rows(self._election_hash)
        await self._receipts.seal(self._election_hash, head.count, map(self._ballot_from_row, rows))

        rows = await self._documents.rows(self._election_hash)  # sealing may have consumed them
        board_ids = await asyncio.to_thread(BallotIds.of_board, rows)

        self.stop_asking()
        self._compared_names = set()
        self._compare_deadline = monotonic() + COMPARE_TIMEOUT_S
        return board_ids

    def _uncompared_nodes(self, sealed: SealedBox) -> list[Signer]:
        return [node for node in sealed.terms.nodes if node.name not in self._compared_names]

    def _is_this_node(self, node: Signer) -> bool:
        return node.key == self._receipts.public_key

    def _is_given_up(self, node: Signer) -> bool:
        """Return whether another node has been silent for too long to wait for it (rule 2)."""
        if self._is_this_node(node):
            return False
        return self._comparer.silent_s(node.name) >= COMPARE_TIMEOUT_S

    def _can_sign_without(self, node: Signer) -> bool:
        """Return whether the board may be signed without comparing it with a node's signed log."""
        if self._is_this_node(node):  # rule 3
            return False
        # A node that responds, but never in full, is not silent. It has a minute for each board.
        return self._is_given_up(node) or monotonic() > self._compare_deadline

    def _ballot_from_row(self, encoded_row: bytes) -> AcceptedBallot:
        row = BoardRow.read(encoded_row)
        return AcceptedBallot(self._election_hash, row.number, row.key, row.ballot, row.signature)

    async def _compare(self, sealed: SealedBox, board: BallotIds) -> None:
        """Compare the board with every node not yet reached, including this one.

        A request to a node that is given up on continues in the background. A later call collects
        its result.
        """
        await self._take_comparisons()
        for node in self._uncompared_nodes(sealed):
            if node not in self._comparisons:
                comparison = self._comparer.missing(self._election_hash, node, board)
                self._comparisons[node] = asyncio.create_task(comparison)

        # Even a node that is given up on gets a brief attempt before the board is signed (rule 2).
        if self._comparisons and self._owes(sealed, Attest.KIND_BOARD):
            await asyncio.wait(self._comparisons.values(), timeout=LAST_TRY_S)
        while awaited := self._awaited_comparisons():
            await asyncio.wait(awaited, timeout=LAST_TRY_S)
        await self._take_comparisons()

    def _awaited_comparisons(self) -> list[asyncio.Task[list[PutNote] | None]]:
        """Return the unfinished comparisons with nodes that are not given up on."""
        return [
            task
            for node, task in self._comparisons.items()
            if not task.done() and not self._is_given_up(node)
        ]

    def stop_asking(self) -> None:
        """Cancel the comparisons that are under way."""
        while self._comparisons:
            _, task = self._comparisons.popitem()
            task.cancel()

    async def _take_comparisons(self) -> None:
        """Put the missing ballots that finished comparisons have found into the audit log."""
        while node := self._next_finished_node():
            missing_ballot_notes = self._comparisons.pop(node).result()
            if missing_ballot_notes is None:  # the node did not respond, and will be asked again
                continue
            if missing_ballot_notes and self._is_this_node(node):
                self._refuse(Attest.KIND_BOARD, "it lacks a ballot that this node has signed for")
            for note in missing_ballot_notes:
                await self._replica.propose(Command(put_note=note), TIMEOUT_S)
            self._compared_names.add(node.name)

    def _next_finished_node(self) -> Signer | None:
        """Return a node whose comparison has finished, if there is one."""
        for node, task in self._comparisons.items():
            if task.done():
                return node
        return None

    # ------------------------------------------------------------------ the outcome

    def _is_outcome_due(self, sealed: SealedBox) -> bool:
        """Return whether the last layer is decrypted, and this node has yet to sign the outcome."""
        return self._owes(sealed, Attest.KIND_OUTCOME) and sealed.counted_actions is not None

    async def _attest_outcome(self, sealed: SealedBox) -> None:
        """Count and sign the outcome, unless officers must decide first (rule 4)."""
        reason = await self._find_hold_reason(sealed)
        if not reason:
            outcome_hash = await self._documents.outcome(self._election_hash)
            await self._attest(sealed, Attest.KIND_OUTCOME, outcome_hash)
        elif reason != self._hold_reason:
            log.warning(
                "%s: officers must let the election %s go on, or annul it",
                reason,
                format_fingerprint(self._election_hash),
            )
        self._hold_reason = reason

    async def _find_hold_reason(self, sealed: SealedBox) -> str:
        """Return why officers must decide before the outcome is signed, or ""."""
        history = await self._replica.read(lambda state: history_of(state, sealed).copy())

        # `differs` has the evidence of ballots that are missing from the board. An override is the
        # officers' permission to continue, and lists the evidence that they have overruled.
        waived_evidence = set[bytes]()
        for override in history.overrides:
            waived_evidence.update(override.evidence)
        if set(history.differs) - waived_evidence:
            return "a ballot with a receipt is not on the board"

        # Officers accept the last trustee's losses with an override for the layer after the last.
        layer_after_last = len(sealed.terms.trustees) + 1
        if any(override.layer == layer_after_last for override in history.overrides):
            return ""
        accounts = await self._documents.accounts(self._election_hash)
        if any(has_many_losses(account) for account in accounts):
            return "the last trustee has lost many ballots"
        return ""

    # ------------------------------------------------------------------ the final statement

    async def _attest_final(self, sealed: SealedBox, *, is_annulled: bool) -> None:
        """Sign the end of the audit log, unless it confirms a wrong review (rule 7)."""
        if not self._owes(sealed, Attest.KIND_FINAL):
            return
        review = await self._replica.read(lambda state: history_of(state, sealed).write_ins)
        if review and not is_annulled:
            recount = await self._documents.review_write_ins(sealed.e, accepted_in(review))
            if recount.get("review") != write_review(review).decode():
                self._refuse(Attest.KIND_FINAL, "the review of write-ins was counted wrongly")
                return
        await self._attest(sealed, Attest.KIND_FINAL, b"")

    # ------------------------------------------------------------------ lost signed log

    async def _report_loss(self, definition: Definition) -> None:
        """Report that this node may have signed for ballots that its signed log lacks."""
        names = [node.name for node in definition.nodes]
        has_loss = self._election_hash in self._receipts.signed_log.lost
        if not has_loss or self._node_info.name not in names or self._reported_loss:
            return
        number = names.index(self._node_info.name) + 1
        fields = {"election": to_base64(self._election_hash), "node": number}
        note = PutNote(what="restored", object=to_json(fields))
        await self._replica.propose(Command(put_note=note), TIMEOUT_S)
        self._reported_loss = True


POLL_S = 1.0
"""The longest pause between two attempts while an election has something to attest."""
RETRY_S = 0.05


class AttestationService:
    """Runs an `ElectionAttester` for each sealed election that needs one.

    `clock_is_sane` returns whether this machine's clock agrees with the other members'.
    """

    def __init__(  # noqa: PLR0913, PLR0917 - one for each dependency
        self,
        node_info: NodeInfo,
        replica: Replica,
        receipts: ReceiptSigner,
        comparer: BoardComparer,
        documents: DocumentSource,
        clock_is_sane: Callable[[], bool],
    ) -> None:
        self._replica = replica
        self._receipts = receipts
        self._clock_is_sane = clock_is_sane

        def create_attester(election_hash: bytes) -> ElectionAttester:
            return ElectionAttester(
                election_hash, node_info, replica, receipts, comparer, documents
            )

        self._create_attester = create_attester

    async def run(self) -> None:
        """Run one task for each election, since any of them may wait for an unreachable node."""
        await self._begin_signed_log()
        running = dict[bytes, asyncio.Task[None]]()
        async with asyncio.TaskGroup() as tasks:
            while True:
                since = self._replica.changes
                lost = self._receipts.signed_log.lost
                due_hashes = await self._replica.read(partial(_due_elections, lost=lost))
                for election_hash in due_hashes:
                    if election_hash not in running or running[election_hash].done():
                        attester = self._create_attester(election_hash)
                        running[election_hash] = tasks.create_task(
                            self._run_attester(attester), name="a sealed election"
                        )
                await wait_for_change(self._replica, since, POLL_S if due_hashes else None)

    async def _begin_signed_log(self) -> None:
        """If the signed log is new, record which elections were already in progress."""
        signed_log = self._receipts.signed_log
        while not signed_log.has_begun:
            with suppress(ClusterError):
                in_progress = await self._replica.read_latest(_elections_in_progress, TIMEOUT_S)
                await self._receipts.begin(in_progress)
            await asyncio.sleep(RETRY_S)

    async def _run_attester(self, attester: ElectionAttester) -> None:
        """Advance an attester until it has nothing more to do."""
        last_warning = ""
        while not (attester.is_over or attester.is_dormant):
            since = self._replica.changes
            try:
                if self._clock_is_sane():  # every proposal carries a clock reading
                    await attester.advance()
            except (StoreError, OSError) as error:
                if str(error) != last_warning:
                    log.warning("a sealed election has to wait: %s", error)
                last_warning = str(error)
            except ClusterError as error:
                log.debug("a sealed election has to wait: %s", error)
            await wait_for_change(self._replica, since, POLL_S)
        attester.stop_asking()


def _due_elections(state: Elections, lost: Collection[bytes]) -> list[bytes]:
    """Return the hashes of the elections with something to attest or report.

    `lost` is `SignedLog.lost`.
    """
    due_hashes: list[bytes] = []
    for election in state.all_sealed():
        box = election.box
        if Attest.KIND_FINAL in box.attested or is_dormant(box, lost):
            continue
        if box.may_be_signed(state.audit_log.freeze()):
            due_hashes.append(box.e)
    return due_hashes


def _elections_in_progress(state: Elections) -> list[bytes]:
    """Return the hashes of the elections in which ballots may have been signed for."""
    boxes = (election.box for election in state.all_sealed())
    return [box.e for box in boxes if box.is_announced and box.last_actions is None]
