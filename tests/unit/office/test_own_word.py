"""A member list's own word for shares is proposed, and no text of a vote escapes it."""

import re
from dataclasses import replace

import pytest

from quorate_counting.definition import Definition
from quorate_counting.publishing.conduct import describe_conduct
from quorate_counting.publishing.desk_facts import NO_FACTS
from quorate_counting.publishing.parts import Part, Phrasing
from quorate_counting.publishing.publication import Publication
from quorate_counting.publishing.turnout import describe_withheld
from quorate_office.i18n import Conventions, read_catalogue, translations
from quorate_office.organisation.own_word import word_in

PLACEHOLDER = re.compile(r"%\(\w+\)s|\{\w*\}")
ABOUT_WEIGHTS = re.compile(r"\b[Ww]eight(s|ing)?\b|Number of votes|counts\s+times")
WITH_WORD = translations("en", Conventions(shares_word="units"))


@pytest.mark.parametrize(
    ("heading", "language", "word"),
    [
        ("Shares", "en", "shares"),
        ("Voting Shares (of 1,000)", "en", "voting shares"),
        ("unit_entitlement in %", "en", "unit entitlement"),
        ("Tantièmes/10000", "fr", "tantièmes"),
        ("Miteigentumsanteile", "de", "Miteigentumsanteile"),
        ("SHARES", "en", "shares"),
        ("MEA", "en", "MEA"),
        ("Weight", "en", ""),
        ("Number of votes", "en", ""),
        ("Stimmgewicht", "de", ""),
        ("Nombre de voix", "fr", ""),
        ("column 3", "en", ""),
        ("%", "en", ""),
        ("=HYPERLINK", "en", ""),
        ("<b>Shares</b>", "en", ""),
    ],
)
def test_heading_gives_the_word_unless_it_only_says_votes(heading, language, word):
    assert word_in(heading, language) == word


@pytest.mark.long
def test_no_text_of_the_desk_or_for_members_says_weight_once_there_is_a_word():
    escaped = []
    for message in read_catalogue("de"):
        if (message.context or "").startswith("trustee:"):  # their page knows no organisation
            continue
        forms = message.id if message.pluralizable else [WITH_WORD.gettext(message.id)]
        escaped += [text for text in forms if ABOUT_WEIGHTS.search(PLACEHOLDER.sub("", text))]
    assert escaped == [], "add them to i18n/desk_shares_texts.py, or to shares_texts.py"


def test_report_names_withheld_weights_with_the_word():
    counted = Publication.from_counts("x", Definition.of_one_choice("x", ["A"], [], 1), [1])
    about_sealed = ("Secret ballot 1234", "Trustees: Ann.", describe_withheld([7], "", str))
    publication = replace(counted, about_sealed=about_sealed, withheld_weights=(7,))
    phrasing = Phrasing(WITH_WORD.gettext, str, str)
    lines = describe_conduct([Part(publication=publication)], NO_FACTS, phrasing).lines
    assert [line for line in lines if "unopened" in line] == [
        "So few ballots had 7 in units that they stay unopened, and don't count."
    ]
