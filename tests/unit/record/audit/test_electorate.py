"""The audit of an election with an electorate. `test_audit_agreement` has the wrong records."""

import pytest

from quorate_office.roll.electorates import secret
from quorate_record.audit.audit import audit
from quorate_record.audit.report import Corrections, as_text
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.formats import archive
from quorate_record.trustees.decrypt import AuditedRecord
from quorate_record.voters.verify import CheckState, check_abstention
from support.forgery.forging import receipt_for
from support.sealed import electorates
from support.sealed.electorates import NOTICE, OWN, WRONG, honest_record, rekeys, salt_of
from support.sealed.insiders import forge
from support.sealed.memory_cluster import VOTERS


def audited(written: bytes):
    return audit(archive.read(written))


def test_the_report_and_the_trustees_get_the_corrections():
    report, record = audited(honest_record("corrections"))
    assert report.corrections == Corrections(2, 1, 1, 3, (NOTICE,))
    assert AuditedRecord.read(record.files, record.definition).corrections == report.corrections
    text = " ".join(as_text(report).split())
    assert "voters added 2, codes replaced 1, ballots disputed 1." in text
    assert "Their total weight is 3." in text
    assert "Disputed ballots are in the count, and could have changed the outcome" in text
    assert NOTICE in text
    assert "11 were entitled to vote, and 9 voted" in text


def test_a_meeting_counts_neither_cards_nor_members_who_came_too_late():
    report, _ = audited(honest_record("corrections in a meeting"))
    assert report.corrections == Corrections(0, 1, 0, 0, (NOTICE,))


@pytest.mark.parametrize(
    ("name", "parties"),
    [
        ("three latecomers", ["node n1", "node n2"]),
        ("too many proxies", ["node n1", "node n2"]),
        ("a dispute without a ballot", ["node n1", "node n2"]),
        ("terms that nobody signed", []),
    ],
)
def test_a_forged_record_blames_only_its_signers(name, parties):
    report, _ = audited(WRONG[name].record())
    assert (report.is_good, report.parties) == (False, parties)


def test_a_receipt_of_a_replaced_key_shows_a_dropped_ballot():
    receipts = {}

    def votes_before_the_rekey(it):
        receipts["flo"] = receipt_for(it, "flo", it.ballot_of("flo").ballot, (2, 3)).written
        rekeys("flo")(it)

    written = forge({"announcement": votes_before_the_rekey}, **OWN)
    report = run_audit(AuditRequest(records={"record": written}, receipts=receipts))
    assert report.parties == ["node n2"]
    assert "dropped, as shown here: 1, worth 3 votes" in report.notes[-1]


def test_the_registrars_list_must_include_latecomers():
    numbers = {name: n for n, name in enumerate([*VOTERS, "ivy"], 1)} | {"late0": 50}
    rows = [f"{n},{name},{salt_of(name).hex()}\n" for name, n in numbers.items()]
    listed = "".join(["number,name,salt\n", *rows]).replace("bob", "rob").encode()
    request = AuditRequest(records={"record": honest_record("corrections")}, letters={"l": listed})
    assert [each.what for each in run_audit(request).findings] == [
        "number 2 is somebody else on the roll than on the list",
        "number 49 is on the roll, and not on the list",
    ]


def test_a_latecomers_number_is_unknown_only_once_there_is_a_board():
    _, early = audited(honest_record("a dispute before the board"))
    _, final = audited(honest_record("corrections"))
    assert check_abstention(early, 49).state == CheckState.NOT_YET
    assert check_abstention(final, 49).state == CheckState.FOUND
    assert check_abstention(final, 50).state == CheckState.MISSING
    with pytest.raises(ValueError, match="nobody on the roll has number 48"):
        check_abstention(final, 48)


def test_the_office_derives_the_read_token_of_the_specification(monkeypatch):
    monkeypatch.setattr(secret, "require_secret", lambda *_: electorates.SECRET)
    assert secret.read_token_of(None, b"") == electorates.READ_TOKEN
