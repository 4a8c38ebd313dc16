"""Results after the deadline for paper has passed, or with a mistaken mark, on a real node."""

import re
from datetime import UTC, datetime, timedelta

import pytest

from quorate_cli.main import main
from quorate_cli.output.times import format_time
from quorate_client import ActionOutcome, Client
from quorate_office.organisation.settings import Organisation
from quorate_office.paper import printing
from quorate_office.publishing import find_publication
from support.clubs import paper_club as club
from support.clubs.electorates import HELD, PLAIN
from support.clubs.paper_club import ADA, BEN, CYN, DEE, ELI, FAY, HERE
from support.nodes.cluster import LocalCluster, eventually
from support.pages.scriptless_officer import officer_at_desk
from support.processes.cli_user import Desk

pytestmark = [pytest.mark.cluster, pytest.mark.long]

NO_DECISION = "No decision: uncounted paper ballots could change the outcome."
ON_PAGES = re.compile(
    r"No decision\b.*?[Uu]ncounted paper ballots could change the outcome", re.DOTALL
)
"""The same as a sentence, or as a headline with its note."""
WEIGHTED = f"{PLAIN}\nweighted = true"


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    folder = tmp_path_factory.mktemp("uncounted")
    with LocalCluster(folder / "cluster", nodes=1), pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("XDG_STATE_HOME", str(folder / "state"))
        club.import_club()
        with Client(folder / "cluster") as connected:
            yield connected


@pytest.fixture
def officer(capsys, client):  # noqa: ARG001 - it changes the folder
    return Desk(capsys)


def miss_deadline(client, name, votes, marked, kind=WEIGHTED):
    club.announce(client, name, club.MOTION + "casting_vote = true", kind, paper='"1s"')
    for login, choice in votes.items():
        assert club.vote_online(client, name, login, [[choice]])
    club.mark_and_close(client, name, *marked)
    eventually(lambda: not client.get_election(name).paper.awaited, "the deadline")


def test_uncounted_papers_leave_no_decision_by_their_weight_also_after_deletion(client, officer):
    for name, marked in (("heavy", FAY), ("light", CYN)):
        miss_deadline(client, name, {ADA: 0, BEN: 0}, [marked])
        club.result_of(client, name)
    light = "Paper ballots not counted by the deadline: 1. Their weight is 2. They could not have"
    assert light in " ".join(officer.type("election", "result", "light").split())
    assert NO_DECISION in officer.type("election", "result", "heavy")
    assert officer.ask("election", "result", "heavy")["undecided"] == ["roof"]
    assert [client.get_undecided(each) for each in ("heavy", "light")] == [["roof"], []]
    with officer_at_desk(HERE.absolute()) as her:
        for page in ("result", "certificate", "result.csv", "election"):
            text = her.browser.get(f"/{page}?name=heavy").text
            assert ON_PAGES.search(text), page
            assert "Adopted" not in text, page
        her.open("/election?name=heavy")
        her.follow("Repeat this vote")
        assert 'value="Repeat: heavy"' in her.browser.get("/draft/new?copy=heavy&repeat=1").text
    for name in ("heavy", "light"):
        before = find_publication(client, name).results
        assert client.delete_election(name)
        assert find_publication(client, name).results == before


def test_a_tie_beside_uncounted_papers_takes_no_casting_vote(client):
    miss_deadline(client, "tie", {ADA: 0, BEN: 1}, [CYN])
    club.result_of(client, "tie")
    assert client.give_casting_vote("tie", "roof", yes=True).outcome == ActionOutcome.NOT_TIED
    assert client.delete_election("tie")


def test_a_secret_ballot_and_its_audit_agree_on_uncounted_papers(client, officer):
    kind = f"{HELD}\nweighted = false"
    miss_deadline(client, "secret", {ADA: 0, BEN: 0, CYN: 1, DEE: 1, ELI: 2}, [FAY], kind)
    eventually(lambda: client.get_sealed_election("secret").stage.name == "OPENING", "the board")
    assert "uncounted paper ballots could change" in officer.type(
        "election", "open", "secret", "--yes"
    )
    assert NO_DECISION in officer.type("election", "result", "secret")
    assert client.give_casting_vote("secret", "roof", yes=True).outcome == ActionOutcome.NOT_TIED
    with officer_at_desk(HERE.absolute()) as her:
        page = her.open("/election?name=secret")
    assert ON_PAGES.search(page).end() < page.index("Next step Tell the members")
    fingerprint = client.get_sealed_election("secret").fingerprint
    officer.type("record", "fetch", "secret", "--output", "secret.qrecord")
    audited = officer.ask("audit", "secret.qrecord", "--fingerprint", fingerprint)
    assert (audited["undecided"], audited["uncounted"]) == (["roof"], 1)


def test_a_mistaken_mark_is_certified_as_one_also_after_deletion(client, officer):
    club.announce(client, "mistake")
    club.mark_and_close(client, "mistake", ADA, BEN)
    assert "the paper mark of" in officer.type("election", "dispute", "mistake", BEN, "--yes")
    tellers = ("--teller", "Tia", "--teller", "Tom")
    officer.type("paper", "enter", "mistake", "--total=Yes=1", "--missing=1", *tellers, "--yes")
    club.result_of(client, "mistake")
    for _ in range(2):
        said = " ".join(officer.type("election", "result", "mistake").split())
        assert "Adopted: 1 yes, 0 no." in said
        assert "missing: 1. They could have changed the outcome, but the result stands." in said
        assert "1 paper mark is disputed" in said
        assert "somebody else" not in said
        client.delete_election("mistake")


def test_the_quorum_has_no_verdict_while_papers_could_reach_it(client, officer):
    kind = f"{WEIGHTED}\nquorum = {{ at_least = 3 }}"
    club.announce(client, "waiting", kind=kind)
    club.mark_and_close(client, "waiting", ADA, BEN, CYN)
    for name, marked in (("reachable", [BEN, CYN]), ("unreachable", [BEN])):
        miss_deadline(client, name, {ADA: 0}, marked, kind)
        club.result_of(client, name)
    expected = {
        "waiting": ("waits for paper", "Waiting for paper ballots"),
        "reachable": ("depends on uncounted paper", "Depends on uncounted papers"),
        "unreachable": ("not reached", "Not reached"),
    }
    with officer_at_desk(HERE.absolute()) as her:
        for name, (typed, shown) in expected.items():
            assert f"{typed}: " in officer.type("election", "show", name)
            assert f"Quorum {shown} Ballots" in her.open(f"/election?name={name}")
    assert NO_DECISION in officer.type("election", "result", "reachable")
    assert "No quorum" in officer.type("election", "result", "unreachable")


def test_ending_early_names_the_new_deadline_first(client, capsys):
    club.announce(client, "early", paper='"3d"')
    with officer_at_desk(HERE.absolute()) as her:
        page = her.open("/election?name=early")
    new, old = (datetime.now(UTC) + timedelta(days=days) for days in (3, 4))
    assert re.search(rf"moves forward to \D*{new.day}\b.* from \D*{old.day}\b", page)
    assert main(["election", "close", "early", "--yes"]) == 0
    deadline = client.get_election("early").paper.deadline.ToDatetime(UTC)
    assert f"deadline for paper ballots to {format_time(deadline)[:10]}" in capsys.readouterr().err


def test_a_printed_paper_has_the_notices_and_the_rules(client, officer):
    club.announce(client, "printed", club.MOTION + 'majority = { at_least = "2/3" }')
    officer.type("election", "notice", "printed", "It is the <east> roof.", "--yes")
    paper = printing.ballots(club.poll_of(client, "printed"), Organisation("Club"), [0]).decode()
    assert "It is the &lt;east&gt; roof." in paper
    assert "two thirds" in paper.lower()
