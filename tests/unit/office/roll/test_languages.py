"""The member list's column of languages."""

from pathlib import Path

import pytest

from quorate_office.roll.csv_import import ListOptions, read_member_list
from quorate_office.roll.languages import parse_language

SPELLINGS = {
    "fr": "fr|FR|fr-CA|fr_FR.UTF-8|French|Français|francais|Französisch|fre|French (Canada)|fr/en",
    "pl": "polski|pol|Polnisch| POLISH |PL - Polski",
    "pt": "pt_BR|Brazilian Portuguese|português",
    "nl": "Dutch|Nederlands|Flemish|Vlaams|dut",
    "it": "włoski|wloski|ita",
    "de": "Deutsch|ger|deu",
    "es": "Español|castellano|es-419",
    "": "|-|n/a|sv|Swedish|Frnch|not French|1|F|#N/A",
}


def read(text, **options):
    return read_member_list(text.encode(), Path("members.csv"), ListOptions(**options))


@pytest.mark.parametrize("language", SPELLINGS)
def test_a_language_is_read_as_people_write_it(language):
    assert not [it for it in SPELLINGS[language].split("|") if parse_language(it) != language]


def test_only_a_mapped_column_is_read_and_an_unknown_language_is_a_note():
    listed = "Name,Language\nAda Ash,fr\nBob Birch,Svenska\nCy Cedar,\n"
    assert not any(each.language for each in read(listed).voters)
    assert [each.code for each in read(listed).findings] == ["csv-unused-columns"]
    found = read(listed, named={"language": "Language"})
    assert [each.language for each in found.voters] == ["fr", "", ""]
    assert [(it.line, it.code, it.wrong) for it in found.findings] == [
        (3, "language-unknown", False)
    ]


def test_an_owner_has_the_first_language_of_their_lines():
    listed = "Name,Shares,Taal\nAda Ash,1,\nAda Ash,2,nl\n"
    assert read(listed, named={"language": "Taal"}, sums_weights=True).voters[0].language == "nl"


def test_column_of_groups_can_be_mapped_as_the_language_too():
    [ada] = read("Name,Group\nAda Ash,French\n", named={"language": "Group"}).voters
    assert (ada.group, ada.language) == ("French", "fr")
