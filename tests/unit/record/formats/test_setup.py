"""An announcement needs valid acceptances, deposits and signatures, and no others."""

from dataclasses import replace

import pytest

from quorate_proto.signing.encoding import MemberError, from_json, to_json
from quorate_record.formats import archive
from quorate_record.formats.charter import is_signed_by_chair
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import (
    Accept,
    Announcement,
    Deposit,
    acceptance_gaps,
    announcement_extras,
    announcement_gaps,
    check_acceptance,
    trustee_gaps,
)
from support.trust import member
from support.trust.stages import DEFINITION_READ, desk_of

ANNOUNCEMENT = Announcement.read(member(archive.ANNOUNCEMENT))
DEPOSIT = ANNOUNCEMENT.accepts[0].deposit
FIRST_BOX, SECOND_BOX = DEPOSIT.boxes


def acceptance(definition: Definition, deposit: Deposit | None) -> Accept:
    """Return the first trustee's validly signed acceptance with any deposit."""
    unsigned = Accept(1, b"", deposit)
    return replace(unsigned, signature=desk_of(1).keys.signing.sign(unsigned.message(definition)))


@pytest.mark.parametrize(
    ("deposit", "problem"),
    [
        (None, "must deposit their key"),
        (DEPOSIT._replace(trustee=2), "has deposited the key of another"),
        (DEPOSIT._replace(boxes=(SECOND_BOX, FIRST_BOX)), "one box for each other trustee"),
        (DEPOSIT._replace(commitments=DEPOSIT.commitments[1:]), "it must have 2 commitments"),
        (
            DEPOSIT._replace(boxes=(FIRST_BOX, SECOND_BOX._replace(sealed=b""))),
            "the box for trustee 3 must have 80 bytes",
        ),
    ],
)
def test_acceptance_without_a_valid_deposit_is_refused(deposit, problem: str) -> None:
    assert problem in check_acceptance(DEFINITION_READ, acceptance(DEFINITION_READ, deposit))


def test_one_of_two_trustees_must_not_deposit_their_key() -> None:
    definition = replace(DEFINITION_READ, trustees=DEFINITION_READ.trustees[:2])
    assert check_acceptance(definition, acceptance(definition, None)) == ""
    assert (
        check_acceptance(definition, acceptance(definition, DEPOSIT)) == "can't deposit their key"
    )


def test_acceptances_must_ascend_without_repetition() -> None:
    accepts = ANNOUNCEMENT.accepts
    for wrong_order in (accepts[::-1], (accepts[0], *accepts)):
        assert acceptance_gaps(DEFINITION_READ, wrong_order) == [
            "acceptances must ascend by trustee, nobody twice"
        ]


def test_announcement_without_a_trustees_check_has_a_gap() -> None:
    announcement = replace(ANNOUNCEMENT, checked=ANNOUNCEMENT.checked[1:])
    assert announcement_gaps(DEFINITION_READ, announcement) == [
        "trustee tess has not signed their check"
    ]


def test_acceptance_of_somebody_who_is_no_trustee_is_an_extra() -> None:
    announcement = replace(ANNOUNCEMENT, accepts=(Accept(4, bytes(64)),), checked=())
    assert announcement_extras(DEFINITION_READ, announcement) == [
        "an acceptance is not from a trustee"
    ]


@pytest.mark.parametrize("emptied", ["accepts", "checked"])
def test_meetings_vote_must_have_no_trustees_signatures(stored_record, emptied: str) -> None:
    definition = Definition.read(stored_record("version-4-meeting")[archive.DEFINITION])
    announcement = replace(ANNOUNCEMENT, **{emptied: ()})
    assert trustee_gaps(definition, announcement) == ["a meeting's vote has no acceptances"]


def test_election_outside_a_meeting_is_not_signed_by_a_chair() -> None:
    assert is_signed_by_chair(DEFINITION_READ) is False


def test_list_of_signatures_must_ascend_without_repetition() -> None:
    document = from_json(ANNOUNCEMENT.written)
    for wrong_order in (document["nodes"][::-1], document["nodes"][:1] * 2):
        with pytest.raises(MemberError, match="nodes: must ascend by node, nobody twice"):
            Announcement.read(to_json(document | {"nodes": wrong_order}))


def test_signature_under_a_number_beyond_the_signers_does_not_count() -> None:
    nodes = tuple(signed._replace(by=signed.by + 3) for signed in ANNOUNCEMENT.nodes)
    assert announcement_gaps(DEFINITION_READ, replace(ANNOUNCEMENT, nodes=nodes)) == [
        "0 of 3 nodes have signed: no majority"
    ]
