"""A new question is refused while its outcome depends on what the officer has left unsaid."""

from collections import Counter

import pytest

from quorate_client import LocalError
from quorate_client.models import DAY_S
from quorate_office.election_toml import format_election_file, read_draft_file, read_election_file
from quorate_office.roll.voter_counts import require_spelled_groups

HEAD = 'name = "e"\ngroups = ["north", "south"]\nends = 2100-01-01T00:00:00Z\n'
PLAIN = 'title = "Vote"\nsealed = false\n'
HELD = 'key_holder = "officer"\n'
CHAIR = '[[questions]]\ntext = "Chair?"\nchoices = ["Ann", "Ben"]\n'
WHO = '[[questions]]\ntext = "Who?"\n'
THREE = '[[questions]]\ntext = "Elect three"\nchoices = ["Ann", "Ben", "Cyn", "Dee"]\n'


@pytest.fixture
def file(tmp_path):
    def file(text):
        path = tmp_path / "e.toml"
        path.write_text(text, encoding="utf-8")
        return path

    return file


def written_back(file, written):
    text = format_election_file(written.name, written.definition, written.sealed)
    return read_draft_file(file(text))


@pytest.mark.parametrize("terms", [PLAIN, HELD, 'trustees = ["Ida"]\n'])
@pytest.mark.parametrize(
    ("question", "advice"),
    [
        (WHO + 'choices = ["Yes", "No"]\n', 'method = "motion"'),
        (WHO + 'choices = ["Ja", "Nein", "Enthaltung"]\n', 'method = "motion"'),
        (WHO + 'choices = ["Ann", "Ben", "RON"]\nseats = 2\n', 'none_of_the_above = "RON"'),
        (THREE, "seats = 3"),
        (THREE, "seats = 1"),
    ],
)
def test_refusal_has_the_line_that_resolves_it(file, terms, question, advice):
    text = HEAD + terms + CHAIR + question
    with pytest.raises(LocalError, match=r"line \d+: question 2, ") as refusal:
        read_draft_file(file(text))
    assert advice in str(refusal.value)
    assert read_election_file(file(text)).warnings, "an announced election's file is still read"
    written = read_draft_file(file(text + advice))
    assert written_back(file, written) == written


def test_abstain_is_no_candidate_in_one_part_of_a_set(file):
    district = WHO + 'choices = ["Cyn", "Abstain"]\ngroups = ["south"]\n'
    with pytest.raises(LocalError, match="question 2, choices: 'Abstain' would be counted"):
        read_draft_file(file(HEAD + PLAIN + CHAIR + district))


def test_title_speaks_of_the_seats_only_of_a_single_question(file):
    head = HEAD + 'title = "Elect 2 auditors"\nsealed = false\n'
    with pytest.raises(LocalError, match="write seats = 2, or seats = 1"):
        read_draft_file(file(head + CHAIR))
    assert not read_draft_file(file(head + CHAIR + CHAIR + 'groups = ["south"]')).warnings


@pytest.mark.parametrize(
    ("stated", "write_ins", "seconds"),
    [("", "true", DAY_S), ("", "false", 0), ("complaints = 0\n", "true", 0)],
)
def test_key_holder_leaves_a_day_for_complaints_about_write_ins(file, stated, write_ins, seconds):
    written = read_draft_file(file(f"{HEAD}{HELD}{stated}{CHAIR}write_ins = {write_ins}"))
    assert written.sealed.complaints == seconds
    assert written_back(file, written) == written


def test_parts_of_a_set_share_the_time_for_complaints(file):
    district = CHAIR + 'groups = ["south"]\nwrite_ins = true\n'
    written = read_draft_file(file(HEAD + HELD + CHAIR + district))
    assert [part.sealed.complaints for part in written.parts] == [DAY_S, DAY_S]


def test_misspelt_group_is_refused_and_another_empty_one_is_not():
    voters = Counter({("North", 1): 20, ("South", 1): 20, ("Guests", 1): 5})
    for typo in ("Nroth", "north"):
        with pytest.raises(LocalError, match="write North instead"):
            require_spelled_groups([typo, "South"], voters)
    require_spelled_groups(["North", "South", "Youth"], voters)
