"""An election's TOML file: parsing, formatting and an example.

Its keys are those of `quorate_counting.definition`, with readable times and defaults, plus the
election's name and the settings of a sealed election. Errors give the line, the value and the
limit, before anything is sent.

Every file must say whether ballots are sealed. There is no default, because it decides who can find
out how people voted.

`tomllib` reports a line only for syntax errors. But a prefix of a TOML file is valid TOML unless it
ends inside a list or a string, and those can be closed. So `line_of` finds a value's line by a
binary search for the shortest prefix that contains it.
"""

import json
import re
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import fields, replace
from datetime import UTC, date, datetime, timedelta
from difflib import get_close_matches
from hashlib import sha256
from pathlib import Path
from typing import TypeVar, cast
from unicodedata import normalize

from quorate_client import LocalError, SealedTerms, WrittenElection
from quorate_client.files.io import read_file, write_file
from quorate_client.models import DAY_S
from quorate_client.validation import format_duration, parse_duration, parse_time
from quorate_common.attachments import MAX_ATTACHMENT_BYTES
from quorate_common.files.parsing import ParseError, decode_text, parse_toml
from quorate_common.messages import Message, message_of
from quorate_counting.definition import Definition, DefinitionError
from quorate_counting.details import ChoiceDetails
from quorate_counting.questions import MOTION_CHOICES, YES_NO_GRADES, Question
from quorate_counting.rules import Quorum
from quorate_office.attachments import (
    MAX_SOURCE_BYTES,
    Attachment,
    prepare_photo,
    prepare_statement,
)
from quorate_proto.signing.confusables import MAX_NAME_BYTES, find_confusable_pair, legibility_error
from quorate_record.formats.definition import (
    HASH_BYTES,
    MAX_AUDITORS,
    MAX_TRUSTEES,
    OFFICER,
    PUBLIC_KEY_BYTES,
    SMALL_CLASS_POLICIES,
)
from quorate_record.formats.signed_messages import Signer

_MAX_UNFINISHED_LINES = 100
"""How far back a prefix is cut if it cannot be closed."""
_MAX_SEARCH_CHARS = 1 << 20
"""Characters that one search may parse, so that no file makes it slow."""


def line_of(text: str, place: Sequence[str | int]) -> int:
    """Return the line (from 1) of the value at `place`, such as ("questions", 1, "choices", 0).

    For a missing value, return the line of its parent. Return 0 if that is the whole file, or if
    the search would take too long.
    """
    whole, lines = parse_toml(text), text.split("\n")
    while place and not _has(whole, place):
        place = place[:-1]
    if not place:
        return 0
    without, with_it = 0, len(lines)
    budget = _MAX_SEARCH_CHARS
    while with_it - without > 1:
        middle = (without + with_it) // 2
        parsed = {}
        for prefix in _prefixes(lines, middle):
            budget -= len(prefix)
            if budget < 0:
                return 0
            with suppress(ParseError):
                parsed = parse_toml(prefix)
                break
        if _has(parsed, place):
            with_it = middle
        else:
            without = middle
    return with_it


def _prefixes(lines: Sequence[str], count: int) -> Iterator[str]:
    """Yield prefixes of at most `count` lines that may be valid TOML, the longest first."""
    for end in range(count, max(0, count - _MAX_UNFINISHED_LINES), -1):
        start = "\n".join(lines[:end])
        yield start
        yield from (f"{start}\n{closing}" for closing in ("]", '"""', "'''"))


def _has(value: object, place: Sequence[str | int]) -> bool:
    for step in place:
        if isinstance(value, list):
            value = dict(enumerate(cast("list[object]", value)))
        if not isinstance(value, dict) or step not in value:
            return False
        value = cast("dict[object, object]", value)[step]
    return True


FieldPath = tuple[str | int, ...]
"""The path to a value, such as ("questions", 1, "choices", 0)."""


class ElectionFileError(ValueError):
    """An invalid value, with its path in `place`."""

    def __init__(self, place: FieldPath, reason: str) -> None:
        super().__init__(reason)
        self.place = place


ED25519 = bytes.fromhex("302a300506032b6570032100")
"""The DER prefix of an Ed25519 public key (RFC 8410)."""
MAX_DAYS, MAX_VOTERS = 1000, 1_000_000
SEALING_MISSING = (
    'is missing. Write key_holder = "officer" for a secret ballot that only your key opens, '
    'trustees = ["Ann", "Ben", "Cyn"] to keep ballots secret unless most of '
    "these people conspire, or sealed = false to accept that a node's operator can read them"
)
_PLAIN_ONLY = ("export", "publish_by_hand", "revote", "turnout")


SEALED_FIELDS = ("sealed", *(field.name for field in fields(SealedTerms)))


def read_sealed_terms(table: Mapping[str, object]) -> SealedTerms | None:
    """Return the sealed settings, or None for a plain election. Raises ElectionFileError."""
    sealed = table.get("sealed", "trustees" in table or "key_holder" in table or None)
    if sealed is None:
        raise ElectionFileError(("sealed",), SEALING_MISSING)
    if not isinstance(sealed, bool):
        raise ElectionFileError(("sealed",), "must be true or false")
    if not sealed:
        for key in SEALED_FIELDS[1:]:
            if key in table:
                raise ElectionFileError(
                    (key,), "cannot be used with sealed = false; remove one of them"
                )
        return None
    _check_who_opens(table)
    for key in _PLAIN_ONLY:
        if key in table:
            raise ElectionFileError((key,), "is not for sealed elections: leave it out")
    if table.get("title", table.get("name")) != table.get("name"):
        reason = "a sealed election has one name, which voters read and type: leave the title out"
        raise ElectionFileError(("title",), reason)
    return _parse_sealed_terms(table)


def _check_who_opens(table: Mapping[str, object]) -> None:
    """Require either trustees or a key holder."""
    if "key_holder" in table:
        if table["key_holder"] != OFFICER:
            raise ElectionFileError(("key_holder",), f'must be "{OFFICER}"; or name trustees')
        if "trustees" in table:
            reason = "cannot be used with key_holder, who is the only trustee; remove one of them"
            raise ElectionFileError(("trustees",), reason)
    elif "trustees" not in table:
        reason = f'are missing: who opens the ballots? Name them, or write key_holder = "{OFFICER}"'
        raise ElectionFileError(("trustees",), reason)


def _parse_sealed_terms(table: Mapping[str, object]) -> SealedTerms:
    is_held = "key_holder" in table
    default = SealedTerms.held_by_officer() if is_held else SealedTerms(_trustee_names(table))
    small = table.get("small", default.small)
    if small not in SMALL_CLASS_POLICIES:
        raise ElectionFileError(
            ("small",), f'must be "{SMALL_CLASS_POLICIES[0]}" or "{SMALL_CLASS_POLICIES[1]}"'
        )
    late = table.get("late_roll", default.late_roll)
    if not isinstance(late, bool):
        raise ElectionFileError(("late_roll",), "must be true or false")
    return SealedTerms(
        trustees=default.trustees,
        key_holder=default.key_holder,
        auditors=_auditors(table),
        complaints=_seconds(table, "complaints", default.complaints),
        late_roll=late,
        min_cast=_integer(table, "min_cast", default.min_cast, 1, MAX_VOTERS),
        min_class=_integer(table, "min_class", default.min_class, 1, MAX_VOTERS),
        opening_days=_integer(table, "opening_days", default.opening_days, 1, MAX_DAYS),
        page=_page(table),
        reissues=_integer(table, "reissues", 0, 0, MAX_VOTERS) if "reissues" in table else None,
        small=str(small),
        wait_board=_seconds(table, "wait_board", default.wait_board),
        wait_last=_seconds(table, "wait_last", default.wait_last),
    )


def sealed_table(terms: SealedTerms | None) -> dict[str, object]:
    """Return the settings from which `read_sealed_terms` reads these terms, without defaults."""
    if terms is None:
        return {"sealed": False}
    usual = SealedTerms.held_by_officer() if terms.key_holder else SealedTerms(trustees=())
    default = replace(usual, key_holder="")
    encoded: dict[str, object] = {
        "trustees": list(terms.trustees),
        "auditors": [
            {"name": each.name, "key": b64encode(ED25519 + each.key).decode()}
            for each in terms.auditors
        ],
        "page": terms.page.hex(),
    }
    for key in ("complaints", "wait_board", "wait_last"):
        seconds = getattr(terms, key)
        encoded[key] = format_duration(timedelta(seconds=seconds)) if seconds else 0
    return {
        key: encoded.get(key, getattr(terms, key))
        for key in SEALED_FIELDS[1:]
        if getattr(terms, key) != getattr(default, key)
    }


def _page(table: Mapping[str, object]) -> bytes:
    """Return the hash of the voting page, if there is one."""
    if "page" not in table:
        return b""
    try:
        page = bytes.fromhex(str(table["page"]))
    except ValueError:
        page = b""
    if len(page) != HASH_BYTES:
        raise ElectionFileError(
            ("page",), "must be 64 hexadecimal digits, as `quorate page hash` prints"
        )
    return page


def _trustee_names(table: Mapping[str, object]) -> tuple[str, ...]:
    """Return the trustees' names, which must differ and not look alike."""
    given = table["trustees"]
    if not isinstance(given, list) or not 0 < len(cast("list[object]", given)) <= MAX_TRUSTEES:
        raise ElectionFileError(
            ("trustees",),
            Message(
                f'must be a list of 1 to {MAX_TRUSTEES}: ["Ann", "Ben", "Cyn"]',
                code="trustee-count",
                most=MAX_TRUSTEES,
            ),
        )
    names: list[str] = []
    for number, name in enumerate(cast("list[object]", given)):
        names.append(normalize("NFC", _name(name, ("trustees", number))))
        if names[-1] in names[:-1]:
            raise ElectionFileError(
                ("trustees", number), Message("appears twice", code="duplicate")
            )
    if confusables := find_confusable_pair(names):
        raise ElectionFileError(
            ("trustees", names.index(confusables[1])),
            Message(
                f"looks the same as {confusables[0]!a}",
                code="confusable",
                other=ascii(confusables[0]),
            ),
        )
    return tuple(names)


def _auditors(table: Mapping[str, object]) -> tuple[Signer, ...]:
    given = table.get("auditors", [])
    if not isinstance(given, list) or len(cast("list[object]", given)) > MAX_AUDITORS:
        raise ElectionFileError(("auditors",), f"must be a list of at most {MAX_AUDITORS}")
    auditors: list[Signer] = []
    for number, each in enumerate(cast("list[object]", given)):
        place = ("auditors", number)
        entry = cast("dict[str, object]", each) if isinstance(each, dict) else {}
        if entry.keys() != {"key", "name"}:
            raise ElectionFileError(place, 'must be {name = "...", key = "..."}')
        try:
            key = b64decode(str(entry["key"]), validate=True)
        except ValueError:
            key = b""
        if len(key) != len(ED25519) + PUBLIC_KEY_BYTES or not key.startswith(ED25519):
            raise ElectionFileError(
                (*place, "key"), "must be the second line of the auditor's file NAME.pem.pub"
            )
        name = _name(entry["name"], (*place, "name"))
        auditors.append(Signer(name, key.removeprefix(ED25519)))
    return tuple(auditors)


def _name(value: object, place: FieldPath) -> str:
    if not isinstance(value, str) or not 0 < len(value.encode()) <= MAX_NAME_BYTES:
        raise ElectionFileError(
            place,
            Message(
                f"must be a name of 1 to {MAX_NAME_BYTES} bytes",
                code="name-length",
                most=MAX_NAME_BYTES,
            ),
        )
    if problem := legibility_error(value):
        raise ElectionFileError(place, problem)
    return value


def _integer(table: Mapping[str, object], key: str, default: int, least: int, most: int) -> int:
    value = table.get(key, default)
    if type(value) is not int or not least <= value <= most:
        raise ElectionFileError(
            (key,),
            Message(
                f"must be a whole number from {least} to {most:,}",
                code="number-range",
                least=least,
                most=most,
            ),
        )
    return value


def _seconds(table: Mapping[str, object], key: str, default: int) -> int:
    """Return a duration in seconds, which may be 0."""
    if key not in table:
        return default
    value = table[key]
    if value == 0 and type(value) is int:
        return 0
    try:
        seconds = int(parse_duration(value if isinstance(value, str) else "").total_seconds())
    except (ValueError, OverflowError):
        raise ElectionFileError(
            (key,),
            Message('must be a duration such as "1d" or "12h", or 0', code="duration-invalid"),
        ) from None
    if seconds > MAX_DAYS * DAY_S:
        raise ElectionFileError(
            (key,),
            Message(f"must be at most {MAX_DAYS} days", code="duration-too-long", most=MAX_DAYS),
        )
    return seconds


TERMS = ("close_by_hand", "publish_by_hand", "revote", "weighted", "turnout", "export")
_ELECTION_FIELDS = (
    *("name", "title", "description", "groups", "opens", "ends", "quorum"),
    *(*TERMS, *SEALED_FIELDS, "questions"),
)
_QUESTION_FIELDS = tuple(field.name for field in fields(Question))
_DETAILS_FIELDS = tuple(field.name for field in fields(ChoiceDetails))
_RULE_FIELDS = {
    "quorum": ("at_least", "more_than", "by", "counts"),
    "majority": ("at_least", "more_than", "of"),
    "threshold": ("at_least", "more_than"),
}
_SYNONYMS = {
    "at_least": ("min", "minimum"),
    "casting_vote": ("chair", "chair_decides", "tie_break"),
    "choices": ("answers", "candidates", "options"),
    "ends": ("close", "closes", "closing", "deadline", "end_date", "until"),
    "groups": ("electorate", "voters"),
    "link": ("homepage", "url", "website"),
    "more_than": ("above", "over"),
    "none_of_the_above": ("nota", "reopen_nominations", "ron"),
    "of": ("base", "by"),
    "opens": ("begin", "begins", "from", "start", "start_date", "starts"),
    "photo": ("image", "picture"),
    "sealed": ("anonymous", "encrypted", "secret"),
    "seats": ("elect", "places", "positions", "vacancies", "winners"),
    "shuffle": ("random", "random_order", "randomise", "randomize"),
    "statement": ("bio", "description", "text"),
    "text": ("name", "prompt", "question", "title"),
}
"""Words that people try for a key, and that are not spelled like it."""
_DETAILS_HEADING = '[questions.details."Ann Archer"]'
_HEADING = "stands in two pairs of brackets above each question: [[questions]]"
_HINTS = {
    "Cannot declare ('questions',) twice": f"it {_HEADING}",
    "Cannot overwrite a value": "a line above has it already",
    "Invalid statement": "a line is a setting (name = ...), a [[heading]] or a # comment",
    "Invalid value": 'texts stand in straight quotation marks: "..."',
}
"""The most likely cause of each `tomllib` error, if `_line_hint` finds no better one."""
_TIME_EXAMPLE = "2030-01-31T20:00:00+01:00"
_PUNCTUATION = {
    r"~\w.*'": 'a text with an apostrophe stands in double quotation marks: "O\'Neil"',
    r"[,\[]\s*,": "remove the extra comma",
    r"//|;\s*\w": "a comment begins with #",
    r"~\s*;?\s*~": "put a comma between the entries of a list",
}
"""Hints for a line in which each text is a `~`."""
_SETTING = re.compile(r"\s*([\w-]+)\s*=\s*(.*)")
_TEXT_OR_COMMENT = re.compile(r""""(?:[^"\\]|\\.)*"|'[^']*'|#.*""")
_TIME_WITHOUT_SECONDS = re.compile(r"([0-9-]{10}[T ][0-9]{2}:[0-9]{2})(Z|[+-][0-9]{2}:[0-9]{2})?")
_FLAG_WORDS = {
    **dict.fromkeys(("true", "yes", "on", "ja", "wahr"), "true"),
    **dict.fromkeys(("false", "no", "off", "nein", "falsch"), "false"),
}
_FLAGS = (
    *("close_by_hand", "publish_by_hand", "revote", "weighted", "export", "sealed", "blank"),
    *("casting_vote", "no_opinion", "shuffle"),
)
_LISTS = ("groups", "choices", "grades", "trustees")
_MAX_QUOTED_CHARS = 30


Table = dict[str, object]
T = TypeVar("T")


def read_election_file(path: Path) -> WrittenElection:
    """Read an election file. Raises LocalError with the line, the value and the limit."""
    return read_toml_file(path, lambda table: parse_election_table(table, path.parent))


def read_toml_file(path: Path, parse: Callable[[Table], T]) -> T:
    """Read a file with `parse`, whose ElectionFileError becomes a LocalError with the line."""
    try:
        text = decode_text(read_file(path)).replace("\r\n", "\n").replace("\r", "\n")
    except ParseError as error:
        raise LocalError(f"{path}: {error}") from error
    if not text.strip():
        raise LocalError(f"{path}: the file is empty")
    try:
        table: Table = parse_toml(text)
    except ParseError as error:
        raise LocalError(f"{path}: {_describe_syntax_error(str(error), text)}") from error
    try:
        return parse(table)
    except ElectionFileError as problem:
        number = line_of(text, problem.place)
        where = f"{path}, line {number}" if number else str(path)
        raise LocalError(f"{where}: {describe_error(table, problem)}") from None


def parse_election_table(table: Table, folder: Path | None = None) -> WrittenElection:
    """Return the election that a parsed TOML table specifies. Raises ElectionFileError.

    The files of photos and statements are relative to `folder`. Without it, none is read.
    """
    _check_headings(table)
    check_keys(table, (), _ELECTION_FIELDS)
    _check_rule_keys(table, ())
    name = table.get("name")
    if not isinstance(name, str) or not name:
        raise ElectionFileError(
            ("name",), Message("must be a text: the name that voters type", code="text-missing")
        )
    if (size := len(name.encode())) > MAX_NAME_BYTES:
        raise ElectionFileError(
            ("name",),
            Message(
                f"has {size} bytes, {MAX_NAME_BYTES} are allowed",
                code="too-long",
                size=size,
                most=MAX_NAME_BYTES,
            ),
        )
    sealed = read_sealed_terms(table)
    own = ("name", *SEALED_FIELDS)
    members = {key: value for key, value in table.items() if key not in own}
    if sealed is not None:
        name = members["title"] = normalize("NFC", name)  # readers of the record require it
    for key in ("opens", "ends"):
        if key in table:
            members[key] = read_time(table, key)
    if "ends" not in table:
        raise ElectionFileError(
            ("ends",), Message("is missing: until when can people vote?", code="end-missing")
        )
    files = _Attachments(folder)
    members["questions"] = [
        _question(each, number, files) for number, each in enumerate(_list(table, (), "questions"))
    ]
    groups = _list(table, (), "groups")
    _check_texts([name], ("name",))
    _check_texts(groups, ("groups",))
    in_order = sorted(groups, key=str)
    members["groups"] = in_order
    try:
        definition = Definition.from_json(members)
    except DefinitionError as problem:
        place, reason = _locate(str(problem), members)
        if place[:1] == ("groups",) and len(place) > 1:  # the file's groups are not sorted
            place = ("groups", groups.index(in_order[cast("int", place[1])]))
        raise ElectionFileError(place, Message(reason, problem.code, **problem.params)) from None
    _check_texts([definition.title], ("title",))
    for number, question in enumerate(definition.questions):
        _check_texts([" ".join(question.text.split())], ("questions", number, "text"))
        _check_added_choice(question, ("questions", number))
    ignores_weights = table.get("weighted") is False
    return WrittenElection(name, definition, sealed, files.contents, ignores_weights)


ATTACHMENT_FOLDER = "attachments"
"""Beside an election's file. It holds prepared files under their hashes, as the desk saves them."""
_DIGEST = re.compile("[0-9a-f]{64}")
_STATEMENT_SUFFIXES = (".md", ".txt")


def read_attachment(folder: Path, digest: str) -> bytes:
    """Return the intact file that `write_attachments` has stored under this hash, or b""."""
    try:
        content = read_file(folder / ATTACHMENT_FOLDER / digest, limit=MAX_ATTACHMENT_BYTES)
    except LocalError:
        return b""
    return content if sha256(content).hexdigest() == digest else b""


def write_attachments(folder: Path, contents: Mapping[str, bytes]) -> None:
    """Store files by hash, so that an election's file in `folder` can name them."""
    for digest, content in contents.items():
        if not read_attachment(folder, digest):
            with suppress(OSError):  # `write_file` reports it
                (folder / ATTACHMENT_FOLDER).mkdir(exist_ok=True)
            write_file(folder / ATTACHMENT_FOLDER / digest, content)


class _Attachments:
    """Replaces photos and long statements by their hashes, and collects their `contents`."""

    def __init__(self, folder: Path | None) -> None:
        self._folder = folder
        self.contents: dict[str, bytes] = {}

    def resolve(self, details: Table, place: FieldPath) -> Table:
        """Return a choice's details as a definition has them. Raises ElectionFileError."""
        check_keys(details, place, _DETAILS_FIELDS)
        if details.keys() >= {"statement", "statement_file"}:
            raise ElectionFileError(place, "has both statement and statement_file; keep one")
        resolved = Table()
        for key, value in details.items():
            try:
                resolved |= self._field(key, value) if isinstance(value, str) else {key: value}
            except (LocalError, ParseError) as error:
                raise ElectionFileError((*place, key), message_of(error)) from None
        return resolved

    def _field(self, key: str, value: str) -> Table:
        if key == "statement":
            prepared = prepare_statement(value)
            if isinstance(prepared, str):
                return {key: prepared}
            return {"statement_file": self._add(prepared)}
        if key == "link" or not value or self._folder is None:
            return {key: value}
        if _DIGEST.fullmatch(value):  # if the file is not here, the cluster must have it
            if content := read_attachment(self._folder, value):
                self.contents[value] = content
            return {key: value}
        if key == "photo":
            source = read_file(self._folder / value, limit=MAX_SOURCE_BYTES)
            return {key: self._add(prepare_photo(source))}
        if not value.lower().endswith(_STATEMENT_SUFFIXES):  # so that no key file gets published
            raise LocalError("must name a text file that ends in .md or .txt")
        text = decode_text(read_file(self._folder / value)).replace("\r\n", "\n")
        return self._field("statement", text.strip())

    def _add(self, attachment: Attachment) -> str:
        self.contents[attachment.digest] = attachment.content
        return attachment.digest


def _question(value: object, number: int, files: _Attachments) -> Table:
    """Return a question with its defaults filled in."""
    place = ("questions", number)
    if not isinstance(value, dict):
        raise ElectionFileError(
            place, "must be a table: [[questions]], and below it text and choices"
        )
    table = cast("Table", value)
    check_keys(table, place, _QUESTION_FIELDS)
    _check_rule_keys(table, place)
    for key in ("choices", "grades"):
        if key in table or key == "choices":
            _check_texts(_list(table, place, key), (*place, key))
    if "choices" not in table and "method" not in table:
        raise ElectionFileError(
            (*place, "choices"),
            Message(
                'are missing: list them, or write method = "motion" for yes, no or abstain',
                code="list-empty",
            ),
        )
    _check_choice_names(table, place)
    if details := _subtable(table, "details"):
        table = table | {
            "details": {
                name: files.resolve(cast("Table", each), (*place, "details", name))
                if isinstance(each, dict)
                else each
                for name, each in details.items()
            }
        }
    return {"id": f"q{number + 1}", "method": "plurality"} | table


def _subtable(table: Table, key: str) -> Table:
    """Return a nested table. Any other value is left for the definition's parser to refuse."""
    value = table.get(key)
    return cast("Table", value) if isinstance(value, dict) else {}


def _check_rule_keys(table: Table, place: FieldPath) -> None:
    for key, known in _RULE_FIELDS.items():
        check_keys(_subtable(table, key), (*place, key), known)


def _check_choice_names(table: Table, place: FieldPath) -> None:
    """Report a misspelled choice in the tables that have choices as keys."""
    choices = [name for name in _list(table, place, "choices") if isinstance(name, str)]
    for key in ("details", "ratios"):
        for name in _subtable(table, key):
            added = (table.get("none_of_the_above"), table.get("default_option"))
            if name not in (*choices, *added) and (near := get_close_matches(name, choices, 1)):
                reason = f"is not one of the choices (perhaps {near[0]!r})"
                raise ElectionFileError((*place, key, name), reason)


def _check_added_choice(question: Question, place: FieldPath) -> None:
    """Check the choice that `none_of_the_above` or `default_option` adds, like the listed ones."""
    if question.none_of_the_above or question.default_option:
        key = "none_of_the_above" if question.none_of_the_above else "default_option"
        try:
            _check_texts(question.choices, (*place, "choices"))
        except ElectionFileError as problem:
            raise ElectionFileError((*place, key), message_of(problem)) from None


def _check_headings(table: Table) -> None:
    """Report a key under the wrong heading, which would otherwise be reported as missing."""
    questions = table.get("questions", [])
    if not isinstance(questions, list):
        raise ElectionFileError(("questions",), _HEADING)
    for key, value in table.items():
        if key not in _ELECTION_FIELDS and isinstance(value, dict) and "name" in value:
            raise ElectionFileError((key,), "remove this heading: the settings stand at the top")
        if key == "details":
            raise ElectionFileError((key,), f"belongs to a question: write {_DETAILS_HEADING}")
        if key in _QUESTION_FIELDS and key not in _ELECTION_FIELDS:
            raise ElectionFileError((key,), "belongs to a question: below its [[questions]]")
    for number, question in enumerate(cast("list[object]", questions)):
        for key in cast("Table", question) if isinstance(question, dict) else ():
            if key in _ELECTION_FIELDS and key not in (*table, *_QUESTION_FIELDS):
                place = ("questions", number, key)
                raise ElectionFileError(
                    place, "belongs to the election: above the first [[questions]]"
                )


def check_keys(table: Table, place: FieldPath, known: Sequence[str]) -> None:
    """Raise ElectionFileError for a key that is not `known`, with the likely one."""
    for key in table:
        if key not in known:
            raise ElectionFileError((*place, key), _unknown_key_hint(key, known))


def _unknown_key_hint(key: str, known: Sequence[str]) -> str:
    near = [name for name in known if key in _SYNONYMS.get(name, ())]
    if not near and key in _QUESTION_FIELDS:
        return "belongs to the question: on a line of its own, directly below its [[questions]]"
    if known == _QUESTION_FIELDS and key in _DETAILS_FIELDS:
        return f"belongs to a choice: below a heading such as {_DETAILS_HEADING}"
    if known == _QUESTION_FIELDS and key in _RULE_FIELDS["majority"]:
        return 'belongs inside a rule: majority = { at_least = "2/3", of = "ballots" }'
    near = near or get_close_matches(key.lower(), known, 1, 0.7)
    meant = f"perhaps {near[0]}" if near else f"there are {', '.join(known)}"
    return f"is not known here ({meant})"


def _check_texts(texts: Sequence[object], place: FieldPath) -> None:
    """Refuse misleading texts, and duplicates or confusables among them."""
    known = [text for text in texts if isinstance(text, str)]  # others are refused by their type
    for number, text in enumerate(known):
        if problem := legibility_error(text):
            several = len(texts) > 1 or place[-1] in ("choices", "groups", "grades")
            raise ElectionFileError((*place, number) if several else place, problem)
    twice = [text for number, text in enumerate(known) if text in known[:number]]
    if twice:
        second = len(known) - 1 - known[::-1].index(twice[0])
        raise ElectionFileError((*place, second), Message("appears twice", code="duplicate"))
    if confusables := find_confusable_pair(known):
        raise ElectionFileError(
            (*place, known.index(confusables[1])),
            Message(
                f"looks the same as {confusables[0]!a}",
                code="confusable",
                other=ascii(confusables[0]),
            ),
        )


def _list(table: Table, place: FieldPath, key: str) -> list[object]:
    value = table.get(key, [])
    if not isinstance(value, list):
        raise ElectionFileError((*place, key), 'must be a list: ["one", "another"]')
    return cast("list[object]", value)


def read_time(table: Table, key: str) -> int:
    """Return a time in microseconds since 1970 UTC. Raises ElectionFileError."""
    value = table[key]
    if not isinstance(value, date | str):  # a datetime is a date
        raise ElectionFileError((key,), "must be a time such as 2030-01-31T20:00:00Z")
    try:
        moment = parse_time(value if isinstance(value, str) else value.isoformat())
    except (ValueError, OverflowError) as problem:
        raise ElectionFileError((key,), str(problem)) from None
    return (moment - datetime.fromtimestamp(0, moment.tzinfo)) // timedelta(microseconds=1)


def _locate(error: str, table: Table) -> tuple[FieldPath, str]:
    """Split a definition's error, such as `questions[0].ratios.A: ...`, into path and reason.

    A choice's name can be a key and hold any character, so the path is matched with the table.
    """
    place: list[str | int] = []
    value: object = table
    rest = f".{error}"
    while step := re.match(r"\[([0-9]+)\]|\.(\w*)", rest):
        if step[1]:
            place.append(int(step[1]))
            value, rest = cast("list[object]", value)[int(step[1])], rest[step.end() :]
            continue
        inner = cast("Table", value) if isinstance(value, dict) else {}
        keys = (key for key in inner if rest.startswith((f".{key}.", f".{key}[", f".{key}: ")))
        key = max(keys, key=len, default=step[2])
        place.append(key)
        value, rest = inner.get(key), rest[len(key) + 1 :]
    return tuple(place), rest.removeprefix(": ")


def describe_error(table: Table, problem: ElectionFileError) -> str:
    """Describe an error for users, counting from 1: `question 2, choice 1 ('Ann'): ...`."""
    words: list[str] = []
    value: object = table
    for step in problem.place:
        if isinstance(step, int):
            words[-1] = f"{words[-1].removesuffix('s')} {step + 1}"
            value = cast("list[object]", value)[step]
        else:
            words.append(step)
            value = cast("Mapping[str, object]", value).get(step)
    shown = ""
    if isinstance(value, str) and value:
        excerpt = value if len(value) <= _MAX_QUOTED_CHARS else f"{value[:_MAX_QUOTED_CHARS]}..."
        shown = f" ({excerpt!r})"
    elif isinstance(value, date):
        shown = f" ({value.isoformat()})"
    is_quoted = isinstance(value, str) and (
        (value.lower() in _FLAG_WORDS and "true or false" in str(problem))
        or (value.isdecimal() and "whole number" in str(problem))
    )
    return f"{', '.join(words)}{shown}: {problem}{', without quotation marks' * is_quoted}"


def _describe_syntax_error(message: str, text: str) -> str:
    """Reword a `tomllib` error, with the line first and the most likely cause."""
    lines = text.rstrip("\n").split("\n")
    at_end = f"(at line {len(lines)}, column {len(lines[-1]) + 1})"
    message = message.replace("(at end of document)", at_end)
    found = re.fullmatch(r"(.*) \(at line ([0-9]+), column ([0-9]+)\)", message)
    if found is None:
        return f"not valid TOML: {message}"
    what, number, column = found[1], int(found[2]), int(found[3])
    line = lines[min(number, len(lines)) - 1]
    if line[column - 1 :].startswith("\N{NO-BREAK SPACE}"):
        hint = "there is a no-break space here: replace it with an ordinary space"
    elif what.startswith("Cannot"):  # the line is well formed
        hint = _repetition_hint(lines[:number]) or _HINTS.get(what, "")
    else:
        hint = _open_list_hint(lines, number) or _line_hint(line, what) or _HINTS.get(what, "")
    return f"line {number}, column {column}: {what[0].lower()}{what[1:]}{hint and '; '}{hint}"


def _repetition_hint(lines: Sequence[str]) -> str:
    """Return a hint if the last of these lines repeats something for want of a right heading."""
    if "[questions]" in map(_outside_texts, lines):
        return f"the heading {_HEADING}"
    if re.match(r"\s*text\s*=", lines[-1]):
        return "a line above has it already; begin each question with [[questions]]"
    return ""


def _line_hint(line: str, error: str) -> str:
    """Return how to correct a line that is not TOML, or "" if it has no common mistake."""
    bare = _outside_texts(line)
    if re.search("[\u201c-\u201e\u2018-\u201a\u00ab\u00bb]", bare):
        return 'these quotation marks are curly; use straight ones: "..."'
    if "'\\'" in error or "hex value" in error:
        return "write a backslash twice: \\\\"
    if '"' in bare:
        return (
            'a quotation mark is not closed; inside a text, write it as \\", and put a text of '
            'several lines between """ and """'
        )
    if hint := next((hint for sign, hint in _PUNCTUATION.items() if re.search(sign, bare)), ""):
        return hint
    if re.fullmatch(r"\[+\s*questions?\s*\]*", bare):
        return f"the heading {_HEADING}"
    unassigned = rf"({'|'.join((*_ELECTION_FIELDS, *_QUESTION_FIELDS))}) [^=]+"
    if found := re.search(r"(?:^|\{\s*)([\w-]+)\s*:", bare) or re.fullmatch(unassigned, bare):
        return f"write {found[1]} = ..., with an equals sign"
    if found := re.search(r"(?:^|\{\s*)(\w+(?: \w+)+)\s*=", bare):
        return f"the name of a setting has no spaces: {found[1].replace(' ', '_')}"
    setting = _SETTING.fullmatch(bare)
    return _table_hint(bare) or (_value_hint(*setting.groups()) if setting else "")


def _table_hint(bare: str) -> str:
    """Return how to correct a rule or a nested heading, in which each text is a `~`; or ""."""
    if found := re.search(r"=\s*([0-9]+ ?/ ?[0-9]+)", bare):
        example = f'"{found[1]}"' if "{" in bare else f'{{ at_least = "{found[1]}" }}'
        return f"a fraction stands in quotation marks: {example}"
    if found := re.search(r"=\s*([0-9]{1,3}) ?%", bare):
        return f'write a percentage as an exact fraction: {{ at_least = "{found[1]}/100" }}'
    if bare.count("{") > bare.count("}"):
        return "a table in braces ends with } on the same line"
    if re.match(r"\[questions\.details\.[^~]", bare):
        return f"the name stands in quotation marks: {_DETAILS_HEADING}"
    if re.search(r"\{.*[~0-9]\s+\w+\s*=", bare):
        return "put a comma between the settings in braces"
    return ""


def _value_hint(key: str, value: str) -> str:
    """Return how to correct a setting's value, in which each text is a `~`; or ""."""
    if not value:
        return f"{key} needs a value after the equals sign, on the same line"
    if value.endswith((",", ";")) and not value.startswith("["):
        return f"remove the {value[-1]!r} at the end of the line"
    if key in _FLAGS or (key in ("none_of_the_above", "runoff") and value.lower() in _FLAG_WORDS):
        word = _FLAG_WORDS.get(value.lower(), "true or false")
        return f"write {word} in small letters, without quotation marks"
    if key in ("opens", "ends"):
        return _time_hint(value)
    if key in _LISTS and not value.startswith("["):
        return 'a list stands in square brackets: ["one", "another"]'
    if key in ("seats", "min", "max", "top", "min_class", "runoff", "option_quorum"):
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
    opened, before = 0, ""
    for at, line in enumerate(map(_outside_texts, lines[:number]), 1):
        if opened and at == number and line.startswith("~") and before.endswith("~"):
            return "put a comma between the entries of a list"
        if opened and (_SETTING.fullmatch(line) or line.startswith("[[")):
            break
        if depth := line.count("[") - line.count("]"):
            opened = at if depth > 0 else 0
        before = line or before
    else:
        if number < len(lines):
            return ""
    return f"the list on line {opened} needs its closing ]" if opened else ""


def _outside_texts(line: str) -> str:
    """Return a line without its comment, and with `~` for each text in quotation marks."""
    return _TEXT_OR_COMMENT.sub(lambda found: "" if found[0][0] == "#" else "~", line).strip()


_EXAMPLE = """\
# An election. Change this file, then: quorate election draft board.toml
# Only officers see a draft. You can change it until you announce it.

name = "board"                         # what people type: quorate vote board
title = "Board of the sailing club"
groups = ["members"]                   # the groups on the roll that may vote
# opens = {opens}    # without it: as soon as it is announced
ends = {ends}       # can be postponed, but not brought forward

# close_by_hand = true                 # officers may end it early
# publish_by_hand = true               # the result waits for: quorate election publish board
# revote = true                        # voters may vote again; the last ballot counts
# weighted = true                      # a ballot counts as often as its voter's weight says
# turnout = "officers"                 # who sees how many have voted while it is open
# quorum = {{ at_least = "1/3" }}        # with fewer ballots, nothing is decided
# export = true                        # publish the rankings; a rare one can identify a voter

sealed = false                         # a node's operator can find out how people voted
# For a secret ballot, replace that line and the title with key_holder = "officer", or with:
#     trustees = ["Fay", "Gus", "Hal"]

[[questions]]
text = "Who shall chair the club?"
choices = ["Ann Archer", "Ben Bold"]

[[questions]]
text = "Which two shall assist?"
choices = ["Cyn Cole", "Dee Dunn", "Eli East"]
seats = 2                              # voters choose one or two

[[questions]]
text = "On which day shall we meet? Put them in order."
choices = ["Monday", "Thursday", "Saturday"]
method = "irv"                         # others: docs/reference/counting-methods.md

[[questions]]
text = "Shall the fee rise to 75 euros?"
method = "motion"                      # yes, no or abstain: docs/guides/motions-and-quorum.md
# majority = {{ at_least = "2/3" }}      # without it: more yes than no
"""
_EVENING = 20
_OPEN_DAYS = 7


def example(now: datetime) -> str:
    """Return an example file for an election that ends in a week, at 20:00 local time."""
    local = now.astimezone()
    evening = local.replace(hour=_EVENING, minute=0, second=0, microsecond=0)
    opens, ends = evening + timedelta(days=1), evening + timedelta(days=_OPEN_DAYS)
    return _EXAMPLE.format(opens=opens.isoformat(), ends=ends.isoformat())


def format_election_file(
    name: str, definition: Definition, sealed: SealedTerms | None = None
) -> str:
    """Return a file from which `read_election_file` reads this election."""
    lines = [f"name = {_format_text(name)}", f"title = {_format_text(definition.title)}"]
    lines.append(f"groups = {_format_list(definition.groups)}")
    if definition.opens_us:
        lines.append(f"opens = {_format_time(definition.opens_us)}")
    lines.append(f"ends = {_format_time(definition.ends_us)}")
    members = definition.as_json()
    lines += [f"{term} = {_format_value(members[term])}" for term in TERMS if term in members]
    lines += _format_pairs(sealed_table(sealed))
    if quorum := common_quorum(definition.questions):
        lines.append(f"quorum = {_format_value(quorum.as_json())}")
    if definition.description:
        lines.append(f"description = {_format_text(definition.description)}")
    for question in definition.questions:
        entry = question_settings(question)
        if quorum:
            del entry["quorum"]
        details = cast("dict[str, Table]", entry.pop("details", {}))
        first = {key: entry.pop(key) for key in ("id", "text", "choices") if key in entry}
        lines += ["", "[[questions]]", *_format_pairs(first | dict(sorted(entry.items())))]
        for choice, each in details.items():
            lines += ["", f"[questions.details.{_format_key(choice)}]", *_format_pairs(each)]
    return "\n".join(lines) + "\n"


def question_settings(question: Question) -> Table:
    """Return a question's table without the defaults that follow from its other settings.

    So `max` follows when somebody edits the seats or the choices.
    """
    method, count = question.counting_method, len(question.choices)
    most = min(question.seats, count) if method.max_is_seats else count
    implied: Table = {"min": 1, "max": 1 if method.one_choice else most}
    if method.is_motion:
        implied["choices"] = list(MOTION_CHOICES)
    elif method.yes_or_no:
        implied["grades"] = list(YES_NO_GRADES)
    return {key: value for key, value in question.as_json().items() if implied.get(key) != value}


def common_quorum(questions: Sequence[Question]) -> Quorum | None:
    """Return the quorum that all questions have, which is then stated once for the election."""
    first = questions[0].quorum
    return first if all(each.quorum == first for each in questions) else None


def _format_pairs(table: Table) -> list[str]:
    return [f"{_format_key(key)} = {_format_value(value)}" for key, value in table.items()]


def _format_key(key: str) -> str:
    return key if re.fullmatch("[a-z_]+", key) else _format_list(key)


def _format_value(value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return str(value)
    if isinstance(value, dict):
        return f"{{ {', '.join(_format_pairs(cast('Table', value)))} }}"
    if isinstance(value, list):
        return f"[{', '.join(map(_format_value, cast('list[object]', value)))}]"
    return _format_text(str(value))


def _format_list(texts: object) -> str:
    return json.dumps(texts, ensure_ascii=False).replace("\x7f", "\\u007f")


def _format_text(text: str) -> str:
    if "\n" not in text:
        return _format_list(text)
    lines = "\n".join(_format_list(line)[1:-1] for line in text.split("\n"))
    return f'"""\n{lines}"""'


def _format_time(moment_us: int) -> str:
    moment = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=moment_us)
    return moment.isoformat().replace("+00:00", "Z")
