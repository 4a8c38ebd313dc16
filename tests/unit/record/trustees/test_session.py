"""Trustees accept and check, before anybody votes."""

from dataclasses import replace

import pytest

from quorate_record.crypto import hpke
from quorate_record.crypto.trustee_keys import make_deposit
from quorate_record.formats import archive
from quorate_record.formats.definition import Definition
from quorate_record.formats.setup import Announcement
from quorate_record.trustees.files import AllAccepted
from quorate_record.trustees.session import RefusedError, accept, check, opens_test_box
from support.trust import member
from support.trust.stages import DEFINITION_READ, VECTORS, E, desk_of

ANNOUNCED = Announcement.read(member(archive.ANNOUNCEMENT))
ACCEPTED = AllAccepted(E, ANNOUNCED.accepts)


def another_definition() -> Definition:
    return replace(DEFINITION_READ, title="Another one")


@pytest.mark.parametrize("trustee", [1, 2, 3])
def test_an_acceptance_has_the_same_bytes_on_every_machine(trustee: int) -> None:
    first, second = desk_of(trustee, accepted=False), desk_of(trustee, accepted=False, copy=True)
    made = accept(first, DEFINITION_READ)
    assert made.accept == ANNOUNCED.accepts[trustee - 1]
    assert accept(first, DEFINITION_READ) == accept(second, DEFINITION_READ) == made


def test_a_key_accepts_only_one_definition() -> None:
    desk = desk_of(1, accepted=False)
    accept(desk, DEFINITION_READ)
    with pytest.raises(RefusedError, match="signing two would count as cheating"):
        accept(desk, another_definition())
    assert accept(desk, DEFINITION_READ).e == E


def test_a_trustee_refuses_a_definition_with_other_keys_or_another_id() -> None:
    tess, tom, tina = DEFINITION_READ.trustees
    forged = replace(tess, deposit_key=tom.signing_key[::-1])
    with pytest.raises(RefusedError, match="your keys are not in the definition"):
        accept(desk_of(1, accepted=False), replace(DEFINITION_READ, trustees=(forged, tom, tina)))
    with pytest.raises(RefusedError, match="another election"):
        accept(desk_of(1, accepted=False), replace(DEFINITION_READ, election_id=bytes(16)))


@pytest.mark.parametrize("trustee", [1, 2, 3])
def test_check_signs_complete_acceptances(trustee: int) -> None:
    desk = desk_of(trustee)
    assert check(desk, ACCEPTED).checked == ANNOUNCED.checked[trustee - 1]
    assert check(desk, ACCEPTED) == check(desk, ACCEPTED)


def test_check_is_refused_while_an_acceptance_is_missing_or_unsigned() -> None:
    with pytest.raises(RefusedError, match="tina has not accepted"):
        check(desk_of(1), AllAccepted(E, ANNOUNCED.accepts[:2]))
    spoilt = replace(ANNOUNCED.accepts[1], signature=bytes(64))
    others = (ANNOUNCED.accepts[0], spoilt, ANNOUNCED.accepts[2])
    with pytest.raises(RefusedError, match="tom has not signed"):
        check(desk_of(1), AllAccepted(E, others))


def test_check_is_refused_if_a_share_does_not_match_its_commitment() -> None:
    desk, liar = desk_of(1), desk_of(2)
    deposit = ANNOUNCED.accepts[1].deposit
    assert deposit is not None
    lie = deposit._replace(commitments=deposit.commitments[::-1])
    accepted = replace(ANNOUNCED.accepts[1], deposit=lie)
    signature = liar.keys.signing.sign(accepted.message(DEFINITION_READ))
    accepted = replace(accepted, signature=signature)
    with pytest.raises(RefusedError, match="key backup of tom is invalid"):
        check(desk, AllAccepted(E, (ANNOUNCED.accepts[0], accepted, ANNOUNCED.accepts[2])))


def test_the_key_test_decrypts_a_test_message_but_no_ballot() -> None:
    desk, ballot = desk_of(1), VECTORS["ballots"][0]
    assert not opens_test_box(desk, bytes.fromhex(ballot["c"][0]))


def test_check_is_refused_before_a_definition_is_accepted() -> None:
    with pytest.raises(RefusedError, match="has accepted no definition yet"):
        check(desk_of(1, accepted=False), ACCEPTED)


def test_check_refuses_the_acceptances_of_another_definition() -> None:
    with pytest.raises(RefusedError, match="for a different definition than yours"):
        check(desk_of(1), replace(ACCEPTED, e=bytes(32)))


def with_second_acceptance(trustee: int) -> AllAccepted:
    """Return the acceptances after a trustee signed again, with the shares of another seed."""
    keys = desk_of(trustee).keys._replace(seed=bytes(32))
    accepts = list(ANNOUNCED.accepts)
    second = replace(accepts[trustee - 1], deposit=make_deposit(DEFINITION_READ, trustee, keys))
    signature = keys.signing.sign(second.message(DEFINITION_READ))
    accepts[trustee - 1] = replace(second, signature=signature)
    return AllAccepted(E, tuple(accepts))


def test_check_refuses_another_acceptance_under_the_trustees_own_key() -> None:
    with pytest.raises(RefusedError, match="your own acceptance is not the one that you made"):
        check(desk_of(1), with_second_acceptance(1))


def test_check_signs_only_one_set_of_acceptances() -> None:
    session = desk_of(1)
    check(session, ACCEPTED)
    with pytest.raises(RefusedError, match="somebody accepted twice"):
        check(session, with_second_acceptance(2))


def test_check_is_refused_if_the_key_fails_its_test(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hpke, "unseal", lambda *_: None)
    with pytest.raises(RefusedError, match="your key does not open what was sealed for it"):
        check(desk_of(1), ACCEPTED)


def test_sections_of_a_signing_log_keep_their_entries_apart() -> None:
    log = desk_of(1).signing_log
    assert log.section("boat").record_once("opens 1", b"first") == b"first"
    assert log.section("boat").record_once("opens 1", b"second") == b"first"
    assert log.section("boat").keys == ["opens 1"]
    assert log.section("roof").get("opens 1") is None
    assert not log.section("roof").is_key_copy
    assert desk_of(1, copy=True).signing_log.section("roof").is_key_copy
