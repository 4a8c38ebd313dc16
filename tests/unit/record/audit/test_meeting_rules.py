"""Each rule of `audit.meeting`, on an entitled set in which guest 5 represents member 2."""

from dataclasses import replace

import pytest

from quorate_counting.rules import Headcount, Presence
from quorate_proto.signing.electorate import GUEST, MEMBER
from quorate_proto.signing.encoding import digest, from_json, to_base64, to_json
from quorate_record.audit.meeting import are_last_terms, log_problems, roll_problems, terms_problems
from quorate_record.formats import archive
from quorate_record.meetings import EntitledSet, Proxy, card_group

MEETING_ID = bytes(16)
MEMBERS = Headcount(2, 4)
PRESENCE = Presence(MEMBERS, Headcount(1, 1), Headcount(1, 3), Headcount(0, 0), Headcount(2, 4))
ENTITLED = EntitledSet(MEETING_ID, 1, (1,), (Proxy(2, 5, 9),), (), PRESENCE, {2: 3}, guests=(5,))
ROLL = {1: (MEMBER, 1), 2: (MEMBER, 3), 5: (GUEST, 1), 9: (card_group(MEETING_ID), 3)}
NOT_A_GUEST = "number 5 holds a proxy as a guest, and is not a guest"
NOT_A_CARD = "number 9 is not a voting card of this meeting"


@pytest.mark.parametrize(
    ("changes", "problems"),
    [
        ({}, []),
        ({1: None}, ["number 1 is present or represented, and is not a member"]),
        ({2: (GUEST, 3)}, ["number 2 is present or represented, and is not a member"]),
        ({5: None}, [NOT_A_GUEST]),
        ({5: (MEMBER, 1)}, [NOT_A_GUEST]),
        ({9: None}, [NOT_A_CARD]),
        ({9: (card_group(b"another meeting"), 3)}, [NOT_A_CARD]),
        (
            {2: (MEMBER, 4)},
            [
                "the entitled set has other weights than the roll",
                "the entitled set has totals that do not follow from the roll",
            ],
        ),
    ],
)
def test_entitled_set_is_compared_with_the_roll(changes, problems) -> None:
    assert list(roll_problems(ENTITLED, [MEMBER], (ROLL | changes).get, MEMBERS)) == problems


def meeting_row(what: str, **fields: object):
    return what, {"meeting": to_base64(MEETING_ID), **fields}


PROXY = meeting_row("meeting-proxy", member=2, holder=5, card=9)
OPENING = meeting_row("meeting-open", vote="boat", entitled=to_base64(ENTITLED.digest))
NOT_OPENED = "no officer has opened the vote with this entitled set"
NOT_LINKED = "no officer has signed that card 9 stands for member 2 alone"


@pytest.mark.parametrize(
    ("rows", "problems"),
    [
        ([PROXY, OPENING], []),
        ([PROXY], [NOT_OPENED]),
        ([PROXY, meeting_row("meeting-open", vote="boat", entitled="other")], [NOT_OPENED]),
        ([PROXY, ("meeting-open", OPENING[1] | {"vote": "roof"})], [NOT_OPENED]),
        ([PROXY, ("meeting-open", OPENING[1] | {"meeting": "other"})], [NOT_OPENED]),
        ([OPENING, PROXY], [NOT_LINKED]),
        ([PROXY, meeting_row("meeting-proxy", member=1, holder=5, card=9), OPENING], [NOT_LINKED]),
    ],
)
def test_entitled_set_is_compared_with_the_audit_log(rows, problems) -> None:
    assert list(log_problems(ENTITLED, "boat", rows)) == problems


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"max_proxies": "2"}, "max_proxies: must be a whole number from 0 to 100"),
        ({"max_proxies": 1}, "member 1 holds 2 proxies, and the terms allow 1"),
        ({"audience": "public"}, "its field audience does not match the definition"),
        ({"charter": {}}, "its field charter does not match the definition"),
        ({"codes": "lasting"}, "its field codes does not match the definition"),
        ({"groups": ["others"]}, "its field groups does not match the definition"),
        ({"id": ""}, "its field id does not match the definition"),
        ({"officers_see_voters": True}, "officers_see_voters does not match the definition"),
        ({"paper": True}, "its field paper does not match the definition"),
    ],
)
def test_terms_that_contradict_the_vote_are_found(audited_record, changes, problem) -> None:
    record = audited_record("version-4-electorate-meeting")
    terms = to_json(from_json(record.files[archive.TERMS]) | changes)
    (only_problem,) = terms_problems(record.definition, record.definition.meeting.entitled, terms)
    assert problem in only_problem


def test_terms_must_have_the_weight_unit_of_the_vote(audited_record) -> None:
    record = audited_record("version-4-electorate-meeting")
    definition = replace(record.definition, weight_unit="0.1")
    problems = terms_problems(definition, definition.meeting.entitled, record.files[archive.TERMS])
    assert list(problems) == ["its field weight_unit does not match the definition"]


LAST = to_base64(digest(b"terms"))


@pytest.mark.parametrize(
    ("chain", "is_valid"),
    [
        ([("", "first"), ("first", LAST)], True),
        ([("", "first"), ("other", LAST)], False),
        ([("", "first"), ("first", ""), ("", LAST)], False),
        ([("", LAST), (LAST, "later")], False),
    ],
    ids=["a chain", "a gap", "deleted in between", "replaced"],
)
def test_terms_must_end_an_unbroken_chain_of_signed_rows(chain, is_valid: bool) -> None:
    rows = [("meeting", {"replaces": replaces, "terms": terms}) for replaces, terms in chain]
    assert are_last_terms(b"terms", rows) == is_valid
