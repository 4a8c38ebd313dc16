"""The election form. It is converted to the table of an election file, and validated as one.

The fields of question N (from 0) begin with `qN.`. Lists have one entry on each line. Times are
written without their zone, which has a field of its own. `question_form.py` converts a question.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from itertools import count
from typing import cast
from zoneinfo import ZoneInfo

from quorate_client import SealedTerms, WrittenElection
from quorate_client.models import DAY_S
from quorate_client.validation import format_duration, from_microseconds
from quorate_common.messages import message_of
from quorate_counting.definition import (
    ELECTION_CODES,
    MAX_QUESTIONS,
    MEMBERS,
    PUBLIC,
    Definition,
    default_latecomers,
)
from quorate_counting.questions import Question
from quorate_counting.registry import METHODS
from quorate_office.election_toml import (
    ElectionFileError,
    Table,
    common_quorum,
    parse_draft_table,
    read_sealed_terms,
)
from quorate_record.formats.definition import OFFICER, SMALL_CLASS_POLICIES
from quorate_web.desk.elections.question_form import (
    details_in,
    field_at,
    question_fields,
    question_table,
    rule_fields,
    rule_table,
    shown_fields,
    with_all_details,
)
from quorate_web.desk.fields import (
    FieldError,
    FormError,
    read_lines,
    read_number,
    read_paragraphs,
    read_timestamp,
    written,
)
from quorate_web.server.form import FormFields, form_value
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

METHOD_NAMES: Mapping[str, Text] = {
    method.short_name: Text(method.summary) for method in METHODS.values()
}
"""The menu of counting methods."""
USUAL_METHODS = ("plurality", "motion", "irv", "scottish-stv")
"""Those that the menu has without "Show all options"."""

METHOD_FIELDS = {method.short_name: shown_fields(method) for method in METHODS.values()}

FLAGS = ("close_by_hand", "publish_by_hand", "revote", "weighted", "export", "officers_see_voters")
WAITS = ("wait_board", "wait_last", "complaints")
SEALED_NUMBERS = ("opening_days", "min_class")
HELD_MIN_CLASS = "held_min_class"
"""The field for `min_class` if the officer holds the key, where it has another default."""
TRUSTEES_FIELDS = {flag: f"trustees_{flag}" for flag in ("close_by_hand", "officers_see_voters")}
"""The fields for these flags if there are trustees, where they are not ticked at first."""
OPEN_DAYS = 7
EVENING = 20
MAX_DERIVED_NAME_CHARS = 40
QUESTION_TEMPLATES: Mapping[str, Mapping[str, str]] = {
    "person": {"method": "plurality", "seats": "1"},
    "board": {"method": "plurality", "seats": "3"},
    "motion": {"method": "motion"},
    "ranked": {"method": "irv", "seats": "1"},
}
"""The fields that a new question starts with."""
_NOT_WHEN_SEALED = {
    "revote": lazy("In a secret ballot the first vote counts. Untick voting again."),
    "publish_by_hand": lazy(
        "The result of a secret ballot always waits for an officer. Untick that rule."
    ),
    "export": lazy(
        "Auditors of a secret ballot always get the ballots, without names. Untick that rule."
    ),
}
_ANY_ELECTION = {
    "name": ["preview"],
    "title": ["Preview"],
    "groups": ["preview"],
    "ends": ["2100-01-01T00:00"],
    "zone": ["UTC"],
    "sealed": ["no"],
    "weighted": ["yes"],
}
_QUESTION_FIELD = re.compile(r"q([0-9]{1,3})\.([a-z0-9_]+)")


def usual_end(now: datetime, zone: str) -> str:
    """Return the end that forms suggest: in a week, in the evening."""
    evening = now.astimezone(ZoneInfo(zone)).replace(hour=EVENING, minute=0)
    return written(evening + timedelta(days=OPEN_DAYS), zone)


def new_election(template: str, now: datetime, zone: str) -> FormFields:
    """Return the form to begin with. It has one question, from `QUESTION_TEMPLATES`."""
    filled = {"zone": [zone], "ends": [usual_end(now, zone)], "close_by_hand": ["yes"]}
    if template != "motion":  # people are elected by secret ballot
        filled["sealed"] = [OFFICER]
    return with_questions(filled, [_new_question(template)])


def with_usual_access(filled: FormFields, members: int) -> FormFields:
    """Return the form with the settings that a new election for so many members starts with.

    A copy that has any of them keeps what it has.
    """
    has_any = any(form_value(filled, it) for it in ("codes", "latecomers", "officers_see_voters"))
    if has_any or form_value(filled, "audience") == MEMBERS:
        return filled
    return {
        **filled,
        "codes": [ELECTION_CODES],
        "audience": [MEMBERS],
        "latecomers": [str(default_latecomers(members))],
        "officers_see_voters": ["yes"],
    }


def _new_question(template: str) -> Mapping[str, str]:
    fields = QUESTION_TEMPLATES.get(template, QUESTION_TEMPLATES["person"])
    return {"text": "", "blank": "yes", **fields}


def names_for(title: str) -> Iterator[str]:
    """Yield short names for a title, the best first: `board-2030`, `board-2030-2`, and so on."""
    words = re.findall(r"[^\W_]+", title.lower())
    name = "-".join(words)[:MAX_DERIVED_NAME_CHARS].strip("-") or "election"
    yield name
    yield from (f"{name}-{number}" for number in count(2))


def groups_in(filled: FormFields) -> list[str]:
    """Return the form's groups, which are ticked or typed."""
    return list(dict.fromkeys(read_lines("\n".join(filled.get("groups", ())))))


def fields_of(
    name: str,
    definition: Definition,
    zone: str,
    sealed: SealedTerms | None = None,
    statements: Mapping[str, str] | None = None,
) -> FormFields:
    """Return the form's fields for an election.

    `sealed` has its terms if it is sealed, and `statements` the text of its long statements.
    """
    filled = {
        "name": [name],
        "title": [definition.title],
        "groups": ["\n".join(definition.groups)],
        "zone": [zone],
        "description": [definition.description],
        "ends": [_time_field(definition.ends_us, zone)],
        "opens": [_time_field(definition.opens_us, zone) if definition.opens_us else ""],
        "turnout": ["officers" if definition.turnout == "officers" and sealed is None else ""],
        "sealed": ["no"],
        "codes": [definition.codes],
        "audience": [definition.audience],
        "latecomers": ["" if definition.latecomers is None else str(definition.latecomers)],
    }
    filled |= _paper_fields(definition.paper_s)
    if sealed is not None and sealed.key_holder:
        is_usual = sealed.min_class == SealedTerms.held_by_officer().min_class
        filled |= {"sealed": [OFFICER], HELD_MIN_CLASS: ["" if is_usual else str(sealed.min_class)]}
    elif sealed is not None:
        filled |= {"sealed": ["yes"], "trustees": ["\n".join(sealed.trustees)]}
        filled |= {term: [str(getattr(sealed, term))] for term in SEALED_NUMBERS}
        waits = {term: timedelta(seconds=getattr(sealed, term)) for term in WAITS}
        filled |= {term: [format_duration(wait)] for term, wait in waits.items()}
    if sealed is not None and definition.uses_weights:
        filled["small"] = [sealed.small]
        if sealed.small == "accept":  # its `min_class` must not outlast the choice
            filled |= {"min_class": [""], HELD_MIN_CLASS: [""]}
    filled |= {flag: ["yes"] for flag in FLAGS if getattr(definition, flag)}
    if filled["sealed"] == ["yes"]:
        filled |= {field: ["yes"] for flag, field in TRUSTEES_FIELDS.items() if flag in filled}
    quorum = common_quorum(definition.questions)
    rule = rule_fields("quorum", quorum.as_json() if quorum else {})
    filled |= {name: [value] for name, value in rule.items()}
    questions = [
        question_fields(replace(each, quorum=None) if quorum else each, statements or {})
        for each in definition.questions
    ]
    if not definition.weighted and all(each.weighted is False for each in definition.questions):
        filled["weighted"] = ["no"]
        questions = [{**each, "weighted": ""} for each in questions]
    return with_questions(filled, questions)


def _paper_fields(seconds: int) -> FormFields:
    """Return the fields for paper. A file's time that is no whole number of days keeps its unit."""
    days, rest = divmod(seconds, DAY_S)
    shown = format_duration(timedelta(seconds=seconds)) if rest else str(days)
    return {"paper": ["yes"], "paper_days": [shown]} if seconds else {}


def _time_field(moment_us: int, zone: str) -> str:
    """Format a time, with its seconds if it has any."""
    moment = from_microseconds(moment_us)
    return written(moment, zone) + (f":{moment.second:02}" if moment.second else "")


def questions_in(filled: FormFields) -> Sequence[Mapping[str, str]]:
    """Return the questions of a form, each with its fields."""
    found: dict[int, dict[str, str]] = {}
    for name, values in filled.items():
        if (match := _QUESTION_FIELD.fullmatch(name)) and values:
            found.setdefault(int(match[1]), {})[match[2]] = values[0]
    return [found[number] for number in sorted(found)]


def with_questions(filled: FormFields, questions: Sequence[Mapping[str, str]]) -> FormFields:
    """Return the form with these questions instead."""
    rest = {name: values for name, values in filled.items() if not _QUESTION_FIELD.fullmatch(name)}
    return rest | {
        f"q{number}.{name}": [value]
        for number, question in enumerate(questions)
        for name, value in question.items()
    }


def apply_command(filled: FormFields, command: str) -> tuple[FormFields, str]:
    """Return the form after a button that does not save it, and the field to continue at.

    `add` adds a question, and `add-motion` one from that template. `drop-2` removes one (from 0),
    and `details-2` gives each of its choices the fields for a statement, a link and a photo.
    """
    questions = list(questions_in(filled))
    focus = ""
    what, _, which = command.partition("-")
    number = int(which) if re.fullmatch("[0-9]{1,3}", which) else len(questions)
    if what == "add" and len(questions) < MAX_QUESTIONS:
        focus = f"q{len(questions)}.text"
        questions.append(_new_question(which))
    if what == "drop" and number < len(questions) > 1:
        del questions[number]
        focus = f"q{max(0, number - 1)}.text"
    if what == "details" and number < len(questions):
        questions[number] = with_all_details(questions[number])
        focus = f"q{number}.{'c0_statement' if details_in(questions[number]) else 'choices'}"
    return with_questions(filled, questions), focus


def read_form(filled: FormFields) -> tuple[WrittenElection, Table]:
    """Return the election in the form, and the equivalent file's table. Raises FormError."""
    table = _table(filled)
    if errors := list(_inapplicable(filled)):
        raise FormError(*errors)
    try:
        election = parse_draft_table(table)
    except ElectionFileError as error:
        field = _field(filled, error.place)
        field = "title" if field == "name" and "sealed" not in table else field
        field = HELD_MIN_CLASS if field == "min_class" and "key_holder" in table else field
        field = "paper_days" if field == "paper" else field
        raise FormError(FieldError(field, _error_text(table, error))) from None
    if election.sealed is None or not election.definition.uses_weights:
        return election, table
    table["small"] = read_rare_weights(filled)
    if table["small"] == "accept":
        table["min_class"] = 1
    return replace(election, sealed=read_sealed_terms(table)), table


def read_rare_weights(filled: FormFields) -> str:
    """Return `small` as the officer chose it for a weighted secret vote. Raises FormError."""
    if (small := form_value(filled, "small")) not in SMALL_CLASS_POLICIES:
        reason = lazy("Choose “Count every ballot” or “Keep rare weights secret”.")
        raise FormError(FieldError("small", reason))
    return small


def read_questions(questions: Sequence[Mapping[str, str]]) -> tuple[Question, ...]:
    """Return questions from their fields, apart from any election. Raises FormError."""
    return read_form(with_questions(_ANY_ELECTION, questions))[0].definition.questions


def _inapplicable(filled: FormFields) -> Iterator[FieldError]:
    """Yield an error for each chosen rule that this kind of election cannot have."""
    secrecy = form_value(filled, "sealed")
    for field in ("trustees", *SEALED_NUMBERS, *WAITS) if secrecy != "yes" else ():
        if form_value(filled, field).strip():
            reason = lazy(
                "This is only for a secret ballot with trustees. Choose that, or clear it."
            )
            yield FieldError(field, reason)
    if secrecy == "no":
        return
    for flag, reason in _NOT_WHEN_SEALED.items():
        if form_value(filled, flag):
            yield FieldError(flag, reason)
    if form_value(filled, "turnout") == "everyone":
        yield FieldError(
            "turnout", lazy("While a secret ballot is open, only officers see turnout.")
        )


def _error_text(table: Table, error: ElectionFileError) -> Text:
    """Return the error's text, after the offending entry if the field is a list."""
    value: object = table
    if not error.place or not isinstance(error.place[-1], int):
        return error_text(message_of(error))
    for step in error.place:
        value = cast("Mapping[str | int, object]", value)[step]
    if not isinstance(value, str):
        return error_text(message_of(error))
    return Text("%(text)s: %(error)s", {"text": value, "error": error_text(message_of(error))})


def _table(filled: FormFields) -> Table:
    """Convert the form to an election file's table."""
    if form_value(filled, "sealed") not in {OFFICER, "yes", "no"}:
        raise FormError(FieldError("sealed", lazy("Choose how secret the ballots must be.")))
    table: Table = {
        "groups": groups_in(filled),
        "name": form_value(filled, "name").strip(),
    }
    zone = form_value(filled, "zone")
    for name in ("opens", "ends"):
        if text := form_value(filled, name):
            table[name] = read_timestamp(name, text, zone)
    if form_value(filled, "sealed") != "no":
        table["name"] = form_value(filled, "title").strip() or table["name"]  # it has no other
        table |= _sealed_table(filled)
    else:
        table |= {"sealed": False, "title": form_value(filled, "title").strip()}
        table["turnout"] = form_value(filled, "turnout") or "everyone"
    fields = TRUSTEES_FIELDS if "trustees" in table else {}
    table |= {flag: True for flag in FLAGS if form_value(filled, fields.get(flag, flag))}
    if text := form_value(filled, "latecomers").strip():
        table["latecomers"] = read_number("latecomers", text)
    audience = form_value(filled, "audience")
    days = form_value(filled, "paper_days").strip()
    optional = {
        "codes": form_value(filled, "codes"),
        "paper": form_value(filled, "paper") and (f"{days}d" if days.isdecimal() else days or True),
        "audience": "" if audience == PUBLIC else audience,
        "description": read_paragraphs(form_value(filled, "description")),
        "quorum": rule_table("quorum", {name: form_value(filled, name) for name in filled}),
    }
    table |= {name: value for name, value in optional.items() if value}
    questions = _question_tables(filled)
    if form_value(filled, "weighted") == "no":  # only questions can state it in a definition
        del table["weighted"]
        questions = [{"weighted": False, **each} for each in questions]
    return table | {"questions": questions}


def _sealed_table(filled: FormFields) -> Table:
    """Convert the settings of a secret ballot."""
    if form_value(filled, "sealed") == OFFICER:
        text = form_value(filled, HELD_MIN_CLASS).strip()
        least = {"min_class": read_number(HELD_MIN_CLASS, text)} if text else {}
        return {"key_holder": OFFICER, **least}
    table: Table = {"trustees": read_lines(form_value(filled, "trustees"))}
    for name in SEALED_NUMBERS:
        if text := form_value(filled, name).strip():
            table[name] = read_number(name, text)
    for name in WAITS:
        if text := form_value(filled, name).strip():
            table[name] = 0 if text == "0" else text
    return table


def _question_tables(filled: FormFields) -> list[Table]:
    """Convert the questions. One keeps the id that it had, and a new one gets a free one."""
    tables = [question_table(f"q{n}.", fields) for n, fields in enumerate(questions_in(filled))]
    taken = {table.get("id") for table in tables}
    for number, table in enumerate(tables, 1):
        if "id" not in table:
            table["id"] = next(f"q{n}" for n in count(number) if f"q{n}" not in taken)
            taken.add(table["id"])
    return tables


def _field(filled: FormFields, place: Sequence[str | int]) -> str:
    """Return the form field for a path in the table."""
    match place:
        case ["questions", int() as number, *rest]:
            return f"q{number}.{field_at(questions_in(filled)[number], rest)}"
        case [str() as member, *_] if member != "questions":
            return member
        case _:
            return "q0.text"
