"""The lines that name candidates in BLT files."""

import pytest

from quorate_counting.formats.candidate_names import (
    MAX_CHARACTERS,
    parse_candidate,
    split_name_line,
)


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("a" * (MAX_CHARACTERS + 1), "a name and a party may have at most 1000 characters"),
        ('"Ann" "Green" "Ben"', "there should be a name in quotes"),
        ('" "', "there should be a name in quotes"),
        ("' '", "there should be a name in quotes"),
        ('"Ann', "a quote is not closed"),
    ],
    ids=["too-long", "three-texts", "no-text", "only-a-space", "open-quote"],
)
def test_a_line_that_is_not_a_name_and_a_party_is_refused(line, reason):
    with pytest.raises(ValueError, match=reason):
        split_name_line(line)


def test_a_party_without_a_name_is_refused():
    with pytest.raises(ValueError, match="there should be a name between the quotes"):
        parse_candidate([",Green", "Green"])
