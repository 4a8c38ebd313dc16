"""Limits of the JSON parser."""

import pytest

from quorate_common.files.parsing import MAX_DIGITS, ParseError, parse_json


@pytest.mark.parametrize("sign", ["", "-"])
def test_a_json_integer_may_have_digits_up_to_the_limit(sign):
    longest = sign + "9" * MAX_DIGITS
    assert parse_json(longest) == int(longest)
    with pytest.raises(ParseError, match=f"a number has more than {MAX_DIGITS} digits"):
        parse_json(longest + "9")
