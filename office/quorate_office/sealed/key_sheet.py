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
from quorate_office.printing.qr_code import qr_svg
from quorate_proto.signing.codes import ALPHABET
from quorate_proto.signing.encoding import digest, tag, u8
from quorate_record.trustees.keystore import KeyFile

LINES = 4
_GROUP_CHARS = 4
_LINE_CHARS = 24
_DATA_CHARS = _LINE_CHARS - _GROUP_CHARS
_BITS_PER_CHAR = 5
_HINT_BYTES = 2
_SHEET_BYTES = LINES * _DATA_CHARS * _BITS_PER_CHAR // 8
_CHECKSUM_TAG = tag("key-sheet")
_MISREAD = str.maketrans("ILOU", "110V")
"""The alphabet lacks these letters, so they can always be corrected."""
_LOOKALIKES = dict(zip("5S8B2Z6G0D", "S5B8Z2G6D0", strict=True))
"""Both characters of each pair are valid, so only the checksum can tell which was meant."""
_PRINTED_LINE = re.compile(r"(?:\b[0-9A-Z]{4} ){5}[0-9A-Z]{4}\b")


class KeySheet(NamedTuple):
    """The content of a sheet. `hint` is the first bytes of the public signing key."""

    hint: bytes
    locked_seed: bytes

    @classmethod
    def of(cls, file: KeyFile) -> Self:
        """Return the sheet of a key file."""
        return cls(file.trustee.signing_key[:_HINT_BYTES], file.locked_seed)

    @property
    def lines(self) -> list[str]:
        """The lines as they are printed, in groups."""
        bits = int.from_bytes(self.hint + self.locked_seed)
        letters = _encode(bits, LINES * _DATA_CHARS)
        lines = list[str]()
        for number, data in enumerate(_cut(letters, _DATA_CHARS), 1):
            groups = _cut(data + _checksum(number, data), _GROUP_CHARS)
            lines.append(" ".join(groups))
        return lines

    @classmethod
    def read(cls, text: str) -> Self:
        """Parse what was typed, scanned, or copied with the whole page. Raises LocalError."""
        printed_lines = _PRINTED_LINE.findall(text)
        if len(printed_lines) == LINES:
            text = "\n".join(printed_lines)
        rest = _normalize(text)
        is_too_long = len(rest) > 2 * LINES * _LINE_CHARS
        if is_too_long or not (re.search("[0-9]", text) or _take_line(1, rest)):
            raise local_error("this is not the backup of a key", code="backup-invalid")
        bits = 0
        for number in range(1, LINES + 1):
            line = _take_line(number, rest)
            if line is None:
                raise _typo(text, number) if rest else _missing(number)
            data, rest = line
            for letter in data:
                bits = (bits << _BITS_PER_CHAR) | ALPHABET.index(letter)
        content = bits.to_bytes(_SHEET_BYTES)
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
    """Return the data of the line that `letters` begin with, and what follows it.

    Returns None if no reading of the line fits its checksum.
    """
    without_number = letters.removeprefix(str(number))  # the line's number may have been typed too
    for candidate in (letters, without_number):
        for line in _readings(candidate[:_LINE_CHARS]):
            data = line[:_DATA_CHARS]
            if set(data) <= set(ALPHABET) and line[_DATA_CHARS:] == _checksum(number, data):
                return data, candidate[_LINE_CHARS:]
    return None


def _readings(line: str) -> Iterator[str]:
    """Yield a line, and then with one character replaced by the one that looks like it."""
    yield line
    for index, letter in enumerate(line):
        if letter in _LOOKALIKES:
            yield line[:index] + _LOOKALIKES[letter] + line[index + 1 :]


def _typo(text: str, number: int) -> LocalError:
    """Return the error for a line that fails its checksum.

    A character too many or too few at the end of a line may show only in the next one. So if the
    text has its line breaks, the error names the first line that is wrong by itself.
    """
    typed_lines = [line for line in map(_normalize, text.splitlines()) if line]
    if len(typed_lines) == LINES:
        for earlier in range(1, number):
            line = _take_line(earlier, typed_lines[earlier - 1])
            if line is None or line[1]:  # wrong, or with characters left over
                number = earlier
                break
    problem = f"line {number} of the backup sheet has a typo; compare it with the paper"
    return local_error(problem, code="sheet-typo", line=number)


def _missing(number: int) -> LocalError:
    problem = f"line {number} of the backup sheet is missing; type all four lines"
    return local_error(problem, code="sheet-incomplete", line=number)


def _checksum(number: int, data: str) -> str:
    checksum = digest(_CHECKSUM_TAG + u8(number) + data.encode())
    return _encode(int.from_bytes(checksum), _GROUP_CHARS)


def _encode(bits: int, length: int) -> str:
    """Write the lowest bits of a number as `length` characters, the highest first."""
    letters = list[str]()
    for _ in range(length):
        bits, value = divmod(bits, 1 << _BITS_PER_CHAR)
        letters.append(ALPHABET[value])
    return "".join(reversed(letters))


def _cut(letters: str, size: int) -> list[str]:
    return [letters[start : start + size] for start in range(0, len(letters), size)]
