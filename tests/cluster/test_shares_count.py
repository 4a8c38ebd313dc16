"""With a key holder, every ballot of unequal shares counts by every door, but never one or two."""

import json
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, SealedStage
from quorate_office.election_toml import read_election_file
from quorate_office.elections.runoff import inherited_terms
from quorate_office.letters.mailing import LetterElection
from quorate_office.letters.small_print import small_print
from quorate_office.letters.wording import Wording
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import printing
from quorate_office.paper.poll import Poll
from quorate_office.roll.credentials import open_codes
from quorate_office.sealed import announcing
from quorate_office.sealed.setup_folder import SetupFolder
from quorate_office.sealed.setups import find_sealed
from quorate_office.votes.lookup import look_up
from quorate_replication.storage.data_dir import BOOTSTRAP_MARKER
from support.clubs.districts import Union
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MEMBERS = """name,group,weight
Ada,north,110
Bob,north,120
Cyd,north,130
Dan,south,140
Eve,south,150
Flo,south,160
"""
MOTION = '[[questions]]\ntext = "Repair the roof?"\nmethod = "motion"\n'
KEY_HOLDER = "Secret ballot, but an officer or whoever runs the servers could find out your vote."
SHARES = (
    "Votes count by shares. The totals can give your vote away, and whoever recounts may see it."
)
EVERY_BALLOT = ("accept", 1)


@contextmanager
def club(folder, data_format=None):
    (folder / "members.csv").write_text(MEMBERS)
    cluster = LocalCluster(folder / "cluster", nodes=1)
    if data_format:
        [settings] = cluster.folder.rglob("node.toml")
        settings.with_name("hold.toml").write_text(f"max_format = {data_format}\n")
        marker = cluster.data("n1") / BOOTSTRAP_MARKER
        marker.write_text(json.dumps(json.loads(marker.read_text()) | {"format": data_format}))
    with cluster:
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(cluster.folder)]) == 0
        with officer_at_desk(folder) as desk:
            yield desk


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("shares")


@pytest.fixture(scope="module")
def desk(folder):
    with club(folder) as desk:
        yield desk


@pytest.fixture
def client(desk, folder, monkeypatch):  # noqa: ARG001 - the desk's fixture starts the cluster
    monkeypatch.chdir(folder)
    with Client("cluster") as client:
        yield client


@pytest.fixture
def terminal(capsys):
    return Desk(capsys)


def write(name, settings="", questions=MOTION):
    ends = (datetime.now(UTC) + timedelta(days=3)).replace(microsecond=0)
    Path(f"{name}.toml").write_text(
        f'name = "{name}"\ngroups = ["north", "south"]\nends = {ends.isoformat()}\n'
        f'key_holder = "officer"\nclose_by_hand = true\nweighted = true\n'
        f"{settings}{questions}"
    )
    return f"{name}.toml"


def save_at_desk(desk, title, **given):
    desk.open("/draft/new?template=motion")
    fields = {"title": title, "sealed": "officer", "q0.text": "Repair?", "weighted": "yes"}
    return desk.press("Save and check", fields | {"groups": "north"} | given)


def announce(client, file):
    definition = announcing.announce(client, SetupFolder(Path(file)), makes_key=True).definition
    return definition.small, definition.min_class


def vote(client, name, voters, choice=0):
    codes = codes_of(client, Path(), name)
    for voter in voters:
        file = Path(f"{name}.{voter}")
        by = client.voter_by_code(code=codes[voter])
        client.seal_vote(client.get_sealed_election(name), [[choice]], file, by=by)
        assert client.cast_sealed(file).is_cast


def test_desk_and_file_count_every_ballot_and_say_so(client, terminal, desk):
    assert SHARES in desk.open("/draft/new?template=motion")
    check_page = save_at_desk(desk, "desk")
    assert "cannot be opened" not in check_page
    assert check_page.count(SHARES) == 1
    preview = desk.follow("See the ballot")
    assert f"{KEY_HOLDER} {SHARES}" in preview
    assert "More about this election" not in preview
    assert announce(client, "desk.toml") == EVERY_BALLOT

    printed = terminal.type("election", "announce", write("file"), "--yes")
    assert SHARES in printed
    assert "warning: all weights differ" not in printed
    terminal.type("election", "announce", "file.toml", "--yes")  # the file still describes it
    vote(client, "file", ["Ada", "Bob", "Cyd"])
    terminal.type("election", "close", "file", "--yes")
    terminal.type("election", "open", "file", "--yes")
    assert "360" in terminal.type("election", "result", "file")


@pytest.mark.usefixtures("client")
def test_check_page_of_a_set_says_what_shares_give_away(desk):
    for_north = '[[questions]]\ntext = "Paint?"\nmethod = "motion"\ngroups = ["north"]\n'
    page = desk.open(f"/secret?file={write('wards', questions=MOTION + for_north)}")
    assert "Who gets which questions" in page
    assert page.count(SHARES) == 1


def test_paper_ballot_and_small_print_say_each_risk_once(client):
    announce(client, write("paper", "paper = true\n"))
    poll = Poll.of(client, open_codes(Path("letters.csv")), "paper")
    paper = printing.ballots(poll, Organisation.load(Path()), [110]).decode()
    sealed = find_sealed(client, "paper").definition
    election = LetterElection("paper", "paper", (), 0, sealed.ends_us, weighted=True, sealed=sealed)
    paragraphs = small_print(Wording("en"), election)
    letter = " ".join(paragraph.text for paragraph in paragraphs)
    for text in (paper, letter):
        assert text.count(KEY_HOLDER) == 1
        assert text.count(SHARES) == 1
    assert "The votes may be published" in letter
    assert "all votes" not in letter


def test_older_draft_that_withholds_counts_every_ballot_once_it_is_saved_again(client, desk):
    file = write("older", 'small = "withhold"\n')
    assert "To count every ballot, edit it" in desk.open(f"/sealed?file={file}")
    desk.follow("Edit the draft")
    assert "Is everything right?" in desk.press("Save and check", {"groups": "north"})
    assert announce(client, file) == EVERY_BALLOT


def test_two_ballots_are_not_opened_and_the_officer_is_offered_to_annul(client, terminal, desk):
    announce(client, write("two"))
    vote(client, "two", ["Ada", "Bob"])
    assert "fewer than 3 ballots are cast" in terminal.type("election", "close", "two", "--yes")
    refusal = terminal.type("election", "open", "two", "--yes", exit_code=6)
    assert "quorate election annul two" in refusal
    assert find_sealed(client, "two").response.waits_for
    assert "Nothing was opened" in desk.open("/election?name=two")
    desk.press("Annul election", {"reason": "Too few ballots", "sure": "yes"})
    assert find_sealed(client, "two").stage == SealedStage.ANNULLED


def test_lower_min_cast_still_opens_one_ballot(client, terminal):
    announce(client, write("one", "min_cast = 1\n"))
    vote(client, "one", ["Ada"])
    terminal.type("election", "close", "one", "--yes")
    terminal.type("election", "open", "one", "--yes")
    assert "110" in terminal.type("election", "result", "one")


def test_district_with_too_few_ballots_does_not_hold_up_the_next(client, terminal):
    questions = f'{MOTION}groups = ["north"]\n{MOTION}groups = ["south"]\n'
    terminal.type("election", "announce", write("set", questions=questions), "--yes")
    north, south = (part.name for part in look_up(client, "set").parts)
    Union(client, Path()).vote_everywhere("set", ["Ada", "Dan", "Eve", "Flo"])
    terminal.type("election", "close", "set", "--yes")
    refusal = terminal.type("election", "open", "set", "--yes", exit_code=6)
    assert f"{north}: fewer than 3 ballots" in refusal
    assert find_sealed(client, north).response.waits_for
    assert find_sealed(client, south).stage == SealedStage.PROVISIONAL


def test_repeat_of_an_election_among_equal_weights_follows_the_new_weights(client):
    file = Path(write("heads"))
    file.write_text(file.read_text().replace("weighted = true", "weighted = false"))
    assert announce(client, file) == ("withhold", 3)
    repeat = inherited_terms(find_sealed(client, "heads").definition)
    assert (repeat.small, repeat.min_class) == ("", 0)


def test_runoff_keeps_rare_weights_secret_if_its_first_round_did(client, terminal):
    question = '[[questions]]\ntext = "Who?"\nchoices = ["Ann", "Ben", "Cy"]\n'
    question += 'majority = { more_than = "1/2" }\n'
    file = write("first", 'small = "withhold"\nmin_class = 1\nmin_cast = 1\n', question)
    terminal.type("election", "announce", file, "--yes")
    for choice, voter in enumerate(["Ada", "Bob", "Cyd"]):
        vote(client, "first", [voter], choice)
    terminal.type("election", "close", "first", "--yes")
    terminal.type("election", "open", "first", "--yes")
    terminal.type("election", "confirm", "first", "--yes")
    terminal.type("election", "runoff", "first", "--for", "3d", "--output", "second.toml")
    assert read_election_file(Path("second.toml")).sealed.small == "withhold"


def test_cluster_at_format_9_keeps_the_question_and_the_limits(tmp_path, monkeypatch, terminal):
    monkeypatch.chdir(tmp_path)
    with club(tmp_path, data_format=9) as desk, Client("cluster") as client:
        refusal = terminal.type("election", "announce", write("held"), "--yes", exit_code=6)
        assert "A rare weight can identify a voter" in refusal
        assert "Choose “Count every ballot”" in save_at_desk(desk, "asked")
        save_at_desk(desk, "chosen", small="accept")
        assert announce(client, "chosen.toml") == EVERY_BALLOT
