"""Quorum calls, and the evaluation of the nodes' responses to a sealed ballot.

A single node could hide the end of a record, misreport a weight or drop a ballot. So these calls
ask node after node until enough agree. A silent node costs HEDGE_DELAY_S before the next is asked
too. That is safe, because every node gets the same request.
"""

import asyncio
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Generic, TypeVar

from quorate_client.errors import NotDone, QuorateError, Unknown
from quorate_client.models import CastSealedBallotOutcome
from quorate_client.sealed.files import Envelope
from quorate_client.transport.call import Call, Method
from quorate_client.transport.retry_policy import EndpointHealth
from quorate_client.transport.routes import Route
from quorate_client.transport.streams import download
from quorate_client.validation import new_request_id
from quorate_proto.signing.ed25519 import is_signed
from quorate_proto.signing.encoding import digest
from quorate_proto.v1.auth_pb2 import GetMyEntryRequest, GetMyEntryResponse
from quorate_proto.v1.auth_pb2_grpc import AuthServiceStub
from quorate_proto.v1.record_pb2 import FetchRecordRequest, FetchRecordResponse
from quorate_proto.v1.record_pb2_grpc import RecordServiceStub
from quorate_proto.v1.sealed_pb2 import CastSealedBallotResponse
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Receipt
from quorate_record.formats.definition import Definition

HEDGE_DELAY_S = 0.5  # a node gathers others' signatures for half of that
ATTEMPT_TIMEOUT_S = 6.0  # for one node, while a leader is elected; twice as long after each failure
GRACE_PERIOD_S = 1.0  # for attempts that time out at the overall deadline
FIRST_PAUSE_S, MAX_PAUSE_S = 0.1, 2.0  # after each round

Q = TypeVar("Q")
A = TypeVar("A")


class QuorumCall(Generic[Q, A]):
    """One request, sent to every node until enough have responded.

    `on_response` takes an endpoint and its response, and returns whether that is enough.
    """

    def __init__(
        self, route: Route, method: Method[Q, A], request: Q, on_response: Callable[[str, A], bool]
    ) -> None:
        self._route = route
        self._method = method
        self._request = request
        self._on_response = on_response
        self._in_flight: dict[asyncio.Task[A], str] = {}
        self._attempt_s = defaultdict[str, float](lambda: ATTEMPT_TIMEOUT_S)
        self.is_definite = True
        """Whether every failed attempt failed definitely."""
        self.last_error = ""
        """Why the last one failed."""

    async def run(self, given: Collection[str], timeout_s: float, *, at_once: bool = False) -> bool:
        """Ask until there are enough responses (True) or the time is up (False).

        `given` are the profile's endpoints. A failing node raises nothing. `at_once` asks all
        together, for a cheap read that needs several responses anyway.
        """
        self._deadline = time.monotonic() + timeout_s
        pause_s = FIRST_PAUSE_S
        try:
            while time.monotonic() < self._deadline:
                for endpoint in self._next_round(given):
                    self._start(endpoint)
                    if at_once:
                        continue
                    if await self._collect(HEDGE_DELAY_S, for_all=False):
                        return True
                    if endpoint in self._in_flight.values():  # so later calls ask it last
                        self._route.health.failed(endpoint, time.monotonic())
                if await self._collect(pause_s, for_all=True):
                    return True
                pause_s = min(2 * pause_s, MAX_PAUSE_S)
            if self._in_flight:
                done, _ = await asyncio.wait(self._in_flight, timeout=GRACE_PERIOD_S)
                return self._handle_all(done)
            return False
        finally:
            for task in self._in_flight:
                task.cancel()
            self.is_definite = self.is_definite and not self._in_flight
            await asyncio.gather(*self._in_flight, return_exceptions=True)

    def _next_round(self, given: Collection[str]) -> list[str]:
        """Return the endpoints for the next round, best first, and those that failed last."""
        memory = self._route.health
        now = time.monotonic()
        left = {*given, *memory.endpoints} - set(self._in_flight.values())
        ordered: list[str] = []
        while left:
            ordered.append(memory.best(sorted(sorted(left), key=memory.has_failed), now))
            left.discard(ordered[-1])
        return ordered

    def _start(self, endpoint: str) -> None:
        # Discovery stays shared, so the member list in the response is not lost.
        alone = Route(EndpointHealth([endpoint]), self._route.channels, self._route.discovery)
        seconds = max(0.0, min(self._attempt_s[endpoint], self._deadline - time.monotonic()))
        call = Call(timeout_s=seconds, attempt_timeout_s=seconds, request_id=new_request_id())
        asked = call.run(alone, self._method, self._request, mutates=True)
        self._in_flight[asyncio.create_task(asked)] = endpoint

    async def _collect(self, seconds: float, *, for_all: bool) -> bool:
        """Collect responses for `seconds`, or until the first. Return whether they suffice."""
        until = min(time.monotonic() + seconds, self._deadline)
        while (left_s := until - time.monotonic()) > 0:
            if not self._in_flight:
                if not for_all:
                    return False
                await asyncio.sleep(left_s)
                continue
            done, _ = await asyncio.wait(
                self._in_flight, timeout=left_s, return_when=asyncio.FIRST_COMPLETED
            )
            if self._handle_all(done):
                return True
            if done and not for_all:
                return False
        return False

    def _handle_all(self, done: Collection[asyncio.Task[A]]) -> bool:
        """Handle every finished attempt. Return whether the responses suffice."""
        enough = [self._handle(task) for task in done]
        return any(enough)

    def _handle(self, task: asyncio.Task[A]) -> bool:
        endpoint = self._in_flight.pop(task)
        try:
            answer = task.result()
        except QuorateError as error:
            self._route.health.failed(endpoint, time.monotonic())
            self.is_definite = self.is_definite and not isinstance(error, Unknown)
            self.last_error = str(error)
            self._attempt_s[endpoint] *= 2
            return False
        self._route.health.answered(endpoint)
        return self._on_response(endpoint, answer)


@dataclass(frozen=True, slots=True)
class SealedCast:
    """The result of casting a sealed ballot.

    `signed` of the election's `nodes` have signed for it, and it is cast once they are a majority.
    If it is ACCEPTED with fewer, send the same ballot again. `receipt` has their signatures; for
    ALREADY_CAST it is the receipt of the earlier ballot.
    """

    outcome: CastSealedBallotOutcome
    signed: int = 0
    nodes: int = 0
    receipt: Receipt | None = None
    annulled_because: str = ""

    @property
    def is_cast(self) -> bool:
        """Whether a majority of the nodes has signed for the ballot."""
        return self.outcome == CastSealedBallotOutcome.ACCEPTED and 2 * self.signed > self.nodes


def quorum_size(nodes: Collection[str], definition: Definition) -> int:
    """Return how many of the profile's `nodes` must agree; see `QuorumEvaluator`, rule 3."""
    if len(nodes) < definition.majority:
        return definition.majority
    return min(definition.majority, len(nodes) // 2 + 1)


class QuorumEvaluator:
    """Evaluates the nodes' responses to one ballot, without I/O.

    Rule 1. Only signatures count. A ballot is cast when more than half of the definition's nodes
            have signed for it. No later response undoes a signature.
    Rule 2. A claim that another ballot was cast needs a valid signature by the voter's own key.
    Rule 3. Any other refusal needs a majority. One node could advertise many endpoints and answer
            at all of them, so only the profile's `nodes` count. If the profile is from before the
            cluster grew, a majority of its own nodes is enough.

    `receipt` holds the signatures collected earlier.
    """

    def __init__(
        self, ballot: Envelope, nodes: Collection[str], receipt: Receipt | None = None
    ) -> None:
        self._ballot = ballot
        self._definition = ballot.definition
        self._hash = digest(ballot.ballot)
        self._receipt = receipt
        enough = len(nodes) >= self._definition.majority
        self._counted = frozenset(nodes) if enough else None  # None: every endpoint counts
        self._majority = quorum_size(nodes, self._definition)
        self._refusals: dict[str, SealedCast] = {}
        self._accepted = receipt is not None
        self.unproven_claim = ""
        """The last claim that was not proven, and which node made it."""

    @property
    def result(self) -> SealedCast | None:
        """The proven result, or None if there is none yet."""
        signed = len(self._signers())
        nodes = len(self._definition.nodes)
        refusal = None if signed else self._refusal()
        if refusal is not None or not self._accepted:
            return refusal
        return SealedCast(CastSealedBallotOutcome.ACCEPTED, signed, nodes, self._receipt)

    @property
    def is_decided(self) -> bool:
        """Whether no further answer is needed."""
        result = self.result
        return result is not None and (
            result.is_cast or result.outcome != CastSealedBallotOutcome.ACCEPTED
        )

    def add_response(self, node: str, answer: CastSealedBallotResponse) -> None:
        """Evaluate a node's response."""
        outcome = CastSealedBallotOutcome(answer.outcome)
        match outcome:
            case CastSealedBallotOutcome.ACCEPTED:
                self._accepted = True
                self._refusals.pop(node, None)
                self._merge_receipt(_parse_receipt(answer.receipt))
            case CastSealedBallotOutcome.ALREADY_CAST if answer.ballot == self._hash:
                self._accepted = True  # it is this very ballot
                self._merge_receipt(_parse_receipt(answer.receipt))
            case CastSealedBallotOutcome.ALREADY_CAST if not self._is_signed_by_voter(answer):
                self.unproven_claim = f"{node} says that you have voted before, and can't prove it"
            case _:
                self.unproven_claim = f"{node} says {outcome}, and no majority of the nodes does"
                receipt = _parse_receipt(answer.receipt)
                self._refusals[node] = SealedCast(
                    outcome, receipt=receipt, annulled_because=answer.annulled_because
                )

    def _refusal(self) -> SealedCast | None:
        """Return a refusal that rule 2 or 3 proves."""
        given = [
            refusal.outcome
            for node, refusal in self._refusals.items()
            if self._counted is None or node in self._counted
        ]
        for refusal in self._refusals.values():
            proven = refusal.outcome == CastSealedBallotOutcome.ALREADY_CAST
            if proven or given.count(refusal.outcome) >= self._majority:
                return refusal
        return None

    def _is_signed_by_voter(self, answer: CastSealedBallotResponse) -> bool:
        """Return whether the voter's key signed the other ballot."""
        e = self._definition.e
        key = self._ballot.key
        return is_signed(
            key, signed_messages.ballot_by_hash(e, key, answer.ballot), answer.signature
        )

    def _signers(self) -> frozenset[int]:
        return frozenset() if self._receipt is None else self._receipt.signers(self._definition)

    def _merge_receipt(self, received: Receipt | None) -> None:
        """Add the proofs that contribute new signers."""
        ballot = self._ballot
        known = self._receipt
        if received is None or (received.ballot, received.key, received.signature) != (
            self._hash,
            ballot.key,
            ballot.signature,
        ):
            return
        if known is None:
            known = replace(received, proofs=())
        for proof in received.proofs:
            longer = replace(known, proofs=(*known.proofs, proof))
            if longer.signers(self._definition) > known.signers(self._definition):
                known = longer
        self._receipt = known


def _parse_receipt(receipt: bytes) -> Receipt | None:
    """Parse a receipt; None if it is empty or malformed."""
    try:
        return Receipt.from_bytes(receipt) if receipt else None
    except ValueError:
        return None


MAX_COMPARE_TIMEOUT_S = 5.0  # for each node, all at once
STRAGGLERS_S = 2.0  # for the other nodes, once most have the record


async def fetch_record_digest(route: Route, request: FetchRecordRequest, timeout_s: float) -> bytes:
    """Return the current SHA-256 of an election's record, according to one node."""
    digests: list[bytes] = []

    def on_part(part: FetchRecordResponse) -> bool:
        digests.append(part.sha256)
        return True

    await download(
        route,
        lambda channel: RecordServiceStub(channel).FetchRecord,
        request,
        on_part,
        timeout_s=timeout_s,
    )
    return digests[-1]


async def count_matching_nodes(
    route: Route, request: FetchRecordRequest, timeout_s: float, enough: int = 0
) -> int:
    """Return how many nodes have a record. `request` has its hash, and its size as offset.

    With `enough`, it waits for no other node once that many have it.
    """

    async def has_it(endpoint: str) -> bool:
        alone = Route(EndpointHealth([endpoint]), route.channels, route.discovery)
        try:
            found = await fetch_record_digest(alone, request, min(timeout_s, MAX_COMPARE_TIMEOUT_S))
        except QuorateError:
            return False
        return found == request.sha256

    asking = [asyncio.create_task(has_it(each)) for each in route.health.endpoints]
    count = 0
    try:
        with suppress(TimeoutError):
            async with asyncio.timeout(None) as limit:
                for answer in asyncio.as_completed(asking):
                    count += await answer
                    if 0 < enough <= count:
                        break
                    if not enough and 2 * count > len(asking) and limit.when() is None:
                        limit.reschedule(asyncio.get_running_loop().time() + STRAGGLERS_S)
    finally:
        for task in asking:
            task.cancel()
        await asyncio.gather(*asking, return_exceptions=True)
    return count


async def agreed_weight(  # noqa: PLR0913 - a query, and its quorum
    route: Route,
    token: bytes,
    *,
    nodes: Collection[str],
    majority: int,
    timeout_s: float,
    election: str = "",
) -> int:
    """Return the voter's weight as a `majority` of `nodes` reports it. Raises NotDone.

    A ballot sealed for the wrong weight would get receipts, but never open.
    """
    weights: dict[str, int] = {}

    def on_response(node: str, entry: GetMyEntryResponse) -> bool:
        if node in nodes:  # one node could advertise many endpoints and answer at all of them
            weights[node] = entry.weight
        return any(count >= majority for count in Counter(weights.values()).values())

    call = QuorumCall(
        route,
        lambda channel: AuthServiceStub(channel).GetMyEntry,
        GetMyEntryRequest(token=token, election=election),
        on_response,
    )
    if not await call.run(nodes, timeout_s, at_once=True):
        raise NotDone(
            "no majority of the nodes agrees on the weight of your ballot; nothing was sealed or"
            " sent. Try again, or contact the officers: if the members have changed, you need a"
            " newer cluster.toml"
        )
    return Counter(weights.values()).most_common(1)[0][0]
