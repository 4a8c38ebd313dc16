"""The audit of a meeting's secret vote, and the second reader's, on honest and cheated records."""

import json
from dataclasses import replace

import pytest

from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.audit.audit import audit
from quorate_record.audit_request import AuditRequest, run_audit
from quorate_record.formats import archive
from quorate_record.formats.charter import Charter
from quorate_record.formats.definition import Definition
from support import second_reader
from support.sealed.memory_cluster import VOTERS
from support.sealed.secret_vote import CARD, CHEATS, SecretVote, cheated_record, honest_record
from support.second_reader import meeting
from support.second_reader.basis import WrongError

CHARTER = SecretVote().charter
PINNED = CHARTER.hash[:20]


@pytest.mark.parametrize(
    ("weighted", "weights", "expected"),
    [
        (False, [1], {"counts": [3, 2, 0], "base": 6, "decision": "rejected"}),
        # The two ballots of weight 1 stay sealed.
        (True, [1, 3], {"counts": [6, 3, 0], "base": 12, "decision": "rejected"}),
    ],
)
def test_an_honest_vote_passes_with_the_meetings_fingerprint(weighted, weights, expected):
    written = honest_record(weighted=weighted)
    report, record = audit(archive.read(written), e=PINNED)
    assert (report.findings, report.is_anchored) == ([], True)
    assert second_reader.wrong(written) == ""
    assert [each.weight for each in record.definition.classes] == weights
    [result] = record.outcome.questions
    assert {name: result[name] for name in expected} == expected
    assert result["quorum"] == {
        "heads": {"entitled": 8, "needed": 4, "voted": 7},
        "weight": {"entitled": 14, "needed": 7, "voted": 13},
        "met": True,
    }


def test_voting_cards_need_not_be_on_the_registrars_list():
    rows = "".join(f"{number},{name},\n" for number, name in enumerate(VOTERS, 1))
    letters = {"letters.csv": f"number,name,salt\n{rows}".encode()}
    report = run_audit(AuditRequest(records={"r": honest_record()}, e=PINNED, letters=letters))
    assert report.findings == []
    assert any(note.endswith("which are not people: 1.") for note in report.notes)


def test_the_fingerprint_of_another_meeting_is_refused():
    other = replace(CHARTER, trustees=CHARTER.trustees[:2])
    report, _ = audit(archive.read(honest_record()), e=other.hash[:20])
    assert report.is_other
    assert Charter.read(other.written) == other


@pytest.mark.parametrize("cheat", CHEATS)
def test_both_audit_implementations_find_a_forged_meeting_vote(cheat):
    written = cheated_record(cheat)
    report, _ = audit(archive.read(written), e=PINNED)
    assert any(cheat in finding.what for finding in report.findings), report.findings
    assert report.is_anchored is (cheat != "chair's key")
    assert second_reader.wrong(written)


@pytest.mark.parametrize(
    "change",
    [
        {"present": [1, 2, 3, 6, 7, 8]},  # a member and their card
        {"proxies": [[8, 1, CARD], [8, 2, CARD + 1]]},  # two cards of one member
        {"proxies": [[5, 8, CARD + 1], [8, 1, CARD]]},  # a chain
    ],
)
def test_a_definition_has_a_member_or_their_card_never_both(change):
    vote = SecretVote()
    vote.define()
    definition = json.loads(vote.definition.written)
    definition["meeting"]["entitled"] |= change
    with pytest.raises(ValueError, match="proxies: "):
        Definition.read(to_json(definition))
    with pytest.raises(WrongError, match=r"card|order|holder"):
        meeting.check_definition(definition)


@pytest.mark.parametrize(
    "change",
    [
        {"min_cast": 1},
        {"small": "accept", "version": 4},
        {"late_roll": True},
        {"key_holder": "officer"},
    ],
)
def test_a_chair_cannot_weaken_the_rules(change):
    vote = SecretVote()
    vote.define()
    with pytest.raises(ValueError, match=r"min_cast|late_roll|key_holder"):
        Definition.read(to_json(from_json(vote.definition.written) | change))
