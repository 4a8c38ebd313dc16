"""Each rule of `RollAuditor`, broken by one row that follows a valid roll."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from quorate_counting.rules import Presence
from quorate_proto.signing.electorate import MEMBER, OWN_KEYS
from quorate_proto.signing.roll import (
    Act,
    Add,
    Change,
    NewKeys,
    Reissue,
    Remove,
    batch_row,
    keys_row,
)
from quorate_record.audit.officers import REGISTRAR
from quorate_record.audit.roll import ListedVoter, RollAuditor, RollEntry, list_differences
from quorate_record.formats.definition import Definition
from quorate_record.formats.meeting_vote import MeetingVote
from quorate_record.formats.signed_messages import Head
from quorate_record.meetings import EntitledSet, card_group
from support.sealed.people import public, signing_key
from support.trust.stages import DEFINITION_READ

SIGNER = bytes(16)
GOOD_SIGNATURE = b"good"
OFFICERS = SimpleNamespace(
    known={SIGNER},
    signed=lambda _by, _message, signature, role: signature == GOOD_SIGNATURE and role == REGISTRAR,
)
MEETING_ID = bytes(range(16))
CARD = card_group(MEETING_ID)

ROLL = replace(DEFINITION_READ, reissues=1)
ELECTORATE = replace(ROLL, codes="election", latecomers=1)
ENTITLED = EntitledSet(MEETING_ID, 0, (), (), (), Presence())
MEETING = replace(ELECTORATE, meeting=MeetingVote(bytes(32), ENTITLED))

Row = Act | bytes
"""A change, which gets a batch of its own, or a complete row."""


def key(purpose: str, number: int, version: int) -> bytes:
    return public(signing_key(purpose, number, version))


def add(number: int, group: str = MEMBER, weight: int = 1) -> Add:
    return Add(number, group, weight, key("login", number, 1), key("ballot", number, 1), bytes(32))


def reissue(number: int, version: int = 2) -> Reissue:
    return Reissue(number, version, key("login", number, version), key("ballot", number, version))


def new_keys(number: int, version: int = 2, *, false: int = -1, signatures: int = 3) -> bytes:
    """Return the row of a voter's own keys. `false` is the index of an invalid signature."""
    keys = NewKeys(*reissue(number, version))
    signers = [
        signing_key("ballot", number, 1),
        signing_key("login", number, version),
        signing_key("ballot", number, version),
    ]
    if false >= 0:
        signers[false] = signing_key("somebody else")
    signed = [signer.sign(keys.message(ROLL.cluster)) for signer in signers]
    return keys_row(keys, signed[:signatures])


def problems_of_last(definition: Definition, early: list[Row], late: list[Row]) -> list[str]:
    """Return the last row's problems. The definition's head is between `early` and `late`."""
    rows: list[bytes] = []
    batches = 0
    for row in early + late:
        if isinstance(row, bytes):
            rows.append(row)
        else:
            batches += 1
            rows.append(batch_row([row.write()], SIGNER, batches, GOOD_SIGNATURE))
    auditor = RollAuditor(replace(definition, roll=Head(len(early), bytes(32))), OFFICERS)
    problems = list(auditor.problems(rows))
    assert all(index == len(rows) - 1 for index, _ in problems)
    return [problem for _, problem in problems]


ONE_VOTER = [add(1).write()]
NOT_SIGNED = "voter 1 has not signed their new keys"


@pytest.mark.parametrize(
    ("rows", "problem"),
    [
        ([b'{"acts":[]}'], "batch.acts: has 0 entries"),
        ([b'{"act":"dance"}'], "new keys.act: is not a change of the roll"),
        ([batch_row(ONE_VOTER, SIGNER, 2, GOOD_SIGNATURE)], "is batch 2, where 1 must be"),
        ([batch_row(ONE_VOTER, SIGNER, 1, b"bad")], "is not signed by a registrar"),
        ([batch_row(ONE_VOTER, b"x" * 16, 1, GOOD_SIGNATURE)], "whose certificate is not here"),
        ([add(1), add(2)._replace(number=1)], "number 1 is assigned twice"),
        ([add(1), add(2)._replace(ballot_key=add(1).login_key)], "a key is on the roll twice"),
        ([add(1), reissue(1)._replace(login_key=add(1).login_key)], "a key is on the roll twice"),
        ([add(2)._replace(login_key=key("login", 1, 2)), add(1), new_keys(1)], "on the roll twice"),
        ([add(1)._replace(ballot_key=bytes(32))], "a key that anybody can sign for"),
        ([Remove(1)], "number 1 is not on the roll"),
        ([add(1), Remove(1), Change(1, MEMBER, 1)], "number 1 is not on the roll"),
        ([add(1), reissue(1, 3)], "the keys of voter 1 must have version 2"),
        ([add(1), new_keys(1), reissue(1, 3)], "had made their own keys"),
        ([new_keys(1)], "number 1 is not on the roll"),
        ([add(1), Remove(1), new_keys(1)], "number 1 is not on the roll"),
        ([add(1), new_keys(1, 3)], "the keys of voter 1 must have version 2"),
        ([add(1), new_keys(1, false=0)], NOT_SIGNED),
        ([add(1), new_keys(1, false=1)], NOT_SIGNED),
        ([add(1), new_keys(1, false=2)], NOT_SIGNED),
        ([add(1), new_keys(1, signatures=2)], NOT_SIGNED),
    ],
)
def test_invalid_row_before_the_freeze_is_found(rows: list[Row], problem: str) -> None:
    (only_problem,) = problems_of_last(ROLL, rows, [])
    assert problem in only_problem


@pytest.mark.parametrize(
    ("definition", "late", "problem"),
    [
        (ROLL, [new_keys(1)], "a voter's new keys, after the freeze"),
        (ROLL, [Remove(1)], "a remove of voter 1, after the freeze"),
        (ROLL, [Change(1, MEMBER, 3)], "a change of voter 1, after the freeze"),
        (ROLL, [reissue(1), reissue(1, 3)], "more than 1 letters replaced since the freeze"),
        (ELECTORATE, [Remove(1)], "number 1 is changed or removed after the announcement"),
        (ELECTORATE, [add(2), add(3)], "more than 1 voters added since the announcement"),
        (ELECTORATE, [add(2, weight=2)], "number 2 is added with weight 2, which nobody else has"),
    ],
)
def test_forbidden_change_after_the_definition_is_found(definition, late, problem) -> None:
    assert problems_of_last(definition, [add(1)], late) == [problem]


@pytest.mark.parametrize(
    ("definition", "rows", "problem"),
    [
        (ELECTORATE, [add(1), new_keys(1)], "is not a batch"),
        (ELECTORATE, [add(1, CARD)], "number 1 is of an unknown kind"),
        (ELECTORATE, [add(2), add(1)], "number 1 is not in ascending order"),
        (ELECTORATE, [add(1), reissue(1)], "number 1 is changed before the announcement"),
        (MEETING, [add(1), Change(1, OWN_KEYS, 1)], "number 1 changes its kind"),
        (MEETING, [add(1, OWN_KEYS), reissue(1)], "voter 1 had made their own keys"),
        (MEETING, [add(1), Remove(1), reissue(1)], "number 1 is not on the roll"),
        (MEETING, [add(1, CARD), Remove(1), Change(1, CARD, 1)], "number 1 is not on the roll"),
    ],
)
def test_invalid_row_of_an_electorate_is_found(definition, rows, problem) -> None:
    (only_problem,) = problems_of_last(definition, rows, [])
    assert problem in only_problem


def test_meeting_may_bring_back_a_removed_member_and_add_members_in_any_order() -> None:
    assert problems_of_last(MEETING, [add(2), add(1), Remove(1), Change(1, MEMBER, 1)], []) == []


def test_removed_and_erased_voters_are_no_difference_from_the_list() -> None:
    removed = RollEntry(MEMBER, 1, bytes(32), bytes(32), since=0, is_removed=True)
    erased = ListedVoter(name="", salt=b"", weight="")
    assert list(list_differences({1: removed}, {2: erased})) == []
