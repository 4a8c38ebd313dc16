"""Who voted how in an election, as an officer's `quorate election result` shows it."""

from collections.abc import Iterator

from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.sentences import format_weight, untranslated
from quorate_office.results.answer_lines import answer_line
from quorate_office.results.roll_call import Entry, RollCall


def roll_call_lines(roll_call: RollCall, publication: Publication) -> Iterator[str]:
    """Yield each answer with its number of voters, and below it their names."""
    yield ""
    if roll_call.is_deleted:
        yield "The names were deleted with the ballots."
        return
    yield "Who voted how"
    definition = publication.definition
    for index, question in enumerate(definition.questions):
        if len(definition.questions) > 1:
            yield f"{index + 1}. {' '.join(question.text.split())}"
        unit = definition.weight_unit if definition.is_weighted(question) else None
        for answer, entries in roll_call.by_answer(publication, index, quote=str):
            yield f"  {answer} ({len(entries)})"
            for entry in entries:
                yield f"    {_describe_voter(entry, unit)}"


def _describe_voter(entry: Entry, weight_unit: str | None) -> str:
    """Return a name with its remarks. `weight_unit` is None if weights do not count."""
    if entry.is_erased:
        return "(name erased)"
    remarks = list[str]()
    if entry.shown_login_id:  # only officers read this, so it is never cut
        remarks.append(f"login id {entry.login_id}")
    if weight_unit is not None:
        remarks.append(f"weight {format_weight(entry.weight, weight_unit, untranslated)}")
    if entry.on_paper:
        remarks.append("on paper")
    return f"{entry.display_name} ({', '.join(remarks)})" if remarks else entry.display_name


def roll_call_json(roll_call: RollCall, publication: Publication) -> dict[str, object]:
    """Return the voters with their answers in words, by question id."""
    voters = [
        {
            **_name_json(entry),
            "weight": None if entry.is_erased else entry.weight,
            "voted": entry.answers is not None,
            "on_paper": entry.on_paper,
            "answers": _answers_json(roll_call, publication, entry),
        }
        for entry in roll_call.entries
    ]
    document: dict[str, object] = {"deleted": roll_call.is_deleted, "voters": voters}
    if publication.definition.recusal:
        document["left_out"] = [_name_json(entry) for entry in roll_call.left_out]
    return document


def _name_json(entry: Entry) -> dict[str, str | None]:
    if entry.is_erased:
        return {"login_id": None, "display_name": None}
    return {"login_id": entry.login_id, "display_name": entry.display_name}


def _answers_json(
    roll_call: RollCall, publication: Publication, entry: Entry
) -> dict[str, str] | None:
    if entry.answers is None:
        return None
    answers = dict[str, str]()
    for question, answer in zip(publication.definition.questions, entry.answers, strict=True):
        name_by_spelling = roll_call.accepted.get(question.id)
        line = answer_line(question, answer, name_by_spelling, untranslated, quote=str)
        answers[question.id] = line.label
    return answers
