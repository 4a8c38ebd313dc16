"""Yes and no in the wrong order: nothing new is signed, and an older election goes on."""

import shlex
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest.mock import patch

import pytest

from quorate_cli.main import main
from quorate_client import Client, LocalError, validation
from quorate_office.election_toml import read_election_file
from quorate_office.elections import drafting
from quorate_office.roll.credentials import CodeList
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MOTION = '[[questions]]\ntext = "Les comptes ?"\nmethod = "motion"\nchoices = {}\n'
WRONG = '["Contre", "Pour"]'
UNKNOWN = '["Kyllä", "Ei"]'
PLAIN = 'title = "Comptes"\nsealed = false\n'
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
    with patch.object(validation, "answer_order"):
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


def test_unknown_words_are_shown_with_their_reading(run):
    reading = "Kyllä counts as Yes. Ei counts as No."
    assert reading in run(f"election draft {election_file('unknown', UNKNOWN)}")
    assert reading in run("election announce unknown --yes")
    assert reading in run(f"meeting create {meeting_file('kokous', UNKNOWN)}")


@pytest.mark.parametrize("terms", [PLAIN, 'key_holder = "officer"\n'])
def test_unknown_words_get_a_warning_until_they_are_named(run, terms):
    file = election_file("unsure", UNKNOWN, terms)
    printed = run(f"election draft {file}")
    assert "warning: question 1: by position alone, 'Kyllä' counts as Yes" in printed
    assert 'yes = "Kyllä" no = "Ei"' in printed
    named = file.read_text("utf-8").replace(f"choices = {UNKNOWN}", 'yes = "Kyllä"\nno = "Ei"')
    file.write_text(named, "utf-8")
    assert "position" not in run(f"election draft {file}")


@pytest.mark.usefixtures("run")
def test_a_program_is_warned_of_unknown_words_unless_it_has_checked_them(client):
    definition = read_election_file(election_file("program", UNKNOWN)).definition
    [warning] = client.put_draft("program", definition).warnings
    assert "'Kyllä' counts as Yes" in warning
    assert not client.put_draft("checked", definition, answers_checked=True).warnings


def test_a_meetings_answers_are_named_by_options(run):
    assert "warning: liitto-1: by position" in run(
        f"meeting create {meeting_file('liitto', UNKNOWN)}"
    )
    listed = run("meeting add liitto Merge? --method motion --candidate Keep --candidate Merge")
    assert "name them with --yes-answer and --no-answer" in listed
    named = run("meeting reword liitto 2 --yes-answer Merge --no-answer Keep")
    assert "Merge counts as Yes. Keep counts as No." in named
    assert "position" not in named
    assert "Stay counts as No." in run("meeting reword liitto 2 --no-answer Stay")
    assert "--no-answer" in run("meeting add liitto Sell? --yes-answer Sell", 2)


def test_a_show_of_hands_refuses_a_word_that_could_mean_either_answer(run):
    file = meeting_file("fusion", '["Against the merger", "For the merger"]')
    run(f"meeting create {file}")
    run("meeting begin fusion")
    run("meeting check-in fusion Ada Bob")
    assert "--total" in run("meeting hands fusion 1 --for 2 --yes", 2)
    assert "Rejected" in run("meeting hands fusion 1 --total 'For the merger=2' --yes")
    run("meeting end fusion --yes")


def test_an_older_draft_is_not_announced_and_an_older_election_warns(run, client, folder):
    with as_older_release():
        drafting.save_draft(client, folder, read_election_file(election_file("old", WRONG)))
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
