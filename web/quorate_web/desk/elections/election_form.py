"""The election form, converted to and from an election's definition.

A submitted form becomes the table that an election file would have, and is validated as one. So
the desk and the command line accept the same elections.

The fields of question N (from 0) begin with `qN.`. Lists have one entry on each line. Times are
written without their zone, which has a field of its own. `question_form.py` converts a question.
The field `sealed` is "no" for ordinary ballots, "officer" for a secret ballot whose key the officer
holds, and "yes" for one with trustees.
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
from quorate_counting.definition import MAX_QUESTIONS, Definition
from quorate_counting.pitfalls import other_seats
from quorate_counting.questions import Question
from quorate_counting.registry import METHODS
from quorate_office.election_toml import (
    ElectionFileError,
    Table,
    common_quorum,
    parse_draft_table,
    read_sealed_terms,
    usual_complaints,
    with_usual_complaints,
)
from quorate_office.terms import USUAL_AUDIENCE, USUAL_CODES
from quorate_record.formats.definition import OFFICER, SMALL_CLASS_POLICIES
from quorate_record.formats.meeting_vote import MIN_BALLOTS
from quorate_web.desk.elections.question_form import (
    SEATS_MEANT,
    details_in,
    doubtful_details,
    field_at,
    question_fields,
    question_table,
    rule_fields,
    rule_table,
    shown_fields,
    with_all_details,
    without_meanings,
)
from quorate_web.desk.fields import (
    DeskForm,
    FieldError,
    FormError,
    format_timestamp,
    read_lines,
    read_timestamp,
)
from quorate_web.server.form import Form, FormFields
from quorate_web.server.i18n import Text, lazy
from quorate_web.server.i18n.errors import error_text

METHOD_NAMES: Mapping[str, Text] = {
    method.short_name: Text(method.summary) for method in METHODS.values()
}
"""The menu of counting methods."""
USUAL_METHODS = ("plurality", "motion", "irv", "scottish-stv")
"""The methods that the menu has without "Show all options"."""
METHOD_FIELDS = {method.short_name: shown_fields(method) for method in METHODS.values()}
"""The optional parts of the form that each method uses."""

FLAGS = (
    "close_by_hand",
    "close_when_all_voted",
    "publish_by_hand",
    "revote",
    "roll_call",
    "weighted",
    "export",
    "officers_see_voters",
)
WAITS = ("wait_board", "wait_last", "complaints")
SEALED_NUMBERS = ("opening_days", "min_class")
ASKS_KEY_HOLDER = "asks_key_holder"
"""A hidden field: the cluster's data format has no members' copy, so a key holder chooses too."""
HELD_MIN_CLASS = "held_min_class"
"""The field for `min_class` if the officer holds the key, where it has another default."""
HELD_COMPLAINTS = "held_complaints"
"""The field for `complaints` if the officer holds the key."""
TRUSTEES_FIELDS = {flag: f"trustees_{flag}" for flag in ("close_by_hand", "officers_see_voters")}
"""The fields for these flags if there are trustees, where they are not ticked at first."""
OPEN_DAYS = 7
EVENING_HOUR = 20
MAX_DERIVED_NAME_CHARS = 40
QUESTION_TEMPLATES: Mapping[str, Mapping[str, str]] = {
    "person": {"method": "plurality", "seats": "1"},
    "board": {"method": "plurality", "seats": "3"},
    "motion": {"method": "motion"},
    "ranked": {"method": "irv", "seats": "1"},
}
"""The fields that a new question starts with."""
_PEOPLE_TEMPLATES = ("person", "board")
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
"""A valid election without questions, into which `read_questions` puts its own."""
_QUESTION_FIELD = re.compile(r"q([0-9]{1,3})\.([a-z0-9_]+)")


def usual_end(now: datetime, zone: str) -> str:
    """Return the end that forms suggest: in a week, in the evening."""
    evening = now.astimezone(ZoneInfo(zone)).replace(hour=EVENING_HOUR, minute=0)
    return format_timestamp(evening + timedelta(days=OPEN_DAYS), zone)


def new_election(template: str, now: datetime, zone: str) -> FormFields:
    """Return the form to begin with. It has one question, from `QUESTION_TEMPLATES`."""
    filled = {"zone": [zone], "ends": [usual_end(now, zone)], "close_by_hand": ["yes"]}
    if template != "motion":  # people are elected by secret ballot
        filled["sealed"] = [OFFICER]
    return with_questions(filled, [_new_question(template)])


def with_usual_access(filled: FormFields) -> FormFields:
    """Return the form with the settings that a new election starts with.

    A copy keeps those of its original, if that had `codes`.
    """
    if Form(filled).is_set("codes"):
        return filled
    return {
        **filled,
        "codes": [USUAL_CODES],
        "audience": [USUAL_AUDIENCE],
        "officers_see_voters": ["yes"],
    }


def with_template_word(filled: FormFields, template: str) -> FormFields:
    """Return a new form that says "elected" if its template is for people."""
    if template not in _PEOPLE_TEMPLATES:
        return filled
    return {**filled, "q0.elects_people": ["yes"]}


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
    groups = read_lines("\n".join(filled.get("groups", ())))
    return list(dict.fromkeys(groups))  # each once, in the order of the form


def fields_of(
    name: str,
    definition: Definition,
    zone: str,
    sealed: SealedTerms | None = None,
    statements: Mapping[str, str] | None = None,
) -> FormFields:
    """Return the form's fields for an election. `with_question_groups` adds those of a set.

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
    if sealed is not None:
        filled |= _sealed_fields(sealed, definition)
    filled |= _flag_fields(definition, has_trustees=filled["sealed"] == ["yes"])

    # A quorum that all questions share is shown once, as the election's.
    quorum = common_quorum(definition.questions)
    for field, value in rule_fields("quorum", quorum.as_json() if quorum else {}).items():
        filled[field] = [value]
    questions = list[dict[str, str]]()
    for question in definition.questions:
        own_rules = replace(question, quorum=None) if quorum else question
        questions.append(question_fields(own_rules, statements or {}))

    # Likewise, "one vote each" is shown once if every question states it.
    all_unweighted = all(question.weighted is False for question in definition.questions)
    if all_unweighted and not definition.weighted:
        filled["weighted"] = ["no"]
        for fields in questions:
            fields["weighted"] = ""
    return with_questions(filled, questions)


def with_question_groups(filled: FormFields, written: WrittenElection) -> FormFields:
    """Return an election's form with the groups of the questions that are not for all."""
    groups_by_id = written.question_groups
    questions = [
        {**fields, "groups": "\n".join(groups_by_id.get(fields["id"], ()))}
        for fields in questions_in(filled)
    ]
    return with_questions(filled, questions)


def asking_for_meanings(filled: FormFields, written: WrittenElection) -> FormFields:
    """Return a file's form without the meanings that the file leaves to the order of a list."""
    questions = list(questions_in(filled))
    for warning in written.warnings:
        if warning.code == "answers-unnamed":
            index = cast("int", warning.params["number"]) - 1
            questions[index] = without_meanings(
                questions[index], written.definition.questions[index]
            )
    return with_questions(filled, questions)


def _flag_fields(definition: Definition, *, has_trustees: bool) -> FormFields:
    """Return the boxes that are ticked."""
    ticked = [flag for flag in FLAGS if getattr(definition, flag)]
    if has_trustees:
        ticked += [field for flag, field in TRUSTEES_FIELDS.items() if flag in ticked]
        ticked += TRUSTEES_FIELDS  # as in a new form, for an officer who gives up the trustees
    return {field: ["yes"] for field in ticked}


def with_proposed_complaints(terms: SealedTerms, definition: Definition) -> SealedTerms:
    """Return an earlier election's terms for a new one, which gets time for complaints if due."""
    if not terms.key_holder or terms.complaints:
        return terms
    return replace(terms, complaints=usual_complaints(definition.questions))


def _sealed_fields(terms: SealedTerms, definition: Definition) -> FormFields:
    """Return the fields for the terms of a secret ballot."""
    fields = dict[str, list[str]]()
    if terms.key_holder:
        is_usual = terms.min_class in {SealedTerms.held_by_officer().min_class, MIN_BALLOTS}
        fields["sealed"] = [OFFICER]
        fields[HELD_MIN_CLASS] = ["" if is_usual else str(terms.min_class)]
        complaints = timedelta(seconds=terms.complaints)
        if terms.complaints != usual_complaints(definition.questions):
            fields[HELD_COMPLAINTS] = [format_duration(complaints) if complaints else "0"]
    else:
        fields["sealed"] = ["yes"]
        fields["trustees"] = ["\n".join(terms.trustees)]
        for term in SEALED_NUMBERS:
            fields[term] = [str(getattr(terms, term))]
        for term in WAITS:
            fields[term] = [format_duration(timedelta(seconds=getattr(terms, term)))]
    if definition.uses_weights:
        fields["small"] = [terms.small]
        if terms.small == "accept":  # `min_class` is then 1 without a field: do not keep that
            fields["min_class"] = [""]
            fields[HELD_MIN_CLASS] = [""]
    return fields


def _paper_fields(seconds: int) -> FormFields:
    """Return the fields for paper. A file's time that is no whole number of days keeps its unit."""
    if not seconds:
        return {}
    days, rest = divmod(seconds, DAY_S)
    text = format_duration(timedelta(seconds=seconds)) if rest else str(days)
    return {"paper": ["yes"], "paper_days": [text]}


def _time_field(moment_us: int, zone: str) -> str:
    """Format a time, with its seconds if it has any."""
    moment = from_microseconds(moment_us)
    return format_timestamp(moment, zone) + (f":{moment.second:02}" if moment.second else "")


def questions_in(filled: FormFields) -> Sequence[Mapping[str, str]]:
    """Return the questions of a form, each with its fields."""
    questions: dict[int, dict[str, str]] = {}
    for name, values in filled.items():
        match = _QUESTION_FIELD.fullmatch(name)
        if match and values:
            number, field = match.groups()
            value = "\n".join(values) if field == "groups" else values[0]  # a box for each group
            questions.setdefault(int(number), {})[field] = value
    return [questions[number] for number in sorted(questions)]


def with_questions(filled: FormFields, questions: Sequence[Mapping[str, str]]) -> FormFields:
    """Return the form with these questions instead."""
    fields = {
        name: values for name, values in filled.items() if not _QUESTION_FIELD.fullmatch(name)
    }
    for number, question in enumerate(questions):
        for name, value in question.items():
            fields[f"q{number}.{name}"] = [value]
    return fields


def apply_command(filled: FormFields, command: str) -> tuple[FormFields, str]:
    """Return the form after a button that does not save it, and the field to continue at.

    `add` adds a question, and `add-motion` one from that template. `drop-2` removes one (from 0),
    and `details-2` gives each of its choices the fields for a statement, a link and a photo.
    """
    questions = list(questions_in(filled))
    focus = ""
    verb, _, argument = command.partition("-")
    number = int(argument) if re.fullmatch("[0-9]{1,3}", argument) else len(questions)
    names_question = number < len(questions)
    if verb == "add" and len(questions) < MAX_QUESTIONS:
        focus = f"q{len(questions)}.text"
        questions.append(_new_question(argument))
    elif verb == "drop" and names_question and len(questions) > 1:
        del questions[number]
        focus = f"q{max(0, number - 1)}.text"
    elif verb == "details" and names_question:
        questions[number] = with_all_details(questions[number])
        field = "c0_statement" if details_in(questions[number]) else "choices"
        focus = f"q{number}.{field}"
    return with_questions(filled, questions), focus


def without_hidden(filled: FormFields) -> FormFields:
    """Return the fields that count.

    The form's script hides those that the chosen secrecy or method lacks, and marks them. They are
    still sent and shown again, so they are as they were when the officer undoes that choice.
    """
    return {name: values for name, values in filled.items() if f"{name}_hidden" not in filled}


def require_placed_details(filled: FormFields) -> None:
    """Raise FormError to ask, once and for all questions, whose details may follow a new name."""
    reason = lazy(
        "This is not one of the choices any more. If only the name has changed, enter the new one. "
        "Otherwise save again, and these details are left out."
    )
    errors = list[FieldError]()
    for index, fields in enumerate(questions_in(filled)):
        for number in doubtful_details(fields):
            errors.append(FieldError(f"q{index}.c{number}_choice", reason))
    if errors:
        raise FormError(*errors)


def read_form(filled: FormFields) -> tuple[WrittenElection, Table]:
    """Return the election in the form, and the equivalent file's table. Raises FormError."""
    form = DeskForm(filled)
    table = _election_table(form)
    if errors := list(_inapplicable_rules(form)):
        raise FormError(*errors)
    try:
        election = parse_draft_table(table)
    except ElectionFileError as error:
        field = _field_at(form, table, error.place)
        raise FormError(FieldError(field, _error_text(table, error))) from None
    _require_seats_meant(form, election.definition)
    uses_weights = any(part.definition.uses_weights for part in election.parts or [election])
    if election.sealed is None or not uses_weights:
        return election, table
    if election.sealed.key_holder and not form.is_set(ASKS_KEY_HOLDER):
        return election, table  # every ballot counts
    table["small"] = read_rare_weights(filled)
    if table["small"] == "accept":
        table["min_class"] = 1
    return replace(election, sealed=read_sealed_terms(table)), table


def _require_seats_meant(form: Form, definition: Definition) -> None:
    """Raise FormError if a wording speaks of other seats.

    The field alone does not state them, since a template or a copy may have filled it in.
    """
    is_only = len(definition.questions) == 1
    for index, question in enumerate(definition.questions):
        stated = other_seats(question, definition.title, is_only_question=is_only)
        field = f"q{index}.{SEATS_MEANT}"
        if stated and not form.is_set(field):
            reason = lazy(
                "The wording gives the number of seats as %(stated)s, but “Seats” says %(seats)s. "
                "Change one of them, or tick “The number of seats is right”.",
                stated=stated,
                seats=question.seats,
            )
            raise FormError(FieldError(field, reason))


def read_rare_weights(filled: FormFields) -> str:
    """Return what a weighted secret vote does with rare weights. Raises FormError.

    A weight that few voters have can reveal their votes. The value is the file's key `small`.
    """
    small = Form(filled).value("small")
    if small not in SMALL_CLASS_POLICIES:
        reason = lazy("Choose “Count every ballot” or “Keep rare weights secret”.")
        raise FormError(FieldError("small", reason))
    return small


def read_questions(questions: Sequence[Mapping[str, str]]) -> tuple[Question, ...]:
    """Return questions from their fields, apart from any election. Raises FormError."""
    for_everybody = [{**fields, "groups": ""} for fields in questions]
    election, _ = read_form(with_questions(_ANY_ELECTION, for_everybody))
    return election.definition.questions


def _inapplicable_rules(form: Form) -> Iterator[FieldError]:
    """Yield an error for each chosen rule that this kind of election cannot have."""
    secrecy = form.value("sealed")
    if secrecy != "yes":
        reason = lazy("This is only for a secret ballot with trustees. Choose that, or clear it.")
        for field in ("trustees", *SEALED_NUMBERS, *WAITS):
            if form.text(field):
                yield FieldError(field, reason)
    if secrecy == "no":
        return
    for flag, reason in _NOT_WHEN_SEALED.items():
        if form.is_set(flag):
            yield FieldError(flag, reason)
    if form.value("turnout") == "everyone":
        reason = lazy("While a secret ballot is open, only officers see turnout.")
        yield FieldError("turnout", reason)


def _error_text(table: Table, error: ElectionFileError) -> Text:
    """Return the error's text, after the offending entry if the field is a list."""
    problem = message_of(error)
    if "choices" in error.place and getattr(problem, "code", "") == "list-empty":
        return lazy("Enter at least one, or tick “Members will nominate the candidates”.")
    message = error_text(problem)
    is_in_list = bool(error.place) and isinstance(error.place[-1], int)
    if not is_in_list:
        return message
    entry: object = table
    for step in error.place:
        entry = cast("Mapping[str | int, object]", entry)[step]
    if not isinstance(entry, str):
        return message
    return Text("%(text)s: %(error)s", {"text": entry, "error": message})


def _election_table(form: DeskForm) -> Table:
    """Convert the form to an election file's table."""
    secrecy = form.value("sealed")
    if secrecy not in {OFFICER, "yes", "no"}:
        raise FormError(FieldError("sealed", lazy("Choose how secret the ballots must be.")))
    table: Table = {"name": form.text("name")}
    if form.value("voters"):  # see `voter_choice`
        table["voters"] = [{"login": login} for login in form.lines("listed")]
    else:
        table["groups"] = groups_in(form.fields)
    for name in ("opens", "ends"):
        if text := form.value(name):
            table[name] = read_timestamp(name, text, form.value("zone"))
    if secrecy == "no":
        table["sealed"] = False
        table["title"] = form.text("title")
        table["turnout"] = form.value("turnout") or "everyone"
    else:
        table["name"] = form.text("title") or table["name"]  # a sealed election's name is its title
        table |= _sealed_table(form)

    renamed_fields = TRUSTEES_FIELDS if secrecy == "yes" else {}
    for flag in FLAGS:
        if form.is_set(renamed_fields.get(flag, flag)):
            table[flag] = True
    table |= _optional_settings(form)

    questions = _question_tables(form)
    if form.value("weighted") == "no":  # only questions can state it in a definition
        del table["weighted"]
        questions = [{"weighted": False, **question} for question in questions]
    table["questions"] = questions
    return with_usual_complaints(table)


def _optional_settings(form: DeskForm) -> Table:
    """Convert the settings that a file leaves out unless they are chosen."""
    table = Table()
    if form.text("latecomers"):
        table["latecomers"] = form.number("latecomers")
    if codes := form.value("codes"):
        table["codes"] = codes
    if form.is_set("paper"):
        period = form.text("paper_days")
        if period.isdecimal():
            period += "d"
        table["paper"] = period or True  # True stands for the usual period
    if audience := form.value("audience"):
        table["audience"] = audience
    if description := form.paragraphs("description"):
        table["description"] = description
    first_values = {name: form.value(name) for name in form.fields}
    if quorum := rule_table("quorum", first_values):
        table["quorum"] = quorum
    return table


def _sealed_table(form: DeskForm) -> Table:
    """Convert the settings of a secret ballot."""
    table = Table()
    if form.value("sealed") == OFFICER:
        table["key_holder"] = OFFICER
        if form.text(HELD_MIN_CLASS):
            table["min_class"] = form.number(HELD_MIN_CLASS)
        if text := form.text(HELD_COMPLAINTS):
            table["complaints"] = 0 if text == "0" else text
        return table
    table["trustees"] = form.lines("trustees")
    for name in SEALED_NUMBERS:
        if form.text(name):
            table[name] = form.number(name)
    for name in WAITS:
        if text := form.text(name):
            table[name] = 0 if text == "0" else text
    return table


def _question_tables(form: Form) -> list[Table]:
    """Convert the questions. One keeps the id that it had, and a new one gets a free one."""
    questions = questions_in(form.fields)
    tables = [question_table(f"q{index}.", fields) for index, fields in enumerate(questions)]
    taken_ids = {table.get("id") for table in tables}
    for number, table in enumerate(tables, 1):
        if "id" not in table:
            ids = (f"q{suffix}" for suffix in count(number))
            table["id"] = next(new_id for new_id in ids if new_id not in taken_ids)
            taken_ids.add(table["id"])
    return tables


def _field_at(form: Form, table: Table, place: Sequence[str | int]) -> str:
    """Return the form field for a path in the table."""
    match place:
        case ["questions", int() as index, *rest]:
            question = questions_in(form.fields)[index]
            return f"q{index}.{field_at(question, rest)}"
        case ["name", *_] if "sealed" not in table:  # only a plain election's table has that key
            return "title"
        case ["min_class", *_] if "key_holder" in table:
            return HELD_MIN_CLASS
        case ["complaints", *_] if "key_holder" in table:
            return HELD_COMPLAINTS
        case ["paper", *_]:
            return "paper_days"
        case [str() as key, *_] if key != "questions":
            return key
        case _:
            return "q0.text"
