"""A complete audit reports the files that it cannot read, and the copies that disagree."""

from dataclasses import replace

import pytest

from quorate_record.audit.report import Finding
from quorate_record.audit_request import AuditRequest, differing_files, run_audit
from quorate_record.formats import archive
from support.forgery.tampering import packed
from support.trust.stages import DEFINITION_READ, E, stage

CLOSED = packed(stage(0), E)


def test_file_that_is_no_archive_is_a_finding() -> None:
    report = run_audit(AuditRequest(records={"copy": b"text"}, e=E))
    assert report.findings == [
        Finding("copy", "is not a record: it is cut off, or is not a record")
    ]


def test_unreadable_evidence_and_receipts_are_noted_and_are_no_finding() -> None:
    request = AuditRequest(records={"copy": CLOSED}, evidence={"a": b"{}"}, receipts={"b": b"{}"})
    report = run_audit(request)
    assert report.is_good
    assert report.notes[-2:] == [
        "a proves no fault: it can't be read (evidence.kind: is missing).",
        "b proves no fault: it can't be read (receipt.ballot: must be bytes in base64url).",
    ]


def test_copy_of_another_election_is_a_finding() -> None:
    other = replace(DEFINITION_READ, title="Another")
    copy = packed(stage(0) | {archive.DEFINITION: other.written}, other.e)
    report = run_audit(AuditRequest(records={"first": CLOSED, "second": copy}, e=E))
    assert Finding("second", "is of a different election than first") in report.findings


@pytest.mark.parametrize("name", [archive.ACTIONS, archive.ROLL, archive.BOARD, archive.OUTCOME])
def test_copies_with_different_signed_content_disagree(audited_record, name: str) -> None:
    tiny = audited_record("tiny")
    altered = replace(tiny, files={**tiny.files, name: b"x" + tiny.files[name]})
    assert list(differing_files(tiny, altered)) == [name]


@pytest.mark.parametrize(
    ("missing_parts", "signed_rows"),
    [((), 7), (("final",), 5), (("final", "outcome"), 3)],
    ids=["final", "counted", "closed"],
)
def test_copies_must_agree_on_exactly_the_signed_rows(audited_record, missing_parts, signed_rows):
    record = replace(audited_record("tiny"), **dict.fromkeys(missing_parts))
    lines = record.files[archive.ACTIONS].splitlines(keepends=True)
    for equal_rows, expected in ((signed_rows, []), (signed_rows - 1, [archive.ACTIONS])):
        log = b"".join(lines[:equal_rows]) + b"another row\n"
        copy = replace(record, files={**record.files, archive.ACTIONS: log})
        assert list(differing_files(record, copy)) == expected
