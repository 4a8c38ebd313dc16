"""The audit of paper, guests and shares. `test_audit_agreement` has the wrong records."""

import json

import pytest

from quorate_record.audit import actions
from quorate_record.audit.audit import audit
from quorate_record.audit.report import PaperReport, as_json, as_text
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.formats import archive, audit_log
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.voters.verify import describe_mark
from support.forgery.forging import receipt_for
from support.sealed.electorates import each_of
from support.sealed.insiders import forge, signs
from support.sealed.paper import (
    CONDO,
    IN_THE_HALL,
    PAPER,
    VOTE,
    WRONG,
    honest_record,
    marks,
)


def audited(written: bytes):
    return audit(archive.read(written))


def text_of(report) -> str:
    return " ".join(as_text(report).split())


def test_the_report_and_the_trustees_get_the_numbers_of_paper():
    report, record = audited(honest_record("paper by post"))
    assert report.paper == PaperReport(marks=3, late_marks=2, ballots=2, missing=1, exposed=4)
    assert AuditedRecord.read(record.files, record.definition).paper == report.paper
    assert as_json(report)["paper"]["late_marks"] == 2
    text = text_of(report)
    assert "voters marked 3 (after online voting had ended: 2), paper ballots 2, papers" in text
    assert "Online ballots at risk: 4." in text
    assert "9 were entitled to vote, and 8 voted" in text


def test_five_online_ballots_beside_a_paper_give_no_warning():
    report, _ = audited(forge({"announcement": marks("ada", *VOTE)}, **PAPER))
    assert (report.paper.exposed, report.paper.warning) == (0, "")


def test_a_spoilt_answer_is_void_for_its_question_only():
    _, record = audited(honest_record("paper in the hall"))
    roof, lift = json.loads(record.files[archive.OUTCOME])["questions"]
    assert record.outcome.invalid == ()
    assert (roof["counts"], roof["heads"]["counts"]) == ([9, 5, 0], [3, 5, 0])
    assert (lift["counts"], lift["void"]) == ([8, 3, 0], 3)
    assert lift["heads"] == {"base": 8, "blank": 0, "counts": [4, 3, 0], "needed": 6, "void": 1}
    assert roof["decision"] == lift["decision"] == "rejected"


@pytest.mark.parametrize(
    "name", ["a spoilt answer without paper is invalid", "false is no spoilt answer"]
)
def test_a_bare_answer_other_than_spoilt_makes_the_ballot_invalid(name):
    assert len(audited(honest_record(name))[1].outcome.invalid) == 1


def test_the_report_shows_shares_and_counts_no_guest_as_a_voter():
    disputes = each_of(IN_THE_HALL, signs("disputed", number=6))
    text = text_of(audited(forge({"announcement": disputes}, **CONDO))[0])
    assert "votes by shares: Yes 0.08, No 0.03, Abstain 0.00; 0.00 blank; 0.03 spoilt" in text
    assert "3 yes, 5 no by heads" in text
    assert "Their total weight is 0.03." in text
    assert "Guests on the roll, who hold proxies and are no members: 1." in text
    assert " 9 voters: " in text


@pytest.mark.parametrize(
    ("name", "parties"),
    [
        ("a marked member votes online", ["node n1", "node n2"]),
        ("a paper after paper-done", ["node n1", "node n2"]),
        ("a mark after the board", []),
    ],
)
def test_a_forged_record_blames_only_its_signers(name, parties):
    report, _ = audited(WRONG[name].record())
    assert (report.is_good, report.parties) == (False, parties)


def test_a_receipt_shows_that_a_mark_took_an_online_ballot():
    receipts = {}

    def votes_before_the_mark(it):
        receipts["flo"] = receipt_for(it, "flo", it.ballot_of("flo").ballot, (2, 3)).written
        marks("flo", *VOTE)(it)

    written = forge({"announcement": votes_before_the_mark}, **PAPER)
    report = run_audit(AuditRequest(records={"record": written}, receipts=receipts))
    assert report.parties == ["node n2"]
    assert "dropped, as shown here: 1, worth 3 votes" in report.notes[-1]


def test_a_voter_learns_what_became_of_their_mark():
    _, record = audited(honest_record("paper by post"))
    assert "A paper was entered under it." in describe_mark(record, 1)
    assert "No paper was entered under it." in describe_mark(record, 6)
    assert "so yours may count" in describe_mark(record, 6)
    assert describe_mark(record, 3) == ""


def test_a_mark_that_is_only_checked_or_is_refused_does_not_change_the_history(monkeypatch):
    _, record = audited(honest_record("paper by post"))
    announce, first, second, third = record.actions[:4]
    auditor = actions.ActionAuditor(record.definition, record.officers, (), lambda _: None)
    unsigned = audit_log.Action(*second._replace(signature=first.signature))
    assert auditor.try_append(announce) == auditor.try_append(first) == ""
    assert auditor.try_append(second, commit=False) == ""
    assert "not signed" in auditor.try_append(unsigned)
    assert (list(auditor.history.marks), len(auditor.history.mark_keys)) == ([1], 1)
    monkeypatch.setattr(actions, "MAX_MARKS", 2)
    assert auditor.try_append(second) == ""
    assert auditor.try_append(third) == "marks more than 2 voters"
