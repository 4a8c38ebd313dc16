"""Compares a board with the nodes' signed logs, so that no missing ballot goes unnoticed.

Before a node signs the board, `attestation` has it ask every node, itself included: have you logged
a ballot that this board lacks? Each such ballot goes into the audit log as evidence, in a row of
the kind `differs`. `sealed/__init__.py` defines the board and the signed log.

Rule 1: a dishonest leader may have sent nodes different entries, or a snapshot that lacks a ballot.
So each node is asked about its signed log, not its state.
Rule 2: a node that reports a missing ballot shows it, with the voter's signature and its own. The
audit log accepts a `differs` row only then.
Rule 3: the signed log also holds unverified ballots, which a dishonest proposer may have forged. A
node never shows those. Once it has found one, it verifies all ballots before listing any.

A ballot's id is H(key | H(c_0)), where c_0 is its outermost ciphertext. A request has the election
hash and a prefix of ids. The response lists the ids with that prefix if they are few. Otherwise it
divides them into 256 buckets by their next byte, and has a hash of each bucket. So a node whose log
equals the board is asked only once. A request for a whole id returns the ballot.
"""

import asyncio
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from quorate_node.cluster.peer_rpc import COMPARE_SIGNED, MAX_PAYLOAD_BYTES, RpcHandler
from quorate_node.sealed.receipts import Ask, ReceiptSigner, ReceiptTree, has_valid_signature
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, to_base64, to_json, u64
from quorate_record.formats.ballots import BoardRow
from quorate_record.formats.definition import HASH_BYTES
from quorate_record.formats.signed_messages import Signer
from quorate_replication.state.ballot_box.sealed import AcceptedBallot

REQUEST_TIMEOUT_S = 10.0
NODE_TIMEOUT_S = 60.0
"""The timeout for all of one node's responses, so that an endless supply cannot delay the board."""
MAX_REPORTED = 100
"""The missing ballots per node that go into the audit log. An investigation needs no more."""
MAX_REQUESTS = 100_000
"""The most prefixes that one node is asked about."""
_ID_BYTES = 32
_BUCKET_HASH_BYTES = 16
_BUCKETS = 256  # one for each value of the byte after the prefix
_VOTER_NUMBER_BYTES = 8
# The first byte of a summary says which of the two forms it has.
_ID_LIST = b"l"
_BUCKET_HASHES = b"c"
_MAX_LISTED_IDS = MAX_PAYLOAD_BYTES // _ID_BYTES - 1


class BallotIds:
    """A sorted set of ballot ids."""

    def __init__(self, ids: Iterable[bytes]) -> None:
        self._ids = sorted(set(ids))

    @classmethod
    def of_board(cls, rows: Iterable[bytes]) -> "BallotIds":
        """Return the ids of a board's rows."""
        return cls(ballot_id(row.key, row.ballot) for row in map(BoardRow.read, rows))

    def __contains__(self, wanted_id: bytes) -> bool:
        return self._with_prefix(wanted_id) == [wanted_id]

    def _with_prefix(self, prefix: bytes) -> Sequence[bytes]:
        """Return the ids that begin with a prefix, in order."""
        upper_bound = prefix.ljust(_ID_BYTES + 1, b"\xff")  # sorts after every id with the prefix
        start = bisect_left(self._ids, prefix)
        end = bisect_left(self._ids, upper_bound)
        return self._ids[start:end]

    def summary(self, prefix: bytes) -> bytes:
        """Return the ids with a prefix, or the hashes of their buckets if there are too many."""
        ids = self._with_prefix(prefix)
        if len(ids) <= _MAX_LISTED_IDS:
            return _ID_LIST + b"".join(ids)

        bucket_hashes: list[bytes] = []
        for next_byte in range(_BUCKETS):
            bucket = self._with_prefix(prefix + bytes([next_byte]))
            bucket_hashes.append(_hash_bucket(bucket))
        return _BUCKET_HASHES + b"".join(bucket_hashes)


def _hash_bucket(ids: Sequence[bytes]) -> bytes:
    return digest(b"".join(ids))[:_BUCKET_HASH_BYTES]


def ballot_id(key: bytes, ballot: bytes) -> bytes:
    """Return a ballot's id."""
    return digest(key + digest(ballot))


class _CachedIds(NamedTuple):
    """The ids in one election's signed log, which may still be being computed."""

    version: tuple[int, bool]
    """The number of logged ballots, and whether their signatures are verified."""
    task: asyncio.Task[BallotIds]


class BoardComparer:
    """Compares boards with the nodes' signed logs, and serves this node's to the others.

    `ask`, `on` and `silent_s` are the methods of `PeerRpc`.
    """

    def __init__(
        self,
        receipts: ReceiptSigner,
        ask: Ask,
        on: Callable[[int, RpcHandler], None],
        silent_s: Callable[[str], float] = lambda _: 0.0,
    ) -> None:
        self._receipts = receipts
        self._ask = ask
        self.silent_s = silent_s
        # By election hash, with the version of the signed log that they were built from.
        self._cached_ids: dict[bytes, _CachedIds] = {}
        self._has_forgeries = set[bytes]()  # the hashes of the elections under rule 3
        on(COMPARE_SIGNED, self._answer)

    async def missing(
        self, election_hash: bytes, node: Signer, board: BallotIds
    ) -> list[pb.PutNote] | None:
        """Return a `differs` row for each ballot that a node shows and the board lacks.

        Returns None if the node did not respond in time, and must be asked again. An empty list
        means that it showed no missing ballot. A malformed response shows nothing.
        """
        rows = list[pb.PutNote]()
        try:
            async with asyncio.timeout(NODE_TIMEOUT_S):
                has_answered = await self._collect_evidence(election_hash, node, board, rows)
        except TimeoutError:
            has_answered = bool(rows)
        return rows[:MAX_REPORTED] if has_answered else None

    async def _collect_evidence(
        self, election_hash: bytes, node: Signer, board: BallotIds, rows: list[pb.PutNote]
    ) -> bool:
        """Append a node's evidence of missing ballots to `rows`, where a timeout cannot lose it.

        Returns False if the comparison must be repeated, because the node stopped responding.
        """
        prefixes = [b""]  # those still to ask about; the empty prefix covers all ids
        request_count = 0
        while prefixes and len(rows) < MAX_REPORTED and request_count < MAX_REQUESTS:
            prefix = prefixes.pop()
            request_count += 1
            summary = await self._request(node, election_hash + prefix)
            if summary is None:
                return False

            for id_or_prefix in _find_differences(prefix, summary, board):
                if len(id_or_prefix) < _ID_BYTES:  # a bucket differs, so look into it later
                    prefixes.append(id_or_prefix)
                    continue
                evidence = await self._request(node, election_hash + id_or_prefix)
                if evidence is None:
                    return bool(rows)  # evidence that was found already counts as a response
                if evidence:  # it is empty if the node cannot show that ballot
                    number = int.from_bytes(evidence[:_VOTER_NUMBER_BYTES])
                    payload = evidence[_VOTER_NUMBER_BYTES:]
                    rows.append(pb.PutNote(what="differs", object=payload, number=number))
        return True

    async def _request(self, node: Signer, request: bytes) -> bytes | None:
        """Return the response of a node, which may be this one, or None if there is none."""
        if node.key == self._receipts.public_key:
            return await self._answer(request)
        return await self._ask(node.name, COMPARE_SIGNED, request, REQUEST_TIMEOUT_S)

    async def _answer(self, request: bytes) -> bytes:
        """Answer a request with a summary, or with evidence if it names a whole id."""
        election_hash = request[:HASH_BYTES]
        prefix = request[HASH_BYTES:]
        if len(prefix) >= _ID_BYTES:
            return await self._build_evidence(election_hash, prefix)
        logged_ids = await self._load_logged_ids(election_hash)
        return logged_ids.summary(prefix)

    async def _load_logged_ids(self, election_hash: bytes) -> BallotIds:
        """Return the ids in the signed log. The work continues if the caller is cancelled."""
        # This raises for an unknown election, for which the signed log would create a file.
        await self._receipts.definition(election_hash)
        await self._receipts.flush()
        signed_log = self._receipts.signed_log
        verify_all = election_hash in self._has_forgeries
        ballot_count = await asyncio.to_thread(signed_log.count, election_hash)
        version = (ballot_count, verify_all)

        def read_ids() -> BallotIds:
            return BallotIds(
                _id_of(cast)
                for cast in signed_log.ballots(election_hash)
                if not verify_all or has_valid_signature(cast)
            )

        cached = self._cached_ids.get(election_hash)
        while cached is not None and not cached.task.done():  # one at a time for each election
            await asyncio.wait([cached.task])
            cached = self._cached_ids.get(election_hash)
        if cached is None or cached.version != version or cached.task.exception():
            cached = _CachedIds(version, asyncio.create_task(asyncio.to_thread(read_ids)))
            self._cached_ids[election_hash] = cached
        return await asyncio.shield(cached.task)

    def release(self, election_hash: bytes) -> None:
        """Drop the cached ids of an election."""
        self._cached_ids.pop(election_hash, None)

    async def _build_evidence(self, election_hash: bytes, wanted_id: bytes) -> bytes:
        """Return the voter's number and the object of a `differs` row for a logged ballot.

        Returns b"" if this node has no such ballot with a valid signature, or cannot sign for it.
        """
        if wanted_id not in await self._load_logged_ids(election_hash):
            return b""
        cast = await asyncio.to_thread(self._find_valid_ballot, election_hash, wanted_id)
        if cast is None:  # the logged ballot is forged (rule 3)
            self._has_forgeries.add(election_hash)
            return b""

        definition = await self._receipts.definition(election_hash)
        tree = ReceiptTree(definition, [cast])
        node_number = self._receipts.sign(tree)
        if not node_number:
            return b""
        payload: dict[str, object] = {
            "ballot": to_base64(cast.ballot),
            "election": to_base64(election_hash),
            "key": to_base64(cast.key),
            "node": node_number,
            "proof": tree.proof(0).as_json(),
            "signature": to_base64(cast.signature),
        }
        return u64(cast.number) + to_json(payload)

    def _find_valid_ballot(self, election_hash: bytes, wanted_id: bytes) -> AcceptedBallot | None:
        """Search the signed log for a ballot with this id and a valid signature."""
        # An id does not cover the signature, so a forged copy may precede the valid ballot.
        for cast in self._receipts.signed_log.ballots(election_hash):
            if _id_of(cast) == wanted_id and has_valid_signature(cast):
                return cast
        return None


def _id_of(cast: AcceptedBallot) -> bytes:
    return ballot_id(cast.key, cast.ballot)


def _find_differences(prefix: bytes, node_summary: bytes, board: BallotIds) -> Iterator[bytes]:
    """Yield the ids that a node has and the board lacks, or the prefixes that may hold such ids."""
    board_summary = board.summary(prefix)
    if node_summary == board_summary:
        return

    form = node_summary[:1]
    payload = node_summary[1:]
    if form == _ID_LIST:
        for offset in range(0, len(payload), _ID_BYTES):
            listed_id = payload[offset : offset + _ID_BYTES]
            if len(listed_id) == _ID_BYTES and listed_id not in board:
                yield listed_id
    elif form == _BUCKET_HASHES and len(prefix) < _ID_BYTES - 1:
        # A bucket can hide a missing ballot only if the node has ids in it, and the hashes differ.
        empty_hash = _hash_bucket([])
        for next_byte in range(_BUCKETS):
            node_hash = _read_bucket_hash(node_summary, next_byte)
            board_hash = _read_bucket_hash(board_summary, next_byte)
            if node_hash not in (empty_hash, board_hash):
                yield prefix + bytes([next_byte])


def _read_bucket_hash(summary: bytes, next_byte: int) -> bytes:
    start = len(_BUCKET_HASHES) + next_byte * _BUCKET_HASH_BYTES
    return summary[start : start + _BUCKET_HASH_BYTES]
