"""What the nodes' answers to a sealed ballot are worth: no clock, no wire.

Rule 1. Signatures count, words do not: a ballot is cast when more than half of the definition's
        nodes have signed for it. Whatever else a node says, what was signed stays signed.
Rule 2. That another ballot was cast is believed with a good signature of the voter's own key.
Rule 3. Any other refusal is believed when a majority of the nodes gives it. A node may name others
        that nobody has heard of, and be all of them: so those count that the profile has. If that
        is from before the cluster grew, a majority of its own will do: the others can't help.
"""

from collections.abc import Collection
from dataclasses import dataclass, replace

from quorate_client.sealed.envelope import Envelope
from quorate_client.sealed.outcomes import CastSealedBallotOutcome
from quorate_proto.signing.signatures import is_signed
from quorate_proto.signing.writing import digest
from quorate_proto.v1.sealed_pb2 import CastSealedBallotResponse
from quorate_record.papers import messages
from quorate_record.papers.definition import Definition
from quorate_record.papers.receipts import Receipt


@dataclass(frozen=True, slots=True)
class SealedCast:
    """What became of a sealed ballot.

    `signed` of `nodes` have signed for it: it is cast when they are a majority. Until then it may
    be accepted, and the same ballot is to be sent again. `receipt`: theirs; for ALREADY_CAST, of
    the ballot that stands.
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


def majority_of(nodes: Collection[str], definition: Definition) -> int:
    """Return how many must say the same to a client whose profile has these nodes (rule 3)."""
    if len(nodes) < definition.majority:
        return definition.majority
    return min(definition.majority, len(nodes) // 2 + 1)


class Hearing:
    """The answers to one ballot.

    `nodes`: those that the voter's profile has. `receipt`: what is signed already.
    """

    def __init__(
        self, ballot: Envelope, nodes: Collection[str], receipt: Receipt | None = None
    ) -> None:
        self._ballot = ballot
        self._definition = ballot.definition
        self._hash = digest(ballot.ballot)
        self._receipt = receipt
        enough = len(nodes) >= self._definition.majority
        self._counted = frozenset(nodes) if enough else None  # else all that were found
        self._majority = majority_of(nodes, self._definition)
        self._refusals: dict[str, SealedCast] = {}
        self._accepted = receipt is not None
        self.doubts = ""
        """What was said last and is not believed, and by whom."""

    @property
    def result(self) -> SealedCast | None:
        """What is known; None while it is nothing."""
        signed, nodes = len(self._signers()), len(self._definition.nodes)
        refusal = None if signed else self._refusal()
        if refusal is not None or not self._accepted:
            return refusal
        return SealedCast(CastSealedBallotOutcome.ACCEPTED, signed, nodes, self._receipt)

    @property
    def is_over(self) -> bool:
        """Whether no further answer is needed."""
        result = self.result
        return result is not None and (
            result.is_cast or result.outcome != CastSealedBallotOutcome.ACCEPTED
        )

    def hear(self, node: str, answer: CastSealedBallotResponse) -> None:
        """Take a node's answer."""
        outcome = CastSealedBallotOutcome(answer.outcome)
        match outcome:
            case CastSealedBallotOutcome.ACCEPTED:
                self._accepted = True
                self._refusals.pop(node, None)
                self._take(_read(answer.receipt))
            case CastSealedBallotOutcome.ALREADY_CAST if answer.ballot == self._hash:
                self._accepted = True  # it is this very ballot
                self._take(_read(answer.receipt))
            case CastSealedBallotOutcome.ALREADY_CAST if not self._is_hers(answer):
                self.doubts = f"{node} says that you have voted before, and can't prove it"
            case _:
                self.doubts = f"{node} says {outcome}, and no majority of the nodes does"
                receipt = _read(answer.receipt)
                self._refusals[node] = SealedCast(
                    outcome, receipt=receipt, annulled_because=answer.annulled_because
                )

    def _refusal(self) -> SealedCast | None:
        """Return a refusal that is believed."""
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

    def _is_hers(self, answer: CastSealedBallotResponse) -> bool:
        """Tell whether the voter's key has signed another ballot."""
        e, key = self._definition.e, self._ballot.key
        return is_signed(key, messages.ballot_by_hash(e, key, answer.ballot), answer.signature)

    def _signers(self) -> frozenset[int]:
        return frozenset() if self._receipt is None else self._receipt.signers(self._definition)

    def _take(self, told: Receipt | None) -> None:
        """Add the proofs by which more nodes have signed."""
        ballot, known = self._ballot, self._receipt
        if told is None or (told.ballot, told.key, told.signature) != (
            self._hash,
            ballot.key,
            ballot.signature,
        ):
            return
        if known is None:
            known = replace(told, proofs=())
        for proof in told.proofs:
            longer = replace(known, proofs=(*known.proofs, proof))
            if longer.signers(self._definition) > known.signers(self._definition):
                known = longer
        self._receipt = known


def _read(receipt: bytes) -> Receipt | None:
    """Return a receipt; None for none, or what is none."""
    try:
        return Receipt.from_bytes(receipt) if receipt else None
    except ValueError:
        return None
