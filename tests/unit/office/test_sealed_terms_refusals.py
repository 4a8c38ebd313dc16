"""An election's file is refused if its terms of secrecy are malformed."""

import pytest

from quorate_office.election_toml import ElectionFileError, read_sealed_terms


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({"sealed": True}, "who opens the ballots"),
        ({"trustees": ["Ada\u202e"]}, "U+202E"),
        ({"trustees": ["Ada"], "late_roll": "no"}, "true or false"),
        ({"trustees": ["Ada"], "auditors": "Eve"}, "a list of at most"),
        ({"trustees": ["Ada"], "auditors": [{"name": "Eve"}]}, "must be {name"),
        ({"trustees": ["Ada"], "wait_last": "2000d"}, "too long"),
    ],
)
def test_malformed_term_is_refused(settings, message):
    with pytest.raises(ElectionFileError) as raised:
        read_sealed_terms(settings)
    assert message in str(raised.value)
