"""Validation before a command is proposed: confusable names, warnings and truncation.

Confusable names and duplicate keys are refused (see `quorate_proto.signing.confusables`). This is
an aid, not a guarantee: two concurrent requests may both pass. Existing names are never refused, so
a repeated request gets its first answer, and any registered voter can get a new key.

Likely mistakes in a definition are accepted with a warning.

An oversized field is replaced by a short one that the state machine rejects for the same reason, so
it is not written to every disk. An invalid key is replaced too. The state machine itself checks
only a key's length, because old log entries must keep their outcome.
"""

import asyncio
import unicodedata
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import grpc

from quorate_common import sample_members
from quorate_common.messages import Message
from quorate_counting.definition import Definition
from quorate_counting.questions import AWAITED_CANDIDATES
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

    An existing name with an invisible joiner inside is missed. New names may contain a joiner only
    next to a character that is not ASCII.
    """
    appearance = visual_form(name)
    # An existing name may be stored in either normal form, or begin with a space.
    for normal_form in ("NFC", "NFD"):
        spelling = unicodedata.normalize(normal_form, appearance)
        for prefix in (spelling, f" {spelling}"):
            for other in names.with_prefix(prefix, MAX_NEIGHBOURS):
                if other != name and visual_form(other) == appearance:
                    yield other


class NewVoter(NamedTuple):
    """A voter to register. `same_key` allows a key that another voter has."""

    name: str
    group: str
    public_key: bytes
    same_key: bool


class _RollLookup(NamedTuple):
    """What the roll has that may clash with a new voter."""

    registered: Voter | None = None
    """The voter who has this name already."""
    confusable_name: str | None = None
    frozen_roll: SortedView[bytes] | None = None
    """Set if another voter may have the same key, so that the roll must be searched."""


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
            raise _refusal(
                "groups",
                f"sample members cannot vote with real ones; leave out {sample_members.GROUP!r}",
            )
        _check_choices(choices[: limits.MAX_CHOICES])

        def find_confusable_name(state: Elections) -> str | None:
            if reader.election(state, name) is not None:
                return None  # an existing name is never refused
            for other_name in find_confusables(name, state.elections):
                if reader.may_read(state, other_name):
                    return other_name
            return None

        other = await self._replica.read_latest(find_confusable_name, timeout_s)
        if other is not None:
            raise _refusal("name", f"the name looks the same as that of the election {other!a}")

    async def check_definition(self, name: str, definition: Definition, timeout_s: float) -> None:
        """Refuse a ballot of several questions that people would misread."""
        _check_text("title", definition.title)
        for question in definition.questions:
            _check_choices(question.choices)
        await self.check_election(name, definition.groups, (), timeout_s)

    async def check_voter(self, voter: NewVoter, timeout_s: float) -> None:
        """Refuse a voter whose name is confusable, or whose key belongs to another voter."""
        registered, other_name, frozen_roll = await self._replica.read_latest(
            lambda state: _look_up_voter(state, voter), timeout_s
        )
        if registered is None:
            _check_text("name", voter.name)
        if registered is None or registered.group != voter.group:
            _check_text("group", voter.group)
        if other_name is not None:
            raise _refusal("name", f"the name looks the same as that of the voter {other_name!a}")
        if frozen_roll is None:
            return

        # This is rare unless the key is a duplicate, so a full scan is acceptable.
        owner = await asyncio.to_thread(_find_key_owner, frozen_roll, voter.public_key, voter.name)
        if owner is not None:
            raise _refusal(
                "public_key",
                f"that is the key of the voter {owner!a}, who could then vote twice; "
                "set same_key (--same-key) if this is intended",
            )


def _look_up_voter(state: Elections, voter: NewVoter) -> _RollLookup:
    roll = state.roll
    registered = roll.get(voter.name)
    if registered is not None and registered.public_key == voter.public_key:
        return _RollLookup(registered)

    key_may_be_taken = not voter.same_key and roll.may_have_key(voter.public_key)
    frozen_roll = roll.freeze() if key_may_be_taken else None
    if registered is not None:
        return _RollLookup(registered, frozen_roll=frozen_roll)

    for other_name in find_confusables(voter.name, roll.names):
        if roll.get(other_name) is not None:  # `names` also has those who were removed
            return _RollLookup(confusable_name=other_name, frozen_roll=frozen_roll)
    return _RollLookup(frozen_roll=frozen_roll)


def _find_key_owner(roll: SortedView[bytes], public_key: bytes, except_name: str) -> str | None:
    """Return the name of another registered voter with this key, and release the frozen roll."""
    owner = None
    for _, packed in roll.in_order():
        if public_key not in packed:
            continue  # spares unpacking most entries
        voter = unpack(packed)
        if voter.registered and voter.public_key == public_key and voter.name != except_name:
            owner = voter.name
            break

    for _ in roll.dismantle():
        pass  # freed in steps: all at once would block every thread
    return owner


def _check_choices(choices: Sequence[str]) -> None:
    for choice in choices:
        _check_text("choice", choice)
    if pair := find_confusable_pair(choices):
        first, second = pair
        raise _refusal("choices", f"the choices {first!a} and {second!a} look the same")


def _check_text(field: str, text: str) -> None:
    """Refuse a text that people could not read reliably."""
    if problem := legibility_error(text):
        raise _refusal(field, f"the {field} {text!a} {problem}")


def _refusal(field: str, why: str) -> Refusal:
    return Refusal(grpc.StatusCode.INVALID_ARGUMENT, why, violations=(FieldViolation(field, why),))


_HOMOGLYPHS = "АВЕЅІЈКМНОРСТУХаеѕіјорсухԁһԛԝΑΒΕΖΗΙΚΜΝΟΡΤΥΧονι"  # noqa: RUF001 - confusable on purpose
_TO_LATIN = str.maketrans(_HOMOGLYPHS, "ABESIJKMHOPCTYXaesijopcyxdhqwABEZHIKMNOPTYXovi")
"""Maps Cyrillic and Greek letters to the Latin ones they resemble."""


def find_warnings(
    definition: Definition, groups: Collection[str], weights: Mapping[int, int]
) -> Iterator[Message]:
    """Yield warnings about likely mistakes in a definition.

    `groups` are those with a voter on the roll. `weights` has the number of eligible voters with
    each weight.
    """
    empty_groups = [group for group in definition.groups if group not in groups]
    yield from _empty_group_warnings(empty_groups, groups)

    for number, question in enumerate(definition.questions, 1):
        is_placeholder = AWAITED_CANDIDATES in question.choices  # the desk warns of that
        has_alternative = question.counting_method.yes_or_no or question.write_ins
        if len(question.choices) == 1 and not has_alternative and not is_placeholder:
            yield Message(
                f"question {number} has only one choice; to offer several, give each separately",
                code="one-choice",
                number=number,
            )
        choices_by_key: dict[str, str] = {}
        for choice in question.choices:
            other = choices_by_key.setdefault(_similarity_key(choice), choice)
            if other != choice:
                yield Message(
                    f"the choices {other!a} and {choice!a} are nearly the same",
                    code="choices-similar",
                    one=ascii(other),
                    other=ascii(choice),
                )

    # A roll call shows every vote anyway, so weights can give nothing away there.
    if definition.counts_by_weight and not definition.roll_call:
        warning = ordinary_weights_warning(weights, definition.weight_unit)
        if warning:
            yield warning


def _empty_group_warnings(
    empty_groups: Collection[str], groups: Collection[str]
) -> Iterator[Message]:
    """Yield a warning for each group without voters. It names a similar group, if there is one."""
    if not empty_groups:
        return
    # In reverse order, so that the first of several similar groups is the one that stays.
    groups_by_key = {_similarity_key(group): group for group in sorted(groups, reverse=True)}
    for group in empty_groups:
        text = f"nobody on the roll is in the group {group}"
        if similar := groups_by_key.get(_similarity_key(group)):
            yield Message(
                f"{text}; there is {similar}", code="group-misspelled", group=group, near=similar
            )
        else:
            yield Message(text, code="group-empty", group=group)


def _similarity_key(text: str) -> str:
    """Return a key that ignores case, accents, spaces and look-alike letters."""
    decomposed = unicodedata.normalize("NFKD", visual_form(text).translate(_TO_LATIN))
    letters = [char for char in decomposed if not unicodedata.combining(char) and char != " "]
    return "".join(letters).casefold() or text


# The functions below replace an invalid field by a short one, before a command is proposed.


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
