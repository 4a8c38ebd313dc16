"""The checks of an outcome that need no votes, for the reader of a members' copy.

A recount checks all of this in passing, by comparing the outcome's bytes with its own.
"""

from typing import cast

from quorate_counting import Question, Result
from quorate_counting.result import NO_CHOICE
from quorate_counting.write_ins import with_new_names
from quorate_proto.signing import merkle
from quorate_record.audit.reader import Record
from quorate_record.formats import archive, ballots
from quorate_record.formats.definition import RULES_VERSION
from quorate_record.formats.tally import Outcome

_TEXTS = ("id", "names")
"""The fields of a result that hold people's own words."""


def wrong_fields(record: Record, outcome: Outcome) -> list[str]:
    """Return the fields of an outcome that are wrong, as far as that shows without the votes."""
    definition = record.definition
    has_rules = definition.version >= RULES_VERSION
    leaves = {leaf for hashes in record.leaves.values() for leaf in hashes}
    is_right_by_field = {
        "electorate": outcome.electorate == (record.electorate() if has_rules else None),
        "invalid": all(
            merkle.leaf(entry) in leaves and isinstance(ballots.read_vote(definition, entry), str)
            for entry in outcome.invalid
        ),
        "questions": _has_readable_results(record, outcome),
        "voted": outcome.voted == (record.voted() if has_rules else None),
        "withheld": list(outcome.withheld) == record.withheld(),
        "its encoding is not canonical": outcome.written == record.files[archive.OUTCOME],
    }
    return [name for name, is_right in is_right_by_field.items() if not is_right]


def _has_readable_results(record: Record, outcome: Outcome) -> bool:
    try:
        for question, fields in zip(record.definition.questions, outcome.questions, strict=True):
            read_result(question, fields)
    except ValueError:
        return False
    return True


def read_result(question: Question, fields: object, *, is_reviewed: bool = False) -> Result:
    """Parse a result that nobody here has counted. Raises ValueError unless it is readable."""
    result = Result.from_json(question, fields)
    has_review = result.write_ins is not None and result.write_ins.is_reviewed
    is_as_counted = has_review == is_reviewed and not result.casting_vote
    if not is_as_counted or _has_negative(fields) or not _fits_choices(question, result):
        raise ValueError(f"this is no result of question {question.id}")
    return result


def _fits_choices(question: Question, result: Result) -> bool:
    choice_count = len(with_new_names(question, result).choices)

    by_choice: list[tuple[object, ...]] = [result.counts, result.needed_by_choice, result.grades]
    by_choice += [result.pairs, *result.pairs]
    choices = [*result.elected, *result.runoff, *result.dropped, *result.withdrawn]
    for level in result.order:
        choices += level
    for tie in result.ties:
        choices += [*tie.among, *tie.chosen]
    for count_round in result.rounds:
        by_choice += [count_round.votes, count_round.keep]
        choices += count_round.elected
        if count_round.of != NO_CHOICE:
            choices.append(count_round.of)
    if result.write_ins:
        by_choice.append(result.write_ins.moved)

    # The format leaves out an array that the method does not use.
    has_right_lengths = all(len(items) in (0, choice_count) for items in by_choice)
    return has_right_lengths and all(choice < choice_count for choice in choices)


def _has_negative(value: object) -> bool:
    """Return whether a JSON value has a negative amount, which may be written as a string."""
    if isinstance(value, dict):
        fields = cast("dict[str, object]", value)
        return any(_has_negative(inner) for name, inner in fields.items() if name not in _TEXTS)
    if isinstance(value, list):
        return any(map(_has_negative, cast("list[object]", value)))
    return str(value).startswith("-")
