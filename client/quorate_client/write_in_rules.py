"""The decisions that a review of write-ins may not make, for programs, the command and the desk.

Rule 1. One person is not two candidates.
Rule 2. A candidate who has withdrawn does not return as a write-in.
Rule 3. A listed candidate's own name counts for nobody else.

`quorate_record.resemblance` says which names are one person's. Nodes have rules of their own, which
compare by ASCII alone, since Unicode's tables differ between versions of Python.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from quorate_common.messages import Message
from quorate_counting.write_ins import MAX_NEW_NAMES
from quorate_counting.written_names import MAX_WRITTEN_BYTES, check_name
from quorate_record.resemblance import Closeness, Name


class Problem(NamedTuple):
    """The reason why a spelling cannot count as the officer has decided."""

    spelling: str
    message: Message


def find_problems(
    choices: Sequence[str], withdrawn: Collection[str], decisions: Mapping[str, str | None]
) -> Iterator[Problem]:
    """Yield the decisions on one question that break a rule. None stands for invalid."""
    listed = [Name(choice) for choice in choices]
    name_by_key = dict[str, str]()
    for candidate in listed:
        name_by_key |= dict.fromkeys(candidate.keys, candidate.text)

    new_names = set[str]()
    for spelling, name in decisions.items():
        if name is None:
            continue
        is_new = name not in choices and name not in new_names
        message = _check_withdrawn(listed, withdrawn, spelling, name)
        if message is None and is_new:
            message = _check_new_name(name, name_by_key, len(new_names))
        if message is None:
            message = _check_own_name(listed, spelling, name)

        if message is not None:
            yield Problem(spelling, message)
        elif is_new:
            new_names.add(name)
            name_by_key |= dict.fromkeys(Name(name).keys, name)


def _check_withdrawn(
    listed: Sequence[Name], withdrawn: Collection[str], spelling: str, name: str
) -> Message | None:
    """Return a refusal if a spelling or its name is a withdrawn candidate's (rule 2)."""
    standing = {candidate.text for candidate in listed}.difference(withdrawn)
    keys = set[str]()
    for text in (spelling, name):
        if text not in standing:  # Kim Lee may stand although Lee Kim has withdrawn
            keys |= Name(text).keys
    for candidate in listed:
        if candidate.text in withdrawn and keys & candidate.keys:
            gone = candidate.text
            text = f"{gone} has withdrawn, and cannot return as a write-in; mark it as invalid"
            return Message(text, code="write-in-withdrawn", name=gone)
    return None


def _check_new_name(name: str, name_by_key: Mapping[str, str], earlier: int) -> Message | None:
    """Return why a new name is refused (rule 1). `earlier` counts the new names before it."""
    if check_name(name):
        text = f"a new name has 1 to {MAX_WRITTEN_BYTES} bytes"
        return Message(text, code="write-in-name-length", most=MAX_WRITTEN_BYTES)
    if shared_keys := sorted(Name(name).keys & name_by_key.keys()):
        other = name_by_key[shared_keys[0]]
        text = (
            f"{name!r} is only another spelling of {other!r}; use the same name for both, or add "
            "something that tells the two people apart"
        )
        return Message(text, code="write-in-same-name", name=name, other=other)
    if earlier >= MAX_NEW_NAMES:
        text = (
            f"a question takes at most {MAX_NEW_NAMES} new names; mark as invalid those that "
            "cannot affect the outcome"
        )
        return Message(text, code="write-in-too-many", most=MAX_NEW_NAMES)
    return None


def _check_own_name(listed: Sequence[Name], spelling: str, name: str) -> Message | None:
    """Return a refusal if a spelling is the name of another listed candidate (rule 3)."""
    written = Name(spelling)
    closeness = {candidate.text: written.closeness_to(candidate) for candidate in listed}
    closest = max(closeness.values(), default=Closeness.NONE)
    owners = [choice for choice in closeness if closeness[choice] == closest]
    if closest < Closeness.SAME_PERSON or name in owners:
        return None
    owner = owners[0]
    text = f"this is the name of {owner}, who is on the ballot; count it for {owner}"
    return Message(text, code="write-in-own-name", name=owner)
