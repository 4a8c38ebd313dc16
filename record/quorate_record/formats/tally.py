"""The documents of the tally: trustees' openings, the outcome, and the nodes' attestations.

For each weight, a trustee publishes a list and an account. The list has entries of equal length,
strictly ascending as bytes. The signed account names the undecryptable ballots and the duplicates,
and hashes the previous layer's account.

The outcome is the count of the decrypted ballots:

Rule 1: a tracker that appears with different votes, or in two weights, counts each time and is
listed. Copying a tracker therefore cannot cancel a vote.
Rule 2: invalid ballots are listed, so that anybody can see why they are invalid.
Rule 3: ties are broken by a lot that is seeded with E and unknown before the last ballot.
Rule 4: the outcome is provisional until an action confirms or annuls it. The first such action
counts.
Rule 5: every ballot on the board counts towards a quorum. One that is invalid, withheld or lost in
a layer is void.
"""

import itertools
from collections import Counter, defaultdict
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self, cast

from quorate_counting import Context, Headcount, Question, Result, count
from quorate_counting.answers import Profile
from quorate_proto.signing import merkle
from quorate_proto.signing.ed25519 import SIGNATURE_BYTES
from quorate_proto.signing.encoding import FieldReader, digest, to_base64, to_json
from quorate_record.formats import audit_log, ballots, signed_messages
from quorate_record.formats.archive import Document
from quorate_record.formats.audit_log import Action
from quorate_record.formats.ballots import head_json
from quorate_record.formats.definition import (
    HASH_BYTES,
    MAX_TRUSTEES,
    RULES_VERSION,
    Definition,
    read_head,
)
from quorate_record.formats.signed_messages import Head, Signed, read_signatures, signatures_json


@dataclass(frozen=True, slots=True)
class Copies:
    """An output that occurred `count` times. The list has it once."""

    count: int
    entry: bytes

    def as_json(self) -> dict[str, object]:
        """Return the entry in the account, which is also a leaf of a signed tree."""
        return {"count": self.count, "entry": to_base64(self.entry)}


@dataclass(frozen=True, slots=True, kw_only=True)
class Opening(Document):
    """A trustee's account of one layer and weight.

    `before` and `after` are the roots of the input and the output. `by` is the trustee who
    decrypted. If that is a substitute, `helpers` are the trustees who released key shares.
    """

    NAME = "opening"
    layer: int
    weight: int
    before: bytes
    after: bytes
    taken: int
    kept: int
    surplus: int
    unopened: tuple[bytes, ...]
    copies: tuple[Copies, ...]
    by: int
    helpers: tuple[Signed, ...] = ()
    signature: bytes = b""

    def message(self, e: bytes, previous: bytes) -> bytes:
        """Return the signed bytes.

        `previous` is this weight's previous account, or the board's message for layer 1.
        """
        opened = signed_messages.OpeningSummary(
            before=self.before,
            after=self.after,
            unopened_root=merkle.root(self.unopened),
            copies_root=merkle.root(to_json(each.as_json()) for each in self.copies),
            taken=self.taken,
            kept=self.kept,
            unopened=len(self.unopened),
            surplus=self.surplus,
        )
        return signed_messages.opening(e, self.layer, self.weight, opened, previous)

    def _as_json(self) -> Mapping[str, object]:
        return {
            "after": to_base64(self.after),
            "before": to_base64(self.before),
            "by": self.by,
            "copies": [each.as_json() for each in self.copies],
            "helpers": signatures_json(self.helpers, "trustee"),
            "kept": self.kept,
            "layer": self.layer,
            "signature": to_base64(self.signature),
            "surplus": self.surplus,
            "taken": self.taken,
            "unopened": [to_base64(each) for each in self.unopened],
            "weight": self.weight,
        }

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        unopened = (FieldReader({"entry": each}) for each in members.array("unopened"))
        return cls(
            after=members.data("after", HASH_BYTES),
            before=members.data("before", HASH_BYTES),
            by=members.integer("by", 1, MAX_TRUSTEES),
            copies=members.each("copies", _copies),
            helpers=read_signatures(members, "helpers", "trustee"),
            kept=members.integer("kept"),
            layer=members.integer("layer", 1, MAX_TRUSTEES),
            signature=members.data("signature", SIGNATURE_BYTES),
            surplus=members.integer("surplus"),
            taken=members.integer("taken"),
            unopened=tuple(each.data("entry") for each in unopened),
            weight=members.integer("weight", 1),
        )


def has_many_losses(opening: Opening) -> bool:
    """Return whether more than 3 ballots and 1 % were dropped, which requires an override."""
    lost = len(opening.unopened) + opening.surplus
    return lost > 3 and lost * 100 > opening.taken  # noqa: PLR2004 - the rule's numbers


def split_entries(entries: bytes, length: int) -> list[bytes]:
    """Split a list file into entries. Raises ValueError if bytes are left over."""
    if len(entries) % length:
        raise ValueError(f"a list of entries of {length} bytes has {len(entries)} bytes")
    return [entries[at : at + length] for at in range(0, len(entries), length)]


def is_ascending(entries: Sequence[bytes]) -> bool:
    """Return whether entries are strictly ascending as bytes."""
    return all(left < right for left, right in itertools.pairwise(entries))


def _copies(members: FieldReader) -> Copies:
    return Copies(members.integer("count", 2), members.data("entry"))


@dataclass(frozen=True, slots=True, kw_only=True)
class Outcome(Document):
    """The count that nodes sign. `step` is the last step's hash; `questions` are the results.

    Only a definition of version 3 has `electorate`, and `voted` for the ballots on the board.
    """

    NAME = "outcome"
    actions: Head
    duplicates: tuple[str, ...]
    invalid: tuple[bytes, ...]
    questions: tuple[Mapping[str, object], ...]
    step: bytes
    withheld: tuple[int, ...]
    electorate: Headcount | None = None
    voted: Headcount | None = None

    def _as_json(self) -> Mapping[str, object]:
        headcounts = {"electorate": self.electorate, "voted": self.voted}
        return {name: each._asdict() for name, each in headcounts.items() if each is not None} | {
            "actions": head_json(self.actions),
            "duplicates": list(self.duplicates),
            "invalid": [to_base64(each) for each in self.invalid],
            "questions": list(self.questions),
            "step": to_base64(self.step),
            "withheld": list(self.withheld),
        }

    @property
    def hash(self) -> bytes:
        """The hash that the officer's action and the nodes' signatures cover."""
        return digest(self.written)

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        invalid = (FieldReader({"entry": each}) for each in members.array("invalid"))
        trackers = (FieldReader({"tracker": each}) for each in members.array("duplicates"))
        weights = (FieldReader({"weight": each}) for each in members.array("withheld"))
        return cls(
            actions=members.inner("actions", read_head),
            duplicates=tuple(each.text("tracker") for each in trackers),
            invalid=tuple(each.data("entry") for each in invalid),
            questions=tuple(
                FieldReader({"question": each}).mapping("question")
                for each in members.array("questions")
            ),
            step=members.data("step", HASH_BYTES),
            withheld=tuple(each.integer("weight", 1) for each in weights),
            electorate=_optional_headcount(members, "electorate"),
            voted=_optional_headcount(members, "voted"),
        )


def _optional_headcount(members: FieldReader, name: str) -> Headcount | None:
    if not members.has(name):
        return None
    return members.inner(name, lambda of: Headcount(of.integer("voters"), of.integer("weight")))


@dataclass(frozen=True, slots=True)
class Attestation(Document):
    """An officer's action with the nodes' signatures: for the outcome, or the final one."""

    NAME = "signatures"
    act: Action
    nodes: tuple[Signed, ...]

    def _as_json(self) -> Mapping[str, object]:
        nodes = signatures_json(self.nodes, "node")
        return {"act": audit_log.embedded_json(self.act), "nodes": nodes}

    @classmethod
    def _parse(cls, members: FieldReader) -> Self:
        act = audit_log.read_embedded(members.mapping("act"))
        return cls(act, read_signatures(members, "nodes", "node"))


class Circumstances(NamedTuple):
    """What a count needs besides the decrypted ballots.

    Attributes:
        electorate: everybody who could vote, by the roll at the close.
        voted: the ballots on the board.
        withdrawn: the candidates who withdrew, by question id.
        withheld: the weights that stay sealed.
    """

    electorate: Headcount
    voted: Headcount
    withdrawn: Mapping[str, Collection[int]]
    withheld: Sequence[int]


def tally(
    definition: Definition,
    lists: Mapping[int, Sequence[bytes]],
    given: Circumstances,
    position: tuple[Head, bytes],
) -> Outcome:
    """Count the decrypted ballots.

    `lists` are the last trustee's, by weight. `position` is the audit log's head when the last
    layer was decrypted, and that step's hash.
    """
    profiles = [defaultdict[bytes, int](int) for _ in definition.questions]
    heads = [defaultdict[bytes, int](int) for _ in definition.questions]
    trackers: Counter[str] = Counter()
    invalid: list[bytes] = []
    for weight in sorted(lists):
        for entry in lists[weight]:
            vote = ballots.read(definition, entry)
            if isinstance(vote, str):
                invalid.append(entry)
                continue
            trackers[vote.tracker] += 1
            for at, packed in enumerate(vote.packed(definition.questions)):
                profiles[at][packed] += weight if is_weighted(definition.questions[at]) else 1
                heads[at][packed] += 1
    head_of_actions, step = position
    has_rules = definition.version >= RULES_VERSION
    return Outcome(
        actions=head_of_actions,
        duplicates=tuple(sorted(tracker for tracker, times in trackers.items() if times > 1)),
        invalid=tuple(invalid),
        questions=tuple(
            count(
                question, of, definition.e, _context(definition, question, of, by_heads, given)
            ).as_json(question)
            for question, of, by_heads in zip(definition.questions, profiles, heads, strict=True)
        ),
        step=step,
        withheld=tuple(given.withheld),
        electorate=given.electorate if has_rules else None,
        voted=given.voted if has_rules else None,
    )


def is_weighted(question: Question) -> bool:
    """Return whether answers count with their weights. In a sealed election that is the default."""
    return question.weighted is not False


def _context(
    definition: Definition,
    question: Question,
    profile: Profile,
    heads: Profile,
    given: Circumstances,
) -> Context:
    returned = given.voted.weight if is_weighted(question) else given.voted.voters
    return Context(
        entitled=given.electorate,
        voted=given.voted,
        weighted=is_weighted(question),
        invalid=max(0, returned - sum(profile.values())),  # a forged list may be the longer one
        presence=definition.meeting.entitled.presence if definition.meeting else None,
        withdrawn=given.withdrawn.get(question.id, ()),
        heads=heads if question.heads_majority else None,
        invalid_heads=max(0, given.voted.voters - sum(heads.values())),
    )


def results(definition: Definition, outcome: Outcome) -> list[Result]:
    """Parse the outcome's results. Raises ValueError."""
    return [
        Result.from_json(question, cast("object", payload))
        for question, payload in zip(definition.questions, outcome.questions, strict=True)
    ]
