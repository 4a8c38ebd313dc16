"""The sentences about a secret ballot, which the JSON and CSV exports contain too."""

from unittest.mock import MagicMock

import pytest

from quorate_office import publishing
from quorate_office.i18n import translations
from quorate_record.formats.tally import Outcome


@pytest.fixture
def election(monkeypatch):
    outcome = MagicMock(invalid=(), duplicates=(), withheld=(1000, 2500))
    monkeypatch.setattr(Outcome, "read", lambda _: outcome)
    election = MagicMock(response=MagicMock(unopened=0, copies=0, contested=0))
    election.definition.questions = ()
    election.definition.complaints_s = 0
    return election


def test_exported_weights_have_no_mark_between_thousands(election):
    assert "had weight 1000, 2500 that" in " ".join(publishing.describe_sealed(election))


def test_weights_with_commas_are_listed_with_semicolons(election):
    [sentence] = publishing.describe_irregularities(election, translations("en").gettext)
    assert "had weight 1,000; 2,500 that" in sentence


@pytest.mark.parametrize(
    ("language", "region", "weights", "unopened"),
    [("es", "MX", "1,000; 2,500", "1,200"), ("en", "DE", "1.000, 2.500", "1.200")],
)
def test_sentences_for_members_follow_the_region(election, language, region, weights, unopened):
    election.response.unopened = 1200
    sentences = " ".join(publishing.describe_sealed(election, language, region=region))
    assert f" {weights} " in sentences
    assert f": {unopened}." in sentences
