"""Builds the documents that a node attests: the board and the outcome.

The board lists every valid ballot, still encrypted. Each trustee then opens one layer, and uploads
two files for each weight: the next *list* of ballots, and an *account* of those left out. The
outcome is counted from the last lists.

Rule 1: every node builds the same bytes independently, from the state and the trustees' uploads.
They are on disk before they are attested.
Rule 2: work on all ballots runs in a child process. Small work uses a thread, since starting a
process would take longer. A meeting's simple vote may be larger, because a hall is waiting.
Rule 3: the roll may change once a majority has signed the board. A node that comes later cannot
rebuild that board, and fetches it from another member.
"""

import asyncio
import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, NamedTuple, TypeVar

from quorate_counting import Headcount
from quorate_node.counting.cache import child_process, try_in_thread
from quorate_node.counting.work import is_small
from quorate_node.sealed.record.blob_sync import BlobSync
from quorate_node.sealed.record.blobs import Blob, BlobStore, StoreError
from quorate_node.sealed.record.worker import TASKS, board_record
from quorate_proto.signing.encoding import from_base64, to_base64, u64
from quorate_record.audit.outcome import withheld_ballots
from quorate_record.audit.reader import Record
from quorate_record.formats.ballots import BoardRow, head_json
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Head
from quorate_record.formats.tally import Opening
from quorate_record.write_in_review import Accepted
from quorate_replication import Elections, Replica
from quorate_replication.state.ballot_box.sealed import SIGNATURE_BYTES, SealedBox
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.paper import Mark
from quorate_replication.state.roll.voters import unpack

_T = TypeVar("_T")

HASH_BYTES = 32
SIZE_BYTES = 8
CHILD_TIMEOUT_S = 3600.0
MAX_BYTES_IN_THREAD = 256 << 10
"""The size of all files that a task reads. It limits the signatures to verify, too."""
MAX_MEETING_VOTERS_IN_THREAD = 2000


class Losses(NamedTuple):
    """The ballots that did not open, were dropped as duplicates, or are withheld.

    They are shown with the result, to explain why there are fewer votes than ballots.
    """

    unopened: int = 0
    copies: int = 0
    withheld_ballots: int = 0
    withheld_weight: int = 0


class OpeningReader:
    """Reads the trustees' accounts of their layers."""

    def __init__(self, store: BlobStore, blob_sync: BlobSync) -> None:
        self._store = store
        self._blob_sync = blob_sync

    async def read(self, sha256: bytes) -> Opening:
        """Return an account, fetching it if necessary. Raises StoreError."""
        if await self._blob_sync.fetch(sha256) is None:
            raise StoreError("no member that answers has a trustee's account")
        return await asyncio.to_thread(lambda: Opening.read(self._store.read(sha256)))


class StoredBoard(NamedTuple):
    """The blob with a board's rows, and their Merkle head."""

    file: Blob
    head: Head

    @property
    def as_note(self) -> bytes:
        """The encoding for the blob store's note."""
        return self.file.sha256 + u64(self.file.size) + self.head.written

    @classmethod
    def read(cls, note: bytes) -> "StoredBoard | None":
        """Decode a note, or return None if it is malformed."""
        if len(note) != 2 * (HASH_BYTES + SIZE_BYTES):
            return None
        file_part = note[: HASH_BYTES + SIZE_BYTES]
        head_part = note[HASH_BYTES + SIZE_BYTES :]
        file = Blob(sha256=file_part[:HASH_BYTES], size=int.from_bytes(file_part[HASH_BYTES:]))
        head = Head(count=int.from_bytes(head_part[:SIZE_BYTES]), root=head_part[SIZE_BYTES:])
        return cls(file, head)


class _FrozenBallots(NamedTuple):
    """Frozen copies of a closed election's ballots, and of its electorate or the roll."""

    ballots: SortedView[bytes]
    voters: SortedView[bytes]
    marks: Mapping[int, Mark]


class DocumentBuilder:
    """Builds boards and outcomes, one at a time.

    Methods raise StoreError if a blob is missing, and OSError if the disk fails.
    """

    def __init__(self, replica: Replica, store: BlobStore, blob_sync: BlobSync) -> None:
        self._replica = replica
        self._store = store
        self._blob_sync = blob_sync
        self.trustees = OpeningReader(store, blob_sync)
        self._lock = asyncio.Lock()
        self._losses: dict[bytes, Losses] = {}  # cached by the outcome's hash

    async def board(self, election_hash: bytes) -> Head:
        """Store the board and return its Merkle head."""
        return (await self.board_of(election_hash)).head

    async def rows(self, election_hash: bytes) -> Iterable[bytes]:
        """Return the board's rows. Iterate over them in a thread."""
        board = await self.board_of(election_hash)
        return self._store.lines(board.file.sha256)

    async def board_of(self, election_hash: bytes) -> StoredBoard:
        """Return the board: the one that a majority has signed, if there is one."""
        async with self._lock:
            sealed = await self._sealed(election_hash)
            if not sealed.closed:
                raise StoreError("the election is not over")
            note_name = _board_note(election_hash)
            note = await asyncio.to_thread(self._store.read_note, note_name)
            board = StoredBoard.read(note)
            if board is None or not await self._is_current(board, sealed):
                board = await self._make_board(sealed.terms)
                if _has_signed_another(sealed, board):  # rule 3
                    board = await self._fetch_board(note_name, sealed)
                await asyncio.to_thread(self._store.write_note, note_name, board.as_note)
            return board

    async def stored_board(self, election_hash: bytes) -> Blob | None:
        """Return the blob of the board that this node has built or fetched last, if any."""
        async with self._lock:
            note = await asyncio.to_thread(self._store.read_note, _board_note(election_hash))
        board = StoredBoard.read(note)
        return None if board is None else board.file

    async def weights(self, election_hash: bytes) -> list[int]:
        """Return the weights whose ballots are to be opened."""
        return await self._query_board(election_hash, Record.weights)

    async def losses(self, sealed: SealedBox) -> Losses:
        """Return an election's losses, which are zero until it is counted."""
        if not sealed.outcome or sealed.ballots is None:
            return Losses()
        if sealed.outcome not in self._losses:
            self._losses[sealed.outcome] = await self._count_losses(sealed, sealed.ballots.count)
        return self._losses[sealed.outcome]

    async def _count_losses(self, sealed: SealedBox, ballots_on_board: int) -> Losses:
        accounts = list[Opening]()
        for step in sealed.steps:
            accounts += [await self.trustees.read(files.account) for files in step.files]
        # Ballots that the first trustee did not get are withheld. Only the board has their weight.
        taken = sum(account.taken for account in accounts if account.layer == 1)
        withheld = Headcount()
        if taken < ballots_on_board:
            withheld = await self._query_board(sealed.e, withheld_ballots)
        return Losses(
            unopened=sum(len(account.unopened) for account in accounts),
            copies=sum(account.surplus for account in accounts),
            withheld_ballots=withheld.voters,
            withheld_weight=withheld.weight,
        )

    async def _query_board(self, election_hash: bytes, query: Callable[[Record], _T]) -> _T:
        """Ask the auditor's code a question about the board, in a thread."""
        board = await self.board_of(election_hash)
        sealed = await self._sealed(election_hash)
        rows = self._store.lines(board.file.sha256)
        return await asyncio.to_thread(lambda: query(board_record(sealed.terms, rows)))

    async def accounts(self, election_hash: bytes) -> list[Opening]:
        """Return the accounts of the last layer that was opened."""
        sealed = await self._sealed(election_hash)
        if not sealed.steps:
            return []
        return [await self.trustees.read(files.account) for files in sealed.steps[-1].files]

    async def outcome(self, election_hash: bytes) -> bytes:
        """Store the outcome and return its hash."""
        board = await self.board_of(election_hash)
        async with self._lock:
            sealed = await self._sealed(election_hash)
            if sealed.counted_actions is None:
                raise StoreError("not all layers are opened yet")
            note_name = f"outcome-{election_hash.hex()}"
            outcome_hash = sealed.outcome
            if not outcome_hash:  # no majority has signed one, but this node may have counted
                outcome_hash = await asyncio.to_thread(self._store.read_note, note_name)
            if outcome_hash and await self._blob_sync.fetch(outcome_hash) is not None:
                return outcome_hash
            outcome_hash = await self._count(sealed, board, sealed.counted_actions)
            await asyncio.to_thread(self._store.write_note, note_name, outcome_hash)
            return outcome_hash

    async def _count(self, sealed: SealedBox, board: StoredBoard, actions: Head) -> bytes:
        """Count the last layer's lists, store the outcome, and return its hash."""
        last_step = sealed.steps[-1]
        lists = {str(files.weight): files.list for files in last_step.files}
        await self.fetch_all(lists.values())
        in_thread = _is_simple_vote(sealed.terms)
        if not in_thread and _is_small_count(sealed.terms, board.head.count):
            in_thread = await self.are_small([board.file.sha256, *lists.values()])
        circumstances = await self._replica.read(lambda state: _circumstances(state, sealed.e))
        result = await self.run(
            "outcome",
            in_thread=in_thread,
            definition=sealed.definition.decode(),
            board=to_base64(board.file.sha256),
            lists={weight: to_base64(digest) for weight, digest in lists.items()},
            actions=head_json(actions),
            step=to_base64(last_step.step),
            **circumstances,
        )
        return from_base64(result["file"])

    async def review_write_ins(
        self, election_hash: bytes, accepted: Accepted | None
    ) -> Mapping[str, Any]:
        """Run `review_task` on the ballots of an election whose outcome is published."""
        sealed = await self._sealed(election_hash)
        lists = {str(files.weight): files.list for files in sealed.steps[-1].files}
        digests = [sealed.outcome, *lists.values()]
        await self.fetch_all(digests)
        circumstances = await self._replica.read(lambda state: _circumstances(state, sealed.e))
        async with self._lock:
            return await self.run(
                "write-ins",
                in_thread=_is_simple_vote(sealed.terms) or await self.are_small(digests),
                definition=sealed.definition.decode(),
                outcome=to_base64(sealed.outcome),
                lists={weight: to_base64(digest) for weight, digest in lists.items()},
                withdrawn=circumstances["withdrawn"],
                accepted=accepted,
            )

    async def fetch_all(self, digests: Iterable[bytes]) -> None:
        """Fetch the blobs that are not stored here yet."""
        for digest in digests:
            if await self._blob_sync.fetch(digest) is None:
                raise StoreError("no node that answers has what a trustee handed in: ask again")

    async def are_small(self, digests: Iterable[bytes]) -> bool:
        """Return whether a task that reads these blobs may run in a thread."""
        blobs = await asyncio.to_thread(lambda: [self._store.find(digest) for digest in digests])
        return sum(blob.size for blob in blobs if blob) <= MAX_BYTES_IN_THREAD

    async def run(self, task: str, *, in_thread: bool, **arguments: object) -> Mapping[str, Any]:
        """Run a task of `worker` in a thread or in the child process, and return its result."""
        if in_thread:
            # This gives None if the task fails. The child process then reports it in the usual way.
            result = await try_in_thread(lambda: TASKS[task](arguments, self._store))
            if result:
                return result
        async with child_process("quorate_node.sealed.record.worker", CHILD_TIMEOUT_S) as child:
            request = json.dumps(arguments | {"task": task, "folder": self._store.folder})
            output, _ = await child.communicate(request.encode())
            if child.returncode == 0:
                answer: Mapping[str, Any] = json.loads(output)
                return answer
        raise StoreError(f"the work on an election's {task} failed: is there enough memory?")

    # ------------------------------------------------------------------ the board

    async def _sealed(self, election_hash: bytes) -> SealedBox:
        sealed = await self._replica.read(lambda state: _sealed_of(state, election_hash))
        if sealed is None:
            raise StoreError("there is no such election, or its ballots are deleted")
        return sealed

    async def _is_current(self, board: StoredBoard, sealed: SealedBox) -> bool:
        """Return whether a board that was built earlier is still valid, and still on disk."""
        if _has_signed_another(sealed, board):
            return False
        return await asyncio.to_thread(self._store.find, board.file.sha256) is not None

    async def _make_board(self, definition: Definition) -> StoredBoard:
        election_hash = definition.e
        frozen = await self._replica.read(lambda state: freeze_ballots(state, election_hash))
        rows = await asyncio.to_thread(self._write_rows, definition, frozen)
        in_thread = _is_simple_vote(definition) or rows.size <= MAX_BYTES_IN_THREAD
        result = await self.run(
            "board", in_thread=in_thread, e=to_base64(election_hash), rows=to_base64(rows.sha256)
        )
        return StoredBoard(
            Blob(from_base64(result["file"]), result["size"]),
            Head(result["count"], from_base64(result["root"])),
        )

    def _write_rows(self, definition: Definition, frozen: _FrozenBallots) -> Blob:
        try:
            return self._store.put(board_rows(definition, frozen))
        finally:
            # Freeing a large copy at once would hold the GIL for long.
            for view in (frozen.ballots, frozen.voters):
                for _ in view.dismantle():
                    pass

    async def _fetch_board(self, note_name: str, sealed: SealedBox) -> StoredBoard:
        """Fetch the board that a majority has signed. A member's note is only a hint."""
        for note in await self._blob_sync.notes(note_name):
            theirs = StoredBoard.read(note)
            if theirs is None or theirs.head != sealed.ballots:
                continue
            file = await self._blob_sync.fetch(theirs.file.sha256)
            if file and await asyncio.to_thread(self._head_of, file) == sealed.ballots:
                return StoredBoard(file, theirs.head)
        raise StoreError("no member that answers has the board")

    def _head_of(self, file: Blob) -> Head:
        return Head.of(self._store.lines(file.sha256))


def _board_note(election_hash: bytes) -> str:
    return f"board-{election_hash.hex()}"


def _has_signed_another(sealed: SealedBox, board: StoredBoard) -> bool:
    """Return whether a majority has signed a board that differs from this one."""
    return sealed.ballots is not None and sealed.ballots != board.head


def _is_simple_vote(definition: Definition) -> bool:
    """Return whether this is a meeting's vote that rule 2 gives to a thread."""
    voters = sum(weight_class.holders for weight_class in definition.classes)
    is_linear = all(question.kind == "choosing" for question in definition.questions)
    return bool(definition.meeting) and is_linear and voters <= MAX_MEETING_VOTERS_IN_THREAD


def _is_small_count(definition: Definition, ballots: int) -> bool:
    """Return whether the counting methods have little work, even if every ballot is heavy."""
    heaviest = max(weight_class.weight for weight_class in definition.classes)
    return is_small(((question, ballots) for question in definition.questions), ballots * heaviest)


def _sealed_of(state: Elections, election_hash: bytes) -> SealedBox | None:
    election = state.sealed(election_hash)
    if election is None or election.deletion is not None:
        return None
    return election.box.copy()


def _circumstances(state: Elections, election_hash: bytes) -> dict[str, object]:
    """Return a closed election's electorate and withdrawals, as the child process takes them."""
    election = state.sealed(election_hash)
    if election is None:
        return {}
    withdrawn = history_of(state, election.box).withdrawn
    return {"electorate": state.eligible.size(election), "withdrawn": withdrawn}


def freeze_ballots(state: Elections, election_hash: bytes) -> _FrozenBallots:
    """Return what a board is built from, for another thread to read."""
    election = state.sealed(election_hash)
    if election is None:
        return _FrozenBallots(SortedView[bytes](), SortedView[bytes](), {})
    voters = state.roll_of(election.electorate_id).roll.freeze()
    return _FrozenBallots(election.participation.freeze(), voters, dict(election.marks))


def board_rows(definition: Definition, frozen: _FrozenBallots) -> Iterator[bytes]:
    """Yield a row for each ballot, by voter number and with line ends.

    The worker then verifies their signatures, and puts the valid ones on the board.
    """
    numbered_names = [(unpack(frozen.voters[name]).number, name) for name in frozen.ballots]
    for number, name in sorted(numbered_names):
        if not number:  # the voter is not on the signed roll
            continue
        voter = unpack(frozen.voters[name])
        signed_ballot = frozen.ballots[name]
        signature = signed_ballot[:SIGNATURE_BYTES]
        ciphertext = signed_ballot[SIGNATURE_BYTES:]
        weight = definition.ballot_weight(number, voter.weight)
        # A paper ballot is signed with the key of its mark, and not with the voter's.
        key = frozen.marks[number].key if number in frozen.marks else voter.ballot_key
        yield BoardRow(number, key, ciphertext, signature, weight).written + b"\n"
