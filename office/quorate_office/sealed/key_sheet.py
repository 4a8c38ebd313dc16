"""A key's backup on paper: four lines to type, and the same as a QR code.

Rule 1. The lines have the key file's salt and encrypted seed, so the same passphrase unlocks them.
        The passphrase is not on the sheet.
Rule 2. The cluster has the public keys, which show whether a seed is right. So the sheet has only
        their first two bytes, to tell another key's sheet from a wrong passphrase.
Rule 3. A line's last group is a checksum of the line and its number.
"""

import re
import unicodedata
from collections.abc import Iterator
from importlib import resources
from typing import NamedTuple, Self

from quorate_client import LocalError
from quorate_client.errors import local_error
from quorate_counting.publishing.export import page_environment
from quorate_office.i18n import SOURCE_LANGUAGE, translations
from quorate_office.qr_code import qr_svg
from quorate_proto.signing.codes import ALPHABET
from quorate_proto.signing.encoding import digest, tag, u8
from quorate_record.trustees.keystore import KeyFile

LINES = 4
_GROUP, _LINE = 4, 24  # characters
_DATA = _LINE - _GROUP
_HINT_BYTES = 2
_BYTES = 50
_CHECK = tag("key-sheet")
_MISREAD = str.maketrans("ILOU", "110V")
_LOOKALIKES = dict(zip("5S8B2Z6G0D", "S5B8Z2G6D0", strict=True))
_PRINTED_LINE = re.compile(r"(?:\b[0-9A-Z]{4} ){5}[0-9A-Z]{4}\b")


class KeySheet(NamedTuple):
    """The content of a sheet. `hint` begins the public signing key."""

    hint: bytes
    locked_seed: bytes

    @classmethod
    def of(cls, file: KeyFile) -> Self:
        """Return the sheet of a key file."""
        return cls(file.trustee.signing_key[:_HINT_BYTES], file.locked_seed)

    @property
    def lines(self) -> list[str]:
        """The lines as they are printed, in groups."""
        letters = _encode(int.from_bytes(self.hint + self.locked_seed), LINES * _DATA)
        parts = enumerate(_cut(letters, _DATA), 1)
        return [" ".join(_cut(part + _checksum(number, part), _GROUP)) for number, part in parts]

    @classmethod
    def read(cls, text: str) -> Self:
        """Parse what was typed, scanned, or copied with the whole page. Raises LocalError."""
        if len(printed := _PRINTED_LINE.findall(text)) == LINES:
            text = "\n".join(printed)
        rest = _normalize(text)
        bits = 0
        if len(rest) > 2 * LINES * _LINE or not (re.search("[0-9]", text) or _take_line(1, rest)):
            raise local_error("this is not the backup of a key", code="backup-invalid")
        for number in range(1, LINES + 1):
            if (found := _take_line(number, rest)) is None:
                raise _typo(text, number) if rest else _missing(number)
            data, rest = found
            for letter in data:
                bits = bits << 5 | ALPHABET.index(letter)
        content = bits.to_bytes(_BYTES)
        return cls(content[:_HINT_BYTES], content[_HINT_BYTES:])


def write_sheet(
    file: KeyFile,
    title: str,
    *,
    is_meeting: bool,
    language: str = SOURCE_LANGUAGE,
    back: str = "",
) -> bytes:
    """Return the page to print, as HTML in UTF-8. On a screen, it links to the address `back`."""
    lines = KeySheet.of(file).lines
    source = resources.files(__package__ or "").joinpath("key_sheet.html").read_text("utf-8")
    template = page_environment().from_string(source)
    return template.render(
        _=translations(language).gettext,
        back=back,
        is_meeting=is_meeting,
        language=language,
        lines=lines,
        qr_code=qr_svg(" ".join(lines)),
        title=title,
    ).encode()


def _normalize(text: str) -> str:
    letters = filter(str.isalnum, unicodedata.normalize("NFKC", text))
    return "".join(letters).upper().translate(_MISREAD)


def _take_line(number: int, letters: str) -> tuple[str, str] | None:
    """Return the data of the line that `letters` begin with, and what follows it."""
    for begun in (letters, letters.removeprefix(str(number))):
        for line in _readings(begun[:_LINE]):
            data = line[:_DATA]
            if set(data) <= set(ALPHABET) and line[_DATA:] == _checksum(number, data):
                return data, begun[_LINE:]
    return None


def _readings(line: str) -> Iterator[str]:
    """Yield a line, and then with one character replaced by the one that looks like it."""
    yield line
    for at, letter in enumerate(line):
        if letter in _LOOKALIKES:
            yield f"{line[:at]}{_LOOKALIKES[letter]}{line[at + 1 :]}"


def _typo(text: str, number: int) -> LocalError:
    """A character too many or too few at the end of a line may show only in the next one."""
    typed = list(filter(None, map(_normalize, text.splitlines())))
    for before in range(number - 1, 0, -1) if len(typed) == LINES else ():
        if (found := _take_line(before, typed[before - 1])) is None or found[1]:
            number = before
    problem = f"line {number} of the backup sheet has a typo; compare it with the paper"
    return local_error(problem, code="sheet-typo", line=number)


def _missing(number: int) -> LocalError:
    problem = f"line {number} of the backup sheet is missing; type all four lines"
    return local_error(problem, code="sheet-incomplete", line=number)


def _checksum(number: int, data: str) -> str:
    return _encode(int.from_bytes(digest(_CHECK + u8(number) + data.encode())), _GROUP)


def _encode(bits: int, length: int) -> str:
    return "".join(ALPHABET[bits >> 5 * at & 31] for at in reversed(range(length)))


def _cut(letters: str, size: int) -> list[str]:
    return [letters[at : at + size] for at in range(0, len(letters), size)]
