"""The three forms of a sealed ballot: its plaintext, its bulletin board row and its receipt.

The plaintext is a tracker and a vote.

Rule 1: it is canonical JSON, padded with spaces to the election's fixed length.
Rule 2: the pseudorandom tracker comes first, so the order of the last list reveals nothing.
Rule 3: any other plaintext is invalid. It is listed but not counted. Only in an election with paper
may an answer be `SPOILT`.

The bulletin board has one row for each voter who voted, by voter number.

Rule 4: it does not reveal the order of casting.
Rule 5: a majority of nodes signs its Merkle root, with those of the roll and the audit log at the
close. A node signs only one board for an election.

A receipt proves that nodes hold a ballot. For each log entry, a node signs one Merkle tree of the
validly signed ballots, and a receipt has the inclusion proofs. The ballot is *cast* when its proofs
together have signatures from more than half of the definition's nodes.
"""

import json
import re
from base64 import urlsafe_b64decode
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple, Self, cast

from quorate_counting import Answer, Question, check, pack
from quorate_counting.answers import SPOILT, SPOILT_PACKED
from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES, is_signed
from quorate_proto.signing.encoding import MAX_JSON_INT, FieldReader, from_json, to_base64, to_json
from quorate_record.formats import signed_messages
from quorate_record.formats.archive import Document
from quorate_record.formats.definition import HASH_BYTES, PUBLIC_KEY_BYTES, Definition, read_head
from quorate_record.formats.signed_messages import (
    Head,
    Signed,
    read_signatures,
    signatures_json,
    valid_signers,
)

_TRACKER = re.compile("[A-Z2-7]{32}")
_ITEM = r"(?:-?\d{1,3}|\[\d{1,3}(?:,\d{1,3})*\])"
_ANSWER = rf"\[(?:{_ITEM}(?:,{_ITEM})*)?\]"
_COMMON_BALLOT = re.compile(
    rf'{{"tracker":"([A-Z2-7]{{32}})","vote":(\[{_ANSWER}(?:,{_ANSWER})*\])}} *'.encode()
)


class Vote(NamedTuple):
    """A valid decrypted ballot, with one answer for each question. An int is `SPOILT`."""

    tracker: str
    answers: tuple[Answer | int, ...]

    def packed(self, questions: Sequence[Question]) -> list[bytes]:
        """Return each answer as a profile has it."""
        return [
            SPOILT_PACKED if isinstance(answer, int) else pack(question, answer)
            for question, answer in zip(questions, self.answers, strict=True)
        ]


def write(tracker: str, answers: Sequence[object], padded: int) -> bytes:
    """Return the padded plaintext. Raises ValueError if it is longer than `padded`."""
    plain = to_json({"tracker": tracker, "vote": answers})
    if len(plain) > padded:
        raise ValueError(f"the ballot has {len(plain)} bytes, and there is room for {padded}")
    return plain.ljust(padded)


def read(definition: Definition, plain: bytes) -> Vote | str:
    """Return the vote in a plaintext, or why it is invalid."""
    try:
        payload = _parse_common_case(plain) or from_json(plain.rstrip(b" "))
    except ValueError:
        return "it is not canonical JSON"
    members = cast("dict[str, object]", payload) if isinstance(payload, dict) else {}
    tracker = members.get("tracker")
    vote = members.get("vote")
    if len(members) != len(("tracker", "vote")) or not isinstance(vote, list):
        return "it is not a ballot"
    if not isinstance(tracker, str) or not _TRACKER.fullmatch(tracker):
        return "its tracker is malformed"
    answers = cast("list[object]", vote)
    if len(answers) != len(definition.questions):
        return f"it answers {len(answers)} questions, not {len(definition.questions)}"
    for question, answer in zip(definition.questions, answers, strict=True):
        is_spoilt = definition.paper_s and type(answer) is int and answer == SPOILT
        if not is_spoilt and (problem := check(question, answer)):
            return f"question {question.id}: {problem}"
    return Vote(tracker, tuple(_as_answer(answer) for answer in answers))


def _parse_common_case(plain: bytes) -> object:
    """Parse an ordinary ballot quickly. Return None if it needs the general parser."""
    found = _COMMON_BALLOT.fullmatch(plain)
    if found is None:
        return None
    vote = json.loads(found[2])
    if json.dumps(vote, separators=(",", ":")).encode() != found[2]:
        return None
    return {"tracker": found[1].decode(), "vote": vote}


def _as_answer(answer: object) -> Answer | int:
    if isinstance(answer, int):
        return answer
    ranks = cast("list[int] | list[list[int]]", answer)
    return tuple(tuple(each) if isinstance(each, list) else each for each in ranks)  # type: ignore[return-value]


_ROW = re.compile(
    rb'\{"ballot":"([\w-]*)","key":"([\w-]*)","number":(\d{1,16}),'
    rb'"signature":"([\w-]*)","weight":(\d{1,16})\}'
)


class BoardRow(NamedTuple):
    """A ballot on the bulletin board. `key` is the voter's current ballot key, or their mark's."""

    number: int
    key: bytes
    ballot: bytes
    signature: bytes
    weight: int

    @property
    def written(self) -> bytes:
        """The canonical JSON, which is a leaf of the board's Merkle tree."""
        ballot, key, signature = map(to_base64, (self.ballot, self.key, self.signature))
        return (
            f'{{"ballot":"{ballot}","key":"{key}","number":{self.number},'
            f'"signature":"{signature}","weight":{self.weight}}}'
        ).encode()

    @classmethod
    def read(cls, written: bytes) -> "BoardRow":
        """Parse a row. Raises ValueError.

        There is a row for each voter, so this uses a regular expression. It accepts exactly the
        canonical encoding.
        """
        found = _ROW.fullmatch(written)
        if found is None:
            raise ValueError("no row of a board")
        ballot, key, number, signature, weight = found.groups()
        row = cls(int(number), _bytes(key), _bytes(ballot), _bytes(signature), int(weight))
        sane = 0 < row.number <= MAX_JSON_INT and 0 < row.weight <= MAX_JSON_INT
        right = len(row.key) == PUBLIC_KEY_BYTES and len(row.signature) == SIGNATURE_BYTES
        if not sane or not right or row.written != written:
            raise ValueError("a row of a board that is not in canonical form")
        return row


@dataclass(frozen=True, slots=True)
class Board(Document):
    """The signed tree heads of the bulletin board, the roll and the audit log."""

    NAME = "board"
    actions: Head
    ballots: Head
    roll: Head
    signatures: tuple[Signed, ...] = ()

    def message(self, e: bytes) -> bytes:
        """Return what is signed."""
        return signed_messages.board(e, self.ballots, self.roll, self.actions)

    def _as_json(self) -> Mapping[str, object]:
        heads = {"actions": self.actions, "ballots": self.ballots, "roll": self.roll}
        members: dict[str, object] = {name: head_json(each) for name, each in heads.items()}
        return members | {"signatures": signatures_json(self.signatures, "node")}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        return cls(
            actions=members.inner("actions", read_head),
            ballots=members.inner("ballots", read_head),
            roll=members.inner("roll", read_head),
            signatures=read_signatures(members, "signatures", "node"),
        )


def head_json(of: Head) -> dict[str, object]:
    """Return a tree head as JSON values."""
    return {"count": of.count, "root": to_base64(of.root)}


def _bytes(written: bytes) -> bytes:
    """Decode base64url. The caller checks that the encoding is canonical."""
    return urlsafe_b64decode(written + b"=" * (-len(written) % 4))


MAX_PROOFS = 25
_MAX_DEPTH = 64
_root_signers = lru_cache(256)(valid_signers)
"""The ballots of a tree share its signatures. The key has the signatures, the keys and the root."""


@dataclass(frozen=True, slots=True)
class Proof:
    """A Merkle inclusion proof for a signed root. `path` runs from the leaf up."""

    index: int
    path: tuple[bytes, ...]
    signatures: tuple[Signed, ...]
    size: int

    def as_json(self) -> dict[str, object]:
        """Return the proof as JSON values."""
        return {
            "index": self.index,
            "path": [to_base64(each) for each in self.path],
            "signatures": signatures_json(self.signatures, "node"),
            "size": self.size,
        }

    @classmethod
    def read(cls, members: FieldReader) -> "Proof":
        """Parse a proof of a receipt."""
        path = (FieldReader({"hash": each}) for each in members.array("path", 0, _MAX_DEPTH))
        return cls(
            index=members.integer("index"),
            path=tuple(each.data("hash", HASH_BYTES) for each in path),
            signatures=read_signatures(members, "signatures", "node"),
            size=members.integer("size", 1),
        )


@dataclass(frozen=True, slots=True)
class Receipt:
    """The receipt for one ballot. `ballot` is its hash, and `signature` is the voter's."""

    ballot: bytes
    election: bytes
    key: bytes
    proofs: tuple[Proof, ...]
    signature: bytes

    @property
    def leaf(self) -> bytes:
        """The ballot's leaf in the signed trees."""
        return signed_messages.receipt_leaf(self.election, self.key, self.ballot, self.signature)

    def signers(self, definition: Definition) -> frozenset[int]:
        """Return the nodes that signed for it, by their numbers in the definition."""
        found: set[int] = set()
        if self.election != definition.e:
            return frozenset()
        for proof in self.proofs:
            root = merkle.root_by_path(self.leaf, proof.index, proof.size, proof.path)
            if root is not None:
                message = signed_messages.receipts(definition.cluster, Head(proof.size, root))
                found |= _root_signers(proof.signatures, definition.nodes, message)
        return frozenset(found)

    def has_voter_signature(self) -> bool:
        """Return whether the voter's signature is valid. If not, the receipt proves nothing."""
        message = signed_messages.ballot_by_hash(self.election, self.key, self.ballot)
        return is_signed(self.key, message, self.signature)

    is_voters = has_voter_signature  # the released name

    def as_json(self) -> dict[str, object]:
        """Return the receipt as JSON values."""
        return {
            "ballot": to_base64(self.ballot),
            "election": to_base64(self.election),
            "key": to_base64(self.key),
            "proofs": [proof.as_json() for proof in self.proofs],
            "signature": to_base64(self.signature),
        }

    @property
    def written(self) -> bytes:
        """Its canonical JSON."""
        return to_json(self.as_json())

    @classmethod
    def read(cls, members: FieldReader) -> "Receipt":
        """Parse a receipt that is embedded in another document."""
        return cls(
            ballot=members.data("ballot", HASH_BYTES),
            election=members.data("election", HASH_BYTES),
            key=members.data("key", PUBLIC_KEY_BYTES),
            proofs=members.each("proofs", Proof.read, 0, MAX_PROOFS),
            signature=members.data("signature", SIGNATURE_BYTES),
        )

    @classmethod
    def from_bytes(cls, written: bytes) -> "Receipt":
        """Read a receipt. Raises ValueError."""
        return FieldReader.read(from_json(written), cls.read, "receipt")


def receipt_tree(leaves: Sequence[bytes]) -> tuple[Head, list[tuple[bytes, ...]]]:
    """Return the tree head that a node signs, and each leaf's inclusion path."""
    return Head.of(leaves), merkle.paths(leaves)
