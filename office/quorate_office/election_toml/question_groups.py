"""Reads the questions' `groups`, which divide an election's file into the parts of a set.

Questions with the same groups form one part. A question without `groups` is for all of the
election's groups.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from typing import NamedTuple, cast

from quorate_common.messages import Message
from quorate_counting.definition import ELECTION_CODES
from quorate_counting.display import quoted
from quorate_office.election_toml.errors import ElectionFileError, FieldPath, Table
from quorate_record.election_sets import MAX_BALLOTS_PER_MEMBER, MAX_PARTS

_NOT_IN_A_SET = {
    "trustees": Message(
        "an election with questions for some groups cannot have trustees. Hold the key yourself "
        '(key_holder = "officer"), or make one election for each group',
        code="set-with-trustees",
    ),
    "roll_call": Message(
        "an election with questions for some groups cannot be a roll call; make one election for "
        "each group",
        code="set-with-roll-call",
    ),
    "close_when_all_voted": Message(
        "an election with questions for some groups ends for all at once, so it cannot close when "
        "all have voted; remove that setting",
        code="set-with-all-voted",
    ),
}


class PartTable(NamedTuple):
    """The table of one part, and the index in the whole file of each of its questions."""

    table: Table
    indexes: Sequence[int]

    def place_in_file(self, place: FieldPath) -> FieldPath:
        """Translate a place in this table into the place in the whole file."""
        match place:
            case ("questions", int() as index, *within_question):
                return ("questions", self.indexes[index], *within_question)
            case ("groups", *_):  # the file's list may be longer, or missing
                return ("questions", self.indexes[0], "groups")
            case _:
                return place


def has_question_groups(table: Table) -> bool:
    """Return whether any question says which groups it is for."""
    questions = table.get("questions")
    if not isinstance(questions, list):
        return False
    entries = cast("list[object]", questions)
    if not all(isinstance(question, dict) for question in entries):
        return False  # the parser refuses that
    return any("groups" in question for question in cast("list[Table]", entries))


def split_table(table: Table) -> list[PartTable]:
    """Return the parts, in the order of their first questions. Raises ElectionFileError.

    If all questions have the same groups, that is one ordinary election for those.
    """
    if "voters" in table:
        reason = Message(
            "named voters all get the same questions; remove the questions' groups, or use groups "
            "in place of voters",
            code="set-with-voters",
        )
        raise ElectionFileError(("voters",), reason)
    questions = cast("list[Table]", table["questions"])
    indexes_by_groups = dict[tuple[str, ...], list[int]]()
    for index in range(len(questions)):
        indexes_by_groups.setdefault(_groups_of(table, index), []).append(index)

    settings = dict(table)
    if len(indexes_by_groups) > 1:
        _check_settings(table)
        _check_limits(indexes_by_groups)
        settings["codes"] = ELECTION_CODES
    parts = list[PartTable]()
    for groups, indexes in indexes_by_groups.items():
        own_questions = [_without_groups(questions[index], index) for index in indexes]
        part_table = settings | {"groups": list(groups), "questions": own_questions}
        parts.append(PartTable(part_table, indexes))
    return parts


def _without_groups(question: Table, index: int) -> Table:
    """Return a question as its part has it. Its default id follows its place in the whole file."""
    settings = {key: value for key, value in question.items() if key != "groups"}
    return {"id": f"q{index + 1}"} | settings


def _groups_of(table: Table, index: int) -> tuple[str, ...]:
    """Return the groups of one question, sorted."""
    question = cast("list[Table]", table["questions"])[index]
    if "groups" not in question:
        return tuple(sorted(_read_groups(table, ())))
    place = ("questions", index)
    groups = _read_groups(question, place)
    allowed = _read_groups(table, ()) if "groups" in table else groups
    for position, group in enumerate(groups):
        if group not in allowed:
            raise ElectionFileError((*place, "groups", position), _foreign_group(group, allowed))
    return tuple(sorted(groups))


def _read_groups(table: Table, place: FieldPath) -> list[str]:
    value = table.get("groups")
    groups = cast("list[object]", value) if isinstance(value, list) else []
    names = [group for group in groups if isinstance(group, str)]
    if not names or len(names) < len(groups):
        reason = 'must be a list of at least one group: ["North", "South"]'
        raise ElectionFileError((*place, "groups"), reason)
    for position, name in enumerate(names):
        if name in names[:position]:
            duplicate = Message("appears twice", code="duplicate")
            raise ElectionFileError((*place, "groups", position), duplicate)
    return names


def _foreign_group(group: str, allowed: Sequence[str]) -> Message:
    text = f"{quoted(group)} is not among the election's groups; add it there, or remove it here"
    if similar := get_close_matches(group, allowed, n=1):
        text += f" (perhaps {quoted(similar[0])})"
    return Message(text, code="set-foreign-group", group=group)


def _check_settings(table: Table) -> None:
    for key, reason in _NOT_IN_A_SET.items():
        if table.get(key, False) is not False:
            raise ElectionFileError((key,), reason)
    if table.get("codes", ELECTION_CODES) != ELECTION_CODES:
        reason = Message(
            "an election with questions for some groups has its own codes, since a lasting code "
            'would link a member\'s ballots; write codes = "election"',
            code="set-with-lasting-codes",
        )
        raise ElectionFileError(("codes",), reason)


def _check_limits(indexes_by_groups: Mapping[tuple[str, ...], Sequence[int]]) -> None:
    count = len(indexes_by_groups)
    if count > MAX_PARTS:
        text = (
            f"the questions' groups make {count} different ballots, and {MAX_PARTS} are allowed; "
            "hold the rest as another election"
        )
        reason = Message(text, code="set-too-many-parts", count=count, most=MAX_PARTS)
        raise ElectionFileError(("questions",), reason)
    ballots_by_group = Counter(group for groups in indexes_by_groups for group in groups)
    [(group, count)] = ballots_by_group.most_common(1)
    if count > MAX_BALLOTS_PER_MEMBER:
        text = (
            f"members of {quoted(group)} would get {count} ballots, and {MAX_BALLOTS_PER_MEMBER} "
            "are allowed; questions with exactly the same groups share one ballot"
        )
        reason = Message(
            text, code="set-too-many-ballots", group=group, count=count, most=MAX_BALLOTS_PER_MEMBER
        )
        last = max(indexes[0] for groups, indexes in indexes_by_groups.items() if group in groups)
        raise ElectionFileError(("questions", last, "groups"), reason)
