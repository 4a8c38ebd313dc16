"""A file names what its answers mean, and a list of unsure ones is refused."""

import json
import re

import pytest

from quorate_client import LocalError
from quorate_office.election_toml import format_election_file, read_draft_file
from quorate_office.meetings.meeting_toml import read_meeting_file

ELECTION = 'name = "e"\ntitle = "E"\ngroups = ["g"]\nends = 2100-01-01T00:00:00Z\nsealed = false\n'
QUESTION = '[[questions]]\ntext = "Amend?"\n'
MOTION = 'method = "motion"\n'
EACH = 'method = "yes-no-abstain"\nchoices = ["Ann"]\n'
NAMED = 'no = "Keep"\nyes = "Amend"\n'
REVERSED = [
    ("Against the amendment", "For the amendment"),
    ("Reject", "Approve"),
    ("I do not agree", "I agree"),
    ("Yes", "Of course"),
    ("Ablehnen", "Annehmen"),
    ("Ich bin nicht dafür", "Ich bin dafür"),
    ("Estoy en contra", "Estoy a favor"),
    ("Je rejette", "J'approuve"),
    ("Non approvo", "Approvo"),
    ("Niet akkoord", "Akkoord"),
    ("Nie zgadzam się", "Zgadzam się"),
    ("Não aprovo", "Aprovo"),
    ("Ei", "Kyllä"),
    ("反对", "赞成"),
    ("👎", "👍"),
    ("0", "1"),
]


@pytest.fixture
def read(tmp_path):
    def read(lines):
        file = tmp_path / "e.toml"
        file.write_text(ELECTION + QUESTION + lines, encoding="utf-8")
        return read_draft_file(file)

    return read


def listed(key, *names):
    return f"{key} = {json.dumps(names, ensure_ascii=False)}\n"


@pytest.mark.parametrize(
    ("lines", "answers"),
    [
        (MOTION + NAMED, ("Amend", "Keep")),
        (NAMED + 'abstain = "Pass"', ("Amend", "Keep", "Pass")),
        (EACH + NAMED, ("Keep", "Abstain", "Amend")),
        (EACH + NAMED + 'abstain = "Pass"', ("Keep", "Pass", "Amend")),
        (MOTION + listed("choices", "Oui, j'approuve", "Non"), ("Oui, j'approuve", "Non")),
    ],
)
def test_named_and_sure_answers_get_no_warning_also_when_written_back(
    read, tmp_path, lines, answers
):
    written = read(lines)
    [question] = written.definition.questions
    assert (question.grades or question.choices) == answers
    assert not written.warnings
    copy = tmp_path / "copy.toml"
    copy.write_text(format_election_file("e", written.definition), encoding="utf-8")
    assert read_draft_file(copy) == written
    assert not read_draft_file(copy).warnings


def options_for(read, lines):
    """Return the lines of each option that the refusal of these lines offers."""
    with pytest.raises(LocalError, match="only their order says") as refusal:
        read(lines)
    _, _, advice = str(refusal.value).partition(" with the lines ")
    return [option.replace('" and ', '"\n') for option in advice.split(", or with ")]


@pytest.mark.parametrize(("first", "second"), REVERSED)
def test_an_unsure_list_is_refused_with_the_lines_for_each_meaning(read, first, second):
    options = options_for(read, MOTION + listed("choices", first, second))
    choices = [read(MOTION + lines).definition.questions[0].choices for lines in options]
    assert choices == ([(first, second)] if first == "Yes" else [(first, second), (second, first)])


def test_unsure_grades_are_refused_too(read):
    _, swapped = options_for(read, EACH + listed("grades", "Approve", "Pass", "Reject"))
    assert read(EACH + swapped).definition.questions[0].grades == ("Reject", "Pass", "Approve")


@pytest.mark.parametrize(
    ("lines", "problem"),
    [
        ('yes = "Amend"', "line 6: question 1, no: is missing"),
        ('yes = true\nno = "Keep"', "line 8: question 1, yes: must be the answer"),
        ('yes = ""\nno = "Keep"', "line 8: question 1, yes: "),
        ('yes = "Keep"\nno = "Keep"', "line 9: question 1, no ('Keep'): appears twice"),
        (f'yes = "Go"\nno = "{"x" * 300}"', "line 9: question 1, no ('xxx"),
        ('yes = "Contre"\nno = "Pour"', "line 8: question 1, yes ('Contre'): voters would read"),
        (MOTION + NAMED + listed("choices", "Amend", "Keep"), "choices: cannot stand beside"),
        (NAMED + listed("choices", "Ann", "Ben"), "only for the methods motion and yes-no-abstain"),
        ('method = "irv"\n' + NAMED, "only for the methods"),
        ('method = "moton"\n' + NAMED, "method ('moton'): must be one of"),
        ('for = "Amend"', "perhaps yes"),
    ],
)
def test_a_mistake_in_the_named_form_is_refused_at_its_key(read, lines, problem):
    with pytest.raises(LocalError, match=re.escape(problem)):
        read(lines)


def test_a_meetings_file_names_answers_and_finds_a_list_ambiguous(tmp_path):
    file = tmp_path / "agm.toml"
    unsure = MOTION + listed("choices", "Keep", "Amend")
    file.write_text(f'name = "agm"\ngroups = ["g"]\n{QUESTION}{NAMED}{QUESTION}{unsure}')
    written = read_meeting_file(file)
    assert written.votes[0].draft.questions[0].choices == ("Amend", "Keep")
    assert not written.votes[0].ambiguities
    [ambiguity] = written.votes[1].ambiguities
    assert ambiguity.reason.code == "answers-unnamed"
