"""Looking up the vocabulary's lists."""

import pytest

from quorate_counting.vocabulary import entries


def test_a_list_that_english_lacks_is_an_error_in_every_language():
    with pytest.raises(KeyError, match=r"answers\.maybe"):
        entries("answers.maybe", "de")
