"""A sealed election that is played to the client, with the real keys of `support.trust`."""

# ruff: noqa: N802 - gRPC dictates these names

import time
from abc import abstractmethod
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from hashlib import sha256
from typing import TypeVar

import grpc
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from quorate_client import VoterKey
from quorate_proto.signing.encoding import digest
from quorate_proto.v1 import record_pb2, record_pb2_grpc, sealed_pb2, sealed_pb2_grpc
from quorate_proto.v1.auth_pb2 import GetMyEntryResponse
from quorate_record.formats import signed_messages
from quorate_record.formats.ballots import Proof, Receipt, receipt_tree
from quorate_record.formats.definition import Definition
from quorate_record.formats.signed_messages import Signed
from support import trust

A = TypeVar("A")
PIECE_BYTES = 10_000
DAY_S = 86_400


def definition() -> Definition:
    """Return the election "Board 2027": one question, three trustees, three nodes."""
    return Definition.read(trust.member("definition.json"))


def voter(name: str) -> VoterKey:
    """Return somebody on its roll."""
    found = next(each for each in trust.vectors()["voters"] if each["name"] == name)
    seeds = (bytes.fromhex(found[which]) for which in ("login_seed", "ballot_seed"))
    return VoterKey(name, *map(Ed25519PrivateKey.from_private_bytes, seeds))


def entry(name: str) -> GetMyEntryResponse:
    """Return what the roll has of her."""
    found = next(each for each in trust.vectors()["ballots"] if each["name"] == name)
    login, ballot = voter(name).public_pair
    return GetMyEntryResponse(
        group="members",
        weight=found["weight"],
        number=found["number"],
        key_pairs=1,
        login_key=login,
        ballot_key=ballot,
    )


def receipt_for(asked: sealed_pb2.CastSealedBallotRequest, *nodes: str) -> Receipt:
    """Return a receipt that these nodes have signed."""
    ballot = digest(asked.ballot)
    leaf = signed_messages.receipt_leaf(asked.election, asked.key, ballot, asked.signature)
    head, [path] = receipt_tree([leaf])
    message = signed_messages.receipts(definition().cluster, head)
    signed = [
        Signed(number, _receipt_key(number).sign(message))
        for number, node in enumerate(definition().nodes, 1)
        if node.name in nodes
    ]
    proof = Proof(0, path, tuple(signed), 1)
    return Receipt(ballot, asked.election, asked.key, (proof,), asked.signature)


def another_ballot() -> sealed_pb2.CastSealedBallotResponse:
    """Say that ada has cast another one, with her signature."""
    e = definition().e
    by = voter("ada")
    ballot = digest(b"another")
    assert by.ballot_key is not None
    message = signed_messages.ballot_by_hash(e, by.public_pair[1], ballot)
    return sealed_pb2.CastSealedBallotResponse(
        outcome=sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_ALREADY_CAST,
        ballot=ballot,
        signature=by.ballot_key.sign(message),
    )


def _receipt_key(number: int) -> Ed25519PrivateKey:
    seed = trust.vectors()["nodes"][number - 1]["receipt_seed"]
    return Ed25519PrivateKey.from_private_bytes(bytes.fromhex(seed))


@dataclass
class SealedState:
    """What the nodes have of it.

    `known`: the nodes' version has such elections. `announced`: by name. `answers`: by node, what
    it says to a ballot instead of the truth. `breaks_off`: after how many parts a node's download
    ends, once. `hides`: how much of the record a node shows.
    """

    known: bool = True
    announced: dict[str, record_pb2.GetSealedElectionResponse] = field(
        default_factory=dict[str, record_pb2.GetSealedElectionResponse]
    )
    signing: set[str] = field(default_factory=lambda: {"n1", "n2", "n3"})
    answers: dict[str, sealed_pb2.CastSealedBallotResponse] = field(
        default_factory=dict[str, sealed_pb2.CastSealedBallotResponse]
    )
    record: bytes = b""
    breaks_off: dict[str, int] = field(default_factory=dict[str, int])
    hides: dict[str, int] = field(default_factory=dict[str, int])

    def announce(self) -> None:
        """Let there be the election, extended until tomorrow."""
        found = definition()
        self.announced[found.title] = record_pb2.GetSealedElectionResponse(
            definition=found.written,
            announcement=trust.member("announcement.json"),
            certificates=trust.member("certificates.json"),
            stage=record_pb2.SEALED_STAGE_OPEN,
            ends_us=int((time.time() + DAY_S) * 1e6),
        )
        self.record = trust.record()


class FakeSealed(
    sealed_pb2_grpc.SealedBallotServiceServicer, record_pb2_grpc.RecordServiceServicer
):
    """A node's part in it."""

    name: str
    sealed: SealedState

    @abstractmethod
    def _answer(self, request: object, context: grpc.ServicerContext, do: Callable[[], A]) -> A: ...

    def GetSealedElection(
        self, request: record_pb2.GetSealedElectionRequest, context: grpc.ServicerContext
    ) -> record_pb2.GetSealedElectionResponse:
        # No fault is taken for it: it is asked for before every ballot, whatever the election.
        if not self.sealed.known:
            context.abort(grpc.StatusCode.UNIMPLEMENTED, "method not found")
        name = definition().title if request.election == definition().e else request.name
        if name not in self.sealed.announced:
            context.abort(grpc.StatusCode.NOT_FOUND, "no such sealed election")
        return self.sealed.announced[name]

    def CastSealedBallot(
        self, request: sealed_pb2.CastSealedBallotRequest, context: grpc.ServicerContext
    ) -> sealed_pb2.CastSealedBallotResponse:
        def do() -> sealed_pb2.CastSealedBallotResponse:
            if self.name in self.sealed.answers:
                return self.sealed.answers[self.name]
            receipt = receipt_for(request, *self.sealed.signing)
            return sealed_pb2.CastSealedBallotResponse(
                outcome=sealed_pb2.CAST_SEALED_BALLOT_OUTCOME_ACCEPTED, receipt=receipt.written
            )

        return self._answer(request, context, do)

    def BatchCastSealedBallots(
        self, request: sealed_pb2.BatchCastSealedBallotsRequest, context: grpc.ServicerContext
    ) -> sealed_pb2.BatchCastSealedBallotsResponse:
        answers = [self.CastSealedBallot(ballot, context) for ballot in request.ballots]
        return sealed_pb2.BatchCastSealedBallotsResponse(answers=answers)

    def CastSealedBallots(
        self,
        request_iterator: Iterator[sealed_pb2.CastSealedBallotsRequest],
        context: grpc.ServicerContext,
    ) -> Iterator[sealed_pb2.CastSealedBallotsResponse]:
        for request in request_iterator:
            answers = [self.CastSealedBallot(ballot, context) for ballot in request.ballots]
            yield sealed_pb2.CastSealedBallotsResponse(answers=answers)

    def PutOpening(
        self,
        request_iterator: Iterator[record_pb2.PutOpeningRequest],
        context: grpc.ServicerContext,
    ) -> record_pb2.PutOpeningResponse:
        return self._answer(request_iterator, context, record_pb2.PutOpeningResponse)

    def PutNote(
        self, request: record_pb2.PutNoteRequest, context: grpc.ServicerContext
    ) -> record_pb2.PutNoteResponse:
        return self._answer(request, context, record_pb2.PutNoteResponse)

    def FetchRecord(
        self, request: record_pb2.FetchRecordRequest, context: grpc.ServicerContext
    ) -> Iterator[record_pb2.FetchRecordResponse]:
        self._answer(request, context, lambda: None)
        whole = self.sealed.record[: self.sealed.hides.get(self.name)]
        known = sha256(whole).digest()
        begin = request.offset if request.sha256 == known else 0
        left = self.sealed.breaks_off.pop(self.name, len(whole))
        for at in range(begin, max(len(whole), begin + 1), PIECE_BYTES):
            if left == 0:
                context.abort(grpc.StatusCode.UNAVAILABLE, "gone")
            left -= 1
            part = record_pb2.FetchRecordResponse(offset=at, data=whole[at : at + PIECE_BYTES])
            if at == begin:
                part.size = len(whole)
                part.sha256 = known
            yield part
