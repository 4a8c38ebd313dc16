"""The totals of a show of hands are refused unless they fit the vote."""

import pytest

from quorate_counting.rules import Headcount
from quorate_proto.signing.encoding import FieldReader, MemberError
from quorate_record.offline_votes import Hands


@pytest.mark.parametrize("total", [-1, True, "1", 2**53])
def test_total_that_is_no_whole_number_from_zero_is_refused(total: object) -> None:
    with pytest.raises(MemberError, match="heads: must have only whole numbers from 0"):
        Hands.read(FieldReader({"heads": [1, total]}))


def test_totals_exceed_the_voters_by_heads_or_by_weight() -> None:
    assert not Hands((2, 1), (4, 1)).exceeds(Headcount(3, 5))
    assert Hands((2, 2), (3, 2)).exceeds(Headcount(3, 5))
    assert Hands((2, 1), (5, 1)).exceeds(Headcount(3, 5))
