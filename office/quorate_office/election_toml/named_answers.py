"""The keys `yes`, `no` and `abstain`, which name what a question's answers mean.

A definition has only the list `choices` or `grades`, in which an answer's position gives its
meaning. So the keys are turned into that list. A list that may be in the wrong order must be
refused while the file is read, since a definition cannot show the mistake.
"""

from typing import cast

from quorate_common.messages import Message
from quorate_counting.answer_words import (
    answers_field,
    named_answers,
    sure_meaning,
)
from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question
from quorate_counting.registry import CountingMethod, find_method
from quorate_office.election_toml.errors import ElectionFileError, FieldPath, Table
from quorate_office.election_toml.formatting import format_pairs
from quorate_office.election_toml.keys import ANSWER_FIELDS


def names_answers(table: Table) -> bool:
    """Return whether a question's table names the meaning of its answers."""
    return any(key in table for key in ANSWER_FIELDS)


def with_listed_answers(table: Table, place: FieldPath) -> Table:
    """Return a question's table with a list in place of named answers. Raises ElectionFileError.

    Without `abstain`, a motion has two choices. `yes-no-abstain` always has three grades.
    """
    if not names_answers(table):
        return table
    method = _method_of(table)
    if method is None:
        return {key: value for key, value in table.items() if key not in ANSWER_FIELDS}
    field, keys = _list_of(method)
    _check_named(table, place, method, field)
    words = {key: table[key] for key in keys if key in table}
    if not method.is_motion:
        words.setdefault("abstain", "Abstain")
    others = {key: value for key, value in table.items() if key not in ANSWER_FIELDS}
    return {"method": method.name, **others, field: [words[key] for key in keys if key in words]}


def named_place(election: Table, place: FieldPath) -> FieldPath:
    """Translate the place of an answer in its list into that of the key that named it."""
    match place:
        case ("questions", int() as index, "choices" | "grades" as field, int() as position):
            table = cast("list[Table]", election["questions"])[index]
            method = _method_of(table)
            if field not in table and method is not None and names_answers(table):
                _, keys = _list_of(method)
                return ("questions", index, keys[position])
            return place
        case _:
            return place


def unnamed_problem(question: Question) -> str:
    """Return the refusal of a list with unsure answers, with the lines for either meaning."""
    named = named_answers(question)
    options = [named]
    if not sure_meaning(named["yes"]) and not sure_meaning(named["no"]):
        options.append(named | {"yes": named["no"], "no": named["yes"]})
    lines = ", or with ".join(" and ".join(format_pairs({**option})) for option in options)
    field = answers_field(question)
    return f"only their order says what the answers mean; replace {field} with the lines {lines}"


def _method_of(table: Table) -> CountingMethod | None:
    """Return the method, or None for an unknown one, which the definition refuses."""
    return find_method(str(table.get("method", "motion")))


def _list_of(method: CountingMethod) -> tuple[str, list[str]]:
    """Return the list that the keys replace, and the keys in its order."""
    if method.is_motion:
        return "choices", [answer.lower() for answer in MOTION_CHOICES]
    return "grades", [answer.lower() for answer in YES_NO_GRADES]


def _check_named(table: Table, place: FieldPath, method: CountingMethod, field: str) -> None:
    first_key = next(key for key in ANSWER_FIELDS if key in table)
    if not method.yes_or_no or ("choices" in table and "method" not in table):
        reason = "is only for the methods motion and yes-no-abstain; choose one, or remove this"
        raise ElectionFileError((*place, first_key), reason)
    if field in table:
        raise ElectionFileError((*place, field), "cannot stand beside yes and no; remove it")
    for key in ANSWER_FIELDS:
        word = table.get(key, "")
        if not isinstance(word, str):
            reason = "must be the answer as the ballot shows it, in quotation marks"
            raise ElectionFileError((*place, key), reason)
        if sure_meaning(word).lower() not in {"", key}:
            reason = "voters would read this as another answer; swap the answers, or reword it"
            raise ElectionFileError((*place, key), Message(reason, code="answer-contradicts"))
    for key in ("yes", "no"):
        if key not in table:
            reason = "is missing: your own answers need both a yes and a no"
            raise ElectionFileError((*place, key), Message(reason, code="answer-missing"))
