"""Builds the documents that a node attests: the board and the outcome.

Rule 1: every node builds the same bytes independently, from the state and the trustees' uploads.
They are on disk before they are attested.
Rule 2: work on all ballots runs in a child process. Small work uses a thread, since starting a
process would take longer. A meeting's simple vote may be larger, because a hall is waiting.
Rule 3: the roll may change once a majority has signed the board. A node that comes later cannot
rebuild that board, and fetches it from another member.
"""

import asyncio
import json
from collections import deque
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
from quorate_replication import Elections, Replica
from quorate_replication.state.ballot_box.sealed import SIGNATURE_BYTES, SealedBox
from quorate_replication.state.collections import SortedView
from quorate_replication.state.commands.sealed_audit import history_of
from quorate_replication.state.paper import Mark
from quorate_replication.state.roll.voters import unpack

_T = TypeVar("_T")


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


HASH_BYTES = 32
SIZE_BYTES = 8
CHILD_TIMEOUT_S = 3600.0
MAX_BYTES_IN_THREAD = 256 << 10
"""The size of all files that a task reads. It limits the signatures to verify, too."""
MAX_MEETING_VOTERS_IN_THREAD = 2000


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
        file = note[: HASH_BYTES + SIZE_BYTES]
        head = note[HASH_BYTES + SIZE_BYTES :]
        return cls(
            Blob(file[:HASH_BYTES], int.from_bytes(file[HASH_BYTES:])),
            Head(int.from_bytes(head[:SIZE_BYTES]), head[SIZE_BYTES:]),
        )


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

    async def board(self, e: bytes) -> Head:
        """Store the board and return its Merkle head."""
        return (await self.board_of(e)).head

    async def rows(self, e: bytes) -> Iterable[bytes]:
        """Return the board's rows. Iterate over them in a thread."""
        board = await self.board_of(e)
        return self._store.lines(board.file.sha256)

    async def board_of(self, e: bytes) -> StoredBoard:
        """Return the board: the one that a majority has signed, if there is one."""
        async with self._lock:
            sealed = await self._sealed(e)
            if not sealed.closed:
                raise StoreError("the election is not over")
            name = f"board-{e.hex()}"
            known = StoredBoard.read(await asyncio.to_thread(self._store.read_note, name))
            if known is None or not await self._is_current(known, sealed):
                known = await self._make_board(sealed.terms)
                if sealed.ballots not in (None, known.head):
                    known = await self._fetch_board(name, sealed)
                await asyncio.to_thread(self._store.write_note, name, known.as_note)
            return known

    async def stored_board(self, e: bytes) -> Blob | None:
        """Return the blob of the board that this node has built or fetched last, if any."""
        async with self._lock:
            note = await asyncio.to_thread(self._store.read_note, f"board-{e.hex()}")
        return None if (board := StoredBoard.read(note)) is None else board.file

    async def weights(self, e: bytes) -> list[int]:
        """Return the weights whose ballots are to be opened."""
        return await self._query_board(e, Record.weights)

    async def losses(self, sealed: SealedBox) -> Losses:
        """Return an election's losses, which are zero until it is counted."""
        if not sealed.outcome or sealed.ballots is None:
            return Losses()
        if sealed.outcome not in self._losses:
            files = (of for step in sealed.steps for of in step.files)
            every = [await self.trustees.read(of.account) for of in files]
            withheld = Headcount()
            if sum(each.taken for each in every if each.layer == 1) < sealed.ballots.count:
                withheld = await self._query_board(sealed.e, withheld_ballots)
            self._losses[sealed.outcome] = Losses(
                sum(len(each.unopened) for each in every),
                sum(each.surplus for each in every),
                *withheld,
            )
        return self._losses[sealed.outcome]

    async def _query_board(self, e: bytes, query: Callable[[Record], _T]) -> _T:
        board = await self.board_of(e)
        sealed = await self._sealed(e)
        return await asyncio.to_thread(
            lambda: query(board_record(sealed.terms, self._store.lines(board.file.sha256)))
        )

    async def accounts(self, e: bytes) -> list[Opening]:
        """Return the accounts of the last layer that was opened."""
        sealed = await self._sealed(e)
        files = sealed.steps[-1].files if sealed.steps else ()
        return [await self.trustees.read(of.account) for of in files]

    async def outcome(self, e: bytes) -> bytes:
        """Store the outcome and return its hash."""
        board = await self.board_of(e)
        async with self._lock:
            sealed = await self._sealed(e)
            if sealed.counted_actions is None:
                raise StoreError("not all layers are opened yet")
            name = f"outcome-{e.hex()}"
            counted = sealed.outcome or await asyncio.to_thread(self._store.read_note, name)
            if counted and await self._blob_sync.fetch(counted) is not None:
                return counted
            lists = {str(of.weight): of.list for of in sealed.steps[-1].files}
            await self.get(lists.values())
            in_thread = _is_simple_vote(sealed.terms) or (
                _is_small_count(sealed.terms, board.head.count)
                and await self.are_small([board.file.sha256, *lists.values()])
            )
            result = await self.run(
                "outcome",
                in_thread=in_thread,
                definition=sealed.definition.decode(),
                board=to_base64(board.file.sha256),
                lists={weight: to_base64(digest) for weight, digest in lists.items()},
                actions=head_json(sealed.counted_actions),
                step=to_base64(sealed.steps[-1].step),
                **await self._replica.read(lambda state: _circumstances(state, e)),
            )
            counted = from_base64(result["file"])
            await asyncio.to_thread(self._store.write_note, name, counted)
            return counted

    async def get(self, digests: Iterable[bytes]) -> None:
        """Fetch the blobs that are not stored here yet."""
        for digest in digests:
            if await self._blob_sync.fetch(digest) is None:
                raise StoreError("no node that answers has what a trustee handed in: ask again")

    async def are_small(self, digests: Iterable[bytes]) -> bool:
        """Return whether a task that reads these blobs may run in a thread."""
        blobs = await asyncio.to_thread(lambda: [self._store.find(each) for each in digests])
        return sum(blob.size for blob in blobs if blob) <= MAX_BYTES_IN_THREAD

    async def run(self, task: str, *, in_thread: bool, **arguments: object) -> Mapping[str, Any]:
        """Run a task of `worker` in a thread or in the child process, and return its result."""
        if in_thread and (done := await try_in_thread(lambda: TASKS[task](arguments, self._store))):
            return done
        async with child_process("quorate_node.sealed.record.worker", CHILD_TIMEOUT_S) as child:
            request = json.dumps(arguments | {"task": task, "folder": self._store.folder})
            answer, _ = await child.communicate(request.encode())
            if child.returncode == 0:
                result: Mapping[str, Any] = json.loads(answer)
                return result
        raise StoreError(f"the work on an election's {task} failed: is there enough memory?")

    # ------------------------------------------------------------------ the board

    async def _sealed(self, e: bytes) -> SealedBox:
        sealed = await self._replica.read(lambda state: _sealed_of(state, e))
        if sealed is None:
            raise StoreError("there is no such election, or its ballots are deleted")
        return sealed

    async def _is_current(self, known: StoredBoard, sealed: SealedBox) -> bool:
        if sealed.ballots not in (None, known.head):
            return False
        return await asyncio.to_thread(self._store.find, known.file.sha256) is not None

    async def _make_board(self, definition: Definition) -> StoredBoard:
        e = definition.e
        cast = await self._replica.read(lambda state: freeze_ballots(state, e))
        rows = await asyncio.to_thread(self._write_rows, definition, cast)
        in_thread = _is_simple_vote(definition) or rows.size <= MAX_BYTES_IN_THREAD
        result = await self.run(
            "board", in_thread=in_thread, e=to_base64(e), rows=to_base64(rows.sha256)
        )
        return StoredBoard(
            Blob(from_base64(result["file"]), result["size"]),
            Head(result["count"], from_base64(result["root"])),
        )

    def _write_rows(self, definition: Definition, cast: _FrozenBallots) -> Blob:
        try:
            return self._store.put(board_rows(definition, cast))
        finally:
            for view in (cast.ballots, cast.voters):
                deque(view.dismantle(), maxlen=0)

    async def _fetch_board(self, name: str, sealed: SealedBox) -> StoredBoard:
        for note in await self._blob_sync.notes(name):
            there = StoredBoard.read(note)
            if there is None or there.head != sealed.ballots:
                continue
            file = await self._blob_sync.fetch(there.file.sha256)
            if file and await asyncio.to_thread(self._head_of, file) == sealed.ballots:
                return StoredBoard(file, there.head)
        raise StoreError("no member that answers has the board")

    def _head_of(self, file: Blob) -> Head:
        return Head.of(self._store.lines(file.sha256))


def _is_simple_vote(terms: Definition) -> bool:
    """Return whether this is a meeting's vote that rule 2 gives to a thread."""
    voters = sum(each.holders for each in terms.classes)
    is_linear = all(question.kind == "choosing" for question in terms.questions)
    return bool(terms.meeting) and is_linear and voters <= MAX_MEETING_VOTERS_IN_THREAD


def _is_small_count(terms: Definition, ballots: int) -> bool:
    heaviest = max(each.weight for each in terms.classes)
    return is_small(((question, ballots) for question in terms.questions), ballots * heaviest)


def _sealed_of(state: Elections, e: bytes) -> SealedBox | None:
    election = state.sealed(e)
    return None if election is None or election.deletion is not None else election.box.copy()


def _circumstances(state: Elections, e: bytes) -> dict[str, object]:
    """Return a closed election's electorate and withdrawals, as the child process takes them."""
    election = state.sealed(e)
    if election is None:
        return {}
    withdrawn = history_of(state, election.box).withdrawn
    return {"electorate": state.eligible.size(election), "withdrawn": withdrawn}


def freeze_ballots(state: Elections, e: bytes) -> _FrozenBallots:
    """Return what a board is built from, for another thread to read."""
    election = state.sealed(e)
    if election is None:
        return _FrozenBallots(SortedView[bytes](), SortedView[bytes](), {})
    voters = state.roll_of(election.electorate_id).roll.freeze()
    return _FrozenBallots(election.participation.freeze(), voters, dict(election.marks))


def board_rows(definition: Definition, cast: _FrozenBallots) -> Iterator[bytes]:
    """Yield the candidate rows of the board by voter number, with line ends."""
    numbers = ((unpack(cast.voters[name]).number, name) for name in cast.ballots)
    for number, name in sorted(numbers):
        voter = unpack(cast.voters[name])
        ballot = cast.ballots[name]
        if number:
            signature = ballot[:SIGNATURE_BYTES]
            c_0 = ballot[SIGNATURE_BYTES:]
            weight = definition.ballot_weight(number, voter.weight)
            key = cast.marks[number].key if number in cast.marks else voter.ballot_key
            row = BoardRow(number, key, c_0, signature, weight)
            yield row.written + b"\n"
