"""The report's conclusion, exit status and text."""

import pytest

from quorate_record.audit.report import Finding, Report, as_text, exit_status, overdue, verdict

UNSIGNED = Finding("board.json", "is missing")
SIGNED = Finding("board.jsonl, row 1", "is invalid", ("node n1",))


@pytest.mark.parametrize(
    ("findings", "is_anchored", "conclusion", "status"),
    [
        ([], True, "Nothing is wrong.", 0),
        ([], False, "Nothing is wrong in it, but no fingerprint was compared", 1),
        ([UNSIGNED], True, "1 problem was found. Nobody can be blamed", 1),
        ([UNSIGNED, SIGNED], True, "2 problems were found. At fault: node n1.", 1),
        ([SIGNED], False, "1 problem was found. At fault, if it is your election: node n1.", 1),
    ],
)
def test_conclusion_follows_from_findings_and_anchor(findings, is_anchored, conclusion, status):
    report = Report(findings=findings, is_anchored=is_anchored)
    assert verdict(report).startswith(conclusion)
    assert exit_status(report) == status


def test_text_lists_thirty_findings_and_counts_the_rest() -> None:
    text = as_text(Report(findings=[SIGNED] * 32))
    assert text.count("- board.jsonl, row 1: is invalid. At fault: node n1.") == 30
    assert "- and 2 more: --json has all of them" in text


def test_opening_is_overdue_only_after_its_deadline() -> None:
    assert overdue(Report(due_us=60_000_000), 60_000_000) == ""
    assert overdue(Report(due_us=0), 60_000_001) == ""
    assert overdue(Report(due_us=60_000_000), 60_000_001) == (
        "Overdue: the ballots were to be opened by 1970-01-01 00:01 UTC."
    )
