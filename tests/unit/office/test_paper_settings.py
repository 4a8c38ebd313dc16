"""Paper, double majorities and roll calls in the files of elections and meetings."""

from pathlib import Path

import pytest

from quorate_client import LocalError
from quorate_office.election_toml import format_election_file, read_election_file
from quorate_office.meetings.meeting_toml import read_meeting_file

DAY_S = 86_400
TOP = 'name = "agm"\ngroups = ["members"]\n'
PLAIN = 'title = "AGM"\nsealed = false\nends = 2100-01-01T00:00:00Z\nweighted = true\n'
MOTION = '\n[[questions]]\ntext = "Sell?"\nmethod = "motion"\n'


def file_with(folder: Path, settings: str, question: str = "") -> Path:
    (path := folder / "agm.toml").write_text(TOP + settings + MOTION + question)
    return path


@pytest.mark.parametrize(
    ("value", "seconds"), [("true", 7 * DAY_S), ('"36h"', 36 * 3600), ("false", 0)]
)
def test_paper_and_both_majorities_are_read_and_written_back(tmp_path, value, seconds):
    both = 'majority = { at_least = "2/3", by = "both" }'
    path = file_with(tmp_path, f'{PLAIN}paper = {value}\nweight_unit = "0.01"', both)
    definition = read_election_file(path).definition
    [question] = definition.questions
    assert (definition.paper_s, definition.weight_unit) == (seconds, "0.01")
    assert question.heads_majority == question.majority is not None
    path.write_text(format_election_file("agm", definition))
    assert read_election_file(path).definition == definition


@pytest.mark.parametrize(
    ("settings", "question", "error"),
    [
        ("paper = 7", "", r'line 7: paper.*"7d"'),
        ('paper = "91d"', "", "at most 90 days"),
        ("", 'majority = { at_least = "2/3", by = "heads" }', 'line 11: .*"both"'),
        ("", 'majority = { by = "both" }\nweighted = false', "line 11: .*weighted = true"),
        ("", "roll_call = true", "belongs to the election: above the first"),
    ],
)
def test_a_wrong_setting_is_explained(tmp_path, settings, question, error):
    with pytest.raises(LocalError, match=error):
        read_election_file(file_with(tmp_path, PLAIN + settings, question))


def test_meeting_may_have_paper_a_roll_call_and_a_double_majority(tmp_path):
    question = 'roll_call = true\nmajority = { by = "both" }'
    meeting = read_meeting_file(file_with(tmp_path, "paper = true\nweighted = true", question))
    assert meeting.terms.paper
    assert meeting.votes[0].draft.roll_call
    assert meeting.votes[0].draft.questions[0].heads_majority


def test_a_roll_call_is_never_secret(tmp_path):
    with pytest.raises(LocalError, match=r"line \d+: .*roll_call.*remove one"):
        read_meeting_file(file_with(tmp_path, "", "roll_call = true\nsecret = true"))
