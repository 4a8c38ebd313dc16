"""A definition is refused if a field is invalid, or contradicts another."""

import re
from dataclasses import replace

import pytest

from quorate_counting.rules import Headcount, Presence
from quorate_proto.signing.encoding import MemberError, from_json, to_json
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.definition import Definition, WeightClass, parse_fingerprint
from quorate_record.formats.meeting_vote import MeetingVote
from quorate_record.formats.signed_messages import Signer
from quorate_record.meetings import EntitledSet, Proxy
from support.sealed.secret_vote import MOTION
from support.trust.stages import DEFINITION_READ as PLAIN

CHAIR = PLAIN.questions[0]
UNWEIGHTED = (replace(CHAIR, weighted=False),)
TESS, TOM, TINA = PLAIN.trustees
FOURTH_TRUSTEE = derive_keys(bytes(32), bytes(16)).public("tara")
NODE_1, NODE_2, _ = PLAIN.nodes
ONE_CLASS = (WeightClass(1, 3),)

ENTITLED = EntitledSet(bytes(16), 1, (1, 2, 3), (), (), Presence(*[Headcount(3, 3)] * 5))
WITH_GUEST = replace(ENTITLED, present=(1, 2), proxies=(Proxy(3, 5, 9),), guests=(5,))
VOTE = MeetingVote(bytes(32), ENTITLED, signature=bytes(64))
MEETING = replace(
    PLAIN, meeting=VOTE, classes=ONE_CLASS, late_roll=False, min_cast=3, small="withhold"
)
BY_HEADS = replace(PLAIN, by_heads=True, classes=ONE_CLASS, questions=UNWEIGHTED)
ELECTORATE = replace(PLAIN, codes="election", late_roll=False, reissues=0)


@pytest.mark.parametrize("definition", [PLAIN, MEETING, BY_HEADS, ELECTORATE])
def test_valid_definition_reads_back(definition: Definition) -> None:
    assert Definition.read(definition.written) == definition


def test_named_voters_leave_the_groups_empty_in_version_6():
    named = Definition.read(replace(ELECTORATE, groups=()).written)
    assert named.has_named_voters
    assert named.version == 6


@pytest.mark.parametrize(
    ("definition", "changes", "problem"),
    [
        (PLAIN, {"classes": PLAIN.classes[::-1]}, "classes: must ascend by weight"),
        (PLAIN, {"classes": ONE_CLASS * 2}, "classes: must ascend by weight"),
        (PLAIN, {"min_class": 3}, "classes: a weight has fewer than 3 holders"),
        (PLAIN, {"groups": ("b", "a")}, "groups: must ascend"),
        (PLAIN, {"groups": ()}, "groups: may be empty only with an electorate"),
        (MEETING, {"groups": (), "codes": "election"}, "groups: may be empty only with an"),
        (PLAIN, {"groups": ("",)}, "groups: must be names of 1 to 256 bytes"),
        (PLAIN, {"groups": ("a" * 257,)}, "groups: must be names of 1 to 256 bytes"),
        (PLAIN, {"groups": (1,)}, "groups: must be names of 1 to 256 bytes"),
        (PLAIN, {"opens_us": PLAIN.ends_us}, "opens: must be before the end"),
        (PLAIN, {"key_holder": "officer"}, "key_holder: must be the only trustee"),
        (PLAIN, {"key_holder": "tess"}, 'key_holder: must be "officer", or missing'),
        (PLAIN, {"small": "ignore"}, "small: must be accept or withhold"),
        (PLAIN, {"padded": 65}, "padded: must be a multiple of 64"),
        (PLAIN, {"questions": (CHAIR,) * 3}, "padded: a ballot may have 67 bytes"),
        (PLAIN, {"questions": (CHAIR,) * 2}, "questions: two have the same id"),
        (PLAIN, {"questions": (MOTION,)}, "questions: only a meeting's vote can have a rule"),
        (PLAIN, {"nodes": (NODE_1, replace(NODE_2, name="n1"))}, "nodes: two have the same name"),
        (PLAIN, {"trustees": (TESS, replace(TOM, name="tess"))}, "trustees: two have the same"),
        (PLAIN, {"auditors": PLAIN.auditors * 2}, "auditors: two have the same name"),
        (PLAIN, {"auditors": (NODE_1,)}, "trustees: a key appears twice"),
        (PLAIN, {"trustees": (replace(TOM, deposit_key=TOM.opening_key),)}, "a key appears twice"),
        (PLAIN, {"nodes": (Signer("n1", bytes(32)),)}, "is a key that anybody can sign for"),
        (PLAIN, {"trustees": (replace(TOM, opening_key=bytes(32)),)}, "not a usable X25519 key"),
        (PLAIN, {"trustees": (replace(TOM, deposit_key=b"\xff" * 32),)}, "not a usable X25519 key"),
        (BY_HEADS, {"classes": PLAIN.classes}, "by_heads: is only for an election that uses no"),
        (BY_HEADS, {"questions": (CHAIR,)}, "by_heads: is only for an election that uses no"),
        (BY_HEADS, {"meeting": VOTE}, "by_heads: is only for an election that uses no"),
        (BY_HEADS, {"codes": "election"}, "by_heads: is not for an election with an electorate"),
        (ELECTORATE, {"codes": "other"}, 'codes: must be "election" or "lasting"'),
        (ELECTORATE, {"questions": UNWEIGHTED}, "classes: must have only the weight 1"),
        (MEETING, {"codes": "election", "latecomers": 1}, "latecomers: must be 0 in a meeting"),
        (MEETING, {"meeting": replace(VOTE, entitled=WITH_GUEST)}, "has guests, and no electorate"),
        (MEETING, {"classes": (WeightClass(1, 4),)}, "classes: must be those of the entitled set"),
        (MEETING, {"meeting": replace(VOTE, by_heads=True)}, "meeting: cannot be by heads"),
        (MEETING, {"late_roll": True}, "late_roll: must be false in a meeting"),
        (MEETING, {"min_cast": 2}, "min_cast: fewer than 3 ballots must stay sealed"),
        (MEETING, {"small": "accept", "questions": UNWEIGHTED}, "min_cast: fewer than 3 ballots"),
        (MEETING, {"trustees": (*PLAIN.trustees, FOURTH_TRUSTEE)}, "trustees: must be at most 3"),
        (MEETING, {"trustees": (TINA,), "key_holder": "officer"}, "key_holder: must be there"),
        (
            MEETING,
            {"trustees": (TINA,), "meeting": replace(VOTE, chair=TINA.signing_key)},
            "key_holder: must be there",
        ),
    ],
)
def test_inconsistent_definition_is_refused(definition: Definition, changes, problem: str) -> None:
    with pytest.raises(MemberError, match=re.escape(problem)):
        Definition.read(replace(definition, **changes).written)


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"suite": [32, 1, 2]}, "suite: must be [32, 1, 1]"),
        ({"version": 2}, "version: must be 1 for what it uses"),
        ({"close_by_hand": False}, "close_by_hand: must be true, or missing"),
        ({"meeting": VOTE.as_json() | {"by_heads": False}}, "by_heads: must be true, or missing"),
        ({"questions": [CHAIR.as_json() | {"text": ""}]}, "definition.questions: text"),
        ({"questions": [CHAIR.as_json() | {"seats": 1}]}, "are not in canonical form"),
        ({"paper": 60}, "definition.paper: is not a known field"),
    ],
)
def test_definition_in_another_encoding_is_refused(changes, problem: str) -> None:
    with pytest.raises(MemberError, match=re.escape(problem)):
        Definition.read(to_json(from_json(PLAIN.written) | changes))


@pytest.mark.parametrize(
    ("typed", "problem"),
    [
        ("A" * 31, "has 32 characters, not 31"),
        ("Ä" * 32, "has 32 characters"),
        ("1" * 32, "has only letters and the digits 2 to 7"),
    ],
)
def test_malformed_fingerprint_is_refused(typed: str, problem: str) -> None:
    with pytest.raises(ValueError, match=problem):
        parse_fingerprint(typed)


def test_keys_can_be_recovered_only_with_three_trustees_outside_a_meeting() -> None:
    assert PLAIN.helpers == 2
    assert replace(PLAIN, trustees=(TESS, TOM)).helpers == 0
    assert MEETING.helpers == 0
