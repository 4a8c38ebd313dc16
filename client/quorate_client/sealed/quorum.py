"""Quorum calls, and the evaluation of the nodes' responses to a sealed ballot.

A single node could hide the end of a record, misreport a weight or drop a ballot. So these calls
ask node after node until enough agree. A silent node costs HEDGE_DELAY_S before the next is asked
too. That is safe, because every node gets the same request.

`QuorumCall` does the asking. `QuorumEvaluator` decides what the responses to a ballot prove. The
*profile* is the client's `cluster.toml`. Its endpoints are known to be different nodes, unlike the
further ones that nodes advertise. A failure is *definite* if the request was certainly not applied.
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

HEDGE_DELAY_S = 0.5  # a node spends half of this on gathering the other nodes' signatures
ATTEMPT_TIMEOUT_S = 6.0  # allows for a leader election; doubles after each failure of that node
GRACE_PERIOD_S = 1.0  # lets the attempts that time out at the deadline report their errors
FIRST_PAUSE_S = 0.1  # the pause between two rounds; it doubles each time
MAX_PAUSE_S = 2.0
MAX_COMPARE_TIMEOUT_S = 5.0  # for each node, when all are asked for the record's hash
STRAGGLERS_S = 2.0  # how long to wait for the other nodes once a majority has the record

Q = TypeVar("Q")  # a request
A = TypeVar("A")  # its response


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
        self._in_flight: dict[asyncio.Task[A], str] = {}  # each attempt's endpoint
        self._attempt_timeouts_s = defaultdict[str, float](lambda: ATTEMPT_TIMEOUT_S)
        self.is_definite = True
        """Whether every failed attempt failed definitely."""
        self.last_error = ""
        """The reason for the last failed attempt."""

    async def run(self, given: Collection[str], timeout_s: float, *, at_once: bool = False) -> bool:
        """Ask until there are enough responses (True) or the time is up (False).

        `given` are the profile's endpoints. A failing node raises nothing. `at_once` asks all
        together, for a cheap read that needs several responses anyway.
        """
        self._deadline = time.monotonic() + timeout_s
        self._route.start_probes()
        pause_s = FIRST_PAUSE_S
        try:
            while time.monotonic() < self._deadline:
                if await self._run_round(given, at_once=at_once):
                    return True
                if await self._collect(pause_s, stop_at_first=False):
                    return True
                pause_s = min(2 * pause_s, MAX_PAUSE_S)

            # The time is up. The attempts in flight end now too, with a response or an error.
            if not self._in_flight:
                return False
            finished, _ = await asyncio.wait(self._in_flight, timeout=GRACE_PERIOD_S)
            return self._handle_all(finished)
        finally:
            if self._in_flight:  # a cancelled request may still be applied
                self.is_definite = False
            for task in self._in_flight:
                task.cancel()
            await asyncio.gather(*self._in_flight, return_exceptions=True)

    async def _run_round(self, configured: Collection[str], *, at_once: bool) -> bool:
        """Start an attempt at each idle endpoint. Return whether the responses suffice."""
        for endpoint in self._order_idle_endpoints(configured):
            self._start_attempt(endpoint)
            if at_once:
                continue
            if await self._collect(HEDGE_DELAY_S, stop_at_first=True):
                return True
            if endpoint in self._in_flight.values():  # it is silent, so later calls ask it last
                self._route.health.failed(endpoint, time.monotonic())
        return False

    def _order_idle_endpoints(self, configured: Collection[str]) -> list[str]:
        """Return the endpoints without an attempt in flight: the best first, failed ones last."""
        health = self._route.health
        idle = {*configured, *health.endpoints} - set(self._in_flight.values())
        remaining = sorted(idle)  # `best` takes the first of equals
        ordered: list[str] = []
        while remaining:
            endpoint = health.best(remaining)
            remaining.remove(endpoint)
            ordered.append(endpoint)
        return ordered

    def _start_attempt(self, endpoint: str) -> None:
        left_s = max(0.0, self._deadline - time.monotonic())
        timeout_s = min(self._attempt_timeouts_s[endpoint], left_s)
        call = Call(timeout_s=timeout_s, attempt_timeout_s=timeout_s, request_id=new_request_id())
        route = _narrow_route(self._route, endpoint)
        attempt = call.run(route, self._method, self._request, mutates=True)
        self._in_flight[asyncio.create_task(attempt)] = endpoint

    async def _collect(self, seconds: float, *, stop_at_first: bool) -> bool:
        """Handle the attempts that end within `seconds`. Return whether the responses suffice.

        With `stop_at_first`, return as soon as one attempt has ended.
        """
        until = min(time.monotonic() + seconds, self._deadline)
        while (left_s := until - time.monotonic()) > 0:
            if not self._in_flight:
                await asyncio.sleep(left_s)
                continue
            finished, _ = await asyncio.wait(
                self._in_flight, timeout=left_s, return_when=asyncio.FIRST_COMPLETED
            )
            if self._handle_all(finished):
                return True
            if finished and stop_at_first:
                return False
        return False

    def _handle_all(self, finished: Collection[asyncio.Task[A]]) -> bool:
        """Handle every finished attempt. Return whether the responses suffice."""
        is_enough = False
        for task in finished:  # go on after enough, since each response may add a signature
            if self._handle(task):
                is_enough = True
        return is_enough

    def _handle(self, task: asyncio.Task[A]) -> bool:
        """Record one finished attempt. Return whether the responses suffice."""
        endpoint = self._in_flight.pop(task)
        try:
            response = task.result()
        except QuorateError as error:
            self._route.health.failed(endpoint, time.monotonic())
            if isinstance(error, Unknown):
                self.is_definite = False
            self.last_error = str(error)
            self._attempt_timeouts_s[endpoint] *= 2
            return False
        self._route.health.answered(endpoint)
        return self._on_response(endpoint, response)


def _narrow_route(route: Route, endpoint: str) -> Route:
    """Return a route to one endpoint, so that a call on it cannot fail over.

    It shares the route's discovery, so the list of nodes in a response is not lost.
    """
    return Route(EndpointHealth([endpoint]), route.channels, route.discovery)


@dataclass(frozen=True, slots=True)
class SealedCast:
    """The result of casting a sealed ballot.

    Attributes:
        outcome: ACCEPTED, or why not. If it is ACCEPTED but not `is_cast`, send the ballot again.
        signed: how many nodes have signed for the ballot.
        nodes: how many nodes the election has.
        receipt: the nodes' signatures. For ALREADY_CAST, it is the earlier ballot's receipt.
        annulled_because: the officer's reason, if the election is annulled.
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
    """Return how many of the profile's `nodes` must agree on a refusal or a weight.

    That is a majority of the election's nodes, or of the profile's if it names fewer. If it names
    too few even for the election's majority, that majority stands. See `QuorumEvaluator`, rule 3.
    """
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
        self._ballot_hash = digest(ballot.ballot)
        self._receipt = receipt
        # The endpoints whose refusals count. None means all: the profile has too few for rule 3.
        self._counted_nodes: frozenset[str] | None = None
        if len(nodes) >= self._definition.majority:
            self._counted_nodes = frozenset(nodes)
        self._majority = quorum_size(nodes, self._definition)
        self._refusals: dict[str, SealedCast] = {}  # by endpoint
        self._is_accepted = receipt is not None  # some node says so, even if none has signed
        self.unproven_claim = ""
        """The last claim that was not proven, and which node made it."""

    @property
    def result(self) -> SealedCast | None:
        """The proven result, or None if there is none yet."""
        signer_count = 0
        if self._receipt is not None:
            signer_count = len(self._receipt.signers(self._definition))
        if signer_count == 0:  # by rule 1, no refusal undoes a signature
            refusal = self._find_proven_refusal()
            if refusal is not None:
                return refusal
        if not self._is_accepted:
            return None
        node_count = len(self._definition.nodes)
        return SealedCast(CastSealedBallotOutcome.ACCEPTED, signer_count, node_count, self._receipt)

    @property
    def is_decided(self) -> bool:
        """Whether no further response is needed: the ballot is cast, or provably refused."""
        result = self.result
        if result is None:
            return False
        return result.is_cast or result.outcome != CastSealedBallotOutcome.ACCEPTED

    def add_response(self, node: str, answer: CastSealedBallotResponse) -> None:
        """Evaluate a node's response."""
        outcome = CastSealedBallotOutcome(answer.outcome)
        match outcome:
            case CastSealedBallotOutcome.ACCEPTED:
                self._is_accepted = True
                self._refusals.pop(node, None)
                self._merge_receipt(_parse_receipt(answer.receipt))
            case CastSealedBallotOutcome.ALREADY_CAST if answer.ballot == self._ballot_hash:
                self._is_accepted = True  # the earlier ballot is this very one
                self._merge_receipt(_parse_receipt(answer.receipt))
            case CastSealedBallotOutcome.ALREADY_CAST if not self._is_signed_by_voter(answer):
                self.unproven_claim = f"{node} says that you have voted before, and can't prove it"
            case _:
                self.unproven_claim = f"{node} says {outcome}, and no majority of the nodes does"
                receipt = _parse_receipt(answer.receipt)
                self._refusals[node] = SealedCast(
                    outcome, receipt=receipt, annulled_because=answer.annulled_because
                )

    def _find_proven_refusal(self) -> SealedCast | None:
        """Return a refusal that rule 2 or 3 proves."""
        counted_outcomes = [
            refusal.outcome
            for node, refusal in self._refusals.items()
            if self._counted_nodes is None or node in self._counted_nodes
        ]
        for refusal in self._refusals.values():
            if refusal.outcome == CastSealedBallotOutcome.ALREADY_CAST:
                return refusal  # `add_response` has checked the voter's signature
            if counted_outcomes.count(refusal.outcome) >= self._majority:
                return refusal
        return None

    def _is_signed_by_voter(self, response: CastSealedBallotResponse) -> bool:
        """Return whether the voter's key signed the other ballot, which the response names."""
        key = self._ballot.key
        message = signed_messages.ballot_by_hash(self._definition.e, key, response.ballot)
        return is_signed(key, message, response.signature)

    def _merge_receipt(self, received: Receipt | None) -> None:
        """Add to our receipt those proofs of a received one that bring new signers."""
        if received is None:
            return
        is_for_this_ballot = (
            received.ballot == self._ballot_hash
            and received.key == self._ballot.key
            and received.signature == self._ballot.signature
        )
        if not is_for_this_ballot:
            return

        merged = self._receipt
        if merged is None:
            merged = replace(received, proofs=())
        for proof in received.proofs:
            extended = replace(merged, proofs=(*merged.proofs, proof))
            if extended.signers(self._definition) > merged.signers(self._definition):  # superset
                merged = extended
        self._receipt = merged


def _parse_receipt(receipt: bytes) -> Receipt | None:
    """Parse a receipt; None if it is empty or malformed."""
    try:
        return Receipt.from_bytes(receipt) if receipt else None
    except ValueError:
        return None


async def fetch_record_digest(route: Route, request: FetchRecordRequest, timeout_s: float) -> bytes:
    """Return the current SHA-256 of an election's record, according to one node."""
    digests: list[bytes] = []

    def on_part(part: FetchRecordResponse) -> bool:
        digests.append(part.sha256)
        return True  # the first part has the hash, so the download can end here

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

    With `enough`, it waits for no other node once that many have it. Otherwise the other nodes get
    STRAGGLERS_S once a majority has it.
    """
    node_timeout_s = min(timeout_s, MAX_COMPARE_TIMEOUT_S)

    async def has_record(endpoint: str) -> bool:
        node_route = _narrow_route(route, endpoint)
        try:
            record_hash = await fetch_record_digest(node_route, request, node_timeout_s)
        except QuorateError:
            return False
        return record_hash == request.sha256

    tasks = [asyncio.create_task(has_record(endpoint)) for endpoint in route.health.endpoints]
    count = 0
    try:
        with suppress(TimeoutError):
            async with asyncio.timeout(None) as timeout:  # no limit until a majority has it
                for next_match in asyncio.as_completed(tasks):
                    if await next_match:
                        count += 1
                    if 0 < enough <= count:
                        break
                    is_majority = 2 * count > len(tasks)
                    if not enough and is_majority and timeout.when() is None:
                        timeout.reschedule(asyncio.get_running_loop().time() + STRAGGLERS_S)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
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

    A ballot sealed for the wrong weight would get receipts, but could never be decrypted.
    """
    weights: dict[str, int] = {}

    def on_response(node: str, entry: GetMyEntryResponse) -> bool:
        if node in nodes:  # one node could advertise many endpoints and answer at all of them
            weights[node] = entry.weight
        nodes_by_weight = Counter(weights.values())
        return any(count >= majority for count in nodes_by_weight.values())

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
    [(weight, _)] = Counter(weights.values()).most_common(1)
    return weight
