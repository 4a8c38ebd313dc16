"""The members' copy shows no vote, and catches all that a record does except a false count."""

import re
from dataclasses import replace
from hashlib import sha256
from unittest.mock import patch

import pytest

from quorate_client import LocalError
from quorate_counting import Headcount
from quorate_office.elections.resuming import Reopening
from quorate_office.sealed.election_key import ElectionKey, WantedKey
from quorate_record.audit.audit import audit
from quorate_record.audit.report import as_json, as_text
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.evidence import LayerEvidence, verify_evidence
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.formats.tally import Outcome
from quorate_record.trustees.keystore import KeyFile
from quorate_record.voters.verify import CheckState, complaint, verify
from support.forgery.tampering import packed
from support.sealed import written_in
from support.sealed.election import SealedElection
from support.sealed.insiders import FORGERIES, counts, forge
from support.sealed.members_copy import members_copy_of
from support.sealed.on_nodes import opened
from support.sealed.people import seed
from support.sealed.rare_weights import (
    ANNULS_REVIEW,
    ballot_file,
    copy_of,
    folded,
    hold,
    honest,
    replaces_bobs_vote,
    swaps_bob_and_gil,
)
from support.trust.versions import FOLDER

HASHES = archive.hashes_name(1, 1)
FULL_RECORDS = sorted(FOLDER.glob("version-*.qrecord"))


def audited(files, election):
    return audit(archive.read(packed(files, election.definition.e)), e=election.definition.e)


def check(election, name):
    report, record = audited(copy_of(election), election)
    return verify(ballot_file(election, name), election.numbers[name], record, report)


def members_report(record):
    return audit(members_copy_of(archive.read(record)))[0]


def test_copy_has_the_leaves_in_place_of_every_last_list_and_is_no_larger():
    election = honest()
    full = election.files()
    copy = copy_of(election)
    for weight in (1, 3):
        leaves = [sha256(b"\0" + entry).digest() for entry in election.lists[1, weight]]
        assert copy[archive.hashes_name(1, weight)] == b"".join(leaves)
    assert not any(re.search(rb'"(vote|tracker)"', content) for content in copy.values())
    assert len(packed(copy, election.definition.e)) <= len(packed(full, election.definition.e))
    assert archive.is_members_copy(packed(copy, election.definition.e))
    assert not archive.is_members_copy(packed(full, election.definition.e))


@pytest.mark.parametrize(
    ("holders", "is_needed"),
    [({1: 9, 2: 10}, True), ({1: 10, 2: 10}, False), ({5: 3}, False)],
)
@pytest.mark.long
def test_only_a_rare_one_of_several_weights_allows_hashes(holders, is_needed):
    voters = {f"v{weight}-{n}": weight for weight, count in holders.items() for n in range(count)}
    election = hold(voters=voters)
    assert audited(election.files(), election)[1].needs_members_copy() == is_needed
    report, _ = audited(copy_of(election), election)
    assert report.is_good == is_needed
    assert all("does not belong" in finding.what for finding in report.findings)
    assert not report.parties


def test_a_rare_weight_that_stays_sealed_needs_no_hashes():
    voters = {f"v{number}": 1 for number in range(10)} | {"gil": 3}
    election = hold(voters=voters, small="withhold")
    assert not audited(election.files(), election)[1].needs_members_copy()


def test_report_gives_the_signed_result_and_says_that_it_is_not_recounted():
    election = honest()
    full, _ = audited(election.files(), election)
    report, _ = audited(copy_of(election), election)
    assert (report.findings, report.results) == ([], full.results)
    assert (as_json(full)["recounted"], as_json(report)["recounted"]) == (True, False)
    assert "Result (not recounted)" in as_text(report)
    assert "counted again" not in as_text(report)
    assert "not recounted" not in as_text(full)


def test_voter_finds_their_leaf_and_is_told_who_can_recount():
    verification = check(honest(), "bob")
    assert verification.is_good
    assert [step.state for step in verification.checks] == [CheckState.FOUND] * 3
    assert " ".join(verification.lines()).endswith(
        "Your ballot was opened unchanged. The servers have signed the totals. Only an auditor "
        "with the full record can recount them."
    )


@pytest.mark.parametrize("cheat", [replaces_bobs_vote, swaps_bob_and_gil])
def test_voter_convicts_a_key_holder_who_replaced_or_moved_their_vote(cheat):
    election = hold(cheat)
    verification = check(election, "bob")
    assert verification.checks[-1].state == CheckState.MISSING
    assert "unchanged" not in " ".join(verification.lines())
    _, record = audited(copy_of(election), election)
    evidence = complaint(ballot_file(election, "bob"), record).evidence
    assert verify_evidence(evidence, record).parties == ("trustee t1",)
    assert check(election, "ada").is_good


@pytest.mark.parametrize(
    "alter",
    [lambda hashes: hashes[32:], lambda hashes: bytes(32) + hashes[32:], folded, lambda _: b"x"],
    ids=["missing", "replaced", "folded", "cut"],
)
def test_altered_hashes_are_found_and_convict_nobody(alter):
    election = honest()
    copy = copy_of(election)
    report, record = audited(copy | {HASHES: alter(copy[HASHES])}, election)
    assert HASHES in [finding.where for finding in report.findings]
    assert not report.parties
    for name in ("ada", "bob", "cyd", "dan", "eve"):
        ballot = election.ballots[name]
        evidence = LayerEvidence(election.definition.e, 1, 1, *ballot.layers, *ballot.ephemerals)
        assert not verify_evidence(evidence, record).parties


def test_copy_with_one_list_left_is_refused():
    election = honest()
    copy = copy_of(election)
    del copy[HASHES]
    name = archive.list_name(1, 1)
    report, _ = audited(copy | {name: election.files()[name]}, election)
    assert [finding[:2] for finding in report.findings] == [
        (name, "does not belong in a members' copy")
    ]


@pytest.mark.long
def test_hashes_of_an_earlier_layer_are_refused():
    files = members_copy_of(archive.read(forge({})))
    election_hash = audit(files)[0].e
    files[archive.hashes_name(2, 1)] = files[archive.hashes_name(3, 1)]
    report, _ = audit(archive.read(packed(files, election_hash)))
    assert [finding.where for finding in report.findings] == [archive.hashes_name(2, 1)]


def test_totals_that_the_nodes_have_not_signed_are_not_shown():
    election = honest()
    copy = copy_of(election)
    outcome = Outcome.read(copy[archive.OUTCOME])
    [question] = outcome.questions
    forged = replace(outcome, questions=({**question, "counts": [0, 14, 0]},))
    report, _ = audited(copy | {archive.OUTCOME: forged.written}, election)
    assert (report.is_good, report.results, report.parties) == (False, [], [])


@pytest.mark.long
def test_only_the_full_record_exposes_false_totals():
    record = FORGERIES["a seat moves"].record()
    copy = members_copy_of(archive.read(record))
    report, _ = audit(copy)
    assert (report.is_good, report.is_recounted) == (True, False)
    both = run_audit(AuditRequest(records={"copy": packed(copy, report.e), "full": record}))
    assert [finding.what for finding in both.findings] == ["was counted wrongly: questions"]
    assert both.parties == ["node n1", "node n2"]


def reopened(election, folder):
    """Return the full record that the key holder makes of the members' copy."""
    definition = election.definition
    key = KeyFile.lock(seed("trustee", 1), definition.election_id, definition.title, "t1", "")
    reopening = Reopening(definition, ElectionKey(folder / "keys/none"), WantedKey.of(definition))
    return reopening.full_record(packed(copy_of(election), definition.e), key.written, "")


@pytest.mark.long
def test_key_gives_back_the_full_record_unless_other_votes_were_counted(tmp_path):
    election = honest()
    assert reopened(election, tmp_path) == packed(election.files(), election.definition.e)
    with pytest.raises(LocalError, match="other votes than were counted"):
        reopened(hold(replaces_bobs_vote), tmp_path)


@pytest.mark.long
def test_opening_parses_the_definition_no_more_often_for_more_weights():
    def parse_count(weights):
        voters = {f"v{weight}": weight for weight in range(1, weights + 1)}
        election = SealedElection(voters, trustees=1, wait_board_s=0, wait_last_s=0)
        election.begin()
        for name in voters:
            election.cast(name, [0])
        election.close()
        record = packed(election.files(), election.definition.e)
        with patch.object(Definition, "read", wraps=Definition.read) as read:
            opened(election.definition, election.trustees[0], 1, record)
        return read.call_count

    assert parse_count(6) == parse_count(2)


def test_audit_of_both_copies_recounts():
    election = honest()
    records = {"copy": copy_of(election), "full": election.files()}
    written = {name: packed(files, election.definition.e) for name, files in records.items()}
    report = run_audit(AuditRequest(records=written))
    assert (report.findings, report.is_recounted) == ([], True)


@pytest.mark.long
@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("electorate", lambda _: Headcount(8, 14)),
        ("voted", lambda _: Headcount(9, 15)),
        ("withheld", lambda _: (3,)),
        ("invalid", lambda election: election.lists[3, 1][:1]),
        ("invalid", lambda election: (bytes(election.definition.padded),)),
        ("questions", lambda election: election.counted.questions[1:]),
    ],
)
def test_nodes_answer_for_the_fields_that_need_no_votes(field, value):
    report = members_report(forge({"count": counts(lambda election: {field: value(election)})}))
    assert [finding.what for finding in report.findings] == [f"was counted wrongly: {field}"]
    assert (report.parties, report.results) == (["node n1", "node n2"], [])


@pytest.mark.long
@pytest.mark.parametrize(
    "fields",
    [
        {"counts": [1]},
        {"counts": [1] * 9},
        {"elected": [9]},
        {"decision": "runoff"},
        {"blank": -1},
        {"casting_vote": "yes"},
    ],
)
def test_a_signed_result_that_no_count_can_give_is_a_finding(fields):
    def first_is_changed(election):
        first, *others = election.counted.questions
        return {"questions": ({**first, **fields}, *others)}

    report = members_report(forge({"count": counts(first_is_changed)}))
    assert ([finding.where for finding in report.findings], report.results) == (
        [archive.OUTCOME],
        [],
    )
    review = written_in.invalid("", written_in.changes_result(**fields))
    assert not members_report(review.record()).is_good


@pytest.mark.long
@pytest.mark.parametrize(
    "name", ["an invented copy", "late losses", "a casting vote without a tie"]
)
def test_other_forgeries_get_the_findings_of_the_full_record(name):
    record = FORGERIES[name].record()
    assert members_report(record).findings == audit(archive.read(record))[0].findings != []


@pytest.mark.long
@pytest.mark.parametrize(
    ("until", "is_unsigned"), [("publish", True), ("confirm", True), ("final", False)]
)
def test_a_reviewed_result_is_unsigned_until_the_nodes_sign_its_confirmation(until, is_unsigned):
    steps = {"announcement": written_in.DEE, "publish": written_in.reviews()}
    report = members_report(forge(steps, **written_in.WRITTEN, until=until))
    assert (report.findings, report.is_unsigned) == ([], is_unsigned)
    assert ("unsigned" in as_text(report)) == is_unsigned
    assert "Zoe Park is elected" in report.results[0]
    assert report.accepted["chair"] == written_in.REVIEW["chair"]
    assert '- chair: "Z. Park": counted for Zoe Park\n' in as_text(report)


@pytest.mark.long
def test_an_annulment_signs_no_review():
    report = members_report(forge(ANNULS_REVIEW, **written_in.WRITTEN))
    assert (report.findings, report.reached, report.is_unsigned) == ([], "annulled", True)


@pytest.mark.long
@pytest.mark.parametrize("path", FULL_RECORDS, ids=lambda path: path.stem)
def test_copy_of_a_released_record_has_the_same_decisions(path):
    full, record = audit(archive.read(path.read_bytes()))
    report = members_report(path.read_bytes())
    if not record.needs_members_copy():
        assert not report.is_good
        return
    assert (report.findings, report.reached) == (full.findings, full.reached)
    for outcome, recounted in zip(report.outcomes, full.outcomes, strict=True):
        # Only the votes tell apart the reasons for which write-ins are void.
        assert outcome | {"sentence": ""} == recounted | {"sentence": ""}
