"""Compares a board with the nodes' signed logs, so that no missing ballot goes unnoticed.

Rule 1: a dishonest leader may have sent nodes different entries, or a snapshot that lacks a ballot.
So each node is asked about its signed log, not its state.
Rule 2: a node that reports a missing ballot shows it, with the voter's signature and its own. The
audit log accepts a `differs` row only then.
Rule 3: the signed log also holds unverified ballots, which a dishonest proposer may have forged. A
node never shows those. Once it has found one, it verifies all ballots before listing any.

A ballot's id is H(key | H(c_0)). A request has the election hash and a prefix. The response lists
the ids with that prefix if they are few, or else a hash for each next byte. So a node whose log
equals the board is asked only once. A request for a whole id returns the ballot.
"""

import asyncio
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence

from quorate_node.cluster.peer_rpc import COMPARE_SIGNED, MAX_PAYLOAD_BYTES, RpcHandler
from quorate_node.sealed.receipts import Ask, ReceiptSigner, ReceiptTree, has_valid_signature
from quorate_proto.internal import command_pb2 as pb
from quorate_proto.signing.encoding import digest, to_base64, to_json, u64
from quorate_record.formats.ballots import BoardRow
from quorate_record.formats.signed_messages import Signer
from quorate_replication.state.ballot_box.sealed import AcceptedBallot

REQUEST_TIMEOUT_S = 10.0
NODE_TIMEOUT_S = 60.0
"""For all of one node's responses, so that an endless supply cannot delay the board."""
MAX_REPORTED = 100
"""The missing ballots per node that go into the audit log. An investigation needs no more."""
MAX_REQUESTS = 100_000
_NAME = 32
_PART = 16
_LISTED = b"l"
_CUT = b"c"
_MAX_LISTED = MAX_PAYLOAD_BYTES // _NAME - 1


class BallotIds:
    """A sorted set of ballot ids."""

    def __init__(self, names: Iterable[bytes]) -> None:
        self._ids = sorted(set(names))

    @classmethod
    def of_board(cls, rows: Iterable[bytes]) -> "BallotIds":
        """Return the ids of a board's rows."""
        return cls(ballot_id(row.key, row.ballot) for row in map(BoardRow.read, rows))

    def __contains__(self, name: bytes) -> bool:
        return self._with_prefix(name) == [name]

    def _with_prefix(self, prefix: bytes) -> Sequence[bytes]:
        first = bisect_left(self._ids, prefix)
        return self._ids[first : bisect_left(self._ids, prefix.ljust(_NAME + 1, b"\xff"))]

    def summary(self, prefix: bytes) -> bytes:
        """Return the ids with a prefix, or their hashes by next byte if there are too many."""
        under = self._with_prefix(prefix)
        if len(under) <= _MAX_LISTED:
            return _LISTED + b"".join(under)
        parts = (self._with_prefix(prefix + bytes([next_byte])) for next_byte in range(256))
        return _CUT + b"".join(digest(b"".join(part))[:_PART] for part in parts)


def ballot_id(key: bytes, ballot: bytes) -> bytes:
    """Return a ballot's id."""
    return digest(key + digest(ballot))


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
        self._cached_ids: dict[bytes, tuple[object, asyncio.Task[BallotIds]]] = {}
        self._has_forgeries = set[bytes]()  # election hashes
        on(COMPARE_SIGNED, self._answer)

    async def missing(self, e: bytes, node: Signer, board: BallotIds) -> list[pb.PutNote] | None:
        """Return a `differs` row for each ballot that a node shows and the board lacks.

        Returns None if the node did not respond. A malformed response shows nothing.
        """
        found = list[pb.PutNote]()
        try:
            async with asyncio.timeout(NODE_TIMEOUT_S):
                has_answered = await self._find(e, node, board, found)
        except TimeoutError:
            has_answered = bool(found)
        return found[:MAX_REPORTED] if has_answered else None

    async def _find(
        self, e: bytes, node: Signer, board: BallotIds, found: list[pb.PutNote]
    ) -> bool:
        """Add a node's evidence to `found`. Return whether it answered every request."""
        to_ask = [b""]
        asked = 0
        while to_ask and len(found) < MAX_REPORTED and asked < MAX_REQUESTS:
            prefix = to_ask.pop()
            asked = asked + 1
            summary = await self._request(node, e + prefix)
            if summary is None:
                return False
            for name in _differing(prefix, summary, board):
                if len(name) < _NAME:
                    to_ask.append(name)
                elif (shown := await self._request(node, e + name)) is None:
                    return bool(found)
                elif shown:
                    number = int.from_bytes(shown[:8])
                    payload = shown[8:]
                    found.append(pb.PutNote(what="differs", object=payload, number=number))
        return True

    async def _request(self, node: Signer, request: bytes) -> bytes | None:
        if node.key == self._receipts.public_key:
            return await self._answer(request)
        return await self._ask(node.name, COMPARE_SIGNED, request, REQUEST_TIMEOUT_S)

    async def _answer(self, request: bytes) -> bytes:
        e = request[:_NAME]
        prefix = request[_NAME:]
        if len(prefix) >= _NAME:
            return await self._evidence(e, prefix)
        return (await self._ids(e)).summary(prefix)

    async def _ids(self, e: bytes) -> BallotIds:
        """Return the ids in the signed log. The work continues if the caller is cancelled."""
        await self._receipts.definition(e)  # do not create a file for an unknown election
        await self._receipts.flush()
        signed_log = self._receipts.signed_log
        verify_all = e in self._has_forgeries
        known = await asyncio.to_thread(signed_log.count, e), verify_all

        def names() -> BallotIds:
            return BallotIds(
                _name(cast)
                for cast in signed_log.ballots(e)
                if not verify_all or has_valid_signature(cast)
            )

        of, making = self._cached_ids.get(e, (None, None))
        while making is not None and not making.done():  # one build at a time for each election
            await asyncio.wait([making])
            of, making = self._cached_ids.get(e, (None, None))
        if making is None or of != known or making.exception():
            making = asyncio.create_task(asyncio.to_thread(names))
            self._cached_ids[e] = known, making
        return await asyncio.shield(making)

    def release(self, e: bytes) -> None:
        """Drop the cached ids of an election."""
        self._cached_ids.pop(e, None)

    async def _evidence(self, e: bytes, name: bytes) -> bytes:
        """Return the voter's number and the object of a `differs` row, or b""."""
        if name not in await self._ids(e):
            return b""
        named = (cast for cast in self._receipts.signed_log.ballots(e) if _name(cast) == name)
        found = await asyncio.to_thread(lambda: next(filter(has_valid_signature, named), None))
        if found is None:
            self._has_forgeries.add(e)
            return b""
        signing = ReceiptTree(await self._receipts.definition(e), [found])
        number = self._receipts.sign(signing)
        if not number:
            return b""
        payload: dict[str, object] = {
            "ballot": to_base64(found.ballot),
            "election": to_base64(e),
            "key": to_base64(found.key),
            "node": number,
            "proof": signing.proof(0).as_json(),
            "signature": to_base64(found.signature),
        }
        return u64(found.number) + to_json(payload)


def _name(cast: AcceptedBallot) -> bytes:
    return ballot_id(cast.key, cast.ballot)


def _differing(prefix: bytes, summary: bytes, board: BallotIds) -> Iterator[bytes]:
    """Yield the ids, or prefixes of ids, that a node has and the board lacks."""
    own = board.summary(prefix)
    kind = summary[:1]
    payload = summary[1:]
    if summary == own:
        return
    if kind == _LISTED:
        names = (payload[at : at + _NAME] for at in range(0, len(payload), _NAME))
        yield from (name for name in names if len(name) == _NAME and name not in board)
    elif kind == _CUT and len(prefix) < _NAME - 1:
        nothing = digest(b"")[:_PART]
        for next_byte in range(256):
            theirs = payload[next_byte * _PART :][:_PART]
            if theirs not in (nothing, own[1:][next_byte * _PART :][:_PART]):
                yield prefix + bytes([next_byte])
