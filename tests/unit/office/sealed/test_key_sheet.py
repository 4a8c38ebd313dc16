"""A key's printed sheet: what it shows, and how its typed or scanned text is read."""

import pytest

from quorate_client import LocalError
from quorate_office.sealed.election_key import WantedKey, parse_backup, unlock_backup
from quorate_office.sealed.key_sheet import KeySheet, write_sheet
from quorate_proto.signing.codes import ALPHABET
from quorate_record.trustees import keystore
from support.browsers.qr_codes import seen_in

WORDS, SEED = "acid acorn acre acts afar affix", bytes(range(32))
SHEET = KeySheet(b"\x00\x01", bytes(range(7, 247, 5)))
LINES = SHEET.lines
TEXT = "\n".join(LINES)


@pytest.fixture
def file():
    return keystore.KeyFile.lock(SEED, bytes(16), "board", "Ada", WORDS)


def test_the_page_and_its_qr_code_restore_the_key_only_with_the_passphrase(file):
    page = write_sheet(file, "Board <2030>", is_meeting=False)
    wanted = WantedKey(file.election_id, file.trustee.signing_key, "board", "Ada")
    assert b"Board &lt;2030&gt;" in page
    assert b"acorn" not in page
    for content in (page, seen_in(page.decode()).encode(), file.written):
        backup = parse_backup(content)
        restored, seed = unlock_backup(backup, wanted, WORDS.upper())
        assert (seed, restored.unlock(WORDS).seed, restored.trustee) == (SEED, SEED, file.trustee)
        with pytest.raises(LocalError, match="wrong passphrase"):
            unlock_backup(backup, wanted, "")
        with pytest.raises(LocalError, match="another key"):
            unlock_backup(backup, wanted._replace(signing_key=bytes(32)), WORDS)


@pytest.mark.parametrize(
    "content",
    [
        TEXT.lower().replace("0", "o").replace("1", "l").replace("v", "u").encode(),
        "".join(TEXT.split()).encode(),
        TEXT.replace(" ", "\r\n").encode("utf-16"),
        TEXT.replace(" ", "\u2013").encode("utf-8-sig"),
        "\n".join(f"{number}. {line.lower()}" for number, line in enumerate(LINES, 1)).encode(),
        TEXT.replace("5", "S", 1).encode(),
    ],
)
def test_sheet_is_read_however_its_lines_are_typed(content):
    assert content != TEXT.encode()
    assert parse_backup(content) == SHEET


@pytest.mark.parametrize("number", [1, 2, 3, 4])
def test_a_typo_is_found_in_its_line(number):
    line = LINES[number - 1]
    for at, letter in enumerate(line):
        if letter == " ":
            continue
        other = ALPHABET[ALPHABET.index(letter) - 1]
        for instead in (other, "", "ß", "ж", other + letter):
            lines = LINES.copy()
            lines[number - 1] = line[:at] + instead + line[at + 1 :]
            with pytest.raises(LocalError, match=f"line {number} of the backup sheet has a typo"):
                KeySheet.read("\n".join(lines))


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("\n".join(LINES[:3]), "line 4 .* is missing"),
        ("\n".join([LINES[0], LINES[2], LINES[1], LINES[3]]), "line 2 .* typo"),
        ("\n".join([LINES[0] + "X", *LINES[1:]]), "line 1 .* typo"),
        ("", "not the backup"),
        ("{}", "not the backup"),
        ("Minutes of the meeting. " * 50, "not the backup"),
    ],
)
def test_incomplete_or_foreign_text_gets_an_error_that_names_the_mistake(text, problem):
    with pytest.raises(LocalError, match=problem):
        parse_backup(text.encode())
