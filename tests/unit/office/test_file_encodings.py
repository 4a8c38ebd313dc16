"""No file's encoding is guessed, and erasure finds a person or says that it could not look."""

import io
from pathlib import Path

import pytest
import xlwt

from quorate_cli.options.prompts import read_text
from quorate_client import LocalError
from quorate_client.files.io import read_toml
from quorate_counting.formats.text import InputError, decode
from quorate_office.bundles.files import read_bundle
from quorate_office.erasure.other_files import Finding, read_heads, search_files
from quorate_office.erasure.own_files import Traces
from quorate_office.roll.credentials import CodeList
from support.samples.workbooks import xlsx

NAME = "Łucja Wałęcka"
LIST = f"Name\r\nAda\r\n{NAME}\r\n"


@pytest.mark.parametrize("encoding", ["cp1250", "iso8859-2", "mac-latin2"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_code_page_is_refused_with_its_line_until_it_is_named(encoding, line_end):
    text = LIST.replace("\r\n", line_end)
    with pytest.raises(InputError, match=r'name its --encoding .* Excel.*"CSV UTF-8"') as caught:
        decode(text.encode(encoding))
    assert caught.value.line == 3
    assert decode(text.encode(encoding), encoding) == text


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_byte_order_mark_comes_before_the_named_encoding(encoding):
    assert decode(f"\ufeff{LIST}".encode(encoding), "cp1252") == LIST


@pytest.mark.parametrize(
    ("data", "encoding", "line"),
    [
        ("Name\nAda".encode("utf-16-le"), None, 1),
        ("Name\nAda".encode("utf-32"), None, 1),
        (b"Name\nA\0da", "cp1252", 2),
        (b"Name\n+2AA-", "utf-7", 2),
    ],
    ids=["UTF-16 without a mark", "UTF-32", "NUL", "lone surrogate"],
)
def test_nul_and_surrogates_are_no_text(data, encoding, line):
    with pytest.raises(InputError, match="save it as UTF-8") as caught:
        decode(data, encoding)
    assert caught.value.line == line


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1250"])
def test_nul_is_named_as_the_cause_and_no_encoding_is_advised(tmp_path, encoding):
    data = f"Name\nA\0da\n{NAME}".encode(encoding)
    with pytest.raises(InputError, match=r"has a NUL .*; delete that character") as caught:
        decode(data)
    assert caught.value.line == 2
    assert "--encoding" not in str(caught.value)

    (tmp_path / "words.txt").write_bytes(data)
    with pytest.raises(LocalError, match=r"line 2: .* has a NUL"):
        read_text(tmp_path / "words.txt")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_damaged_file_with_a_mark_is_not_sent_to_an_option_that_cannot_help(encoding):
    with pytest.raises(InputError, match="--encoding cannot help") as caught:
        decode(LIST.encode(encoding) + b"\xff")
    assert caught.value.line == 4


@pytest.mark.parametrize("read", [read_toml, read_text, read_bundle])
def test_file_without_an_option_for_its_encoding_is_refused_with_its_line(tmp_path, read):
    file = tmp_path / "file"
    file.write_bytes(f'\ntitle = "{NAME}"'.encode("cp1250"))
    with pytest.raises(LocalError, match="line 2: not UTF-8 text; save it as UTF-8"):
        read(file)


def test_text_of_a_letter_may_be_utf_16(tmp_path):
    (tmp_path / "words.txt").write_text(NAME, "utf-16")
    assert read_text(tmp_path / "words.txt") == NAME


def test_code_list_that_excel_saved_in_a_code_page_opens_whole_once_it_is_utf_8(tmp_path):
    file = tmp_path / "letters.csv"
    codes = CodeList(file)
    codes.issue("Zoë", "members", 1, with_code=True)
    codes.save()
    saved = list(codes)
    text = file.read_text("utf-8-sig").replace(",", ";")

    file = tmp_path / "without a store" / file.name
    file.parent.mkdir()
    file.write_text(text, "cp1252")
    with pytest.raises(
        LocalError, match=r'line 2: not UTF-8 text; open it, .*"CSV UTF-8"'
    ) as caught:
        list(CodeList(file))
    assert "--encoding" not in str(caught.value)

    file.write_text(text, "utf-8-sig")
    assert list(CodeList(file)) == saved


def with_hidden_sheet() -> bytes:
    book = xlwt.Workbook()
    book.add_sheet("Shown").write(0, 0, "Ada")
    hidden = book.add_sheet("Hidden")
    hidden.write(0, 0, NAME)
    hidden.visibility = 1
    file = io.BytesIO()
    book.save(file)
    return file.getvalue()


FILES = {
    "code page.csv": (LIST.encode("cp1250"), Finding.MENTION),
    "columns.txt": ("Wałęcka\t7\tŁucja".encode("cp1250"), Finding.MENTION),
    "letter.html": (f"<p>{NAME}</p>".encode("cp1250"), Finding.MENTION),
    "macros.xlsm": (xlsx({"S": [[NAME]]}), Finding.MENTION),
    "rare code page.csv": (LIST.encode("cp852"), Finding.UNSEARCHED),
    "no mark.csv": (LIST.encode("utf-16-le"), Finding.UNSEARCHED),
    "damaged.xlsx": (xlsx({"S": [[NAME]]})[:-30], Finding.UNSEARCHED),
    "hidden.xls": (with_hidden_sheet(), Finding.UNSEARCHED),
    "others.csv": ("Name\nZoë".encode(), None),
    "others.xlsx": (xlsx({"S": [["Zoë"]]}), None),
}


@pytest.mark.parametrize("name", FILES)
def test_erasure_reports_a_file_that_has_the_name_or_cannot_be_searched(tmp_path: Path, name):
    content, expected = FILES[name]
    (tmp_path / name).write_bytes(content)
    heads, _ = read_heads([tmp_path], [])
    findings = dict(search_files(heads, Traces(NAME, {NAME: None})))
    assert findings.get(tmp_path / name) == expected
