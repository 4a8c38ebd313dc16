"""Reads and writes the settings of a sealed election."""

from base64 import b64decode, b64encode
from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import timedelta
from typing import cast
from unicodedata import normalize

from quorate_client import SealedTerms
from quorate_client.models import DAY_S
from quorate_client.validation import format_duration, parse_duration
from quorate_common.messages import Message
from quorate_counting.questions import Question
from quorate_office.election_toml.errors import ElectionFileError, FieldPath, Table
from quorate_office.election_toml.keys import SEALED_FIELDS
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

ED25519 = bytes.fromhex("302a300506032b6570032100")
"""The DER prefix of an Ed25519 public key (RFC 8410)."""
MAX_DAYS = 1000
MAX_VOTERS = 1_000_000
SEALING_MISSING = (
    'is missing. Write key_holder = "officer" for a secret ballot that only your key opens, '
    'trustees = ["Ann", "Ben", "Cyn"] to keep ballots secret unless most of '
    "these people conspire, or sealed = false to accept that a node's operator can read them"
)
_WRITE_IN_COMPLAINTS_S = DAY_S
"""Time for members to check the key holder's review of write-ins, before it becomes final."""
_PLAIN_ONLY = ("export", "publish_by_hand", "revote", "turnout")
_TERM_KEYS = tuple(key for key in SEALED_FIELDS if key != "sealed")


def read_sealed_terms(table: Mapping[str, object]) -> SealedTerms | None:
    """Return the sealed settings, or None for a plain election. Raises ElectionFileError."""
    if "sealed" not in table and "trustees" not in table and "key_holder" not in table:
        raise ElectionFileError(("sealed",), SEALING_MISSING)
    sealed = table.get("sealed", True)
    if not isinstance(sealed, bool):
        raise ElectionFileError(("sealed",), "must be true or false")
    if not sealed:
        for key in _TERM_KEYS:
            if key in table:
                raise ElectionFileError(
                    (key,), "cannot be used with sealed = false; remove one of them"
                )
        return None
    _check_who_opens(table)
    for key in _PLAIN_ONLY:
        if key in table:
            raise ElectionFileError((key,), "is not for sealed elections: leave it out")
    if "title" in table and table["title"] != table.get("name"):
        reason = "a sealed election has one name, which voters read and type: leave the title out"
        raise ElectionFileError(("title",), reason)
    return _parse_sealed_terms(table)


def usual_complaints(questions: Iterable[Question]) -> int:
    """Return the seconds for complaints that a key holder's election gets by saying nothing."""
    return _WRITE_IN_COMPLAINTS_S if any(question.write_ins for question in questions) else 0


def with_usual_complaints(table: Table) -> Table:
    """Return a file's table with `usual_complaints`, which all parts of a set must share."""
    questions = table.get("questions")
    if "key_holder" not in table or "complaints" in table or not isinstance(questions, list):
        return table
    for question in cast("list[object]", questions):
        if isinstance(question, dict) and cast("Table", question).get("write_ins"):
            period = timedelta(seconds=_WRITE_IN_COMPLAINTS_S)
            return table | {"complaints": format_duration(period)}
    return table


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
    if "small" in table and small not in SMALL_CLASS_POLICIES:
        raise ElectionFileError(
            ("small",), f'must be "{SMALL_CLASS_POLICIES[0]}" or "{SMALL_CLASS_POLICIES[1]}"'
        )
    late_roll = table.get("late_roll", default.late_roll)
    if not isinstance(late_roll, bool):
        raise ElectionFileError(("late_roll",), "must be true or false")
    return SealedTerms(
        trustees=default.trustees,
        key_holder=default.key_holder,
        auditors=_auditors(table),
        complaints=_seconds(table, "complaints", default.complaints),
        late_roll=late_roll,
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
    default = SealedTerms(trustees=())
    if terms.key_holder:  # other defaults apply then, but `key_holder` itself must be written
        default = replace(SealedTerms.held_by_officer(), key_holder="")
    encoded: dict[str, object] = {
        "trustees": list(terms.trustees),
        "auditors": [
            {"name": auditor.name, "key": b64encode(ED25519 + auditor.key).decode()}
            for auditor in terms.auditors
        ],
        "page": terms.page.hex(),
    }
    for key in ("complaints", "wait_board", "wait_last"):
        seconds = getattr(terms, key)
        encoded[key] = format_duration(timedelta(seconds=seconds)) if seconds else 0
    table = dict[str, object]()
    for key in _TERM_KEYS:
        value = getattr(terms, key)
        if value != getattr(default, key):
            table[key] = encoded.get(key, value)
    return table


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
    for index, value in enumerate(cast("list[object]", given)):
        place = ("trustees", index)
        name = normalize("NFC", _name(value, place))
        if name in names:
            raise ElectionFileError(place, Message("appears twice", code="duplicate"))
        names.append(name)
    if confusables := find_confusable_pair(names):
        first, second = confusables
        reason = Message(f"looks the same as {first!a}", code="confusable", other=ascii(first))
        raise ElectionFileError(("trustees", names.index(second)), reason)
    return tuple(names)


def _auditors(table: Mapping[str, object]) -> tuple[Signer, ...]:
    """Return the auditors' names and public keys."""
    given = table.get("auditors", [])
    if not isinstance(given, list) or len(cast("list[object]", given)) > MAX_AUDITORS:
        raise ElectionFileError(("auditors",), f"must be a list of at most {MAX_AUDITORS}")
    auditors: list[Signer] = []
    for index, value in enumerate(cast("list[object]", given)):
        place = ("auditors", index)
        entry = cast("dict[str, object]", value) if isinstance(value, dict) else {}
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
    if key not in table:
        return default
    value = table[key]
    if type(value) is not int or not least <= value <= most:  # `isinstance` would accept true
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
        text = f"that is too long: at most {MAX_DAYS} days are allowed"
        raise ElectionFileError((key,), Message(text, code="duration-too-long", most=MAX_DAYS))
    return seconds
