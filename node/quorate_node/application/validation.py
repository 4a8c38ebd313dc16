"""Validation before a command is proposed: confusable names, warnings and truncation.

Confusable names and duplicate keys are refused (see `quorate_proto.signing.confusables`). This is
an aid, not a guarantee: two concurrent requests may both pass. Existing names are never refused, so
a repeated request gets its first answer, and any registered voter can get a new key.

Likely mistakes in a definition are accepted with a warning.

An oversized field is replaced by a short one that the state machine rejects for the same reason, so
it is not written to every disk. The same goes for an invalid key: the state machine checks only its
length, because old log entries must keep their outcome.
"""

import asyncio
import unicodedata
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import grpc

from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_counting.definition import Definition
from quorate_node.auth.audience import INSIDER, Reader
from quorate_node.errors import FieldViolation, Refusal
from quorate_proto.signing.confusables import find_confusable_pair, legibility_error, visual_form
from quorate_proto.signing.ed25519 import is_voter_key
from quorate_record.anonymity import ordinary_weights_warning
from quorate_replication import Elections, Replica
from quorate_replication.state import limits
from quorate_replication.state.collections import SortedView
from quorate_replication.state.roll.voters import Voter, unpack

MAX_NEIGHBOURS = 8  # names examined per prefix, to keep the search fast


def find_confusables(name: str, names: SortedView[Any]) -> Iterator[str]:
    """Yield other names that look the same and share a prefix with `name`.

    An existing name with an invisible joiner inside is missed. New names cannot have one without a
    reason.
    """
    for form in ("NFC", "NFD"):
        spelt = unicodedata.normalize(form, visual_form(name))
        for prefix in (spelt, f" {spelt}"):
            for other in names.with_prefix(prefix, MAX_NEIGHBOURS):
                if other != name and visual_form(other) == visual_form(name):
                    yield other


class NewVoter(NamedTuple):
    """A voter to register. `same_key` allows a key that another voter has."""

    name: str
    group: str
    public_key: bytes
    same_key: bool


class ConfusableChecker:
    """Refuses new names that people could confuse with existing ones.

    Its methods raise Refusal (INVALID_ARGUMENT) and NotCommitted.
    """

    def __init__(self, replica: Replica) -> None:
        self._replica = replica

    async def check_election(
        self,
        name: str,
        groups: Sequence[str],
        choices: Sequence[str],
        timeout_s: float,
        reader: Reader = INSIDER,
    ) -> None:
        """Refuse a ballot paper that people would misread. Only names that `reader` sees count."""
        _check_text("name", name)
        for group in groups[: limits.MAX_GROUPS]:
            _check_text("group", group)
        if sample_members.GROUP in groups and not sample_members.is_practice(groups):
            raise _refused(
                "groups",
                f"sample members cannot vote with real ones; leave out {sample_members.GROUP!r}",
            )
        _check_choices(choices[: limits.MAX_CHOICES])

        def query(state: Elections) -> str | None:
            if reader.election(state, name) is not None:
                return None
            twins = find_confusables(name, state.elections)
            return next((each for each in twins if reader.may_read(state, each)), None)

        other = await self._replica.read_latest(query, timeout_s)
        if other is not None:
            raise _refused("name", f"the name looks the same as that of the election {other!a}")

    async def check_definition(self, name: str, definition: Definition, timeout_s: float) -> None:
        """Refuse a ballot of several questions that people would misread."""
        _check_text("title", definition.title)
        for question in definition.questions:
            _check_choices(question.choices)
        await self.check_election(name, definition.groups, (), timeout_s)

    async def check_voter(self, new: NewVoter, timeout_s: float) -> None:
        """Refuse a voter whose name is confusable, or whose key belongs to another voter."""

        def query(state: Elections) -> tuple[Voter | None, str | None, SortedView[bytes] | None]:
            present = state.roll.get(new.name)
            if present is not None and present.public_key == new.public_key:
                return present, None, None
            known = not new.same_key and state.roll.may_have_key(new.public_key)
            roll = state.roll.freeze() if known else None
            if present is not None:
                return present, None, roll
            twins = (
                each
                for each in find_confusables(new.name, state.roll.names)
                if state.roll.get(each)
            )
            return None, next(twins, None), roll

        present, other, roll = await self._replica.read_latest(query, timeout_s)
        if present is None:
            _check_text("name", new.name)
        if present is None or present.group != new.group:
            _check_text("group", new.group)
        if other is not None:
            raise _refused("name", f"the name looks the same as that of the voter {other!a}")
        if roll is not None:  # rare unless the key is a duplicate, so a full scan is acceptable
            owner = await asyncio.to_thread(_owner_of, roll, new.public_key, new.name)
            if owner is not None:
                raise _refused(
                    "public_key",
                    f"that is the key of the voter {owner!a}, who could then vote twice; "
                    "set same_key (--same-key) if this is intended",
                )


def _owner_of(roll: SortedView[bytes], public_key: bytes, besides: str) -> str | None:
    """Return another registered voter with this key, and release the frozen roll."""
    found = (unpack(packed) for _, packed in roll.in_order() if public_key in packed)
    owners = (v.name for v in found if v.registered and v.public_key == public_key)
    owner = next((name for name in owners if name != besides), None)
    for _ in roll.dismantle():
        pass  # freed in steps: all at once would block every thread
    return owner


def _check_choices(choices: Sequence[str]) -> None:
    for choice in choices:
        _check_text("choice", choice)
    if twins := find_confusable_pair(choices):
        raise _refused("choices", f"the choices {twins[0]!a} and {twins[1]!a} look the same")


def _check_text(what: str, text: str) -> None:
    if problem := legibility_error(text):
        raise _refused(what, f"the {what} {text!a} {problem}")


def _refused(field: str, why: str) -> Refusal:
    return Refusal(grpc.StatusCode.INVALID_ARGUMENT, why, violations=(FieldViolation(field, why),))


_HOMOGLYPHS = "АВЕЅІЈКМНОРСТУХаеѕіјорсухԁһԛԝΑΒΕΖΗΙΚΜΝΟΡΤΥΧονι"  # noqa: RUF001 - confusable on purpose
_LATIN = str.maketrans(_HOMOGLYPHS, "ABESIJKMHOPCTYXaesijopcyxdhqwABEZHIKMNOPTYXovi")
"""Maps Cyrillic and Greek letters to the Latin ones they resemble."""


def find_warnings(
    definition: Definition, groups: Collection[str], weights: Mapping[int, int]
) -> Iterator[Message]:
    """Yield warnings about likely mistakes in a definition.

    `groups` have a voter on the roll. `weights` has the number of eligible voters with each weight.
    """
    yield from _empty_group_warnings(
        [group for group in definition.groups if group not in groups], groups
    )
    for number, question in enumerate(definition.questions, 1):
        if len(question.choices) == 1 and not question.counting_method.yes_or_no:
            yield Message(
                f"question {number} has only one choice; to offer several, give each separately",
                code="one-choice",
                number=number,
            )
        known: dict[str, str] = {}
        for choice in question.choices:
            other = known.setdefault(_skeleton(choice), choice)
            if other != choice:
                yield Message(
                    f"the choices {other!a} and {choice!a} are nearly the same",
                    code="choices-similar",
                    one=ascii(other),
                    other=ascii(choice),
                )
    hides_votes = definition.uses_weights and not definition.roll_call
    if hides_votes and (warning := ordinary_weights_warning(weights, definition.weight_unit)):
        yield warning


def _empty_group_warnings(missing: Collection[str], groups: Collection[str]) -> Iterator[Message]:
    there = {_skeleton(group): group for group in sorted(groups, reverse=True)} if missing else {}
    for group in missing:
        text = f"nobody on the roll is in the group {group}"
        if near := there.get(_skeleton(group)):
            yield Message(
                f"{text}; there is {near}", code="group-misspelled", group=group, near=near
            )
        else:
            yield Message(text, code="group-empty", group=group)


def _skeleton(text: str) -> str:
    """Return a key that ignores case, accents, spaces and look-alike letters."""
    bare = unicodedata.normalize("NFKD", visual_form(text).translate(_LATIN))
    return "".join(c for c in bare if not unicodedata.combining(c) and c != " ").casefold() or text


def name(text: str) -> str:
    """Return a valid name unchanged, and the equally invalid "" for any other."""
    return text if limits.is_name(text) else ""


def names(texts: Iterable[str], max_count: int) -> list[str]:
    """Apply `name` to a list, keeping at most one item too many."""
    return [name(text) for text in texts][: max_count + 1]


def public_key(key: bytes) -> bytes:
    """Return a valid voter key unchanged, and b"" for anything else."""
    return key if is_voter_key(key) else b""


def reason(text: str) -> str:
    """Return a reason unchanged, or the equally invalid "" if it is too long."""
    return text if len(text.encode()) <= limits.MAX_REASON_BYTES else ""
