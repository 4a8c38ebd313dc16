"""Writes an election as a TOML file."""

import json
import re
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import cast

from quorate_client import LoginId, SealedTerms
from quorate_client.validation import format_duration
from quorate_counting.answer_words import answers_field, misplaced, named_answers, unsure
from quorate_counting.definition import PUBLIC, Definition
from quorate_counting.pitfalls import other_seats
from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question
from quorate_counting.rules import Quorum
from quorate_office.election_toml.errors import Table
from quorate_office.election_toml.keys import ACCESS_FIELDS, ANSWER_FIELDS, TERMS
from quorate_office.election_toml.sealed_terms import sealed_table, usual_complaints
from quorate_office.election_toml.voters import written_voter


def format_election_file(
    name: str,
    definition: Definition,
    sealed: SealedTerms | None = None,
    voters: Sequence[str | LoginId] = (),
    question_groups: Mapping[str, Sequence[str]] | None = None,
) -> str:
    """Return a file from which `read_election_file` reads this election.

    `question_groups` is as in `WrittenElection`.
    """
    lines = [f"name = {_format_text(name)}", f"title = {_format_text(definition.title)}"]
    if definition.named_voters:
        lines += ["voters = [", *(f"    {format_voter(voter)}," for voter in voters), "]"]
    else:
        lines.append(f"groups = {_as_json(definition.groups)}")
    if definition.opens_us:
        lines.append(f"opens = {_format_time(definition.opens_us)}")
    lines.append(f"ends = {_format_time(definition.ends_us)}")
    settings = definition.as_json()
    if definition.codes:  # its terms are settled, and silence would mean members
        settings.setdefault("audience", PUBLIC)
    if definition.paper_s:
        settings["paper"] = format_duration(timedelta(seconds=definition.paper_s))
    lines += format_pairs({key: settings[key] for key in TERMS + ACCESS_FIELDS if key in settings})
    sealed_settings = sealed_table(sealed)
    if sealed is not None and sealed.key_holder and usual_complaints(definition.questions):
        sealed_settings.setdefault("complaints", 0)
    lines += format_pairs(sealed_settings)
    quorum = common_quorum(definition.questions)
    if quorum:
        lines.append(f"quorum = {_format_value(quorum.as_json())}")
    if definition.description:
        lines.append(f"description = {_format_text(definition.description)}")
    for question in definition.questions:
        groups = (question_groups or {}).get(question.id, ())
        lines += _format_question(question, definition, groups)
    return "\n".join(lines) + "\n"


def format_voter(voter: str | LoginId) -> str:
    """Return an item of the list `voters`."""
    return _format_value(written_voter(voter))


def _format_question(
    question: Question, definition: Definition, groups: Sequence[str]
) -> list[str]:
    """Return a question's lines: its id, text and choices, then other settings, then details."""
    settings = question_settings(question)
    if common_quorum(definition.questions):
        del settings["quorum"]
    if other_seats(question, definition.title, is_only_question=len(definition.questions) == 1):
        settings["seats"] = question.seats
    details = cast("dict[str, Table]", settings.pop("details", {}))
    # Only a list can keep the wrong order that an older election may have.
    if unsure(question) and not misplaced(question):
        del settings[answers_field(question)]
        settings |= named_answers(question)
    if groups:
        settings["groups"] = list(groups)
    leading_keys = ("id", "text", "groups", "choices", *ANSWER_FIELDS)
    leading: Table = {key: settings.pop(key) for key in leading_keys if key in settings}
    lines = ["", "[[questions]]"]
    lines += format_pairs(leading)
    lines += format_pairs(dict(sorted(settings.items())))
    for choice, choice_details in details.items():
        lines += ["", f"[questions.details.{_format_key(choice)}]"]
        lines += format_pairs(choice_details)
    return lines


def question_settings(question: Question) -> Table:
    """Return a question's table without the defaults that follow from its other settings.

    So `max` follows when somebody edits the seats or the choices.
    """
    method = question.counting_method
    most = len(question.choices)
    if question.write_ins:
        most += question.seats
    if method.one_choice:
        most = 1
    elif method.max_is_seats:
        most = min(question.seats, most)
    implied: Table = {"min": 1, "max": most}
    if method.is_motion:
        implied["choices"] = list(MOTION_CHOICES)
    elif method.yes_or_no:
        implied["grades"] = list(YES_NO_GRADES)
    return {key: value for key, value in question.as_json().items() if implied.get(key) != value}


def common_quorum(questions: Sequence[Question]) -> Quorum | None:
    """Return the quorum that all questions have, which is then stated once for the election."""
    first = questions[0].quorum
    return first if all(question.quorum == first for question in questions) else None


def format_pairs(table: Table) -> list[str]:
    """Return a line `key = value` for each entry."""
    return [f"{_format_key(key)} = {_format_value(value)}" for key, value in table.items()]


def _format_key(key: str) -> str:
    return key if re.fullmatch("[a-z_]+", key) else _as_json(key)


def _format_value(value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return str(value)
    if isinstance(value, dict):
        pairs = format_pairs(cast("Table", value))
        return "{ " + ", ".join(pairs) + " }"
    if isinstance(value, list):
        items = map(_format_value, cast("list[object]", value))
        return "[" + ", ".join(items) + "]"
    return _format_text(str(value))


def _as_json(value: object) -> str:
    """Format a text or a list of texts. JSON is valid TOML here, once DEL is escaped too."""
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")


def _format_text(text: str) -> str:
    if "\n" not in text:
        return _as_json(text)
    escaped_lines = [_as_json(line)[1:-1] for line in text.split("\n")]  # without their quotes
    return '"""\n' + "\n".join(escaped_lines) + '"""'


def _format_time(moment_us: int) -> str:
    moment = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=moment_us)
    return moment.isoformat().replace("+00:00", "Z")
