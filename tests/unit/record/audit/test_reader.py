"""The record reader reports the files that are missing, unreadable or out of place."""

from dataclasses import replace

import pytest

from quorate_record.audit.reader import read_record
from quorate_record.audit.report import Finding, Report
from quorate_record.formats import archive
from support.trust.stages import stage, whole

DOES_NOT_BELONG = "does not belong in the record of this election"
MISSING_EARLIER_FILE = "is missing, although later files are present"


def findings_in(files: dict[str, bytes]) -> list[Finding]:
    report = Report()
    read_record(files, report)
    return report.findings


@pytest.mark.parametrize(
    ("name", "content", "problem"),
    [
        (archive.ELECTORATE, b"", DOES_NOT_BELONG),
        (archive.TERMS, b"{}", DOES_NOT_BELONG),
        (archive.account_name(4, 1), b"{}", "belongs to a layer that does not exist"),
        (archive.ROLL, b"{}", "its last line has no end"),
        (archive.BOARD, b"{}", "board.actions: is missing"),
        (archive.list_name(1, 1), b"x", "a list of entries of 160 bytes has 1 bytes"),
    ],
)
def test_unreadable_or_foreign_file_is_found(name: str, content: bytes, problem: str) -> None:
    assert Finding(name, problem) in findings_in(whole(stage(1) | {name: content}))


def test_roll_does_not_belong_beside_an_electorate(stored_record) -> None:
    files = stored_record("version-4-electorate") | {archive.ROLL: b""}
    assert Finding(archive.ROLL, DOES_NOT_BELONG) in findings_in(files)


@pytest.mark.parametrize(
    ("name", "problem"),
    [
        (archive.ACTIONS, "is missing"),
        (archive.CERTIFICATES, "is missing"),
        (archive.ANNOUNCEMENT, MISSING_EARLIER_FILE),
        (archive.BOARD_ROWS, MISSING_EARLIER_FILE),
        (archive.list_name(1, 1), MISSING_EARLIER_FILE),
        (archive.account_name(3, 1), MISSING_EARLIER_FILE),
        (archive.OUTCOME, MISSING_EARLIER_FILE),
    ],
)
def test_missing_file_is_found(stored_record, name: str, problem: str) -> None:
    files = stored_record("tiny")
    del files[name]
    assert findings_in(whole(files)) == [Finding(name, problem)]


def test_table_of_contents_must_be_first_and_match_the_files() -> None:
    wrong_contents = [Finding(archive.CONTENTS, "does not list the files that are here")]
    files = stage(0)
    assert findings_in(files | {archive.CONTENTS: b"{}"}) == wrong_contents
    del files[archive.CONTENTS]
    assert findings_in(files) == wrong_contents


def test_rows_end_before_the_first_unreadable_one() -> None:
    files = stage(0)
    first, *others = files[archive.BOARD_ROWS].splitlines(keepends=True)
    files[archive.BOARD_ROWS] = b"".join([first, b"{}\n", *others])
    report = Report()
    record = read_record(whole(files), report)
    assert report.findings == [Finding("board.jsonl, row 2", "no row of a board")]
    assert len(record.rows) == 1
    assert not record.has_intact_board


@pytest.mark.parametrize("name", [archive.DEFINITION, archive.CERTIFICATES])
def test_record_with_an_unreadable_definition_or_certificates_is_not_read(name: str) -> None:
    assert read_record(stage(0) | {name: b"{}"}, Report()) is None


@pytest.mark.parametrize("changes", [{"is_removed": True}, {"group": "guests"}, {"weight": 2}])
def test_electorate_leaves_out_an_entry_that_may_not_vote(audited_record, changes) -> None:
    tiny = audited_record("tiny")
    people = {**tiny.people, 1: replace(tiny.people[1], **changes)}
    assert replace(tiny, people=people).electorate().voters == tiny.electorate().voters - 1
