"""Yes and no in the wrong order: nothing new is signed, and an older election goes on."""

import re
import shlex
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import patch

import pytest

from quorate_cli.main import main
from quorate_client import Client, LocalError, validation
from quorate_counting.questions import Question
from quorate_office.election_toml import ambiguities, read_election_file
from quorate_office.elections import drafting
from quorate_office.meetings import agenda
from quorate_office.roll.credentials import CodeList
from quorate_record.meetings import VoteDraft
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MOTION = '[[questions]]\ntext = "Les comptes ?"\nmethod = "motion"\nchoices = {}\n'
WRONG = '["Contre", "Pour"]'
UNKNOWN = '["Kyllä", "Ei"]'
PLAIN = 'title = "Comptes"\nsealed = false\n'
YES_OR_NO = Question("q1", "Fee?", ("Yes", "No"), "plurality")
WARNING = "the answers were in the wrong order"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("answers")
    (folder / "members.csv").write_text("name\nAda\nBob\n")
    with LocalCluster(folder / "cluster", nodes=1):
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(folder / "cluster")]) == 0
        yield folder


@pytest.fixture
def client(folder):
    with Client(folder / "cluster") as client:
        yield client


@pytest.fixture
def run(folder, capsys, monkeypatch):
    monkeypatch.chdir(folder)
    monkeypatch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))

    def run(line, status=0):
        code = main(shlex.split(line))
        printed = capsys.readouterr()
        assert code == status, printed
        return " ".join((printed.out + printed.err).split())

    return run


@contextmanager
def as_older_release():
    with (
        patch.object(validation, "answer_order"),
        patch.object(ambiguities, "check_answer_order"),
        patch.object(ambiguities, "unsure", return_value=[]),
    ):
        yield


def election_file(name, choices, terms=PLAIN):
    ends = (datetime.now(UTC) + timedelta(days=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    head = f'name = "{name}"\ngroups = ["members"]\nends = {ends}\n'
    head += f"close_by_hand = true\n{terms}"
    file = Path(f"{name}.toml")
    file.write_text(head + MOTION.format(choices), encoding="utf-8")
    return file


def meeting_file(name, choices):
    text = f'name = "{name}"\ngroups = ["members"]\n{MOTION.format(choices)}'
    Path(f"{name}.toml").write_text(text, encoding="utf-8")
    return f"{name}.toml"


@pytest.mark.parametrize("terms", [PLAIN, 'trustees = ["Ida", "Jo", "Kim"]\n'])
def test_a_draft_in_the_wrong_order_is_refused_with_its_line(run, client, terms):
    file = election_file("wrong", WRONG, terms)
    error = run(f"election draft {file}", 6)
    assert "question 1, choices: must be the words for Yes, No, Abstain" in error
    assert ", line " in error
    written = read_election_file(file)
    with pytest.raises(LocalError, match="'Contre' would count as Yes"):
        client.put_draft("wrong", written.definition)
    with pytest.raises(LocalError, match="'Contre' would count as Yes"):
        client.define_sealed(written, bytes(16), {})


def with_named_answers(file):
    """Name the answers of a file in the order of their list."""
    text = Path(file).read_text("utf-8")
    named = re.sub(r'choices = \[(".*"), (".*")\]', r"yes = \1\nno = \2", text)
    Path(file).write_text(named, "utf-8")
    return file


def test_unknown_words_are_shown_with_their_reading(run):
    reading = "Kyllä counts as Yes. Ei counts as No."
    assert reading in run(f"election draft {with_named_answers(election_file('unknown', UNKNOWN))}")
    assert reading in run("election announce unknown --yes")
    assert reading in run(f"meeting create {with_named_answers(meeting_file('kokous', UNKNOWN))}")


@pytest.mark.parametrize("terms", [PLAIN, 'key_holder = "officer"\n'])
def test_unknown_words_are_refused_until_they_are_named(run, terms):
    file = election_file("unsure", UNKNOWN, terms)
    assert 'yes = "Kyllä" and no = "Ei"' in run(f"election draft {file}", 6)
    assert "warning" not in run(f"election draft {with_named_answers(file)}")


def test_ambiguous_file_is_refused_without_the_draft_command_too(run, client, folder):
    held = election_file("held", UNKNOWN, 'key_holder = "officer"\n')
    assert "only their order says" in run(f"election announce {held} --yes", 6)
    written = read_election_file(election_file("direct", UNKNOWN))
    with pytest.raises(LocalError, match="only their order says"):
        drafting.save_draft(client, folder, written)
    with pytest.raises(LocalError, match="only their order says"):
        drafting.create(client, written)


def test_older_draft_with_yes_and_no_as_candidates_does_not_open(run, client):
    definition = read_election_file(election_file("older", UNKNOWN)).definition
    [warning] = client.put_draft("older", replace(definition, questions=(YES_OR_NO,))).warnings
    assert "Yes and No would be counted like candidates" in warning
    assert 'write method = "motion"' in run("election announce older --yes", 6)


@pytest.mark.parametrize("terms", [PLAIN, 'key_holder = "officer"\n'])
def test_election_with_a_misspelt_group_does_not_open(run, terms):
    file = election_file("typo", '["Yes", "No"]', terms)
    file.write_text(file.read_text().replace('["members"]', '["membres"]'))
    name = file
    if terms == PLAIN:
        run(f"election draft {file}")
        name = "typo"
    assert "write members instead" in run(f"election announce {name} --yes", 6)


def test_create_makes_a_motion_of_yes_and_no_and_a_tie_rejects_it(run, client):
    create = "election create --group members --for 1h --lasting-codes"
    assert "remove it" in run(f"{create} chair --choice Ann --choice Abstain", 6)
    assert "seats = 2" in run(f"{create} 'Elect 2 auditors' --choice Ann --choice Ben", 6)
    run(f"{create} fee --choice No --choice Yes --close-when-all-voted")
    for name, choice in (("Ada", "Yes"), ("Bob", "No")):
        Path("code").write_text(CodeList(Path("letters.csv"))[name].code)
        run(f"vote fee {choice} --code-from code")
    assert client.get_election("fee").turnout.voted == 2
    assert "Rejected: 1 yes, 1 no" in run("election result fee --wait")


def test_meeting_refuses_new_ambiguous_votes_and_keeps_those_that_it_has(run, client):
    file = Path("kept.toml")
    head = 'name = "kept"\ngroups = ["members"]\n'
    vote = '[[questions]]\ntext = "Fee?"\nchoices = ["Yes", "No"]\n'
    file.write_text(head + vote)
    assert 'write method = "motion"' in run(f"meeting create {file}", 6)
    file.write_text(head)
    run(f"meeting create {file}")
    draft = VoteDraft("Fee?", (YES_OR_NO,))
    with pytest.raises(LocalError, match="like candidates"):
        agenda.add_vote(client, client.get_meeting("kept"), draft)
    assert "leave out --candidate" in run("meeting add kept Fee? --candidate Yes --candidate No", 2)
    two = "meeting add kept 'Elect two' --candidate Ann --candidate Ben --candidate Cyn"
    assert "--seats 2" in run(two, 2)

    assert client.put_vote("kept", draft)  # as an older release did
    file.write_text(head + vote)
    run(f"meeting create {file}")
    run(f"{two} --seats 2")
    assert "remove it" in run("meeting reword kept 2 --candidate Ann --candidate Abstain", 2)
    run("meeting reword kept 1 --position 2")


@pytest.mark.usefixtures("run")
def test_a_program_is_warned_of_unknown_words_unless_it_has_checked_them(client):
    definition = read_election_file(election_file("program", UNKNOWN)).definition
    [warning] = client.put_draft("program", definition).warnings
    assert "'Kyllä' counts as Yes" in warning
    assert not client.put_draft("checked", definition, answers_checked=True).warnings


def test_a_meetings_answers_are_named_by_options(run):
    file = meeting_file("liitto", UNKNOWN)
    assert "question 1: only their order says" in run(f"meeting create {file}", 6)
    run(f"meeting create {with_named_answers(file)}")
    listed = run("meeting add liitto Merge? --method motion --candidate Keep --candidate Merge", 2)
    assert "name them with --yes-answer and --no-answer" in listed
    run("meeting add liitto Merge? --yes-answer Keep --no-answer Merge")
    named = run("meeting reword liitto 2 --yes-answer Merge --no-answer Keep")
    assert "Merge counts as Yes. Keep counts as No." in named
    assert "position" not in named
    assert "Stay counts as No." in run("meeting reword liitto 2 --no-answer Stay")
    assert "--no-answer" in run("meeting add liitto Sell? --yes-answer Sell", 2)


def test_a_show_of_hands_refuses_a_word_that_could_mean_either_answer(run):
    file = meeting_file("fusion", '["Against the merger", "For the merger"]')
    run(f"meeting create {with_named_answers(file)}")
    run("meeting begin fusion")
    run("meeting check-in fusion Ada Bob")
    assert "--total" in run("meeting hands fusion 1 --for 2 --yes", 2)
    assert "Rejected" in run("meeting hands fusion 1 --total 'For the merger=2' --yes")
    run("meeting end fusion --yes")


def test_an_older_draft_is_not_announced_and_an_older_election_warns(run, client, folder):
    with as_older_release():
        file = election_file("old", WRONG, PLAIN + 'codes = "lasting"\n')
        drafting.save_draft(client, folder, read_election_file(file))
    assert "'Contre' would count as Yes" in run("election announce old --yes", 6)
    with as_older_release():
        run("election announce old --yes")
    voter = client.voter_by_code(code=CodeList(Path("letters.csv"))["Ada"].code)
    assert client.cast_vote("old", [[0]], by=voter)
    run("election close old --yes")
    result = run("election result old --wait")
    assert "Adopted" in result
    assert WARNING in result
    with officer_at_desk(folder) as officer:
        assert WARNING in officer.open("/result?name=old")


def test_a_meetings_motion_is_refused_when_it_is_prepared_or_opened(run, client):
    file = meeting_file("ag", WRONG)
    assert "'Contre' would count as Yes" in run(f"meeting create {file}", 6)
    assert "ag" not in [meeting.name for meeting in client.list_meetings()]
    with as_older_release():
        run(f"meeting create {file}")
    run("meeting begin ag")
    run("meeting check-in ag Ada Bob")
    assert "'Contre' would count as Yes" in run("meeting open ag", 6)
    with as_older_release():
        run("meeting hands ag 1 --total Contre=2 --yes")
    run("meeting minutes ag --output minutes.html")
    assert WARNING in Path("minutes.html").read_text(encoding="utf-8")
