"""The browser reads a members' copy as `quorate audit` and `quorate verify` do."""

import json
from dataclasses import replace
from typing import Any

import pytest

from quorate_counting import Headcount
from quorate_proto.signing.encoding import to_base64
from quorate_record import evidence
from quorate_record.audit.audit import audit
from quorate_record.audit.report import as_json
from quorate_record.evidence import verify_evidence
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.formats.tally import Outcome
from quorate_record.voters.verify import complaint
from support.browsers.booth import Booth
from support.forgery.tampering import packed
from support.sealed import written_in
from support.sealed.insiders import FORGERIES, counts, forge
from support.sealed.members_copy import members_copy_of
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
from support.suite.levels import first_in_gate
from support.trust.versions import FOLDER, MAKERS, OF_OUTCOME

from .test_audit_agreement import HONEST, OF_OUTCOME_IN_BROWSER, WRONG

pytestmark = pytest.mark.long

HASHES = archive.hashes_name(1, 1)
GATE_VECTOR = "version-5-write-ins"
UNREADABLE_DEFINITION = "a class below its minimum"
REVIEWED = {"answers": 1, "moved": [1, 0, 0], "names": [], "votes": 1}
AUDIT = """
const { findings, isMembersCopy, isUnsigned, results } = await t.verifyElection(given.record);
return {
  codes: findings.map(({ code }) => code),
  blamed: findings.flatMap(({ who }) => who),
  results,
  recounted: Boolean(results) && !isMembersCopy,
  unsigned: isUnsigned,
};
"""
CHECK = """
const ballot = await t.readBallotFile(given.file);
return t.checkRecord(given.record, ballot, ballot.number, undefined, given.shown);
"""


def pack(files: dict[str, bytes]) -> bytes:
    return packed(files, Definition.read(files[archive.DEFINITION]).e)


def audit_with_both(booth: Booth, files: dict[str, bytes]) -> dict[str, Any]:
    """Return the browser's report, which must agree with Python's."""
    record = pack(files)
    report = as_json(audit(archive.read(record))[0])
    in_browser: dict[str, Any] = booth.run(AUDIT, record=record)
    assert bool(in_browser["codes"]) == bool(report["findings"]), (in_browser, report["findings"])
    if not in_browser["codes"]:
        assert in_browser["recounted"] == report["recounted"]
        assert in_browser["unsigned"] == report["unsigned"]
    return in_browser


def audit_copy(booth: Booth, record: bytes) -> dict[str, Any]:
    return audit_with_both(booth, members_copy_of(archive.read(record)))


def check(booth: Booth, election, name: str, files=None, **page: str) -> dict[str, Any]:
    record = pack(files or copy_of(election))
    return booth.run(CHECK, record=record, file=ballot_file(election, name).written, **page)


def findings_of(verdict: dict[str, Any]) -> list[tuple[str, list[str]]]:
    return [(finding["code"], finding["who"]) for finding in verdict["findings"]]


@pytest.mark.parametrize(
    "name", first_in_gate([GATE_VECTOR, *sorted(MAKERS.keys() - {GATE_VECTOR})])
)
def test_copy_of_a_test_vector_has_the_results_of_the_full_record(booth: Booth, name: str):
    full = (FOLDER / f"{name}.qrecord").read_bytes()
    report, record = audit(archive.read(full))
    in_browser = audit_copy(booth, full)
    if not record.needs_members_copy():
        assert in_browser["codes"][0] == "file-stray"
        return
    assert (in_browser["codes"], in_browser["recounted"]) == ([], False)
    assert in_browser["results"] == booth.run(AUDIT, record=full)["results"]
    doubts = booth.run(OF_OUTCOME_IN_BROWSER, record=pack(members_copy_of(record.files)))
    assert doubts == {field: as_json(report)[field] for field in OF_OUTCOME}


def test_voter_finds_their_leaf_and_the_page_must_show_the_signed_result(booth: Booth):
    election = honest()
    verdict = check(booth, election, "bob")
    assert [step["state"] for step in verdict["checks"]] == ["found"] * 3
    assert (verdict["findings"], verdict["vote"]) == ([], [[1]])
    assert (verdict["isMembersCopy"], verdict["isUnsigned"]) == (True, False)

    shown = {"definition": to_base64(election.definition.e), "voted": len(election.voters)}
    [result] = election.counted.questions
    true_page = json.dumps(shown | {"questions": [result]})
    false_page = json.dumps(shown | {"questions": [result | {"counts": [14, 0, 0]}]})
    assert findings_of(check(booth, election, "bob", shown=true_page)) == []
    assert findings_of(check(booth, election, "bob", shown=false_page)) == [
        ("result-not-signed", [])
    ]


@pytest.mark.parametrize("cheat", [replaces_bobs_vote, swaps_bob_and_gil])
def test_voter_convicts_a_key_holder_who_replaced_or_moved_their_vote(booth: Booth, cheat):
    election = hold(cheat)
    assert audit_with_both(booth, copy_of(election))["codes"] == []
    assert findings_of(check(booth, election, "ada")) == []
    verdict = check(booth, election, "bob")
    assert (findings_of(verdict), verdict["vote"]) == ([("ballot-dropped", ["t1"])], None)

    _, record = audit(copy_of(election))
    expected = complaint(ballot_file(election, "bob"), record).evidence
    assert verdict["evidence"] == evidence.write(expected)
    assert verify_evidence(expected, record).parties == ("trustee t1",)


@pytest.mark.parametrize(
    "alter",
    [lambda hashes: hashes[32:], lambda hashes: bytes(32) + hashes[32:], folded, lambda _: b"x"],
    ids=["missing", "replaced", "folded", "cut"],
)
def test_altered_hashes_are_found_and_convict_nobody(booth: Booth, alter):
    election = honest()
    copy = copy_of(election)
    copy[HASHES] = alter(copy[HASHES])
    in_browser = audit_with_both(booth, copy)
    assert in_browser["codes"][0] in {"file-other", "file-wrong"}
    assert (in_browser["blamed"], in_browser["results"]) == ([], None)
    for name in ("ada", "bob", "cyd", "dan", "eve"):
        verdict = check(booth, election, name, copy)
        assert verdict["findings"][0]["details"] == {"file": HASHES}
        assert (verdict["checks"][-1]["state"], verdict["evidence"]) == ("not-yet", None)


def test_a_trustee_who_signed_a_repeated_leaf_is_named(booth: Booth):
    def repeats_adas_vote(election):
        return {election.ballots["bob"].layers[-1]: election.ballots["ada"].layers[-1]}

    in_browser = audit_with_both(booth, copy_of(hold(repeats_adas_vote)))
    assert (in_browser["codes"], in_browser["blamed"]) == (["opening-wrong"], ["t1"])


@pytest.mark.parametrize(
    ("holders", "codes"),
    [({1: 9, 2: 10}, []), ({1: 10, 2: 10}, ["file-stray"]), ({5: 3}, ["file-stray"])],
)
def test_only_a_rare_one_of_several_weights_allows_hashes(booth: Booth, holders, codes):
    voters = {f"v{weight}-{n}": weight for weight, count in holders.items() for n in range(count)}
    election = hold(voters=voters)
    assert audit_with_both(booth, copy_of(election))["codes"][:1] == codes
    verdict = check(booth, election, next(iter(voters)))
    assert findings_of(verdict)[:1] == [(code, []) for code in codes]


def test_a_list_beside_hashes_and_hashes_of_an_earlier_layer_are_refused(booth: Booth):
    full = archive.read(forge({}))
    copy = members_copy_of(full)
    last_list = archive.list_name(3, 1)
    for stray in ({last_list: full[last_list]}, {archive.hashes_name(2, 1): b""}):
        in_browser = audit_with_both(booth, copy | stray)
        assert (in_browser["codes"][0], in_browser["blamed"]) == ("file-stray", [])


def test_totals_that_the_nodes_have_not_signed_are_not_shown(booth: Booth):
    election = honest()
    copy = copy_of(election)
    outcome = Outcome.read(copy[archive.OUTCOME])
    [result] = outcome.questions
    forged = replace(outcome, questions=({**result, "counts": [0, 14, 0]},))
    in_browser = audit_with_both(booth, copy | {archive.OUTCOME: forged.written})
    assert "nodes-few" in in_browser["codes"]
    assert (in_browser["blamed"], in_browser["results"]) == ([], None)
    assert check(booth, election, "bob", copy | {archive.OUTCOME: forged.written})["findings"]

    unsigned = forge({}, until="count")
    assert booth.run(AUDIT, record=unsigned)["codes"] == []
    assert audit_copy(booth, unsigned)["codes"] == ["file-missing"]


def test_only_the_full_record_exposes_false_totals(booth: Booth):
    record = FORGERIES["a seat moves"].record()
    in_browser = audit_copy(booth, record)
    assert (in_browser["codes"], in_browser["recounted"]) == ([], False)
    assert booth.run(AUDIT, record=record)["codes"] == ["count-wrong"]


def changes_first_result(**fields):
    def changed(election):
        first, *others = election.counted.questions
        return ({**first, **fields}, *others)

    return changed


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("electorate", lambda _: Headcount(8, 14)),
        ("voted", lambda _: Headcount(9, 15)),
        ("withheld", lambda _: (3,)),
        ("invalid", lambda election: election.lists[3, 1][:1]),
        ("invalid", lambda election: (bytes(election.definition.padded),)),
        ("questions", lambda election: election.counted.questions[1:]),
        ("questions", changes_first_result(counts=[1])),
        ("questions", changes_first_result(elected=[9])),
        ("questions", changes_first_result(decision="runoff")),
        ("questions", changes_first_result(void=0)),
        ("questions", changes_first_result(blank=-1)),
        ("questions", changes_first_result(write_ins=REVIEWED)),
    ],
)
def test_the_fields_that_need_no_votes_are_checked(booth: Booth, field: str, value):
    record = forge({"count": counts(lambda election: {field: value(election)})})
    assert set(audit_copy(booth, record)["codes"]) == {"outcome-wrong"}


@pytest.mark.parametrize("fields", [{"counts": [1]}, {"write_ins": {"answers": 1, "votes": 1}}])
def test_a_review_with_an_unreadable_result_is_refused(booth: Booth, fields):
    review = written_in.invalid("", written_in.changes_result(**fields))
    assert audit_copy(booth, review.record())["codes"] == ["write-ins-wrong"]


@pytest.mark.parametrize(
    ("until", "is_unsigned"), [("publish", True), ("confirm", True), ("final", False)]
)
def test_a_review_is_unsigned_until_the_nodes_sign_its_confirmation(booth, until, is_unsigned):
    steps = {"announcement": written_in.DEE, "publish": written_in.reviews()}
    record = forge(steps, **written_in.WRITTEN, until=until)
    in_browser = audit_copy(booth, record)
    assert (in_browser["codes"], in_browser["unsigned"]) == ([], is_unsigned)
    assert not booth.run(AUDIT, record=record)["unsigned"]


def test_an_annulment_signs_no_review(booth: Booth):
    in_browser = audit_copy(booth, forge(ANNULS_REVIEW, **written_in.WRITTEN))
    assert (in_browser["codes"], in_browser["unsigned"]) == ([], True)


@pytest.mark.extended
@pytest.mark.parametrize("name", sorted((FORGERIES | WRONG).keys() - {UNREADABLE_DEFINITION}))
def test_both_readers_judge_the_copy_of_a_forgery_alike(booth: Booth, name: str):
    audit_copy(booth, (FORGERIES | WRONG)[name].record())


@pytest.mark.extended
@pytest.mark.parametrize("name", HONEST)
def test_both_readers_judge_the_copy_of_an_honest_record_alike(booth: Booth, name: str):
    after, options = HONEST[name]
    audit_copy(booth, forge(after, **options))
