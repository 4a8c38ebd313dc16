"""Detection of invisible characters and confusable names."""

import unicodedata

import pytest

from quorate_node.application.validation import find_confusables
from quorate_proto.signing.confusables import find_confusable_pair, legibility_error, visual_form
from quorate_replication.state.collections import SortedMap

NFD = unicodedata.normalize("NFD", "Zoë")


@pytest.mark.parametrize(
    "text",
    [
        "Ada",
        "O'Brien",
        "選挙 2027",
        "Zoë",
        NFD,
        "\N{BALLOT BOX WITH BALLOT}\N{VARIATION SELECTOR-16}",
        "\N{MAN}\N{ZERO WIDTH JOINER}\N{WOMAN}",
        "\u0645\u06cc\u200c\u062e\u0648\u0627\u0647\u0645",  # a Persian word with a non-joiner
        "",  # for the state machine to refuse, as what is too long
        " " * 300,
    ],
)
def test_legible_text_is_accepted(text: str) -> None:
    assert legibility_error(text) is None


@pytest.mark.parametrize(
    "text",
    [
        " ",
        "\u3000\u00a0",
        "B ",
        " B",
        "B\n",
        "a\x00b",
        "a\x1b[31mb",
        "B\u3164",
        "B\u2800",
        "B\u200b",
        "a\u200db",
        "a\u202eb",
        "B\u00ad",
        "B\ufeff",
        "B\ue000",
        "B\u0378",  # unassigned in every version
        "B\u034f",
    ],
)
def test_invisible_characters_are_reported(text: str) -> None:
    assert legibility_error(text)


@pytest.mark.parametrize("other", [NFD, "Zoë ", " Zoë", "Zoë\u3000 ", "Zoë\ufe0f"])
def test_two_ways_to_write_one_name_look_the_same(other: str) -> None:
    assert visual_form(other) == visual_form("Zoë")
    assert find_confusable_pair(["Ada", "Zoë", "Bea", other]) == ("Zoë", other)
    names = SortedMap[int]()
    for name in ("Ada", "Zoe", "Zoëlla", "Zoë", other):
        names[name] = 1
    assert other in find_confusables("Zoë", names)
    assert "Zoë" in find_confusables(other, names)


def test_distinct_names_are_not_confusable() -> None:
    assert find_confusable_pair(["a", "A", "aa", "a b", "ab"]) is None
    names = SortedMap[int]()
    for number in range(3000):
        names[f"{number}"] = 1
    assert list(find_confusables("12", names)) == []
