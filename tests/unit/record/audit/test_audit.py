"""The audit's findings in a copy of a good record that has one thing altered."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from quorate_proto.signing.encoding import from_json, to_base64, to_json
from quorate_record.audit import officers
from quorate_record.audit.audit import audit, board_problems, witness
from quorate_record.audit.report import Report
from quorate_record.formats import archive
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import Definition, WeightClass
from support.sealed.people import authority, signing_key
from support.trust.stages import DEFINITION_READ, E, about, stage, whole, with_act

Files = dict[str, bytes]
Alteration = Callable[[Files], object]


def remove(*names: str) -> Alteration:
    return lambda files: [files.pop(name) for name in names]


def put(name: str, content: bytes) -> Alteration:
    return lambda files: files.update({name: content})


def edit(name: str, change: Callable[[Any], object]) -> Alteration:
    """Change a JSON file's value in place."""

    def alter(files: Files) -> None:
        document = from_json(files[name])
        change(document)
        files[name] = to_json(document)

    return alter


def remove_line(name: str, index: int) -> Alteration:
    def alter(files: Files) -> None:
        lines = files[name].splitlines(keepends=True)
        del lines[index]
        files[name] = b"".join(lines)

    return alter


def redefine(**changes: object) -> Alteration:
    return put(archive.DEFINITION, replace(DEFINITION_READ, **changes).written)


def findings_of(report: Report) -> str:
    return "\n".join(f"{finding.where} {finding.what}" for finding in report.findings)


BOARD_FILES = (archive.BOARD, archive.BOARD_ROWS)
FALSE_SIGNATURE = {"signature": to_base64(bytes(64))}


@pytest.mark.parametrize(
    ("alter", "finding"),
    [
        (redefine(ca=bytes(32)), "certificates.json is from a different CA"),
        (remove_line(archive.ROLL, 2), "roll.jsonl does not begin with the definition's roll"),
        (redefine(classes=(WeightClass(1, 7),)), "has weights that do not match the roll"),
        (remove(*BOARD_FILES), "has rows after the definition's, and there is no board yet"),
        (remove_line(archive.BOARD_ROWS, 0), "board.json was signed for another board.jsonl"),
        (remove_line(archive.ROLL, -1), "board.json was signed for another roll.jsonl"),
        (remove_line(archive.ACTIONS, 0), "board.json was signed for another actions.jsonl"),
        (remove_line(archive.ACTIONS, 1), "its action is not the one in the audit log"),
        (
            edit(archive.BOARD, lambda board: board["actions"].update(count=2)),
            "board.json was not made when the election closed",
        ),
        (
            edit(archive.BOARD, lambda board: board["signatures"][0].update(FALSE_SIGNATURE)),
            "board.json 1 signatures are invalid",
        ),
        (
            edit(archive.BOARD, lambda board: board.update(signatures=[])),
            "board.json 0 of 3 nodes have signed it: no majority",
        ),
        (
            edit(archive.ANNOUNCEMENT, lambda announcement: announcement.update(nodes=[])),
            "announcement.json 0 of 3 nodes have signed: no majority",
        ),
        (
            edit(archive.ANNOUNCEMENT, lambda signed: signed["nodes"][0].update(FALSE_SIGNATURE)),
            "announcement.json 1 signatures are invalid",
        ),
    ],
)
def test_altered_record_up_to_the_board_gives_its_finding(alter: Alteration, finding: str) -> None:
    files = stage(0)
    alter(files)
    report, _ = audit(whole(files), e=E)
    assert finding in findings_of(report)
    assert report.parties == []


def append_action(files: Files) -> None:
    files.update(with_act(files, "lengthen", about(opening_days=99)))


def attest_confirmation_as_outcome(files: Files) -> None:
    files[archive.OUTCOME_SIGNED] = files[archive.FINAL]


def attest_outcome_as_final(files: Files) -> None:
    files[archive.FINAL] = files[archive.OUTCOME_SIGNED]


LAST_LAYER = (archive.account_name(3, 3), archive.list_name(3, 3))


@pytest.mark.parametrize(
    ("alter", "findings"),
    [
        (
            remove(*LAST_LAYER),
            [
                "layer-3/weight-3.json is missing, although the layer has other weights",
                "outcome.json is present before all layers were opened",
                "outcome.json is about different lists",
            ],
        ),
        (remove(archive.OUTCOME), ["or the outcome is missing, and officers published it"]),
        (remove(archive.OUTCOME_SIGNED), ["or the outcome is missing, and officers published it"]),
        (
            edit(archive.OUTCOME, lambda outcome: outcome.update(withheld=[3])),
            ["was counted wrongly: withheld", "the officers' action names a different outcome"],
        ),
        (attest_confirmation_as_outcome, ["signatures.json its action is not in the audit log"]),
        (
            remove_line(archive.ACTIONS, -2),
            ["outcome-signatures.json its action is not in the audit log"],
        ),
        (remove_line(archive.ACTIONS, -1), ["final.json its action is not in the audit log"]),
        (attest_outcome_as_final, ["final.json is not the first action that confirms or annuls"]),
        (append_action, ["actions.jsonl continues after the final action, row 7"]),
    ],
)
def test_altered_final_record_gives_its_findings(stored_record, alter, findings) -> None:
    files = stored_record("tiny")
    alter(files)
    report, _ = audit(whole(files), e=E)
    for finding in findings:
        assert finding in findings_of(report)


def before_the_board(files: Files) -> Files:
    names = (archive.DEFINITION, archive.CERTIFICATES, archive.ELECTORATE, archive.ACTIONS)
    return {name: files[name] for name in (*names, archive.TERMS)}


@pytest.mark.parametrize(
    ("alter", "finding"),
    [
        (remove(archive.TERMS), "terms.json is missing"),
        (put(archive.TERMS, b"{}"), "does not have the terms that an officer signed last"),
        (put(archive.ACTIONS, b""), "actions.jsonl lacks the announcement"),
    ],
)
def test_altered_record_of_a_meeting_gives_its_finding(stored_record, alter, finding) -> None:
    files = before_the_board(stored_record("version-4-electorate-meeting"))
    alter(files)
    assert finding in findings_of(audit(files)[0])


def unannounced(rows: int) -> Files:
    """Return the record before the nodes signed the announcement, with some rows of its log."""
    files = stage(0, rows)
    remove(archive.ANNOUNCEMENT, *BOARD_FILES)(files)
    remove_line(archive.ROLL, -1)(files)
    return whole(files)


@pytest.mark.parametrize(
    ("rows", "stage_reached"),
    [
        (1, "defined, and not announced yet: nobody may vote"),
        (2, "an officer has announced it, and most nodes have yet to sign that"),
    ],
)
def test_record_without_a_signed_announcement_lets_nobody_vote(rows, stage_reached) -> None:
    report, _ = audit(unannounced(rows), e=E)
    assert report.reached.startswith(stage_reached)


def test_outcome_without_an_officers_action_is_not_published(stored_record) -> None:
    files = stage(3, rows=5) | {archive.OUTCOME: stored_record("tiny")[archive.OUTCOME]}
    report, _ = audit(whole(files), e=E)
    assert report.is_good
    assert report.reached == "counted, and not published by the officers yet"


def test_certificate_that_signed_nothing_is_found() -> None:
    files = unannounced(2)
    files[archive.ACTIONS] = b""
    files[archive.ROLL] = b""
    assert "of the certificates signed nothing" in findings_of(audit(whole(files))[0])


@pytest.mark.parametrize(
    ("anchor", "finding"),
    [
        ({"ca": officers.read(officers.write(authority()[1], [])).authority}, "of another CA"),
        ({"e": bytes(20)}, "is another election"),
        ({"e": E[:19]}, "is another election"),
    ],
    ids=["another CA", "another fingerprint", "a shortened fingerprint"],
)
def test_record_that_does_not_match_the_trust_anchor_is_refused(anchor, finding) -> None:
    report, _ = audit(unannounced(2), **anchor)
    assert finding in findings_of(report)
    assert report.is_other
    assert not report.is_anchored


def test_matching_ca_gives_no_finding_but_does_not_identify_the_election() -> None:
    report, _ = audit(unannounced(2), ca=DEFINITION_READ.ca)
    assert report.is_good
    assert not report.is_anchored


@pytest.mark.parametrize(
    ("row_changes", "entry_changes", "problem"),
    [
        ({"number": 99}, {}, "number 99 is not on the roll"),
        ({}, {"is_removed": True}, "number 1 is not on the roll"),
        ({}, {"ballot_key": bytes(32)}, "the key is not the current key of number 1"),
        ({"weight": 3}, {}, "number 1 has weight 1, not 3"),
        ({}, {"group": "guests"}, "number 1 may not vote here"),
        ({"weight": 2}, {"weight": 2}, "number 1 may not vote here"),
        ({}, {"since": 3}, "number 1 came on the roll too late"),
        ({"ballot": b"short"}, {}, "a ballot has 208 bytes, and this 5"),
        ({"signature": bytes(64)}, {}, "voter 1 has not signed it"),
    ],
)
def test_invalid_ballot_on_the_board_is_found(audited_record, row_changes, entry_changes, problem):
    tiny = audited_record("tiny")
    row = tiny.rows[0]._replace(**row_changes)
    record = replace(tiny, definition=replace(tiny.definition, late_roll=False), rows=[row])
    people = {1: replace(tiny.people[1], **entry_changes)}
    assert (0, problem) in board_problems(record, people)


def test_second_ballot_of_a_voter_is_found(audited_record) -> None:
    tiny = audited_record("tiny")
    record = replace(tiny, rows=[tiny.rows[0]] * 2)
    assert list(board_problems(record, tiny.people)) == [
        (1, "is not in ascending order of voter numbers")
    ]


def test_only_a_named_auditor_can_witness_and_only_at_two_steps(audited_record) -> None:
    tiny = audited_record("tiny")
    key = signing_key("auditor")
    with pytest.raises(ValueError, match="does not belong to an auditor"):
        witness(tiny, key, now_us=1)

    auditor = replace(tiny.definition.auditors[0], key=key.public_key().public_bytes_raw())
    record = replace(tiny, definition=replace(tiny.definition, auditors=(auditor,)))
    with pytest.raises(ValueError, match="nothing to witness now"):
        witness(record, key, now_us=1)


def test_vote_with_the_meetings_charter_but_not_its_chairs_signature_is_refused(stored_record):
    files = before_the_board(stored_record("version-4-electorate-meeting"))
    forged = replace(Definition.read(files[archive.DEFINITION]), title="forged")
    files[archive.DEFINITION] = forged.written
    report, _ = audit(files, e=Charter.of(forged).hash)
    assert "definition.json is not signed by the meeting's chair" in findings_of(report)
    assert report.is_other
    assert not report.is_anchored
