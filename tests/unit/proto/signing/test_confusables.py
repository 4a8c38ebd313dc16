"""A typed name finds the name on the roll that looks the same, and no other."""

import pytest

from quorate_proto.signing.confusables import (
    MAX_SPELLINGS,
    code_spellings,
    find_confusable_pair,
    legibility_error,
    lookalikes,
    skeleton,
)
from support.samples.confusables import TYPED_AND_ENROLLED


@pytest.mark.parametrize(("typed", "enrolled"), TYPED_AND_ENROLLED)
def test_the_name_on_the_roll_is_among_the_spellings(typed: str, enrolled: str) -> None:
    assert lookalikes(typed)[0] == typed
    assert enrolled in lookalikes(typed)
    assert skeleton(typed) == skeleton(enrolled)


def test_an_ordinary_name_has_one_spelling_and_no_name_exceeds_the_limit() -> None:
    assert lookalikes("Zoë Ünsal") == ["Zoë Ünsal"]
    assert len(lookalikes("a'-\"\u06cc\u06a9\u0219\u021b\u0218\u021a" * 25)) <= MAX_SPELLINGS


def test_names_that_look_different_stay_apart() -> None:
    assert len({skeleton(name) for name in ("O'Dowd", "ODowd", "O-Dowd", "Ó'Dowd")}) == 4


def test_name_of_several_words_in_one_case_is_also_tried_capitalized() -> None:
    assert code_spellings("ann o'dowd-lee")[-1] == "Ann O'Dowd-Lee"
    assert code_spellings("ann") == ["ann"]
    assert code_spellings("Ann de Vries") == ["Ann de Vries"]


@pytest.mark.parametrize(
    ("text", "code"),
    [
        ("  ", "only-spaces"),
        ("Ann ", "outer-space"),
        ("A\u3164nn", "invisible-character"),
        ("A\u200bnn", "invisible-character"),
        ("A\u200dnn", "invisible-character"),
        ("\u200d\u0645\u06cc", "invisible-character"),
    ],
)
def test_text_with_characters_that_nobody_sees_is_illegible(text: str, code: str) -> None:
    assert legibility_error(text).code == code


@pytest.mark.parametrize("text", ["", "Ann Lee", "Zoë", "\u0645\u06cc\u200c\u0631"])
def test_ordinary_text_and_a_joiner_inside_a_word_are_legible(text: str) -> None:
    assert legibility_error(text) is None


def test_two_texts_that_look_the_same_are_found() -> None:
    assert find_confusable_pair(["Zoë", "Ann", "Zoe\u0308"]) == ("Zoë", "Zoe\u0308")
    assert find_confusable_pair(["Ann", "Ann", "Zoë"]) is None
