"""Every file that officers and trustees hand on: read as it was written, and in no other way."""

from collections.abc import Callable
from typing import Protocol, cast

import pytest

from quorate_proto.signing.encoding import from_json, to_json
from quorate_record.crypto.trustee_keys import derive_keys
from quorate_record.formats.setup import Accept
from quorate_record.formats.signed_messages import Signed
from quorate_record.trustees.files import (
    MAX_BYTES,
    Accepted,
    AllAccepted,
    Checked,
    Draft,
    LossObjection,
    PublicKeys,
    RecoveryShares,
    Takeover,
)

ID, E, SIGNATURE = bytes(range(16)), bytes(range(32)), bytes(range(64))


class Paper(Protocol):
    """One of the files."""

    @property
    def written(self) -> bytes:
        """Its bytes."""
        ...


PAPERS: dict[str, tuple[Paper, Callable[[bytes], Paper]]] = {
    "draft": (Draft(ID, "Board 2027", ("Ada", "Bea")), Draft.read),
    "trustee-keys": (PublicKeys(ID, derive_keys(E, ID).public("Ada")), PublicKeys.read),
    "accept": (Accepted(E, Accept(1, SIGNATURE)), Accepted.read),
    "accepts": (AllAccepted(E, (Accept(1, SIGNATURE), Accept(2, SIGNATURE))), AllAccepted.read),
    "checked": (Checked(E, Signed(2, SIGNATURE)), Checked.read),
    "takes": (Takeover(ID, {"layer": 2}), Takeover.read),
    "help": (RecoveryShares(E, 2, b"pieces", Signed(1, SIGNATURE)), RecoveryShares.read),
    "here": (LossObjection({"layer": 2}), LossObjection.read),
}


@pytest.mark.parametrize("kind", PAPERS)
def test_a_trustee_file_round_trips(kind: str) -> None:
    paper, read = PAPERS[kind]
    assert read(paper.written) == paper
    assert read(paper.written).written == paper.written


@pytest.mark.parametrize("kind", PAPERS)
def test_a_file_of_another_kind_or_with_extra_content_is_refused(kind: str) -> None:
    paper, read = PAPERS[kind]
    for other, (elsewhere, _) in PAPERS.items():
        if other != kind:
            with pytest.raises(ValueError, match="kind"):
                read(elsewhere.written)
    members = cast("dict[str, object]", from_json(paper.written))
    with pytest.raises(ValueError, match="more: is not a known field"):
        read(to_json({**members, "more": 1}))
    with pytest.raises(ValueError, match="canonical"):
        read(paper.written + b"\n")


def test_acceptances_must_be_those_of_all_trustees_in_order() -> None:
    first, second = Accept(1, SIGNATURE), Accept(2, SIGNATURE)
    for some in ((second,), (second, first), (first, first)):
        with pytest.raises(ValueError, match="in their order"):
            AllAccepted.read(AllAccepted(E, some).written)


def test_file_over_the_size_limit_is_refused_unread() -> None:
    with pytest.raises(ValueError, match=f"the limit is {MAX_BYTES}"):
        Draft.read(bytes(MAX_BYTES + 1))


def test_draft_with_two_trustees_of_one_name_is_refused() -> None:
    with pytest.raises(ValueError, match="trustees: two have the same name"):
        Draft.read(Draft(ID, "Board 2027", ("Ada", "Ada")).written)
