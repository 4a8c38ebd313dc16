"""Rewords `tomllib`'s syntax errors, with their most likely cause.

The hints look at a "bare" line: one without its comment, and with `~` in place of each quoted text.
So `choices = ["A" "B"]  # two` becomes `choices = [~ ~]`, whatever the texts contain.
"""

import re
from collections.abc import Sequence

from quorate_office.election_toml.errors import meant_flag
from quorate_office.election_toml.keys import (
    DETAILS_HEADING,
    ELECTION_FIELDS,
    HEADING,
    QUESTION_FIELDS,
)

_HINTS = {
    "Cannot declare ('questions',) twice": f"it {HEADING}",
    "Cannot overwrite a value": "a line above has it already",
    "Invalid statement": "a line is a setting (name = ...), a [[heading]] or a # comment",
    "Invalid value": 'texts stand in straight quotation marks: "..."',
}
"""The most likely cause of each `tomllib` error, if `_line_hint` finds no better one."""
_TIME_EXAMPLE = "2030-01-31T20:00:00+01:00"
_PUNCTUATION = {
    r"~\w[^~]*'": 'a text with an apostrophe stands in double quotation marks: "O\'Neil"',
    r"[,\[]\s*,": "remove the extra comma",
    r"//|;\s*\w": "a comment begins with #",
    r"~\s*(?:;\s*)?~": "put a comma between the entries of a list",
}
"""Hints by a pattern that a bare line matches."""
_CURLY_QUOTE = re.compile("[\u201c-\u201e\u2018-\u201a\u00ab\u00bb]")
_KEY_WITH_COLON = re.compile(r"(?:^|\{\s*)([\w-]+)\s*:")
_KEY_WITHOUT_EQUALS = re.compile(rf"({'|'.join((*ELECTION_FIELDS, *QUESTION_FIELDS))}) [^=]+")
_KEY_WITH_SPACES = re.compile(r"(?:^|\{\s*)(\w+(?: \w+)+)\s*=")
_SETTING = re.compile(r"\s*([\w-]+)\s*=\s*(.*)")
_TEXT_OR_COMMENT = re.compile(r"""(?<!\\)"(?:[^"\\]|\\.)*"|'[^']*'|#.*""")
_TIME_WITHOUT_SECONDS = re.compile(r"([0-9-]{10}[T ][0-9]{2}:[0-9]{2})(Z|[+-][0-9]{2}:[0-9]{2})?")
_FLAGS = (
    "close_by_hand",
    "publish_by_hand",
    "revote",
    "weighted",
    "export",
    "sealed",
    "blank",
    "casting_vote",
    "no_opinion",
    "shuffle",
    "write_ins",
    "elects_people",
)
_NUMBERS = (
    "seats",
    "min",
    "max",
    "top",
    "min_class",
    "runoff",
    "option_quorum",
    "votes",
    "max_per_candidate",
    "max_yes",
)
_LISTS = ("groups", "voters", "choices", "grades", "trustees")


def describe_syntax_error(message: str, text: str) -> str:
    """Reword a `tomllib` error, with the line first and the most likely cause."""
    lines = text.rstrip("\n").split("\n")
    at_end = f"(at line {len(lines)}, column {len(lines[-1]) + 1})"
    message = message.replace("(at end of document)", at_end)
    match = re.fullmatch(r"(.*) \(at line ([0-9]+), column ([0-9]+)\)", message)
    if match is None:
        return f"not valid TOML: {message}"
    error = match[1]
    number = int(match[2])
    column = int(match[3])
    line = lines[min(number, len(lines)) - 1]
    if line[column - 1 :].startswith("\N{NO-BREAK SPACE}"):
        hint = "there is a no-break space here: replace it with an ordinary space"
    elif error.startswith("Cannot"):  # the line is well formed
        hint = _repetition_hint(lines[:number]) or _HINTS.get(error, "")
    else:
        hint = _open_list_hint(lines, number) or _line_hint(line, error) or _HINTS.get(error, "")
    description = f"line {number}, column {column}: {error[0].lower()}{error[1:]}"
    return f"{description}; {hint}" if hint else description


def _repetition_hint(lines: Sequence[str]) -> str:
    """Return a hint if the last of these lines repeats a key because a heading is wrong."""
    if "[questions]" in map(_bare, lines):
        return f"the heading {HEADING}"
    if re.match(r"\s*text\s*=", lines[-1]):
        return "a line above has it already; begin each question with [[questions]]"
    return ""


def _line_hint(line: str, error: str) -> str:
    """Return how to correct a line that is not TOML, or "" if it has no common mistake."""
    bare = _bare(line)
    if _CURLY_QUOTE.search(bare):
        return 'these quotation marks are curly; use straight ones: "..."'
    if "'\\'" in error or "hex value" in error:
        return "write a backslash twice: \\\\"
    if '"' in bare:
        return (
            'a quotation mark is not closed; inside a text, write it as \\", and put a text of '
            'several lines between """ and """'
        )
    for pattern, hint in _PUNCTUATION.items():
        if re.search(pattern, bare):
            return hint
    return _key_hint(bare) or _table_hint(bare) or _setting_hint(bare)


def _key_hint(bare: str) -> str:
    """Return how to correct a heading or the name of a setting, or ""."""
    if re.fullmatch(r"\[+\s*questions?\s*\]*", bare):
        return f"the heading {HEADING}"
    if match := _KEY_WITH_COLON.search(bare) or _KEY_WITHOUT_EQUALS.fullmatch(bare):
        return f"write {match[1]} = ..., with an equals sign"
    if match := _KEY_WITH_SPACES.search(bare):
        return f"the name of a setting has no spaces: {match[1].replace(' ', '_')}"
    return ""


def _setting_hint(bare: str) -> str:
    setting = _SETTING.fullmatch(bare)
    if setting is None:
        return ""
    key, value = setting.groups()
    return _value_hint(key, value)


def _table_hint(bare: str) -> str:
    """Return how to correct a rule or a nested heading, or ""."""
    if match := re.search(r"=\s*([0-9]+ ?/ ?[0-9]+)", bare):
        example = f'"{match[1]}"' if "{" in bare else f'{{ at_least = "{match[1]}" }}'
        return f"a fraction stands in quotation marks: {example}"
    if match := re.search(r"=\s*([0-9]{1,3}) ?%", bare):
        return f'write a percentage as an exact fraction: {{ at_least = "{match[1]}/100" }}'
    if bare.count("{") > bare.count("}"):
        return "a table in braces ends with } on the same line"
    if re.match(r"\[questions\.details\.[^~]", bare):
        return f"the name stands in quotation marks: {DETAILS_HEADING}"
    if re.search(r"[~0-9]\s+\w+\s*=", bare.partition("{")[2]):
        return "put a comma between the settings in braces"
    return ""


def _value_hint(key: str, value: str) -> str:
    """Return how to correct a setting's bare value, or ""."""
    if not value:
        return f"{key} needs a value after the equals sign, on the same line"
    if value.endswith((",", ";")) and not value.startswith("["):
        return f"remove the {value[-1]!r} at the end of the line"
    if key in _FLAGS or (key in ("none_of_the_above", "runoff") and meant_flag(value)):
        word = meant_flag(value) or "true or false"
        return f"write {word} in small letters, without quotation marks"
    if key in ("opens", "ends"):
        return _time_hint(value)
    if key in _LISTS and not value.startswith("["):
        return 'a list stands in square brackets: ["one", "another"]'
    if key in _NUMBERS:
        return "write a whole number in digits, such as 2"
    if re.search(r"~[^\s,\]~][^~,]*~", value):
        return 'inside a text, write a quotation mark as \\"'
    return ""


def _time_hint(value: str) -> str:
    if short := _TIME_WITHOUT_SECONDS.fullmatch(value):
        zone = short[2] or ", and after them the time zone, such as +01:00"
        return f"the time needs seconds: {short[1]}:00{zone}"
    if re.fullmatch(r"[0-9-]{10}[T ][0-9:]{8} ?(?:[+-][0-9]{1,4}|[A-Z]{3,4})", value):
        return "write the time zone as Z for UTC, or as an offset such as +01:00"
    return f"write a date that exists and a time, as in {_TIME_EXAMPLE}"


def _open_list_hint(lines: Sequence[str], number: int) -> str:
    """Return a hint if the error on line `number` comes from a list above it, or ""."""
    opened_on = 0  # the line of a list that is still open
    previous = ""
    for line_number, line in enumerate(map(_bare, lines[:number]), 1):
        follows_entry = line.startswith("~") and previous.endswith("~")
        if opened_on and line_number == number and follows_entry:
            return "put a comma between the entries of a list"
        if opened_on and (_SETTING.fullmatch(line) or line.startswith("[[")):
            return f"the list on line {opened_on} needs its closing ]"
        if depth := line.count("[") - line.count("]"):
            opened_on = line_number if depth > 0 else 0
        previous = line or previous
    if opened_on and number >= len(lines):  # the file ends inside the list
        return f"the list on line {opened_on} needs its closing ]"
    return ""


def _bare(line: str) -> str:
    """Return a line without its comment, and with `~` for each text in quotation marks."""

    def placeholder(match: re.Match[str]) -> str:
        return "" if match[0].startswith("#") else "~"

    return _TEXT_OR_COMMENT.sub(placeholder, line).strip()
