"""A trustee's backup code and key shares are refused unless they are exactly right."""

import pytest

from quorate_proto.signing.codes import ALPHABET
from quorate_proto.signing.encoding import digest, tag
from quorate_record.crypto.trustee_keys import (
    decode_backup_code,
    encode_backup_code,
    make_deposit,
    open_box,
    verify_shares,
)
from support.trust.stages import DEFINITION_READ, desk_of

OWNER, HOLDER = 1, 2
DEPOSIT = make_deposit(DEFINITION_READ, OWNER, desk_of(OWNER).keys)
HOLDERS_BOX, OTHER_BOX = DEPOSIT.boxes


def test_backup_code_with_a_typo_is_refused() -> None:
    code = encode_backup_code(bytes(32))
    assert decode_backup_code(code) == bytes(32)
    with pytest.raises(ValueError, match="a character of the secret is wrong"):
        decode_backup_code("1" + code[1:])


def test_backup_code_whose_padding_is_not_zero_is_refused() -> None:
    characters = "0" * 51 + "1"
    check_character = ALPHABET[digest(tag("trustee-seed") + characters.encode())[0] >> 3]
    with pytest.raises(ValueError, match="this is not a trustee's secret"):
        decode_backup_code(characters + check_character)


@pytest.mark.parametrize(
    ("boxes", "problem"),
    [
        ((OTHER_BOX,), "there must be one box for you"),
        ((HOLDERS_BOX, HOLDERS_BOX), "there must be one box for you"),
        ((OTHER_BOX._replace(to=HOLDER),), "your box does not open"),
    ],
)
def test_deposit_without_exactly_one_box_for_the_holder_is_refused(boxes, problem: str) -> None:
    deposit = DEPOSIT._replace(boxes=boxes)
    assert open_box(DEFINITION_READ, deposit, HOLDER, desk_of(HOLDER).keys.deposit) == problem


@pytest.mark.parametrize(
    ("shares", "problem"),
    [
        (bytes(64), "there must be 1 key shares"),
        (bytes(32), "a key share does not match its commitment"),
    ],
)
def test_shares_that_were_not_committed_to_are_refused(shares: bytes, problem: str) -> None:
    assert verify_shares(DEFINITION_READ, DEPOSIT, HOLDER, shares) == problem
