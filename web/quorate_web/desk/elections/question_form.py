"""One question of the election form, converted to and from its table in an election file.

A field has the name of its key in the file. A rule has three: `majority` for the amount,
`majority_is` for the comparison and `majority_of` for the base. The comparison is empty until the
officer has chosen one. The fields of a choice's details begin with `cM_`. They name their choice,
so they follow it when the choices are reordered, and leave with it when it is removed.
"""

import re
from collections.abc import Mapping, Sequence
from typing import cast

from quorate_counting.answer_words import answers_field, named_answers, sure_meaning
from quorate_counting.fields import QuestionError
from quorate_counting.people import suggests_people
from quorate_counting.questions import (
    AWAITED_CANDIDATES,
    MAX_CHOICES,
    MOTION_CHOICES,
    NONE_OF_THE_ABOVE,
    YES_NO_GRADES,
    Question,
)
from quorate_counting.registry import PLURALITY, CountingMethod, find_method
from quorate_counting.rules import Threshold
from quorate_office.election_toml import ANSWER_FIELDS, Table, question_settings
from quorate_office.roll.similarity import is_variant
from quorate_web.desk.fields import FieldError, FormError, read_lines, read_number, read_paragraphs
from quorate_web.server.i18n import lazy

Fields = Mapping[str, str]
"""The fields of a question, or of a choice's details, without their prefix."""

NUMBERS = ("seats", "min", "max", "top", "runoff", "option_quorum")
FLAGS = ("casting_vote", "no_opinion", "shuffle", "write_ins")
CUMULATIVE_NUMBERS = ("votes", "max_per_candidate")
NO_QUORUM = "0"
SEATS_MEANT = "seats_meant"
"""The box by which an officer keeps a number of seats that differs from the wording."""
_BASE_KEYS = {"quorum": "by", "majority": "of", "heads_majority": "of", "threshold": ""}
"""For each rule, the key of its table that says what the amount is a share of."""
_HALF_OR_MORE = lazy(
    "Is exactly half enough? Choose “more than” if it is not, or “at least” if it is."
)
_TIE_OR_MORE = lazy(
    "Is exactly half enough? Choose “more than” for the usual majority. With “at least”, a tie is "
    "enough."
)
_OPTIONAL_FLAG = {None: "", True: "yes", False: "no"}
_DETAILS = ("statement", "link", "photo")
_DETAILS_FIELD = re.compile(r"c([0-9]{1,3})_([a-z]+)")


def method_of(fields: Fields) -> CountingMethod:
    """Return the chosen method. An unknown one is refused later, with the whole table."""
    return find_method(fields.get("method", "")) or PLURALITY


def groups_of(fields: Fields) -> list[str]:
    """Return the groups that a question is only for. None are chosen if it is for all."""
    return read_lines(fields.get("groups", ""))


def question_table(prefix: str, fields: Fields) -> Table:
    """Convert a question to its table. `prefix` begins its fields' names. Raises FormError."""
    method = method_of(fields)
    table: Table = {
        "text": read_paragraphs(fields.get("text", "")),
        "method": fields.get("method") or PLURALITY.name,
        "blank": bool(fields.get("blank")),
        "seats": 1,  # always stated, since the form has its own way to ask about them
    }
    choices = _listed_choices(fields)
    if choices or not method.is_motion:
        table["choices"] = choices
    for name in NUMBERS:
        text = fields.get(name, "").strip()
        is_unused = name == "top" and method.scale != "top"
        if text and not is_unused:
            table[name] = read_number(prefix + name, text)
    grades = read_lines(fields.get("grades", ""))
    if method.scale == "grades" and (grades or not method.yes_or_no):
        table["grades"] = grades
    if method.yes_or_no:
        table = _with_named_answers(prefix, fields, table)
    table |= _vote_limits(prefix, fields, seats=table.get("seats", 1))
    table |= _optional_settings(prefix, fields, choices)

    if fields.get("heads"):
        table["heads_majority"] = table.get("heads_majority") or table.get("majority", {})
    elif "heads_majority" in table:
        error = lazy("Tick “It needs a majority of both heads and shares”, or clear this.")
        raise FormError(FieldError(f"{prefix}heads_majority", error))
    if fields.get("quorum", "").strip() == NO_QUORUM:
        table["quorum"] = False
    if weighted := fields.get("weighted"):
        table["weighted"] = weighted == "yes"
    return table | _winners_word(fields)


def _listed_choices(fields: Fields) -> list[str]:
    """Return the typed choices, or the placeholder if members are yet to nominate them."""
    choices = read_lines(fields.get("choices", ""))
    if not choices and fields.get("nominated") and not method_of(fields).is_motion:
        return [AWAITED_CANDIDATES]
    return choices


def _choice_fields(choices: Sequence[str]) -> dict[str, str]:
    """Return the fields that `_listed_choices` reads."""
    if list(choices) == [AWAITED_CANDIDATES]:
        return {"choices": "", "nominated": "yes"}
    return {"choices": "\n".join(choices)}


def _winners_word(fields: Fields) -> Table:
    """Convert "Elected" or "Chosen". The form hides that field if the method has no such word."""
    stated = fields.get("elects_people")
    if not stated or "elects_people" not in method_of(fields).options:
        return {}
    return {"elects_people": stated == "yes"}


def _named_answers(fields: Fields) -> dict[str, str]:
    """Return the officer's own words for yes, no and abstain, as far as they are filled in."""
    words = {key: fields.get(key, "").strip() for key in ANSWER_FIELDS}
    return {key: word for key, word in words.items() if word}


def _with_named_answers(prefix: str, fields: Fields, table: Table) -> Table:
    """Return a table with the named answers in place of any listed ones. Raises FormError.

    A list remains from another method, or comes from a file. Its order counts only for sure words.
    """
    is_motion = method_of(fields).is_motion
    list_key = "choices" if is_motion else "grades"
    listed = read_lines(fields.get(list_key, ""))
    named = _named_answers(fields)
    if not named:
        order = MOTION_CHOICES if is_motion else YES_NO_GRADES
        if tuple(map(sure_meaning, listed)) != order[: len(listed)]:
            error = lazy(
                "Which of the listed answers is yes, and which is no? Enter each in its field."
            )
            raise FormError(FieldError(f"{prefix}yes", error))
        return table
    if not set(listed) <= set(named.values()):
        error = lazy("Enter each of these in the field for its meaning, or clear this list.")
        raise FormError(FieldError(prefix + list_key, error))
    return {key: value for key, value in table.items() if key != list_key} | named


def _vote_limits(prefix: str, fields: Fields, seats: object) -> Table:
    """Convert the cumulative votes, or the limit on yes votes. Raises FormError.

    The form hides the fields of other methods, so their values do not count.
    """
    method = method_of(fields)
    limits = Table()
    if method.cumulative:
        for name in CUMULATIVE_NUMBERS:
            if text := fields.get(name, "").strip():
                limits[name] = read_number(prefix + name, text)
    if "max_yes" in method.options and fields.get("limits_yes"):
        text = fields.get("max_yes", "").strip()
        limits["max_yes"] = read_number(f"{prefix}max_yes", text) if text else seats
    return limits


def _optional_settings(prefix: str, fields: Fields, choices: Sequence[str]) -> Table:
    """Convert the settings that a file leaves out unless they are chosen."""
    settings = Table()
    for name in FLAGS:
        settings[name] = bool(fields.get(name))
    for name in _BASE_KEYS:
        settings[name] = rule_table(name, fields, prefix)
    for name in ("id", "ties", "default_option"):
        settings[name] = fields.get(name, "").strip()
    settings["groups"] = groups_of(fields)
    settings["description"] = read_paragraphs(fields.get("description", ""))
    if fields.get("none_of_the_above"):
        # True stands for the usual name of that choice.
        settings["none_of_the_above"] = fields.get("none_name", "").strip() or True
    sizes = fields.get("list_sizes", "").replace(",", " ").split()
    settings["list_sizes"] = [read_number(f"{prefix}list_sizes", size) for size in sizes]
    settings["ratios"] = _ratios(f"{prefix}ratios", fields.get("ratios", ""), choices)
    settings["details"] = _details(prefix, fields)
    return {name: value for name, value in settings.items() if value}


def rule_table(name: str, fields: Fields, prefix: str = "") -> Table:
    """Convert the fields of a quorum, a majority or a threshold. Empty if there is no rule.

    Raises FormError for exactly half without a comparison, since statutes mean either by it.
    """
    amount = fields.get(name, "").strip()
    rule = Table()
    if percent := re.fullmatch(r"([0-9]+) ?%", amount):
        amount = f"{percent[1]}/100"
    chosen_comparison = fields.get(f"{name}_is")
    if _is_half(amount) and not chosen_comparison:
        question = _TIE_OR_MORE if name.endswith("majority") else _HALF_OR_MORE
        raise FormError(FieldError(f"{prefix}{name}_is", question))
    if amount:
        comparison = "more_than" if chosen_comparison == "more_than" else "at_least"
        rule[comparison] = int(amount) if re.fullmatch("[0-9]{1,16}", amount) else amount
    if base := fields.get(f"{name}_of"):
        rule[_BASE_KEYS[name]] = base
    return rule


def _is_half(amount: str) -> bool:
    try:
        threshold = Threshold.from_json({"at_least": amount})
    except QuestionError:
        return False  # it is refused later, with the whole table
    return threshold.numerator * 2 == threshold.denominator


def without_asking(fields: Fields) -> Fields:
    """Return the question with an answer to all that saving would ask, for its preview."""
    unchosen = [f"{name}_is" for name in _BASE_KEYS if not fields.get(f"{name}_is")]
    return {**fields, **dict.fromkeys(unchosen, "at_least"), SEATS_MEANT: "yes"}


def rule_fields(name: str, rule: Mapping[str, object]) -> dict[str, str]:
    """Return the fields of a rule, from its canonical form."""
    amount = str(rule.get("at_least") or rule.get("more_than", ""))
    comparison = ""
    if "more_than" in rule:
        comparison = "more_than"
    elif _is_half(amount):  # any other stays unchosen, so the form asks if it is changed to half
        comparison = "at_least"
    if amount.endswith("/100"):
        amount = amount.replace("/100", "%")
    return {
        name: amount,
        f"{name}_is": comparison,
        f"{name}_of": str(rule.get(_BASE_KEYS[name], "")),
    }


def _ratios(field: str, text: str, choices: Sequence[str]) -> Table:
    """Convert lines such as `Option A = 3:1`. Raises FormError."""
    ratios = Table()
    for line in read_lines(text):
        name, _, ratio = (part.strip() for part in line.rpartition("="))
        if name not in choices:
            error = lazy("Write a choice, an equals sign and a ratio, such as: Option A = 3:1")
            raise FormError(FieldError(field, error))
        ratios[name] = ratio
    return ratios


def details_in(fields: Fields) -> dict[int, Fields]:
    """Return the fields of each choice's details, by their number in the form."""
    rows: dict[int, dict[str, str]] = {}
    for name, value in fields.items():
        if match := _DETAILS_FIELD.fullmatch(name):
            number, detail = match.groups()
            rows.setdefault(int(number), {})[detail] = value
    return dict(sorted(rows.items()))


def _choice_of(row: Fields) -> str:
    """Return the choice that a row of details belongs to."""
    return row.get("choice", "").strip()


def _choices(fields: Fields) -> Sequence[str]:
    """Return the choices as the ballot will have them, with those that options add."""
    listed = read_lines(fields.get("choices", ""))
    if method_of(fields).is_motion:
        return list(_named_answers(fields).values()) or listed or MOTION_CHOICES
    added = list[str]()
    if fields.get("none_of_the_above"):
        added.append(fields.get("none_name", "").strip() or NONE_OF_THE_ABOVE)
    if default_option := fields.get("default_option", "").strip():
        added.append(default_option)
    return listed + [name for name in added if name not in listed]


def _details_table(row: Fields) -> Table:
    given = {name: read_paragraphs(row.get(name, "")) for name in _DETAILS}
    return {name: value for name, value in given.items() if value}


def _new_choices(fields: Fields) -> list[str]:
    """Return the choices that were typed since the rows of details were made."""
    known = {_choice_of(row) for row in details_in(fields).values()}
    return [choice for choice in _choices(fields) if choice not in known]


def current_details(fields: Fields) -> dict[int, Fields]:
    """Return the rows that are filled in. One whose name was respelt gets the new spelling."""
    rows = details_in(fields)
    choices = _choices(fields)
    former_names = [_choice_of(row) for row in rows.values() if _choice_of(row) not in choices]
    new_choices = _new_choices(fields)
    current = dict[int, Fields]()
    for number, row in rows.items():
        if not _details_table(row):
            continue
        name = _choice_of(row)
        if name in former_names:
            variants = [choice for choice in new_choices if is_variant(name, choice)]
            is_clear = len(variants) == 1 and _count_variants(variants[0], former_names) == 1
            name = variants[0] if is_clear else name
        current[number] = {**row, "choice": name}
    return current


def _count_variants(name: str, others: Sequence[str]) -> int:
    return sum(is_variant(name, other) for other in others)


def doubtful_details(fields: Fields) -> list[int]:
    """Return the rows whose choice may have a new name, unless the officer has been asked.

    A choice was plainly removed if none was added. If none has stayed, it is another list.
    """
    choices = _choices(fields)
    rows = current_details(fields)
    taken = {_choice_of(row) for row in rows.values()}
    added = [choice for choice in _new_choices(fields) if choice not in taken]
    if not added or set(read_lines(fields.get("choices", ""))) <= set(added):
        return []
    return [
        number
        for number, row in rows.items()
        if _choice_of(row) not in choices and not row.get("asked")
    ]


def _details(prefix: str, fields: Fields) -> Table:
    """Convert the details of the present choices, by the choice's name. Raises FormError."""
    details = Table()
    choices = _choices(fields)
    for number, row in current_details(fields).items():
        name = _choice_of(row)
        if name in details:
            raise FormError(FieldError(f"{prefix}c{number}_choice", lazy("This appears twice.")))
        if name in choices:
            details[name] = _details_table(row)
    return details


def with_all_details(fields: Fields) -> Fields:
    """Return the question with details for every choice, after those that the form asks about."""
    current = current_details(fields)
    by_choice = {_choice_of(row): row for row in current.values()}
    choices = dict.fromkeys(_choices(fields)[: MAX_CHOICES["choosing"]])
    rows = [{**current[number], "asked": "yes"} for number in doubtful_details(fields)]
    rows += [{**by_choice.get(choice, {}), "choice": choice, "asked": ""} for choice in choices]
    return {**without_details(fields), **_numbered(rows)}


def without_details(fields: Fields) -> Fields:
    """Return the question without its choices' details."""
    return {name: value for name, value in fields.items() if not _DETAILS_FIELD.fullmatch(name)}


def _numbered(rows: Sequence[Fields]) -> dict[str, str]:
    """Return rows of details as fields with the prefixes `c0_`, `c1_`, and so on."""
    fields = dict[str, str]()
    for number, row in enumerate(rows):
        for name, value in row.items():
            fields[f"c{number}_{name}"] = value
    return fields


def field_at(fields: Fields, place: Sequence[str | int]) -> str:
    """Return the field for a path in a question's table."""
    match place:
        case ["details", choice, key]:
            rows = current_details(fields).items()
            number = next(number for number, row in rows if _choice_of(row) == choice)
            detail = "upload" if key == "photo" else key
            return f"c{number}_{detail}"
        case [str() as key, *_]:
            return key
        case _:
            return "text"


def without_meanings(fields: Fields, question: Question) -> Fields:
    """Return a question's fields with its answers as a list, so that the form asks for them."""
    others = {name: value for name, value in fields.items() if name not in ANSWER_FIELDS}
    return others | {answers_field(question): "\n".join(question.grades or question.choices)}


def question_fields(question: Question, statements: Mapping[str, str]) -> dict[str, str]:
    """Return a question's fields. `statements` has the text of each long statement, by hash."""
    settings = question_settings(question)
    numbers = (*NUMBERS, *CUMULATIVE_NUMBERS)
    fields = {name: str(settings[name]) for name in numbers if name in settings}
    if question.counting_method.yes_or_no and answers_field(question) in settings:
        del settings[answers_field(question)]
        fields |= named_answers(question)
    if question.max_yes:
        fields["limits_yes"] = "yes"
        if question.max_yes != question.seats:  # an empty field follows when the seats are edited
            fields["max_yes"] = str(question.max_yes)
    if question.heads_majority == question.required_majority:
        settings.pop("heads_majority", None)  # so it follows when the other one is edited
    for name in _BASE_KEYS:
        fields |= rule_fields(name, cast("Table", settings.get(name, {})))
    if question.details:
        rows = [
            {
                "choice": choice,
                "statement": details.statement or statements.get(details.statement_file, ""),
                "link": details.link,
                "photo": details.photo,
            }
            for choice, details in zip(question.choices, question.details, strict=True)
        ]
        fields |= _numbered(rows)
    choices = question.choices
    none_name = question.none_of_the_above
    added_by_options = (none_name, question.default_option)
    if "choices" not in settings:
        choices = ()
    elif choices and choices[-1] in added_by_options:
        choices = choices[:-1]
    for name in ("blank", *FLAGS):
        fields[name] = "yes" if getattr(question, name) else ""
    return fields | {
        "heads": "yes" if question.heads_majority else "",
        "id": question.id,
        "text": question.text,
        "description": question.description,
        **_choice_fields(choices),
        "method": question.counting_method.short_name,
        "grades": "\n".join(question.grades) if "grades" in settings else "",
        "ties": question.ties,
        "weighted": _OPTIONAL_FLAG[question.weighted],
        "elects_people": _OPTIONAL_FLAG[question.elects_people],
        "suggests_people": _OPTIONAL_FLAG[suggests_people(question)],
        "none_of_the_above": "yes" if none_name else "",
        "none_name": "" if none_name == NONE_OF_THE_ABOVE else none_name,
        "default_option": question.default_option,
        "ratios": "\n".join(f"{name} = {pro}:{con}" for name, (pro, con) in question.ratios),
        "list_sizes": ", ".join(map(str, question.list_sizes)),
    }


def shown_fields(method: CountingMethod) -> list[str]:
    """Return the optional parts of the form that a method has. The style hides the others."""
    parts = {
        "choices": not method.is_motion,
        "top": method.scale == "top",
        "grades": method.scale == "grades" and not method.yes_or_no,
        "answers": method.yes_or_no,
    }
    return sorted(method.options | {name for name, is_used in parts.items() if is_used})
