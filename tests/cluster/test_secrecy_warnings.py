"""Officers learn whose secret vote could be read, while they can still act."""

import shlex
from dataclasses import replace
from pathlib import Path

import pytest

from quorate_cli.main import main
from quorate_client import Client, VoteState
from quorate_record.crypto.trustee_keys import derive_keys
from support.clubs.electorates import codes_of
from support.nodes.cluster import LocalCluster
from support.pages.scriptless_officer import officer_at_desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

OWNERS = {"Ola": 2, "Pia": 3, "Quin": 7}
MEMBERS = {f"Small{at}": 1 for at in range(5)} | {f"Big{at}": 5 for at in range(4)}
MOTION = '[[questions]]\ntext = "Sell?"\nmethod = "motion"\n'


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("secrecy")
    groups = (("owners", OWNERS), ("members", MEMBERS))
    rows = "".join(f"{name},{group},{of[name]}\n" for group, of in groups for name in of)
    (folder / "members.csv").write_text(f"name,group,weight\n{rows}")
    with LocalCluster(folder / "cluster", nodes=1):
        files = [str(folder / "members.csv"), "--codes", str(folder / "letters.csv")]
        assert main(["roll", "import", *files, "--cluster", str(folder / "cluster")]) == 0
        yield folder


@pytest.fixture(scope="module")
def desk(folder):
    with officer_at_desk(folder) as officer:
        yield officer


@pytest.fixture
def client(folder):
    with Client(folder / "cluster") as client:
        yield client


@pytest.fixture
def run(folder, monkeypatch, capsys):
    """Run a command, and return its warnings."""
    monkeypatch.chdir(folder)
    monkeypatch.setenv("QUORATE_CLUSTER", str(folder / "cluster"))

    def run(line):
        code, printed = main(shlex.split(line)), capsys.readouterr()
        assert code == 0, printed
        return " ".join(printed.err.split())

    return run


def meet(run, name, group, text=""):
    Path("meeting.toml").write_text(
        f'name = "{name}"\ngroups = ["{group}"]\nweighted = true\n{text}'
    )
    return run("meeting create meeting.toml")


def cast(client, vote, names):
    codes = codes_of(client, Path(), vote)
    for name in names:
        by, file = client.voter_by_code(code=codes[name]), Path(vote + name)
        client.seal_vote(client.get_sealed_election(vote), [[0]], file, by=by)
        assert client.cast_sealed(file).is_cast


def name_teller(client, meeting):
    """Set a meeting up for secret votes that a teller opens."""
    terms = client.get_meeting(meeting).terms
    chair, teller = (derive_keys(bytes([seed]) * 32, terms.meeting_id) for seed in (1, 2))
    chairs_key = chair.public("Chair").signing_key
    charter = client.make_charter(terms.meeting_id, chairs_key, [teller.public("Tom")])
    with_teller = replace(terms, charter=charter.written)
    assert client.put_meeting(meeting, with_teller, replaces=terms.digest)


def test_commands_say_when_a_tellers_vote_is_saved_that_a_recount_shows_it(run, desk, client):
    meet(run, "typed", "owners")
    name_teller(client, "typed")
    assert "What matters more?" in desk.open("/meeting/vote?name=typed")
    assert "Choose “Count every" in desk.press("Save", {"q0.text": "Sell?", "secret": "yes"})
    said = run("meeting add typed 'Sell?' --secret")
    assert "all weights differ, so this vote cannot open" in said
    assert "too few members" not in said
    said = run("meeting add typed 'Let?' --secret --count-every-ballot")
    assert ("whoever recounts can read" in said, "unmask" in said) == (True, False)
    assert "meeting reword typed typed-2 --one-vote-each" in said
    assert run("meeting reword typed typed-2 --one-vote-each") == ""

    terms = 'ends = 2099-01-01T00:00:00Z\nweighted = true\ntrustees = ["Ann"]\n'
    terms += 'name = "sale"\ngroups = ["owners"]\nsmall = "accept"\nmin_class = 1\n'
    Path("sale.toml").write_text(terms + MOTION)
    assert "whoever recounts can read" in run("election draft sale.toml")


def test_the_desk_offers_a_vote_by_heads_before_it_opens(run, desk, client):
    meet(run, "clicked", "owners", f'{MOTION}secret = true\nsmall = "withhold"')
    run("meeting begin clicked")
    run(f"meeting check-in clicked {' '.join(OWNERS)}")
    desk.open("/meeting/vote?name=clicked&vote=clicked-1")
    assert "so this vote cannot open" in desk.press("Save and open", {"q0.text": "Let?"})
    assert client.get_meeting("clicked").votes[0].state == VoteState.PREPARED
    desk.follow("Vote by heads instead")
    assert "cannot open" not in desk.press("Save and open")
    [vote] = client.get_meeting("clicked").votes
    assert client.get_sealed_election(vote.name).definition.meeting.by_heads


def test_the_attendance_decides_which_weights_are_rare(run, client):
    meet(run, "thin", "members")
    name_teller(client, "thin")
    assert "weight 5" not in run("meeting add thin 'Sell?' --secret")
    assert "weight 5" in run("meeting add thin 'Let?' --secret --exclude Big0 --exclude Big1")
    run("meeting begin thin")
    run("meeting check-in thin Small0 Small1 Small2 Big0")
    assert "the weight 5, so this vote cannot open" in run("meeting add thin 'Lease?' --secret")


def test_few_papers_and_the_online_voter_of_their_weight_are_named(run, desk, client):
    meet(run, "hall", "members", f"paper = true\n{MOTION}secret = true")
    run("meeting begin hall")
    run(f"meeting check-in hall {' '.join(MEMBERS)}")
    run("meeting open hall")
    cast(client, "hall-1", [*(f"Small{at}" for at in range(5)), "Big0"])
    few = "ewer than 3 people vote on paper with the weight 5"
    assert few in desk.open("/paper?name=hall-1&q=Big1")
    assert few in desk.press("Mark for paper")
    assert few in run("paper mark hall-1 Big2")
    assert few not in run("paper mark hall-1 Big3")
    desk.open("/meeting?name=hall")
    assert "Only 1 voted online with the weight 5." in desk.press("Close the vote")
    assert "only 1 voted online with the weight 5." in run("meeting close hall --yes")
    totals = "--total No=1@5 --total spoilt=1@5 --missing 1"
    said = run(f"paper enter hall-1 {totals} --teller Tom --teller Una --yes")
    assert "a spoilt answer marks a paper" in said


def test_only_the_first_ordinary_votes_form_warns_of_a_rare_weight(run, desk):
    rare = "voters share a weight"
    meet(run, "common", "members")
    assert rare not in desk.open("/meeting/vote?name=common")
    meet(run, "once", "owners")
    assert f"3 {rare} (2, 3, 7)" in desk.open("/meeting/vote?name=once")
    assert rare not in desk.press("Save", {"q0.text": "Sell?"})
    assert rare not in desk.follow("Add a motion")


def test_a_files_rare_weights_are_named_once_and_until_the_first_vote_opens(run, desk):
    rare = "voters share a weight"
    assert meet(run, "filed", "owners", MOTION * 2).count(rare) == 1
    assert rare not in run("meeting add filed 'Let?'")
    run("meeting begin filed")
    run(f"meeting check-in filed {' '.join(OWNERS)}")
    assert rare in desk.open("/meeting/vote?name=filed")
    assert rare not in desk.open("/meeting?name=filed")  # only the form asks for a decision
    desk.press("Open the vote")
    run("meeting close filed --yes")
    assert rare not in desk.open("/meeting/vote?name=filed") + run("meeting add filed 'Lease?'")


def test_the_chair_reads_what_is_withheld_before_the_first_secret_vote(run, desk):
    least = "With fewer than 3 ballots, none is counted"
    meet(run, "first", "members", 'small = "withhold"\n' + f"{MOTION}secret = true\n" * 2)
    run("meeting begin first")
    run(f"meeting check-in first {' '.join(MEMBERS)}")
    assert least in desk.open("/meeting/vote?name=first&vote=first-1")
    assert "To keep them, reword a vote" in desk.text
    assert least in desk.open("/meeting?name=first")
    assert "there may be no decision" in desk.text
    desk.press("Open the vote")
    run("meeting annul first 1 --reason Early --yes")
    assert least not in desk.open("/meeting?name=first")
    assert "your invitation" not in desk.open("/meeting/secret?name=first")
    assert "A proxy counts while" in desk.follow("What holds for every election")
